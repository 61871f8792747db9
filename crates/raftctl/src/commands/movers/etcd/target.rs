//! The writes of an import: as few as the cluster's limits allow.
//!
//! A cluster below feature level 4, or a user other than root, cannot keep etcd's metadata. Then keys are written as any client
//! would, and those with a lease are left out.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

use bytes::Bytes;
use etcd_api::KeyValue;
use kv_client::{Client, Consistency, ErrorKind, Get, Keys, LeaseId, Op, Put, Revision, Txn};
use kv_store::protocol::{Import, ImportedLease, ImportedValue};

use super::error::ImportError;
use super::tally::SharedTally;
use crate::commands::movers::overload::outlast;
use crate::commands::movers::preflight::{self, Approval};
use crate::words::printable;

/// A write or a deletion in a revision of etcd.
#[derive(Debug)]
pub(super) struct Change {
    revision: i64,
    key: Bytes,
    value: Option<ImportedValue>,
}

pub(super) fn lease_id(id: i64) -> Option<LeaseId> {
    NonZeroU64::new(id.cast_unsigned()).map(LeaseId)
}

fn imported(item: &KeyValue) -> ImportedValue {
    ImportedValue {
        bytes: item.value.clone(),
        create_revision: Revision(item.create_revision.cast_unsigned()),
        mod_revision: Revision(item.mod_revision.cast_unsigned()),
        version: item.version.cast_unsigned(),
        lease: lease_id(item.lease),
    }
}

impl Change {
    /// Fails if no cluster can store the item, before a part of its revision is applied.
    pub(super) fn set(revision: i64, item: &KeyValue) -> Result<Self, ImportError> {
        let change = Self { revision, key: item.key.clone(), value: Some(imported(item)) };
        change.op().validate().map_err(|refusal| change.too_large(&refusal))?;
        Ok(change)
    }

    /// `None` if the key is too long to exist here.
    pub(super) fn delete(revision: i64, item: &KeyValue) -> Option<Self> {
        Some(Self { revision, key: item.key.clone(), value: None }).filter(|change| change.op().validate().is_ok())
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.key.len() + self.value.as_ref().map_or(0, |value| value.bytes.len())
    }

    fn op(&self) -> Op {
        match &self.value {
            Some(value) => Op::Put(Put::new(self.key.clone(), value.bytes.clone())),
            None => Op::Delete(Keys::Key(self.key.clone())),
        }
    }

    fn too_large(&self, reason: &impl ToString) -> ImportError {
        ImportError::TooLarge { key: printable(&self.key), reason: reason.to_string() }
    }
}

pub(super) struct Target<'a> {
    pub(super) client: &'a Client,
    tally: &'a SharedTally,
    is_exact: bool,
}

impl<'a> Target<'a> {
    pub(super) const fn new(client: &'a Client, tally: &'a SharedTally) -> Self {
        Self { client, tally, is_exact: false }
    }

    /// Whether revisions, versions and leases are copied.
    pub(super) const fn is_exact(&self) -> bool {
        self.is_exact
    }

    /// Whether this key is copied.
    pub(super) const fn takes(&self, item: &KeyValue) -> bool {
        self.is_exact || item.lease == 0
    }

    /// Moves the store above this revision of etcd, if the cluster and the user's rights allow that. That discards
    /// its history.
    pub(super) async fn continue_above(&mut self, revision: i64, _: &Approval) -> Result<(), ImportError> {
        match outlast(|| self.client.import(above(revision))).await {
            Ok(reached) => {
                self.tally.change(|tally| (tally.imported.revision, tally.imported.is_exact) = (reached.0, true))
            }
            // Servers that do not know the request, or not yet its feature level, call it invalid or not ready.
            Err(error) if error.is_denied() || matches!(error.kind(), ErrorKind::Invalid | ErrorKind::Server) => {}
            Err(error) => return Err(error.into()),
        }
        self.is_exact = self.tally.read().imported.is_exact;
        Ok(())
    }

    pub(super) async fn set_leases(&self, leases: BTreeMap<LeaseId, ImportedLease>) -> Result<(), ImportError> {
        outlast(|| self.client.import(Import { leases: leases.clone(), ..Import::default() })).await?;
        Ok(())
    }

    pub(super) async fn has_any(&self, keys: &Keys) -> Result<bool, ImportError> {
        let first = Get { keys: keys.clone(), limit: 1, keys_only: true, count: false };
        let mut range = self.client.range(first, None, Consistency::Linearizable).await?;
        while range.next().await?.is_some() {}
        self.tally.change(|tally| tally.imported.revision = range.revision().0);
        Ok(range.count() > 0)
    }

