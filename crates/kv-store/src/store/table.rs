//! The latest version of each key: listed in order, and mostly found without a search.
//!
//! Owns: the row of each key. A deleted key keeps its row, as a tombstone, until its deletion is swept. Does not own: earlier
//! versions (`undo_log`).
//!
//! To find a key in a tree takes a dozen cache misses, one after the other. A hint names the rows of the last two keys with
//! this hash. A row has its key, and if both are other ones, the tree decides. So hash values, and keys that a client chooses to
//! collide, affect only the time, and never the longest one.

use xxhash_rust::xxh3::xxh3_64;

use super::block::{Block, Record};
use super::index::{Entry, Index};
use super::undo_log::Replaced;
use crate::model::Revision;

/// Enough for all but a few keys to be named by their hint.
const HINTS_PER_ROW: usize = 2;
/// With more than four million keys some share a hint: the store stops while the table grows, 21 ms for the last time.
const MAX_HINTS: usize = 1 << 23;

/// The capacity that is never given back.
const LEAST_ROOM: usize = 4_096;

/// The keys.
#[derive(Clone, Debug)]
pub(super) struct KeyTable {
    /// In no order. The last one takes the place of one that is removed.
    rows: Vec<Block>,
    index: Index,
    /// The likely rows of a key, by the last bits of its hash. As many as [`hints_for`] returns, or more.
    hints: Vec<[u32; 2]>,
    /// The size of all blocks.
    block_bytes: usize,
    /// Scratch space for a new block.
    buffer: Vec<u8>,
}

impl Default for KeyTable {
    fn default() -> Self {
        Self::from_sorted(Vec::new())
    }
}

impl KeyTable {
    /// Adds keys in order, all at once: that takes much less time than one by one.
    pub(super) fn from_sorted(rows: Vec<Block>) -> Self {
        let entries = rows.iter().zip(0..u32::MAX).map(|(block, row)| {
            let version = block.version();
            let since = version.became.map_or(version.mod_revision, |value| value.create_revision);
            Entry { row, exists: version.became.is_some(), since }
        });
        let (index, hints) = (Index::from_sorted(&rows, entries), vec![[0; 2]; hints_for(rows.len())]);
        let block_bytes = rows.iter().map(|block| block.as_ref().size_bytes()).sum();
        let mut table = Self { rows, index, hints, block_bytes, buffer: Vec::new() };
        for row in 0..table.next_row() {
            table.leave_hint(row);
        }
        table
    }

    /// About how much memory it takes.
    pub(super) fn size_bytes(&self) -> usize {
        self.block_bytes + self.rows.len() * (size_of::<Block>() + size_of::<Entry>()) + size_of_val(&*self.hints)
    }

    // --- reading -------------------------------------------------------------------------------------------------

    /// The row of a key, if it exists or its deletion is not swept.
    pub(super) fn find(&self, key: &[u8]) -> Option<u32> {
        self.hinted(key).or_else(|| self.index.find(&self.rows, key))
    }

    /// The same, and renews its hint.
    pub(super) fn find_to_write(&mut self, key: &[u8]) -> Option<u32> {
        self.hinted(key).or_else(|| self.index.find(&self.rows, key).inspect(|row| self.leave_hint(*row)))
    }

    pub(super) fn row(&self, row: u32) -> &Block {
        self.rows.get(row as usize).expect("what the index says about a row is true")
    }

    /// The keys in order, and the rows that a search in them needs.
    pub(super) fn index(&self) -> (&Index, &[Block]) {
        (&self.index, &self.rows)
    }

