//! Whole databases: listing their keys, expiring them in the background, and flushing them.

use std::ops::Range;

use bytes::Bytes;
use redis_state::field_deadlines::Index;
use redis_state::names::Action;

use super::core::{Collection, Db};
use super::cursors::{Position, Setbacks};
use super::effects::Effect;
use super::layout::{DATABASES, Head, Region, deadline_key, split_deadline_key};
use crate::environment::Right;
use crate::error::{KEY_DENIED, Result};

/// Deleting so many elements takes at most about as long as the expiry of a small key.
const ELEMENTS_PER_EXPIRY: usize = 128;

impl Db {
    /// The number of keys, with those that have expired and are not deleted yet.
    pub(crate) fn key_count(&self) -> usize {
        self.ranks_of(Region::Heads.of(self.database)).len()
    }

    /// The number of keys that have a deadline.
    pub(crate) fn deadline_count(&self) -> usize {
        self.ranks_of(Region::Deadlines.of(self.database)).len()
    }

    /// The ranks of the keys that begin with `prefix`, counted from the first key of the database.
    pub(crate) fn keys_with(&self, prefix: &[u8]) -> Range<usize> {
        let mut end = Region::Heads.key(self.database, prefix);
        while end.pop_if(|last| *last == u8::MAX).is_some() {}
        end.last_mut().into_iter().for_each(|last| *last += 1);
        self.key_rank(prefix)..self.tree().rank(&end) - self.ranks_of(Region::Heads.of(self.database)).start
    }

    fn key_rank(&self, key: &[u8]) -> usize {
        let rank = |key| self.tree().rank(&Region::Heads.key(self.database, key));
        rank(key) - rank(&[])
    }

    pub(crate) fn stored_keys(&self, ranks: Range<usize>) -> impl Iterator<Item = (&[u8], &[u8])> {
        let first = self.ranks_of(Region::Heads.of(self.database)).start;
        self.tree().pairs(first + ranks.start..first + ranks.end).map(|(key, head)| (key.split_at(1).1, head))
    }

    /// Of the keys that have these ranks, the first `limit` that are wanted and that the user may read. One that has expired is
    /// deleted instead, so that no later leader with an earlier clock lists it again.
    pub(crate) fn keys(
        &mut self,
        ranks: Range<usize>,
        limit: usize,
        is_wanted: impl Fn(&Self, &[u8]) -> bool,
    ) -> Vec<Bytes> {
        let (mut found, mut expired) = (Vec::new(), Vec::new());
        for (key, head) in self.stored_keys(ranks).filter_map(|(key, head)| Some((key, Head::decode(head)?.0))) {
            if found.len() == limit {
                break;
            }
            if !is_wanted(self, key) || !self.may_read(key) {
                continue;
            }
            if head.has_expired(self.now_ms) {
                expired.push((Bytes::copy_from_slice(key), head));
            } else {
                found.push(Bytes::copy_from_slice(key));
            }
        }
        for (key, head) in expired {
            self.expire(&key, head);
        }
        found
    }

    /// Passes all those to `add`, a few at a time so that they are not all copied at once.
    pub(crate) fn visit_keys(
        &mut self,
        mut ranks: Range<usize>,
        is_wanted: impl Fn(&Self, &[u8]) -> bool,
        mut add: impl FnMut(&mut Self, Bytes) -> Result<()>,
    ) -> Result<()> {
        const KEYS_AT_ONCE: usize = 256;
        while !ranks.is_empty() {
            let end = ranks.end.min(ranks.start + KEYS_AT_ONCE);
            let count_before = self.key_count();
            self.keys(ranks.start..end, usize::MAX, &is_wanted).into_iter().try_for_each(|key| add(self, key))?;
            let expired = count_before - self.key_count();
            ranks = end - expired..ranks.end - expired;
        }
        Ok(())
    }

    /// Takes a step of a scan through the keys that have these ranks, or through the elements of a collection that have them.
    /// Returns the ranks of the next `count` or more, and the cursor for the step after that, which is 0 at the end.
    pub(crate) fn scan(
        &mut self,
        collection: Option<&Collection>,
        ranks: Range<usize>,
        cursor: u64,
        count: usize,
    ) -> (Range<usize>, u64) {
        let position = self.cursors.resume(cursor);
        let from = position.as_ref().map_or(&[][..], |position| &position.from);
        let start = collection.map_or_else(|| self.key_rank(from), |collection| self.rank(collection, from));
        let start = start.clamp(ranks.start, ranks.end);

        let is_forgotten = cursor != 0 && position.is_none();
        let is_outpaced = position.is_some_and(|position| ranks.end - start > position.max_left);
        let mut setbacks = Setbacks::of(cursor);
        if is_forgotten || is_outpaced {
            setbacks.add_one();
        }
        let end = start.saturating_add(setbacks.step_len(count)).min(ranks.end);
        if end == ranks.end {
            return (start..end, 0);
        }

        let from = match collection {
            Some(collection) => separator(self.pairs(collection, end - 1..end + 1)),
            None => separator(self.stored_keys(end - 1..end + 1)),
        };
        let max_left = (ranks.end - end) + (end - start) / 2;
        let random = self.random(usize::MAX) as u64;
        (start..end, self.cursors.add(Position { from, max_left }, setbacks, random))
    }

