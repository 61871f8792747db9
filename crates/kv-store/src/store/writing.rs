//! Changing the store. A revision is open from its first change until [`Store::finish_revision`], which may be many slices
//! later. Until then readers see the one before it, like any other revision of the past.

use bytes::Bytes;

use super::block::Record;
use super::history::next_links;
use super::undo_log::UndoLog;
use super::version::{Value, ValueBytes, Version};
use super::{Store, cost, live_bytes};
use crate::model::{Keys, LeaseId, MAX_KEY_BYTES, Revision};

impl Store {
    /// How many keys the open revision has changed; 0 if there is none.
    pub(crate) fn open_changes(&self) -> usize {
        self.log.open().size_hint().0
    }

    /// Makes the changes so far the next revision, and returns whether there were any.
    pub(crate) fn finish_revision(&mut self) -> bool {
        if self.log.open().is_empty() {
            return false;
        }

        self.revision = self.revision.next();
        self.log.finish_revision();
        self.recent_hashes.push(self.hash);
        true
    }

    /// Writes a value: the next version of the key, or the first one if the key does not exist, or is `recreated`. Key
    /// and value are copied here, so that they never keep a receive buffer in memory. Keys must come in order.
    pub(crate) fn put(&mut self, key: &[u8], bytes: &[u8], lease: Option<LeaseId>, recreated: bool) {
        let (bytes, create_revision) = (ValueBytes::Plain(bytes), self.revision.next());
        let value = Value { bytes, create_revision, version: 1, lease, origin: Revision(0) };

        match self.table.find_to_write(key) {
            Some(row) => self.replace(row, key, |old| match old.filter(|_| !recreated) {
                Some(old) => Some(Value { create_revision: old.create_revision, version: old.version + 1, ..value }),
                None => Some(value),
            }),
            None => self.create(key, value),
        }
    }

    /// Writes a value with the metadata that it has in another store. Keys must come in order.
    pub(crate) fn put_imported(&mut self, key: &[u8], value: Value<'_>) {
        match self.table.find_to_write(key) {
            Some(row) => self.replace(row, key, |_| Some(value)),
            None => self.create(key, value),
        }
    }

    /// Deletes a key, and returns whether it existed. Keys must come in order.
    pub(crate) fn remove(&mut self, key: &[u8]) -> bool {
        let row = self.table.find(key).filter(|row| self.table.row(*row).version().became.is_some());
        row.inspect(|row| self.replace(*row, key, |_| None)).is_some()
    }

    /// Deletes the first of `keys`, at most `limit` of them, and returns how many.
    pub(crate) fn remove_first(&mut self, keys: &Keys, limit: usize) -> usize {
        let first = self.latest_rows(keys).take(limit);
        let first: Vec<_> = first.map(|row| (row, Bytes::copy_from_slice(self.table.row(row).key()))).collect();
        first.iter().for_each(|(row, key)| self.replace(*row, key, |_| None));
        first.len()
    }

    /// Adds a key that has no row.
    fn create(&mut self, key: &[u8], value: Value<'_>) {
        let version = Version { mod_revision: self.revision.next(), became: Some(value) };
        let record = Record::unlinked(key, version);

        let cost = self.count_change(key, 0);
        log_creation(&mut self.log, key, cost);

        let row = self.table.insert(record);
        self.hash = self.hash.plus(self.table.row(row).as_ref().hash(&record));

        self.live_bytes += live_bytes(key, value.bytes.len());
        self.leases.move_key(key, None, value.lease);
        self.has_had_long_keys |= key.len() > MAX_KEY_BYTES;
    }

    /// Gives the key of `row` its next version. `next` makes its value from the present one; `None` stands for a tombstone.
    fn replace<'v>(&mut self, row: u32, key: &[u8], next: impl FnOnce(Option<Value<'_>>) -> Option<Value<'v>>) {
        let block = self.table.row(row).as_ref();
        let old = block.record();
        let (old_hash, old_bytes) = (block.hash(&old), old.version.became.map(|value| value.bytes.len()));
        let version = Version { mod_revision: self.revision.next(), became: next(old.version.became) };
        let record = Record { key, version, links: next_links(old.links, &self.log) };
        let lease_of = |version: Version<'_>| version.became.and_then(|value| value.lease);
        self.leases.move_key(key, lease_of(old.version), lease_of(version));

        let (cost, exists) = (self.count_change(key, old_bytes.unwrap_or(0)), version.became.is_some());
        self.table.replace(row, record, |replaced| self.log.push(replaced, !exists, cost));
        if exists != old_bytes.is_some() {
            self.table.set_existence(key, exists, version.mod_revision);
        }
        self.hash = self.hash.minus(old_hash).plus(self.table.row(row).as_ref().hash(&record));
        self.live_bytes += version.became.map_or(0, |value| live_bytes(key, value.bytes.len()));
        self.live_bytes -= old_bytes.map_or(0, |old_bytes| live_bytes(key, old_bytes));
    }

    /// Counts the next change of the open revision, and returns its cost.
    fn count_change(&mut self, key: &[u8], replaced_bytes: usize) -> u64 {
        let is_in_order = self.log.open().next_back().is_none_or(|last| self.log.key(last) < key);
        assert!(is_in_order, "a revision changes each of its keys once, in order");
        let cost = cost(key, replaced_bytes);
        self.history_bytes += cost;
        self.touched_keys += 1;
        cost
    }
}

/// Adds the change that creates `key` where it had no version.
pub(super) fn log_creation(log: &mut UndoLog, key: &[u8], cost: u64) {
    log.push_record(Record::unlinked(key, Version::tombstone(Revision(0))), cost);
}
