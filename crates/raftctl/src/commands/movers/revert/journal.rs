//! How far a revert has come in the store, so that a repeated command does not bring back what workers have consumed since.
//!
//! Keys are written in ascending order, and each transaction stores its last key in the journal.
//!
//! The journal is a key in the cluster, because a local file could not record whether the last transaction was applied. A
//! transaction applies only if the journal is unchanged, which stops both a delayed attempt and a second operator.

use bytes::Bytes;
use kv_client::{Client, Compare, Consistency, ErrorKind, Keys, Op, Revision, Txn};
use xxhash_rust::xxh3::Xxh3;

use super::steps::JOURNAL_PREFIX;
use crate::commands::movers::batches::{Batches, Checkpoint};
use crate::error::{CommandError, FailureKind};
use crate::output::text::counted;
use crate::words::printable;

/// A journal outlasts a long weekend.
pub(super) const LIFETIME_MS: u64 = 7 * 24 * 3_600_000;

/// The name of the journal of the revert that these facts describe.
pub(super) fn name(facts: &[&[u8]]) -> Bytes {
    let mut hasher = Xxh3::new();
    for fact in facts {
        hasher.update(&(fact.len() as u64).to_le_bytes());
        hasher.update(fact);
    }
    format!("{JOURNAL_PREFIX}{:016x}", hasher.digest()).into()
}

pub(super) fn overtaken() -> CommandError {
    CommandError::new(FailureKind::Conflict, "another client is running the same revert, or has deleted its journal")
}

pub(super) fn resumed_note(count: u64) -> Option<String> {
    (count > 0).then(|| format!("left {} alone that an earlier run has reverted", counted(count, "key")))
}

pub(super) fn found_note(name: &[u8]) -> String {
    format!("this revert has run before, and continues from there; to start over, delete the key {}", printable(name))
}

/// The journal as the plan has found it. It is empty if the user may not keep one, or if none is needed.
#[derive(Clone, Debug, Default)]
pub(super) struct StoreJournal(Option<Checkpoint>);

impl StoreJournal {
    /// `origin` identifies the state that is restored, and `flags` those that decide which keys are written.
    pub(super) async fn read(
        client: &Client,
        origin: &[u8],
        keys: &Keys,
        flags: &[bool],
    ) -> Result<Self, CommandError> {
        let flags = Vec::from_iter(flags.iter().copied().map(u8::from));
        let key = name(&[origin, keys.start(), &keys.end().unwrap_or_default(), &flags]);
        let item = match client.get(key.clone(), Consistency::Linearizable).await {
            Ok(response) => response.item,
            Err(error) if error.is_denied() => return Ok(Self(None)),
            Err(error) => return Err(error.into()),
        };

        let (revision, last_key) = item.map(|item| (item.mod_revision, item.value)).unwrap_or_default();
        Ok(Self(Some(Checkpoint { key, revision, last_key, ttl_ms: LIFETIME_MS })))
    }

    /// Gives up a new journal if the cluster would refuse it. Rights and sizes are checked even for a branch that is not taken.
    pub(super) async fn check_writable(
        &mut self,
        client: &Client,
        longest_key_bytes: usize,
    ) -> Result<(), CommandError> {
        let Some(checkpoint) = self.0.as_ref().filter(|_| self.found().is_none()) else { return Ok(()) };
        let never = [0, 1].map(|revision| Compare::mod_revision_is(checkpoint.key.clone(), Revision(revision)));
        match client
            .execute(Op::Txn(Txn::if_all(never).then([checkpoint.put(vec![0; longest_key_bytes].into())])))
            .await
        {
            Ok(_) => {}
            Err(error) if error.is_denied() || matches!(error.kind(), ErrorKind::NoSpace | ErrorKind::TooLarge) => {
                self.0 = None
            }
            Err(error) => return Err(CommandError { maybe_applied: false, ..error.into() }),
        }
        Ok(())
    }

    pub(super) const fn is_kept(&self) -> bool {
        self.0.is_some()
    }

    /// Its name, if an earlier run has written it.
    pub(super) fn found(&self) -> Option<&Bytes> {
        self.0.as_ref().filter(|checkpoint| !checkpoint.last_key.is_empty()).map(|checkpoint| &checkpoint.key)
    }

    /// Whether an earlier run has passed this key.
    pub(super) fn covers(&self, key: &Bytes) -> bool {
        self.0.as_ref().is_some_and(|checkpoint| *key <= checkpoint.last_key)
    }

    pub(super) fn batches<'a>(&self, client: &'a Client) -> Batches<'a> {
        let mut batches = Batches::new(client);
        batches.checkpoint.clone_from(&self.0);
        batches
    }

    /// A failure is ignored: the revert is complete, an error would invite the user to repeat it, and the journal expires anyway.
    pub(super) async fn delete(&self, client: &Client) {
        if let Some(checkpoint) = &self.0 {
            let _ = client.delete(checkpoint.key.clone()).await;
        }
    }
}