    /// Reads the hints of all keys, then their rows, then their blocks: within each step no address depends on a cache miss, so
    /// the processor waits for them together.
    pub(super) fn prefetch<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) {
        let places: Vec<usize> = keys.map(|key| self.hint_index(key)).collect();
        let hints: Vec<[u32; 2]> = places.iter().filter_map(|place| self.hints.get(*place).copied()).collect();
        let rows = hints.as_flattened().iter().filter_map(|row| self.rows.get(*row as usize));
        rows.map(Block::as_ref).collect::<Vec<_>>().iter().for_each(|block| block.prefetch());
    }

    // --- writing -------------------------------------------------------------------------------------------------

    /// Adds a new key.
    pub(super) fn insert(&mut self, record: Record<'_>) -> u32 {
        let (row, block) = (self.next_row(), record.to_block(&mut self.buffer));
        self.block_bytes += block.as_ref().size_bytes();
        self.rows.push(block);
        self.index.insert(&self.rows, Entry { row, exists: true, since: record.version.mod_revision });
        if self.hints.len() < hints_for(self.rows.len()) {
            // One more bit of each hash counts, and either way the hint is where it was.
            self.hints.extend_from_within(..);
        }
        self.leave_hint(row);
        row
    }

    /// Gives a row its next version, and the former one to `keep`.
    pub(super) fn replace(&mut self, row: u32, record: Record<'_>, keep: impl FnOnce(Replaced<'_>)) {
        let block = self.rows.get_mut(row as usize).expect("the row was found");
        self.block_bytes -= block.as_ref().size_bytes();
        overwrite(block, record, &mut self.buffer, keep);
        self.block_bytes += block.as_ref().size_bytes();
    }

    /// Notes that a key with a row was deleted or created again.
    pub(super) fn set_existence(&mut self, key: &[u8], exists: bool, since: Revision) {
        self.index.update(&self.rows, key, |entry| Entry { exists, since, ..entry });
    }

    /// Removes the row of a deleted key.
    pub(super) fn remove(&mut self, row: u32) {
        let (rows, last) = (&self.rows, self.next_row() - 1);
        let key_of = |row: u32| rows.get(row as usize).expect("the row was found").key();
        self.index.remove(rows, key_of(row));
        if row != last {
            self.index.update(rows, key_of(last), |entry| Entry { row, ..entry });
        }
        self.block_bytes -= self.rows.swap_remove(row as usize).as_ref().size_bytes();
        if row != last {
            self.leave_hint(row);
        }
        if self.rows.capacity() > LEAST_ROOM && self.rows.len() < self.rows.capacity() / 4 {
            self.rows.shrink_to(self.rows.capacity() / 2);
            self.hints.truncate(hints_for(self.rows.capacity()));
            self.hints.shrink_to_fit();
        }
    }

    // --- hints ---------------------------------------------------------------------------------------------------

    /// The row of a key, if its hint is right.
    fn hinted(&self, key: &[u8]) -> Option<u32> {
        let has_key = |row: &u32| self.rows.get(*row as usize).is_some_and(|block| block.key() == key);
        self.hints.get(self.hint_index(key))?.iter().copied().find(has_key)
    }

    fn leave_hint(&mut self, row: u32) {
        let place = self.hint_index(self.row(row).key());
        if let Some([last, before]) = self.hints.get_mut(place) {
            *before = std::mem::replace(last, row);
        }
    }

    fn hint_index(&self, key: &[u8]) -> usize {
        xxh3_64(key) as usize & (self.hints.len() - 1)
    }

    /// The row of the next new key.
    fn next_row(&self) -> u32 {
        u32::try_from(self.rows.len()).expect("four billion keys take more than a quarter of a terabyte")
    }
}

/// Makes `block` say `record`, and gives what it said before to `keep`. Mostly the size is the same, and nothing is allocated.
pub(super) fn overwrite(block: &mut Block, record: Record<'_>, buffer: &mut Vec<u8>, keep: impl FnOnce(Replaced<'_>)) {
    if let Block::Small(old) = block
        && record.is_small()
    {
        keep(Replaced::Small(old));
        match record.encode(buffer) {
            new if new.len() == old.len() => old.copy_from_slice(new),
            new => *old = new.into(),
        }
        return;
    }
    match std::mem::replace(block, record.to_block(buffer)) {
        Block::Small(old) => keep(Replaced::Small(&old)),
        Block::Large(old) => keep(Replaced::Large(old)),
    }
}

