//! A simulated disk: its contents and its pending writes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use raft_core::{
    Configuration, DiskId, Entry, HardState, Input, LogIndex, LogPosition, Restored, Snapshot, Write, WriteNumber,
};

/// A chunk of a leader's snapshot that is not stored yet.
#[derive(Clone, Debug)]
pub(crate) struct Chunk {
    pub(crate) last: LogPosition,
    pub(crate) offset: u64,
    pub(crate) data: Bytes,
    pub(crate) done: bool,
    /// The expected result, if the snapshot is intact.
    pub(crate) whole: Option<(Snapshot, Bytes)>,
}

/// The disk of one server. A restarted server has exactly what was persisted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    pub(crate) hard_state: HardState,
    /// The disk of the candidate that got the vote.
    pub(crate) voted_disk: Option<DiskId>,
    /// The position before the first entry.
    base: LogPosition,
    pub(crate) entries: Vec<Entry>,
    /// If entries are lost: the first of those after the gap.
    pub(crate) rest: Option<LogPosition>,
    /// Snapshots and their data by their last included entry.
    pub(crate) snapshots: BTreeMap<LogPosition, (Snapshot, Bytes)>,
    /// The stored chunks of a leader's snapshot.
    partial: Vec<u8>,
    initial: Configuration,
    /// The pending writes, each with the disk that its vote is for.
    pending: VecDeque<(Write, Option<DiskId>)>,
    chunks: VecDeque<Chunk>,
}

impl Disk {
    /// An empty disk of a member of `initial`.
    pub(crate) fn new(initial: Configuration) -> Self {
        Self { initial, ..Self::default() }
    }

    /// Adds a pending write.
    pub(crate) fn submit(&mut self, write: Write, voted_disk: Option<DiskId>) {
        if let Some((before, _)) = self.pending.back() {
            assert_eq!(write.number.0, before.number.0 + 1, "writes are numbered one after the other");
        }
        self.pending.push_back((write, voted_disk));
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.pending.is_empty() && self.chunks.is_empty()
    }

    pub(crate) fn pending_writes(&self) -> usize {
        self.pending.len()
    }

    /// The size of the entries in pending writes.
    pub(crate) fn unsynced_bytes(&self) -> usize {
        self.pending.iter().flat_map(|(write, _)| &write.entries).map(Entry::size_bytes).sum()
    }

    pub(crate) fn submit_chunk(&mut self, chunk: Chunk) {
        self.chunks.push_back(chunk);
    }

    /// Stores the oldest pending chunk, and verifies the snapshot after the last one. Returns the input for the server.
    pub(crate) fn store_chunk(&mut self) -> Option<Input> {
        let Chunk { last, offset, data, done, whole } = self.chunks.pop_front()?;
        if offset == 0 {
            self.partial.clear();
        }
        self.partial.truncate(usize::try_from(offset).unwrap());
        self.partial.extend_from_slice(&data);
        let stored = self.partial.len() as u64;
        assert!(stored <= offset + data.len() as u64);
        if !done {
            return Some(Input::ChunkStored { last, offset: stored });
        }
        let partial = Bytes::from(std::mem::take(&mut self.partial));
        match whole.filter(|(_, data)| *data == partial) {
            Some((snapshot, data)) => {
                self.snapshots.insert(last, (snapshot.clone(), data));
                Some(Input::SnapshotReceived(snapshot))
            }
            None => Some(Input::SnapshotRejected { last }),
        }
    }

    /// Discards the entries up to `through`.
    pub(crate) fn compact(&mut self, through: LogIndex) {
        let base = self.position(through).expect("what is compacted is on disk");
        self.entries.retain(|entry| entry.position.index > through);
        self.base = base;
    }

    /// Removes the files of all other snapshots.
    pub(crate) fn keep_snapshots(&mut self, in_use: &BTreeSet<LogPosition>) {
        self.snapshots.retain(|last, _| in_use.contains(last));
    }

