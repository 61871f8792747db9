//! The elements of a collection: an ordered map of bytes, in which each type has its own layout. Ranks count from the
//! collection's first element.

use std::ops::Range;

use bytes::Bytes;
use redis_state::Tree;
use redis_state::names::Action;

use super::core::{Collection, Db};
use super::events::Class;
use super::layout::{Head, Kind, Number};
use crate::error::Result;

/// So many remembered times take a few megabytes.
const MAX_REMEMBERED_TIMES: usize = 1 << 16;

impl Collection {
    pub(crate) const fn exists(&self) -> bool {
        self.number.is_some()
    }
}

/// Elements that a command can borrow while it changes the map, so that it need not copy them.
#[derive(Debug, Default)]
pub(crate) struct Version {
    tree: Tree,
    ranks: Range<usize>,
    prefix_bytes: usize,
}

impl Version {
    pub(crate) fn pairs(&self) -> impl DoubleEndedIterator<Item = (&[u8], &[u8])> + ExactSizeIterator {
        self.tree.pairs(self.ranks.clone()).map(|(key, value)| (key.split_at(self.prefix_bytes).1, value))
    }
}

impl Db {
    /// Finds a collection, which must have this type if it exists.
    pub(crate) fn collection(&mut self, key: &Bytes, kind: Kind) -> Result<Collection> {
        Ok(Collection { key: key.clone(), kind, number: self.head_of_kind(key, kind)?.and_then(|head| head.number) })
    }

    /// Stores a collection in place of whatever the key has, without a deadline. The caller must give it an element.
    pub(crate) fn replace_with_collection(&mut self, key: &Bytes, kind: Kind) -> Result<Collection> {
        let (old, number) = (self.head(key)?, Some(self.next_number()));
        if let Some(old) = old {
            self.remove_elements(old);
        }
        self.store(key, old, Head { kind, deadline_ms: None, number }, &[]);
        Ok(Collection { key: key.clone(), kind, number })
    }

    fn key_in(&self, collection: &Collection, element: &[u8]) -> Option<Vec<u8>> {
        Some(collection.number?.key(self.database, element))
    }

    /// How much of an element's key in the map names its collection.
    pub(super) fn prefix_bytes(&self, collection: &Collection) -> usize {
        self.key_in(collection, &[]).map_or(0, |prefix| prefix.len())
    }

    /// The elements that have these ranks now.
    pub(crate) fn version(&self, collection: &Collection, ranks: Range<usize>) -> Version {
        Version {
            tree: self.tree().clone(),
            ranks: self.absolute(collection, ranks),
            prefix_bytes: self.prefix_bytes(collection),
        }
    }

    /// The ranks in the whole map of the elements that have these ranks.
    pub(super) fn absolute(&self, collection: &Collection, ranks: Range<usize>) -> Range<usize> {
        let all = collection.number.map_or(0..0, |number| self.elements(number));
        all.start + ranks.start.min(all.len())..all.start + ranks.end.min(all.len())
    }

    /// The number of elements.
    pub(crate) fn len(&self, collection: &Collection) -> usize {
        self.absolute(collection, 0..usize::MAX).len()
    }

    pub(crate) fn get(&self, collection: &Collection, element: &[u8]) -> Option<&[u8]> {
        self.tree().get(&self.key_in(collection, element)?)
    }

    /// The number of elements below `element`.
    pub(crate) fn rank(&self, collection: &Collection, element: &[u8]) -> usize {
        let Some(number) = collection.number else { return 0 };
        self.tree().rank(&number.key(self.database, element)) - self.elements(number).start
    }

    /// The elements that have these ranks, with their values. Ranks beyond the last are ignored.
    pub(crate) fn pairs<'a>(
        &'a self,
        collection: &Collection,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = (&'a [u8], &'a [u8])> + ExactSizeIterator + Clone + use<'a> {
        let prefix_bytes = self.prefix_bytes(collection);
        let pairs = self.tree().pairs(self.absolute(collection, ranks));
        pairs.map(move |(key, value)| (key.split_at(prefix_bytes).1, value))
    }

    /// Stores an element, and creates the collection if it does not exist. Returns whether the element is new.
    pub(crate) fn put(&mut self, collection: &mut Collection, element: &[u8], value: &[u8]) -> bool {
        let number = collection.number.unwrap_or_else(|| {
            let (kind, number) = (collection.kind, self.next_number());
            self.store(&collection.key, None, Head { kind, deadline_ms: None, number: Some(number) }, &[]);
            number
        });
        collection.number = Some(number);
        self.touch(&collection.key);
        self.draft.label(Action::Changed, self.database, &collection.key);
        self.draft.put(&number.key(self.database, element), value)
    }

    /// Deletes an element. Returns whether there was one.
    pub(crate) fn delete(&mut self, collection: &Collection, element: &[u8]) -> bool {
        let is_deleted = self.key_in(collection, element).is_some_and(|key| self.draft.delete(&key));
        if is_deleted {
            self.note_shrunk(collection);
        }
        is_deleted
    }

    /// Deletes the elements that have these ranks, which takes only a few bytes in the log.
    pub(crate) fn delete_ranks(&mut self, collection: &Collection, ranks: Range<usize>) {
        let ranks = self.absolute(collection, ranks);
        if !ranks.is_empty() {
            self.draft.delete_ranks(ranks);
            self.note_shrunk(collection);
        }
    }

    /// Keeps a time for a short element in the executor's memory, or forgets it. It is not replicated, a rollback leaves it, and
    /// it may be lost at any moment.
    pub(crate) fn remember_time(&mut self, collection: &Collection, element: Vec<u8>, time_ms: Option<i64>) {
        let Some(number) = collection.number else { return };
        match time_ms {
            Some(time_ms) => self.times_ms.insert((number, element), time_ms),
            None => self.times_ms.remove(&(number, element)),
        };
        if self.times_ms.len() > MAX_REMEMBERED_TIMES {
            self.times_ms.clear();
        }
    }

    /// Gives the copy of a collection the times of its original, if there is room for them.
    pub(super) fn copy_times(&mut self, from: Number, to: Number) {
        let times = self.times_ms.range((from, Vec::new())..(Number(from.0 + 1), Vec::new()));
        let room = MAX_REMEMBERED_TIMES - self.times_ms.len();
        let copies: Vec<_> =
            times.take(room).map(|((_, element), time_ms)| ((to, element.clone()), *time_ms)).collect();
        self.times_ms.extend(copies);
    }

    pub(crate) fn remembered_time(&self, collection: &Collection, element: Vec<u8>) -> Option<i64> {
        self.times_ms.get(&(collection.number?, element)).copied()
    }

    fn note_shrunk(&mut self, collection: &Collection) {
        self.touch(&collection.key);
        self.draft.label(Action::Changed, self.database, &collection.key);
        // This runs for each element, and a name can have megabytes.
        if self.shrunk.last().is_none_or(|last| last.number != collection.number) {
            self.shrunk.push(collection.clone());
        }
    }

    /// Deletes the collections that the command has left without elements.
    pub(crate) fn delete_empty_collections(&mut self) {
        while let Some(collection) = self.shrunk.pop() {
            if self.len(&collection) == 0
                && let Some((head, _)) =
                    self.stored(&collection.key).filter(|(head, _)| head.number == collection.number)
            {
                self.remove(&collection.key, head);
                self.notify(Class::Generic, "del", &collection.key);
            }
        }
    }
}
