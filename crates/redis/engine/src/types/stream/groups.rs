//! A consumer group, with its consumers and pending entries. As in Redis, no change of a group fails a `WATCH` of its stream.

use std::ops::Range;

use bytes::Bytes;

use super::entries::Stream;
use super::id::Id;
use super::layout::{ConsumerState, GroupState, Pending, Section, id_in, name_of};
use crate::db::{Class, Collection, Db};

/// A consumer that asks in vain is written down at most this often, so that idle workers leave the log alone. In between the
/// executor remembers it, so only a new leader overstates its idle time, and by no more than this.
const SEEN_INTERVAL_MS: i64 = 10_000;

#[derive(Debug)]
pub(crate) struct Group {
    collection: Collection,
    pub(crate) name: Bytes,
    pub(crate) state: GroupState,
}

#[derive(Debug)]
pub(crate) struct Consumer {
    pub(crate) name: Bytes,
    pub(crate) state: ConsumerState,
}

impl Group {
    pub(crate) fn find(db: &Db, stream: &Stream, name: &Bytes) -> Option<Self> {
        let state = GroupState::decode(db.get(&stream.collection, &Section::groups().named(name))?);
        Some(Self { collection: stream.collection.clone(), name: name.clone(), state })
    }

    /// All groups of a stream, in the order of their names.
    pub(crate) fn all(db: &Db, stream: &Stream) -> impl ExactSizeIterator<Item = Self> {
        Self::all_from(db, stream, 0)
    }

    /// The same without the first `offset`.
    pub(crate) fn all_from(db: &Db, stream: &Stream, offset: usize) -> impl ExactSizeIterator<Item = Self> {
        let group =
            |(name, state)| Self { collection: stream.collection.clone(), name, state: GroupState::decode(state) };
        Section::groups().names(db, &stream.collection, offset).map(group)
    }

    /// Creates a group whose name is new, and its stream if that does not exist.
    pub(crate) fn create(db: &mut Db, stream: &mut Stream, name: &Bytes, last_id: Id, entries_read: Option<i64>) {
        let state = GroupState { number: stream.meta.groups_created, consumers_created: 0, last_id, entries_read };
        stream.meta.groups_created += 1;
        stream.save(db);
        Self { collection: stream.collection.clone(), name: name.clone(), state }.save(db);
    }

    pub(crate) fn save(&mut self, db: &mut Db) {
        self.put(db, &Section::groups().named(&self.name), &self.state.encode());
    }

    pub(crate) fn destroy(self, db: &mut Db) {
        self.delete(db, &Section::groups().named(&self.name));
        self.clear(db, &Section::of_group(self.state.number));
    }

    fn put(&mut self, db: &mut Db, element: &[u8], value: &[u8]) {
        db.unwatched(|db| db.put(&mut self.collection, element, value));
    }

    fn delete(&self, db: &mut Db, element: &[u8]) {
        db.unwatched(|db| db.delete(&self.collection, element));
    }

    fn clear(&self, db: &mut Db, section: &Section) {
        let ranks = section.ranks(db, &self.collection);
        db.unwatched(|db| db.delete_ranks(&self.collection, ranks));
    }

    // --- consumers -----------------------------------------------------------------------------------------------

    pub(crate) fn consumer(&self, db: &Db, name: &Bytes) -> Option<Consumer> {
        let state = db.get(&self.collection, &Section::consumers(self.state.number).named(name))?;
        Some(Consumer { name: name.clone(), state: ConsumerState::decode(state) })
    }

    /// All consumers, in the order of their names.
    pub(crate) fn consumers(&self, db: &Db) -> impl ExactSizeIterator<Item = Consumer> {
        self.consumers_from(db, 0)
    }

    /// The same without the first `offset`.
    pub(crate) fn consumers_from(&self, db: &Db, offset: usize) -> impl ExactSizeIterator<Item = Consumer> {
        let consumers = Section::consumers(self.state.number).names(db, &self.collection, offset);
        consumers.map(|(name, state)| Consumer { name, state: ConsumerState::decode(state) })
    }

    pub(crate) fn consumer_or_new(&mut self, db: &mut Db, name: &Bytes) -> Consumer {
        self.consumer(db, name).unwrap_or_else(|| {
            let state = ConsumerState { number: self.state.consumers_created, seen_ms: db.now_ms, active_ms: None };
            self.state.consumers_created += 1;
            self.save(db);
            self.put(db, &name_of(self.state.number, state.number), name);
            self.put(db, &Section::consumers(self.state.number).named(name), &state.encode());
            db.notify(Class::Stream, "xgroup-createconsumer", &self.collection.key);
            Consumer { name: name.clone(), state }
        })
    }

