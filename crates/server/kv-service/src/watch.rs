//! Watches: which changes each of them has received, and which come next.
//!
//! Owns the order and completeness of events. Does not own the history ([`KvStore::events`]) and the connections.
//!
//! There is no queue of events: the history of the store is the queue, and a watch is a cursor in it. Most watches are
//! *synced*: they have received everything up to the present, and cost nothing until one of their keys changes. A watch
//! that starts in the past, or whose client reads slowly, is *unsynced*: it reads the history frame by frame, as its
//! connection drains. So a slow client costs a bounded number of bytes and delays nobody. The history stays in memory for it,
//! within the limits of a pin; beyond them the watch is cancelled.
//!
//! A revision that needs several frames goes to one watch of a connection after the other, so that its client never has parts
//! of it for several watches.

mod backlog;
mod cursor;
mod events;
mod index;
mod synced;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::{Push, PushBody, RequestError, RequestErrorKind};
use kv_store::ops::KeyChange;
use kv_store::protocol::{WatchFormat, WatchMessage, disguise};
use kv_store::{Keys, KvStore, Revision};
use raft_core::Instant;
use raft_net::{Frame, FrameKind};
use raft_node::metrics::Limit;
use raft_node::{ConnectionId, IMMEDIATELY, Replies};

use self::backlog::Backlogs;
pub(crate) use self::backlog::Reader;
use self::cursor::{Cursor, Portion};
pub(crate) use self::events::Filter;
use self::events::{encode_frames, event_bytes};
use self::index::ChangeIndex;
use self::synced::SyncedWatches;
use crate::errors::rejection;
use crate::request::RequestId;
use crate::response::response;

/// The maximum number of watches of one node.
const MAX_WATCHES: usize = 100_000;
/// How many of them may have a range that is no prefix: a change may be compared with each.
const MAX_RANGE_WATCHES: usize = 4_096;
/// A watch with more new events than this in one iteration becomes unsynced, and so receives them one frame after the
/// other.
const MAX_BATCH_BYTES: usize = 1 << 20;
/// The same, for the new events of all watches together.
const MAX_BATCHES_BYTES: usize = 16 << 20;
/// Synced watches become unsynced if more changes than this are new, after a large revision or a snapshot. Each then looks up
/// its own keys.
const MAX_NEW_CHANGES: usize = 16_384;
/// The number of changes that are read for unsynced watches in one iteration.
const MAX_CHANGES_READ: usize = 4_096;
/// A watch without events for this long receives a progress notification.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// The maximum number of progress notifications in one iteration.
const MAX_PROGRESS_NOTIFICATIONS: usize = 256;

#[derive(Debug)]
struct Watch {
    filter: Filter,
    /// `None` if the watch is synced.
    cursor: Option<Cursor>,
    /// Whether anything was sent since the last progress notification was due.
    is_active: bool,
    progress_due: Instant,
}

/// A watch that starts once the leader has confirmed the current revision.
#[derive(Debug)]
struct PendingWatch {
    filter: Filter,
    /// `None`: after the current revision.
    from: Option<Revision>,
}

/// The new events of all watches with one filter.
struct EventBatch {
    first: Revision,
    /// Empty if they are too many.
    events: Vec<KeyChange>,
}

/// All watches of one node.
#[derive(Debug)]
pub(crate) struct Watches {
    watches: BTreeMap<RequestId, Watch>,
    pending: BTreeMap<RequestId, PendingWatch>,
    synced: SyncedWatches,
    /// The last revision that synced watches have received.
    synced_revision: Revision,
    /// Each with its place in the line. One that is served or becomes unsynced goes to the end, so that all take turns.
    unsynced: BTreeMap<RequestId, u64>,
    last_place: u64,
    index: ChangeIndex,
    /// The revision of the unsynced watch that is furthest behind, when they were last served.
    furthest_behind: Option<Revision>,
    /// Watches that have not reached this revision are cancelled at their next turn.
    given_up_before: Revision,
    /// Whether an unsynced watch may receive events at once.
    can_serve: bool,
    backlogs: Backlogs,
    /// When the next progress notification of each watch is due.
    progress: BTreeSet<(Instant, RequestId)>,
    /// The requests that wait until all watches of their connection are synced.
    progress_requests: BTreeSet<RequestId>,
    /// How many watches have a range that is no prefix.
    ranges: usize,
}

