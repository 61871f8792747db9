//! How a stream lies in its collection. This is a format: docs/internals/formats-redis.md describes it.
//!
//! | element | value |
//! |---|---|
//! | `0` | [`Meta`]; it keeps a stream without entries in existence |
//! | `1`, ID | the fields and values in turn, each after its length |
//! | `2`, name | [`GroupState`] |
//! | `3`, group, `0`, name | [`ConsumerState`] |
//! | `3`, group, `1`, consumer | the name of the consumer |
//! | `3`, group, `2`, ID | [`Pending`] |
//! | `3`, group, `3`, consumer, ID | nothing; these are the pending entries of one consumer |
//!
//! Groups and consumers have numbers, so that a pending entry does not repeat their names. An ID in an element has 16 bytes, with
//! the highest first. Any other number is in LEB128, and an ID in a value is two of those. One that may be missing is stored as
//! its successor, or as zero.

use std::ops::Range;

use bytes::Bytes;

use super::id::Id;
use crate::db::{Collection, Db};

pub(super) const META: &[u8] = &[0];

/// The elements that begin with the same bytes.
#[derive(Clone, Debug)]
pub(super) struct Section(Vec<u8>);

impl Section {
    pub(super) fn entries() -> Self {
        Self(vec![1])
    }

    pub(super) fn groups() -> Self {
        Self(vec![2])
    }

    /// All that belongs to a group.
    pub(super) fn of_group(group: u64) -> Self {
        Self(encode([3, group]))
    }

    pub(super) fn consumers(group: u64) -> Self {
        Self(encode([3, group, 0]))
    }

    pub(super) fn pending(group: u64) -> Self {
        Self(encode([3, group, 2]))
    }

    pub(super) fn pending_of(group: u64, consumer: u64) -> Self {
        Self(encode([3, group, 3, consumer]))
    }

    pub(super) fn named(&self, name: &[u8]) -> Vec<u8> {
        [&self.0, name].concat()
    }

    pub(super) fn at(&self, id: Id) -> Vec<u8> {
        self.named(&id.0.to_be_bytes())
    }

    pub(super) fn ranks(&self, db: &Db, collection: &Collection) -> Range<usize> {
        // The last byte of a number is below 128.
        let mut end = self.0.clone();
        end.last_mut().into_iter().for_each(|last| *last += 1);
        db.rank(collection, &self.0)..db.rank(collection, &end)
    }

    /// The same without the first `offset`.
    pub(super) fn ranks_from(&self, db: &Db, collection: &Collection, offset: usize) -> Range<usize> {
        let all = self.ranks(db, collection);
        all.start + offset.min(all.len())..all.end
    }

    /// The ranks of the IDs from `first` to `last`, both included.
    pub(super) fn between(&self, db: &Db, collection: &Collection, first: Id, last: Id) -> Range<usize> {
        let (start, mut beyond) = (db.rank(collection, &self.at(first)), self.at(last));
        beyond.push(0);
        start..db.rank(collection, &beyond).max(start)
    }

    /// The names in this section after the first `offset`, with their values.
    pub(super) fn names<'a>(
        self,
        db: &'a Db,
        collection: &Collection,
        offset: usize,
    ) -> impl ExactSizeIterator<Item = (Bytes, &'a [u8])> + use<'a> {
        let pairs = db.pairs(collection, self.ranks_from(db, collection, offset));
        pairs.map(move |(element, value)| (Bytes::copy_from_slice(element.split_at(self.0.len()).1), value))
    }
}

/// The element that has the name of a consumer.
pub(super) fn name_of(group: u64, consumer: u64) -> Vec<u8> {
    encode([3, group, 1, consumer])
}

/// The ID with which an element ends.
pub(super) fn id_in(element: &[u8]) -> Id {
    element.last_chunk().map_or(Id::ZERO, |bytes| Id(u128::from_be_bytes(*bytes)))
}

// --- numbers -----------------------------------------------------------------------------------------------------

