//! The writes of a transaction before they reach the store.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::page::{Found, Visit};
use super::rules::check_quota;
use crate::model::{Edit, KeyValue, Keys, LeaseId, Overlay, Piece, Refusal};
use crate::store::{Present, Store, live_bytes};

/// What a transaction will change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Draft {
    pub(super) edits: Overlay<KeyValue>,
    /// The TTLs of the leases that keys get for themselves, in nanoseconds.
    pub(super) own_leases: BTreeMap<LeaseId, u64>,
    /// How many lease IDs were drawn.
    pub(super) drawn_ids: u64,
    /// The puts that were replaced after a deferred read, by their places.
    pub(super) superseded: Vec<(usize, KeyValue)>,
    /// The place of the last deferred read.
    last_read: usize,
}

impl Draft {
    /// The key as the next operation sees it.
    pub(super) fn key_value(&self, store: &Store, key: &[u8]) -> Option<KeyValue> {
        Some(self.find(store, key)?.key_value(key, false))
    }

    /// The stored and the written ones of `keys`, in order.
    pub(super) fn visit<'k>(&'k self, store: &'k Store, keys: &'k Keys) -> impl Iterator<Item = Visit<'k>> {
        self.edits.pieces(keys).flat_map(|piece| {
            let (stored, edited) = match piece {
                Piece::Untouched(keys) => (Some(store.within(&keys)), None),
                Piece::Edited(Edit { keys: Keys::Key(key), written, .. }) => {
                    (None, Some((&**key, written.as_ref().map(Found::Written), 1)))
                }
                Piece::Edited(_) => (None, None),
            };

            let stored = stored.into_iter().flatten().map(|(key, present)| (key, Some(Found::Stored(present)), 1));
            stored.chain(edited)
        })
    }

    pub(super) const fn note_deferred_read(&mut self, place: usize) {
        self.last_read = place;
    }

    pub(super) fn put(&mut self, store: &Store, place: usize, key: Bytes, value: Bytes, lease: Option<LeaseId>) {
        let mod_revision = store.revision().next();
        let (create_revision, version) = match self.find(store, &key) {
            Some(Found::Written(written)) => (written.create_revision, written.version),
            Some(Found::Stored(Present { value, .. })) => (value.create_revision, value.version + 1),
            None => (mod_revision, 1),
        };

        let written = KeyValue { key: key.clone(), value, create_revision, mod_revision, version, lease };
        let replaced = self.edits.set(key, place, Some(written));
        self.keep_if_read(replaced);
    }

    pub(super) fn delete(&mut self, place: usize, keys: &Keys) {
        let replaced = self.edits.delete(keys, place);
        self.keep_if_read(replaced);
    }

    /// The keys that it puts, in order.
    pub(super) fn puts(&self) -> impl Iterator<Item = &KeyValue> {
        self.edits.edits().filter_map(|edit| edit.written.as_ref())
    }

    /// How many keys it changes.
    pub(super) fn changes(&self, store: &Store) -> usize {
        self.edits.edits().map(|edit| if edit.written.is_some() { 1 } else { store.count_latest(&edit.keys) }).sum()
    }

    /// Checks that the store has room for it. Deleted keys are visited only until they make enough, which the size of the
    /// request bounds.
    pub(super) fn check_room(&self, store: &Store) -> Result<(), Refusal> {
        let mut growth: i64 = self.puts().map(|put| store.growth(&put.key, put.value.len())).sum();
        let deletions = self.edits.edits().filter(|edit| edit.written.is_none());
        let mut deleted = deletions.flat_map(|edit| store.within(&edit.keys));

        loop {
            let Err(refusal) = check_quota(store, growth) else { return Ok(()) };
            let (key, present) = deleted.next().ok_or(refusal)?;
            growth -= live_bytes(key, present.value.bytes.len()).cast_signed();
        }
    }

    fn find<'k>(&'k self, store: &'k Store, key: &[u8]) -> Option<Found<'k>> {
        match self.edits.get(key) {
            Some(edit) => edit.written.as_ref().map(Found::Written),
            None => store.present(key).map(Found::Stored),
        }
    }

    /// The client will look for what it read in the history, where a put that is replaced never arrives.
    fn keep_if_read(&mut self, replaced: impl IntoIterator<Item = (usize, KeyValue)>) {
        self.superseded.extend(replaced.into_iter().filter(|(place, _)| *place < self.last_read));
    }
}
