//! Deletes the fields of hashes whose deadlines have passed, or hides them until then.
//!
//! Looking a hash up deletes its expired fields, as it does an expired key. That is impossible on a full disk, and would stall all
//! clients if a million fields had one deadline. In these two cases the fields are *hidden*, and deleted in the background.

use std::ops::Range;

use bytes::Bytes;
use redis_state::field_deadlines::{FieldDeadlines, Index, split_deadline};
use redis_state::names::Action;

use super::core::{Collection, Db};
use super::effects::{Effect, Key};
use super::events::Class;
use super::layout::{Head, Number};

/// A lookup deletes up to so many fields, which takes about a millisecond.
const MAX_FIELDS_PER_LOOKUP: usize = 256;
/// So many bytes of a name count as one more field. That bounds the size of a batch.
const NAME_BYTES_PER_FIELD: usize = 1 << 10;

impl Db {
    /// `None` if the collection certainly has no expired fields.
    fn deadlines_if_due(&self, number: Option<Number>) -> Option<FieldDeadlines> {
        self.deadlines_under(number).filter(|_| self.is_any_deadline_due())
    }

    pub(crate) fn hidden_field_count(&self, hash: &Collection) -> usize {
        self.deadlines_if_due(hash.number).map_or(0, |deadlines| deadlines.count_before(self.tree(), self.now_ms))
    }

    pub(crate) fn is_field_hidden(&self, hash: &Collection, field: &[u8]) -> bool {
        let deadline_ms =
            self.deadlines_if_due(hash.number).and_then(|deadlines| deadlines.of_field(self.tree(), field));
        deadline_ms.is_some_and(|deadline_ms| deadline_ms < self.now_ms)
    }

    /// The value of a field that has not expired.
    pub(crate) fn field(&self, hash: &Collection, field: &[u8]) -> Option<&[u8]> {
        self.get(hash, field).filter(|_| !self.is_field_hidden(hash, field))
    }

    /// Deletes the hidden ones among the fields that a command is about to change.
    pub(crate) fn delete_hidden_fields<'a>(&mut self, hash: &Collection, fields: impl IntoIterator<Item = &'a Bytes>) {
        let hidden = Vec::from_iter(fields.into_iter().filter(|field| self.is_field_hidden(hash, field)));
        if !hidden.is_empty() {
            self.expired_fields += self.delete_fields(hash, hidden.into_iter()) as u64;
            self.notify(Class::Hash, "hexpired", &hash.key);
        }
    }

    /// Deletes the expired fields of a hash that is looked up. Returns its head unless none of its fields is left.
    pub(super) fn expire_fields_at_lookup(&mut self, key: &Bytes, head: Head) -> Option<Head> {
        let Some(deadlines) = self.deadlines_if_due(head.number) else { return Some(head) };
        let due = deadlines.count_before(self.tree(), self.now_ms);
        if due == 0 || due > MAX_FIELDS_PER_LOOKUP || self.is_disk_full {
            return Some(head);
        }

        self.expire_fields(key, head, &mut { MAX_FIELDS_PER_LOOKUP })
    }

    /// Deletes expired fields of the selected database, and takes them from `limit`. Returns the earliest deadline that is left.
    pub(super) fn expire_scheduled_fields(&mut self, limit: &mut usize) -> Option<i64> {
        loop {
            let (earliest_ms, _, name) = self.scheduled_hashes().next()?;
            if earliest_ms >= self.now_ms || *limit == 0 {
                return Some(earliest_ms);
            }

            let name = Bytes::copy_from_slice(name);
            let (head, _) = self.stored(&name)?;
            self.expire_fields(&name, head, limit);
            *limit = limit.saturating_sub(1 + name.len() / NAME_BYTES_PER_FIELD);
        }
    }

    /// Whether any field in the selected database may have such a deadline.
    pub(super) fn may_have_field_deadline_in(&self, range_ms: &Range<i64>) -> bool {
        /// On a full disk, hashes with expired fields pile up, and this is asked many times per second.
        const MAX_SEARCHED_HASHES: usize = 1_000;

        let mut due = self.scheduled_hashes().take_while(|(earliest_ms, ..)| *earliest_ms < range_ms.end);
        let is_found = due.by_ref().take(MAX_SEARCHED_HASHES).any(|(_, deadlines, _)| {
            deadlines.count_before(self.tree(), range_ms.start) < deadlines.count_before(self.tree(), range_ms.end)
        });
        is_found || due.next().is_some()
    }

    /// The earliest deadline of each hash, in order, with all its deadlines and its name.
    fn scheduled_hashes(&self) -> impl Iterator<Item = (i64, FieldDeadlines, &[u8])> {
        self.tree().pairs(self.ranks_of(Index::Schedule.of(self.database))).filter_map(|(key, name)| {
            let (earliest_ms, number) = split_deadline(key.get(1..)?)?;
            Some((earliest_ms, self.deadlines_under(Number::decode(number))?, name))
        })
    }

    /// This is no write of the user, who may only be allowed to read. Returns the head unless the hash is empty now.
    fn expire_fields(&mut self, key: &Bytes, head: Head, limit: &mut usize) -> Option<Head> {
        let Some(deadlines) = self.deadlines_of(head) else { return Some(head) };
        let fields = self.due_fields(deadlines, limit);
        let is_emptied = fields.len() == self.elements(deadlines.number).len();

        if is_emptied {
            self.draft.label(Action::Expired, self.database, key);
            self.remove(key, head);
        } else {
            self.draft.label(Action::Changed, self.database, key);
            self.rescheduling(deadlines, key, |db| {
                for field in &fields {
                    db.delete_field_deadline(deadlines, field);
                    db.draft.delete(&deadlines.number.key(db.database, field));
                }
            });
        }

        let count = fields.len() as u64;
        self.expired_fields += count;
        self.last_writes.note_write(self.database, key, self.open_part());
        self.effects.push(Effect::FieldsExpired(Key { database: self.database, name: key.clone() }, count));

        self.notify(Class::Hash, "hexpired", key);
        if is_emptied {
            self.notify(Class::Generic, "del", key);
        }
        (!is_emptied).then_some(head)
    }

    /// As in Redis, the fields that are in their last millisecond go with those that have expired.
    fn due_fields(&self, deadlines: FieldDeadlines, limit: &mut usize) -> Vec<Vec<u8>> {
        let mut fields = Vec::new();
        for (deadline_ms, field) in deadlines.in_order(self.tree()) {
            if deadline_ms > self.now_ms || *limit == 0 {
                break;
            }
            fields.push(field.to_vec());
            *limit = limit.saturating_sub(1 + field.len() / NAME_BYTES_PER_FIELD);
        }
        fields
    }
}