impl Watches {
    pub(crate) fn new(max_unwritten_bytes: usize) -> Self {
        Self {
            watches: BTreeMap::new(),
            pending: BTreeMap::new(),
            synced: SyncedWatches::default(),
            synced_revision: Revision(0),
            unsynced: BTreeMap::new(),
            last_place: 0,
            index: ChangeIndex::default(),
            furthest_behind: None,
            given_up_before: Revision(0),
            can_serve: false,
            backlogs: Backlogs::new(max_unwritten_bytes),
            progress: BTreeSet::new(),
            progress_requests: BTreeSet::new(),
            ranges: 0,
        }
    }

    /// Returns the number of watches, pending ones included.
    pub(crate) fn len(&self) -> usize {
        self.watches.len() + self.pending.len()
    }

    pub(crate) fn count_of(&self, connection: ConnectionId) -> usize {
        self.watches.range(all_of(connection)).count()
    }

    pub(crate) fn limits(&self) -> impl Iterator<Item = Limit> {
        let ranges = Limit::new("range_watches", MAX_RANGE_WATCHES).with_use(self.ranges);
        self.backlogs.limits().into_iter().chain([Limit::new("watches", MAX_WATCHES).with_use(self.len()), ranges])
    }

    /// Checks that one more watch may start.
    pub(crate) fn check_room(&self, filter: &Filter) -> Result<(), RequestError> {
        let message = if self.len() >= MAX_WATCHES {
            format!("this node already serves {MAX_WATCHES} watches, its limit; use another node")
        } else if is_range(filter) && self.ranges >= MAX_RANGE_WATCHES {
            format!("this node already serves {MAX_RANGE_WATCHES} watches of ranges, its limit; watch a prefix")
        } else {
            return Ok(());
        };
        Err(rejection(RequestErrorKind::Overloaded, message))
    }

    /// Returns whether there is such a watch, pending or not.
    pub(crate) fn contains(&self, id: RequestId) -> bool {
        self.watches.contains_key(&id) || self.pending.contains_key(&id)
    }

    /// Adds a watch that starts with [`Self::start_pending`].
    pub(crate) fn add_pending(&mut self, id: RequestId, filter: Filter, from: Option<Revision>) {
        self.pending.insert(id, PendingWatch { filter, from });
    }

    /// Starts a pending watch, once `store` has everything that was acknowledged before. Returns `false` if it was
    /// cancelled.
    ///
    /// # Errors
    /// If it starts after the next revision: the client has seen another history, and would miss the changes until
    /// then.
    pub(crate) fn start_pending(
        &mut self,
        now: Instant,
        id: RequestId,
        store: &KvStore,
        replies: &mut Replies,
    ) -> Result<bool, RequestError> {
        let Some(PendingWatch { filter, from }) = self.pending.remove(&id) else { return Ok(false) };
        let next = store.revision().next();
        if let Some(from) = from.filter(|from| *from > next) {
            let message = format!(
                "revision {from} does not exist yet, the next one is {next}; if you have seen a later one, a backup has been restored \
                 since: read the present state and watch from the revision after it"
            );
            return Err(rejection(RequestErrorKind::Invalid, message));
        }
        self.check_room(&filter)?;
        self.start(now, id, filter, from.unwrap_or(next), store, replies);
        Ok(true)
    }

    /// The filter and the first revision of a pending watch.
    pub(crate) fn pending(&self, id: RequestId) -> Option<(&Filter, Option<Revision>)> {
        self.pending.get(&id).map(|watch| (&watch.filter, watch.from))
    }

    /// The watches that have started.
    pub(crate) fn started(&self) -> impl Iterator<Item = (RequestId, &Filter)> {
        self.watches.iter().map(|(id, watch)| (*id, &watch.filter))
    }

    pub(crate) fn cancel_pending(&mut self, id: RequestId) {
        self.pending.remove(&id);
    }

