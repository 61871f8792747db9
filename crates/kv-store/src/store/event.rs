//! Events: what a revision did to a key, for watches.

use std::ops::Range;

use bytes::Bytes;

use super::history::{Change, KeyHistory};
use super::key::Key;
use super::{Store, key_value, share};
use crate::model::{EventOrder, KeyChange, Keys, LeaseEnd, Revision};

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

    /// Whether it is the last one of its revision, among those that were asked for.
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
    /// The keys that `revision` has changed, in order; none if it is swept or not reached.
    pub(crate) fn changed_keys(&self, revision: Revision) -> &[Key] {
        self.changes.keys(revision)
    }

    /// The events of `revision`, in key order; none if it is swept or not reached.
    pub(crate) fn events(&self, revision: Revision) -> impl ExactSizeIterator<Item = Event<'_>> {
        let changed = self.changes.keys(revision);
        changed.iter().enumerate().map(move |(place, key)| self.event(key, revision, place + 1 == changed.len()))
    }

    /// Those about `keys`, in this order, without the first `skipped`. No other key of the revision is visited.
    pub(crate) fn events_of<'a>(
        &'a self,
        revision: Revision,
        keys: &Keys,
        order: &'a EventOrder,
        mut skipped: usize,
    ) -> impl Iterator<Item = Event<'a>> + use<'a> {
        let changed = self.changes.keys(revision);
        let start = changed.partition_point(|key| key.bytes() < keys.start());
        let end = start + changed.split_at(start).1.partition_point(|key| keys.contains(key.bytes()));
        let mut left = (end - start).saturating_sub(skipped);
        let runs = order.0.as_ref().filter(|_| left > 0);
        let matching = move |run: &Range<u32>| start.max(run.start as usize)..end.min(run.end as usize);
        let runs =
            runs.into_iter().flat_map(|runs| runs.iter()).map(matching).chain(runs.is_none().then_some(start..end));
        let rest = runs.flat_map(move |run| {
            let passed = skipped.min(run.len());
            skipped -= passed;
            changed.get(run.start + passed..run.end).unwrap_or_default()
        });
        rest.map(move |key| {
            left -= 1;
            self.event(key, revision, left == 0)
        })
    }

    fn event<'a>(&'a self, key: &'a Key, revision: Revision, is_last: bool) -> Event<'a> {
        let (_, history) = self.history(key.bytes()).expect("a key that was changed has a history");
        let lease_end = self.lease_ends.as_ref().and_then(|ends| ends.at(revision)).copied();
        Event { key: key.bytes(), revision, history, is_last, lease_end }
    }
}
