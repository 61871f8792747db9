//! Pins: the revisions that readers and watches of this node still need.
//!
//! A pin is local. Compaction proceeds on every replica alike, and only the freeing of memory waits for it. A pin that holds too
//! much of that memory, or for too long, is dropped: its reader fails, and no writer ever waits.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kv_store::protocol::{AnyRead, Footprint, PinId, ReadResponse};
use kv_store::{KvStore, Revision};
use raft_core::Instant;
use raft_node::metrics::Limit;

use crate::context::Context;

/// The most pins of one node. A further reader goes without, and fails only if its revision is compacted meanwhile.
const MAX_PINS: usize = 65_536;
/// A pin ends if its reader asks for no page for this long. Readers release their pins, but some never return.
const IDLE_LIMIT: Duration = Duration::from_secs(60);
/// The longest that a pin holds compacted history.
const HOLD_LIMIT: Duration = Duration::from_secs(600);
/// How often the pins are checked for idle ones.
const IDLE_CHECKS: Duration = Duration::from_secs(5);

/// The pins of one node.
#[derive(Debug)]
pub(crate) struct Pins {
    /// By how much one pin may let the store grow.
    max_bytes: u64,
    by_id: BTreeMap<PinId, Pin>,
    by_revision: BTreeSet<(Revision, PinId)>,
    /// The one pin of all watches, which restarts while it holds nothing.
    of_watches: Option<Pin>,
    next_idle_check: Instant,
}

#[derive(Clone, Copy, Debug)]
struct Pin {
    /// The oldest state that its reader needs.
    revision: Revision,
    footprint: Footprint,
    since: Instant,
    used: Instant,
}

impl Pin {
    const fn new(revision: Revision, now: Instant, store: &KvStore) -> Self {
        Self { revision, footprint: store.footprint(), since: now, used: now }
    }

    /// Whether it keeps anything that is compacted.
    fn holds(&self, store: &KvStore) -> bool {
        self.revision.next() < store.oldest_revision()
    }

    fn is_exceeded(&self, max_bytes: u64, now: Instant, store: &KvStore) -> bool {
        self.holds(store) && (store.held_bytes(self.footprint) > max_bytes || now >= self.since.after(HOLD_LIMIT))
    }
}

impl Pins {
    pub(crate) fn new(max_bytes: u64) -> Self {
        let (by_id, by_revision) = Default::default();
        Self { max_bytes, by_id, by_revision, of_watches: None, next_idle_check: Instant::default() }
    }

    pub(crate) fn limits(&self, store: &KvStore) -> [Limit; 3] {
        let holding = self.by_id.values().chain(&self.of_watches).filter(|pin| pin.holds(store));
        let held_bytes = holding.map(|pin| store.held_bytes(pin.footprint)).max().unwrap_or(0);
        [
            Limit::new("pins", MAX_PINS).with_use(self.by_id.len()),
            Limit::new("pinned_bytes", self.max_bytes).with_use(held_bytes),
            Limit::of_time("pinned_seconds", HOLD_LIMIT),
        ]
    }

    /// Serves a read, and keeps its revisions if its client goes on.
    pub(crate) fn read(&mut self, read: &AnyRead, context: &Context<'_, '_>) -> ReadResponse {
        let response = context.store().respond(read, context.cluster_time());
        match read.pin() {
            Some((id, past)) if response.continues => self.pin(id, past, context.now, context.store()),
            Some((id, _)) => self.release(id),
            None => {}
        }
        response
    }

    /// Pins the present revision, or an earlier one, or renews the pin.
    pub(crate) fn pin(&mut self, id: PinId, past: Option<Revision>, now: Instant, store: &KvStore) {
        let revision = past.map_or(store.revision(), |past| past.clamp(store.oldest_retained(), store.revision()));
        let pin = match self.by_id.get(&id) {
            Some(pin) => Pin { revision: pin.revision.min(revision), used: now, ..*pin },
            // Else a reader whose pin was dropped for its cost would get a new allowance.
            None if revision.next() < store.oldest_revision() || self.by_id.len() >= MAX_PINS => return,
            None => Pin::new(revision, now, store),
        };
        self.release(id);
        self.by_id.insert(id, pin);
        self.by_revision.insert((pin.revision, id));
        self.inform(store);
    }

    pub(crate) fn release(&mut self, id: PinId) {
        if let Some(pin) = self.by_id.remove(&id) {
            self.by_revision.remove(&(pin.revision, id));
        }
    }

    /// Drops the pins that are beyond their limits. Watches need the state at `watched`. Returns whether they may keep it.
    pub(crate) fn enforce(&mut self, now: Instant, watched: Option<Revision>, store: &KvStore) -> bool {
        if now >= self.next_idle_check {
            self.next_idle_check = now.after(IDLE_CHECKS);
            for (id, pin) in self.by_id.extract_if(.., |_, pin| now >= pin.used.after(IDLE_LIMIT)) {
                self.by_revision.remove(&(pin.revision, id));
            }
        }
        while let Some(&(_, id)) = self.by_revision.first()
            && self.by_id.get(&id).is_some_and(|pin| pin.is_exceeded(self.max_bytes, now, store))
        {
            self.release(id);
        }
        let pin = watched.map(|revision| {
            let moved = self.of_watches.map(|pin| Pin { revision, ..pin });
            moved.filter(|pin| pin.holds(store)).unwrap_or_else(|| Pin::new(revision, now, store))
        });
        let is_exceeded = pin.is_some_and(|pin| pin.is_exceeded(self.max_bytes, now, store));
        // The watches that are not behind the history keep their claim.
        self.of_watches =
            if is_exceeded { Some(Pin::new(store.oldest_revision().previous(), now, store)) } else { pin };
        self.inform(store);
        !is_exceeded
    }

    fn inform(&self, store: &KvStore) {
        let of_readers = self.by_revision.first().map(|(revision, _)| *revision);
        store.pin(of_readers.into_iter().chain(self.of_watches.map(|pin| pin.revision)).min());
    }
}

#[cfg(test)]
mod tests;
