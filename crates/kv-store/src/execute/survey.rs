//! What a survey returns: the history of some keys, the revision of an earlier time, or the state of leases.

use super::page::Budget;
use crate::compaction::Timeline;
use crate::model::{
    AgedChange, EventOrder, History, HistoryPage, HistoryPlace, KeyChange, Keys, Revision, Stamp, Survey, Surveyed,
};
use crate::store::{NS_PER_MS, Store, key_value};

pub(super) fn survey(store: &Store, timeline: &Timeline, survey: &Survey, now: Stamp, budget: &mut Budget) -> Surveyed {
    match survey {
        Survey::History(wanted) => {
            let age_ms = |revision| {
                let stamp = timeline.time_of(revision, store.revision()).filter(|_| revision >= store.oldest())?;
                Some(now.0.saturating_sub(stamp.0) / NS_PER_MS)
            };
            let mut page = Page { store, wanted, budget, changes: Vec::new() };
            let next = page.fill();
            let changes = page.changes.into_iter().map(|change| AgedChange { age_ms: age_ms(change.revision), change });
            Surveyed::History(HistoryPage { changes: changes.collect(), next, oldest: store.oldest() })
        }
        Survey::RevisionAgo(age_ms) => {
            let then = now.0.checked_sub(age_ms.saturating_mul(NS_PER_MS));
            Surveyed::RevisionAgo(then.and_then(|then| timeline.revision_at(Stamp(then), store.revision())))
        }
        Survey::Leases(ids) => {
            budget.visit(ids.len());
            Surveyed::Leases(ids.iter().map(|id| Some(store.leases().get(*id)?.exported(now))).collect())
        }
    }
}

/// A page of changes that is being filled.
struct Page<'a> {
    store: &'a Store,
    wanted: &'a History,
    budget: &'a mut Budget,
    changes: Vec<KeyChange>,
}

impl Page<'_> {
    /// Adds changes until the page is full. Returns where the next one starts.
    fn fill(&mut self) -> Option<HistoryPlace> {
        let (store, History { keys, start, .. }) = (self.store, self.wanted);
        let mut place = if start.revision > store.revision() { HistoryPlace::at(store.revision()) } else { *start };
        while place.revision > Revision(0) && place.revision >= store.base() {
            // The versions of one key are linked, so the revisions between them are not visited.
            if let Keys::Key(key) = keys {
                place.revision = store.history(key)?.last_change(place.revision)?;
            }
            if place.revision < store.oldest() {
                return self
                    .oldest_value()
                    .and_then(|change| (!self.take(change)).then_some(HistoryPlace::at(store.base())));
            }
            if !self.budget.visit(1) {
                return Some(place);
            }
            for event in store.events_of(place.revision, keys, &EventOrder::default(), place.skipped) {
                if !self.take(event.to_change(false)) {
                    return Some(place);
                }
                place.skipped += 1;
            }
            place = HistoryPlace::at(place.revision.previous());
        }
        None
    }

    /// The value that a single key had when the history begins.
    fn oldest_value(&self) -> Option<KeyChange> {
        let Keys::Key(key) = &self.wanted.keys else { return None };
        let item = key_value(key, &self.store.history(key)?.at(self.store.base())?, false);
        let (key, revision) = (key.clone(), item.mod_revision);
        Some(KeyChange { key, revision, current: Some(item), previous: None, lease_end: None, last: true })
    }

    /// Adds a change if there is room for it.
    fn take(&mut self, change: KeyChange) -> bool {
        let size_bytes = change.key.len() + change.current.as_ref().map_or(0, |item| item.key.len() + item.value.len());
        let has_room = (self.changes.len() as u64) < self.wanted.limit && self.budget.take(1, size_bytes);
        self.changes.extend(has_room.then_some(change));
        has_room
    }
}
