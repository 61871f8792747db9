//! One connection to one server: many requests in flight, with responses in any order; or many watches.
//!
//! Two small tasks own the two halves of the socket. Callers queue their bytes, and the writing task sends all that is queued
//! together. The reading task delivers each response to its caller, and waits for none of them. It also notices a silent
//! server. Both end with the connection, and then every request still in flight fails, and every watch.

use std::net::SocketAddr;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use kv_store::api::{RequestBody, RequestError, Response};
use raft_net::internal::ReadSize;
use raft_net::{Frame, FrameCodec, Socket, Stream, StreamConnection};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{Mutex, Semaphore, SemaphorePermit, mpsc, oneshot};
use tokio::time::{Instant, MissedTickBehavior, interval_at, timeout_at};
use tokio_util::codec::Decoder;

use crate::config::MAX_FRAME_BYTES;
use crate::error::ConnectionError;
use crate::net::feed::{FeedReceiver, WatchMessage, feed};
pub(crate) use crate::net::in_flight::Awaited;
use crate::net::in_flight::{InFlight, MAX_UNSENT_BYTES, Waiter, request_frame};
use crate::net::silence::{CHECK_INTERVAL, Silence, Traffic, Verdict};
use crate::net::slots::{Kind, Slots};
use crate::net::wait::{Limits, Wait};

/// A request of more bytes than this may be in flight for longer than a response takes.
pub(crate) const LARGE_BYTES: usize = 16 << 10;

/// The round trips that a request may need if the nodes are as far from each other as from the client: to a follower, from there
/// to the leader, and from there to a majority.
const REQUEST_ROUND_TRIPS: u32 = 3;

/// A write waits for a slot until so much of its time is left, or half of it. With less, it would only end in doubt.
const LEAST_TIME_OF_WRITE: Duration = Duration::from_secs(1);

/// What a connection is for. Requests do not share one with watches: their responses would wait behind the events.
#[derive(Debug)]
pub(crate) enum Purpose {
    Requests,
    Watches,
    /// One reader gets all frames that nobody else waits for, in order. The connection waits for it.
    Stream(mpsc::Sender<Frame>),
}

/// An open connection. All requests to one server share one.
#[derive(Debug)]
pub(crate) struct Connection {
    socket: Socket,
    /// As measured by the handshake; zero without TCP.
    pub(crate) round_trip: Duration,
    /// How many of the bytes written to the socket are not those of requests: the handshake, and what TLS adds.
    overhead_bytes: Arc<AtomicU64>,
    slots: Slots,
    /// Whether it belongs to a gateway in the server's process.
    is_relayed: bool,
    in_flight: Arc<InFlight>,
    tasks: [tokio::task::AbortHandle; 2],
    /// Whether it is encrypted or stays on this machine, so that it may carry a password.
    pub(crate) is_confidential: bool,
    /// How often it was authenticated.
    pub(crate) logins: AtomicU64,
    /// When and why its credentials were last rejected. Locked during an attempt. It is replaced whole, so a panic does
    /// no harm.
    pub(crate) last_denial: AssertUnwindSafe<Mutex<Option<(Instant, RequestError)>>>,
}

impl Connection {
    /// Starts the tasks of a connection whose handshake is done.
    pub(crate) fn start(framed: StreamConnection, purpose: Purpose, round_trip: Duration, is_relayed: bool) -> Self {
        let parts = framed.into_parts();
        let socket = parts.io.socket().clone();
        // A server may be slow to read, and respond all the same.
        let _ = socket.allow_slow_reader();
        let overhead_bytes = Arc::new(AtomicU64::new(socket.written_bytes()));

        let (reading, writing) = tokio::io::split(parts.io);
        let in_flight = Arc::new(InFlight::default());
        let closer = CloseOnDrop(Arc::clone(&in_flight));
        // The handshake's buffer is larger than an idle connection needs.
        let buffer = BytesMut::from(&*parts.read_buf);
        let reader = tokio::spawn(read_frames(reading, buffer, purpose, socket.clone(), round_trip, closer));
        let writer =
            tokio::spawn(write_requests(writing, socket.clone(), Arc::clone(&overhead_bytes), Arc::clone(&in_flight)));
        let tasks = [reader.abort_handle(), writer.abort_handle()];

        let is_confidential = socket.peer_address().is_some() && socket.is_within_host();
        let (logins, last_denial) = Default::default();
        Self {
            socket,
            round_trip,
            overhead_bytes,
            slots: Slots::new(is_relayed),
            is_relayed,
            in_flight,
            tasks,
            is_confidential,
            logins,
            last_denial,
        }
    }

