//! The deadlines of hash fields: reading and changing them, and keeping them with their hash. `field_expiry` acts on them.

use bytes::Bytes;
use redis_state::Tree;
use redis_state::field_deadlines::{FieldDeadlines, Index};
use redis_state::names::Action;

use super::core::{Collection, Db};
use super::layout::{Head, Kind, Number};
use crate::error::Result;

impl Db {
    /// `None` spares the search for them while no hash has any.
    pub(super) fn deadlines_under(&self, number: Option<Number>) -> Option<FieldDeadlines> {
        self.may_have_field_deadlines.then_some(FieldDeadlines { database: self.database, number: number? })
    }

    pub(super) fn deadlines_of(&self, head: Head) -> Option<FieldDeadlines> {
        self.deadlines_under(head.number.filter(|_| head.kind == Kind::Hash))
    }

    /// The number of hashes in which a field has a deadline.
    pub(crate) fn expiring_hash_count(&self) -> usize {
        self.ranks_of(Index::Schedule.of(self.database)).len()
    }

    pub(crate) fn has_field_deadlines(&self, hash: &Collection) -> bool {
        self.deadlines_under(hash.number).is_some_and(|deadlines| deadlines.earliest_ms(self.tree()).is_some())
    }

    pub(crate) fn field_deadline_ms(&self, hash: &Collection, field: &[u8]) -> Option<i64> {
        self.deadlines_under(hash.number)?.of_field(self.tree(), field)
    }

    /// Gives these fields one deadline. They must exist.
    pub(crate) fn set_field_deadlines<'a>(
        &mut self,
        hash: &Collection,
        fields: impl IntoIterator<Item = &'a Bytes>,
        deadline_ms: i64,
    ) {
        self.may_have_field_deadlines = true;
        let Some(deadlines) = self.deadlines_under(hash.number) else { return };

        self.rescheduling(deadlines, &hash.key, |db| {
            for field in fields {
                db.note_changed_deadline(hash);
                db.delete_field_deadline(deadlines, field);
                db.put_field_deadline(deadlines, field, deadline_ms);
            }
        });
    }

    /// Removes the deadlines of those fields that have one.
    pub(crate) fn persist_fields<'a>(&mut self, hash: &Collection, fields: impl IntoIterator<Item = &'a Bytes>) {
        let Some(deadlines) = self.deadlines_under(hash.number).filter(|_| self.has_field_deadlines(hash)) else {
            return;
        };

        self.rescheduling(deadlines, &hash.key, |db| {
            for field in fields {
                if db.delete_field_deadline(deadlines, field) {
                    db.note_changed_deadline(hash);
                }
            }
        });
    }

    /// Deletes fields with their deadlines. Returns how many there were.
    pub(crate) fn delete_fields<'a>(
        &mut self,
        hash: &Collection,
        fields: impl Iterator<Item = &'a Bytes> + Clone,
    ) -> usize {
        self.persist_fields(hash, fields.clone());
        fields.filter(|field| self.delete(hash, field)).count()
    }

    fn note_changed_deadline(&mut self, hash: &Collection) {
        self.touch(&hash.key);
        self.draft.label(Action::Changed, self.database, &hash.key);
    }

    fn put_field_deadline(&mut self, deadlines: FieldDeadlines, field: &[u8], deadline_ms: i64) {
        self.draft.put(&deadlines.key_by_field(field), &deadline_ms.to_be_bytes());
        self.draft.put(&deadlines.key_by_deadline(deadline_ms, field), &[]);
    }

    /// Returns whether there was one.
    pub(super) fn delete_field_deadline(&mut self, deadlines: FieldDeadlines, field: &[u8]) -> bool {
        let Some(deadline_ms) = deadlines.of_field(self.tree(), field) else { return false };
        self.draft.delete(&deadlines.key_by_field(field));
        self.draft.delete(&deadlines.key_by_deadline(deadline_ms, field));
        true
    }

    /// Changes deadlines, and then moves the hash in the schedule. That happens once for all fields, since it writes the name.
    pub(super) fn rescheduling(&mut self, deadlines: FieldDeadlines, name: &[u8], change: impl FnOnce(&mut Self)) {
        let before_ms = deadlines.earliest_ms(self.tree());
        change(self);
        if deadlines.earliest_ms(self.tree()) == before_ms {
            return;
        }

        if let Some(before_ms) = before_ms {
            self.draft.delete(&deadlines.key_in_schedule(before_ms));
        }
        self.schedule(deadlines, name);
    }

    /// Enters a hash into the schedule under this name, if it has deadlines.
    pub(super) fn schedule(&mut self, deadlines: FieldDeadlines, name: &[u8]) {
        if let Some(earliest_ms) = deadlines.earliest_ms(self.tree()) {
            self.draft.put(&deadlines.key_in_schedule(earliest_ms), name);
            self.note_deadline(earliest_ms);
        }
    }

    /// Gives the copy of a hash the deadlines that its original has in `tree`.
    pub(super) fn copy_field_deadlines(
        &mut self,
        tree: &Tree,
        original: FieldDeadlines,
        copy: FieldDeadlines,
        name: &[u8],
    ) -> Result<()> {
        let mark = self.mark();
        for (deadline_ms, field) in original.in_order(tree) {
            self.put_field_deadline(copy, field, deadline_ms);
            self.check_changes(mark)?;
        }

        self.schedule(copy, name);
        Ok(())
    }
}
