//! The metrics and the health of the running server.
//!
//! One task samples the node. Scrapes, probes and `raftctl top` all read its samples, so they agree with each other,
//! and the event loop does not notice how many there are.
//!
//! | file | decides |
//! |---|---|
//! | `sampler` | when the event loop is asked, and whether it is live |
//! | `node`, `system` | what is read from the node, and from the operating system |
//! | `memory` | whether the process is within its budget |
//! | `clocks` | whether the members' wall clocks agree |
//! | `readiness` | whether the node is ready |
//! | `catalog` | the names of the metrics |
//! | `top` | what `raftctl top` receives |

mod catalog;
mod clocks;
mod memory;
mod node;
mod readiness;
mod sampler;
mod system;
mod top;

use std::io;
use std::sync::{Arc, OnceLock, Weak};

use bytes::Bytes;
use kv_service::latencies::Latencies;
use raft_node::metrics::Limit;
pub(crate) use raftd_admin::families::{Families, Format};

use self::clocks::Clocks;
pub(crate) use self::clocks::with_time;
use self::memory::MemoryWatch;
pub(crate) use self::node::NodeSample;
pub(crate) use self::readiness::{Check, Effect, Failure};
use self::sampler::{Missing, Sampler};
use self::system::System;
use crate::clients::{Clients, NodeHandle};
use crate::config::{Budget, Config};
use crate::net::Tls;

/// The version of this program.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The parts of a server that the node does not know.
pub(crate) trait Measured: Send + Sync {
    /// Adds the requests that the node has not seen.
    fn add_requests(&self, latencies: &mut Latencies);

    fn limits(&self, node: Option<&NodeSample>) -> Vec<Limit>;

    fn add_metrics(&self, all: &mut Families, node: Option<&NodeSample>);
}

/// Observes one server, from before its recovery until its end.
pub(crate) struct Monitor {
    sampler: Sampler<Sample>,
    system: System,
    memory: MemoryWatch,
    clocks: Clocks,
    clients: Clients,
    tls: Tls,
    /// Weak, so that their threads end with the server.
    gateways: Weak<dyn Measured>,
}

/// The node at one moment, and the texts that the first scrape makes of it.
struct Sample {
    node: Result<NodeSample, Missing>,
    open_metrics: OnceLock<Bytes>,
    prometheus: OnceLock<Bytes>,
}

impl From<Result<NodeSample, Missing>> for Sample {
    fn from(node: Result<NodeSample, Missing>) -> Self {
        Self { node, open_metrics: OnceLock::new(), prometheus: OnceLock::new() }
    }
}

impl Monitor {
    /// Starts sampling and comparing clocks, in tasks of the current runtime.
    pub(crate) fn start(
        config: &Config,
        budget: Option<Budget>,
        tls: &Tls,
        clients: &Clients,
        gateways: Weak<dyn Measured>,
    ) -> io::Result<Arc<Self>> {
        let monitor = Arc::new(Self {
            sampler: Sampler::new(Sample::from(Err(Missing::Recovering))),
            system: System::start(config.data_dir())?,
            memory: MemoryWatch::new(config, budget),
            clocks: Clocks::new(config, tls, Arc::clone(&clients.time)),
            clients: clients.clone(),
            tls: tls.clone(),
            gateways,
        });
        let this = Arc::clone(&monitor);
        tokio::spawn(async move {
            let is_waiting_for_disk = || this.clients.cluster.node().is_some_and(NodeHandle::is_waiting_for_disk);
            this.sampler.run(|| this.sample_node(), is_waiting_for_disk).await;
        });
        let this = Arc::clone(&monitor);
        tokio::spawn(async move {
            let members = || this.sampler.latest().node.as_ref().ok().map(clocks::Members::of);
            this.clocks.run(&this.clients.cluster, members).await;
        });
        Ok(monitor)
    }

    /// Waits for a sample that begins after this call.
    pub(crate) async fn refresh(&self) {
        self.sampler.fresh().await;
    }

    /// Whether the event loop runs, or has a reason not to that a restart would not remove: recovery, or a disk stall.
    pub(crate) fn is_live(&self) -> bool {
        self.sampler.is_live()
    }

    /// Runs the checks of readiness.
    pub(crate) async fn readiness(&self) -> Vec<Check> {
        readiness::checks(self.sampler.fresh().await.node.as_ref())
    }

    /// Whether there was room for writes at the latest sample.
    pub(crate) fn space(&self) -> Check {
        readiness::space(self.sampler.latest().node.as_ref())
    }

    /// Returns the metrics. They include everything that the node did before this call.
    pub(crate) async fn scrape(&self, format: Format) -> Bytes {
        let sample = self.sampler.fresh().await;
        let text = match format {
            Format::OpenMetrics => &sample.open_metrics,
            Format::Prometheus => &sample.prometheus,
        };
        text.get_or_init(|| self.families(&sample).encode(format).into()).clone()
    }

    fn families(&self, sample: &Sample) -> Families {
        let node = sample.node.as_ref().ok();
        let gateways = self.gateways.upgrade();
        let mut limits: Vec<_> = gateways.iter().flat_map(|gateways| gateways.limits(node)).collect();
        limits.extend(node.and_then(|node| self.memory.shared_quota(node)));
        let registry = &self.clients.registry;
        let mut all = catalog::all(sample.node.as_ref(), self.is_live(), &self.system, registry, &self.tls, &limits);
        self.clocks.add_to(&mut all);
        if let Some(gateways) = gateways {
            gateways.add_metrics(&mut all, node);
        }
        all
    }

    /// The cluster's feature level at the latest sample.
    pub(crate) fn feature_level(&self) -> Option<u32> {
        self.sampler.latest().node.as_ref().ok().map(|node| node.feature_level)
    }

    /// Whether the node was a learner at the latest sample.
    pub(crate) fn is_learner(&self) -> bool {
        self.sampler.latest().node.as_ref().is_ok_and(NodeSample::is_learner)
    }

    /// Whether the node has caught up with a leader since its start.
    pub(crate) async fn has_caught_up(&self) -> bool {
        self.sampler.fresh().await.node.as_ref().is_ok_and(|node| node.has_caught_up)
    }

    /// Returns once the node runs as a member of its cluster, with or without a leader.
    pub(crate) async fn joined(&self) {
        let mut sample = self.sampler.latest();
        while !sample.node.as_ref().is_ok_and(readiness::has_joined) {
            sample = self.sampler.fresh().await;
        }
    }

    async fn sample_node(&self) -> Result<NodeSample, Missing> {
        let node = self.clients.cluster.node().ok_or(Missing::Recovering)?;
        let mut sample = NodeSample::take(node).await.ok_or(Missing::Stopped)?;
        self.memory.complete(&mut sample);
        if let Some(gateways) = self.gateways.upgrade() {
            gateways.add_requests(&mut sample.latencies);
        }
        let (statistics, memory) = (top::statistics(&sample, &self.system), sample.memory);
        let inform = node.with_service(move |service, _| {
            service.set_statistics(statistics);
            service.set_memory(memory);
        });
        inform.await.ok_or(Missing::Stopped)?;
        Ok(sample)
    }
}
