//! How long the past stays in memory.
//!
//! [`Store::compact`] advances `oldest`, on every replica alike: no read may begin at an earlier revision from then on. The memory
//! is freed by [`Store::sweep`], a bounded amount after each command and in idle moments. That is local, and waits for the snapshots and readers that began
//! before. Only they see the difference.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use super::Store;
use super::hash::RecentHashes;
use super::undo_log::UndoLog;
use crate::model::{COMPACTED_KEYS_PER_COMMAND, Revision};

/// What keeps compacted revisions from being swept. It is changed through shared references, as reading changes no state.
#[derive(Debug)]
pub(crate) struct Holds {
    /// Each snapshot in progress has a copy. It is the oldest revision that was readable when the first of them began.
    snapshots: Arc<AtomicU64>,
    /// The oldest state that a reader needs.
    pinned: AtomicU64,
}

/// A snapshot's reference to the versions of its revision.
pub(crate) type View = Arc<AtomicU64>;

/// How much a store had written and how much it held at one moment, to measure later what a reader since then costs.
#[derive(Clone, Copy, Debug, Default)]
pub struct Footprint {
    written_bytes: u64,
    live_bytes: u64,
}

/// About how much memory the parts of a store take in this process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct MemoryUse {
    /// The latest version of each key, and the index.
    pub key_bytes: u64,
    /// The earlier versions, including compacted ones that are not freed yet.
    pub history_bytes: u64,
}

impl Holds {
    fn has_snapshots(&self) -> bool {
        Arc::strong_count(&self.snapshots) > 1
    }

    /// Whether a snapshot or a reader needs what this revision replaced or deleted.
    fn need(&self, revision: Revision) -> bool {
        let is_in_snapshot = self.has_snapshots() && revision.0 >= self.snapshots.load(Ordering::Relaxed);
        is_in_snapshot || revision.0 > self.pinned.load(Ordering::Relaxed)
    }
}

impl Default for Holds {
    fn default() -> Self {
        Self { snapshots: Arc::default(), pinned: AtomicU64::new(u64::MAX) }
    }
}

impl Clone for Holds {
    /// A copy of the store has its own snapshots and readers.
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl Store {
    /// Compacts the oldest changes: all before `aged`, and more while the history costs more than `history_bytes`. Never the
    /// latest one, and no more than [`COMPACTED_KEYS_PER_COMMAND`] keys, or one change; the caller repeats it.
    pub(crate) fn compact(&mut self, aged: Revision, history_bytes: u64) {
        let mut keys_left = COMPACTED_KEYS_PER_COMMAND;
        while self.oldest < self.revision && (self.oldest < aged || self.history_bytes > history_bytes) {
            let keys = self.changed_keys(self.oldest).len().min(COMPACTED_KEYS_PER_COMMAND);
            let Some(left) = keys_left.checked_sub(keys) else { return };
            keys_left = left;
            self.touched_keys += keys;
            self.compact_oldest();
        }
    }

    fn compact_oldest(&mut self) {
        let cost = self.log.cost(self.oldest);
        (self.history_bytes, self.compacted_bytes) = (self.history_bytes - cost, self.compacted_bytes + cost);
        self.oldest = self.oldest.next();
    }

    /// Compacts all changes, and continues at `revision`, which changes no key. Snapshots in progress are not disturbed, but watches
    /// and readers of the earlier revisions end.
    pub(crate) fn begin_history(&mut self, revision: Revision) {
        self.compacted_bytes += std::mem::take(&mut self.history_bytes);
        (self.revision, self.oldest) = (revision, revision);
        self.log.skip_to(revision.next());
        self.recent_hashes = RecentHashes::starting_at(revision, self.hash);
    }

    /// Frees the memory of so many compacted changes of keys, unless it is needed.
    pub(crate) fn sweep(&mut self, keys: usize) {
        for _ in 0..keys {
            if !self.has_garbage() {
                break;
            }
            self.touched_keys += 1;
            self.log.pop(|deleted, position| {
                // The key may have been created again since.
                let is_tombstone = |row: &u32| self.table.row(*row).record().links.previous == position;
                self.table.find(deleted).filter(is_tombstone).into_iter().for_each(|row| self.table.remove(row));
            });
        }
        self.lease_ends.iter_mut().for_each(|ends| ends.sweep(self.log.first_revision()));
        self.orders.sweep(self.log.first_revision());
    }

    /// Whether [`Self::sweep`] would free anything.
    pub(crate) fn has_garbage(&self) -> bool {
        self.log.first_revision() < self.first_change() && !self.holds.need(self.log.first_revision())
    }

    /// Moves the keys and their history to another store, to be dropped. Nothing may be read or written here afterwards.
    pub(crate) fn vacate(&mut self) -> Self {
        let log = std::mem::replace(&mut self.log, UndoLog::starting_at(self.revision.next()));
        Self { table: std::mem::take(&mut self.table), log, ..Self::default() }
    }

    pub(crate) fn memory_use(&self) -> MemoryUse {
        MemoryUse { key_bytes: self.table.size_bytes() as u64, history_bytes: self.log.size_bytes() as u64 }
    }

    /// The oldest change that can be read, now or later: a revision before it that is not compacted has changed no key.
    pub(crate) fn first_change(&self) -> Revision {
        self.log.first_whole_revision().max(self.oldest)
    }

    /// The oldest state that is still in memory with all changes since, whether it is compacted or not.
    pub(crate) fn oldest_retained(&self) -> Revision {
        self.log.first_whole_revision().previous()
    }

    /// Keeps the present versions until the view is dropped.
    pub(crate) fn open_view(&self) -> View {
        if !self.holds.has_snapshots() {
            self.holds.snapshots.store(self.oldest.0, Ordering::Relaxed);
        }
        Arc::clone(&self.holds.snapshots)
    }

    /// Keeps the state at `revision` and all later ones, until it is called again.
    pub(crate) fn pin(&self, revision: Option<Revision>) {
        self.holds.pinned.store(revision.map_or(u64::MAX, |revision| revision.0), Ordering::Relaxed);
    }

    pub(crate) const fn footprint(&self) -> Footprint {
        Footprint { written_bytes: self.compacted_bytes + self.history_bytes, live_bytes: self.live_bytes }
    }

    /// By how much the store has grown if nothing was swept since `then`. Deleted keys do not count: they took as much before.
    pub(crate) const fn held_bytes(&self, then: Footprint) -> u64 {
        let deleted_bytes = then.live_bytes.saturating_sub(self.live_bytes);
        self.compacted_bytes.saturating_sub(then.written_bytes).saturating_sub(deleted_bytes)
    }
}
