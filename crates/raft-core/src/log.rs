//! The log (§3.5, §5.1).
//!
//! Owns this server's half of the Log Matching Property (indices are consecutive, terms never decrease) and the
//! compacted log's beginning. Of evicted entries it has only the terms (`eviction`). Does not know which entries are durable (`durability`) or committed (`shared`).

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

use crate::entry::Entry;
use crate::types::{ClusterTime, LogIndex, LogPosition, Term};

/// The capacity for entries that is never given back.
const LEAST_ROOM: usize = 1 << 14;

/// The entries after the base. The base is the origin until the log is compacted.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Log {
    /// The last discarded entry. It is committed, and so the same in every log that reaches it.
    base: LogPosition,
    /// The entry before the first one in memory: the base, unless entries are evicted.
    evicted: LogPosition,
    /// That entry's stamp. Unknown only while entries follow it.
    evicted_stamp: Option<ClusterTime>,
    entries: VecDeque<Entry>,
    /// The first index of each term; for the base's term, the base's index. Finds where two logs diverge without a walk
    /// through the entries.
    term_starts: BTreeMap<Term, LogIndex>,
    size_bytes: usize,
}

/// The result of looking up another log's position in this one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Comparison {
    /// This log has it; or it is before the base, where everything is committed and so the same.
    Held,
    /// This log has another entry at that index.
    Conflict,
    /// This log ends before it.
    Missing,
}

impl Log {
    /// The log with `entries` after `base`.
    pub(crate) fn restore(base: LogPosition, base_stamp: ClusterTime, entries: Vec<Entry>) -> Self {
        Self::with_outline(base, base_stamp, &[], entries)
    }

    /// The same, where the entries between `base` and `entries` are evicted. `outline` has the first of each of their terms.
    pub(crate) fn with_outline(
        base: LogPosition,
        base_stamp: ClusterTime,
        outline: &[Entry],
        entries: Vec<Entry>,
    ) -> Self {
        let mut term_starts = BTreeMap::from([(base.term, base.index)]);
        for entry in outline.iter().chain(&entries) {
            term_starts.entry(entry.position.term).or_insert(entry.position.index);
        }

        let term = outline.last().map_or(base.term, |last| last.position.term);
        let evicted =
            LogPosition::new(term, entries.first().map_or(base.index, |first| first.position.index.previous()));
        let (evicted_stamp, size_bytes) =
            ((evicted == base).then_some(base_stamp), entries.iter().map(Entry::size_bytes).sum());

        Self { base, evicted, evicted_stamp, entries: entries.into(), term_starts, size_bytes }
    }

    /// The index of the last entry that is not in memory: the base's, unless entries are [evicted](crate::Raft::evict).
    #[must_use]
    pub const fn last_evicted(&self) -> LogIndex {
        self.evicted.index
    }

    /// Whether the entry at `index` is in the log, but on disk only.
    #[must_use]
    pub fn is_evicted(&self, index: LogIndex) -> bool {
        self.base.index < index && index <= self.evicted.index
    }

    /// The position before the first entry: [`LogPosition::ORIGIN`] until the log is compacted.
    #[must_use]
    pub const fn base(&self) -> LogPosition {
        self.base
    }

    /// The last position; the base if there are no entries.
    #[must_use]
    pub fn last_position(&self) -> LogPosition {
        self.entries.back().map_or(self.evicted, |entry| entry.position)
    }

    /// The index of the last entry; 0 for an empty log.
    #[must_use]
    pub fn last_index(&self) -> LogIndex {
        self.last_position().index
    }

    /// The stamp of the last entry: the latest cluster time this server knows.
    #[must_use]
    pub fn last_stamp(&self) -> ClusterTime {
        self.entries
            .back()
            .map(|entry| entry.stamp)
            .or(self.evicted_stamp)
            .expect("a truncation is followed by an entry")
    }

    /// The size of its entries in memory ([`Entry::size_bytes`]).
    #[must_use]
    pub const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    /// The size of the entries in memory after `index`.
    pub(crate) fn size_bytes_after(&self, index: LogIndex) -> usize {
        self.entries.range(self.offset(index.next())..).map(Entry::size_bytes).sum()
    }

    /// The offset in `entries` of the entry at `index`; the first one if that is earlier, one past the last if later.
    fn offset(&self, index: LogIndex) -> usize {
        let offset = index.0.saturating_sub(self.evicted.index.0).saturating_sub(1);
        usize::try_from(offset).unwrap_or(usize::MAX).min(self.entries.len())
    }

