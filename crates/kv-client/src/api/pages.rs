//! A long read, page by page, at a revision that its node keeps for it.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use bytes::Bytes;
use kv_store::api::Consistency;
use kv_store::ops::{Page, Read};
use kv_store::protocol::{
    At, Direction, KeysPart, LISTED_BYTES, Listed, ListedItem, Listing, MAX_LISTED_SPANS, PinId, Span, Trail,
    TransferPart, Wanted, disguise,
};
use kv_store::{Keys, Revision};

use super::read_ahead::ReadAhead;
use crate::call::request::CallRequest;
use crate::client::{Client, unexpected};
use crate::error::{Error, ErrorKind};

/// The pin that some reads share. It is released when the last of them is dropped.
#[derive(Debug)]
pub(super) struct Pin {
    client: Client,
    pub(super) id: PinId,
    consistency: Consistency,
    /// Whether a node may have it.
    is_held: AtomicBool,
}

/// The state that a read sees.
#[derive(Clone, Debug)]
pub(super) enum View {
    At(At),
    /// That before the operation at this place in a transaction.
    Within(Arc<Trail>, usize),
}

/// One pass over some keys. For the other crates of this workspace; programs use [`crate::Range`].
#[derive(Debug)]
pub struct Pages {
    /// Present if pages may be read before they are wanted. It is dropped before the pin, which those would renew.
    ahead: Option<Box<ReadAhead>>,
    pin: Arc<Pin>,
    view: View,
    /// Whether the caller has chosen the revision.
    is_named: bool,
    /// What is left, the next first: the keys whose spans are not worked out yet, after those spans.
    keys: VecDeque<Keys>,
    spans: VecDeque<Span>,
    wanted: Wanted,
    /// The items that were received and not returned yet.
    received: Option<Vec<ListedItem>>,
    count: u64,
    beyond: Option<Bytes>,
    current: Revision,
}

impl Pin {
    pub(super) fn new(client: &Client, consistency: Consistency) -> Arc<Self> {
        let id = PinId(client.shared.state.draw_client_id().0);
        Arc::new(Self { client: client.clone(), id, consistency, is_held: AtomicBool::new(false) })
    }

    pub(super) fn set_held(&self, is_held: bool) {
        self.is_held.store(is_held, Ordering::Relaxed);
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        // If this fails, the node drops the pin after a minute.
        if let (true, Ok(runtime)) = (*self.is_held.get_mut(), tokio::runtime::Handle::try_current()) {
            let release = Read::List { listings: Vec::new(), pin: self.id, keeps_pin: false };
            let (client, request) = (self.client.clone(), CallRequest::ReadOp(release, self.consistency));
            runtime.spawn(async move { client.call(request, client.deadline()).await });
        }
    }
}

impl Client {
    /// Prepares a read of `keys`, at a revision or else in the current state.
    pub fn pages(&self, keys: Keys, at: Option<Revision>, wanted: Wanted, consistency: Consistency) -> Pages {
        Pages::new(Pin::new(self, consistency), View::At(at.map_or(At::Now, At::Named)), keys, wanted)
    }
}

impl Pages {
    pub(super) fn new(pin: Arc<Pin>, view: View, keys: Keys, wanted: Wanted) -> Self {
        let (is_named, keys, spans) = (matches!(view, View::At(At::Named(_))), [keys].into(), VecDeque::new());
        Self {
            ahead: None,
            pin,
            view,
            is_named,
            keys,
            spans,
            wanted,
            received: None,
            count: 0,
            beyond: None,
            current: Revision(0),
        }
    }

    /// Marks its revision as one that the caller has chosen.
    pub(super) fn named(self) -> Self {
        Self { is_named: true, ..self }
    }

    /// Lets [`Self::next`] request many pages at once. That takes memory, and a later change of what is wanted ends it.
    #[must_use]
    pub fn reading_ahead(self) -> Self {
        // Through memory there is no round trip to save.
        let is_worthwhile = self.pin.client.shared.pool.in_process.is_none();
        Self { ahead: is_worthwhile.then(Box::default), ..self }
    }

