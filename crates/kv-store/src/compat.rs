//! Names of earlier releases, for the programs that use them.
#![allow(missing_docs, reason = "each is described under its name of today")]

use crate::{ClusterCommand, KvStore, Policy, Stamp};

impl KvStore {
    #[deprecated(note = "renamed to `due_maintenance`")]
    #[must_use]
    pub fn upkeep(&self, now: Stamp, policy: &Policy) -> Option<ClusterCommand> {
        self.due_maintenance(now, policy)
    }
}