    /// The time that a request needs for this distance alone.
    pub(crate) fn travel_time(&self) -> Duration {
        REQUEST_ROUND_TRIPS * self.round_trip
    }

    /// Whether the connection still carries requests.
    pub(crate) fn is_open(&self) -> bool {
        !self.in_flight.is_closed()
    }

    /// Sends a request and waits for its response with its payload. Mostly only the last of the waits takes any time, and
    /// needs a timer.
    pub(crate) async fn request_with_payload(
        &self,
        body: &RequestBody,
        payload: &Bytes,
        origin: Option<&SocketAddr>,
        mut limits: Limits,
    ) -> Result<(Response, Bytes), ConnectionError> {
        let _slot_of_kind = match self.slots.of(limits.kind).map(|slots| (slots, slots.try_acquire())) {
            Some((_, Ok(slot))) => Some(slot),
            Some((slots, Err(_))) => Some(Box::pin(self.wait_for_slot(slots, &mut limits)).await?),
            None => None,
        };

        let until = limits.until;
        let _slot = match self.slots.all.try_acquire() {
            Ok(slot) => slot,
            Err(_) => match Box::pin(timeout_at(until, self.slots.all.acquire())).await {
                Ok(Ok(slot)) => slot,
                Ok(Err(_)) | Err(_) => return Err(ConnectionError::NotSent),
            },
        };

        let (sender, mut receiver) = oneshot::channel();
        let mut request = self.in_flight.enter_request(sender)?;
        let upload_end = {
            let timeout = limits.of_server(Instant::now());
            let frame = request_frame(request.id, body.clone(), payload.clone(), timeout, origin);
            let end = match limits.kind {
                Kind::Control => self.in_flight.send_at_once(&frame)?,
                Kind::Write | Kind::Deletion | Kind::Read | Kind::LocalRead => {
                    self.in_flight.send(&frame, until).await?
                }
            };
            (frame.size_bytes() > LARGE_BYTES).then_some(end)
        };

        if self.is_relayed && limits.kind == Kind::Write {
            request.withdraw_if_dropped(origin);
        }

        // A gateway's node has not vanished, however long a probe waits behind other writes.
        if self.is_relayed && limits.is_lengthy {
            limits.until = limits.deadline;
        }
        self.wait_for(&mut receiver, upload_end, limits).await
    }