    /// The entry at `index`, if the log has it in memory.
    #[must_use]
    pub fn entry(&self, index: LogIndex) -> Option<&Entry> {
        if index <= self.evicted.index { None } else { self.entries.get(self.offset(index)) }
    }

    /// The entries from `from` to `to`, both included, as far as the log has them in memory.
    pub fn range(&self, from: LogIndex, to: LogIndex) -> impl Iterator<Item = &Entry> {
        let first = self.offset(from);
        let end =
            usize::try_from(to.0.saturating_sub(self.evicted.index.0)).unwrap_or(usize::MAX).min(self.entries.len());
        self.entries.range(first..end.max(first))
    }

    /// The position at `index`, for the base and all entries after it.
    #[must_use]
    pub fn position(&self, index: LogIndex) -> Option<LogPosition> {
        if index > self.evicted.index {
            return self.entry(index).map(|entry| entry.position);
        }

        let (term, _) = self.term_starts.iter().rev().find(|(_, start)| **start <= index)?;
        Some(LogPosition::new(*term, index))
    }

    /// The first and the last position of each term in the log, from the latest term backwards.
    pub fn terms(&self) -> impl Iterator<Item = (LogPosition, LogPosition)> {
        let mut last = self.last_index();
        self.term_starts.iter().rev().filter_map(move |(&term, &start)| {
            let (first, last) = (start.max(self.base.index.next()), core::mem::replace(&mut last, start.previous()));
            (first <= last).then_some((LogPosition::new(term, first), LogPosition::new(term, last)))
        })
    }

    /// The index of the first entry of `term`, if the log has it.
    pub(crate) fn first_of_term(&self, term: Term) -> Option<LogIndex> {
        self.term_starts.get(&term).copied().filter(|first| *first > self.base.index)
    }

    /// The stamp at `index`, for the entries in memory and mostly for the one before them.
    pub(crate) fn stamp(&self, index: LogIndex) -> Option<ClusterTime> {
        if index == self.evicted.index { self.evicted_stamp } else { self.entry(index).map(|entry| entry.stamp) }
    }

    /// Looks up a leader's position in this log (the consistency check of AppendEntries).
    pub(crate) fn compare(&self, position: LogPosition) -> Comparison {
        if position.index < self.base.index {
            return Comparison::Held;
        }

        match self.position(position.index) {
            Some(ours) if ours == position => Comparison::Held,
            Some(_) => Comparison::Conflict,
            None => Comparison::Missing,
        }
    }

    /// The last position not beyond `limit`, in index and in term; the base if there is none.
    ///
    /// Terms never decrease along a log. So a log that ends or differs at `limit` can match this one only up to the
    /// returned position. The follower sends it as a hint, and the leader applies the same function to the hint:
    /// together they skip a whole term of conflicting entries per round trip (§3.5, end).
    pub(crate) fn last_not_beyond(&self, limit: LogPosition) -> LogPosition {
        use core::ops::Bound::{Excluded, Unbounded};

        let first_of_later_term = self.term_starts.range((Excluded(limit.term), Unbounded)).next();
        let end = first_of_later_term.map_or_else(|| self.last_index(), |(_, start)| start.previous());
        self.position(end.min(limit.index)).unwrap_or(self.base)
    }

    /// The entries from `from` on, up to about `max_bytes`, but at least one if there is one in memory. Payloads are shared, not
    /// copied.
    pub(crate) fn batch_from(&self, from: LogIndex, max_bytes: usize) -> Vec<Entry> {
        if from <= self.evicted.index {
            return Vec::new();
        }

        let mut size_bytes = 0;
        let fits = |entry: &&Entry| {
            size_bytes += entry.size_bytes();
            size_bytes <= max_bytes
        };

        let count = self.range(from, self.last_index()).take_while(fits).count().max(1);
        self.range(from, self.last_index()).take(count).cloned().collect()
    }

    /// Appends entries. Their payloads are shared, not copied.
    ///
    /// # Panics
    /// If they do not follow the last entry: entries of peers are checked before.
    pub(crate) fn append(&mut self, entries: &[Entry]) {
        let mut last = self.last_position();
        for entry in entries {
            let position = entry.position;
            assert_eq!(position.index, last.index.next(), "an entry is appended right after the last");
            assert!(position.term >= last.term, "terms never go backwards: {position} after {last}");

            if position.term > last.term {
                self.term_starts.insert(position.term, position.index);
            }

            self.size_bytes += entry.size_bytes();
            last = position;
        }

        self.entries.extend(entries.iter().cloned());
    }