    /// The latest snapshot.
    pub(crate) fn snapshot(&self) -> Option<&(Snapshot, Bytes)> {
        self.snapshots.values().next_back()
    }

    /// Persists the first `count` pending writes as one batch.
    ///
    /// Returns the number to confirm.
    pub(crate) fn persist(&mut self, count: usize) -> Option<WriteNumber> {
        let count = count.min(self.pending.len());
        let mut last = None;
        for (write, voted_disk) in self.pending.drain(..count).collect::<Vec<_>>() {
            last = Some(write.number);
            if write.hard_state.is_some() {
                self.voted_disk = voted_disk;
            }
            self.apply(write);
        }
        last
    }

    /// Also checks the library's own replay against the rules of this disk.
    fn apply(&mut self, write: Write) {
        let mut replayed = Restored {
            hard_state: self.hard_state,
            base: self.base,
            entries: self.entries.clone(),
            ..Restored::default()
        };
        replayed.replay(write.clone());

        self.apply_by_hand(write);
        assert_eq!(
            (replayed.hard_state, replayed.base, &replayed.entries),
            (self.hard_state, self.base, &self.entries)
        );
    }

    fn apply_by_hand(&mut self, write: Write) {
        if let Some(hard_state) = write.hard_state {
            self.hard_state = hard_state;
        }
        if let Some(base) = write.restart_after {
            assert!(self.snapshots.contains_key(&base), "the log is restarted after a snapshot that is not on disk");
            self.base = base;
            self.entries.clear();
        }
        if let Some(from) = write.truncate_from {
            assert!(from > self.base.index, "truncation at {from}, before the log's beginning {}", self.base);
            assert!(self.position(from).is_some(), "truncation at {from}, past the end of what is on disk");
            self.entries.retain(|entry| entry.position.index < from);
        }
        for entry in write.entries {
            assert_eq!(entry.position.index, self.last().index.next(), "entries follow the end of the log");
            assert!(entry.position.term <= self.hard_state.term, "an entry of a term the disk does not know");
            self.entries.push(entry);
        }
    }

    /// Loses all pending writes.
    pub(crate) fn crash(&mut self) {
        self.pending.clear();
        self.chunks.clear();
        self.partial.clear();
    }

    fn last(&self) -> LogPosition {
        self.entries.last().map_or(self.base, |entry| entry.position)
    }

    pub(crate) fn position(&self, index: LogIndex) -> Option<LogPosition> {
        if index == self.base.index {
            return Some(self.base);
        }
        let place = usize::try_from(index.0.checked_sub(self.base.index.0 + 1)?).unwrap();
        self.entries.get(place).map(|entry| entry.position)
    }

    /// Whether a restarted server would have this position, in its log or in a snapshot.
    pub(crate) fn has(&self, position: LogPosition) -> bool {
        let is_covered = self.snapshot().is_some_and(|(snapshot, _)| position.index <= snapshot.last.index);
        is_covered || position.index < self.base.index || self.position(position.index) == Some(position)
    }

    pub(crate) fn restored(&self) -> Restored {
        let snapshot = self.snapshot().map(|(snapshot, _)| snapshot.clone());
        let last = snapshot.as_ref().map_or(LogPosition::ORIGIN, |snapshot| snapshot.last);
        // A log without the last included entry is from before the snapshot (§5.1).
        let is_void = last.index < self.base.index || self.position(last.index) != Some(last);
        let (base, entries) = if is_void { (last, Vec::new()) } else { (self.base, self.entries.clone()) };
        Restored {
            hard_state: self.hard_state,
            initial: self.initial.clone(),
            snapshot,
            base,
            entries,
            rest: self.rest,
        }
    }

    /// Replaces the log by the result of [`Disk::restored`], as the storage does before the server starts.
    pub(crate) fn recover(&mut self) {
        let Restored { base, entries, .. } = self.restored();
        (self.base, self.entries) = (base, entries);
    }
}
