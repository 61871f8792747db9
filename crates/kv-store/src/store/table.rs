//! The existing keys: listed in order, and mostly found without a search.
//!
//! Owns: the position of each. Does not own: deleted keys (`store`), versions (`history`).
//!
//! To find a key in a tree takes a dozen cache misses, one after the other. A hint takes two: it names the rows of the last two keys with
//! this hash. A row has its key, and if both are other ones, the tree decides. So hash values, and keys that a client chooses to
//! collide, affect only the time, and never the longest one.

use std::hint::black_box;

use xxhash_rust::xxh3::xxh3_64;

use super::history::Record;
use super::index::{Entry, Index};
use super::key::Key;

/// Enough for all but a few keys to be named by their hint.
const HINTS_PER_ROW: usize = 2;
/// With more than four million keys some share a hint: the store stops while the table grows, 21 ms for the last time.
const MAX_HINTS: usize = 1 << 23;

/// The capacity that is never given back.
const LEAST_ROOM: usize = 4_096;

/// The existing keys.
#[derive(Clone, Debug)]
pub(crate) struct KeyTable {
    /// In no order. The last one takes the place of a deleted one.
    rows: Vec<(Key, Record)>,
    /// The row of each key.
    tree: Index<u32>,
    /// The likely rows of a key, by the last bits of its hash. As many as [`hints_for`] returns, or more.
    hints: Vec<[u32; 2]>,
}

impl Default for KeyTable {
    fn default() -> Self {
        Self::from_sorted(Vec::new())
    }
}

impl KeyTable {
    /// Adds keys in order, all at once: that takes much less time than one by one.
    pub(crate) fn from_sorted(rows: Vec<(Key, Record)>) -> Self {
        let numbered = rows.iter().zip(0..u32::MAX);
        let tree = Index::from_sorted(numbered.map(|((key, record), row)| entry(key, record, row)));
        let mut keys = Self { rows, tree, hints: Vec::new() };
        keys.hints = vec![[0; 2]; hints_for(keys.rows.len())];
        for row in 0..keys.next_row() {
            keys.leave_hint(row);
        }
        keys
    }

    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    /// The stored key, and its record.
    pub(crate) fn get(&self, key: &[u8]) -> Option<&(Key, Record)> {
        Some(self.row(self.hinted(key).or_else(|| Some(self.tree.get(key)?.value))?))
    }

    /// The same to change it, with the stored key.
    pub(crate) fn get_mut(&mut self, key: &[u8]) -> Option<(&Key, &mut Record)> {
        let row = match self.hinted(key) {
            Some(row) => row,
            None => {
                let row = self.tree.get(key)?.value;
                self.leave_hint(row);
                row
            }
        };
        self.rows.get_mut(row as usize).map(|(key, record)| (&*key, record))
    }

    /// Adds a new key.
    pub(crate) fn insert(&mut self, key: Key, record: Record) {
        let row = self.next_row();
        self.tree.insert(entry(&key, &record, row));
        self.rows.push((key, record));
        if self.hints.len() < hints_for(self.rows.len()) {
            // One more bit of each hash counts, and either way the hint is where it was.
            self.hints.extend_from_within(..);
        }
        self.leave_hint(row);
    }

    /// Removes a key and its record.
    pub(crate) fn remove(&mut self, key: &Key) -> Option<(Key, Record)> {
        let row = self.tree.remove(key)?.value;
        let removed = self.rows.swap_remove(row as usize);
        if let Some((moved, _)) = self.rows.get(row as usize) {
            *self.tree.value_mut(moved).expect("each row is in the tree") = row;
            self.leave_hint(row);
        }
        if self.rows.capacity() > LEAST_ROOM && self.rows.len() < self.rows.capacity() / 4 {
            self.rows.shrink_to(self.rows.capacity() / 2);
            self.hints.truncate(hints_for(self.rows.capacity()));
            self.hints.shrink_to_fit();
        }
        Some(removed)
    }

    /// The keys in order, each with its row.
    pub(crate) const fn index(&self) -> &Index<u32> {
        &self.tree
    }

    /// The record of a key in the index.
    pub(crate) fn record(&self, entry: &Entry<u32>) -> &Record {
        &self.row(entry.value).1
    }

    /// Reads the hints of all keys, then their rows: within each step no address depends on a cache miss, so the processor
    /// waits for them together. Returns how many keys there were.
    pub(crate) fn prefetch<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) -> usize {
        let places: Vec<usize> = keys.map(|key| self.hint_index(key)).collect();
        let hints: Vec<[u32; 2]> = places.iter().filter_map(|place| self.hints.get(*place).copied()).collect();
        for (key, record) in hints.as_flattened().iter().filter_map(|row| self.rows.get(*row as usize)) {
            black_box((
                matches!(key, Key::Long(_)),
                record.current.hash,
                record.current.value.version,
                record.previous,
            ));
        }
        places.len()
    }

    /// The row of a key, if its hint is right.
    fn hinted(&self, key: &[u8]) -> Option<u32> {
        let has_key = |row: &u32| self.rows.get(*row as usize).is_some_and(|(found, _)| found.bytes() == key);
        self.hints.get(self.hint_index(key))?.iter().copied().find(has_key)
    }

    fn leave_hint(&mut self, row: u32) {
        let place = self.hint_index(self.row(row).0.bytes());
        if let Some([last, before]) = self.hints.get_mut(place) {
            *before = std::mem::replace(last, row);
        }
    }

    fn hint_index(&self, key: &[u8]) -> usize {
        xxh3_64(key) as usize & (self.hints.len() - 1)
    }

    fn row(&self, row: u32) -> &(Key, Record) {
        self.rows.get(row as usize).expect("what the tree says about a row is true")
    }

    /// The row of the next new key.
    fn next_row(&self) -> u32 {
        u32::try_from(self.rows.len()).expect("four billion keys take more than a terabyte")
    }
}

