//! The memory of a store. None of this is replicated state.

use super::KvStore;
use crate::store::MemoryUse;

impl KvStore {
    /// About how much memory its keys and its history take.
    pub fn memory_use(&self) -> MemoryUse {
        self.store.memory_use()
    }

    /// Whether there is compacted history that [`Self::sweep`] would free.
    pub fn has_garbage(&self) -> bool {
        self.store.has_garbage()
    }

    /// Frees so many compacted changes of keys, and returns how many bytes that were. Each entry frees some too, so call it
    /// when there are none to apply.
    pub fn sweep(&mut self, keys: usize) -> u64 {
        let before = self.memory_use().history_bytes;
        self.store.sweep(keys);
        before - self.memory_use().history_bytes
    }

    /// Moves the keys and their history to another store, which the caller drops before it restores a snapshot. This one keeps its
    /// users, leases and revision, but must not be read or changed any more.
    #[must_use]
    pub fn vacate(&mut self) -> Self {
        Self { store: self.store.vacate(), ..Self::default() }
    }
}
