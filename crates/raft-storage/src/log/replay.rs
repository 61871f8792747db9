//! Applies batches to a log in memory: they append entries, truncate them, or discard them for a snapshot (§5.3, §7).

use std::collections::VecDeque;

use raft_core::{Entry, LogIndex, LogPosition, Payload, Term};

use super::batch::Start;
use super::segment::{LogEnd, SegmentHeader};

/// The log after the batches that were read.
#[derive(Debug, Default)]
pub(crate) struct ReplayedLog {
    /// The position before its first entry. The term is 0 if that went with an earlier segment.
    pub(crate) base: LogPosition,
    /// Its entries, or the last of them.
    pub(crate) entries: Vec<Entry>,
    /// The size of these, and its limit if there is one.
    size_bytes: usize,
    max_bytes: Option<usize>,
    /// The entries from this index on are not evicted.
    needed: Option<LogIndex>,
    /// The last entry that was evicted for that limit.
    evicted: Option<LogPosition>,
    /// The evicted entries that begin or end a term or are a configuration, and the first of all.
    pub(crate) outline: Vec<Entry>,
    /// The segments, oldest first.
    pub(crate) segments: VecDeque<SegmentEntries>,
    pub(crate) end: LogEnd,
    /// Whether the last batch is not empty. Then no later batch proves it durable.
    pub(crate) is_unmarked: bool,
}

/// The entries of a segment: enough to know when it can be removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SegmentEntries {
    pub(crate) number: u64,
    /// The highest index of an entry that may still count.
    pub(crate) highest: LogIndex,
}

impl SegmentEntries {
    /// Segment `number`, without entries.
    pub(crate) const fn new(number: u64) -> Self {
        Self { number, highest: LogIndex(0) }
    }

    pub(crate) fn note(&mut self, index: LogIndex) {
        self.highest = self.highest.max(index);
    }

    /// Called when a snapshot replaces the log.
    pub(crate) const fn discard_entries(&mut self) {
        self.highest = LogIndex(0);
    }
}

impl ReplayedLog {
    /// An empty log that keeps about `max_bytes` of entries in memory, or all of them.
    pub(crate) fn keeping(max_bytes: Option<usize>, needed: Option<LogIndex>) -> Self {
        Self { max_bytes, needed, ..Self::default() }
    }

    pub(crate) fn last(&self) -> LogPosition {
        self.entries.last().map(|entry| entry.position).or(self.evicted).unwrap_or(self.base)
    }

    /// The number of its entries, evicted ones too.
    pub(crate) fn len(&self) -> usize {
        (self.last().index.0 - self.base.index.0) as usize
    }

    /// Whether a truncation has left only evicted entries.
    pub(super) const fn is_last_evicted(&self) -> bool {
        self.entries.is_empty() && self.evicted.is_some()
    }

    /// Returns the position at `index`; `None` if it is neither in the log nor its base.
    pub(crate) fn position_at(&self, index: LogIndex) -> Option<LogPosition> {
        let last_until = |entries: &[Entry]| {
            let count = entries.partition_point(|entry| entry.position.index <= index);
            Some(entries.get(count.checked_sub(1)?)?.position.term)
        };
        let term = last_until(&self.entries).or_else(|| last_until(&self.outline)).unwrap_or(self.base.term);
        (self.base.index..=self.last().index).contains(&index).then_some(LogPosition::new(term, index))
    }

    /// Discards all entries: the log continues after `base`.
    pub(crate) fn restart_after(&mut self, base: LogPosition) {
        self.entries.clear();
        self.outline.clear();
        (self.base, self.evicted, self.size_bytes) = (base, None, 0);
    }

    /// Drops the entries, and keeps where they end.
    pub(super) fn drop_entries(&mut self) {
        self.restart_after(self.last());
    }

    /// Makes the first entry the base, if there is one.
    pub(crate) fn begin_after_first(&mut self) {
        let entries = if self.outline.is_empty() { &mut self.entries } else { &mut self.outline };
        if !entries.is_empty() {
            self.base = entries.remove(0).position;
        }
    }

    /// Where segment `number` must begin. `None` for the first segment of a compacted log: only its header says so.
    pub(super) fn expected_start(&self, number: u64) -> Option<LogEnd> {
        (number == 1 || !self.segments.is_empty()).then_some(self.end)
    }

