//! What is in flight on one connection: frames that wait for the socket, and those who wait for responses and events.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use kv_store::api::{Push, Request, RequestBody, Response};
use kv_store::protocol::disguise;
use raft_net::{Frame, FrameKind};
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, timeout_at};

use crate::config::MAX_FRAME_BYTES;
use crate::error::ConnectionError;
use crate::net::feed::{FeedSender, WatchMessage};

/// How much may wait for the socket before callers wait, too. One more request may exceed it.
pub(crate) const MAX_UNSENT_BYTES: usize = 1 << 20;

/// How many watches share a connection: fewer than the requests that a server accepts at a time, as each watch is one.
const WATCHES_PER_CONNECTION: usize = 256;

/// How long a server may take to end a watch. Nobody waits for that.
const UNWATCH_TIMEOUT: Duration = Duration::from_secs(30);

/// The request ID of all probes. Their responses count only as received bytes.
const PROBE_ID: u64 = u64::MAX;

/// The response to a request in flight.
pub(crate) type Awaited = oneshot::Receiver<(Response, Bytes)>;

/// The requests and watches of one connection.
#[derive(Debug, Default)]
pub(crate) struct InFlight {
    state: Mutex<State>,
    /// There is something to send.
    unsent: Notify,
    /// What there was to send has been taken, or the connection is closed.
    room: Notify,
    /// How many bytes came from the server.
    received_bytes: AtomicU64,
}

#[derive(Default)]
struct State {
    next_id: u64,
    waiters: BTreeMap<u64, Waiter>,
    /// Frames that wait for the socket.
    unsent: BytesMut,
    /// How many bytes of frames there were, the unsent ones included.
    total_bytes: u64,
    /// Whether no more watches may enter.
    is_retired: bool,
    /// Why the connection was closed, once it is.
    closed: Option<String>,
}

/// Without the frames: one may have a password.
impl std::fmt::Debug for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("State")
            .field("waiters", &self.waiters.len())
            .field("closed", &self.closed)
            .finish_non_exhaustive()
    }
}

/// Who waits for what a server sends.
#[derive(Debug)]
pub(crate) enum Waiter {
    /// A request, for its one response.
    Response(oneshot::Sender<(Response, Bytes)>),
    /// A watch, for its messages.
    Watch(FeedSender),
}

/// A request that waits for its response. Dropped, it waits no longer.
pub(crate) struct PendingRequest<'a> {
    pub(crate) id: u64,
    in_flight: &'a InFlight,
    must_withdraw: bool,
    origin: Option<&'a SocketAddr>,
}

impl<'a> PendingRequest<'a> {
    /// If this is dropped without a response, the server is asked to leave the write of this client undone.
    pub(crate) const fn withdraw_if_dropped(&mut self, origin: Option<&'a SocketAddr>) {
        self.must_withdraw = true;
        self.origin = origin;
    }
}

impl Drop for PendingRequest<'_> {
    fn drop(&mut self) {
        let is_unanswered = self.in_flight.lock().waiters.remove(&self.id).is_some();
        if !is_unanswered || !self.must_withdraw {
            return;
        }

        let id = self.in_flight.lock().take_id();
        let frame = request_frame(id, RequestBody::Unwatch { id: self.id }, Bytes::new(), UNWATCH_TIMEOUT, self.origin);
        // The connection may be closed.
        let _ = self.in_flight.send_at_once(&frame);
    }
}

