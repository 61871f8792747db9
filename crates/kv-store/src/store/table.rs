//! The latest version of each key: listed in order, and mostly found without a search.
//!
//! Owns: the row of each key. A deleted key keeps its row, as a tombstone, until its deletion is swept. Does not own: earlier
//! versions (`undo_log`).
//!
//! To find a key in a tree takes a dozen cache misses, one after the other, so `hints` are asked first. A row has its key, and if no
//! hint is right, the tree decides. So hash values, and keys that a client chooses to collide, affect only the time, and never the
//! longest one.

use super::block::{Block, BlockRef, Record};
use super::hints::{Hints, KeyPrint};
use super::index::{Entry, Index};
use super::undo_log::Replaced;
use crate::model::Revision;

/// How many keys a server loads ahead at a time.
const USUAL_PREFETCH: usize = 32;
/// The capacity that is never given back.
const LEAST_ROOM: usize = 4_096;

/// The keys.
#[derive(Clone, Debug)]
pub(super) struct KeyTable {
    /// In no order. The last one takes the place of one that is removed.
    rows: Vec<Block>,
    index: Index,
    hints: Hints,
    /// The size of all blocks.
    block_bytes: usize,
    /// Scratch space for a new block.
    buffer: Vec<u8>,
}

impl Default for KeyTable {
    fn default() -> Self {
        Self::from_sorted(Vec::new(), Revision(0))
    }
}

impl KeyTable {
    /// Adds keys in order, all at once: that takes much less time than one by one. An imported key has arrived later than it
    /// was created, and none has after `last_import`.
    pub(super) fn from_sorted(rows: Vec<Block>, last_import: Revision) -> Self {
        let mut block_bytes = 0;
        let mut prints = Vec::with_capacity(rows.len());
        let entries = rows.iter().zip(0..u32::MAX).map(|(block, row)| {
            let Record { key, version, .. } = block.record();
            block_bytes += block.as_ref().size_bytes();
            prints.push(KeyPrint::of(key));
            let since = version.became.map_or(version.mod_revision, |value| value.create_revision.max(last_import));
            Entry { row, exists: version.became.is_some(), since }
        });

        let (index, mut hints) = (Index::from_sorted(&rows, entries), Hints::for_rows(rows.len()));
        // Each hint is a cache miss. In a loop of their own the processor waits for many of them together.
        prints.into_iter().zip(0..u32::MAX).for_each(|(print, row)| hints.leave(print, row));

        Self { rows, index, hints, block_bytes, buffer: Vec::new() }
    }

    /// About how much memory it takes.
    pub(super) fn size_bytes(&self) -> usize {
        self.block_bytes + self.rows.len() * (size_of::<Block>() + size_of::<Entry>()) + self.hints.size_bytes()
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
        let mut prints = Vec::with_capacity(USUAL_PREFETCH);
        prints.extend(keys.map(KeyPrint::of));
        prints.iter().for_each(|print| self.hints.prefetch(*print));

        let mut blocks = Vec::with_capacity(prints.len());
        let rows = prints.iter().map(|print| self.hints.rows(*print).next()).collect::<Vec<_>>().into_iter().flatten();
        blocks.extend(rows.filter_map(|row| self.rows.get(row as usize)).map(Block::as_ref));
        blocks.into_iter().for_each(BlockRef::prefetch);
    }

    // --- writing -------------------------------------------------------------------------------------------------

    /// Adds a new key.
    pub(super) fn insert(&mut self, record: Record<'_>) -> u32 {
        let (row, block) = (self.next_row(), record.to_block(&mut self.buffer));
        self.block_bytes += block.as_ref().size_bytes();
        self.rows.push(block);

        self.index.insert(&self.rows, Entry { row, exists: true, since: record.version.mod_revision });
        self.hints.grow_for(self.rows.len());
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
            self.hints.shrink_for(self.rows.capacity());
        }
    }

    // --- hints ---------------------------------------------------------------------------------------------------

    /// The row of a key, if its hint is right.
    fn hinted(&self, key: &[u8]) -> Option<u32> {
        let has_key = |row: &u32| self.rows.get(*row as usize).is_some_and(|block| block.key() == key);
        self.hints.rows(KeyPrint::of(key)).find(has_key)
    }

    fn leave_hint(&mut self, row: u32) {
        self.hints.leave(KeyPrint::of(self.row(row).key()), row);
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
        let value = Value {
            bytes: ValueBytes::Plain(b""),
            create_revision: mod_revision,
            version: 1,
            lease: None,
            origin: Revision(0),
        };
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
        check(&KeyTable::from_sorted(all(&table).cloned().collect(), Revision(0)), &expected);
    }

    /// A write of any other key searches the tree.
    #[test]
    fn nearly_all_keys_are_found_by_their_hints() {
        let names: Vec<Vec<u8>> = (0..1 << 15).map(|number: u32| format!("{number:016}").into_bytes()).collect();
        let mut table = KeyTable::from_sorted(
            names.iter().map(|name| record(name, 1).to_block(&mut Vec::new())).collect(),
            Revision(0),
        );
        assert!(
            Hints::for_rows(names.len() + 1).size_bytes() > table.hints.size_bytes(),
            "they are as full as they get"
        );
        assert!(names.iter().rev().all(|name| table.find_to_write(name).is_some()));
        let missed = names.iter().filter(|name| table.hinted(name).is_none()).count();
        assert!(missed < names.len() / 100, "{missed} of {}", names.len());
    }

    #[test]
    fn memory_of_removed_keys_is_freed() {
        let mut table = KeyTable::default();
        let names: Vec<Vec<u8>> = (0..100_000_u32).map(|number| number.to_be_bytes().to_vec()).collect();
        names.iter().for_each(|name| _ = table.insert(record(name, 1)));
        names.iter().for_each(|name| table.remove(table.find(name).unwrap()));
        assert!(table.rows.capacity() <= LEAST_ROOM);
        assert!(table.hints.size_bytes() <= Hints::for_rows(2 * LEAST_ROOM).size_bytes());
    }
}