    /// Discards the entry at `from` and all later ones.
    ///
    /// # Panics
    /// If there is none.
    pub(crate) fn truncate_from(&mut self, from: LogIndex) {
        assert!(from > self.base.index && from <= self.last_index(), "truncation at {from} removes nothing");

        let keep = self.offset(from);
        self.size_bytes -= self.size_bytes_after(from.previous());
        self.entries.truncate(keep);

        // After a start, entries that are not committed may be evicted.
        if let Some(before) = self.position(from.previous()).filter(|_| self.is_evicted(from)) {
            (self.evicted, self.evicted_stamp) = (before, None);
        }

        self.term_starts.retain(|_, start| *start < from);
    }

    /// Drops the oldest entries up to `through` from memory, until at most `kept_bytes` are left.
    pub(crate) fn evict(&mut self, through: LogIndex, kept_bytes: usize) {
        while self.size_bytes > kept_bytes
            && self.entries.front().is_some_and(|entry| entry.position.index <= through)
            && let Some(entry) = self.entries.pop_front()
        {
            self.size_bytes -= entry.size_bytes();
            (self.evicted, self.evicted_stamp) = (entry.position, Some(entry.stamp));
        }

        if self.entries.capacity() > LEAST_ROOM && self.entries.len() < self.entries.capacity() / 4 {
            self.entries.shrink_to(self.entries.capacity() / 2);
        }
    }

    /// Discards the entries up to `through`, which becomes the base (§5.1). A snapshot includes them.
    ///
    /// # Panics
    /// If the log does not reach that far.
    pub(crate) fn compact(&mut self, through: LogIndex) {
        let base = self.position(through).expect("compacted entries are in the log");

        self.evict(through, 0);
        self.base = base;

        self.term_starts.retain(|_, start| *start > base.index);
        self.term_starts.insert(base.term, base.index);
    }

    /// The lowest index such that the entries after it, up to `end`, have at most `max_bytes`.
    pub(crate) fn tail_start(&self, end: LogIndex, max_bytes: usize) -> LogIndex {
        let mut budget = max_bytes;
        let mut start = end;
        while let Some(entry) = self.entry(start) {
            let Some(rest) = budget.checked_sub(entry.size_bytes()) else { break };
            budget = rest;
            start = start.previous();
        }

        start
    }

    /// Discards everything: the log continues after `base`, the last included entry of a snapshot (§5.1,
    /// InstallSnapshot).
    pub(crate) fn restart_after(&mut self, base: LogPosition, base_stamp: ClusterTime) {
        *self = Self::restore(base, base_stamp, Vec::new());
    }
}

