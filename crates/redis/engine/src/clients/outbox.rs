//! The connections and their replies. A reply is collected during its round, then held until it is true, and then delivered as
//! fast as its client reads. Its memory is counted all the way.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use redis_resp::{Protocol, Reply};
use redis_state::Excerpt;

use super::channels::count_receivers;
use super::client::{Client, Replies};
use super::outgoing::Pace;
use super::parcel::{Close, Dispatch, Parcel};
use crate::closures::{Closures, Reason};
use crate::dependency::{Dependency, Horizon, Watermark};
use crate::environment::ClientId;
use crate::response::{Output, Response};
use crate::sessions::{Farewell, Point};

/// One round encodes about this much of long replies, which takes a millisecond or two.
const PAGED_BYTES_PER_ROUND: usize = 256 << 10;
/// The receivers of a shorter message get a copy each, which costs less than to share it.
const MIN_SHARED_BYTES: usize = 1 << 10;

#[derive(Debug, Default)]
pub(crate) struct Clients {
    pub(crate) all: BTreeMap<ClientId, Box<Client>>,
    by_number: BTreeMap<u64, ClientId>,
    /// Those whose profile may have changed in this round.
    pub(crate) unprofiled: BTreeSet<ClientId>,
    /// Those that the driver has not taken.
    pub(crate) closures: BTreeMap<Reason, Closures>,
    /// The parcels of this round, and the memory of their replies.
    open: BTreeMap<ClientId, Parcel>,
    open_bytes: usize,
    /// The clients that get their next page, in turn.
    queue: VecDeque<ClientId>,
    /// The memory of replies at each stage of their way.
    uncommitted_bytes: usize,
    undelivered_bytes: usize,
    unwritten_bytes: usize,
    /// The long messages that some receiver may still hold, the oldest first, and their size.
    shared: VecDeque<Bytes>,
    shared_bytes: usize,
    /// What else subscribers held when that was last counted, plus the messages since.
    copied_message_bytes: usize,
}

impl Clients {
    /// Those that are not about to be closed.
    pub(crate) fn connected(&self) -> impl Iterator<Item = (ClientId, &Client)> {
        self.all.iter().filter(|(_, client)| !client.is_closing).map(|(id, client)| (*id, &**client))
    }

    /// The one that other clients know by this number.
    pub(crate) fn find(&self, number: u64) -> Option<ClientId> {
        self.by_number.get(&number).copied()
    }

    pub(crate) fn insert(&mut self, id: ClientId, client: Client) {
        self.by_number.insert(client.number, id);
        self.all.insert(id, Box::new(client));
    }

    pub(crate) fn remove(&mut self, id: ClientId) {
        let Some(client) = self.all.remove(&id) else { return };
        self.by_number.remove(&client.number);
        self.undelivered_bytes -= client.outgoing.parcel.output.held_bytes();
        self.unwritten_bytes -= client.outgoing.unwritten_bytes();
    }

    // --- the round -----------------------------------------------------------------------------------------------

    pub(crate) fn parcel(&mut self, id: ClientId) -> &mut Parcel {
        self.open.entry(id).or_default()
    }

    pub(crate) fn close(&mut self, id: ClientId, close: Close) {
        self.hold_for_everything(id);
        self.parcel(id).close(Some(close));
    }

    /// What the replies of this round to a client depend on so far. Its further requests share that, so their records stay in order.
    pub(crate) fn dependency_of(&self, id: ClientId) -> Dependency {
        self.open.get(&id).map(|parcel| parcel.dependency).unwrap_or_default()
    }

    /// Lets nothing more reach a client before all that has run is true.
    pub(crate) fn hold_for_everything(&mut self, id: ClientId) {
        self.parcel(id).dependency = Dependency::Everything;
    }

    /// Notes that a request has changed data.
    pub(crate) fn note_write(&mut self, id: ClientId, changed_bytes: usize) {
        let parcel = self.parcel(id);
        parcel.has_written = true;
        parcel.changed_bytes += changed_bytes;
        parcel.dependency = Dependency::Everything;
    }

    /// Makes sure that this round has a step for the client's session.
    pub(crate) fn require_step(&mut self, id: ClientId, dependency: Dependency) {
        self.write(id, dependency, |_, _| {});
    }

    /// Sends replies that an earlier executor has encoded.
    pub(crate) fn replay(&mut self, id: ClientId, replies: &[u8]) {
        self.write(id, Dependency::Everything, |output, _| output.push_encoded(replies));
        self.parcel(id).changed_bytes += replies.len();
    }

    /// Sends the reply to a request, unless the client has turned replies off. Returns whether it did.
    pub(crate) fn reply(&mut self, id: ClientId, response: Response, dependency: Dependency) -> bool {
        let Some(client) = self.all.get_mut(&id) else { return false };
        let is_wanted = client.replies == Replies::On || matches!(response, Response::Value(Reply::Push(_)));
        if let Replies::Skip(left) = client.replies {
            client.replies = if left > 1 { Replies::Skip(left - 1) } else { Replies::On };
        }

        if let Some(trail) = &mut client.trail {
            trail.answered_bytes = client.incoming.request_end;
            trail.blocked = None;
            if trail.may_change_profile {
                self.unprofiled.insert(id);
            }
        }

        // Later replies wait also for one that is not sent, since they tell the client that its request is done.
        self.write(id, dependency, |output, protocol| {
            if is_wanted {
                output.push(response, protocol);
            }
        });
        is_wanted
    }