    /// Continues with the next segment.
    pub(super) fn begin_segment(&mut self, header: &SegmentHeader) {
        if self.segments.is_empty() {
            self.base = LogPosition::new(Term(0), header.start.last_index);
        }
        self.end = header.first_end();
        self.segments.push_back(SegmentEntries::new(header.number));
    }

    /// Applies a batch.
    ///
    /// # Errors
    /// If these entries cannot follow the log.
    pub(super) fn apply(&mut self, start: &Start, entries: Vec<Entry>) -> Result<(), String> {
        let (last, after) = (self.last(), start.after);
        self.is_unmarked = !entries.is_empty() || start.restart.is_some() || after < last.index;
        if let Some(base) = start.restart_after() {
            self.restart_after(base);
            self.segments.iter_mut().for_each(SegmentEntries::discard_entries);
        } else if after < last.index {
            self.truncate_after(after);
        } else if after > last.index {
            return Err(format!("the batch continues index {after}, but the log ends at {last}"));
        }
        if let Some(first) = entries.first().filter(|first| first.position.term < self.last().term) {
            return Err(format!("entry {first} cannot follow {}", self.last()));
        }
        if let (Some(segment), Some(last)) = (self.segments.back_mut(), entries.last()) {
            segment.note(last.position.index);
        }
        self.size_bytes += entries.iter().map(Entry::size_bytes).sum::<usize>();
        self.entries.extend(entries);
        self.end.last_index = self.last().index;
        if let Some(max_bytes) = self.max_bytes.filter(|max_bytes| self.size_bytes > *max_bytes) {
            self.evict(max_bytes / 2);
        }
        Ok(())
    }

    fn truncate_after(&mut self, after: LogIndex) {
        let Some(last) = self.position_at(after) else {
            // The batch truncated entries in segments that are removed. Those were not committed, so a snapshot covers all
            // before.
            return self.restart_after(LogPosition::new(Term(0), after));
        };
        while let Some(entry) = self.entries.pop_if(|entry| entry.position.index > after) {
            self.size_bytes -= entry.size_bytes();
        }
        self.outline.retain(|entry| entry.position.index <= after);
        self.evicted = self.evicted.min(Some(last)).filter(|evicted| evicted.index > self.base.index);
    }

    /// Evicts the oldest entries until at most `kept_bytes` or one entry are left.
    fn evict(&mut self, kept_bytes: usize) {
        let mut count = 0;
        for [entry, next] in self.entries.array_windows() {
            let is_needed = self.needed.is_some_and(|needed| entry.position.index >= needed);
            if self.size_bytes <= kept_bytes || is_needed {
                break;
            }
            let before = self.evicted.replace(entry.position);
            let begins_term = before.is_none_or(|before| before.term < entry.position.term);
            let ends_term = entry.position.term < next.position.term;
            if begins_term || ends_term || matches!(entry.payload, Payload::Configuration(_)) {
                self.outline.push(entry.clone());
            }
            (count, self.size_bytes) = (count + 1, self.size_bytes - entry.size_bytes());
        }
        self.entries.drain(..count);
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{ClusterTime, Payload};

    use super::*;

    /// Entries with valid checksums that no log can hold.
    #[test]
    fn a_batch_leaves_no_gap_and_goes_back_to_no_earlier_term() {
        let entry = |term, index| Entry {
            position: LogPosition::new(Term(term), LogIndex(index)),
            stamp: ClusterTime(0),
            payload: Payload::Noop,
        };
        let start = |after| Start { after: LogIndex(after), ..Start::default() };
        let mut log = ReplayedLog::default();
        assert_eq!(log.apply(&start(0), vec![entry(2, 1), entry(2, 2)]), Ok(()));
        assert!(log.apply(&start(3), vec![entry(2, 4)]).is_err_and(|what| what.contains("the log ends at 2")));
        assert!(log.apply(&start(2), vec![entry(1, 3)]).is_err_and(|what| what.contains("cannot follow")));
        assert_eq!(log.apply(&start(1), vec![entry(3, 2)]), Ok(()));
        assert_eq!(log.entries, [entry(2, 1), entry(3, 2)]);
        // A truncation alone proves nothing durable, as it may be the last batch.
        assert_eq!(log.apply(&start(1), Vec::new()), Ok(()));
        assert!(log.is_unmarked);
        assert_eq!(log.apply(&start(1), Vec::new()), Ok(()));
        assert!(!log.is_unmarked);
    }
}
