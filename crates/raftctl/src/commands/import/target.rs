//! The writes of an import: as few transactions as the cluster's limits allow.

use std::collections::BTreeSet;

use bytes::Bytes;
use etcd_api::KeyValue;
use kv_client::{Client, Consistency, ErrorKind, Get, Keys, Op, Put, Txn};

use super::error::ImportError;
use super::tally::SharedTally;
use crate::words::printable;

/// A write or a deletion in a revision of etcd.
#[derive(Debug)]
pub(super) struct Change {
    revision: i64,
    key: Bytes,
    value: Option<Bytes>,
}

impl Change {
    /// Fails if no cluster can store the item, before a part of its revision is applied.
    pub(super) fn set(revision: i64, item: &KeyValue) -> Result<Self, ImportError> {
        let change = Self { revision, key: item.key.clone(), value: Some(item.value.clone()) };
        change.op().validate().map_err(|refusal| change.too_large(&refusal))?;
        Ok(change)
    }

    /// `None` if the key is too long to exist here.
    pub(super) fn delete(revision: i64, item: &KeyValue) -> Option<Self> {
        Some(Self { revision, key: item.key.clone(), value: None }).filter(|change| change.op().validate().is_ok())
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.key.len() + self.value.as_ref().map_or(0, Bytes::len)
    }

    fn op(&self) -> Op {
        match &self.value {
            Some(value) => Op::Put(Put::new(self.key.clone(), value.clone())),
            None => Op::Delete(Keys::Key(self.key.clone())),
        }
    }

    fn too_large(&self, reason: &impl ToString) -> ImportError {
        ImportError::TooLarge { key: printable(&self.key), reason: reason.to_string() }
    }
}

pub(super) struct Target<'a> {
    client: &'a Client,
    tally: &'a SharedTally,
}

impl<'a> Target<'a> {
    pub(super) const fn new(client: &'a Client, tally: &'a SharedTally) -> Self {
        Self { client, tally }
    }

    pub(super) async fn has_any(&self, keys: &Keys) -> Result<bool, ImportError> {
        let first = Get { keys: keys.clone(), limit: 1, keys_only: true, count: false };
        let mut range = self.client.range(first, None, Consistency::Linearizable).await?;
        while range.next().await?.is_some() {}
        self.tally.change(|tally| tally.imported.revision = range.revision().0);
        Ok(range.count() > 0)
    }

    pub(super) async fn delete(&self, keys: Keys) -> Result<(), ImportError> {
        self.tally.change(|tally| tally.has_written = true);
        let deleted = self.client.delete_keys(keys).await?;
        self.tally.change(|tally| tally.imported.revision = deleted.revision.0);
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
            let txn = Txn { then: batch.iter().map(Change::op).collect(), ..Txn::default() };
            match self.client.execute(Op::Txn(txn)).await {
                Ok(done) => self.tally.change(|tally| tally.imported.revision = done.revision.0),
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
