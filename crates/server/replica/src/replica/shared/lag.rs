//! How far a state machine or a follower is behind what is committed, in time. A number of entries says little, as one may
//! take a second.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use raft_core::{Instant, LogIndex};

/// The precision of the lag.
const MARK_INTERVAL: Duration = Duration::from_millis(100);
/// With more marks than this, later entries count as committed later than they were.
const MAX_MARKS: usize = 1_024;

#[derive(Debug, Default)]
pub(in crate::replica) struct Lag {
    /// Commit indices that are not reached yet, with the times at which they became known.
    marks: VecDeque<(LogIndex, Instant)>,
}

impl Lag {
    pub(in crate::replica) fn observe(&mut self, now: Instant, reached: LogIndex, commit: LogIndex) {
        while self.marks.pop_front_if(|(index, _)| *index <= reached).is_some() {}

        let is_due = match self.marks.back() {
            Some((index, at)) => commit > *index && now.since(*at) >= MARK_INTERVAL,
            None => commit > reached,
        };
        if is_due && self.marks.len() < MAX_MARKS {
            self.marks.push_back((commit, now));
        }
    }

    /// Takes a pause that has just ended out of the lag.
    pub(in crate::replica) fn excuse(&mut self, pause: Range<Instant>) {
        for (_, at) in &mut self.marks {
            *at = at.after(pause.end.since(pause.start)).min(pause.end);
        }
    }

    /// When the oldest entry that is not reached was committed.
    pub(in crate::replica) fn since(&self) -> Option<Instant> {
        self.marks.front().map(|(_, at)| *at)
    }

    pub(in crate::replica) fn at(&self, now: Instant) -> Duration {
        self.since().map_or(Duration::ZERO, |since| now.since(since))
    }
}
