//! Sorted sets. Each member is two elements of the collection: one in the order, and one in the index. This is a format.
//!
//! | section | element | value |
//! |---|---|---|
//! | order | 0, score, member | nothing |
//! | index | 1, a member of up to 32 bytes | score |
//! | index | 2, the BLAKE2b-128 hash of a longer member | score, and the member if another had that score already |
//!
//! The order comes first, so the rank of a member is that of its element. A long member is often a whole job, and is normally
//! stored once. A scan must walk the index, because there a new score does not move a member, and must then search for a long
//! member among those with its score. Only one of them can lack its copy, so a whole scan searches each score at most once.

use std::ops::Range;

use blake2::digest::consts::U16;
use blake2::{Blake2b, Digest};
use bytes::Bytes;
use redis_resp::Protocol;

use crate::db::{Collection, Db, Kind};
use crate::error::Result;
use crate::response::{Form, Shape, Writer};

const ORDER: u8 = 0;
const SHORT: u8 = 1;
const HASHED: u8 = 2;
/// A hash and the time to compute it would save little on a member of this size.
const MAX_SHORT_BYTES: usize = 32;
/// Removing a range keeps the keys of so many members in memory.
const REMOVED_AT_ONCE: usize = 1_024;

const SIGN: u64 = 1 << 63;

/// A number that is not NaN, as an integer that sorts in the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Score(u64);

impl Score {
    /// The two zeros are one score, which reads back as 0. It does so in Redis too, except in large sets.
    fn new(number: f64) -> Self {
        let bits = if number == 0.0 { 0 } else { number.to_bits() };
        Self(if bits & SIGN == 0 { bits | SIGN } else { !bits })
    }

    const fn number(self) -> f64 {
        f64::from_bits(if self.0 & SIGN == 0 { !self.0 } else { self.0 & !SIGN })
    }

    /// Reads the score that `bytes` begin with, and returns what follows it.
    fn split(bytes: &[u8]) -> (Self, &[u8]) {
        bytes.split_first_chunk().map_or((Self(SIGN), &[]), |(score, rest)| (Self(u64::from_be_bytes(*score)), rest))
    }

    /// Even infinity has one, because the patterns of NaN lie beyond it.
    const fn successor(self) -> Self {
        Self(self.0 + 1)
    }
}

fn order_key(score: Score, member: &[u8]) -> Vec<u8> {
    [&[ORDER][..], &score.0.to_be_bytes(), member].concat()
}

/// The member and the score in an element of the order.
pub(crate) fn split_order_key(key: &[u8]) -> (&[u8], f64) {
    let (score, member) = Score::split(key.get(1..).unwrap_or_default());
    (member, score.number())
}

fn write_with_score(writer: &mut Writer<'_>, element: &[u8], _: &[u8]) {
    let (member, score) = split_order_key(element);
    writer.string(member);
    writer.double(score);
}

fn index_key(member: &[u8]) -> Vec<u8> {
    if member.len() <= MAX_SHORT_BYTES {
        [&[SHORT], member].concat()
    } else {
        [&[HASHED][..], &Blake2b::<U16>::digest(member)].concat()
    }
}

#[derive(Debug)]
pub(crate) struct SortedSet(pub(crate) Collection);

impl SortedSet {
    /// The forms in which the order is listed.
    pub(crate) const MEMBERS: Form = Form::array(|writer, element, _| writer.string(split_order_key(element).0));
    pub(crate) const FLAT_PAIRS: Form = Form { items_per_element: 2, ..Form::array(write_with_score) };
    pub(crate) const NESTED_PAIRS: Form = Form::array(|writer, element, value| {
        writer.begin(Shape::Array, 2);
        write_with_score(writer, element, value);
    });

    /// The usual form of members with their scores.
    pub(crate) const fn pairs_in(protocol: Protocol) -> Form {
        match protocol {
            Protocol::Resp2 => Self::FLAT_PAIRS,
            Protocol::Resp3 => Self::NESTED_PAIRS,
        }
    }

    pub(crate) fn find(db: &mut Db, key: &Bytes) -> Result<Self> {
        db.collection(key, Kind::SortedSet).map(Self)
    }

    pub(crate) fn len(&self, db: &Db) -> usize {
        db.len(&self.0) / 2
    }

