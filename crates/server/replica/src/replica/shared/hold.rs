//! A leader may run work beside the log that it wants to finish before a planned transfer (§3.10) or its own removal.
//! It then keeps a [`LeadershipHold`], and drops that when it is ready. Transfers because of a fault do not wait.

use std::sync::Arc;
use std::time::Duration;

use raft_core::{Instant, NodeId, Term};

/// A transfer begins after this time even if the leadership is still held, or after the minimum election timeout if that
/// is longer: the holder may need several round trips. Both are within the time that a client allows for a request.
const MAX_DELAY: Duration = Duration::from_millis(1_500);
/// A hold may be dropped on any thread, which wakes nobody.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Delays planned transfers of the leadership until it is dropped.
#[derive(Clone, Debug, Default)]
pub struct LeadershipHold(Arc<()>);

/// A transfer that waits for the holds.
#[derive(Debug)]
pub(in crate::replica) struct Delayed {
    pub(in crate::replica) to: Option<NodeId>,
    /// The term of the leadership that is to be transferred.
    pub(in crate::replica) term: Term,
    pub(in crate::replica) since: Instant,
}

#[derive(Debug, Default)]
pub(in crate::replica) struct Holds {
    /// All holds are clones of this one.
    original: LeadershipHold,
    pub(in crate::replica) delayed: Option<Delayed>,
    poll_at: Instant,
}

impl Holds {
    pub(in crate::replica) fn add(&self) -> LeadershipHold {
        self.original.clone()
    }

    pub(in crate::replica) fn is_held(&self) -> bool {
        Arc::strong_count(&self.original.0) > 1
    }

    pub(in crate::replica) fn wakeup(&self) -> Option<Instant> {
        self.delayed.as_ref().map(|_| self.poll_at)
    }

    /// Whether a change of leader that has waited for this time must still wait.
    pub(in crate::replica) fn delays(&self, waited: Duration, election_timeout: Duration) -> bool {
        self.is_held() && waited < MAX_DELAY.max(election_timeout)
    }

    /// Takes the transfer that has waited, if it may begin.
    pub(in crate::replica) fn take_due(&mut self, now: Instant, election_timeout: Duration) -> Option<Delayed> {
        self.poll_at = now.after(POLL_INTERVAL);

        let waited = now.since(self.delayed.as_ref()?.since);
        if self.delays(waited, election_timeout) { None } else { self.delayed.take() }
    }
}
