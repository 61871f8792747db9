//! Copies of the applied entries, for an archive.
//!
//! Each request names where it continues, and nothing waits for a reader. Entries that are not in memory come from the disk, which may
//! keep segments after the protocol has compacted them. A read there needs the terms of its entries, so this module remembers those.

use std::collections::VecDeque;

use raft_core::{ClusterTime, Entry, LogIndex, LogPosition, Raft};
use raft_storage::internal::Retention;

use crate::disk::jobs::DiskJob;
use crate::machine::StateMachine;
use crate::replica::Replica;
use crate::replica::shared::Shared;

/// An answer ends with the entry that makes it this large.
const MAX_ANSWER_BYTES: usize = 2 << 20;
/// How many reads of the disk may be in progress, and how many results may wait for their readers.
pub(in crate::replica) const MAX_COPY_READS: usize = 4;
/// Entries of earlier terms than so many count as gone.
const MAX_TERMS: usize = 4_096;

/// Identifies an entry. Two clones of a cluster may have different entries at one position, but hardly with one stamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EntryId {
    /// Its position.
    pub position: LogPosition,
    /// Its stamp.
    pub stamp: ClusterTime,
}

/// The answer of `Access::copy_log`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogCopy {
    /// The entry at the requested index, and some of the applied ones that follow it.
    Entries(EntryId, Vec<Entry>),
    /// They are being read from the disk. To be requested again in a moment.
    Pending,
    /// This server does not have them.
    Gone,
}

#[derive(Debug, Default)]
pub(in crate::replica) struct LogCopies {
    retention: Retention,
    kept_bytes: u64,
    /// Where each term begins among the applied entries that have been in this server's log.
    term_starts: VecDeque<LogPosition>,
    /// The results of reads by their first index, oldest first. A failed one has no entries.
    results: VecDeque<(LogIndex, Vec<Entry>)>,
}

impl LogCopies {
    pub(in crate::replica) fn new(shared: &Shared) -> Self {
        let starts = shared.raft().into_iter().flat_map(|raft| raft.log().terms()).map(|(first, _)| first);
        let applied = starts.filter(|first| first.index <= shared.applied).take(MAX_TERMS);

        let mut term_starts = VecDeque::new();
        applied.for_each(|earlier| term_starts.push_front(earlier));
        Self { term_starts, ..Self::default() }
    }

    pub(in crate::replica) fn note_applied(&mut self, position: LogPosition) {
        if self.term_starts.back().is_some_and(|start| start.term == position.term) {
            return;
        }

        self.term_starts.push_back(position);
        if self.term_starts.len() > MAX_TERMS {
            self.term_starts.pop_front();
        }
    }

    /// Handles a leader's snapshot, which stands for entries that this server may never have had.
    pub(in crate::replica) fn handle_restored(&mut self) {
        self.term_starts.clear();
    }

    pub(in crate::replica) fn handle_read(&mut self, first: LogIndex, entries: Vec<Entry>) {
        if self.results.len() == MAX_COPY_READS {
            self.results.pop_front();
        }
        self.results.push_back((first, entries));
    }

    /// Gives up the compacted segments until a snapshot succeeds, since they may take the space that it needs.
    pub(in crate::replica) fn handle_no_snapshot(&self, shared: &mut Shared) {
        if let Some(raft) = shared.raft().filter(|_| self.kept_bytes > 0) {
            self.retention.set(0);
            shared.disk_jobs.push(DiskJob::Compact { through: raft.log().base().index });
        }
    }

    pub(in crate::replica) fn handle_snapshot(&self) {
        self.retention.set(self.kept_bytes);
    }

    fn take_result(&mut self, first: LogIndex) -> Option<Vec<Entry>> {
        let place = self.results.iter().position(|(index, _)| *index == first)?;
        self.results.remove(place).map(|(_, entries)| entries)
    }

    /// For each term from `first` to `last`, its first entry and the index of its last; `None` if they are not known.
    fn terms(&self, first: LogIndex, mut last: LogIndex) -> Option<Vec<(LogPosition, LogIndex)>> {
        let mut terms = VecDeque::new();
        let starts = self.term_starts.range(..self.term_starts.partition_point(|start| start.index <= last));

        for &LogPosition { term, index: start } in starts.rev() {
            terms.push_front((LogPosition::new(term, start.max(first)), last));
            if start <= first {
                return Some(terms.into());
            }
            last = start.previous();
        }
        None
    }
}

impl<M: StateMachine, W> Replica<M, W> {
    /// Keeps `size_bytes` of compacted log on the disk. To be called at the start.
    pub(in crate::replica) fn keep_log(&mut self, retention: Retention, size_bytes: u64) {
        retention.set(size_bytes);
        self.log_copies.retention = retention;
        self.log_copies.kept_bytes = size_bytes;
        if size_bytes > 0 {
            // The start has taken the kept segments for a part of the log, so a full disk could not give them up.
            let now = self.shared.now;
            self.shared.step_with(|raft, effects| raft.discard_snapshotted(now, effects));
            self.settle();
        }
    }

    /// Returns the applied entries after `after`.
    pub(crate) fn copy_log(&mut self, after: LogIndex) -> LogCopy {
        let applied = self.shared.applied;
        let can_serve = after <= applied && self.shared.is_state_usable();
        let Some(raft) = self.shared.raft().filter(|_| can_serve) else { return LogCopy::Gone };
        let log = raft.log();
        let known = known_without_entry(&self.shared, raft, after);
        let first = if known.is_some() { after.next() } else { after };

        let mut from_disk = Vec::new();
        let last_on_disk = log.last_evicted().min(applied);
        if first <= last_on_disk {
            let terms = self.log_copies.terms(first, last_on_disk).filter(|_| self.shared.is_log_on_disk);
            match (self.log_copies.take_result(first), terms) {
                (Some(entries), _) if !entries.is_empty() => from_disk = entries,
                (Some(_), _) | (None, None) => return LogCopy::Gone,
                (None, Some(terms)) => {
                    self.evicted.read_for_copy(first, terms);
                    return LogCopy::Pending;
                }
            }
        }

        let next = from_disk.last().map_or(first, |last| last.position.index.next());
        let in_memory = log.entry(next).map(|_| log.range(next, applied));
        let mut entries = from_disk.into_iter().chain(in_memory.into_iter().flatten().cloned());
        let previous =
            known.or_else(|| entries.next().map(|Entry { position, stamp, .. }| EntryId { position, stamp }));
        let mut size_bytes = 0;
        let fits = |entry: &Entry| {
            let has_room = size_bytes < MAX_ANSWER_BYTES;
            size_bytes += entry.size_bytes();
            has_room
        };
        previous.map_or(LogCopy::Gone, |previous| LogCopy::Entries(previous, entries.take_while(fits).collect()))
    }
}

/// The entry at `index`, if it is the last one that the state or the snapshot includes. The log may not have those.
fn known_without_entry(shared: &Shared, raft: &Raft, index: LogIndex) -> Option<EntryId> {
    let of_state =
        raft.log().position(shared.applied).map(|position| EntryId { position, stamp: shared.applied_stamp });
    let of_snapshot = raft.snapshot().map(|snapshot| EntryId { position: snapshot.last, stamp: snapshot.stamp });
    of_state.into_iter().chain(of_snapshot).find(|id| id.position.index == index)
}
