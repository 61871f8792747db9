//! Whole keys: finding, storing, deleting and copying them.

use std::ops::Range;

use bytes::Bytes;
use redis_state::names::Action;

use super::core::{CommandMark, Db};
use super::effects::{Effect, Key};
use super::events::Class;
use super::layout::{Head, Kind, Number, Region, deadline_key};
use crate::error::{KEY_DENIED, Result, WRONG_TYPE};

impl Db {
    /// Finds a key. One that has expired is deleted here, so that no later leader with an earlier clock finds it again.
    pub(crate) fn head(&mut self, key: &Bytes) -> Result<Option<Head>> {
        if !self.may_read(key) {
            return Err(KEY_DENIED);
        }
        let mut head = self.stored(key).map(|(head, _)| head);
        if let Some(expired) = head.take_if(|head| head.has_expired(self.now_ms)) {
            self.expire(key, expired);
        }
        if let Some(hash) = head.filter(|head| head.kind == Kind::Hash) {
            head = self.expire_fields_at_lookup(key, hash);
        }
        if self.is_reading {
            self.note_read(key, head.is_some());
        }
        Ok(head)
    }

    /// Finds a key, which must have this type.
    pub(super) fn head_of_kind(&mut self, key: &Bytes, kind: Kind) -> Result<Option<Head>> {
        self.head(key)?.map(|head| if head.kind == kind { Ok(head) } else { Err(WRONG_TYPE) }).transpose()
    }

    /// The type of a key that exists, whatever the rights.
    pub(crate) fn kind_of(&self, key: &[u8]) -> Option<Kind> {
        self.stored(key).filter(|(head, _)| !head.has_expired(self.now_ms)).map(|(head, _)| head.kind)
    }

    /// Every use of a key by its name begins here.
    pub(super) fn stored(&self, key: &[u8]) -> Option<(Head, &[u8])> {
        self.last_writes.note_lookup(self.database, key);
        Head::decode(self.tree().get(&Region::Heads.key(self.database, key))?)
    }

    pub(super) fn expire(&mut self, key: &Bytes, head: Head) {
        if self.is_disk_full {
            return;
        }
        self.draft.label(Action::Expired, self.database, key);
        self.remove(key, head);
        self.last_writes.note_write(self.database, key, self.open_part());
        self.expired_keys += 1;
        self.effects.push(Effect::Expired(Key { database: self.database, name: key.clone() }));
        self.notify(Class::Expired, "expired", key);
    }

    /// Undoes all that has happened since `mark`. Keys that have expired stay deleted, because the error may say that they are gone.
    /// For the same reason, misses are still published.
    pub(crate) fn roll_back(&mut self, mark: CommandMark) {
        for effect in self.undo(mark) {
            match effect {
                Effect::Expired(Key { database, name }) => self.in_database(database, |db| {
                    db.expired_keys = db.expired_keys.saturating_sub(1);
                    if let Some((head, _)) = db.stored(&name).filter(|(head, _)| head.has_expired(db.now_ms)) {
                        db.expire(&name, head);
                    }
                }),
                Effect::FieldsExpired(Key { database, name }, count) => self.in_database(database, |db| {
                    db.expired_fields = db.expired_fields.saturating_sub(count);
                    if let Some((head, _)) = db.stored(&name) {
                        db.expire_fields_at_lookup(&name, head);
                    }
                }),
                Effect::Missed(Key { database, name }) => self.in_database(database, |db| db.note_miss(&name)),
                Effect::Changed(_)
                | Effect::Flushed(_)
                | Effect::Woken(_)
                | Effect::Cached { .. }
                | Effect::CachesOutdated
                | Effect::Published { .. } => {}
            }
        }
    }

    /// Changes the deadline of a key that has this head.
    pub(crate) fn set_deadline(&mut self, key: &Bytes, head: Head, deadline_ms: Option<i64>) {
        let string = self.content_of_head(key);
        self.store_again(key, Some(head), Head { deadline_ms, ..head }, &string);
    }

    fn content_of_head(&self, key: &[u8]) -> Vec<u8> {
        self.stored(key).map(|(_, string)| string.to_vec()).unwrap_or_default()
    }

    /// Stores a head in place of `old`, and keeps the order of deadlines up to date.
    pub(super) fn store(&mut self, key: &Bytes, old: Option<Head>, head: Head, string: &[u8]) {
        let old_deadline_ms = old.and_then(|old| old.deadline_ms);
        if old_deadline_ms != head.deadline_ms {
            self.remove_deadline(key, old_deadline_ms);
            if let Some(deadline_ms) = head.deadline_ms {
                self.draft.put(&deadline_key(self.database, deadline_ms, key), &[]);
                self.note_deadline(deadline_ms);
            }
        }
        self.draft.put(&Region::Heads.key(self.database, key), &head.encode(string));
        self.touch(key);
        if old.is_none() {
            self.notify(Class::New, "new", key);
            if head.kind == Kind::Stream {
                self.wake(key);
            }
        }
    }

