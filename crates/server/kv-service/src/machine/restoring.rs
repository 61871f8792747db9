//! Reading a snapshot of both parts. The store owns the stream and its checksum, and the data of Redis clients is its annex.

use bytes::Bytes;
use kv_store::{KvStore, Limits, RestoringStore, SnapshotCheck, SnapshotError, SnapshotSummary};
use raft_core::LogIndex;
use raft_node::RestoreError;
use redis_state::usage::Summary;
use redis_state::{Restoring, State};

fn refused(error: SnapshotError) -> RestoreError {
    // The file's checksums are valid, so only an impossible state is corruption; another version may be able to read
    // the rest.
    RestoreError { reason: error.to_string(), is_damage: error.is_of_memory() }
}

/// The annex so far, or its first error.
struct Annex(Result<Restoring, redis_state::SnapshotError>);

impl Annex {
    fn push(&mut self, block: &[u8]) {
        if let Ok(Err(error)) = self.0.as_mut().map(|restoring| restoring.push(block)) {
            self.0 = Err(error);
        }
    }

    fn finish(self) -> Result<State, RestoreError> {
        self.0.and_then(Restoring::finish).map_err(|error| {
            let is_damage = matches!(error, redis_state::SnapshotError::Damaged(_));
            RestoreError { reason: error.to_string(), is_damage }
        })
    }
}

pub(super) fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<(KvStore, State), RestoreError> {
    let (mut store, mut annex) = (RestoringStore::new(Limits::default()), Annex(Ok(Restoring::default())));
    for chunk in chunks {
        store.push_with_annex(&chunk, &mut |block| annex.push(block)).map_err(refused)?;
    }
    Ok((store.finish().map_err(refused)?, annex.finish()?))
}

/// Checks a snapshot of a machine without keeping its keys.
pub struct MachineCheck {
    store: SnapshotCheck,
    annex: Annex,
}

impl Default for MachineCheck {
    fn default() -> Self {
        Self { store: SnapshotCheck::new(Limits::default()), annex: Annex(Ok(Restoring::checking())) }
    }
}

impl MachineCheck {
    /// Adds the next bytes, split anywhere.
    pub fn push(&mut self, chunk: &[u8]) -> Result<(), RestoreError> {
        self.store.push_with_annex(chunk, &mut |block| self.annex.push(block)).map_err(refused)
    }

    /// The data of Redis clients so far, if there is any.
    pub fn redis_summary(&self) -> Option<Summary> {
        self.annex.0.as_ref().ok()?.summary()
    }

    /// Returns the state of the store, and the index that it has applied.
    pub fn finish(self) -> Result<(SnapshotSummary, Option<LogIndex>), RestoreError> {
        let applied = self.store.applied_index().map(LogIndex);
        let summary = self.store.finish().map_err(refused)?;
        self.annex.finish().map(|_| (summary, applied))
    }
}
