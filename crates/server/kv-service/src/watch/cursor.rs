//! How an unsynced watch reads the history: whole revisions while they fit into a frame, and a larger one frame by frame.

use kv_store::ops::KeyChange;
use kv_store::protocol::{EventOrder, WatchFormat};
use kv_store::{KvStore, Revision};

use super::events::{FRAME_BYTES, Filter, event_bytes};
use super::index::ChangeIndex;

/// After so many revisions in a row without an event, a watch looks its next one up.
const QUIET_REVISIONS: usize = 4;

/// A position in the history.
#[derive(Debug)]
pub(super) struct Cursor {
    /// The next revision.
    pub(super) revision: Revision,
    /// How many of its matching events were read in this pass.
    read: usize,
    /// Whether the first pass is over, in which a large revision is sent as a preview.
    is_previewed: bool,
    /// The order in which it has begun that revision. A snapshot may replace the store meanwhile, and has no orders.
    order: EventOrder,
}

/// The events of one frame.
pub(super) struct Portion {
    pub(super) events: Vec<KeyChange>,
    pub(super) is_preview: bool,
}

impl Cursor {
    pub(super) fn at(revision: Revision) -> Self {
        Self { revision, read: 0, is_previewed: false, order: EventOrder::default() }
    }

    /// Whether a part of its revision was sent.
    pub(super) const fn is_within_revision(&self) -> bool {
        self.read > 0 || self.is_previewed
    }

    /// Reads about one frame of events, up to revision `last` at most, and moves past them.
    pub(super) fn read(
        &mut self,
        filter: &Filter,
        last: Revision,
        store: &KvStore,
        index: &mut ChangeIndex,
        changes_left: &mut usize,
    ) -> Portion {
        let (mut events, mut size_bytes, mut quiet) = (Vec::new(), 0, 0);
        while self.revision <= last && *changes_left > 0 && size_bytes < FRAME_BYTES {
            if quiet >= QUIET_REVISIONS {
                let next = index.skip(&filter.keys, self.revision, last, store, changes_left);
                if next > std::mem::replace(&mut self.revision, next) {
                    continue;
                }
            }

            if !self.is_within_revision() {
                self.order = filter.order(store, self.revision);
            }
            let earlier = events.len();
            for event in filter.events(store, self.revision, &self.order, self.read) {
                size_bytes += event_bytes(&event);
                events.push(event);
                if size_bytes >= FRAME_BYTES {
                    break;
                }
            }
            *changes_left = changes_left.saturating_sub(1 + events.len() - earlier);
            let is_complete = events.last().is_none_or(|event| event.last);
            if self.is_within_revision() || (!is_complete && earlier == 0) {
                return self.pass(events, is_complete, filter.format);
            }
            if !is_complete {
                // It begins the next frame, which may have room for all of it.
                events.truncate(earlier);
                break;
            }
            quiet = if events.len() == earlier { quiet + 1 } else { 0 };
            *self = Self::at(self.revision.next());
        }
        Portion { events, is_preview: false }
    }

    /// Moves past a part of a large revision.
    fn pass(&mut self, events: Vec<KeyChange>, is_complete: bool, format: WatchFormat) -> Portion {
        let is_preview = matches!(format, WatchFormat::Relayed { previews: true, .. }) && !self.is_previewed;
        match (is_complete, is_preview) {
            (false, _) => self.read += events.len(),
            (true, true) => (self.read, self.is_previewed) = (0, true),
            (true, false) => *self = Self::at(self.revision.next()),
        }
        Portion { events, is_preview }
    }
}
