//! How the deadlines of hash fields lie in the map. This is a format: docs/internals/formats-redis.md describes it.
//!
//! They lie apart from the fields, so a hash has the same elements with and without them, and its ranks count only fields.

use std::ops::Range;

use crate::layout::{DATABASES, Number};
use crate::tree::Tree;

/// The first byte of the first index of database 0. It follows the regions of all databases.
const FIRST_INDEX: u8 = 0x80;

/// One of the three orders in which a database keeps them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Index {
    /// The number of a hash, and a field → its deadline.
    ByField = 0,
    /// The number of a hash, a deadline and a field → nothing.
    ByDeadline = 1,
    /// The earliest deadline in a hash, and its number → its name.
    Schedule = 2,
}

impl Index {
    /// All indices, in the order of their keys.
    pub const ALL: [Self; 3] = [Self::ByField, Self::ByDeadline, Self::Schedule];

    /// The first byte of its keys in this database.
    pub const fn of(self, database: u8) -> u8 {
        FIRST_INDEX + database * 4 + self as u8
    }

    /// The index that has this first byte, with its database.
    pub fn at(first_byte: u8) -> Option<(Self, u8)> {
        let offset = first_byte.checked_sub(FIRST_INDEX).filter(|offset| offset / 4 < DATABASES)?;
        Some((*Self::ALL.get(usize::from(offset % 4))?, offset / 4))
    }
}

/// Whether any field of any hash has a deadline.
pub fn exist_in(tree: &Tree) -> bool {
    tree.rank(&[FIRST_INDEX]) < tree.rank(&[Index::ByField.of(DATABASES)])
}

/// Reads the deadline that `bytes` begin with, and returns what follows it too.
pub fn split_deadline(bytes: &[u8]) -> Option<(i64, &[u8])> {
    let (deadline, rest) = bytes.split_first_chunk()?;
    Some((i64::from_be_bytes(*deadline), rest))
}

/// Where the deadlines of one hash are.
#[derive(Clone, Copy, Debug)]
pub struct FieldDeadlines {
    /// The database of the hash.
    pub database: u8,
    /// The number of the hash.
    pub number: Number,
}

impl FieldDeadlines {
    fn prefix(self, index: Index) -> Vec<u8> {
        let mut key = vec![index.of(self.database)];
        self.number.encode(&mut key);
        key
    }

    /// The key of `field` in [`Index::ByField`].
    pub fn key_by_field(self, field: &[u8]) -> Vec<u8> {
        [&self.prefix(Index::ByField), field].concat()
    }

    /// Its key in [`Index::ByDeadline`].
    pub fn key_by_deadline(self, deadline_ms: i64, field: &[u8]) -> Vec<u8> {
        [&self.prefix(Index::ByDeadline)[..], &deadline_ms.to_be_bytes(), field].concat()
    }

    /// The key of the hash in [`Index::Schedule`].
    pub fn key_in_schedule(self, earliest_ms: i64) -> Vec<u8> {
        let mut key = vec![Index::Schedule.of(self.database)];
        key.extend(earliest_ms.to_be_bytes());
        self.number.encode(&mut key);
        key
    }

    /// The deadline of `field`, if it has one.
    pub fn of_field(self, tree: &Tree, field: &[u8]) -> Option<i64> {
        split_deadline(tree.get(&self.key_by_field(field))?).map(|(deadline_ms, _)| deadline_ms)
    }

    /// Each deadline with its field, the earliest first.
    pub fn in_order(self, tree: &Tree) -> impl Iterator<Item = (i64, &[u8])> {
        let prefix = self.prefix(Index::ByDeadline);
        let pairs = tree.pairs(tree.rank(&prefix)..usize::MAX);
        pairs.map_while(move |(key, _)| split_deadline(key.strip_prefix(&*prefix)?))
    }

    /// The earliest deadline of any field.
    pub fn earliest_ms(self, tree: &Tree) -> Option<i64> {
        self.in_order(tree).next().map(|(deadline_ms, _)| deadline_ms)
    }

    /// The number of deadlines before this time.
    pub fn count_before(self, tree: &Tree, time_ms: i64) -> usize {
        tree.rank(&self.key_by_deadline(time_ms, &[])) - tree.rank(&self.prefix(Index::ByDeadline))
    }

    /// The ranks of its pairs in each index; `None` if it has none. The highest come first, so they can be deleted in this order.
    pub fn ranks(self, tree: &Tree) -> Option<[Range<usize>; 3]> {
        let scheduled = self.key_in_schedule(self.earliest_ms(tree)?);
        let prefixes = [scheduled, self.prefix(Index::ByDeadline), self.prefix(Index::ByField)];
        Some(prefixes.map(|prefix| tree.ranks_with(&prefix)))
    }

    /// What the quota counts for them.
    pub fn size_bytes(self, tree: &Tree) -> u64 {
        self.ranks(tree).into_iter().flatten().map(|ranks| tree.size_bytes_of(ranks)).sum()
    }
}