    /// Another pass in the same state, over these keys in the given order. A first page must have been read.
    #[must_use]
    pub fn again(&self, keys: impl IntoIterator<Item = Keys>, wanted: Wanted) -> Self {
        let (pin, view, keys, spans) =
            (Arc::clone(&self.pin), self.view.clone(), keys.into_iter().collect(), [].into());
        Self { ahead: None, pin, view, keys, spans, wanted, received: None, count: 0, beyond: None, ..*self }
    }

    /// How recent the state of its pages must be.
    pub fn consistency(&self) -> Consistency {
        self.pin.consistency
    }

    /// The store's revision when the first page was read.
    pub const fn revision(&self) -> Revision {
        self.current
    }

    /// How many keys were received or counted so far.
    pub const fn count(&self) -> u64 {
        self.count
    }

    /// The first key beyond the limit, if those are not counted.
    pub const fn beyond(&self) -> Option<&Bytes> {
        self.beyond.as_ref()
    }

    /// Whether all pages are received.
    pub fn has_ended(&self) -> bool {
        self.keys.is_empty() && self.spans.is_empty()
    }

    /// Returns no further keys, and only counts them.
    pub fn count_the_rest(&mut self) {
        self.ahead = None;
        (self.wanted.limit, self.wanted.count) = (0, true);
    }

    /// Returns only this part of the values from the next page on.
    pub fn set_value_part(&mut self, part: Range<u32>) {
        self.ahead = None;
        self.wanted.value_part = part;
    }

    /// Reads the first pages of `all`, which are of one transaction, in one request as far as they fit. If that completes them, the
    /// node drops their pin at once.
    pub async fn begin(all: &mut [Self]) -> Result<(), Error> {
        let Some(deadline) = all.first().map(Self::deadline) else { return Ok(()) };
        Self::fetch(all, false, deadline).await
    }

    /// Returns the next page, which may be empty, or `None` after the last.
    pub async fn next(&mut self) -> Result<Option<Vec<ListedItem>>, Error> {
        if self.needs_page() {
            let deadline = self.deadline();
            match self.read_ahead(deadline).await {
                Some((listed, current)) => {
                    self.pin.set_held(true);
                    self.receive(listed, current);
                }
                None => Self::fetch(std::slice::from_mut(self), true, deadline).await?,
            }
        }
        Ok(self.received.take())
    }

    fn needs_page(&self) -> bool {
        self.received.is_none() && !self.has_ended()
    }

    fn deadline(&self) -> Instant {
        self.pin.client.deadline()
    }

    /// Returns the next page with the store's revision, if it can be read ahead.
    async fn read_ahead(&mut self, deadline: Instant) -> Option<(Listed, Revision)> {
        let ahead = self.ahead.as_mut().filter(|_| self.keys.is_empty() && self.spans.len() == 1)?;
        let Span::Stored(keys, At::Pinned(revision)) = self.spans.front()?.clone() else { return None };
        let client = &self.pin.client;
        let is_local = matches!(self.pin.consistency, Consistency::Local | Consistency::LocalFrom { .. });
        let address = client.shared.state.routing().for_read(self.pin.consistency, 0, Instant::now());
        let part = KeysPart { keys, revision, wanted: self.wanted.clone(), pin: self.pin.id, is_local };
        let (body, payload) = ahead.next(client, &address, TransferPart::Keys(part), deadline.into()).await?;
        let page =
            Listed::from_payload(&payload).and_then(|mut pages| pages.pop()).zip(disguise::acknowledged_at(&body));
        if page.is_none() {
            ahead.stop();
        }
        page
    }

    /// The same for the first of some reads of one transaction. If there is room, the request also gets the first pages of the others.
    pub async fn next_of_first(all: &mut [Self]) -> Result<Option<Vec<ListedItem>>, Error> {
        if let Some(deadline) = all.first().filter(|first| first.needs_page()).map(Self::deadline) {
            Self::fetch(all, true, deadline).await?;
        }
        Ok(all.first_mut().and_then(|first| first.received.take()))
    }

