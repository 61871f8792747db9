//! Which revisions of the history have ended leases, and how: watches tell why a key was deleted.

use std::collections::VecDeque;

use super::Store;
use super::past::give_back_room;
use crate::model::{LeaseEnd, Revision};

/// In the order of their revisions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LeaseEnds(pub(crate) VecDeque<(Revision, LeaseEnd)>);

impl LeaseEnds {
    /// The oldest revision is compacted.
    pub(super) fn forget(&mut self, oldest: Revision) {
        if self.0.pop_front_if(|(revision, _)| *revision == oldest).is_some() {
            give_back_room(&mut self.0);
        }
    }
}

impl Store {
    /// Precedes each write of [`crate::ops`]. Before the first, the state is one that older snapshots can hold.
    pub(crate) fn begin_ops(&mut self) {
        self.lease_ends.get_or_insert_default();
        if self.revision == Revision(0) {
            self.begin_history(Revision(1));
        }
    }

    pub(crate) const fn lease_ends(&self) -> Option<&LeaseEnds> {
        self.lease_ends.as_ref()
    }

    /// The same store with the lease ends of a snapshot.
    pub(crate) fn with_lease_ends(self, lease_ends: Option<LeaseEnds>) -> Self {
        Self { lease_ends, ..self }
    }

    /// The latest revision has deleted the keys of leases.
    pub(crate) fn note_lease_end(&mut self, end: LeaseEnd) {
        self.lease_ends.iter_mut().for_each(|ends| ends.0.push_back((self.revision, end)));
    }

    pub(crate) fn lease_end_at(&self, revision: Revision) -> Option<LeaseEnd> {
        let LeaseEnds(ends) = self.lease_ends.as_ref()?;
        ends.get(ends.binary_search_by_key(&revision, |(at, _)| *at).ok()?).map(|(_, end)| *end)
    }
}
