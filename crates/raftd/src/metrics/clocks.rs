//! Compares this node's wall clock with those of the other members.
//!
//! Raft does not depend on wall clocks, but the deadlines of Redis keys do. Any member may become the leader, so each compares itself
//! with all others, whether or not it has clients. [`kv_service::clocks`] decides which time counts. This module asks, and reports.

mod probe;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kv_service::clocks::{Answer, Reading, TOLERANCE};
use raft_core::{Half, NodeId};
use raftd_admin::families::Families;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval, timeout};
use tracing::{info, warn};

pub(crate) use self::probe::with_time;
use super::node::NodeSample;
use crate::clients::{Cluster, Time};
use crate::config::Config;
use crate::net::{PeerDialer, Tls};

/// Short enough to notice a clock that was set, and long enough that a connection for each comparison costs nothing.
const INTERVAL: Duration = Duration::from_secs(5);
/// How often the node looks for a new link or a jump of its own clock. After either, it compares at once.
const TICK: Duration = Duration::from_millis(250);
/// A slower response says little about a clock.
const TIMEOUT: Duration = Duration::from_secs(2);
const MAX_OFFSET_MS: u64 = TOLERANCE.as_millis() as u64;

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

/// The members at one moment.
#[derive(Debug, Default)]
pub(super) struct Members {
    voters: BTreeSet<u64>,
    /// Those whose clocks can be read, with their addresses for peers.
    comparable: BTreeMap<NodeId, String>,
}

impl Members {
    pub(super) fn of(node: &NodeSample) -> Self {
        let all = || node.status.members.iter();
        let voters = all().filter(|member| member.standing.as_ref().is_some_and(|role| role.votes_in(Half::New)));

        // Only a link shows that the process at an address is that member.
        let is_connected = |id| node.metrics.peers.iter().any(|(peer, link)| *peer == id && link.is_connected);
        let comparable = all().filter(|member| is_connected(member.id));

        Self {
            voters: voters.map(|member| member.id.as_u64()).collect(),
            comparable: comparable.map(|member| (member.id, member.address.clone())).collect(),
        }
    }
}

/// When each member is asked. The times are on the monotonic clock.
#[derive(Debug, Default)]
struct Schedule {
    asked_at: BTreeMap<NodeId, Duration>,
    unanswered: BTreeSet<NodeId>,
    /// When the own clock has last jumped.
    jumped_at: Option<Duration>,
}

impl Schedule {
    /// Returns the members that must be asked now.
    fn take_due(&mut self, members: &Members, now: Duration) -> Vec<(NodeId, String)> {
        // A member that comes back may have another clock.
        self.asked_at.retain(|id, _| members.comparable.contains_key(id));

        // If all clocks are being set, the others will jump soon. So the pauses begin short, and double.
        let pause_after = |asked_at: Duration| self.jumped_at.map_or(INTERVAL, |at| asked_at.saturating_sub(at));
        let is_due = |id: &NodeId| self.asked_at.get(id).is_none_or(|at| now >= *at + pause_after(*at).min(INTERVAL));
        let due = members.comparable.iter().filter(|(id, _)| is_due(id) && !self.unanswered.contains(id));
        let due = Vec::from_iter(due.map(|(id, address)| (*id, address.clone())));

        for (id, _) in &due {
            self.asked_at.insert(*id, now);
            self.unanswered.insert(*id);
        }
        due
    }
}

/// What a node knows about the clocks of the others.
pub(crate) struct Clocks {
    id: NodeId,
    time: Arc<Time>,
    peers: Arc<PeerDialer>,
    comparisons: Mutex<BTreeMap<NodeId, Comparison>>,
}

impl Clocks {
    pub(crate) fn new(config: &Config, tls: &Tls, time: Arc<Time>) -> Self {
        Self { id: config.id(), time, peers: Arc::new(PeerDialer::new(config, tls)), comparisons: Mutex::default() }
    }