fn entry(key: &Key, record: &Record, row: u32) -> Entry<u32> {
    Entry { key: key.clone(), since: record.current.value.create_revision, value: row }
}

/// How many hints there are for so many rows: a power of two.
fn hints_for(rows: usize) -> usize {
    (HINTS_PER_ROW * rows).next_power_of_two().min(MAX_HINTS)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::ops::Bound;
    use std::sync::Arc;

    use super::*;
    use crate::model::{Direction, Revision};
    use crate::store::history::Current;
    use crate::store::past::Chain;
    use crate::store::version::Value;

    fn record(revision: u64) -> Record {
        let value = Value { bytes: Arc::from([]), create_revision: Revision(revision), version: 1, lease: None };
        Record { current: Current::new(b"", Revision(revision), value), previous: Chain::default() }
    }

    fn revision(record: &Record) -> u64 {
        record.current.mod_revision.0
    }

    fn all(keys: &KeyTable) -> impl Iterator<Item = (&Key, &Record)> {
        keys.index().iter(Bound::Unbounded, Direction::Ascending).map(|entry| (&entry.key, keys.record(entry)))
    }

    /// Compares with a map from keys to revisions, in order.
    fn check(keys: &KeyTable, expected: &BTreeMap<Vec<u8>, u64>) {
        assert_eq!(keys.len(), expected.len());
        assert!(expected.iter().all(|(key, at)| keys.get(key).map(|(_, record)| revision(record)) == Some(*at)));
        let listed = all(keys).map(|(key, record)| (key.bytes().to_vec(), revision(record)));
        assert!(listed.eq(expected.iter().map(|(key, at)| (key.clone(), *at))));
    }

    #[test]
    fn created_and_deleted_keys_are_found_and_listed() {
        const STEPS: u64 = 60_000;
        let (mut keys, mut expected) = (KeyTable::default(), BTreeMap::new());
        for step in 1..=STEPS {
            let number = step.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 48;
            // Some are too long to be stored inline.
            let key = format!("{number:0width$}", width = if number.is_multiple_of(3) { 40 } else { 5 }).into_bytes();
            // First more keys are created than deleted, then the other way round.
            let comes = number.is_multiple_of(4) != (step < STEPS / 2);
            if !comes {
                assert_eq!(keys.remove(&Key::from(&*key)).map(|(_, record)| revision(&record)), expected.remove(&key));
            } else if let Some((_, found)) = keys.get_mut(&key) {
                *found = record(step);
                expected.insert(key, step);
            } else {
                keys.insert(Key::from(&*key), record(step));
                assert_eq!(expected.insert(key, step), None);
            }
            if step.is_multiple_of(STEPS / 6) {
                check(&keys, &expected);
            }
        }
        let rows = all(&keys).map(|(key, record)| (key.clone(), record.clone())).collect();
        check(&KeyTable::from_sorted(rows), &expected);
    }

    /// A write of any other key searches the tree.
    #[test]
    fn nearly_all_keys_are_found_by_their_hints() {
        let names: Vec<Vec<u8>> = (0..1 << 15).map(|number: u32| format!("{number:016}").into_bytes()).collect();
        let mut keys = KeyTable::from_sorted(names.iter().map(|name| (Key::from(&**name), record(1))).collect());
        assert_eq!(keys.hints.len(), HINTS_PER_ROW * names.len(), "the table is as full as it gets");
        assert!(names.iter().rev().all(|name| keys.get_mut(name).is_some()));
        let missed = names.iter().filter(|name| keys.hinted(name).is_none()).count();
        assert!(missed < names.len() / 25, "{missed} of {}", names.len());
    }

    #[test]
    fn memory_of_deleted_keys_is_freed() {
        let mut keys = KeyTable::default();
        let names: Vec<Vec<u8>> = (0..100_000_u32).map(|number| number.to_be_bytes().to_vec()).collect();
        names.iter().for_each(|name| keys.insert(Key::from(&**name), record(1)));
        assert!(names.iter().all(|name| keys.remove(&Key::from(&**name)).is_some()));
        assert!(keys.rows.capacity() <= LEAST_ROOM && keys.hints.capacity() <= 2 * HINTS_PER_ROW * LEAST_ROOM);
    }
}