    /// Sends something that may follow from any request so far.
    pub(crate) fn send(&mut self, id: ClientId, response: Response) {
        self.write(id, Dependency::Everything, |output, protocol| output.push(response, protocol));
    }

    /// Sends a published message to its receivers. Each form of it has `text` as its last item.
    pub(crate) fn send_messages(&mut self, text: &[u8], messages: Vec<(Reply, Vec<ClientId>)>) {
        let is_shared = text.len() >= MIN_SHARED_BYTES && count_receivers(&messages) > 1;
        let shared = is_shared.then(|| Bytes::copy_from_slice(text));
        let before = self.uncommitted_bytes;
        for (message, receivers) in messages {
            match (message, &shared) {
                (Reply::Push(mut items), Some(text)) => {
                    items.pop();
                    for id in receivers {
                        self.write(id, Dependency::Everything, |output, protocol| {
                            output.push_shared(&items, text, protocol)
                        });
                    }
                }
                (message, _) => self.send_copies(&message, receivers),
            }
        }
        self.copied_message_bytes += self.uncommitted_bytes - before;
        self.shared_bytes += shared.as_ref().map_or(0, Bytes::len);
        self.shared.extend(shared);
    }

    /// Encodes a message once for each version of the protocol.
    fn send_copies(&mut self, message: &Reply, receivers: Vec<ClientId>) {
        let (mut in_resp2, mut in_resp3) = (Vec::new(), Vec::new());
        for id in receivers {
            self.write(id, Dependency::Everything, |output, protocol| {
                let encoded = if protocol == Protocol::Resp2 { &mut in_resp2 } else { &mut in_resp3 };
                if encoded.is_empty() {
                    message.encode(protocol, encoded);
                }
                output.push_encoded(encoded);
            });
        }
    }

    fn write(&mut self, id: ClientId, dependency: Dependency, write: impl FnOnce(&mut Output, Protocol)) {
        let Some(client) = self.all.get_mut(&id) else { return };
        let parcel = self.open.entry(id).or_default();
        parcel.dependency = parcel.dependency.max(dependency);
        let output = &mut parcel.output;
        let encoded_before = output.encoded_bytes();
        let held_before = output.held_bytes();
        let listings_before = output.listings();
        write(output, client.protocol);

        client.outgoing.sent_bytes += (output.encoded_bytes() - encoded_before) as u64;
        client.outgoing.listings += output.listings() - listings_before;
        self.open_bytes += output.held_bytes() - held_before;
        self.uncommitted_bytes += output.held_bytes() - held_before;
    }

    pub(crate) const fn open_bytes(&self) -> usize {
        self.open_bytes
    }

    /// How many clients get something from this round.
    pub(crate) fn open_parcels(&self) -> usize {
        self.open.len()
    }

    /// Takes the parcels of the round, each with the mark that it must wait for.
    pub(crate) fn seal(&mut self, horizon: Horizon) -> impl Iterator<Item = (Watermark, ClientId, Parcel)> {
        self.open_bytes = 0;

        std::mem::take(&mut self.open).into_iter().map(move |(id, mut parcel)| {
            let client = self.all.get_mut(&id);
            let earlier = client.as_ref().map(|client| client.outgoing.mark).unwrap_or_default();
            let mark = horizon.mark_for(parcel.dependency, earlier);
            if let Some(client) = client {
                client.outgoing.mark = mark;
                parcel.step = client.take_step();
            }
            (mark, id, parcel)
        })
    }

    /// Releases the parcels of the round without holding them.
    pub(crate) fn release_open(&mut self) {
        self.open_bytes = 0;
        let parcels = std::mem::take(&mut self.open);
        self.release(parcels);
    }

    /// Lets a session go once it has got what is committed, which are the batches up to `settled`.
    pub(crate) fn dismiss(&mut self, id: ClientId, settled: Point) {
        let Some(client) = self.all.get_mut(&id) else { return };
        client.is_closing = true;
        client.transaction = None;
        client.incoming.discard();

        let is_clean = !self.open.contains_key(&id) && client.trail.as_ref().is_none_or(|trail| trail.held_steps == 0);
        client.outgoing.farewell = Some(Farewell { settled, is_clean });
        if !std::mem::replace(&mut client.outgoing.is_queued, true) {
            self.queue.push_front(id);
        }
    }

    /// Drops the parcels of the round, when those that were held are dropped.
    pub(crate) fn discard_open(&mut self) {
        self.open.clear();
        self.open_bytes = 0;
        self.uncommitted_bytes = 0;
    }

    // --- after the commit ----------------------------------------------------------------------------------------

