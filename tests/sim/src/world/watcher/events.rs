//! What a watch delivers is compared with the reference, event by event: ordered, each once, none missing, whole revisions, the values
//! before and after. The order in which a revision was written comes from the model of the table.
//! Below feature level 6 snapshots do not keep that order, so a server that has a revision from one may deliver all of it in key order.

use bytes::Bytes;
use kv_store::api::{RequestError, RequestErrorKind, WatchEvent, WatchTarget};
use kv_store::ops::KeyChange;
use kv_store::{Event as StoreEvent, Query, Revision};

use super::{Link, Order, Position, Target, Watcher};
use crate::checkers::ledger::Ledger;
use crate::checkers::{pins, rights};
use crate::coverage::Count;
use crate::table;
use crate::world::World;

impl Watcher {
    /// The next event by the reference, if there is one, and the position after it.
    fn expected(&self, ledger: &Ledger, mut next: Position, order: Order) -> (Option<WatchEvent>, Position) {
        let store = ledger.reference();
        while next.revision <= store.revision() {
            let mut matching: Vec<StoreEvent<'_>> =
                store.events(next.revision).filter(|event| matches(&self.target, event.key())).collect();
            if let (Order::Written, Some(written)) = (order, ledger.table.order(next.revision)) {
                matching.sort_by_key(|event| written.iter().position(|key| key == event.key()));
            }
            if let Some(event) = matching.get(next.delivered) {
                let is_last = next.delivered + 1 == matching.len();
                let event = WatchEvent {
                    key: Bytes::copy_from_slice(event.key()),
                    revision: next.revision,
                    value: event.value(),
                    previous: if self.previous { event.previous() } else { None },
                    last: is_last,
                };
                let after = if is_last {
                    Position { revision: next.revision.next(), delivered: 0 }
                } else {
                    Position { delivered: next.delivered + 1, ..next }
                };
                return (Some(event), after);
            }
            next = Position { revision: next.revision.next(), delivered: 0 };
        }
        (None, next)
    }
}

/// Does not use `Keys::contains`, as the servers do.
fn matches(target: &Target, key: &[u8]) -> bool {
    match target {
        Target::Released(WatchTarget::Key(wanted)) => *wanted == key,
        Target::Released(WatchTarget::Prefix(prefix)) => key.starts_with(prefix),
        Target::Range(from, to) => key >= from.as_bytes() && to.is_none_or(|to| key < to.as_bytes()),
        Target::Relayed { from, .. } => key >= from.as_bytes() && table::has(key),
    }
}

impl World {
    /// Checks what a change has beyond an event: the metadata, and the end of a lease.
    pub(super) fn watch_change(&mut self, watcher: usize, link: Link, change: KeyChange) {
        let previous = self.watcher(watcher).previous;
        let event = self.checkers.ledger.reference().events(change.revision).find(|event| event.key() == change.key);
        let expected = event.map(|event| KeyChange { last: change.last, ..event.to_change(previous) });
        if expected.as_ref() != Some(&change) {
            let what = format!("watcher {watcher} receives {change:?} instead of {expected:?}");
            self.require_property("Watches are ordered and complete", Err(what));
        }
        if let Some(previewed) = self.watcher(watcher).preview.pop_front() {
            self.coverage.count(Count::Previewed);
            let is_all = self.watcher(watcher).preview.is_empty();
            if previewed != change || is_all != change.last {
                let what = format!("watcher {watcher} receives {change:?} after the preview {previewed:?}");
                self.require_property("Watches are ordered and complete", Err(what));
            }
        }
        self.coverage.count(Count::OpWatched);
        self.coverage.add(Count::LeaseEndWatched, change.lease_end.is_some().into());
        self.watch_event(watcher, link, &change.into());
    }

    /// The watcher has received everything up to `revision`, and nothing beyond it.
    pub(super) fn progress_is_answered(&mut self, watcher: usize, revision: Revision) {
        self.coverage.count(Count::ProgressAnswered);
        if let Some(next) = self.watcher(watcher).next.filter(|next| next.revision > revision.next()) {
            let what = format!("watcher {watcher} learns that it has nothing beyond {revision}, and is at {next:?}");
            self.require_property("Watches are ordered and complete", Err(what));
        }
        self.watch_progresses(watcher, revision);
    }

    pub(super) fn watch_has_begun(&mut self, watcher: usize, link: Link, revision: Revision) {
        let this = self.watcher(watcher);
        this.link = Some(Link { has_begun: true, ..link });
        if this.next.is_some() {
            self.coverage.count(Count::WatchResumed);
            return;
        }
        this.start_at(revision.next());
        let verdict = if revision < link.floor {
            Err(format!("a watch from now on begins at revision {revision}, though {} was known", link.floor))
        } else {
            Ok(())
        };
        self.require_property("A watch from now on misses nothing", verdict);
    }