    /// Checks that `keys` have the values of `expected`, which are in order.
    pub(super) async fn compare(
        &self,
        keys: Keys,
        expected: Vec<&KeyValue>,
        allows_others: bool,
    ) -> Result<(), ImportError> {
        let differs = |key: &[u8], how: &str| Err(ImportError::Differs(format!("the key {} {how}", printable(key))));
        let mut expected = expected.into_iter().peekable();
        let all = Get { keys, limit: u64::MAX, keys_only: false, count: false };
        let mut range = self.client.range(all, None, Consistency::Linearizable).await?;
        while let Some(page) = range.next().await? {
            for found in page {
                match expected.next_if(|item| item.key <= found.key) {
                    Some(item) if item.key < found.key => return differs(&item.key, "is missing here"),
                    Some(item) if item.value != found.value => return differs(&item.key, "has another value here"),
                    Some(item) if self.is_exact && !has_metadata(&found, &imported(item)) => {
                        return differs(&item.key, "has other revisions or another lease here");
                    }
                    None if !allows_others => return differs(&found.key, "is only here"),
                    Some(_) | None => {}
                }
            }
        }
        expected.next().map_or(Ok(()), |item| differs(&item.key, "is missing here"))
    }

    pub(super) async fn delete(&self, prefix: &Bytes, approval: &Approval) -> Result<(), ImportError> {
        self.tally.change(|tally| tally.has_written = true);
        let deleted = preflight::delete(self.client, prefix, approval).await?;
        self.tally.change(|tally| {
            tally.imported.deleted = deleted.result;
            tally.imported.revision = deleted.revision.0;
        });
        Ok(())
    }

    /// Applies changes in order, and returns how many of their revisions it had to split.
    ///
    /// A transaction that is too large is halved, as only the servers know their configured limits.
    pub(super) async fn apply(&self, changes: &[Change]) -> Result<u64, ImportError> {
        let (mut left, mut split) = (vec![changes], BTreeSet::new());
        while let Some(batch) = left.pop() {
            let Some(first) = batch.first() else { continue };
            self.tally.change(|tally| tally.has_written = true);
            match outlast(|| self.write(batch)).await {
                Ok(revision) => self.tally.change(|tally| tally.imported.revision = revision.0),
                Err(error) if error.kind() != ErrorKind::TooLarge => return Err(error.into()),
                Err(error) if batch.len() == 1 => return Err(first.too_large(&error)),
                Err(_) => {
                    let (earlier, later) = batch.split_at(middle_boundary(batch).unwrap_or_else(|| {
                        split.insert(first.revision);
                        batch.len() / 2
                    }));
                    left.extend([later, earlier]);
                }
            }
        }
        Ok(split.len() as u64)
    }

    async fn write(&self, batch: &[Change]) -> Result<Revision, kv_client::Error> {
        if !self.is_exact {
            let txn = Txn { then: batch.iter().map(Change::op).collect(), ..Txn::default() };
            return Ok(self.client.execute(Op::Txn(txn)).await?.revision);
        }
        let keys = batch.iter().map(|change| (change.key.clone(), change.value.clone())).collect();
        self.client.import(Import { keys, ..above(batch.last().map_or(0, |last| last.revision)) }).await
    }
}

fn above(revision: i64) -> Import {
    Import { source_revision: Revision(revision.cast_unsigned()), ..Import::default() }
}

fn has_metadata(found: &kv_client::KeyValue, expected: &ImportedValue) -> bool {
    (found.create_revision, found.mod_revision, found.version, found.lease)
        == (expected.create_revision, expected.mod_revision, expected.version, expected.lease)
}

/// The place between two revisions that is nearest to the middle.
fn middle_boundary(batch: &[Change]) -> Option<usize> {
    let neighbours = batch.iter().zip(batch.iter().enumerate().skip(1));
    let boundaries = neighbours.filter(|(before, (_, after))| before.revision != after.revision);
    boundaries.map(|(_, (place, _))| place).min_by_key(|place| place.abs_diff(batch.len() / 2))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_is_split_between_revisions() {
        let boundary = |revisions: &[i64]| {
            let change = |revision: &i64| Change { revision: *revision, key: "k".into(), value: None };
            middle_boundary(&revisions.iter().map(change).collect::<Vec<_>>())
        };
        assert_eq!(boundary(&[1, 2, 3, 4]), Some(2));
        assert_eq!(boundary(&[1, 1, 1, 1, 1, 2]), Some(5));
        assert_eq!(boundary(&[7, 7, 7]), None);
    }
}
