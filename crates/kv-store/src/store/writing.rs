//! Changing the store: all that one command writes and deletes is one revision.

use super::change_log::ChangedKeys;
use super::history::{Current, Record, Tombstone};
use super::key::Key;
use super::version::{Value, Version};
use super::{Store, cost, live_bytes};
use crate::model::{LeaseEnd, LeaseId, Revision};

/// The changes of one revision, created by [`Store::change`] alone.
pub(crate) struct Change<'a> {
    store: &'a mut Store,
    revision: Revision,
    keys: ChangedKeys,
    cost: u64,
}

impl Store {
    /// Deletes keys, which are in order, in one revision.
    pub(crate) fn remove(&mut self, keys: &[Key]) {
        self.change(|change| keys.iter().for_each(|key| _ = change.remove(key.bytes())));
    }

    /// The same for the keys of leases that end.
    pub(crate) fn remove_with_lease(&mut self, keys: &[Key], end: LeaseEnd) {
        self.remove(keys);
        if !keys.is_empty() {
            self.note_lease_end(end);
        }
    }

    /// Runs `work`; all its changes are one revision. Without a change the revision stays.
    pub(crate) fn change<T>(&mut self, work: impl FnOnce(&mut Change<'_>) -> T) -> T {
        let revision = self.revision.next();
        let mut change = Change { store: self, revision, keys: ChangedKeys::None, cost: 0 };
        let result = work(&mut change);
        let Change { keys, cost, .. } = change;
        if keys != ChangedKeys::None {
            self.revision = revision;
            self.history_bytes += cost;
            self.changes.push(keys);
            self.recent_hashes.push(self.hash);
        }
        result
    }
}

impl Change<'_> {
    /// Writes a value: the next version of the key, or the first one if the key does not exist, or is `recreated`. Key
    /// and value are copied here, so that a small value never keeps a receive buffer in memory; an existing key also,
    /// as that costs less than a second search. Keys must come in order.
    pub(crate) fn put(&mut self, key: &[u8], bytes: &[u8], lease: Option<LeaseId>, recreated: bool) {
        let store = &mut *self.store;
        store.touched_keys += 1;
        let copy = store.past.copy(bytes);
        let mut value = Value { bytes: copy, create_revision: self.revision, version: 1, lease };
        let key = if let Some((key, record)) = store.present.get_mut(key) {
            let old = &record.current.value;
            if !recreated {
                value.create_revision = old.create_revision;
                value.version = old.version + 1;
            }
            self.cost += cost(key.bytes(), old.bytes.len());
            store.live_bytes -= live_bytes(key.bytes(), old.bytes.len());
            store.leases.move_key(key, old.lease, lease);
            let current = Current::new(key.bytes(), self.revision, value);
            store.hash = store.hash.minus(record.current.hash).plus(current.hash);
            let old = std::mem::replace(&mut record.current, current).into_version();
            record.previous = store.past.push(old, self.revision, record.previous);
            key.clone()
        } else {
            let key = Key::from(key);
            let previous = store.removed.remove(&key).map(|Tombstone { at, previous }| {
                // A deleted key is counted, unless its deletion is compacted and not swept yet.
                store.deleted_readable -= usize::from(at >= store.oldest);
                store.past.push(Version { mod_revision: at, became: None }, self.revision, previous)
            });
            self.cost += cost(key.bytes(), 0);
            store.leases.move_key(&key, None, lease);
            let current = Current::new(key.bytes(), self.revision, value);
            store.hash = store.hash.plus(current.hash);
            store.present.insert(key.clone(), Record { current, previous: previous.unwrap_or_default() });
            key
        };
        store.live_bytes += live_bytes(key.bytes(), bytes.len());
        self.keys.push(key);
    }

    /// Deletes a key, and returns whether it existed. Keys must come in order.
    pub(crate) fn remove(&mut self, key: &[u8]) -> bool {
        let Some((key, record)) = self.store.present.remove(key) else { return false };
        self.store.touched_keys += 1;
        let Record { current, previous } = record;
        self.cost += cost(key.bytes(), current.value.bytes.len());
        self.store.hash = self.store.hash.minus(current.hash);
        self.store.live_bytes -= live_bytes(key.bytes(), current.value.bytes.len());
        self.store.leases.move_key(&key, current.value.lease, None);
        let previous = self.store.past.push(current.into_version(), self.revision, previous);
        self.store.removed.insert(key.clone(), Tombstone { at: self.revision, previous });
        self.store.deleted_readable += 1;
        self.keys.push(key);
        true
    }
}