    pub(super) fn watch_event(&mut self, watcher: usize, link: Link, event: &WatchEvent) {
        let read = Query::Get { key: event.key.clone() };
        self.require_property(
            rights::PROPERTY,
            self.checkers.ledger.rights.check_read(link.user, &read, event.revision, 0),
        );
        let this = self.watcher(watcher);
        // A watch that is being served has its claim to all that follows.
        this.link.iter_mut().for_each(|link| link.promise.renew(link.store, event.revision));
        let (Some(cursor), Some(next)) = (&mut this.cursor, this.next) else { return };
        if !cursor.advance(event) {
            return;
        }
        let is_restored = event.revision <= self.node(link.node).restored_revision;
        let may_lack_order = is_restored && self.checkers.ledger.table.may_lack_order(event.revision);
        let (this, ledger) = (self.watchers.get_mut(watcher).expect("a watcher of this run"), &self.checkers.ledger);
        if next.delivered == 0 {
            this.orders = match this.target {
                Target::Relayed { .. } if may_lack_order => vec![Order::Written, Order::Keys],
                Target::Relayed { .. } => vec![Order::Written],
                Target::Released(_) | Target::Range(..) => vec![Order::Keys],
            };
        }
        let orders =
            std::mem::take(&mut this.orders).into_iter().map(|order| (order, this.expected(ledger, next, order)));
        let (right, wrong): (Vec<_>, Vec<_>) = orders.partition(|(_, (expected, _))| expected.as_ref() == Some(event));
        let Some(&(_, (_, after))) = right.first() else {
            let what = format!("watcher {watcher} receives {event:?} instead of {wrong:?}");
            return self.require_property("Watches are ordered and complete", Err(what));
        };
        this.orders = right.iter().map(|(order, _)| *order).collect();
        let is_reordered =
            this.orders == [Order::Written] && this.expected(ledger, next, Order::Keys).0.as_ref() != Some(event);
        self.coverage.add(Count::WatchedInOrderWritten, is_reordered.into());
        self.watcher(watcher).next = Some(after);
        self.coverage.count(Count::Watched);
    }

    pub(super) fn watch_progresses(&mut self, watcher: usize, revision: Revision) {
        let this = self.watcher(watcher);
        let (Some(cursor), Some(next)) = (&mut this.cursor, this.next) else { return };
        let is_new = cursor.advance_to(revision);
        let this = self.watchers.get(watcher).expect("a watcher of this run");
        let (missed, _) = this.expected(&self.checkers.ledger, next, Order::Keys);
        if let Some(missed) = missed.filter(|missed| missed.revision <= revision) {
            let what =
                format!("watcher {watcher} learns that it has everything up to {revision}, and lacks {missed:?}");
            self.require_property("Watches are ordered and complete", Err(what));
        } else if is_new {
            self.watcher(watcher).next = Some(Position { revision: revision.next(), delivered: 0 });
        }
    }

    pub(super) fn watch_has_ended(&mut self, watcher: usize, link: Link, error: Option<RequestError>) {
        let forgotten = self.checkers.ledger.oldest();
        let this = self.watcher(watcher);
        this.link = None;
        self.connections.remove(&link.connection);
        let Some(error) = error else { return };
        self.coverage.add(Count::ReadDenied, (error.kind == RequestErrorKind::Denied).into());
        let RequestErrorKind::Compacted { oldest } = error.kind else { return };
        let this = self.watcher(watcher);
        let asked = this.next.map_or(Revision(0), |next| next.revision);
        this.start_at(oldest);
        self.coverage.count(Count::WatchCompacted);
        let is_so = asked < oldest && oldest <= forgotten;
        let verdict = is_so.then_some(()).ok_or_else(|| {
            format!("watcher {watcher} at {asked} learns that history begins at {oldest}, and it begins at {forgotten}")
        });
        self.require_property("Only compacted revisions are reported as compacted", verdict);
        if let (Some(store), None) = (self.store_of(link.node), self.scenario.settings.pinned_bytes) {
            self.require_property(pins::PROPERTY, link.promise.check_lost(store, asked));
        }
    }

    /// Whether every watcher that has begun has everything.
    pub(crate) fn check_watched(&self) -> Result<(), String> {
        for (number, watcher) in self.watchers.iter().enumerate() {
            let Some(next) = watcher.next else { continue };
            if let (Some(missing), _) = watcher.expected(&self.checkers.ledger, next, Order::Keys) {
                return Err(format!("watcher {number} did not get {missing:?}"));
            }
        }
        Ok(())
    }
}
