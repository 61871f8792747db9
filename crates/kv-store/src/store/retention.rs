//! How long the past stays in memory.
//!
//! [`Store::compact`] advances `oldest`, on every replica alike: no read may begin at an earlier revision from then on. The memory
//! is freed by [`Store::sweep`], a bounded amount per command. That is local, and waits for the snapshots and readers that began
//! before. Only they see the difference.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use super::Store;
use super::change_log::Changes;
use super::hash::RecentHashes;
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
            let keys = self.changes.keys(self.oldest).len().min(COMPACTED_KEYS_PER_COMMAND);
            let Some(left) = keys_left.checked_sub(keys) else { return };
            keys_left = left;
            self.touched_keys += keys;
            self.compact_oldest();
        }
    }

    fn compact_oldest(&mut self) {
        let cost = self.changes.cost(self.oldest);
        (self.history_bytes, self.compacted_bytes) = (self.history_bytes - cost, self.compacted_bytes + cost);
        self.oldest = self.oldest.next();
    }

    /// Compacts all changes, and continues at `revision`, which changes no key.
    ///
    /// # Panics
    /// If a snapshot in progress needs the changes.
    pub(crate) fn begin_history(&mut self, revision: Revision) {
        while self.oldest <= self.revision {
            self.compact_oldest();
        }
        self.sweep(usize::MAX);
        assert_eq!(self.changes.first(), self.oldest, "a snapshot in progress needs the changes since");
        (self.revision, self.oldest) = (revision, revision);
        self.changes = Changes::starting_at(revision.next());
        self.recent_hashes = RecentHashes::starting_at(revision, self.hash);
    }

    /// Frees the memory of so many compacted changes of keys, unless it is needed.
    pub(crate) fn sweep(&mut self, keys: usize) {
        for _ in 0..keys {
            let revision = self.changes.first();
            if revision >= self.oldest || self.holds.need(revision) {
                break;
            }
            let Some(key) = self.changes.pop_key() else { break };
            self.touched_keys += 1;
            // The key may have been created again since, and deleted again.
            if self.removed.get(key.bytes()).is_some_and(|tombstone| tombstone.since == revision) {
                self.removed.remove(&key);
            }
            // A revision has replaced one version of each key at most.
            self.past.sweep_one(revision);
        }
        self.lease_ends.iter_mut().for_each(|ends| ends.sweep(self.changes.first()));
        self.orders.sweep(self.changes.first());
    }

    /// The oldest change that can be read, now or later: a revision before it that is not compacted has changed no key.
    pub(crate) fn first_change(&self) -> Revision {
        self.changes.first().max(self.oldest)
    }

    /// The oldest state that is still in memory with all changes since, whether it is compacted or not.
    pub(crate) fn oldest_retained(&self) -> Revision {
        self.changes.first_whole().previous()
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
