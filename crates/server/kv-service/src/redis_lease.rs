//! The leader's read lease, for the executor of Redis commands (ADR 0056).
//!
//! The executor has its own thread and its own copy of the data. To confirm a read, it needs only the progress of a state that is up
//! to date. The event loop publishes that with the end of its lease, so that such a read wakes no other thread.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use raft_core::Instant;
use redis_state::Progress;

use crate::context::Node;

/// What the event loop shares with the executor.
#[derive(Debug, Default)]
pub struct RedisLease {
    grant: Mutex<Option<Grant>>,
    /// Whether a read has asked for it since it was published. A lease that nobody uses is not renewed.
    is_used: AtomicBool,
}

#[derive(Clone, Copy, Debug)]
struct Grant {
    until: Instant,
    progress: Progress,
}

impl RedisLease {
    /// The progress that a linearizable read would find now; `None` if there is no lease. `clock` reads the node's clock.
    pub fn read(&self, clock: impl FnOnce() -> Instant) -> Option<Progress> {
        self.is_used.store(true, Ordering::Relaxed);
        let grant = (*self.grant.lock().unwrap_or_else(PoisonError::into_inner))?;
        // The clock comes last, because the thread may be suspended between any two steps.
        (clock() < grant.until).then_some(grant.progress)
    }

    /// Must run before the messages of each iteration leave. One of them may release the lease for a transfer, or announce the commit of
    /// another epoch.
    pub(crate) fn publish(&self, node: &mut Node<'_>) {
        let progress = node.machine().redis().progress();
        let grant = node.up_to_date_until().map(|until| Grant { until, progress });
        *self.grant.lock().unwrap_or_else(PoisonError::into_inner) = grant;
        if self.is_used.swap(false, Ordering::Relaxed) {
            node.renew_lease();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The event loop of a paused server withdraws nothing.
    #[test]
    fn a_grant_ends_by_the_clock_alone() {
        let progress = Progress { epoch: 1, parts: 2 };
        let grant = Grant { until: Instant(100), progress };
        let lease = RedisLease { grant: Mutex::new(Some(grant)), ..RedisLease::default() };
        assert_eq!([99, 100, 101].map(|now| lease.read(|| Instant(now))), [Some(progress), None, None]);
    }
}
