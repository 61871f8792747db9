//! The deadlines of the fields of one hash in the backup. They are in the order of the fields, so both are read side by side.

use bytes::Bytes;
use redis_state::field_deadlines::split_deadline;

use super::spool::Records;
use crate::commands::movers::redis_client::fields::Field;
use crate::error::CommandError;

#[derive(Clone)]
pub(super) struct FieldDeadlines<'a> {
    /// Each field that expires, and its deadline.
    pub(super) records: Records<'a, 2>,
    pub(super) now_ms: i64,
    /// With `--ttl`, what replaces a deadline that has passed.
    pub(super) renewed_ms: Option<i64>,
}

impl FieldDeadlines<'_> {
    /// Gives the next fields their deadlines, and leaves out those that have expired.
    pub(super) fn join(&mut self, pairs: Vec<[Bytes; 2]>) -> Result<Vec<Field>, CommandError> {
        let mut fields = Vec::new();
        for [name, value] in pairs {
            let deadline_ms = self.take(&name)?;
            if deadline_ms.is_none_or(|deadline_ms| deadline_ms > self.now_ms) {
                fields.push(Field { name, value, deadline_ms });
            } else if self.renewed_ms.is_some() {
                fields.push(Field { name, value, deadline_ms: self.renewed_ms });
            }
        }
        Ok(fields)
    }

    /// Passes over the deadlines of earlier fields, which an undo file may have left out.
    fn take(&mut self, name: &Bytes) -> Result<Option<i64>, CommandError> {
        while let Some([field, deadline]) = self.records.next_if(|[field, _]| field <= name)? {
            if field == name {
                return Ok(split_deadline(&deadline).map(|(deadline_ms, _)| deadline_ms));
            }
        }
        Ok(None)
    }

    pub(super) fn bookmark(&self) -> Self {
        Self { records: self.records.bookmark(), ..*self }
    }
}

#[cfg(test)]
mod tests {
    use super::super::spool::Spool;
    use super::*;

    #[test]
    fn an_expired_field_is_left_out_or_renewed() {
        let mut spool = Spool::new().unwrap();
        for (field, deadline_ms) in [(b"a", 99_i64), (b"b", 5), (b"d", 20)] {
            spool.push([field, &deadline_ms.to_be_bytes()]);
        }
        let spool = spool.finish().unwrap();

        let deadlines = |renewed_ms| {
            let pairs = ["b", "c", "d"].map(|name| [name.into(), Bytes::new()]);
            let fields = FieldDeadlines { records: spool.all(), now_ms: 10, renewed_ms }.join(pairs.into()).unwrap();
            Vec::from_iter(fields.iter().map(|field| field.deadline_ms))
        };
        assert_eq!(deadlines(None), [None, Some(20)]);
        assert_eq!(deadlines(Some(70)), [Some(70), None, Some(20)]);
    }
}
