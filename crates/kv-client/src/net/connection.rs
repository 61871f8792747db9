//! One connection to one server: many requests in flight, with responses in any order; or many watches.
//!
//! Two small tasks own the two halves of the socket. Callers queue their bytes, and the writing task sends all that is queued
//! together. The reading task delivers each response to its caller, and waits for none of them. Both end with the connection, and
//! then every request still in flight fails, and every watch.

use std::net::SocketAddr;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use kv_store::api::{RequestBody, RequestError, Response};
use raft_net::{Announcement, Dialer, Encryption, Frame, FrameCodec, Hello, Socket, Stream, Welcome};
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{Mutex, Semaphore, mpsc, oneshot};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::codec::Decoder;

use crate::config::{MAX_FRAME_BYTES, MAX_IN_FLIGHT};
use crate::error::ConnectionError;
use crate::net::feed::{FeedReceiver, WatchMessage, feed};
use crate::net::in_flight::{InFlight, MAX_UNSENT_BYTES, Waiter, request_frame};

/// How long a server may be silent towards watches, to which it sends something at least every 10 s. Then it counts as gone.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// A request of more bytes than this may be in flight for longer than a response takes.
const LARGE_BYTES: usize = 16 << 10;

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
    /// How many of the bytes written to the socket are not those of requests: the handshake, and what TLS adds.
    overhead_bytes: Arc<AtomicU64>,
    /// One permit per request in flight.
    slots: Semaphore,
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
    /// Connects and shakes hands, within `limit`.
    pub(crate) async fn open(
        dialer: &Dialer,
        encryption: Option<&dyn Encryption>,
        hello: &Hello,
        purpose: Purpose,
        limit: Duration,
    ) -> Result<(Self, Welcome), raft_net::ConnectError> {
        let (framed, welcome, _) =
            dialer.open(encryption, hello, &Announcement::default(), limit, MAX_FRAME_BYTES).await?;
        let parts = framed.into_parts();
        let socket = parts.io.socket().clone();
        // A server may be slow to read, and respond all the same.
        let _ = socket.allow_slow_reader();
        let overhead_bytes = Arc::new(AtomicU64::new(socket.written_bytes()));
        let (reading, writing) = tokio::io::split(parts.io);
        let in_flight = Arc::new(InFlight::default());
        let closer = CloseOnDrop(Arc::clone(&in_flight));
        let reader = tokio::spawn(read_frames(reading, parts.read_buf, purpose, closer));
        let writer =
            tokio::spawn(write_requests(writing, socket.clone(), Arc::clone(&overhead_bytes), Arc::clone(&in_flight)));
        let tasks = [reader.abort_handle(), writer.abort_handle()];
        let slots = Semaphore::new(MAX_IN_FLIGHT);
        let is_local = socket.peer_address().is_some_and(|address| address.ip().to_canonical().is_loopback());
        let is_confidential = encryption.is_some() || is_local || dialer.is_direct();
        let (logins, last_denial) = Default::default();
        let connection = Self { socket, overhead_bytes, slots, in_flight, tasks, is_confidential, logins, last_denial };
        Ok((connection, welcome))
    }

    /// Whether the connection still carries requests.
    pub(crate) fn is_open(&self) -> bool {
        !self.in_flight.is_closed()
    }

    /// Sends a request and waits for its response with its payload: until `until`, which the server knows, too; and longer,
    /// though not beyond `deadline`, while request or response still make progress over a slow network. Mostly only the last of
    /// the three waits takes any time, and needs a timer.
    pub(crate) async fn request_with_payload(
        &self,
        body: &RequestBody,
        payload: &Bytes,
        origin: Option<&SocketAddr>,
        until: Instant,
        deadline: Instant,
    ) -> Result<(Response, Bytes), ConnectionError> {
        let _slot = match self.slots.try_acquire() {
            Ok(slot) => slot,
            Err(_) => match Box::pin(timeout_at(until, self.slots.acquire())).await {
                Ok(Ok(slot)) => slot,
                Ok(Err(_)) | Err(_) => return Err(ConnectionError::NotSent),
            },
        };
        let (sender, mut receiver) = oneshot::channel();
        let request = self.in_flight.enter_request(sender)?;
        let patience = until.saturating_duration_since(Instant::now());
        let (sent, is_large) = {
            let frame = request_frame(request.id, body.clone(), payload.clone(), patience, origin);
            (self.in_flight.send(&frame, until).await?, frame.size_bytes() > LARGE_BYTES)
        };
        let mut now = Instant::now();
        let mut wait = Wait { patience, deadline, moved_at: now, progress: self.progress(sent, is_large) };
        loop {
            if let Ok(response) = timeout_at(wait.next_check(now), &mut receiver).await {
                return response.map_err(|_| ConnectionError::Lost(self.close_reason()));
            }
            now = Instant::now();
            if wait.is_over(now, self.progress(sent, is_large)) {
                self.close_if_cut(patience);
                return Err(ConnectionError::Silent);
            }
        }
    }

    /// How many bytes have arrived of a request that ends at byte `sent`, and how many were received. That a small request has
    /// arrived is no progress: the host of a paused process acknowledges it.
    fn progress(&self, sent: u64, is_large: bool) -> (u64, u64) {
        let acknowledged = || self.socket.acknowledged_bytes().unwrap_or(0);
        let arrived = if is_large {
            acknowledged().saturating_sub(self.overhead_bytes.load(Ordering::Relaxed)).min(sent)
        } else {
            0
        };
        (arrived, self.in_flight.received_bytes())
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

/// How long a request waits for its response: `patience` after the last progress, and never beyond the deadline.
struct Wait {
    patience: Duration,
    deadline: Instant,
    moved_at: Instant,
    /// How many bytes have arrived, there and here.
    progress: (u64, u64),
}

impl Wait {
    fn next_check(&self, now: Instant) -> Instant {
        (now + self.patience / 4).min(self.moved_at + self.patience).min(self.deadline)
    }

    fn is_over(&mut self, now: Instant, progress: (u64, u64)) -> bool {
        if progress != self.progress {
            (self.moved_at, self.progress) = (now, progress);
        }
        now >= self.deadline || now >= self.moved_at + self.patience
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

async fn read_frames(mut socket: ReadHalf<Stream>, mut buffer: BytesMut, purpose: Purpose, closer: CloseOnDrop) {
    let in_flight = &closer.0;
    let mut codec = FrameCodec::new(MAX_FRAME_BYTES);
    let reason = loop {
        match codec.decode(&mut buffer) {
            Ok(Some(frame)) => match (in_flight.deliver(&frame), &purpose) {
                (Ok(false), Purpose::Stream(frames)) if frames.send(frame).await.is_err() => return,
                (Ok(_), _) => continue,
                (Err(reason), _) => break reason,
            },
            Ok(None) => {}
            Err(error) => break format!("the server sent an invalid frame: {error}"),
        }
        let read = match purpose {
            Purpose::Requests | Purpose::Stream(_) => socket.read_buf(&mut buffer).await,
            Purpose::Watches => {
                // Watches take what they have before there is more, so that only slow ones are ended.
                tokio::task::yield_now().await;
                match timeout(IDLE_TIMEOUT, socket.read_buf(&mut buffer)).await {
                    Ok(read) => read,
                    Err(_) => break format!("the server has been silent for {} s", IDLE_TIMEOUT.as_secs()),
                }
            }
        };
        match read {
            Ok(0) => break "the server closed the connection".to_owned(),
            Ok(read_bytes) => in_flight.note_received(read_bytes),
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
        let frame = request_frame(1, RequestBody::NodeStatus, Bytes::new(), IDLE_TIMEOUT, None);
        in_flight.send(&frame, Instant::now() + IDLE_TIMEOUT).await.unwrap();
        listener.accept().await.unwrap().0.read_exact(&mut vec![0; 22 + frame.size_bytes()]).await.unwrap();
        assert_eq!(overhead_bytes.load(Ordering::Relaxed), 22);
    }

    /// A megabyte at 4 Mbit/s takes 2 s, more than an attempt has for its response. To send it again would take as long.
    #[test]
    fn progress_extends_the_wait_and_silence_does_not() {
        let (begun, second) = (Instant::now(), Duration::from_secs(1));
        let wait = || Wait { patience: second, deadline: begun + 5 * second, moved_at: begun, progress: (0, 0) };
        let gives_up_after = |moves_for: Duration| {
            let (mut wait, mut now) = (wait(), begun);
            loop {
                now = wait.next_check(now);
                let moved = (now - begun).min(moves_for).as_millis() as u64;
                if wait.is_over(now, (moved, 0)) {
                    return now - begun;
                }
            }
        };
        assert_eq!(gives_up_after(Duration::ZERO), second);
        assert_eq!(gives_up_after(2 * second), 3 * second);
        assert_eq!(gives_up_after(60 * second), 5 * second, "the caller waits no longer");
    }
}