    /// Starts a watch at `from`, which is at most the next revision. Its client receives the current revision.
    pub(crate) fn start(
        &mut self,
        now: Instant,
        id: RequestId,
        filter: Filter,
        from: Revision,
        store: &KvStore,
        replies: &mut Replies,
    ) {
        let cursor = Some(Cursor::at(from));
        let progress_due = now.after(PROGRESS_INTERVAL);
        let (format, revision) = (filter.format, store.revision());
        self.ranges += usize::from(is_range(&filter));
        self.watches.insert(id, Watch { filter, cursor, is_active: true, progress_due });
        self.line_up(id);
        self.can_serve = true;
        if from <= revision {
            self.index.note_reader();
        }
        if format.wants_progress() {
            self.progress.insert((progress_due, id));
        }
        self.send(id, format.started(revision), replies);
    }

    /// Ends a watch, pending or not: at its client's request, or for a reason that is sent to it.
    pub(crate) fn end(&mut self, id: RequestId, reason: Option<RequestError>, replies: &mut Replies) {
        self.cancel_pending(id);
        let Some(watch) = self.watches.remove(&id) else { return };
        self.ranges -= usize::from(is_range(&watch.filter));
        self.progress.remove(&(watch.progress_due, id));
        match &watch.cursor {
            None => self.synced.remove(&watch.filter, id),
            Some(_) => self.can_serve |= self.unsynced.remove(&id).is_some(),
        }
        self.backlogs.reserve(id, false);
        if let Some(message) = watch.filter.format.ended(reason) {
            self.send(id, message, replies);
        }
    }

    fn send(&mut self, id: RequestId, message: WatchMessage, replies: &mut Replies) {
        match message {
            WatchMessage::Push(body, payload) => self.push(id, body, payload, replies),
            WatchMessage::Response(body) => replies.frames.push(response(id, None, body, Bytes::new())),
        }
    }

    /// Ends all watches of a connection.
    pub(crate) fn end_connection(&mut self, connection: ConnectionId, replies: &mut Replies) {
        self.pending.extract_if(all_of(connection), |_, _| true).for_each(drop);
        let ids: Vec<RequestId> = self.watches.range(all_of(connection)).map(|(id, _)| *id).collect();
        ids.into_iter().for_each(|id| self.end(id, None, replies));
        // What was on its way to a gateway may have held up the watches of other connections.
        self.can_serve |= self.backlogs.remove(connection);
    }

    /// Ends the watches that have started, on the connections that `is_ended` selects.
    pub(crate) fn end_all(
        &mut self,
        is_ended: impl Fn(ConnectionId) -> bool,
        reason: &RequestError,
        replies: &mut Replies,
    ) {
        let ids: Vec<RequestId> = self.watches.keys().copied().filter(|id| is_ended(id.connection)).collect();
        ids.into_iter().for_each(|id| self.end(id, Some(reason.clone()), replies));
    }

    /// Answers a request with a revision, once all watches of its connection have received everything up to that.
    pub(crate) fn request_progress(&mut self, id: RequestId) {
        self.progress_requests.insert(id);
    }

    /// Frames that were pushed to a connection have been written.
    pub(crate) fn note_written(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) {
        self.can_serve |= self.backlogs.subtract(connection, frames, size_bytes);
    }

    /// The reader of a connection has room for so many more bytes.
    pub(crate) fn add_credit(&mut self, connection: ConnectionId, size_bytes: u32, reader: Reader) {
        self.backlogs.add_credit(connection, size_bytes, reader);
        self.can_serve = true;
    }

    /// The oldest state whose changes since then a watch has still to receive.
    pub(crate) fn oldest_needed(&self) -> Option<Revision> {
        let next = self.furthest_behind.map_or(self.synced_revision, Revision::previous).min(self.synced_revision);
        (!self.watches.is_empty()).then_some(next)
    }

    /// The watches that have not reached `oldest` lose their claim to the history before it.
    pub(crate) const fn give_up_before(&mut self, oldest: Revision) {
        (self.given_up_before, self.can_serve) = (oldest, true);
    }

    /// When [`Self::advance`] is due even if nothing happens.
    pub(crate) fn next_wakeup(&self) -> Option<Instant> {
        if self.can_serve && !self.unsynced.is_empty() {
            return Some(IMMEDIATELY);
        }
        self.progress.first().map(|(due, _)| *due)
    }

    /// Sends what is new, and ends the watches that the history no longer reaches back to.
    pub(crate) fn advance(&mut self, now: Instant, store: &KvStore, replies: &mut Replies) {
        self.notify_synced(store, replies);
        self.index.prune(now, store);
        self.serve_unsynced(store, replies);
        self.notify_progress(now, replies);
        let is_synced = |id: &RequestId| self.unsynced.range(all_of(id.connection)).next().is_none();
        let answer = |id| response(id, None, Ok(disguise::acknowledgement(self.synced_revision)), Bytes::new());
        replies.frames.extend(self.progress_requests.extract_if(.., is_synced).map(answer));
    }