fn put_number(mut number: u64, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn take_number(bytes: &mut &[u8]) -> Option<u64> {
    let number = bytes.split_off(..=bytes.iter().position(|byte| *byte < 0x80)?)?;
    Some(number.iter().rfold(0, |number, byte| number << 7 | u64::from(byte & 0x7f)))
}

fn encode<const N: usize>(numbers: [u64; N]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(N * 10);
    numbers.into_iter().for_each(|number| put_number(number, &mut bytes));
    bytes
}

fn decode<const N: usize>(mut bytes: &[u8]) -> [u64; N] {
    std::array::from_fn(|_| take_number(&mut bytes).unwrap_or_default())
}

fn encode_optional(number: Option<i64>) -> u64 {
    number.map_or(0, |number| number.cast_unsigned().wrapping_add(1))
}

fn decode_optional(number: u64) -> Option<i64> {
    number.checked_sub(1).map(u64::cast_signed)
}

// --- values ------------------------------------------------------------------------------------------------------

pub(super) fn encode_fields(words: &[Bytes]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(words.iter().map(|word| word.len() + 4).sum());
    for word in words {
        put_number(word.len() as u64, &mut bytes);
        bytes.extend_from_slice(word);
    }
    bytes
}

pub(super) fn decode_fields(mut bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let length = take_number(&mut bytes)?;
        bytes.split_off(..length as usize)
    })
}

/// What a stream knows beside its entries.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Meta {
    /// How many groups it has ever had, which is the number of the next.
    pub(super) groups_created: u64,
    /// The greatest ID that `XDEL` has deleted.
    pub(crate) max_deleted_id: Id,
    /// How many entries the first of Redis' nodes would have lost.
    pub(super) first_node_losses: u64,
    /// A new entry must have a greater ID.
    pub(crate) last_id: Id,
    /// How many entries it has ever had. `XSETID` can set any number, so what is computed from it wraps around, as in Redis.
    pub(crate) entries_added: i64,
}

impl Meta {
    pub(super) fn encode(&self) -> Vec<u8> {
        encode([
            self.groups_created,
            self.max_deleted_id.ms(),
            self.max_deleted_id.sequence(),
            self.first_node_losses,
            self.last_id.ms(),
            self.last_id.sequence(),
            self.entries_added.cast_unsigned(),
        ])
    }

    pub(super) fn decode(bytes: &[u8]) -> Self {
        let [groups_created, deleted_ms, deleted_sequence, first_node_losses, ms, sequence, added] = decode(bytes);
        Self {
            groups_created,
            max_deleted_id: Id::new(deleted_ms, deleted_sequence),
            first_node_losses,
            last_id: Id::new(ms, sequence),
            entries_added: added.cast_signed(),
        }
    }
}

/// How far a group has read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct GroupState {
    pub(super) number: u64,
    /// How many consumers it has ever had, which is the number of the next.
    pub(super) consumers_created: u64,
    /// Entries with greater IDs are new to it.
    pub(crate) last_id: Id,
    /// How many entries the stream has ever had up to that ID, if that is known.
    pub(crate) entries_read: Option<i64>,
}

impl GroupState {
    pub(super) fn encode(&self) -> Vec<u8> {
        let entries_read = encode_optional(self.entries_read);
        encode([self.number, self.consumers_created, self.last_id.ms(), self.last_id.sequence(), entries_read])
    }

    pub(super) fn decode(bytes: &[u8]) -> Self {
        let [number, consumers_created, ms, sequence, read] = decode(bytes);
        Self { number, consumers_created, last_id: Id::new(ms, sequence), entries_read: decode_optional(read) }
    }
}

/// When a consumer was there, in milliseconds since 1970.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ConsumerState {
    pub(crate) number: u64,
    /// When it has last asked for entries. The executor may remember a later time.
    pub(super) seen_ms: i64,
    /// When it was last given one.
    pub(crate) active_ms: Option<i64>,
}

impl ConsumerState {
    pub(super) fn encode(&self) -> Vec<u8> {
        encode([self.number, self.seen_ms.cast_unsigned(), encode_optional(self.active_ms)])
    }

    pub(super) fn decode(bytes: &[u8]) -> Self {
        let [number, seen_ms, active_ms] = decode(bytes);
        Self { number, seen_ms: seen_ms.cast_signed(), active_ms: decode_optional(active_ms) }
    }
}

/// An entry that was delivered and is not acknowledged yet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pending {
    /// The number of the consumer that has it.
    pub(crate) consumer: u64,
    /// When it was last delivered, since 1970.
    pub(crate) delivered_ms: i64,
    pub(crate) deliveries: u64,
}

impl Pending {
    /// The time since its last delivery, which is zero if the clock has gone back.
    pub(crate) fn idle_ms(&self, now_ms: i64) -> i64 {
        (now_ms - self.delivered_ms).max(0)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        encode([self.consumer, self.delivered_ms.cast_unsigned(), self.deliveries])
    }

    pub(super) fn decode(bytes: &[u8]) -> Self {
        let [consumer, delivered_ms, deliveries] = decode(bytes);
        Self { consumer, delivered_ms: delivered_ms.cast_signed(), deliveries }
    }
}