    /// Waits while the server is alive.
    async fn wait_for_slot<'a>(
        &self,
        slots: &'a Semaphore,
        limits: &mut Limits,
    ) -> Result<SemaphorePermit<'a>, ConnectionError> {
        let began = Instant::now();
        let left = limits.deadline.saturating_duration_since(began);
        let needed = if limits.kind == Kind::Write { LEAST_TIME_OF_WRITE.min(left / 2) } else { Duration::ZERO };
        let too_late = limits.deadline - needed;

        let mut wait = Wait::new(Limits::new(limits.until, limits.deadline), began, self.traffic(None));
        let mut slot = std::pin::pin!(slots.acquire());

        loop {
            if let Ok(slot) = timeout_at(wait.next_check(Instant::now()).min(too_late), &mut slot).await {
                *limits = limits.extended(began.elapsed());
                return slot.map_err(|_| ConnectionError::NotSent);
            }

            let now = Instant::now();
            if wait.is_over(now, self.traffic(None)) {
                return Err(ConnectionError::NotSent);
            }
            if now >= too_late {
                return Err(ConnectionError::Busy);
            }
        }
    }

    /// Sends a small request at once, behind those that were sent before; `None` if the connection has no room for it.
    pub(crate) fn begin_request(&self, body: RequestBody, payload: Bytes, timeout: Duration) -> Option<Awaited> {
        self.in_flight.begin_request(body, payload, timeout)
    }

    /// Waits for a response. A large request ends at the byte `upload_end`. Loses nothing when it is dropped.
    pub(crate) async fn wait_for(
        &self,
        response: &mut Awaited,
        upload_end: Option<u64>,
        limits: Limits,
    ) -> Result<(Response, Bytes), ConnectionError> {
        let mut now = Instant::now();
        let mut wait = Wait::new(limits, now, self.traffic(upload_end));

        loop {
            if let Ok(response) = timeout_at(wait.next_check(now), &mut *response).await {
                return response.map_err(|_| ConnectionError::Lost(self.close_reason()));
            }

            now = Instant::now();
            if wait.is_over(now, self.traffic(upload_end)) {
                self.close_if_cut(wait.patience);
                return Err(ConnectionError::Silent);
            }

            if limits.is_lengthy && wait.is_silent(now) {
                self.in_flight.probe();
            }
        }
    }

    /// How many bytes have arrived of a large request, and how many were received. That a small request has arrived is no progress:
    /// the host of a paused process acknowledges it.
    fn traffic(&self, upload_end: Option<u64>) -> Traffic {
        let acknowledged = || self.socket.acknowledged_bytes().unwrap_or(0);
        let arrived_until = |end| acknowledged().saturating_sub(self.overhead_bytes.load(Ordering::Relaxed)).min(end);
        Traffic { arrived: upload_end.map_or(0, arrived_until), received: self.in_flight.received_bytes() }
    }

    /// Closes a connection whose other host is silent: once the network has healed, TCP would still be silent for seconds.
    fn close_if_cut(&self, patience: Duration) {
        if self.socket.unacknowledged_for().is_some_and(|silence| silence >= patience / 2) {
            self.in_flight.close("the server's host acknowledges no data; check the network".to_owned());
        }
    }

    /// Adds a watch; `None` if the connection is closed or has no room for one more.
    pub(crate) fn subscribe(self: &Arc<Self>) -> Option<Subscription> {
        let (sender, messages) = feed();
        let id = self.in_flight.enter(Waiter::Watch(sender))?;
        Some(Subscription { id, messages, connection: Arc::clone(self) })
    }

    /// Sends a request whose response goes to the reader of [`Purpose::Stream`]. Returns its ID.
    pub(crate) fn post(&self, body: RequestBody, payload: Bytes, timeout: Duration) -> u64 {
        self.in_flight.post(body, payload, timeout)
    }

    /// Accepts no more watches; existing ones continue.
    pub(crate) fn retire(&self) {
        self.in_flight.retire();
    }

    /// Why the connection was closed.
    pub(crate) fn close_reason(&self) -> String {
        self.in_flight.close_reason()
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        for task in &self.tasks {
            task.abort();
        }
    }
}

/// One of the watches that share a connection. Dropping it ends the watch; the last one closes the connection.
#[derive(Debug)]
pub(crate) struct Subscription {
    id: u64,
    messages: FeedReceiver,
    connection: Arc<Connection>,
}

impl Subscription {
    /// Requests the watch from the server, which responds until `until`, with a message for [`Self::next`].
    pub(crate) async fn request(
        &self,
        body: RequestBody,
        payload: Bytes,
        until: Instant,
    ) -> Result<(), ConnectionError> {
        let frame = request_frame(self.id, body, payload, until.saturating_duration_since(Instant::now()), None);
        self.connection.in_flight.send(&frame, until).await.map(drop)
    }

    /// The next message. `None` if there is no more, and the watch must resume with a new subscription: the connection broke,
    /// or too much was buffered. Loses nothing when it is dropped.
    pub(crate) async fn next(&mut self) -> Option<WatchMessage> {
        self.messages.next().await
    }

    /// Allows so many bytes beyond the usual limit to be buffered.
    pub(crate) fn set_extra_room(&self, extra_bytes: usize) {
        self.messages.set_extra_room(extra_bytes);
    }

    /// The connection that it shares.
    pub(crate) const fn connection(&self) -> &Arc<Connection> {
        &self.connection
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.connection.in_flight.end_watch(self.id);
    }
}

/// Closes a connection whose task ends without a reason: with its runtime.
struct CloseOnDrop(Arc<InFlight>);

impl Drop for CloseOnDrop {
    fn drop(&mut self) {
        // The first reason counts.
        self.0.close("the async runtime of the connection was shut down".to_owned());
    }
}