    // --- synced watches ------------------------------------------------------------------------------------------

    fn notify_synced(&mut self, store: &KvStore, replies: &mut Replies) {
        let (first, current) = (self.synced_revision.next(), store.revision());
        self.synced_revision = current;
        if first > current || self.synced.is_empty() {
            return;
        }
        let add = |changes: usize, revision| {
            Some(changes + store.change_count(Revision(revision)).max(1)).filter(|sum| *sum <= MAX_NEW_CHANGES)
        };
        if first <= store.oldest_retained() || (first.0..=current.0).try_fold(0, add).is_none() {
            self.synced.all().into_iter().for_each(|id| self.mark_unsynced(id, first));
            return;
        }
        for (filter, EventBatch { first, events }) in self.new_events(store, first, current) {
            let size_bytes: usize = events.iter().map(event_bytes).sum();
            let frames = if size_bytes > MAX_BATCH_BYTES { Vec::new() } else { encode_frames(events, filter.format) };
            let before_last_bytes = frames.iter().rev().skip(1).map(Bytes::len).sum();
            for id in self.synced.with_filter(&filter) {
                if frames.is_empty() || !self.backlogs.has_room_after(id, before_last_bytes) {
                    self.mark_unsynced(id, first);
                    continue;
                }
                for events in &frames {
                    self.push(id, PushBody::Events, events.clone(), replies);
                }
            }
        }
    }

    /// Collects the new events by filter. A key can match thousands of prefixes, so their total size is limited: a
    /// batch that exceeds it loses its events and keeps only its first revision.
    fn new_events(&self, store: &KvStore, first: Revision, current: Revision) -> BTreeMap<Filter, EventBatch> {
        let mut batches: BTreeMap<Filter, EventBatch> = BTreeMap::new();
        let mut size_bytes = 0;
        for revision in (first.0..=current.0).map(Revision) {
            let matched: BTreeSet<&Filter> =
                store.changed_keys(revision).flat_map(|key| self.synced.matching(key)).collect();
            for filter in matched {
                let is_first = !batches.contains_key(filter);
                let EventBatch { events, .. } =
                    batches.entry(filter.clone()).or_insert_with(|| EventBatch { first: revision, events: Vec::new() });
                if events.is_empty() && !is_first {
                    continue;
                }
                for event in filter.events(store, revision, &filter.order(store, revision), 0) {
                    size_bytes += event_bytes(&event);
                    events.push(event);
                    if size_bytes > MAX_BATCHES_BYTES {
                        size_bytes -= events.drain(..).map(|event| event_bytes(&event)).sum::<usize>();
                        break;
                    }
                }
            }
        }
        batches
    }

    fn mark_synced(&mut self, id: RequestId) {
        let Some(watch) = self.watches.get_mut(&id) else { return };
        watch.cursor = None;
        self.unsynced.remove(&id);
        self.synced.insert(&watch.filter, id);
    }

    /// The watch continues from the history at `revision`.
    fn mark_unsynced(&mut self, id: RequestId, revision: Revision) {
        let Some(watch) = self.watches.get_mut(&id) else { return };
        watch.cursor = Some(Cursor::at(revision));
        self.synced.remove(&watch.filter, id);
        self.index.note_reader();
        self.line_up(id);
        self.can_serve = true;
    }

    // --- unsynced watches ----------------------------------------------------------------------------------------

    /// Sends each unsynced watch about one frame from the history, until the iteration has read enough.
    fn serve_unsynced(&mut self, store: &KvStore, replies: &mut Replies) {
        if !std::mem::take(&mut self.can_serve) {
            return;
        }
        let mut changes_left = MAX_CHANGES_READ;
        for id in self.unsynced_in_turn() {
            if changes_left == 0 {
                self.can_serve = true;
                break;
            }
            // A watch before it may have used up the room.
            if self.backlogs.has_room(id) {
                self.line_up(id);
                if let Err(error) = self.serve(id, store, &mut changes_left, replies) {
                    self.end(id, Some(error), replies);
                }
            }
        }
        let revisions = self.unsynced.keys().filter_map(|id| Some(self.watches.get(id)?.cursor.as_ref()?.revision));
        self.furthest_behind = revisions.filter(|revision| *revision >= self.given_up_before).min();
    }