impl Default for Log {
    fn default() -> Self {
        Self::restore(LogPosition::ORIGIN, ClusterTime::default(), Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::entry::Payload;

    fn entry(term: u64, index: u64) -> Entry {
        let position = LogPosition::new(Term(term), LogIndex(index));
        Entry { position, stamp: ClusterTime(0), payload: Payload::Noop }
    }

    /// A log whose entries have these terms.
    fn log(terms: &[u64]) -> Log {
        let entries = (1..).zip(terms).map(|(index, &term)| entry(term, index)).collect();
        Log::restore(LogPosition::ORIGIN, ClusterTime(0), entries)
    }

    /// The terms of its entries.
    fn terms(log: &Log) -> Vec<u64> {
        log.range(LogIndex(0), LogIndex(u64::MAX)).map(|entry| entry.position.term.0).collect()
    }

    fn rising_terms() -> impl Strategy<Value = Vec<u64>> {
        prop::collection::vec(0_u64..3, 0..20).prop_map(|steps| {
            steps
                .into_iter()
                .scan(1, |term, step| {
                    *term += step / 2;
                    Some(*term)
                })
                .collect()
        })
    }

    proptest! {
        #[test]
        fn last_not_beyond_matches_a_linear_search(
            terms in rising_terms(),
            compacted in 0_u64..20,
            term in 0_u64..12,
            index in 0_u64..25,
        ) {
            let mut log = log(&terms);
            log.compact(LogIndex(compacted).min(log.last_index()));
            let limit = LogPosition::new(Term(term), LogIndex(index));
            let walked = (0..=log.last_index().0)
                .rev()
                .filter_map(|index| log.position(LogIndex(index)))
                .find(|position| position.index <= limit.index && position.term <= limit.term);
            prop_assert_eq!(log.last_not_beyond(limit), walked.unwrap_or(log.base()));
        }

        #[test]
        fn compacted_log_is_a_suffix(all in rising_terms(), first in 0_u64..20, second in 0_u64..20) {
            let whole = log(&all);
            let mut log = whole.clone();
            for through in [first.min(second), first.max(second)].map(|index| LogIndex(index).min(whole.last_index())) {
                log.compact(through);
                prop_assert_eq!(log.base(), whole.position(through).unwrap());
                for index in 0..25 {
                    let here = (through.0..).contains(&index);
                    let expected = whole.position(LogIndex(index)).filter(|_| here);
                    prop_assert_eq!(log.position(LogIndex(index)), expected);
                    prop_assert_eq!(log.entry(LogIndex(index)), whole.entry(LogIndex(index)).filter(|_| index > through.0));
                }
                let entries: Vec<Entry> = log.range(LogIndex(0), LogIndex(u64::MAX)).cloned().collect();
                prop_assert_eq!(&log, &Log::restore(log.base(), ClusterTime(0), entries));
            }
        }

        #[test]
        fn evicted_entries_keep_their_positions(all in rising_terms(), evicted in 0_u64..20, cut in 1_u64..20, base in 0_u64..20) {
            let mut whole = log(&all);
            let mut log = whole.clone();
            log.evict(LogIndex(evicted), 0);
            prop_assert_eq!(log.last_evicted(), LogIndex(evicted).min(whole.last_index()));
            for log in [&mut log, &mut whole] {
                if LogIndex(cut) <= log.last_index() {
                    log.truncate_from(LogIndex(cut));
                    log.append(&[entry(99, cut)]);
                }
                log.compact(LogIndex(base).min(log.last_index()));
            }
            prop_assert!(log.terms().eq(whole.terms()));
            for index in (0..25).map(LogIndex) {
                prop_assert_eq!(log.position(index), whole.position(index));
                prop_assert_eq!(log.entry(index), whole.entry(index).filter(|_| !log.is_evicted(index)));
                prop_assert_eq!(log.batch_from(index, 1), Vec::from_iter(log.entry(index).cloned()));
            }
        }

        #[test]
        fn tail_is_as_long_as_its_size_allows(count in 0_u64..20, end in 0_u64..20, max_bytes in 0_usize..800) {
            let log = log(&alloc::vec![1; usize::try_from(count).unwrap()]);
            let end = LogIndex(end.min(count));
            let start = log.tail_start(end, max_bytes);
            let size = |from: LogIndex| log.range(from.next(), end).map(Entry::size_bytes).sum::<usize>();
            prop_assert!(start <= end && size(start) <= max_bytes);
            prop_assert!(start.0 == 0 || size(start.previous()) > max_bytes, "one more would not fit");
        }

        #[test]
        fn log_matches_a_list_of_terms(steps in prop::collection::vec((any::<bool>(), 0_u64..3), 0..60)) {
            let mut log = Log::default();
            let mut twin: Vec<u64> = Vec::new();
            for (append, number) in steps {
                if append {
                    let term = twin.last().copied().unwrap_or(1) + number / 2;
                    twin.push(term);
                    log.append(&[entry(term, twin.len() as u64)]);
                } else if twin.len() as u64 > number {
                    twin.truncate(twin.len() - 1 - usize::try_from(number).unwrap());
                    log.truncate_from(LogIndex(twin.len() as u64 + 1));
                }
                prop_assert_eq!(&terms(&log), &twin);
                let entries = log.range(LogIndex(1), LogIndex(u64::MAX)).cloned().collect();
                let anew = Log::restore(LogPosition::ORIGIN, ClusterTime(0), entries);
                prop_assert_eq!(&log, &anew, "term starts and size follow the entries");
            }
        }

        #[test]
        fn batch_is_limited_in_size_but_never_empty(count in 0_u64..20, from in 1_u64..22, max_bytes in 1_usize..400) {
            let log = log(&alloc::vec![1; usize::try_from(count).unwrap()]);
            let batch = log.batch_from(LogIndex(from), max_bytes);
            let size: usize = batch.iter().map(Entry::size_bytes).sum();
            prop_assert!(size <= max_bytes || batch.len() == 1);
            prop_assert_eq!(batch.is_empty(), from > count);
            for (index, entry) in (from..).zip(&batch) {
                prop_assert_eq!(entry.position.index, LogIndex(index));
            }
        }
    }
}
