//! Events: what a revision did to a key, for watches.

use std::ops::Range;

use bytes::Bytes;

use super::history::KeyHistory;
use super::undo_log::UndoLog;
use super::{Store, key_value};
use crate::model::{EventOrder, KeyChange, KeyValue, Keys, LeaseEnd, Revision};

/// A change of one key by one revision, read from the store on demand.
#[derive(Clone, Copy, Debug)]
pub struct Event<'a> {
    revision: Revision,
    history: KeyHistory<'a>,
    is_last: bool,
    lease_end: Option<LeaseEnd>,
}

impl<'a> Event<'a> {
    /// The key.
    pub const fn key(&self) -> &'a [u8] {
        self.history.key()
    }

    /// The revision.
    pub const fn revision(&self) -> Revision {
        self.revision
    }

    /// Whether it is the last one of its revision, among those that were asked for.
    pub const fn is_last(&self) -> bool {
        self.is_last
    }

    /// The value of the key since then; `None` if it was deleted. A large one is not copied.
    pub fn value(&self) -> Option<Bytes> {
        self.history.at(self.revision).map(|present| present.value.bytes.to_bytes())
    }

    /// The value before, if the key existed.
    pub fn previous(&self) -> Option<Bytes> {
        self.history.at(self.revision.previous()).map(|present| present.value.bytes.to_bytes())
    }

    /// All about it, as the last change of its revision. What the key was before is included if `previous`.
    pub fn to_change(&self, previous: bool) -> KeyChange {
        let at = |revision| self.history.at(revision).map(|present| key_value(self.key(), &present, false));
        // Watches resume from this number, so an imported key does not show its own.
        let current = at(self.revision).map(|current| KeyValue { mod_revision: self.revision, ..current });
        KeyChange {
            key: current.as_ref().map_or_else(|| Bytes::copy_from_slice(self.key()), |current| current.key.clone()),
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
    pub(crate) fn changed_keys(&self, revision: Revision) -> impl ExactSizeIterator<Item = &[u8]> {
        let changed = ChangedKeys::of(&self.log, revision);
        (0..changed.len).map(move |place| changed.get(place))
    }

    /// The one at this place among them.
    pub(crate) fn changed_key(&self, revision: Revision, place: usize) -> Option<&[u8]> {
        let changed = ChangedKeys::of(&self.log, revision);
        (place < changed.len).then(|| changed.get(place))
    }

    /// The events of `revision`, in key order; none if it is swept or not reached.
    pub(crate) fn events(&self, revision: Revision) -> impl ExactSizeIterator<Item = Event<'_>> {
        let changed = ChangedKeys::of(&self.log, revision);
        (0..changed.len).map(move |place| self.event(changed.get(place), revision, place + 1 == changed.len))
    }

    /// Those about `keys`, in this order, without the first `skipped`. No other key of the revision is visited.
    pub(crate) fn events_of<'a>(
        &'a self,
        revision: Revision,
        keys: &Keys,
        order: &'a EventOrder,
        mut skipped: usize,
    ) -> impl Iterator<Item = Event<'a>> + use<'a> {
        let changed = ChangedKeys::of(&self.log, revision);
        let start = changed.partition_point(0, |key| key < keys.start());
        let end = changed.partition_point(start, |key| keys.contains(key));
        let mut left = (end - start).saturating_sub(skipped);
        let runs = order.0.as_ref().filter(|_| left > 0);
        let matching = move |run: &Range<u32>| start.max(run.start as usize)..end.min(run.end as usize);
        let runs =
            runs.into_iter().flat_map(|runs| runs.iter()).map(matching).chain(runs.is_none().then_some(start..end));
        let rest = runs.flat_map(move |run| {
            let passed = skipped.min(run.len());
            skipped -= passed;
            run.start + passed..run.end
        });
        rest.map(move |place| {
            left -= 1;
            self.event(changed.get(place), revision, left == 0)
        })
    }

    fn event(&self, key: &[u8], revision: Revision, is_last: bool) -> Event<'_> {
        let history = self.history(key).expect("a key that was changed has a history");
        let lease_end = self.lease_ends.as_ref().and_then(|ends| ends.at(revision)).copied();
        Event { revision, history, is_last, lease_end }
    }
}

/// The keys that one revision has changed, in order.
#[derive(Clone, Copy)]
struct ChangedKeys<'a> {
    log: &'a UndoLog,
    first_position: u64,
    len: usize,
}

impl<'a> ChangedKeys<'a> {
    fn of(log: &'a UndoLog, revision: Revision) -> Self {
        let positions = log.positions(revision);
        Self { log, first_position: positions.start, len: positions.size_hint().0 }
    }

    fn get(self, place: usize) -> &'a [u8] {
        self.log.key(self.first_position + place as u64)
    }

    /// The first place from `start` on whose key is not `is_before`, which holds for a beginning of them.
    fn partition_point(self, mut start: usize, is_before: impl Fn(&[u8]) -> bool) -> usize {
        let mut end = self.len;
        while start < end {
            let middle = start.midpoint(end);
            (start, end) = if is_before(self.get(middle)) { (middle + 1, end) } else { (start, middle) };
        }
        start
    }
}