    fn line_up(&mut self, id: RequestId) {
        self.last_place += 1;
        self.unsynced.insert(id, self.last_place);
    }

    /// The unsynced watches whose connections have room, in the order of the line.
    fn unsynced_in_turn(&self) -> Vec<RequestId> {
        let mut line = Vec::from_iter(self.unsynced.iter().filter(|(id, _)| self.backlogs.has_room(**id)));
        line.sort_unstable_by_key(|(_, place)| **place);
        line.into_iter().map(|(id, _)| *id).collect()
    }

    fn serve(
        &mut self,
        id: RequestId,
        store: &KvStore,
        changes_left: &mut usize,
        replies: &mut Replies,
    ) -> Result<(), RequestError> {
        let Some(watch) = self.watches.get_mut(&id) else { return Ok(()) };
        let Some(cursor) = &mut watch.cursor else { return Ok(()) };
        if cursor.revision <= store.oldest_retained() || cursor.revision < self.given_up_before {
            check_retained(cursor.revision, store)?;
        }
        let Portion { events, is_preview } =
            cursor.read(&watch.filter, self.synced_revision, store, &mut self.index, changes_left);
        let is_synced = cursor.revision > self.synced_revision;
        // Its turn may have been the only obstacle for the others.
        self.can_serve |= self.backlogs.reserve(id, cursor.is_within_revision());
        if !events.is_empty() {
            let format = watch.filter.format;
            let payload =
                if is_preview { WatchFormat::encode_preview(events) } else { format.encode(events.into_iter()) };
            self.push(id, PushBody::Events, payload, replies);
        }
        if is_synced {
            self.mark_synced(id);
        }
        self.can_serve |= !is_synced;
        Ok(())
    }

    // --- progress notifications ----------------------------------------------------------------------------------

    /// Tells idle watches up to which revision they have received everything.
    fn notify_progress(&mut self, now: Instant, replies: &mut Replies) {
        for _ in 0..MAX_PROGRESS_NOTIFICATIONS {
            let Some(&(due, id)) = self.progress.first().filter(|(due, _)| *due <= now) else { return };
            self.progress.remove(&(due, id));
            let Some(watch) = self.watches.get_mut(&id) else { continue };
            let was_active = std::mem::take(&mut watch.is_active);
            watch.progress_due = now.after(PROGRESS_INTERVAL);
            self.progress.insert((watch.progress_due, id));
            // A watch may start at a revision that does not exist yet.
            let complete = watch
                .cursor
                .as_ref()
                .map_or(self.synced_revision, |cursor| cursor.revision.previous().min(self.synced_revision));
            if !was_active && self.backlogs.has_room(id) {
                self.push(id, PushBody::Progress { revision: complete }, Bytes::new(), replies);
                if let Some(watch) = self.watches.get_mut(&id) {
                    watch.is_active = false;
                }
            }
        }
    }

    fn push(&mut self, id: RequestId, body: PushBody, payload: Bytes, replies: &mut Replies) {
        let push = Push { id: id.number, body };
        let frame = Frame::new(FrameKind::Push, &push, payload);
        self.backlogs.add(id.connection, frame.size_bytes());
        if let Some(watch) = self.watches.get_mut(&id) {
            watch.is_active = true;
        }
        replies.frames.push((id.connection, frame));
    }
}

const fn is_range(filter: &Filter) -> bool {
    matches!(filter.keys, Keys::Range { .. })
}

const fn all_of(connection: ConnectionId) -> RangeInclusive<RequestId> {
    RequestId { connection, number: 0 }..=RequestId { connection, number: u64::MAX }
}

/// Checks that the history reaches back to `revision`.
pub(crate) fn check_retained(revision: Revision, store: &KvStore) -> Result<(), RequestError> {
    let oldest = store.oldest_revision();
    if revision >= oldest {
        return Ok(());
    }
    let message = format!(
        "revision {revision} is compacted, the oldest one left is {oldest}; read the present state and watch from the \
         revision after it"
    );
    Err(rejection(RequestErrorKind::Compacted { oldest }, message))
}