    /// Compares forever. `sampled` returns the members of the latest sample, if there is one.
    pub(super) async fn run(&self, cluster: &Cluster, sampled: impl Fn() -> Option<Members>) {
        let mut members = Members::default();
        let mut schedule = Schedule::default();
        let mut probes = JoinSet::new();
        let mut before = self.time.read();
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

        loop {
            tokio::select! {
                _ = ticks.tick() => members = sampled().unwrap_or(members),
                // A new leader may be waiting, and the latest sample may be older than its links.
                () = self.time.comparison_wanted.notified() => {
                    members = present_members(cluster).await.unwrap_or(members);
                    schedule.asked_at.clear();
                }
                Some(Ok((id, answer))) = probes.join_next() => {
                    schedule.unanswered.remove(&id);
                    if let Some(answer) = answer {
                        self.record(id, &answer);
                    }
                }
            }

            let now = self.time.read();
            if now.has_jumped_since(before) {
                schedule.jumped_at = Some(now.monotonic);
            }
            before = now;

            self.time.agreed.send_modify(|clock| clock.decide(self.id.as_u64(), &members.voters, now));
            self.comparisons().retain(|id, _| members.comparable.contains_key(id));

            // Each has its own task, so that a member that hangs delays no other.
            for (id, address) in schedule.take_due(&members, now.monotonic) {
                let peers = Arc::clone(&self.peers);
                let time = Arc::clone(&self.time);
                probes.spawn(async move { (id, ask(&peers, &time, id, address).await) });
            }
        }
    }

    pub(super) fn add_to(&self, all: &mut Families) {
        let comparisons = self.comparisons();
        let offsets = comparisons.iter().map(|(id, comparison)| (id.as_u64(), comparison.offset_ms as f64 / 1e3));
        all.gauge("raftd_network_peer_clock_offset_seconds", "How far a member's wall clock is ahead of this node's.")
            .by("To", offsets);
    }

    fn record(&self, id: NodeId, answer: &Answer) {
        let reading = self.time.read();
        self.time.agreed.send_modify(|clock| clock.note_answer(id.as_u64(), answer, reading));

        let offset_ms = offset_ms(answer, reading);
        let before = self.comparisons().get(&id).copied().unwrap_or_default();
        let now = before.followed_by(offset_ms);
        self.comparisons().insert(id, now);

        let id = id.as_u64();
        match (before.has_warned, now.has_warned) {
            (false, true) => {
                let seconds = offset_ms.unsigned_abs() as f64 / 1e3;
                let direction = if offset_ms > 0 { "ahead of" } else { "behind" };
                warn!(
                    "the clock of node {id} is {seconds:.1} s {direction} this node's; Redis keys expire by the time of the \
                     majority; run NTP"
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

async fn present_members(cluster: &Cluster) -> Option<Members> {
    Some(Members::of(&NodeSample::take(cluster.node()?).await?))
}

/// Returns `None` if the member does not respond. The links between the nodes report why.
async fn ask(peers: &PeerDialer, time: &Time, id: NodeId, address: String) -> Option<Answer> {
    let stream = peers.connect(id, address, TIMEOUT).await.ok()?;
    timeout(TIMEOUT, probe::ask(stream, time)).await.ok()?
}

/// How far the member's clock is ahead of ours, at least. So a slow network or a paused process never looks like a wrong clock.
fn offset_ms(answer: &Answer, now: Reading) -> i64 {
    let ours_at = |monotonic: &Duration| now.wall.saturating_sub(now.monotonic.saturating_sub(*monotonic));
    let ahead = answer.wall.start().saturating_sub(ours_at(answer.during.end()));
    let behind = ours_at(answer.during.start()).saturating_sub(*answer.wall.end());

    let milliseconds = |gap: Duration| i64::try_from(gap.as_millis()).unwrap_or(i64::MAX);
    milliseconds(ahead) - milliseconds(behind)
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

    #[test]
    fn a_slow_response_is_not_taken_for_a_wrong_clock() {
        let at = Duration::from_millis;
        let now = Reading { wall: at(12_000), monotonic: at(2_000) };
        let answer = |time| Answer { during: at(0)..=at(1_900), wall: at(time)..=at(time), confirmed_time: None };

        let offsets = [10_000, 11_900, 12_000, 9_000, u64::MAX].map(|time| offset_ms(&answer(time), now));
        assert_eq!(offsets, [0, 0, 100, -1_000, i64::MAX]);
    }

    #[test]
    fn a_member_is_asked_when_it_appears_and_often_after_a_jump() {
        let id = NodeId::new(2).unwrap();
        let members = Members { comparable: [(id, String::new())].into(), ..Members::default() };
        let mut schedule = Schedule::default();

        let mut asked_at = Vec::new();
        for second in 0..30 {
            let now = Duration::from_secs(second);
            if second == 12 {
                schedule.jumped_at = Some(now);
            }
            if !schedule.take_due(&members, now).is_empty() {
                asked_at.push(second);
                schedule.unanswered.clear();
            }
        }
        assert_eq!(asked_at, [0, 5, 10, 12, 13, 14, 16, 20, 25]);
    }
}