/// How many hints there are for so many rows: a power of two.
fn hints_for(rows: usize) -> usize {
    (HINTS_PER_ROW * rows).next_power_of_two().min(MAX_HINTS)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::ops::Bound;

    use super::*;
    use crate::model::Direction;
    use crate::store::block::Links;
    use crate::store::index::Wanted;
    use crate::store::version::{Value, ValueBytes, Version};

    fn record(key: &[u8], revision: u64) -> Record<'_> {
        let mod_revision = Revision(revision);
        let value = Value { bytes: ValueBytes::Plain(b""), create_revision: mod_revision, version: 1, lease: None };
        Record { key, version: Version { mod_revision, became: Some(value) }, links: Links::default() }
    }

    fn all(table: &KeyTable) -> impl Iterator<Item = &Block> {
        let wanted = Wanted::ExistingSince(Revision(0));
        table.index.iter(&table.rows, Bound::Unbounded, Direction::Ascending, wanted).map(|entry| table.row(entry.row))
    }

    fn check(table: &KeyTable, expected: &BTreeMap<Vec<u8>, u64>) {
        let records = || expected.iter().map(|(key, revision)| record(key, *revision));
        assert!(records().all(|record| table.find(record.key).is_some_and(|row| table.row(row).record() == record)));
        assert!(all(table).map(Block::record).eq(records()));
        assert_eq!(table.block_bytes, all(table).map(|block| block.as_ref().size_bytes()).sum::<usize>());
    }

    #[test]
    fn created_and_removed_keys_are_found_and_listed() {
        const STEPS: u64 = 60_000;
        let (mut table, mut expected) = (KeyTable::default(), BTreeMap::new());
        for step in 1..=STEPS {
            let number = step.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 48;
            // Some are too long to be stored inline in the index.
            let key = format!("{number:0width$}", width = if number.is_multiple_of(3) { 40 } else { 5 }).into_bytes();
            // First more keys are created than removed, then the other way round.
            let comes = number.is_multiple_of(4) != (step < STEPS / 2);
            match (table.find_to_write(&key), comes) {
                (Some(row), true) => table.replace(row, record(&key, step), |_| ()),
                (Some(row), false) => table.remove(row),
                (None, true) => drop(table.insert(record(&key, step))),
                (None, false) => assert!(!expected.contains_key(&key)),
            }
            _ = if comes { expected.insert(key, step) } else { expected.remove(&key) };
            if step.is_multiple_of(STEPS / 6) {
                check(&table, &expected);
            }
        }
        check(&KeyTable::from_sorted(all(&table).cloned().collect()), &expected);
    }

    /// A write of any other key searches the tree.
    #[test]
    fn nearly_all_keys_are_found_by_their_hints() {
        let names: Vec<Vec<u8>> = (0..1 << 15).map(|number: u32| format!("{number:016}").into_bytes()).collect();
        let mut table =
            KeyTable::from_sorted(names.iter().map(|name| record(name, 1).to_block(&mut Vec::new())).collect());
        assert_eq!(table.hints.len(), HINTS_PER_ROW * names.len(), "the table is as full as it gets");
        assert!(names.iter().rev().all(|name| table.find_to_write(name).is_some()));
        let missed = names.iter().filter(|name| table.hinted(name).is_none()).count();
        assert!(missed < names.len() / 25, "{missed} of {}", names.len());
    }

    #[test]
    fn memory_of_removed_keys_is_freed() {
        let mut table = KeyTable::default();
        let names: Vec<Vec<u8>> = (0..100_000_u32).map(|number| number.to_be_bytes().to_vec()).collect();
        names.iter().for_each(|name| _ = table.insert(record(name, 1)));
        names.iter().for_each(|name| table.remove(table.find(name).unwrap()));
        assert!(table.rows.capacity() <= LEAST_ROOM && table.hints.capacity() <= 2 * HINTS_PER_ROW * LEAST_ROOM);
    }
}