    /// Notes that a consumer has asked for entries, and whether it has become the owner of any.
    pub(crate) fn note_seen(&mut self, db: &mut Db, consumer: &Consumer, is_active: bool) {
        let (old, now_ms) = (consumer.state, db.now_ms);
        let is_stored = is_active || !(0..SEEN_INTERVAL_MS).contains(&(now_ms - old.seen_ms));
        if is_stored {
            let state =
                ConsumerState { seen_ms: now_ms, active_ms: is_active.then_some(now_ms).or(old.active_ms), ..old };
            self.put(db, &Section::consumers(self.state.number).named(&consumer.name), &state.encode());
        }
        db.remember_time(&self.collection, name_of(self.state.number, old.number), (!is_stored).then_some(now_ms));
    }

    /// When a consumer has last asked for entries, since 1970.
    pub(crate) fn seen_ms(&self, db: &Db, consumer: &Consumer) -> i64 {
        let element = name_of(self.state.number, consumer.state.number);
        db.remembered_time(&self.collection, element).unwrap_or(consumer.state.seen_ms)
    }

    /// Deletes a consumer with its pending entries, and returns their number.
    pub(crate) fn delete_consumer(&self, db: &mut Db, consumer: &Consumer) -> usize {
        let (group, number) = (self.state.number, consumer.state.number);
        let ids: Vec<_> = self.pending(db, Some(consumer), Id::ZERO, Id::MAX).map(|(id, _)| id).collect();
        ids.iter().for_each(|id| self.delete(db, &Section::pending(group).at(*id)));
        self.clear(db, &Section::pending_of(group, number));
        self.delete(db, &name_of(group, number));
        self.delete(db, &Section::consumers(group).named(&consumer.name));
        ids.len()
    }

    // --- pending entries -----------------------------------------------------------------------------------------

    fn pending_ranks(&self, db: &Db, owner: Option<&Consumer>, first: Id, last: Id) -> Range<usize> {
        let group = self.state.number;
        let section =
            owner.map_or_else(|| Section::pending(group), |owner| Section::pending_of(group, owner.state.number));
        section.between(db, &self.collection, first, last)
    }

    /// How many entries are pending, for one consumer or for all.
    pub(crate) fn pending_count(&self, db: &Db, owner: Option<&Consumer>) -> usize {
        self.pending_ranks(db, owner, Id::ZERO, Id::MAX).len()
    }

    /// The pending entries from `first` to `last`, both included, of one consumer or of all.
    pub(crate) fn pending(
        &self,
        db: &Db,
        owner: Option<&Consumer>,
        first: Id,
        last: Id,
    ) -> impl DoubleEndedIterator<Item = (Id, Pending)> {
        db.pairs(&self.collection, self.pending_ranks(db, owner, first, last)).filter_map(move |(element, value)| {
            let id = id_in(element);
            Some((id, if owner.is_some() { self.pending_at(db, id)? } else { Pending::decode(value) }))
        })
    }

    /// The pending entries of all consumers, without the first `offset`.
    pub(crate) fn pending_from(&self, db: &Db, offset: usize) -> impl Iterator<Item = (Id, Pending)> {
        let ranks = Section::pending(self.state.number).ranks_from(db, &self.collection, offset);
        db.pairs(&self.collection, ranks).map(|(element, value)| (id_in(element), Pending::decode(value)))
    }

    pub(crate) fn pending_at(&self, db: &Db, id: Id) -> Option<Pending> {
        db.get(&self.collection, &Section::pending(self.state.number).at(id)).map(Pending::decode)
    }

    /// The name of the consumer that has a pending entry.
    pub(crate) fn owner<'a>(&self, db: &'a Db, pending: Pending) -> &'a [u8] {
        db.get(&self.collection, &name_of(self.state.number, pending.consumer)).unwrap_or_default()
    }

    /// Makes an entry pending, and takes it from the consumer that has had it.
    pub(crate) fn assign(&mut self, db: &mut Db, id: Id, pending: Pending) {
        let (group, old_owner) = (self.state.number, self.pending_at(db, id).map(|old| old.consumer));
        if old_owner != Some(pending.consumer) {
            old_owner.into_iter().for_each(|owner| self.delete(db, &Section::pending_of(group, owner).at(id)));
            self.put(db, &Section::pending_of(group, pending.consumer).at(id), &[]);
        }
        self.put(db, &Section::pending(group).at(id), &pending.encode());
    }

    /// Returns whether the entry was pending.
    pub(crate) fn acknowledge(&self, db: &mut Db, id: Id) -> bool {
        let Some(pending) = self.pending_at(db, id) else { return false };
        self.delete(db, &Section::pending(self.state.number).at(id));
        self.delete(db, &Section::pending_of(self.state.number, pending.consumer).at(id));
        true
    }
}