    /// The members that have these ranks, in order and with their scores. Ranks beyond the last are ignored.
    pub(crate) fn members<'a>(
        &self,
        db: &'a Db,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = (&'a [u8], f64)> + ExactSizeIterator + use<'a> {
        let len = self.len(db);
        db.pairs(&self.0, ranks.start.min(len)..ranks.end.min(len)).map(|(key, _)| split_order_key(key))
    }

    pub(crate) fn score(&self, db: &Db, member: &[u8]) -> Option<f64> {
        db.get(&self.0, &index_key(member)).map(|value| Score::split(value).0.number())
    }

    /// The number of members before one that has this score.
    pub(crate) fn rank(&self, db: &Db, member: &[u8], score: f64) -> usize {
        db.rank(&self.0, &order_key(Score::new(score), member))
    }

    /// The number of members that have a lower score, or at most this one.
    pub(crate) fn count_below_score(&self, db: &Db, score: f64, or_equal: bool) -> usize {
        let score = Score::new(score);
        db.rank(&self.0, &order_key(if or_equal { score.successor() } else { score }, &[]))
    }

    /// The number of members that sort before `bound`, or not after it.
    pub(crate) fn count_below_member(&self, db: &Db, bound: &[u8], or_equal: bool) -> usize {
        let bound = [bound, if or_equal { &[0] } else { &[] }].concat();
        let mut scores = self.members(db, 0..usize::MAX).map(|(_, score)| score);
        if let (Some(lowest), highest) = (scores.next(), scores.next_back())
            && highest.is_none_or(|highest| highest == lowest)
        {
            return self.rank(db, &bound, lowest);
        }
        // Redis promises nothing when the scores differ, but its answer is right if the members rise with them.
        let (mut low, mut high) = (0, self.len(db));
        while low < high {
            let middle = low.midpoint(high);
            if self.members(db, middle..middle + 1).any(|(member, _)| *member < *bound) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        low
    }

    fn ranks_with(&self, db: &Db, score: f64) -> Range<usize> {
        self.count_below_score(db, score, false)..self.count_below_score(db, score, true)
    }

    /// Gives a member a score, which is not NaN. `old` is the one that it has.
    pub(crate) fn put(&mut self, db: &mut Db, member: &[u8], old: Option<f64>, score: f64) {
        if let Some(old) = old {
            db.delete(&self.0, &order_key(Score::new(old), member));
        }
        let needs_copy = member.len() > MAX_SHORT_BYTES && !self.ranks_with(db, score).is_empty();
        let (score, copy) = (Score::new(score), if needs_copy { member } else { &[] });
        db.put(&mut self.0, &order_key(score, member), &[]);
        db.put(&mut self.0, &index_key(member), &[&score.0.to_be_bytes(), copy].concat());
    }

    /// Removes a member. Returns whether there was one.
    pub(crate) fn remove(&self, db: &mut Db, member: &[u8]) -> bool {
        let key = index_key(member);
        let Some((score, _)) = db.get(&self.0, &key).map(Score::split) else { return false };
        db.delete(&self.0, &order_key(score, member));
        db.delete(&self.0, &key)
    }

    /// Removes the members that have these ranks, all of which the set has.
    pub(crate) fn remove_ranks(&self, db: &mut Db, ranks: Range<usize>) {
        if ranks.len() == self.len(db) {
            return db.delete_ranks(&self.0, 0..usize::MAX);
        }
        // The index follows the order, so deleting from it moves no member.
        for start in ranks.clone().step_by(REMOVED_AT_ONCE) {
            let some = db.pairs(&self.0, start..ranks.end.min(start + REMOVED_AT_ONCE));
            let keys: Vec<_> = some.map(|(element, _)| index_key(split_order_key(element).0)).collect();
            keys.iter().for_each(|key| _ = db.delete(&self.0, key));
        }
        db.delete_ranks(&self.0, ranks);
    }

    /// The ranks of the index among the elements of the collection.
    pub(crate) fn index(&self, db: &Db) -> Range<usize> {
        let len = self.len(db);
        len..2 * len
    }

    /// The members and scores that the elements with these ranks stand for, in either section.
    pub(crate) fn resolve<'a>(&'a self, db: &'a Db, ranks: Range<usize>) -> impl Iterator<Item = (&'a [u8], f64)> {
        db.pairs(&self.0, ranks).filter_map(move |(key, value)| {
            let (score, copy) = Score::split(value);
            match key.split_first()? {
                (&ORDER, _) => Some(split_order_key(key)),
                (&SHORT, member) => Some((member, score.number())),
                _ if !copy.is_empty() => Some((copy, score.number())),
                _ => self.members(db, self.ranks_with(db, score.number())).find(|(member, _)| index_key(member) == key),
            }
        })
    }
}

#[cfg(test)]
mod tests;
