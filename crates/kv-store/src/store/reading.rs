//! Reading the store: single keys, ranges and counts, now or in the past.
//!
//! "Now" is the latest finished revision. The table may be ahead of it, so a read of the present is one of the past in which
//! nearly every key is found at the first step.

use std::ops::Bound;

use bytes::Bytes;

use super::Store;
use super::history::{self, KeyHistory};
use super::index::{Entries, Wanted};
use super::version::{Present, Value};
use crate::model::{Direction, KeyValue, Keys, LeaseId, Revision};

/// A key that a read visits: what it was at the read's revision, and how many versions it took to find that out.
pub(crate) type Visit<'a> = (&'a [u8], Option<Present<'a>>, usize);

/// A count, which may have stopped early.
pub(crate) struct Count<'a> {
    pub(crate) keys: u64,
    /// The first key that is not counted, unless all are.
    pub(crate) next: Option<&'a [u8]>,
    pub(crate) visited: usize,
}

impl Store {
    /// How many keys there are.
    pub(crate) fn len(&self) -> usize {
        self.table.index().0.existing()
    }

    /// The value of a key now.
    pub(crate) fn value(&self, key: &[u8]) -> Option<Value<'_>> {
        Some(self.present(key)?.value)
    }

    /// A key now.
    pub(crate) fn present(&self, key: &[u8]) -> Option<Present<'_>> {
        self.history(key)?.at(self.revision)
    }

    /// The lease that the key is attached to.
    pub(crate) fn lease_of(&self, key: &[u8]) -> Option<LeaseId> {
        self.value(key)?.lease
    }

    /// The existing ones of `keys`, in order.
    pub(crate) fn within<'a>(&'a self, keys: &Keys) -> impl Iterator<Item = (&'a [u8], Present<'a>)> + use<'a> {
        self.visit(keys, self.revision, Direction::Ascending).filter_map(|(key, present, _)| Some((key, present?)))
    }

    /// Those of `keys` that may have existed at `revision`. Keys that were deleted before it cost nothing.
    pub(crate) fn visit<'a>(
        &'a self,
        keys: &Keys,
        revision: Revision,
        direction: Direction,
    ) -> impl Iterator<Item = Visit<'a>> + use<'a> {
        // One key is mostly found without a search.
        let (single, many) = match keys {
            Keys::Key(key) => (self.table.find(key), None),
            Keys::Prefix(_) | Keys::Range { .. } => {
                (None, Some(self.rows(keys, direction, Wanted::ExistingSince(revision))))
            }
        };
        single.into_iter().chain(many.into_iter().flatten()).map(move |row| {
            let history = self.history_of(row);
            let (present, versions) = history.look_up(revision);
            (history.key(), present, versions)
        })
    }

    /// How many of `keys` exist, with the changes of an open revision. Takes logarithmic time.
    pub(crate) fn count_latest(&self, keys: &Keys) -> usize {
        if let Keys::Key(key) = keys {
            return self.history(key).is_some_and(|history| history.exists()).into();
        }
        let (index, rows) = self.table.index();
        index.count(rows, keys.start(), keys.end().as_deref())
    }

    /// The rows of those keys.
    pub(super) fn latest_rows<'a>(&'a self, keys: &Keys) -> impl Iterator<Item = u32> + use<'a> {
        self.rows(keys, Direction::Ascending, Wanted::ExistingSince(Revision(u64::MAX)))
    }

    /// How many of `keys` existed at `revision`: as many as the index has, corrected for those that were created or deleted
    /// since. It stops after about `max_visited` of these.
    pub(crate) fn count_at(&self, keys: &Keys, revision: Revision, max_visited: usize) -> Count<'_> {
        let (mut existed, mut exist, mut visited, mut next) = (0, 0, 0, None);
        for history in
            self.rows(keys, Direction::Ascending, Wanted::NewerThan(revision)).map(|row| self.history_of(row))
        {
            if visited >= max_visited.max(1) {
                next = Some(history.key());
                break;
            }
            let (present, versions) = history.look_up(revision);
            existed += usize::from(present.is_some());
            exist += usize::from(history.exists());
            visited += versions;
        }
        let (index, rows) = self.table.index();
        let in_index = next.map_or_else(|| self.count_latest(keys), |next| index.count(rows, keys.start(), Some(next)));
        Count { keys: (in_index - exist + existed) as u64, next, visited: visited.max(1) }
    }

    /// The versions of a key, if it exists or its deletion is not swept.
    pub(crate) fn history(&self, key: &[u8]) -> Option<KeyHistory<'_>> {
        Some(self.history_of(self.table.find(key)?))
    }

    /// The keys from `start` on that have existed since `revision`, in order.
    pub(crate) fn histories<'a>(
        &'a self,
        start: Bound<&[u8]>,
        revision: Revision,
    ) -> impl Iterator<Item = KeyHistory<'a>> + use<'a> {
        self.entries(start, Direction::Ascending, Wanted::ExistingSince(revision))
            .map(|entry| self.history_of(entry.row))
    }

    /// Loads the histories of the next `keys` from `key` on into the processor's caches, or the last `versions` of them: to load them
    /// together takes a quarter of the time.
    pub(crate) fn prefetch_histories(&self, key: &[u8], base: Revision, keys: usize, versions: usize) {
        let entries = self.entries(Bound::Included(key), Direction::Ascending, Wanted::ExistingSince(base));
        let rows: Vec<u32> = entries.take(keys).map(|entry| entry.row).collect();
        let latest = rows.into_iter().map(|row| self.table.row(row).as_ref()).collect();
        history::prefetch(latest, &self.log, versions);
    }

    /// How many keys have a readable history: the existing ones, and deleted ones that are not compacted.
    pub(crate) fn history_count(&self) -> usize {
        let newer = self.entries(Bound::Unbounded, Direction::Ascending, Wanted::NewerThan(self.base()));
        self.len() + newer.filter(|entry| !entry.exists).count()
    }

    fn history_of(&self, row: u32) -> KeyHistory<'_> {
        KeyHistory::new(self.table.row(row).as_ref(), &self.log)
    }

    fn rows<'a>(&'a self, keys: &Keys, direction: Direction, wanted: Wanted) -> impl Iterator<Item = u32> + use<'a> {
        let (keys, end) = (keys.clone(), keys.end());
        let start = match direction {
            Direction::Ascending => Bound::Included(&**keys.start()),
            Direction::Descending => end.as_deref().map_or(Bound::Unbounded, Bound::Excluded),
        };
        let rows = self.entries(start, direction, wanted).map(|entry| entry.row);
        rows.take_while(move |row| keys.contains(self.table.row(*row).key()))
    }

    fn entries<'a>(&'a self, start: Bound<&[u8]>, direction: Direction, wanted: Wanted) -> Entries<'a> {
        let (index, rows) = self.table.index();
        index.iter(rows, start, direction, wanted)
    }
}

pub(crate) fn key_value(key: &[u8], present: &Present<'_>, key_only: bool) -> KeyValue {
    let Present { mod_revision, value } = present;
    KeyValue {
        key: Bytes::copy_from_slice(key),
        value: if key_only { Bytes::new() } else { value.bytes.to_bytes() },
        create_revision: value.create_revision,
        mod_revision: *mod_revision,
        version: value.version,
        lease: value.lease,
    }
}