    /// Deletes all keys of the selected database.
    pub(crate) fn flush(&mut self) -> Result<()> {
        if self.user.as_ref().is_some_and(|user| !user.has(Right::WritePrefix(&self.name_in_roles(&[])))) {
            return Err(KEY_DENIED);
        }
        let [first, last] = [Region::Heads, Region::Receipts].map(|region| self.ranks_of(region.of(self.database)));
        if !first.is_empty() {
            self.draft.label(Action::Flushed, self.database, &[]);
        }
        self.draft.delete_ranks(first.start..last.end);
        for index in Index::ALL {
            self.draft.delete_ranks(self.ranks_of(index.of(self.database)));
        }
        self.effects.push(Effect::Flushed(self.database));
        Ok(())
    }

    /// Exchanges the keys of two databases. It rewrites all of them, so together they must fit into a transaction.
    pub(crate) fn swap(&mut self, first: u8, second: u8) -> Result<()> {
        if self.user.is_some() {
            return Err(KEY_DENIED);
        }
        if first == second {
            return Ok(());
        }
        // Redis sends no invalidation, and so leaves caches stale.
        self.outdate_caches();
        let (mark, before) = (self.mark(), self.tree().clone());
        let moves = [(first, second), (second, first)]
            .map(|(from, to)| (to, swapped_first_bytes(from).map(|first_byte| self.ranks_of(first_byte))));
        for database in [first, second] {
            for first_byte in swapped_first_bytes(database) {
                self.draft.delete_ranks(self.ranks_of(first_byte));
            }
            self.effects.push(Effect::Flushed(database));
        }
        for (database, regions) in moves {
            for (first_byte, ranks) in swapped_first_bytes(database).into_iter().zip(regions) {
                for (key, value) in before.pairs(ranks) {
                    let (_, rest) = key.split_at(1);
                    self.draft.put(&[&[first_byte], rest].concat(), value);
                    self.check_changes(mark)?;
                    if first_byte == Region::Heads.of(database) {
                        self.in_database(database, |db| db.touch(&Bytes::copy_from_slice(rest)));
                    }
                }
            }
        }
        Ok(())
    }

    /// No key or field expires before the end of this millisecond.
    pub(crate) const fn earliest_deadline_ms(&self) -> Option<i64> {
        self.earliest_deadline_ms
    }

    pub(super) fn note_deadline(&mut self, deadline_ms: i64) {
        self.earliest_deadline_ms = Some(self.earliest_deadline_ms.unwrap_or(i64::MAX).min(deadline_ms));
    }

    pub(super) fn is_any_deadline_due(&self) -> bool {
        self.earliest_deadline_ms.is_some_and(|earliest_ms| earliest_ms < self.now_ms)
    }

    /// Whether any key of any database has such a deadline, or any field may have.
    pub(crate) fn has_deadline_in(&mut self, range_ms: Range<i64>) -> bool {
        let rank = |database, deadline_ms| self.tree().rank(&deadline_key(database, deadline_ms, &[]));
        (0..DATABASES).any(|database| rank(database, range_ms.start) < rank(database, range_ms.end))
            || (0..DATABASES).any(|database| self.in_database(database, |db| db.may_have_field_deadline_in(&range_ms)))
    }

    /// Deletes up to `limit` keys and fields that have expired, from all databases. A large key counts as several.
    pub(crate) fn expire_due(&mut self, mut limit: usize) {
        if self.is_any_deadline_due() {
            let mut expire = |db: &mut Self| [db.expire_own(&mut limit), db.expire_scheduled_fields(&mut limit)];
            let left = (0..DATABASES).flat_map(|database| self.in_database(database, &mut expire));
            self.earliest_deadline_ms = left.flatten().min();
        }
    }

    /// Returns the earliest deadline that is left in the selected database.
    fn expire_own(&mut self, limit: &mut usize) -> Option<i64> {
        loop {
            let (first, _) = self.tree().pairs(self.ranks_of(Region::Deadlines.of(self.database))).next()?;
            let (deadline_ms, name) = split_deadline_key(first)?;
            if deadline_ms >= self.now_ms || *limit == 0 {
                return Some(deadline_ms);
            }
            let (name, (head, _)) = (Bytes::copy_from_slice(name), self.stored(name)?);
            let elements = head.number.map_or(0, |number| self.elements(number).len());
            self.expire(&name, head);
            *limit = limit.saturating_sub(1 + elements / ELEMENTS_PER_EXPIRY);
        }
    }
}

/// The first bytes of all that a database has, except for its receipts.
const fn swapped_first_bytes(database: u8) -> [u8; 6] {
    [
        Region::Heads.of(database),
        Region::Elements.of(database),
        Region::Deadlines.of(database),
        Index::ByField.of(database),
        Index::ByDeadline.of(database),
        Index::Schedule.of(database),
    ]
}

/// The shortest start of the second key that is above the first. Names can have megabytes, and the table of cursors is small.
fn separator<'a>(mut pairs: impl Iterator<Item = (&'a [u8], &'a [u8])>) -> Vec<u8> {
    let (passed, _) = pairs.next().unwrap_or_default();
    let (next, _) = pairs.next().unwrap_or_default();
    let common_bytes = passed.iter().zip(next).take_while(|(left, right)| left == right).count();
    next.get(..=common_bytes).unwrap_or(next).to_vec()
}
