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
//! | `catalog`, `families` | the names of the metrics, and their text |
//! | `etcd` | the metrics under etcd's names |
//! | `top` | what `raftctl top` receives |

mod catalog;
mod clocks;
#[path = "gateways/etcd/metrics.rs"]
mod etcd;
mod families;
mod memory;
mod node;
mod readiness;
#[path = "gateways/redis/metrics.rs"]
mod redis;
mod sampler;
mod system;
mod top;

use std::io;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use raft_core::{Member, NodeId};
use raft_node::metrics::Limit;

pub(crate) use self::clocks::{Clocks, with_time};
use self::etcd::EtcdCalls;
pub(crate) use self::families::Format;
pub(crate) use self::memory::MemoryWatch;
use self::node::{NodeHandle, NodeSample};
pub(crate) use self::readiness::{Check, Effect, Failure};
pub(crate) use self::redis::Executed;
use self::sampler::{Missing, Sampler};
use self::system::System;
pub(crate) use self::system::resident_bytes;
use crate::net::{ConnectionCounts, Tls};

/// The version of this program.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Observes one server, from before its recovery until its end.
pub(crate) struct Monitor {
    sampler: Sampler<Sample>,
    node: OnceLock<NodeHandle>,
    system: System,
    memory: MemoryWatch,
    clocks: Clocks,
    connections: Arc<ConnectionCounts>,
    tls: Tls,
    /// Present if etcd's metrics are served.
    etcd_calls: OnceLock<Arc<EtcdCalls>>,
    /// Present if Redis clients are served.
    pub(crate) redis: OnceLock<Box<dyn Fn() -> Executed + Send + Sync>>,
    /// The limits that neither the node nor the router knows.
    limits: Box<dyn Fn() -> Vec<Limit> + Send + Sync>,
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
        data_dir: &Path,
        memory: MemoryWatch,
        clocks: Clocks,
        connections: Arc<ConnectionCounts>,
        tls: Tls,
        limits: impl Fn() -> Vec<Limit> + Send + Sync + 'static,
    ) -> io::Result<Arc<Self>> {
        let monitor = Arc::new(Self {
            sampler: Sampler::new(Sample::from(Err(Missing::Recovering))),
            node: OnceLock::new(),
            system: System::start(data_dir)?,
            memory,
            clocks,
            connections,
            tls,
            etcd_calls: OnceLock::new(),
            redis: OnceLock::new(),
            limits: Box::new(limits),
        });
        let this = Arc::clone(&monitor);
        tokio::spawn(async move {
            let is_waiting_for_disk = || this.node.get().is_some_and(NodeHandle::is_waiting_for_disk);
            this.sampler.run(|| this.sample_node(), is_waiting_for_disk).await;
        });
        let this = Arc::clone(&monitor);
        tokio::spawn(async move {
            let members = || this.sampler.latest().node.as_ref().map(clocks::comparable_members).unwrap_or_default();
            this.clocks.run(members).await;
        });
        Ok(monitor)
    }

    /// Serves etcd's metrics too, and returns what counts the calls of its API.
    pub(crate) fn serve_etcd_metrics(&self) -> Arc<dyn etcd_gateway::Observer> {
        self.etcd_calls.get_or_init(Arc::default).clone()
    }

    /// Observes the node, now that it has recovered. Returns after the first sample of it.
    pub(crate) async fn attach(&self, node: NodeHandle) {
        self.node.get_or_init(|| node);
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
        let families = || {
            let (node, executed) = (sample.node.as_ref().ok(), self.redis.get().map(|executed| executed()));
            let mut limits = (self.limits)();
            limits.extend(node.and_then(|node| self.memory.shared_quota(node)));
            limits.extend(redis::quota(node, executed.as_ref()));
            let mut all =
                catalog::all(sample.node.as_ref(), self.is_live(), &self.system, &self.connections, &self.tls, &limits);
            redis::add_to(&mut all, node, &self.connections, executed);
            self.clocks.add_to(&mut all);
            self.etcd_calls.get().inspect(|calls| calls.add_to(&mut all, node));
            all
        };
        text.get_or_init(|| families().encode(format).into()).clone()
    }

    /// The cluster's feature level at the latest sample.
    pub(crate) fn feature_level(&self) -> Option<u32> {
        self.sampler.latest().node.as_ref().ok().map(|node| node.feature_level)
    }

    /// Whether users were enabled at the latest sample.
    pub(crate) fn has_users(&self) -> bool {
        self.sampler.latest().node.as_ref().is_ok_and(|node| node.has_users)
    }

    /// Whether Redis clients have stored anything.
    pub(crate) async fn has_redis_data(&self) -> bool {
        self.sampler.fresh().await.node.as_ref().is_ok_and(|node| node.has_redis_data)
    }

    /// Member `id` at the latest sample.
    pub(crate) fn member(&self, id: NodeId) -> Option<Member> {
        self.sampler.latest().node.as_ref().ok()?.members.get(&id).cloned()
    }

    /// This node as a member at the latest sample.
    pub(crate) fn own_member(&self) -> Option<Member> {
        let id = self.sampler.latest().node.as_ref().ok()?.status.id;
        self.member(id)
    }

    /// Whether the node was a learner at the latest sample.
    pub(crate) fn is_learner(&self) -> bool {
        self.sampler.latest().node.as_ref().is_ok_and(NodeSample::is_learner)
    }

    /// The members' addresses for clients at the latest sample.
    pub(crate) fn member_addresses(&self) -> Arc<[String]> {
        self.sampler.latest().node.as_ref().map(|node| Arc::clone(&node.member_addresses)).unwrap_or_default()
    }

    async fn sample_node(&self) -> Result<NodeSample, Missing> {
        let node = self.node.get().ok_or(Missing::Recovering)?;
        let mut sample = NodeSample::take(node).await.ok_or(Missing::Stopped)?;
        self.memory.complete(&mut sample);
        let (statistics, memory) = (top::statistics(&sample, &self.system), sample.memory);
        let inform = node.with_service(move |service, _| {
            service.set_statistics(statistics);
            service.set_memory(memory);
        });
        inform.await.ok_or(Missing::Stopped)?;
        Ok(sample)
    }
}