impl InFlight {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Enters a request that waits for its response.
    pub(crate) fn enter_request(
        &self,
        response: oneshot::Sender<(Response, Bytes)>,
    ) -> Result<PendingRequest<'_>, ConnectionError> {
        let id = self.enter(Waiter::Response(response)).ok_or(ConnectionError::NotSent)?;
        Ok(PendingRequest { id, in_flight: self, must_withdraw: false, origin: None })
    }

    /// Enters a request or a watch and returns its ID; `None` if the connection is closed, or has no room for one more watch.
    pub(crate) fn enter(&self, waiter: Waiter) -> Option<u64> {
        let mut state = self.lock();
        let is_full =
            matches!(waiter, Waiter::Watch(_)) && (state.is_retired || state.waiters.len() >= WATCHES_PER_CONNECTION);
        if state.closed.is_some() || is_full {
            return None;
        }

        let id = state.take_id();
        state.waiters.insert(id, waiter);
        Some(id)
    }

    /// Accepts no more watches; existing ones continue.
    pub(crate) fn retire(&self) {
        self.lock().is_retired = true;
    }

    // --- sending -------------------------------------------------------------------------------------------------

    /// Queues a frame for the socket, once there is room. Returns at which byte it ends.
    pub(crate) async fn send(&self, frame: &Frame, until: Instant) -> Result<u64, ConnectionError> {
        match self.try_send(frame)? {
            Some(end) => Ok(end),
            // Boxed, so that the future of every request stays small.
            None => Box::pin(self.send_later(frame, until)).await,
        }
    }

    async fn send_later(&self, frame: &Frame, until: Instant) -> Result<u64, ConnectionError> {
        loop {
            let room = self.room.notified();
            // There may be room since, without a notification to come.
            if let Some(end) = self.try_send(frame)? {
                return Ok(end);
            }
            timeout_at(until, room).await.map_err(|_| ConnectionError::NotSent)?;
        }
    }

    /// The same at once; `None` if there is no room.
    fn try_send(&self, frame: &Frame) -> Result<Option<u64>, ConnectionError> {
        let state = self.lock();
        if state.closed.is_none() && state.unsent.len() >= MAX_UNSENT_BYTES {
            return Ok(None);
        }
        self.append(state, frame).map(Some)
    }

    /// Queues a small frame even without room, since it must not wait behind all those that wait for room.
    pub(crate) fn send_at_once(&self, frame: &Frame) -> Result<u64, ConnectionError> {
        self.append(self.lock(), frame)
    }

    fn append(&self, mut state: MutexGuard<'_, State>, frame: &Frame) -> Result<u64, ConnectionError> {
        if state.closed.is_some() {
            return Err(ConnectionError::NotSent);
        }

        let is_first = state.unsent.is_empty();
        if let Err(error) = frame.encode(&mut state.unsent, MAX_FRAME_BYTES) {
            drop(state);
            self.close(format!("a request cannot be sent: {error}"));
            return Err(ConnectionError::NotSent);
        }
        state.total_bytes += frame.size_bytes() as u64;
        if is_first {
            self.unsent.notify_one();
        }
        Ok(state.total_bytes)
    }

    /// Returns all that waits for the socket, once there is something. Uses the memory of `sent` for what comes next.
    pub(crate) async fn take_unsent(&self, sent: BytesMut) -> BytesMut {
        while self.lock().unsent.is_empty() {
            self.unsent.notified().await;
        }
        let unsent = std::mem::replace(&mut self.lock().unsent, sent);
        self.room.notify_waiters();
        unsent
    }

    // --- receiving -----------------------------------------------------------------------------------------------

    pub(crate) fn note_received(&self, bytes: usize) {
        self.received_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    pub(crate) fn received_bytes(&self) -> u64 {
        self.received_bytes.load(Ordering::Relaxed)
    }

    /// Delivers a frame, and returns whether somebody waited for it. `Err` says why the server cannot be understood.
    pub(crate) fn deliver(&self, frame: &Frame) -> Result<bool, String> {
        let unreadable = "the server's response cannot be read; upgrade this client";
        match frame.kind {
            FrameKind::Response => {
                let response = Response::decode(&frame.header, &frame.payload).map_err(|_| unreadable)?;
                Ok(self.deliver_response(response, frame.payload.clone()))
            }
            FrameKind::Push => self.deliver_push(frame).map_err(|_| unreadable.to_owned()),
            FrameKind::Hello
            | FrameKind::Welcome
            | FrameKind::Refused
            | FrameKind::Request
            | FrameKind::Raft
            | FrameKind::Node => {
                Err(format!("the server sent a frame of kind {:?} where a response was due", frame.kind))
            }
        }
    }

    /// Drops a response whose caller has left.
    fn deliver_response(&self, response: Response, payload: Bytes) -> bool {
        let mut state = self.lock();
        let Entry::Occupied(entry) = state.waiters.entry(response.id) else { return response.id == PROBE_ID };

        // The first response to a watch starts it, and a second one ends it.
        if let Waiter::Watch(sender) = entry.get()
            && let Some(revision) = response.body.as_ref().ok().and_then(disguise::acknowledged_at)
        {
            sender.try_send(WatchMessage::Started(revision), 0);
            return true;
        }

        let waiter = entry.remove();
        drop(state);

        match waiter {
            // The caller may have left just now.
            Waiter::Response(sender) => _ = sender.send((response, payload)),
            // A watch that ended without an error, or has no room for it, resumes elsewhere.
            Waiter::Watch(sender) => _ = response.body.map_err(|error| sender.try_send(WatchMessage::Ended(error), 0)),
        }

        true
    }

    /// Ends a watch that is too slow. Drops what comes for a watch that has ended.
    fn deliver_push(&self, frame: &Frame) -> Result<bool, raft_net::UnreadableFields> {
        let push: Push = frame.fields()?;
        if !self.lock().waiters.contains_key(&push.id) {
            return Ok(false);
        }

        let message = WatchMessage::read(push.body, &frame.payload);
        let is_too_slow = match self.lock().waiters.get(&push.id) {
            Some(Waiter::Watch(sender)) => !sender.try_send(message, frame.size_bytes()),
            Some(Waiter::Response(_)) | None => false,
        };

        if is_too_slow {
            tracing::debug!(id = push.id, "a watch is read too slowly; it will resume from the history");
            self.end_watch(push.id);
        }

        Ok(true)
    }

    /// Removes a watch and requests the server to end it, unless it has ended.
    pub(crate) fn end_watch(&self, id: u64) {
        let has_ended = self.lock().waiters.remove(&id).is_none();
        if !has_ended {
            self.post(RequestBody::Unwatch { id }, Bytes::new(), UNWATCH_TIMEOUT);
        }
    }

    /// Sends a small request at once, and returns its ID. Nobody waits for its response here.
    pub(crate) fn post(&self, body: RequestBody, payload: Bytes, timeout: Duration) -> u64 {
        let id = self.lock().take_id();
        if matches!(self.try_send(&request_frame(id, body, payload, timeout, None)), Ok(None)) {
            self.close("the server has stopped reading requests".to_owned());
        }
        id
    }

    /// Sends a small request at once; `None` if there is no room for it.
    pub(crate) fn begin_request(&self, body: RequestBody, payload: Bytes, timeout: Duration) -> Option<Awaited> {
        let (sender, response) = oneshot::channel();
        let id = self.enter(Waiter::Response(sender))?;

        if matches!(self.try_send(&request_frame(id, body, payload, timeout, None)), Ok(Some(_))) {
            return Some(response);
        }

        self.lock().waiters.remove(&id);
        None
    }

    /// Asks the server for a sign of life. If there is no room, the requests that take it do the same.
    pub(crate) fn probe(&self) {
        let _ = self.try_send(&request_frame(PROBE_ID, disguise::PROBE, Bytes::new(), UNWATCH_TIMEOUT, None));
    }

    // --- the end -------------------------------------------------------------------------------------------------

    /// Closes the connection and fails everything in flight. The first reason counts.
    pub(crate) fn close(&self, reason: String) {
        let mut state = self.lock();
        state.closed.get_or_insert(reason);
        state.waiters.clear();
        self.room.notify_waiters();
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.lock().closed.is_some()
    }

    pub(crate) fn close_reason(&self) -> String {
        self.lock().closed.clone().unwrap_or_else(|| "the connection was closed".to_owned())
    }
}

