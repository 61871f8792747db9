//! The disk that a vote is for.
//!
//! A [`HardState`](raft_core::HardState) identifies a candidate by its node ID only. Two processes may use the same ID,
//! so the disk ID is persisted beside the vote. A node passes it with the write. A program that drives a replica itself
//! records it here, and the storage, perhaps on another thread, reads it when it writes the vote.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use raft_core::{DiskId, Term};

/// The disks that the votes of a server are for, from the latest written term on. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct VotedDisks(Arc<Mutex<BTreeMap<Term, DiskId>>>);

impl VotedDisks {
    /// Records the disk that the vote of `term` is for. A vote written without it is for an unknown disk: after a
    /// restart it counts for no candidate.
    pub fn note(&self, term: Term, disk: DiskId) {
        self.lock().insert(term, disk);
    }

    /// Returns the disk that the vote of `term` is for.
    #[must_use]
    pub fn of(&self, term: Term) -> Option<DiskId> {
        self.lock().get(&term).copied()
    }

    /// The same for a vote that is about to be written. It removes the votes of earlier terms.
    #[doc(hidden)]
    #[must_use]
    pub fn advance_to(&self, term: Term) -> Option<DiskId> {
        self.lock().retain(|noted, _| *noted >= term);
        self.of(term)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Term, DiskId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
