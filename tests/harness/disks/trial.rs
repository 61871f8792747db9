//! Three servers under load, whose disks fail.

use std::time::{Duration, Instant};

use kv_client::{Client, MemberChange};
use rand_core::Rng as _;
use rand_pcg::Pcg64;

use crate::{Cluster, Load};

pub(super) const NODES: [u64; 3] = [1, 2, 3];

/// Small files, so that a few thousand writes fill a segment, trigger a snapshot and compact the log.
const FLAGS: &[&str] =
    &["--segment-size", "256KiB", "--snapshot-threshold", "512KiB", "--history-bytes", "64KiB", "--quota-bytes", "0"];

/// Longer than the cluster is without a leader.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// Longer than any node needs to recover.
const PATIENCE: Duration = Duration::from_secs(120);

/// The servers, the load, and the source of random choices.
#[derive(Debug)]
pub(super) struct Trial {
    pub(super) cluster: Cluster,
    pub(super) load: Load,
    random: Pcg64,
}

impl Trial {
    /// Starts the servers and the load.
    pub(super) fn start(mut cluster: Cluster, seed: u64) -> Self {
        cluster.start_all();
        cluster.leader();
        Self { load: Load::start(&cluster.endpoints(), REQUEST_TIMEOUT), cluster, random: Pcg64::new(seed.into(), 0) }
    }

    /// Servers that are not running yet.
    pub(super) fn cluster() -> Cluster {
        Cluster::new(NODES.len() as u64, FLAGS)
    }

    /// A number below `limit`, which is not 0.
    pub(super) fn below(&mut self, limit: u64) -> u64 {
        self.random.next_u64() % limit
    }

    /// A random node.
    pub(super) fn any_node(&mut self) -> u64 {
        1 + self.below(NODES.len() as u64)
    }

    /// Waits until every node is a voter and has the same state.
    pub(super) fn wait_until_recovered(&self) {
        let begun = Instant::now();
        while let Err(missing) = self.load.ask(has_recovered) {
            assert!(begun.elapsed() < PATIENCE, "not recovered: {missing}");
            self.load.wait_for(50);
        }
    }

    /// Counts the lines with `text` in the logs of all nodes.
    pub(super) fn count_in_logs(&mut self, text: &str) -> u64 {
        let count = |id| self.cluster.node(id).log_text().lines().filter(|line| line.contains(text)).count() as u64;
        NODES.into_iter().map(count).sum()
    }

    /// Stops the load, compares all states, and kills the servers. Returns how many writes were acknowledged.
    pub(super) fn finish(mut self) -> (u64, Cluster) {
        self.wait_until_recovered();
        let acknowledged = self.load.finish();
        self.cluster.common_hash();
        self.cluster.kill_all();
        (acknowledged, self.cluster)
    }
}

/// Fails with what is missing. Equal states come first: a wiped node learns from the state that it must become a voter.
async fn has_recovered(client: &Client) -> Result<(), String> {
    let hashes = client.state_hash(None).await.map_err(|error| error.to_string())?;
    if !hashes.is_equal() {
        return Err(format!("{hashes:?}"));
    }
    let status = client.status().await.map_err(|error| error.to_string())?;
    let roles = status.nodes.iter().map(|node| node.status.as_ref().map_or("none", |status| status.role.as_str()));
    if !roles.clone().all(|role| ["leader", "follower"].contains(&role)) {
        return Err(format!("roles are {:?}", roles.collect::<Vec<_>>()));
    }
    // To promote a voter changes nothing, and is rejected while another change is in progress, such as the promotion of a new disk.
    let promote = MemberChange::Promote { id: 1 };
    let members = client.change_members(promote).await.map_err(|error| error.to_string())?;
    if members.voters == NODES { Ok(()) } else { Err(format!("{members:?}")) }
}
