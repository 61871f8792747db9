//! Reading the store: single keys, ranges and counts, now or in the past.
//!
//! "Now" is the latest finished revision. The tables may be ahead of it, so a read of the present is one of the past in which
//! nearly every key is found at the first step.

use std::iter::Peekable;
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use super::Store;
use super::history::{KeyHistory, Tombstone};
use super::index::{Entries, Entry};
use super::key::Key;
use super::past::Chain;
use super::version::{Present, Value};
use crate::model::{Direction, KeyValue, Keys, LeaseId, Revision};

/// A key that a read visits: what it was at the read's revision, and how many versions it took to find that out.
pub(crate) type Visit<'a> = (&'a Key, Option<Present<'a>>, usize);

/// A count, which may have stopped early.
pub(crate) struct Count<'a> {
    pub(crate) keys: u64,
    /// The first key that is not counted, unless all are.
    pub(crate) next: Option<&'a Key>,
    pub(crate) visited: usize,
}

/// Existing and deleted keys in one order.
pub(crate) struct Histories<'a> {
    store: &'a Store,
    present: Peekable<Entries<'a, u32>>,
    removed: Peekable<Entries<'a, Chain>>,
    direction: Direction,
}

impl<'a> Iterator for Histories<'a> {
    type Item = (&'a Key, KeyHistory<'a>);

    fn next(&mut self) -> Option<Self::Item> {
        let Self { store, present, removed, direction } = self;
        let is_before = |one: &Key, other: &Key| (one < other) == (*direction == Direction::Ascending);
        match present.next_if(|there| removed.peek().is_none_or(|gone| is_before(&there.key, &gone.key))) {
            Some(there) => Some((&there.key, store.present.record(there).history(&store.past))),
            None => removed.next().map(|gone| store.history_of_removed(gone)),
        }
    }
}

impl Store {
    /// How many keys there are.
    pub(crate) fn len(&self) -> usize {
        self.present.len()
    }

    /// The value of a key now.
    pub(crate) fn value(&self, key: &[u8]) -> Option<&Value> {
        Some(self.present(key)?.value)
    }

    /// A key now.
    pub(crate) fn present(&self, key: &[u8]) -> Option<Present<'_>> {
        if self.open_changes() > 0 {
            return self.history(key)?.1.at(self.revision);
        }
        Some(self.present.get(key)?.1.current.present())
    }

    /// The lease that the key is attached to.
    pub(crate) fn lease_of(&self, key: &[u8]) -> Option<LeaseId> {
        self.value(key)?.lease
    }

    /// The existing ones of `keys`, in order.
    pub(crate) fn within<'a>(&'a self, keys: &Keys) -> impl Iterator<Item = (&'a Key, Present<'a>)> + use<'a> {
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
        let (single, many) = if let Keys::Key(key) = keys {
            (self.history(key), None)
        } else {
            let (keys, end) = (keys.clone(), keys.end());
            let start = match direction {
                Direction::Ascending => Bound::Included(&**keys.start()),
                Direction::Descending => end.as_deref().map_or(Bound::Unbounded, Bound::Excluded),
            };
            let removed = self.removed.iter(start, direction).newer_than(revision);
            let histories = self.merged(self.present.index().iter(start, direction), removed, direction);
            (None, Some(histories.take_while(move |(key, _)| keys.contains(key.bytes()))))
        };
        single.into_iter().chain(many.into_iter().flatten()).map(move |(key, history)| {
            let (present, versions) = history.look_up(revision);
            (key, present, versions)
        })
    }

    /// How many of `keys` are in the table, with the changes of an open revision. Takes logarithmic time.
    pub(crate) fn count_latest(&self, keys: &Keys) -> usize {
        if let Keys::Key(key) = keys {
            return self.present.get(key).is_some().into();
        }
        self.present.index().count(keys.start(), keys.end().as_deref())
    }

    /// How many of `keys` existed at `revision`: as many as the index has, corrected for those that were created or deleted
    /// since. It stops after about `max_visited` of these.
    pub(crate) fn count_at(&self, keys: &Keys, revision: Revision, max_visited: usize) -> Count<'_> {
        let (start, direction) = (Bound::Included(&**keys.start()), Direction::Ascending);
        let created = self.present.index().iter(start, direction).newer_than(revision);
        let deleted = self.removed.iter(start, direction).newer_than(revision);
        let (mut existed, mut exist, mut visited, mut next) = (0, 0, 0, None);
        for (key, history) in self.merged(created, deleted, direction).take_while(|(key, _)| keys.contains(key.bytes()))
        {
            if visited >= max_visited.max(1) {
                next = Some(key);
                break;
            }
            let (present, versions) = history.look_up(revision);
            existed += usize::from(present.is_some());
            exist += usize::from(history.exists());
            visited += versions;
        }
        let in_index = match next {
            Some(next) => self.present.index().count(keys.start(), Some(next.bytes())),
            None => self.count_latest(keys),
        };
        Count { keys: (in_index - exist + existed) as u64, next, visited: visited.max(1) }
    }

    /// The stored key and its versions, if it exists or its deletion is not swept.
    pub(crate) fn history(&self, key: &[u8]) -> Option<(&Key, KeyHistory<'_>)> {
        let present = self.present.get(key).map(|(key, record)| (key, record.history(&self.past)));
        present.or_else(|| Some(self.history_of_removed(self.removed.get(key)?)))
    }

    /// All keys with a history, deleted ones too, from `start` on, in order.
    pub(crate) fn histories<'a>(&'a self, start: Bound<&[u8]>) -> Histories<'a> {
        let direction = Direction::Ascending;
        self.merged(self.present.index().iter(start, direction), self.removed.iter(start, direction), direction)
    }

    /// How many keys have a readable history: the existing ones, and deleted ones that are not compacted.
    pub(crate) fn history_count(&self) -> usize {
        self.present.len() + self.removed.iter(Bound::Unbounded, Direction::Ascending).newer_than(self.base()).count()
    }

    fn merged<'a>(
        &'a self,
        present: Entries<'a, u32>,
        removed: Entries<'a, Chain>,
        direction: Direction,
    ) -> Histories<'a> {
        Histories { store: self, present: present.peekable(), removed: removed.peekable(), direction }
    }

    fn history_of_removed<'a>(&'a self, gone: &'a Entry<Chain>) -> (&'a Key, KeyHistory<'a>) {
        (&gone.key, Tombstone { at: gone.since, previous: gone.value }.history(&self.past))
    }
}

pub(crate) fn key_value(key: &[u8], present: &Present<'_>, key_only: bool) -> KeyValue {
    let Present { mod_revision, value } = present;
    KeyValue {
        key: Bytes::copy_from_slice(key),
        value: if key_only { Bytes::new() } else { share(&value.bytes) },
        create_revision: value.create_revision,
        mod_revision: *mod_revision,
        version: value.version,
        lease: value.lease,
    }
}

/// A value in a result: not copied, however large.
pub(crate) fn share(value: &Arc<[u8]>) -> Bytes {
    Bytes::from_owner(Arc::clone(value))
}
