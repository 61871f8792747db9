//! What watches must know of some revisions, beside their keys: that one has ended a lease, and in which order it wrote.

use std::collections::VecDeque;
use std::ops::Range;

use super::Store;
use super::undo_log::give_back_room;
use crate::model::{EventOrder, LeaseEnd, Revision, Roster};

/// A note for some revisions, in their order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Notes<T>(pub(crate) VecDeque<(Revision, T)>);

/// How the revisions that deleted the keys of a lease came about.
pub(crate) type LeaseEnds = Notes<LeaseEnd>;

/// Who remembers the order in which a revision wrote its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeptBy {
    /// Only the process that has applied it, because some member cannot read it from a snapshot.
    Process,
    /// Every replica.
    Snapshots,
}

/// What only a store that uses later features has. It decides the version of a snapshot.
pub(crate) struct Extras {
    pub(crate) lease_ends: Option<LeaseEnds>,
    pub(crate) has_had_long_keys: bool,
    pub(crate) has_imported: bool,
    pub(crate) roster: Roster,
}

impl<T> Default for Notes<T> {
    fn default() -> Self {
        Self(VecDeque::new())
    }
}

impl<T: Clone> Notes<T> {
    pub(super) fn at(&self, revision: Revision) -> Option<&T> {
        self.0.get(self.0.binary_search_by_key(&revision, |(at, _)| *at).ok()?).map(|(_, note)| note)
    }

    /// Those from `oldest` on.
    fn since(&self, oldest: Revision) -> Self {
        Self(self.0.range(self.0.partition_point(|(at, _)| *at < oldest)..).cloned().collect())
    }

    /// Removes those before `first`.
    pub(super) fn sweep(&mut self, first: Revision) {
        while self.0.pop_front_if(|(at, _)| *at < first).is_some() {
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

    /// Whether a write of [`crate::ops`] was ever applied.
    pub(crate) const fn has_ops(&self) -> bool {
        self.lease_ends.is_some()
    }

    /// Those of the revisions that are not compacted; `None` before the first write of [`crate::ops`].
    pub(crate) fn lease_ends(&self) -> Option<LeaseEnds> {
        self.lease_ends.as_ref().map(|ends| ends.since(self.oldest))
    }

    pub(crate) fn order_written(&self, revision: Revision) -> EventOrder {
        self.orders.at(revision).cloned().unwrap_or_default()
    }

    /// The orders that a snapshot has, from revision `from` on.
    pub(crate) fn replicated_orders(&self, from: Revision) -> impl Iterator<Item = (Revision, &[Range<u32>])> {
        let first = self.orders.0.partition_point(|(at, _)| *at < from || *at <= self.last_unreplicated_order);
        self.orders.0.range(first..).map(|(at, order)| (*at, order.0.as_deref().unwrap_or_default()))
    }

    /// Adds the orders of a snapshot.
    pub(crate) fn restore_orders(&mut self, orders: Notes<EventOrder>) {
        self.orders = orders;
    }

    /// Whether a key was ever longer than [`crate::MAX_KEY_BYTES`].
    pub(crate) const fn has_had_long_keys(&self) -> bool {
        self.has_had_long_keys
    }

    /// Whether keys or leases of another store were ever imported.
    pub(crate) const fn has_imported(&self) -> bool {
        self.has_imported
    }

    pub(crate) const fn note_import(&mut self) {
        self.has_imported = true;
    }

    pub(crate) fn extras(&self) -> Extras {
        let Self { has_had_long_keys, has_imported, .. } = *self;
        Extras { lease_ends: self.lease_ends(), has_had_long_keys, has_imported, roster: self.roster.clone() }
    }

    /// The same store with those of a snapshot.
    pub(crate) fn with_extras(self, Extras { lease_ends, has_had_long_keys, has_imported, roster }: Extras) -> Self {
        Self { lease_ends, has_had_long_keys, has_imported, roster, ..self }
    }

    /// The latest revision has deleted the keys of leases.
    pub(crate) fn note_lease_end(&mut self, end: LeaseEnd) {
        self.lease_ends.iter_mut().for_each(|ends| ends.0.push_back((self.revision, end)));
    }

    /// The latest revision has written its keys in this order.
    pub(crate) fn note_order(&mut self, runs: Vec<Range<u32>>, kept_by: KeptBy) {
        if kept_by == KeptBy::Process {
            self.last_unreplicated_order = self.revision;
        }
        self.orders.0.push_back((self.revision, EventOrder(Some(runs.into()))));
    }
}
