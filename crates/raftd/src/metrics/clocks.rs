//! Compares this node's wall clock with those of the other members.
//!
//! Raft does not depend on wall clocks, but the deadlines of Redis keys follow that of the leader. Any member may become the
//! leader, so each compares itself with all others, whether or not it has clients. Two clocks do not show which one is wrong:
//! this module only reports.

mod probe;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use raft_core::NodeId;
use raftd_admin::families::Families;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tracing::{info, warn};

pub(crate) use self::probe::with_time;
use super::node::NodeSample;
use crate::config::Config;
use crate::net::{PeerDialer, Tls};

/// Short enough to notice a clock that was set, and long enough that a connection for each comparison costs nothing.
const INTERVAL: Duration = Duration::from_secs(5);
/// A slower response says little about a clock.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Beyond this difference, a failover visibly moves the deadlines of keys.
const MAX_OFFSET_MS: u64 = 1_000;

/// The latest comparison with a member's clock.
#[derive(Clone, Copy, Debug, Default)]
struct Comparison {
    /// Positive if the member is ahead.
    offset_ms: i64,
    has_warned: bool,
}

impl Comparison {
    fn followed_by(self, offset_ms: i64) -> Self {
        // A clock that is right at the limit must not fill the log.
        let limit_ms = if self.has_warned { MAX_OFFSET_MS / 2 } else { MAX_OFFSET_MS };
        Self { offset_ms, has_warned: offset_ms.unsigned_abs() > limit_ms }
    }
}

/// What a node knows about the clocks of the others.
pub(crate) struct Clocks {
    peers: Arc<PeerDialer>,
    comparisons: Mutex<BTreeMap<NodeId, Comparison>>,
}

impl Clocks {
    pub(crate) fn new(config: &Config, tls: &Tls) -> Self {
        Self { peers: Arc::new(PeerDialer::new(config, tls)), comparisons: Mutex::default() }
    }

    /// Compares forever. `members` returns the current [`comparable_members`].
    pub(super) async fn run(&self, members: impl Fn() -> BTreeMap<NodeId, String>) {
        loop {
            sleep(INTERVAL).await;
            let members = members();
            self.comparisons().retain(|id, _| members.contains_key(id));

            let mut probes = JoinSet::new();
            for (id, address) in members {
                let peers = Arc::clone(&self.peers);
                probes.spawn(async move { Some((id, measure(&peers, id, address).await?)) });
            }
            for (id, offset_ms) in probes.join_all().await.into_iter().flatten() {
                self.record(id, offset_ms);
            }
        }
    }

    pub(super) fn add_to(&self, all: &mut Families) {
        let comparisons = self.comparisons();
        let offsets = comparisons.iter().map(|(id, comparison)| (id.as_u64(), comparison.offset_ms as f64 / 1e3));
        all.gauge("raftd_network_peer_clock_offset_seconds", "How far a member's wall clock is ahead of this node's.")
            .by("To", offsets);
    }

    fn record(&self, id: NodeId, offset_ms: i64) {
        let before = self.comparisons().get(&id).copied().unwrap_or_default();
        let now = before.followed_by(offset_ms);
        self.comparisons().insert(id, now);

        let id = id.as_u64();
        match (before.has_warned, now.has_warned) {
            (false, true) => {
                let seconds = offset_ms.unsigned_abs() as f64 / 1e3;
                let direction = if offset_ms > 0 { "ahead of" } else { "behind" };
                warn!(
                    "the clock of node {id} is {seconds:.1} s {direction} this node's, so a change of leader will move the \
                     deadlines of Redis keys; run NTP"
                );
            }
            (true, false) => info!("the clock of node {id} agrees with this node's again"),
            (false, false) | (true, true) => {}
        }
    }

    fn comparisons(&self) -> MutexGuard<'_, BTreeMap<NodeId, Comparison>> {
        self.comparisons.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The members whose clocks can be read, with their addresses for peers.
pub(super) fn comparable_members(node: &NodeSample) -> BTreeMap<NodeId, String> {
    // At this level a member may run release 0.1.0, which serves no HTTP.
    if node.feature_level == 0 {
        return BTreeMap::new();
    }
    // Only a link shows that the process at an address is that member.
    let is_connected = |id| node.metrics.peers.iter().any(|(peer, link)| *peer == id && link.is_connected);
    let connected = node.status.members.iter().filter(|member| is_connected(member.id));
    connected.map(|member| (member.id, member.address.clone())).collect()
}

/// Returns `None` if the member does not respond. The links between the nodes report why.
async fn measure(peers: &PeerDialer, id: NodeId, address: String) -> Option<i64> {
    let stream = peers.connect(id, address, TIMEOUT).await.ok()?;
    timeout(TIMEOUT, probe::offset_ms(stream)).await.ok()?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_lasts_until_the_clock_is_well_within_the_limit() {
        let mut comparison = Comparison::default();
        let warnings = [1_000, 1_001, 999, 500, 999, -3_600_000].map(|offset_ms| {
            comparison = comparison.followed_by(offset_ms);
            comparison.has_warned
        });
        assert_eq!(warnings, [false, true, true, false, false, true]);
    }
}
