//! In which batch each key has last changed, so that a read need not wait for the commit of any later one.
//!
//! Keys share the slots of a fixed table, which therefore needs no cleaning and never grows. A collision only makes a read wait for
//! a write that it has not seen. Slots go by name, so a key that was deleted has one too.

use std::cell::Cell;

use xxhash_rust::xxh3::xxh3_64_with_seed;

/// With 160 keys uncommitted, one read in a hundred waits in vain. The table takes 128 KiB.
const SLOTS: usize = 1 << 14;
/// A name can have megabytes, and be looked up for each element. Long names mostly differ at their end.
const MAX_HASHED_BYTES: usize = 240;

/// A batch is named by the number of its first part.
#[derive(Debug)]
pub(crate) struct LastWrites {
    by_slot: Vec<u64>,
    /// Every key counts as changed in this batch.
    of_all_keys: u64,
    /// The latest batch among the keys that the present request has looked up.
    seen: Cell<u64>,
}

impl LastWrites {
    pub(super) fn new() -> Self {
        Self { by_slot: vec![0; SLOTS], of_all_keys: 0, seen: Cell::new(0) }
    }

    pub(super) fn note_write(&mut self, database: u8, key: &[u8], part: u64) {
        *self.by_slot.get_mut(slot_of(database, key)).expect("it is below SLOTS") = part;
    }

    pub(crate) fn note_write_of_all_keys(&mut self, part: u64) {
        self.of_all_keys = self.of_all_keys.max(part);
    }

    pub(super) fn begin_request(&self) {
        self.seen.set(self.of_all_keys);
    }

    pub(super) fn note_lookup(&self, database: u8, key: &[u8]) {
        let part = *self.by_slot.get(slot_of(database, key)).expect("it is below SLOTS");
        self.seen.update(|seen| seen.max(part));
    }

    /// The latest batch whose changes the present request may have seen.
    pub(crate) const fn seen(&self) -> u64 {
        self.seen.get()
    }
}

fn slot_of(database: u8, key: &[u8]) -> usize {
    let (_, end) = key.split_at(key.len().saturating_sub(MAX_HASHED_BYTES));
    xxh3_64_with_seed(end, database.into()) as usize % SLOTS
}
