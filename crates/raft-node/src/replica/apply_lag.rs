//! How far the state machine is behind the log, in time. A number of entries says little, as one may take a second.

use std::collections::VecDeque;
use std::time::Duration;

use raft_core::{Instant, LogIndex};

/// The precision of the lag.
const MARK_INTERVAL: Duration = Duration::from_millis(100);
/// With more marks than this, later entries count as committed later than they were.
const MAX_MARKS: usize = 1_024;

#[derive(Debug, Default)]
pub(super) struct ApplyLag {
    /// Commit indices that are not applied yet, with the times at which they were reached.
    marks: VecDeque<(LogIndex, Instant)>,
}

impl ApplyLag {
    pub(super) fn observe(&mut self, now: Instant, applied: LogIndex, commit: LogIndex) {
        while self.marks.pop_front_if(|(index, _)| *index <= applied).is_some() {}

        let is_due = match self.marks.back() {
            Some((index, at)) => commit > *index && now.since(*at) >= MARK_INTERVAL,
            None => commit > applied,
        };
        if is_due && self.marks.len() < MAX_MARKS {
            self.marks.push_back((commit, now));
        }
    }

    /// When the oldest entry that is not applied was committed.
    pub(super) fn since(&self) -> Option<Instant> {
        self.marks.front().map(|(_, at)| *at)
    }

    pub(super) fn at(&self, now: Instant) -> Duration {
        self.since().map_or(Duration::ZERO, |since| now.since(since))
    }
}