impl State {
    const fn take_id(&mut self) -> u64 {
        let id = self.next_id;
        self.next_id += 1;
        id
    }
}

/// The frame of a request that has `left` for its response.
pub(crate) fn request_frame(
    id: u64,
    body: RequestBody,
    payload: Bytes,
    left: Duration,
    origin: Option<&SocketAddr>,
) -> Frame {
    let timeout_ms = u32::try_from(left.as_millis()).unwrap_or(u32::MAX);
    let request = Request { id, timeout_ms, body };
    match origin {
        Some(origin) => Frame::new(FrameKind::Request, &(request, origin), payload),
        None => Frame::new(FrameKind::Request, &request, payload),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame() -> Frame {
        request_frame(1, RequestBody::Write, vec![b'v'; MAX_UNSENT_BYTES / 2].into(), Duration::ZERO, None)
    }

    /// As when a server reads nothing: callers wait, and what waits for the socket does not grow.
    #[tokio::test]
    async fn callers_wait_for_room() {
        let (in_flight, frame, now) = (InFlight::default(), frame(), Instant::now());
        let size = frame.size_bytes() as u64;
        assert_eq!(in_flight.send(&frame, now).await, Ok(size));
        assert_eq!(in_flight.send(&frame, now).await, Ok(2 * size));
        assert_eq!(in_flight.send(&frame, now).await, Err(ConnectionError::NotSent), "its time is over");
        let later = now + Duration::from_secs(3_600);
        let (sent, taken) = tokio::join!(in_flight.send(&frame, later), in_flight.take_unsent(BytesMut::new()));
        assert_eq!((sent, taken.len()), (Ok(3 * size), 2 * frame.size_bytes()));
        assert_eq!(in_flight.take_unsent(BytesMut::new()).await.len(), frame.size_bytes());
    }

    #[tokio::test]
    async fn callers_that_wait_for_room_learn_that_the_connection_is_closed() {
        let (in_flight, frame) = (InFlight::default(), frame());
        while in_flight.try_send(&frame).unwrap().is_some() {}
        let later = Instant::now() + Duration::from_secs(3_600);
        let end = async { in_flight.close("the server has gone".to_owned()) };
        let (sent, ()) = tokio::join!(in_flight.send(&frame, later), end);
        assert_eq!(sent, Err(ConnectionError::NotSent));
    }
}
