//! What a running node measures: `Handle::metrics`.
//!
//! These are plain values. The program decides how to export them.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::NodeId;

use super::trouble::Trouble;

/// What the event loop has measured of one node: durations, traffic, lag and the use of limits. Totals and histograms cover the
/// time since the node started.
///
/// The replica counts its own decisions, such as elections and proposals, in [`Counters`](crate::observe::counters::Counters).
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Metrics {
    /// The time to write and sync one batch of the log.
    pub fsync: Histogram,
    /// The time to apply one batch of committed entries, and to encode the responses.
    pub apply: Histogram,
    /// The terms in which this node has known a leader.
    pub leader_changes: u64,
    /// Heartbeats that were sent more than two heartbeat intervals after the previous one to the same peer.
    pub late_heartbeats: u64,
    /// How long the disk has had writes without confirming one.
    pub disk_wait: Duration,
    /// See [`Replica::commit_stall`](crate::replica::Replica::commit_stall).
    pub commit_stall: Option<Duration>,
    /// Why the node cannot serve its clients, if it cannot. For a health check.
    pub trouble: Option<Trouble>,
    /// The commands that this node has refused as [`Overloaded`](crate::messages::answer::Failure::Overloaded).
    pub commands_shed: u64,
    /// The folders in the data directory that hold what the node has given up.
    pub folders_set_aside: u64,
    /// The entries that are known to be committed, and are not applied here.
    pub lag_entries: u64,
    /// Whether an entry of the current term is applied. Until then the node does not know its lag.
    pub has_applied_current_term: bool,
    /// The other members.
    pub peers: BTreeMap<NodeId, PeerMetrics>,
    /// The node's limits.
    pub limits: Vec<Limit>,
}

/// The measurements of the links to one peer.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct PeerMetrics {
    /// Whether both links to it are up.
    pub is_connected: bool,
    /// The time from a heartbeat to its response. Only a leader sends heartbeats.
    pub round_trip: Histogram,
    /// The size of the frames that were queued for it.
    pub sent_bytes: u64,
    /// The size of the frames that have arrived from it.
    pub received_bytes: u64,
    /// Messages that were dropped because a link was down or full.
    pub send_failures: u64,
    /// The entries of this leader's log that it has not acknowledged; `None` if this node is not the leader.
    pub lag_entries: Option<u64>,
}

/// A limit, and its current use.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Limit {
    /// What is limited, with the unit last: `pending_writes`, `unsynced_log_bytes`.
    pub name: &'static str,
    /// The limit.
    pub bound: f64,
    /// The current use; the highest one if each connection has this limit. `None` if it applies to each request.
    pub used: Option<f64>,
}

impl Limit {
    /// Creates a limit on a number or a size.
    pub fn new(name: &'static str, bound: impl TryInto<u64>) -> Self {
        Self { name, bound: bound.try_into().unwrap_or(u64::MAX) as f64, used: None }
    }

    /// Creates a limit on a time, in seconds.
    #[must_use]
    pub const fn of_time(name: &'static str, bound: Duration) -> Self {
        Self { name, bound: bound.as_secs_f64(), used: None }
    }

    /// Adds the current use.
    #[must_use]
    pub fn with_use(self, used: impl TryInto<u64>) -> Self {
        Self { used: Some(used.try_into().unwrap_or(u64::MAX) as f64), ..self }
    }
}

/// The upper bound of the first bucket. Each further one is twice as high, so that 1 ms, 2 ms, 4 ms and so on are
/// bounds, as in etcd.
const FIRST_BOUND_NS: u64 = 15_625;
/// The last bound is 32.768 s, which is longer than any request. One more bucket has no bound.
const BOUNDS: usize = 22;

/// A histogram of durations with fixed buckets. Recording allocates nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Histogram {
    counts: [u64; BOUNDS + 1],
    sum: Duration,
}

impl Histogram {
    /// Adds one duration.
    #[inline]
    pub fn record(&mut self, duration: Duration) {
        self.record_many(duration, 1);
    }

    /// Adds one duration `count` times.
    #[inline]
    pub fn record_many(&mut self, duration: Duration, count: u32) {
        let duration_ns = u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        let doublings = u64::BITS - (duration_ns.saturating_sub(1) / FIRST_BOUND_NS).leading_zeros();
        *self.counts.get_mut(BOUNDS.min(doublings as usize)).expect("there is one more bucket than bounds") +=
            u64::from(count);
        self.sum = self.sum.saturating_add(duration.saturating_mul(count));
    }

    /// Adds all durations of `other`.
    pub fn merge(&mut self, other: &Self) {
        self.counts.iter_mut().zip(other.counts).for_each(|(count, more)| *count += more);
        self.sum = self.sum.saturating_add(other.sum);
    }

    /// The number of durations.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// Their sum.
    #[must_use]
    pub const fn sum(&self) -> Duration {
        self.sum
    }

    /// The inclusive upper bound of each bucket, and the number of durations in that bucket alone. The last one has no
    /// bound.
    pub fn buckets(&self) -> impl Iterator<Item = (Option<Duration>, u64)> {
        let bounds = (0..BOUNDS).map(|doublings| Some(Duration::from_nanos(FIRST_BOUND_NS << doublings)));
        bounds.chain([None]).zip(self.counts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_counted_in_the_first_bucket_that_includes_it() {
        let bounds: Vec<Duration> = Histogram::default().buckets().filter_map(|(bound, _)| bound).collect();
        assert!(bounds.contains(&Duration::from_millis(1)));
        let step = Duration::from_nanos(1);
        let edges = bounds.iter().flat_map(|&bound| [bound - step, bound, bound + step]);
        for duration in edges.chain([Duration::ZERO, Duration::MAX]) {
            let mut histogram = Histogram::default();
            histogram.record(duration);
            let counted: Vec<_> = histogram.buckets().filter(|(_, count)| *count > 0).collect();
            assert_eq!(counted, [(bounds.iter().copied().find(|bound| duration <= *bound), 1)], "{duration:?}");
            assert_eq!((histogram.count(), histogram.sum()), (1, duration));
        }
    }
}
