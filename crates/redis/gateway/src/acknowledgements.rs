//! Which replies have reached a client's host.
//!
//! A write to a socket succeeds although the client's machine is gone. So a reply that is written only makes room for the next one.
//! The executor may delete its receipt once TCP has acknowledged it, however long that takes.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io;
use std::time::Duration;

use raft_net::Socket;
use redis_engine::ClientId;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::upstream::{Event, Upstream};

/// The system wakes nobody for an acknowledgement, so it is asked after pauses that double. A busy client's next request comes first.
const FIRST_PAUSE: Duration = Duration::from_millis(25);
const LONGEST_PAUSE: Duration = Duration::from_millis(400);
/// How long acknowledgements are awaited after the end of the input. That also ends when this node gives up on a silent host.
const HALF_CLOSED_LIMIT: Duration = Duration::from_secs(5);

/// Where a reply ends.
#[derive(Clone, Copy, Debug)]
struct Position {
    /// Among the bytes of replies.
    reply_bytes: u64,
    /// Among those on the socket, which include what TLS adds.
    socket_bytes: u64,
}

pub(crate) struct Acknowledgements<'a> {
    socket: &'a Socket,
    id: ClientId,
    upstream: &'a Upstream,
    /// The oldest first. The socket's buffer bounds them.
    awaited: RefCell<VecDeque<Position>>,
    added: Notify,
    input_ended_at: Cell<Option<Instant>>,
}

impl<'a> Acknowledgements<'a> {
    pub(crate) fn new(socket: &'a Socket, id: ClientId, upstream: &'a Upstream) -> Self {
        Self {
            socket,
            id,
            upstream,
            awaited: RefCell::default(),
            added: Notify::new(),
            input_ended_at: Cell::new(None),
        }
    }

    /// Awaits the acknowledgement of all that is written, which is so many bytes of replies.
    pub(crate) fn expect(&self, reply_bytes: u64) {
        let position = Position { reply_bytes, socket_bytes: self.socket.written_bytes() };
        self.awaited.borrow_mut().push_back(position);
        self.added.notify_one();
    }

    /// Reports acknowledgements for as long as it is polled.
    pub(crate) async fn keep_reporting(&self) -> std::convert::Infallible {
        loop {
            self.added.notified().await;
            self.report_all().await;
        }
    }

    /// Returns when none is awaited any more.
    pub(crate) async fn report_all(&self) {
        let mut pause = FIRST_PAUSE;
        while self.awaits_any() {
            sleep(pause).await;
            let has_progressed = self.report().await;
            if !has_progressed && self.has_client_left() {
                self.awaited.borrow_mut().clear();
            }
            pause = if has_progressed { FIRST_PAUSE } else { LONGEST_PAUSE.min(2 * pause) };
        }
    }

    /// A client that has closed only its own half still receives replies, so only an error ends the wait for them.
    pub(crate) async fn handle_end(&self, error: Option<&io::Error>, is_reset_deliberate: bool) {
        let is_reset = error.is_some_and(|error| error.kind() == io::ErrorKind::ConnectionReset);
        if is_reset && is_reset_deliberate {
            self.report_up_to(|| None).await;
        } else {
            self.report().await;
        }
        if error.is_some() {
            self.awaited.borrow_mut().clear();
        }
        self.input_ended_at.set(Some(Instant::now()));
    }

    /// A client that has closed both halves answers a reply with a reset, which disconnects the socket.
    fn has_client_left(&self) -> bool {
        let Some(ended_at) = self.input_ended_at.get() else { return false };
        self.socket.peer_address().is_none() || ended_at.elapsed() > HALF_CLOSED_LIMIT
    }

    fn awaits_any(&self) -> bool {
        !self.awaited.borrow().is_empty()
    }

    /// Returns whether there was anything to report.
    pub(crate) async fn report(&self) -> bool {
        self.report_up_to(|| self.socket.acknowledged_bytes()).await
    }

    /// Without a count of acknowledged bytes, all that is written has arrived.
    async fn report_up_to(&self, acknowledged_bytes: impl FnOnce() -> Option<u64>) -> bool {
        if !self.awaits_any() {
            return false;
        }
        // The room is taken first, so that no later event of the connection overtakes a report.
        let room = self.upstream.reserve().await;
        let acknowledged_bytes = acknowledged_bytes().unwrap_or(u64::MAX);
        let mut awaited = self.awaited.borrow_mut();
        let count = awaited.partition_point(|position| position.socket_bytes <= acknowledged_bytes);
        let Some(last) = awaited.drain(..count).next_back() else { return false };
        if let Ok(room) = room {
            room.send((self.id, Event::Written { bytes: last.reply_bytes, has_arrived: true }));
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use std::pin::Pin;
    use std::task::{Context, Poll, Waker};

    use raft_net::Stream;
    use tokio::io::{AsyncReadExt, AsyncWrite, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};
    use tokio::sync::mpsc;

    use super::*;

    /// Returns a connection with more written to it than its client's host can take.
    async fn overfilled() -> (TcpStream, Stream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let mut served = Stream::tcp(listener.accept().await.unwrap().0).unwrap();
        served.write_all(b"first").await.unwrap();
        let piece = [0; 4_096];
        let mut context = Context::from_waker(Waker::noop());
        let mut fill = || while let Poll::Ready(Ok(_)) = Pin::new(&mut served).poll_write(&mut context, &piece) {};
        tokio::task::coop::unconstrained(async { fill() }).await;
        (client, served)
    }

    #[tokio::test]
    async fn a_reply_is_reported_only_when_it_has_reached_the_clients_host() {
        let (mut client, served) = overfilled().await;
        let (upstream, mut events) = mpsc::channel(1);
        let acknowledgements = Acknowledgements::new(served.socket(), ClientId(1), &upstream);
        acknowledgements.expect(7);
        acknowledgements.report().await;
        // Other systems do not tell.
        assert_eq!(events.is_empty(), served.socket().acknowledged_bytes().is_some());

        client.read_exact(&mut vec![0; served.socket().written_bytes() as usize]).await.unwrap();
        acknowledgements.report_all().await;
        assert!(matches!(events.try_recv(), Ok((_, Event::Written { bytes: 7, has_arrived: true }))));
    }

    #[tokio::test]
    async fn only_the_reset_of_a_client_that_was_just_there_stands_for_an_acknowledgement() {
        use io::ErrorKind::{ConnectionReset, TimedOut};
        for (error, is_deliberate, has_arrived) in [
            (Some(ConnectionReset), true, true),
            (Some(ConnectionReset), false, false),
            (Some(TimedOut), true, false),
            (None, true, false),
        ] {
            let (_client, served) = overfilled().await;
            let (upstream, events) = mpsc::channel(1);
            let acknowledgements = Acknowledgements::new(served.socket(), ClientId(1), &upstream);
            acknowledgements.expect(7);
            acknowledgements.handle_end(error.map(io::Error::from).as_ref(), is_deliberate).await;
            assert_eq!(!events.is_empty(), has_arrived || served.socket().acknowledged_bytes().is_none(), "{error:?}");
            assert_eq!(acknowledgements.awaits_any(), error.is_none() && events.is_empty());
        }
    }
}
