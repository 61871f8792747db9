//! The latest events, numbered from the start of the process.

use std::collections::VecDeque;

use raft_core::Instant;
use raft_view::Kind;

/// Several seconds under any load. Beyond it the oldest event is dropped.
pub(super) const MAX_EVENTS: usize = 4_096;

#[derive(Debug, Default)]
pub(super) struct Buffer {
    events: VecDeque<(Instant, Kind)>,
    /// The number of the oldest.
    first: u64,
    is_last_read: bool,
}

impl Buffer {
    pub(super) fn len(&self) -> usize {
        self.events.len()
    }

    /// The number of the next event.
    pub(super) fn end(&self) -> u64 {
        self.first + self.events.len() as u64
    }

    pub(super) fn push(&mut self, at: Instant, kind: Kind) {
        if self.events.len() == MAX_EVENTS {
            self.events.pop_front();
            self.first += 1;
        }
        self.events.push_back((at, kind));
        self.is_last_read = false;
    }

    /// The last event, if it may still change: no cursor is beyond it.
    pub(super) fn last_unread(&mut self) -> Option<&mut Kind> {
        self.events.back_mut().filter(|_| !self.is_last_read).map(|(_, kind)| kind)
    }

    /// Up to `limit` events from number `from` on. `None` if it is not known; the reader then continues at the end.
    pub(super) fn read(&mut self, from: Option<u64>, limit: usize) -> Option<Vec<(Instant, Kind)>> {
        self.is_last_read = true;
        let offset = usize::try_from(from?.checked_sub(self.first)?).ok().filter(|offset| *offset <= self.len())?;
        Some(self.events.range(offset..).take(limit).cloned().collect())
    }

    /// Frees the events. A number is skipped, so that every earlier cursor finds a gap.
    pub(super) fn clear(&mut self) {
        *self = Self { first: self.end() + 1, ..Self::default() };
    }
}