    async fn fetch(all: &mut [Self], keeps_pin: bool, deadline: Instant) -> Result<(), Error> {
        let Some(pin) = all.first().map(|first| Arc::clone(&first.pin)) else { return Ok(()) };
        let mut room = (MAX_LISTED_SPANS, LISTED_BYTES as usize);
        let listings: Vec<_> = all.iter_mut().map_while(|pages| pages.listing(&mut room)).collect();
        let is_all = listings.len() == all.len() && room.0 > 0 && room.1 > 0;
        let read = Read::List { listings, pin: pin.id, keeps_pin: keeps_pin || !is_all };
        let request = CallRequest::ReadOp(read, pin.consistency);
        let (body, payload) = match pin.client.call(request, deadline).await {
            Ok(response) => response,
            Err(error) => return Err(if let [first, ..] = all { first.explained(error) } else { error }),
        };
        let listed = Listed::from_payload(&payload).filter(|listed| !listed.is_empty());
        let (current, listed) = disguise::acknowledged_at(&body).zip(listed).ok_or_else(|| unexpected(&body))?;
        let mut is_held = keeps_pin || !is_all || listed.len() < all.len();
        for (pages, listed) in all.iter_mut().zip(listed) {
            is_held |= listed.lacks_value_ends(&pages.wanted);
            pages.receive(listed, current);
            is_held |= !pages.has_ended();
        }
        pin.set_held(is_held);
        Ok(())
    }

    /// The request for its next page, if the request has `room` for more spans and bytes.
    fn listing(&mut self, room: &mut (usize, usize)) -> Option<Listing> {
        if room.0 == 0 || room.1 == 0 {
            return None;
        }
        while self.spans.len() < room.0
            && let Some(keys) = self.keys.pop_front()
        {
            match (&self.view, self.wanted.direction) {
                (View::At(at), _) => self.spans.push_back(Span::Stored(keys, *at)),
                (View::Within(trail, place), Direction::Ascending) => self.spans.extend(trail.spans(*place, &keys)),
                (View::Within(trail, place), Direction::Descending) => {
                    self.spans.extend(trail.spans(*place, &keys).into_iter().rev());
                }
            }
        }
        let fits = |span: &&Span| {
            let has_room = room.0 > 0 && room.1 > 0;
            *room = (room.0.saturating_sub(1), room.1.saturating_sub(span.size_bytes()));
            has_room
        };
        let spans: Vec<_> = self.spans.iter().take_while(fits).cloned().collect();
        room.0 -= usize::from(spans.is_empty());
        Some(Listing { spans, wanted: self.wanted.clone() })
    }

    /// Moves past a page, which was read when the store was at `current`.
    pub(super) fn receive(&mut self, listed: Listed, current: Revision) {
        let Listed { items, counted, beyond, spans, rest } = listed;
        self.count += items.len() as u64 + counted;
        self.wanted.limit = self.wanted.limit.saturating_sub(items.len() as u64);
        self.spans.drain(..spans.min(self.spans.len()));
        if let (Some(Span::Stored(keys, _)), Some(rest)) = (self.spans.front_mut(), rest) {
            *keys = rest;
        }
        if beyond.is_some() {
            (self.keys, self.spans) = Default::default();
        }
        if let View::At(at @ (At::Now | At::Named(_))) = &mut self.view {
            (*at, self.current) = (at.pinned(current), current);
            self.spans.iter_mut().for_each(|span| span.pin_at(current));
        }
        (self.received, self.beyond) = (Some(items), beyond);
    }

    /// Moves past the page of a single operation.
    pub(super) fn receive_page(&mut self, Page { items, counted, next }: Page, current: Revision) {
        self.listing(&mut (1, 1));
        let is_full = items.len() as u64 == self.wanted.limit && !self.wanted.count;
        let (beyond, next) = if is_full { (next, None) } else { (None, next) };
        let rest = match self.spans.front() {
            Some(Span::Stored(keys, _)) => next.map(|next| keys.resumed_at(next)),
            Some(Span::Known(_)) | None => None,
        };
        let items = items.into_iter().map(ListedItem::whole).collect();
        self.receive(Listed { items, counted, beyond, spans: usize::from(rest.is_none()), rest }, current);
    }

    /// A caller that named no revision cannot act on its compaction.
    fn explained(&self, error: Error) -> Error {
        if self.is_named || error.kind() != ErrorKind::Compacted {
            return error;
        }
        let message = "the read was so slow that the node had to free its revision; retry, or raise --history-bytes";
        Error::new(ErrorKind::Unavailable, message)
    }
}
