//! The audit records of the request that runs. Like its changes, they can be undone until it ends.

use bytes::Bytes;

use crate::reports::{AuditRecord, Verdict};

#[derive(Debug, Default)]
pub(crate) struct AuditTrail {
    records: Vec<AuditRecord>,
    /// Includes those that were undone.
    size_bytes: usize,
}

impl AuditTrail {
    pub(crate) const fn len(&self) -> usize {
        self.records.len()
    }

    pub(crate) const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    pub(crate) fn push(&mut self, record: AuditRecord) {
        let words = record.keys.iter().chain(&record.targets);
        self.size_bytes += size_of::<AuditRecord>() + record.user.as_ref().map_or(0, String::len);
        self.size_bytes += words.map(|word| size_of::<Bytes>() + word.len()).sum::<usize>();
        self.records.push(record);
    }

    /// Removes the records from `first` on, except those of commands that have succeeded and that no rollback undoes.
    pub(crate) fn undo(&mut self, first: usize, is_lasting: impl Fn(&str) -> bool) {
        let stays = |record: &AuditRecord| record.verdict == Verdict::Ok && is_lasting(record.command);
        self.records.extract_if(first.., |record| !stays(record)).for_each(drop);
    }

    pub(super) fn into_records(self) -> Vec<AuditRecord> {
        self.records
    }
}