    /// Deletes a key of any type. Returns whether it existed.
    pub(crate) fn delete_key(&mut self, key: &Bytes) -> Result<bool> {
        let Some(head) = self.head(key)? else { return Ok(false) };
        self.remove(key, head);
        self.touch(key);
        Ok(true)
    }

    pub(super) fn remove(&mut self, key: &Bytes, head: Head) {
        self.remove_elements(head);
        self.remove_head(key, head);
    }

    /// Deletes all that is stored under the number of a key.
    pub(super) fn remove_elements(&mut self, head: Head) {
        let Some(number) = head.number else { return };
        self.draft.delete_ranks(self.elements(number));

        let of_deadlines = self.deadlines_of(head).and_then(|deadlines| deadlines.ranks(self.tree()));
        for ranks in of_deadlines.into_iter().flatten() {
            self.draft.delete_ranks(ranks);
        }
    }

    fn remove_head(&mut self, key: &Bytes, head: Head) {
        self.remove_deadline(key, head.deadline_ms);
        self.draft.delete(&Region::Heads.key(self.database, key));
    }

    fn remove_deadline(&mut self, key: &[u8], deadline_ms: Option<i64>) {
        if let Some(deadline_ms) = deadline_ms {
            self.draft.delete(&deadline_key(self.database, deadline_ms, key));
        }
    }

    /// The ranks of a collection's elements in the map.
    pub(super) fn elements(&self, number: Number) -> Range<usize> {
        let wanted = (self.draft.shape(), self.database, number);
        let start = |number: Number| self.tree().rank(&number.key(self.database, &[]));
        let known = self.last_elements.take().filter(|(of, _)| *of == wanted);
        let ranks = known.map_or_else(|| start(number)..start(Number(number.0 + 1)), |(_, ranks)| ranks);

        self.last_elements.replace(Some((wanted, ranks.clone())));
        ranks
    }

    /// Gives the key that has this head another name, in place of whatever that has.
    pub(crate) fn rename(&mut self, from: &Bytes, head: Head, to: &Bytes) -> Result<()> {
        self.delete_key(to)?;
        let string = self.content_of_head(from);
        self.remove_head(from, head);
        self.touch(from);
        self.store_again(to, None, head, &string);
        if let Some(deadlines) = self.deadlines_of(head) {
            self.schedule(deadlines, to);
        }
        Ok(())
    }

    /// Copies the key that has this head to a database, in place of whatever `to` has there.
    pub(crate) fn copy(&mut self, from: &Bytes, head: Head, database: u8, to: &Bytes) -> Result<()> {
        let (tree, string) = (self.tree().clone(), self.content_of_head(from));
        let source = head.number.map(|number| (number.key(self.database, &[]).len(), self.elements(number)));
        let deadlines = self.deadlines_of(head);
        self.in_database(database, |db| {
            db.delete_key(to)?;
            let (mark, mut number) = (db.mark(), None);
            if let Some((prefix_bytes, ranks)) = source {
                let number = *number.insert(db.next_number());
                for (key, value) in tree.pairs(ranks) {
                    db.draft.put(&number.key(database, key.split_at(prefix_bytes).1), value);
                    db.check_changes(mark)?;
                }
            }
            if let Some((original, copy)) = head.number.zip(number) {
                db.copy_times(original, copy);
            }
            if let Some((original, copy)) = deadlines.zip(db.deadlines_under(number)) {
                db.copy_field_deadlines(&tree, original, copy, to)?;
            }
            db.store_again(to, None, Head { number, ..head }, &string);
            Ok(())
        })
    }

    /// Runs `work` with another database selected.
    pub(crate) fn in_database<T>(&mut self, database: u8, work: impl FnOnce(&mut Self) -> T) -> T {
        let selected = std::mem::replace(&mut self.database, database);
        let result = work(self);
        self.database = selected;
        result
    }

    /// The size of a key that has this head, estimated from some of its elements.
    pub(crate) fn size_bytes(&self, key: &[u8], head: Head, samples: usize) -> usize {
        /// The slot of a pair, and its share of a node.
        const PAIR_BYTES: usize = 16;
        let own = key.len() + self.stored(key).map_or(0, |(_, string)| string.len()) + PAIR_BYTES;
        let ranks = head.number.map_or(0..0, |number| self.elements(number));
        let sampled = ranks.clone().step_by(ranks.len().div_ceil(samples).max(1));
        let pairs = sampled.clone().flat_map(|rank| self.tree().pairs(rank..rank + 1));
        let size_bytes: usize = pairs.map(|(key, value)| key.len() + value.len() + PAIR_BYTES).sum();
        let of_deadlines = self.deadlines_of(head).map_or(0, |deadlines| deadlines.size_bytes(self.tree()) as usize);
        own + of_deadlines + size_bytes / sampled.len().max(1) * ranks.len()
    }
}