    /// Takes parcels that have become true.
    pub(crate) fn release(&mut self, parcels: impl IntoIterator<Item = (ClientId, Parcel)>) {
        let mut short = Vec::new();
        for (id, parcel) in parcels {
            self.uncommitted_bytes -= parcel.output.held_bytes();
            let Some(Client { outgoing, trail, .. }) = self.all.get_mut(&id).map(Box::as_mut) else { continue };
            if let Some(trail) = trail.as_mut().filter(|_| parcel.step.is_some()) {
                trail.held_steps -= 1;
            }

            self.undelivered_bytes += parcel.output.held_bytes();
            outgoing.parcel.append(parcel);
            if std::mem::replace(&mut outgoing.is_queued, true) {
                continue;
            }
            if outgoing.is_short() { short.push(id) } else { self.queue.push_back(id) }
        }
        // Short replies go before the next pages of long ones, and keep their order.
        short.into_iter().rev().for_each(|id| self.queue.push_front(id));
    }

    pub(crate) fn note_written(&mut self, id: ClientId, written_bytes: u64) {
        let Some(Client { outgoing, .. }) = self.all.get_mut(&id).map(Box::as_mut) else { return };
        self.unwritten_bytes -= outgoing.unwritten_bytes();
        outgoing.note_written(written_bytes);
        self.unwritten_bytes += outgoing.unwritten_bytes();
        if !outgoing.parcel.output.is_empty() && !std::mem::replace(&mut outgoing.is_queued, true) {
            self.queue.push_back(id);
        }
    }

    pub(crate) fn can_deliver(&self) -> bool {
        !self.queue.is_empty()
    }

    /// Returns the deliveries of one round, and makes the clients runnable that may have waited for them. Pages are small while
    /// more than `max_unwritten_bytes` are under way.
    pub(crate) fn deliver(&mut self, max_unwritten_bytes: usize, runnable: &mut VecDeque<ClientId>) -> Vec<Dispatch> {
        let mut deliveries = Vec::with_capacity(self.queue.len());
        let mut paged_bytes = 0;
        while paged_bytes < PAGED_BYTES_PER_ROUND
            && let Some(id) = self.queue.pop_front()
        {
            let Some(client) = self.all.get_mut(&id) else { continue };
            let outgoing = &mut client.outgoing;
            // Wide windows get only half of the memory, so that a few distant clients cannot make all pages small.
            let pace = if self.unwritten_bytes < max_unwritten_bytes / 2 {
                Pace::FULL.widened_to(outgoing.window_bytes)
            } else if self.unwritten_bytes < max_unwritten_bytes {
                Pace::FULL
            } else {
                Pace::FRUGAL
            };
            if outgoing.can_deliver(pace) {
                self.undelivered_bytes -= outgoing.parcel.output.held_bytes();
                self.unwritten_bytes -= outgoing.unwritten_bytes();
                let is_short = outgoing.is_short();
                let dispatch = outgoing.deliver(id, pace);
                self.undelivered_bytes += outgoing.parcel.output.held_bytes();
                self.unwritten_bytes += outgoing.unwritten_bytes();
                paged_bytes += if is_short { 0 } else { dispatch.delivery.bytes.len() };
                deliveries.push(dispatch);
            }
            deliveries.extend(outgoing.take_notice().map(|notice| Dispatch::of_notice(id, notice)));

            outgoing.is_queued = outgoing.can_deliver(pace);
            if outgoing.is_queued {
                self.queue.push_back(id);
            } else if std::mem::take(&mut outgoing.holds_requests_up) {
                runnable.push_back(id);
            }
        }
        while let Some(text) = self.shared.pop_front_if(|text| text.is_unique()) {
            self.shared_bytes -= text.len();
        }
        deliveries
    }

    // --- memory --------------------------------------------------------------------------------------------------

    /// The memory of all replies and messages.
    pub(crate) const fn held_bytes(&self) -> usize {
        self.uncommitted_bytes + self.undelivered_bytes + self.unwritten_bytes + self.shared_bytes
    }

    /// No more of that belongs to messages.
    pub(crate) fn message_bytes(&self) -> usize {
        self.held_bytes().min(self.shared_bytes + self.copied_message_bytes)
    }

    pub(crate) fn recount_messages(&mut self, is_subscriber: impl Fn(ClientId) -> bool) {
        self.shared.retain(|text| !text.is_unique());
        self.shared_bytes = self.shared.iter().map(Bytes::len).sum();
        let sizes = self.all.iter().map(|(id, client)| (*id, client.outgoing.held_bytes()));
        let of_subscribers = sizes.filter(|(id, held_bytes)| *held_bytes > 0 && is_subscriber(*id));
        self.copied_message_bytes = of_subscribers.map(|(_, held_bytes)| held_bytes).sum();
    }

    /// Whether a client has not read what is committed for it.
    pub(crate) const fn has_unwritten(&self) -> bool {
        self.undelivered_bytes + self.unwritten_bytes > 0
    }

    /// Those of all committed listings.
    pub(crate) fn excerpts(&self) -> impl Iterator<Item = &Excerpt> {
        self.all.values().flat_map(|client| client.outgoing.parcel.output.excerpts())
    }
}
