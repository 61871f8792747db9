//! Reading the keys from a snapshot without building a store, to write it in another format.

use std::collections::BTreeMap;

use super::SnapshotError;
use super::checked_keys::CheckedKeys;
use super::restore::RestoringStore;
use crate::auth::Auth;
use crate::model::{ImportedLease, KeyChange, LeaseId, Limits, Revision, Stamp};

/// Reads a snapshot as [`SnapshotCheck`](super::SnapshotCheck) does, and hands out its keys.
pub struct SnapshotReader(RestoringStore);

/// What a snapshot has besides its keys.
#[derive(Debug)]
pub struct SnapshotRest {
    /// The store's revision.
    pub revision: Revision,
    /// Its leases.
    pub leases: BTreeMap<LeaseId, ImportedLease>,
    /// Its users and roles.
    pub auth: Auth,
}

impl SnapshotReader {
    /// Expects a snapshot taken under these limits.
    pub fn new(limits: Limits) -> Self {
        Self::at(limits, None)
    }

    /// With `past`, it hands out the keys of that revision instead. They are right only if the history reaches back to it.
    pub fn at(limits: Limits, past: Option<Revision>) -> Self {
        Self(RestoringStore::checking(limits, CheckedKeys::listing(past)))
    }

    /// Adds the next bytes. Returns the last change of each key that they complete, if the key exists or the latest revision has
    /// deleted it. They can be trusted only once [`Self::finish`] has succeeded.
    ///
    /// # Errors
    /// As [`RestoringStore::push`].
    pub fn push(&mut self, chunk: &[u8]) -> Result<Vec<KeyChange>, SnapshotError> {
        self.push_with_annex(chunk, &mut |_| {})
    }

    /// As [`RestoringStore::push_with_annex`].
    pub fn push_with_annex(
        &mut self,
        chunk: &[u8],
        annex: &mut dyn FnMut(&[u8]),
    ) -> Result<Vec<KeyChange>, SnapshotError> {
        self.0.push_with_annex(chunk, annex)?;
        Ok(self.0.take_listed())
    }

    /// The rest, if the snapshot is complete.
    ///
    /// # Errors
    /// As [`RestoringStore::finish`].
    pub fn finish(self) -> Result<SnapshotRest, SnapshotError> {
        self.finish_with_extent().map(|(rest, ..)| rest)
    }

    /// Also returns the oldest revision in the history, and the cluster time from which the leases count their time left.
    pub fn finish_with_extent(self) -> Result<(SnapshotRest, Revision, Stamp), SnapshotError> {
        let machine = self.0.finish()?;
        let stamp = machine.latest_stamp();
        let revision = machine.revision();
        let oldest = machine.oldest_revision();
        let auth = machine.auth().clone();
        let leases = Vec::from_iter(machine.store().leases().iter().map(|(id, lease)| (id, lease.exported(stamp))));

        // Each key may have a lease, so the map should reuse the machine's memory.
        drop(machine);
        Ok((SnapshotRest { revision, leases: leases.into_iter().collect(), auth }, oldest, stamp))
    }
}
