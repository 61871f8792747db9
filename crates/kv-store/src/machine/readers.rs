//! What a server needs for readers and watches that take long: the past that is compacted but still in memory, and what it costs
//! to keep that. None of it is replicated state.

use super::KvStore;
use crate::model::{EventOrder, Keys, Revision};
use crate::protocol::AnyRead;
use crate::store::{Event, Footprint};

impl KvStore {
    /// Keeps the state at `revision` and all changes since in memory, even if they are compacted. It replaces the last pin.
    pub fn pin(&self, revision: Option<Revision>) {
        self.store.pin(revision);
    }

    /// The oldest state that is in memory with all changes since.
    pub fn oldest_retained(&self) -> Revision {
        self.store.oldest_retained()
    }

    /// Where the store stands, for [`Self::held_bytes`].
    pub const fn footprint(&self) -> Footprint {
        self.store.footprint()
    }

    /// By how much a pin that was made `then` has let the store grow.
    pub const fn held_bytes(&self, then: Footprint) -> u64 {
        self.store.held_bytes(then)
    }

    /// How many keys `revision` has changed, if it is in memory.
    pub fn change_count(&self, revision: Revision) -> usize {
        self.store.changed_keys(revision).len()
    }

    /// Those keys, in order.
    pub fn changed_keys(&self, revision: Revision) -> impl Iterator<Item = &[u8]> {
        self.store.changed_keys(revision)
    }

    /// The one at this place among them.
    pub fn changed_key(&self, revision: Revision, place: usize) -> Option<&[u8]> {
        self.store.changed_key(revision, place)
    }

    /// The order in which that revision wrote them. For a revision from below feature level 6, a store that has it from a
    /// snapshot knows only the order of the keys.
    pub fn order_written(&self, revision: Revision) -> EventOrder {
        self.store.order_written(revision)
    }

    /// The events of that revision about `keys`, in this order, without the first `skipped`. The last one is marked.
    pub fn events_of<'a>(
        &'a self,
        revision: Revision,
        keys: &Keys,
        order: &'a EventOrder,
        skipped: usize,
    ) -> impl Iterator<Item = Event<'a>> + use<'a> {
        self.store.events_of(revision, keys, order, skipped)
    }

    /// The revision that `read` must wait for. Leases have no history, so they cannot be read while a revision is half written.
    pub fn awaited_revision(&self, read: &AnyRead) -> Option<Revision> {
        (self.store.open_changes() > 0 && read.reads_leases()).then(|| self.revision().next())
    }
}
