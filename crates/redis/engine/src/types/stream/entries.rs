//! A stream and its entries.
//!
//! Redis packs entries into nodes, and approximate trimming deletes whole nodes only. Here there are none, but programs and
//! their tests have come to expect its results. So a stream counts what its first node would have lost, and takes all others to
//! be full. The results differ where Redis has smaller nodes: after `XDEL` beyond the first, or when entries fill a node's 4 KiB.

use std::ops::{Range, RangeInclusive};

use bytes::Bytes;
use redis_resp::Protocol;
use redis_state::Order;

use super::id::Id;
use super::layout::{GroupState, META, Meta, Section, decode_fields, encode_fields, id_in};
use crate::db::{Collection, Db, Kind};
use crate::error::Result;
use crate::response::{Form, Output, Response, Shape};

/// The default of `stream-node-max-entries`.
pub(crate) const NODE_ENTRIES: usize = 100;

#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) collection: Collection,
    pub(crate) meta: Meta,
}

const ENTRIES: Form = Form::array(|writer, element, fields| {
    writer.begin(Shape::Array, 2);
    writer.string(id_in(element).text().as_ref());
    writer.begin(Shape::Array, decode_fields(fields).count());
    decode_fields(fields).for_each(|field| writer.string(field));
});

#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry<'a> {
    pub(crate) id: Id,
    fields: &'a [u8],
}

impl<'a> Entry<'a> {
    /// Its fields and their values in turn.
    pub(crate) fn words(self) -> impl Iterator<Item = &'a [u8]> {
        decode_fields(self.fields)
    }
}

impl From<Entry<'_>> for Response {
    fn from(entry: Entry<'_>) -> Self {
        let mut output = Output::default();
        // It is the same in both versions.
        (ENTRIES.write)(&mut output.writer(Protocol::Resp2), &entry.id.0.to_be_bytes(), entry.fields);
        Self::Encoded(output)
    }
}

/// Which entries a trim keeps.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Threshold {
    MaxLength(usize),
    MinId(Id),
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Trim {
    pub(crate) threshold: Threshold,
    /// For an approximate trim, how many entries it may delete.
    pub(crate) limit: Option<usize>,
}

impl Stream {
    pub(crate) fn find(db: &mut Db, key: &Bytes) -> Result<Self> {
        let collection = db.collection(key, Kind::Stream)?;
        Ok(Self { meta: db.get(&collection, META).map(Meta::decode).unwrap_or_default(), collection })
    }

    /// Finds a stream only if it exists.
    pub(crate) fn existing(db: &mut Db, key: &Bytes) -> Result<Option<Self>> {
        Ok(Some(Self::find(db, key)?).filter(|stream| stream.collection.exists()))
    }

    /// Stores its meta data, which creates it if it does not exist. Only the latter fails a `WATCH`.
    pub(crate) fn save(&mut self, db: &mut Db) {
        let (exists, meta) = (self.collection.exists(), self.meta.encode());
        let mut put = |db: &mut Db| db.put(&mut self.collection, META, &meta);
        if exists {
            db.unwatched(put)
        } else {
            put(db)
        };
    }

    fn ranks(&self, db: &Db) -> Range<usize> {
        Section::entries().ranks(db, &self.collection)
    }

    pub(crate) fn len(&self, db: &Db) -> usize {
        self.ranks(db).len()
    }

