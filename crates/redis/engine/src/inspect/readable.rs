//! The keys of a database that a user may read. As ranges of ranks they can be counted and skipped without visiting them.

use std::ops::Range;

use bytes::Bytes;
use redis_state::layout::full_name;

use crate::db::Db;

/// A range that a user may read, in the names that roles use. The default is everything.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grant {
    /// The first name.
    pub start: Bytes,
    /// The first name beyond the range, if it has an end.
    pub end: Option<Bytes>,
}

/// Ranges of ranks in order, counted from the first key of the database.
#[derive(Debug)]
pub(super) struct Readable(Vec<Range<usize>>);

impl Readable {
    /// The keys of the selected database that `grants` include.
    pub(super) fn of(db: &Db, grants: &[Grant]) -> Self {
        let prefix = full_name(db.database, &[]);
        let key_count = db.key_count();
        let rank_of = |name: &Bytes| match name.strip_prefix(prefix.as_slice()) {
            Some(key) => db.keys_with(key).start,
            None if *name < prefix => 0,
            None => key_count,
        };
        let ranges = grants.iter().map(|grant| rank_of(&grant.start)..grant.end.as_ref().map_or(key_count, rank_of));
        Self(ranges.filter(|ranks| !ranks.is_empty()).collect())
    }

    /// The readable parts of `ranks`.
    pub(super) fn within(&self, ranks: Range<usize>) -> impl Iterator<Item = Range<usize>> {
        let passed = self.0.partition_point(|range| range.end <= ranks.start);
        let overlap = move |range: &Range<usize>| range.start.max(ranks.start)..range.end.min(ranks.end);
        self.0.iter().skip(passed).map(overlap).take_while(|part| !part.is_empty())
    }

    pub(super) fn count(&self, ranks: Range<usize>) -> usize {
        self.within(ranks).map(|part| part.len()).sum()
    }
}
