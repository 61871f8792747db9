//! Cluster time between entries, as this server estimates it.

use raft_core::{ClusterTime, Instant};

/// The latest applied stamp, advanced by this server's monotonic clock while there is a leader: time without a leader
/// does not count. New sessions start at this time.
///
/// It may run slightly ahead of the leader's clock, by the time to detect a lost leader and by clock drift. Decisions
/// depend on the stamps in the log alone.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClusterClock {
    at: ClusterTime,
    read: Instant,
}

impl ClusterClock {
    pub(crate) const fn new(at: ClusterTime, now: Instant) -> Self {
        Self { at, read: now }
    }

    pub(crate) const fn now(&self) -> ClusterTime {
        self.at
    }

    /// Adds the time since the last call, if there was a leader.
    pub(crate) fn advance(&mut self, now: Instant, has_leader: bool) {
        if has_leader {
            let elapsed_ns = now.0.saturating_sub(self.read.0);
            self.at = ClusterTime(self.at.0.saturating_add(elapsed_ns));
        }
        self.read = self.read.max(now);
    }

    pub(crate) fn observe(&mut self, stamp: ClusterTime) {
        self.at = self.at.max(stamp);
    }
}
