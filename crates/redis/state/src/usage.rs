//! How many keys the databases have, and how much space each takes. Every replica can tell, without an executor.
//!
//! A replica reads no clock, so a key counts until the leader has deleted it, even if its deadline has passed.

use std::fmt;

use crate::entry::Progress;
use crate::field_deadlines::FieldDeadlines;
use crate::layout::{DATABASES, Head, Kind, Region, full_name};
use crate::state::State;
use crate::tree::{PAIR_OVERHEAD_BYTES, Tree};

/// A name can have megabytes. A listing has only so much of it, which is more than a prefix in a request can have.
pub const MAX_LISTED_NAME_BYTES: usize = 8 << 10;
/// Finding the elements of a collection takes about as long as listing so many strings.
const COLLECTION_EFFORT: usize = 8;
/// So many bytes of a name count as one more key, which bounds the size of a page.
const NAME_BYTES_PER_EFFORT: usize = 64;

/// The keys of one database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeyCounts {
    /// All of them.
    pub keys: usize,
    /// Those that have a deadline.
    pub expiring: usize,
}

/// A whole state in short.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    /// How far the walk has come.
    pub progress: Progress,
    /// The keys of all databases.
    pub keys: u64,
    /// See [`Tree::size_bytes`].
    pub size_bytes: u64,
    /// See [`Tree::hash`].
    pub hash: u128,
}

/// The fields of a line of the offline tools.
impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { progress: Progress { epoch, parts }, keys, size_bytes, hash } = self;
        write!(f, "redis_bytes={size_bytes} redis_hash={hash:032x} redis_keys={keys} redis_position={parts}@{epoch}")
    }
}

/// Where a listing continues. The default is its start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    /// The beginning of the next key of the map.
    pub from: Vec<u8>,
    /// How many keys with that beginning were listed already. It is 0 unless their names are very long.
    pub skipped: usize,
}

/// A part of a listing.
#[derive(Debug, Default)]
pub struct Page {
    /// The [full name](full_name) of each key, and its size as the quota counts it.
    pub keys: Vec<(Vec<u8>, u64)>,
    /// Where the next page begins; `None` after the last.
    pub next: Option<Cursor>,
    /// What it has cost, in units of one short string.
    pub effort: usize,
}

impl State {
    /// The state in short; `None` before the first epoch.
    #[must_use]
    pub fn summary(&self) -> Option<Summary> {
        (self.progress.epoch > 0).then(|| Summary {
            progress: self.progress,
            keys: (0..DATABASES).map(|database| self.tree.key_counts(database).keys as u64).sum(),
            size_bytes: self.tree.size_bytes(),
            hash: self.tree.hash(),
        })
    }
}

impl Tree {
    /// Counts the keys of one of the [`DATABASES`], with four searches.
    #[must_use]
    pub fn key_counts(&self, database: u8) -> KeyCounts {
        let count = |region: Region| self.ranks_with(&[region.of(database)]).len();
        KeyCounts { keys: count(Region::Heads), expiring: count(Region::Deadlines) }
    }

    /// Lists the keys whose [full names](full_name) begin with `prefix`, by database and name, until `max_effort` is spent.
    #[must_use]
    pub fn key_sizes(&self, prefix: &[u8], cursor: &Cursor, max_effort: usize) -> Page {
        let mut page = Page::default();
        for database in 0..DATABASES {
            let Some(start) = prefix_in_map(database, prefix) else { continue };
            let mut ranks = self.ranks_with(&start);
            // A client could make up a cursor before its prefix, to count the keys there that it may not read.
            if cursor.from >= start {
                ranks.start = self.rank(&cursor.from).saturating_add(cursor.skipped);
            }
            for (rank, (key, value)) in ranks.clone().zip(self.pairs(ranks)) {
                let listed = key.get(..=MAX_LISTED_NAME_BYTES).unwrap_or(key);
                if page.effort >= max_effort {
                    page.next = Some(Cursor { from: listed.to_vec(), skipped: rank - self.rank(listed) });
                    return page;
                }
                let (size_bytes, effort) = self.measure(database, key, value);
                page.keys.push((full_name(database, listed.split_at(1).1), size_bytes));
                page.effort += effort + listed.len() / NAME_BYTES_PER_EFFORT;
            }
        }
        page
    }

    /// Returns the size of the pair of a head together with its deadline and its elements, and the effort of finding that.
    fn measure(&self, database: u8, key: &[u8], value: &[u8]) -> (u64, usize) {
        let mut size_bytes = (key.len() + value.len()) as u64 + PAIR_OVERHEAD_BYTES;
        let Some((head, _)) = Head::decode(value) else { return (size_bytes, 1) };
        if head.deadline_ms.is_some() {
            size_bytes += (key.len() + size_of::<i64>()) as u64 + PAIR_OVERHEAD_BYTES;
        }
        let Some(number) = head.number else { return (size_bytes, 1) };
        size_bytes += self.size_bytes_of(self.ranks_with(&number.key(database, &[])));
        if head.kind == Kind::Hash {
            size_bytes += FieldDeadlines { database, number }.size_bytes(self);
        }
        (size_bytes, COLLECTION_EFFORT)
    }
}

/// Whether the full name of any key can begin with `prefix`.
#[must_use]
pub fn can_match(prefix: &[u8]) -> bool {
    (0..DATABASES).any(|database| prefix_in_map(database, prefix).is_some())
}

/// Translates a prefix of full names for one database; `None` if it excludes that database.
fn prefix_in_map(database: u8, prefix: &[u8]) -> Option<Vec<u8>> {
    let of_database = full_name(database, &[]);
    let name = if of_database.starts_with(prefix) { &[] } else { prefix.strip_prefix(&*of_database)? };
    Some(Region::Heads.key(database, name))
}
