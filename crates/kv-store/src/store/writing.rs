//! Changing the store. A revision is open from its first change until [`Store::finish_revision`], which may be many slices
//! later. Until then readers see the one before it, like any other revision of the past.

use std::ops::Bound;

use super::history::{Current, Record};
use super::index::Entry;
use super::key::Key;
use super::version::{Value, Version};
use super::{Store, cost, live_bytes};
use crate::model::{Direction, Keys, LeaseId, MAX_KEY_BYTES};

/// The changes of the next revision so far.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenRevision {
    /// In order.
    keys: Vec<Key>,
    cost: u64,
}

impl Store {
    /// How many keys the open revision has changed; 0 if there is none.
    pub(crate) const fn open_changes(&self) -> usize {
        self.open.keys.len()
    }

    /// Makes room for a revision of so many keys, so that a long list of them is not copied as it grows.
    pub(crate) fn reserve_changes(&mut self, keys: usize) {
        self.open.keys.reserve_exact(keys);
    }

    /// Makes the changes so far the next revision, and returns whether there were any.
    pub(crate) fn finish_revision(&mut self) -> bool {
        if self.open.keys.is_empty() {
            return false;
        }
        self.revision = self.revision.next();
        self.changes.push(&mut self.open.keys, std::mem::take(&mut self.open.cost));
        self.recent_hashes.push(self.hash);
        true
    }

    /// Writes a value: the next version of the key, or the first one if the key does not exist, or is `recreated`. Key
    /// and value are copied here, so that a small value never keeps a receive buffer in memory; an existing key also,
    /// as that costs less than a second search. Keys must come in order.
    pub(crate) fn put(&mut self, key: &[u8], bytes: &[u8], lease: Option<LeaseId>, recreated: bool) {
        let revision = self.revision.next();
        let mut value = Value { bytes: self.past.copy(bytes), create_revision: revision, version: 1, lease };
        self.live_bytes += live_bytes(key, bytes.len());
        if let Some((key, record)) = self.present.get_mut(key) {
            let old = &record.current.value;
            if !recreated {
                value.create_revision = old.create_revision;
                value.version = old.version + 1;
            }
            let (key, replaced_bytes) = (key.clone(), old.bytes.len());
            self.live_bytes -= live_bytes(key.bytes(), replaced_bytes);
            self.leases.move_key(&key, old.lease, lease);
            let current = Current::new(key.bytes(), revision, value);
            self.hash = self.hash.minus(record.current.hash).plus(current.hash);
            let old = std::mem::replace(&mut record.current, current).into_version();
            record.previous = self.past.push(old, revision, record.previous);
            self.note_change(key, replaced_bytes);
        } else {
            self.has_had_long_keys |= key.len() > MAX_KEY_BYTES;
            let key = Key::from(key);
            let previous = self.removed.remove(&key).map(|Entry { since, value: previous, .. }| {
                self.past.push(Version { mod_revision: since, became: None }, revision, previous)
            });
            self.leases.move_key(&key, None, lease);
            let current = Current::new(key.bytes(), revision, value);
            self.hash = self.hash.plus(current.hash);
            self.present.insert(key.clone(), Record { current, previous: previous.unwrap_or_default() });
            self.note_change(key, 0);
        }
    }

    /// Deletes a key, and returns whether it existed. Keys must come in order.
    pub(crate) fn remove(&mut self, key: &Key) -> bool {
        let Some((key, Record { current, previous })) = self.present.remove(key) else { return false };
        let (revision, replaced_bytes) = (self.revision.next(), current.value.bytes.len());
        self.hash = self.hash.minus(current.hash);
        self.live_bytes -= live_bytes(key.bytes(), replaced_bytes);
        self.leases.move_key(&key, current.value.lease, None);
        let previous = self.past.push(current.into_version(), revision, previous);
        self.removed.insert(Entry { key: key.clone(), since: revision, value: previous });
        self.note_change(key, replaced_bytes);
        true
    }

    /// Deletes the first of `keys`, at most `limit` of them, and returns how many.
    pub(crate) fn remove_first(&mut self, keys: &Keys, limit: usize) -> usize {
        let existing = self.present.index().iter(Bound::Included(keys.start()), Direction::Ascending);
        let first = existing.map(|entry| &entry.key).take_while(|key| keys.contains(key.bytes())).take(limit);
        first.cloned().collect::<Vec<_>>().iter().filter(|key| self.remove(key)).count()
    }

    fn note_change(&mut self, key: Key, replaced_bytes: usize) {
        assert!(
            self.open.keys.last().is_none_or(|last| *last < key),
            "a revision changes each of its keys once, in order"
        );
        let cost = cost(key.bytes(), replaced_bytes);
        (self.open.cost, self.history_bytes) = (self.open.cost + cost, self.history_bytes + cost);
        self.touched_keys += 1;
        self.open.keys.push(key);
    }
}
