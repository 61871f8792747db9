//! How many events are recorded: some ten batches at the beginning of each period.
//!
//! Periods follow the stamps of the entries, which are equal on all servers. So the servers record about the same
//! batches without talking to each other, and a viewer sees both ends of their messages.

use std::time::Duration;

use raft_core::{Instant, Raft, RoleName};

const PERIOD_NS: u64 = 250_000_000;
/// A follower that catches up passes through stamps faster than time.
const SHORTEST_PERIOD: Duration = Duration::from_nanos(PERIOD_NS / 2);
/// Without writes the stamps stand still.
const LONGEST_PERIOD: Duration = Duration::from_millis(300);

const EVENTS_PER_PERIOD: u64 = 96;
/// What a leader gets besides, for the messages to and from each follower.
const EVENTS_PER_FOLLOWER: u64 = 40;

#[derive(Debug, Default)]
pub(super) struct Budget {
    period: u64,
    began: Instant,
    /// The number of the first event that is too many.
    until: u64,
    is_lifted: bool,
}

impl Budget {
    pub(super) const fn lift(&mut self) {
        self.is_lifted = true;
    }

    pub(super) const fn is_spent(&self, next_event: u64) -> bool {
        next_event >= self.until && !self.is_lifted
    }

    pub(super) fn refill(&mut self, raft: &Raft, next_event: u64) {
        let followers = if raft.role() == RoleName::Leader { raft.configuration().len().saturating_sub(1) } else { 0 };
        self.until = next_event + EVENTS_PER_PERIOD + EVENTS_PER_FOLLOWER * followers as u64;
    }

    /// Begins the next period if it is due, and returns the length of the last. A pause of the process counts as one
    /// period: its viewers could not poll, and want to see it wake up.
    pub(super) fn end_period(&mut self, now: Instant, raft: Option<&Raft>) -> Option<Duration> {
        let (elapsed, period) = (now.since(self.began), raft.map_or(0, |raft| raft.log().last_stamp().0 / PERIOD_NS));
        let has_changed = std::mem::replace(&mut self.period, period) != period;
        if elapsed < if has_changed { SHORTEST_PERIOD } else { LONGEST_PERIOD } {
            return None;
        }
        self.began = now;
        Some(elapsed.min(LONGEST_PERIOD))
    }
}
