//! Events: what a revision did to a key, for watches.

use bytes::Bytes;

use super::history::{Change, KeyHistory};
use super::{Store, key_value, share};
use crate::model::{KeyChange, LeaseEnd, Revision};

/// A change of one key by one revision, read from the store on demand.
#[derive(Clone, Copy, Debug)]
pub struct Event<'a> {
    key: &'a [u8],
    revision: Revision,
    history: KeyHistory<'a>,
    is_last: bool,
    lease_end: Option<LeaseEnd>,
}

impl<'a> Event<'a> {
    /// The key.
    pub const fn key(&self) -> &'a [u8] {
        self.key
    }

    /// The revision.
    pub const fn revision(&self) -> Revision {
        self.revision
    }

    /// Whether it is the last one of its revision.
    pub const fn is_last(&self) -> bool {
        self.is_last
    }

    /// The value of the key since then; `None` if it was deleted. Not copied.
    ///
    /// # Panics
    /// If the revision did not change the key, which is impossible for the events of [`crate::KvStore::events`].
    pub fn value(&self) -> Option<Bytes> {
        match self.history.change_at(self.revision).expect("an event is about a change") {
            Change::Written(present) => Some(share(&present.value.bytes)),
            Change::Removed => None,
        }
    }

    /// The value before, if the key existed.
    pub fn previous(&self) -> Option<Bytes> {
        self.history.at(self.revision.previous()).map(|present| share(&present.value.bytes))
    }

    /// All about it, as the last change of its revision. What the key was before is included if `previous`.
    pub fn to_change(&self, previous: bool) -> KeyChange {
        let at = |revision| self.history.at(revision).map(|present| key_value(self.key, &present, false));
        let current = at(self.revision);
        KeyChange {
            key: current.as_ref().map_or_else(|| Bytes::copy_from_slice(self.key), |current| current.key.clone()),
            revision: self.revision,
            current,
            previous: if previous { at(self.revision.previous()) } else { None },
            lease_end: self.lease_end,
            last: true,
        }
    }
}

impl Store {
    /// The events of `revision`, in key order.
    pub(crate) fn events(&self, revision: Revision) -> impl ExactSizeIterator<Item = Event<'_>> {
        let changed = self.changed(revision);
        let (count, lease_end) = (changed.len(), self.lease_end_at(revision));
        changed.enumerate().map(move |(place, (key, history))| {
            let is_last = place + 1 == count;
            Event { key: key.bytes(), revision, history, is_last, lease_end }
        })
    }
}
