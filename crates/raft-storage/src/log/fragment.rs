//! Entries that once followed each other in a corrupt log. The log may be larger than the memory, so only their positions must be known.

use std::collections::VecDeque;
use std::ops::RangeInclusive;

use raft_core::{Entry, LogIndex, LogPosition};

/// Entries that once followed each other in a log, without a gap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogFragment {
    /// The index before the first entry, if nothing is missing there.
    pub after: Option<LogIndex>,
    /// The entries; may be empty.
    pub entries: Vec<Entry>,
}

/// A [`LogFragment`] whose first entries may be evicted.
#[derive(Debug)]
pub(crate) struct Fragment {
    pub(super) after: Option<LogIndex>,
    /// For each term, the first entry and the index of the last.
    terms: Vec<(LogPosition, LogIndex)>,
    /// The last entries.
    loaded: VecDeque<Entry>,
}

impl Fragment {
    pub(super) const fn new(after: Option<LogIndex>) -> Self {
        Self { after, terms: Vec::new(), loaded: VecDeque::new() }
    }

    pub(super) fn first(&self) -> Option<LogPosition> {
        self.terms.first().map(|(first, _)| *first)
    }

    pub(crate) fn last(&self) -> Option<LogPosition> {
        self.terms.last().map(|(first, last)| LogPosition::new(first.term, *last))
    }

    pub(crate) fn indices(&self) -> Option<RangeInclusive<LogIndex>> {
        Some(self.first()?.index..=self.last()?.index)
    }

    pub(crate) fn positions_after(&self, index: LogIndex) -> impl Iterator<Item = LogPosition> {
        self.terms.iter().flat_map(move |(first, last)| {
            let indices = first.index.max(index.next()).0..=last.0;
            indices.map(|index| LogPosition::new(first.term, LogIndex(index)))
        })
    }

    /// Whether it contains or continues `position`, which is committed.
    pub(crate) fn follows_committed(&self, position: LogPosition) -> bool {
        // A log with an entry of the same or a later term has all that was committed before (Leader Completeness).
        let has_it = self.first().is_none_or(|first| first.term >= position.term);
        let continues = self.after == Some(position.index) && has_it;
        continues
            || self.terms.iter().any(|(first, last)| (*first..=LogPosition::new(first.term, *last)).contains(&position))
    }

    pub(super) fn push(&mut self, entry: Entry) {
        let position = entry.position;
        match self.terms.last_mut().filter(|(first, _)| first.term == position.term) {
            Some((_, last)) => *last = position.index,
            None => self.terms.push((position, position.index)),
        }
        self.loaded.push_back(entry);
    }

    /// Discards the entries after `index`. Returns the size of those that were loaded.
    pub(super) fn truncate_after(&mut self, index: LogIndex) -> usize {
        self.terms.retain(|(first, _)| first.index <= index);
        if let Some((_, last)) = self.terms.last_mut() {
            *last = index.min(*last);
        }
        let kept = self.loaded.partition_point(|entry| entry.position.index <= index);
        self.loaded.drain(kept..).map(|entry| entry.size_bytes()).sum()
    }

    /// Evicts the first loaded entry, and returns its size.
    pub(super) fn evict(&mut self) -> Option<usize> {
        let entry = self.loaded.pop_front()?;
        if self.loaded.is_empty() {
            self.loaded.shrink_to(1);
        }
        Some(entry.size_bytes())
    }

    /// The part that is loaded.
    pub(crate) fn into_loaded(self) -> LogFragment {
        let is_whole = self.loaded.front().map(|entry| entry.position) == self.first();
        LogFragment { after: self.after.filter(|_| is_whole), entries: self.loaded.into() }
    }
}