    /// The entries from `first` to `last`, both included.
    pub(crate) fn between<'a>(
        &self,
        db: &'a Db,
        first: Id,
        last: Id,
    ) -> impl DoubleEndedIterator<Item = Entry<'a>> + ExactSizeIterator + use<'a> {
        let ranks = Section::entries().between(db, &self.collection, first, last);
        db.pairs(&self.collection, ranks).map(|(element, fields)| Entry { id: id_in(element), fields })
    }

    pub(crate) fn entries<'a>(&self, db: &'a Db) -> impl DoubleEndedIterator<Item = Entry<'a>> + use<'a> {
        self.between(db, Id::ZERO, Id::MAX)
    }

    /// The entries without the first `offset`.
    pub(crate) fn entries_from<'a>(&self, db: &'a Db, offset: usize) -> impl Iterator<Item = Entry<'a>> + use<'a> {
        let ranks = Section::entries().ranks_from(db, &self.collection, offset);
        db.pairs(&self.collection, ranks).map(|(element, fields)| Entry { id: id_in(element), fields })
    }

    pub(crate) fn after<'a>(&self, db: &'a Db, id: Id) -> impl Iterator<Item = Entry<'a>> + use<'a> {
        id.next().map(|first| self.between(db, first, Id::MAX)).into_iter().flatten()
    }

    /// Lists the first `count` of the entries that have these IDs, in this order.
    pub(crate) fn list(&self, db: &Db, ids: RangeInclusive<Id>, order: Order, count: usize) -> Response {
        let all = Section::entries().between(db, &self.collection, *ids.start(), *ids.end());
        let count = count.min(all.len());
        let start = if order == Order::Ascending { all.start } else { all.end - count };
        db.list(&self.collection, start..start + count, order, ENTRIES)
    }

    /// Lists up to `count` entries after `id`; `None` if there is none.
    pub(crate) fn list_after(&self, db: &Db, id: Id, count: usize) -> Option<Response> {
        let first = self.after(db, id).next()?;
        Some(self.list(db, first.id..=Id::MAX, Order::Ascending, count))
    }

    pub(crate) fn entry<'a>(&self, db: &'a Db, id: Id) -> Option<Entry<'a>> {
        db.get(&self.collection, &Section::entries().at(id)).map(|fields| Entry { id, fields })
    }

    /// Appends an entry, whose ID is greater than the last.
    pub(crate) fn add(&mut self, db: &mut Db, id: Id, fields: &[Bytes]) {
        db.put(&mut self.collection, &Section::entries().at(id), &encode_fields(fields));
        (self.meta.last_id, self.meta.entries_added) = (id, self.meta.entries_added.wrapping_add(1));
        self.save(db);
    }

    /// Returns whether there was such an entry.
    pub(crate) fn delete(&mut self, db: &mut Db, id: Id, node_entries: usize) -> bool {
        if !db.delete(&self.collection, &Section::entries().at(id)) {
            return false;
        }
        self.meta.max_deleted_id = self.meta.max_deleted_id.max(id);
        let is_in_first_node = self.between(db, Id::ZERO, id).len() < self.first_node_room(node_entries);
        self.note_losses(db, is_in_first_node.into(), node_entries);
        true
    }

    /// Deletes the oldest entries, and returns their number.
    pub(crate) fn trim(&mut self, db: &mut Db, trim: Trim, node_entries: usize) -> usize {
        let ranks = self.ranks(db);
        let mut count = match trim.threshold {
            Threshold::MaxLength(length) => ranks.len().saturating_sub(length),
            Threshold::MinId(id) => ranks.len() - self.between(db, id, Id::MAX).len(),
        };
        if let Some(limit) = trim.limit {
            count = count.min(limit);
            if count < ranks.len() {
                let beyond_first = count.checked_sub(self.first_node_room(node_entries));
                count = beyond_first.map_or(0, |beyond_first| count - beyond_first % node_entries);
            }
        }
        if count > 0 {
            db.delete_ranks(&self.collection, ranks.start..ranks.start + count);
            self.note_losses(db, count, node_entries);
        }
        count
    }

    /// How many entries the first node has when it is full.
    const fn first_node_room(&self, node_entries: usize) -> usize {
        node_entries - self.meta.first_node_losses as usize % node_entries
    }

    fn note_losses(&mut self, db: &mut Db, count: usize, node_entries: usize) {
        let losses = (self.meta.first_node_losses + count as u64) % node_entries as u64;
        self.meta.first_node_losses = if self.len(db) == 0 { 0 } else { losses };
        self.save(db);
    }

    /// How many nodes Redis would have.
    pub(crate) fn nodes(&self, db: &Db, node_entries: usize) -> usize {
        (self.len(db) + node_entries - self.first_node_room(node_entries)).div_ceil(node_entries)
    }

    pub(crate) fn history(&self, db: &Db) -> History {
        let mut entries = self.between(db, Id::ZERO, Id::MAX);
        History { meta: self.meta, len: entries.len() as i64, first_id: entries.next().map(|entry| entry.id) }
    }
}

/// What determines how many entries a group has read, although some of them are gone.
#[derive(Clone, Copy, Debug)]
pub(crate) struct History {
    meta: Meta,
    len: i64,
    first_id: Option<Id>,
}

impl History {
    /// Whether the stream still has all entries that a group has yet to read. Only then is the group's own count of use.
    fn is_whole_after(&self, id: Id) -> bool {
        self.first_id.is_some_and(|first_id| first_id <= id) && self.meta.max_deleted_id < id
    }

    /// How many entries were ever added up to `id`. That is known only at the ends of the stream.
    fn added_until(&self, id: Id) -> Option<i64> {
        let Meta { entries_added, last_id, max_deleted_id, .. } = self.meta;
        if entries_added == 0 || id == last_id {
            return Some(entries_added);
        }
        let first_id = self.first_id.filter(|first_id| id <= *first_id && max_deleted_id < *first_id)?;
        Some(entries_added.wrapping_sub(self.len).wrapping_add((id == first_id).into()))
    }

    /// Moves a group on to the next entry, which has this ID.
    pub(crate) fn advance(&self, group: &mut GroupState, id: Id) {
        let known = group.entries_read.filter(|_| self.is_whole_after(group.last_id));
        group.entries_read = known.map(|read| read.wrapping_add(1)).or_else(|| self.added_until(id));
        group.last_id = id;
    }

    /// How many entries a group has yet to read, if that is known.
    pub(crate) fn lag(&self, group: &GroupState) -> Option<i64> {
        if self.len == 0 || self.meta.entries_added == 0 {
            return Some(0);
        }
        let known = group.entries_read.filter(|_| self.is_whole_after(group.last_id));
        known.or_else(|| self.added_until(group.last_id)).map(|read| self.meta.entries_added.wrapping_sub(read))
    }
}