async fn read_frames(
    mut reading: ReadHalf<Stream>,
    mut buffer: BytesMut,
    purpose: Purpose,
    socket: Socket,
    round_trip: Duration,
    closer: CloseOnDrop,
) {
    let in_flight = &closer.0;

    // A server that is reached without TCP is on this machine, and its client has no other.
    let is_checked = socket.peer_address().is_some();
    let mut silence = Silence::new(round_trip);
    let mut checks = interval_at(Instant::now() + CHECK_INTERVAL, CHECK_INTERVAL);
    checks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    let (mut codec, mut read_size) = (FrameCodec::new(MAX_FRAME_BYTES), ReadSize::default());
    let reason = loop {
        match codec.decode(&mut buffer) {
            Ok(Some(frame)) => match (in_flight.deliver(&frame), &purpose) {
                (Ok(false), Purpose::Stream(frames)) => {
                    // A large frame shares the buffer, which each of thousands of streams would keep at that size.
                    if frame.size_bytes() > LARGE_BYTES {
                        buffer = BytesMut::from(&*buffer);
                    }
                    if frames.send(frame).await.is_err() {
                        return;
                    }
                    continue;
                }
                (Ok(_), _) => continue,
                (Err(reason), _) => break reason,
            },
            Ok(None) => {}
            Err(error) => break format!("the server sent an invalid frame: {error}"),
        }

        if matches!(purpose, Purpose::Watches) {
            // Watches take what they have before there is more, so that only slow ones are ended.
            tokio::task::yield_now().await;
        }

        read_size.reserve(&mut buffer);
        let read = tokio::select! {
            biased;
            read = reading.read_buf(&mut buffer) => read,
            _ = checks.tick(), if is_checked => {
                let arrived = socket.acknowledged_bytes().unwrap_or(0);
                match silence.check(Traffic { arrived, received: in_flight.received_bytes() }) {
                    Verdict::Wait => {}
                    Verdict::Probe => in_flight.probe(),
                    Verdict::Dead(silence) => break format!("the server has been silent for {} s", silence.as_secs()),
                }
                continue;
            }
        };

        match read {
            Ok(0) => break "the server closed the connection".to_owned(),
            Ok(read_bytes) => {
                read_size.note(read_bytes);
                in_flight.note_received(read_bytes);
            }
            Err(error) => break format!("the connection broke: {error}"),
        }
    };

    tracing::debug!(reason, "connection ended");
    in_flight.close(reason);
}

async fn write_requests(
    mut writing: WriteHalf<Stream>,
    socket: Socket,
    overhead_bytes: Arc<AtomicU64>,
    in_flight: Arc<InFlight>,
) {
    let (mut bytes, mut request_bytes) = (BytesMut::new(), 0);
    loop {
        bytes.clear();
        if bytes.capacity() > 2 * MAX_UNSENT_BYTES {
            // A connection lives long, and is idle for most of it.
            bytes = BytesMut::new();
        }

        bytes = in_flight.take_unsent(bytes).await;
        let written = async {
            writing.write_all(&bytes).await?;
            writing.flush().await
        };
        if let Err(error) = written.await {
            return in_flight.close(format!("the connection broke: {error}"));
        }

        request_bytes += bytes.len() as u64;
        overhead_bytes.store(socket.written_bytes().saturating_sub(request_bytes), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Else, after many requests over TLS, a large one would seem to have arrived before it has left.
    #[tokio::test]
    async fn bytes_that_a_lower_layer_adds_are_no_progress() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut stream =
            Stream::tcp(tokio::net::TcpStream::connect(listener.local_addr().unwrap()).await.unwrap()).unwrap();
        stream.write_all(&[0; 22]).await.unwrap();
        let (socket, overhead_bytes, in_flight) = (stream.socket().clone(), Arc::default(), Arc::default());
        tokio::spawn(write_requests(
            tokio::io::split(stream).1,
            socket,
            Arc::clone(&overhead_bytes),
            Arc::clone(&in_flight),
        ));
        let patience = Duration::from_secs(30);
        let frame = request_frame(1, RequestBody::NodeStatus, Bytes::new(), patience, None);
        in_flight.send(&frame, Instant::now() + patience).await.unwrap();
        listener.accept().await.unwrap().0.read_exact(&mut vec![0; 22 + frame.size_bytes()]).await.unwrap();
        assert_eq!(overhead_bytes.load(Ordering::Relaxed), 22);
    }
}
