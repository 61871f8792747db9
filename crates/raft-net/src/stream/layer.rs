//! A protocol over an accepted socket that has an end of its own, such as TLS.
//!
//! Many clients close with TLS's `close_notify`, and keep their socket open until the server has answered it. That message is
//! encrypted like data, so only reading up to it shows it. The bytes before it are kept for the reader.

use std::io;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::task::{Context, Poll, Waker, ready};
use std::time::Instant;

use bytes::{Buf, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, ReadBuf};
use tokio::task::coop::unconstrained;

use super::{Io, Socket, abandoned};
use crate::pause_detector::Pauses;
use crate::platform;

/// About what the kernel buffers. The close of a socket does not show behind more input either.
const MAX_AHEAD_BYTES: usize = 128 << 10;

pub(super) struct Layer {
    state: Arc<Mutex<State>>,
    pauses: Pauses,
    socket: Socket,
}

/// Lets the socket look for the end, from any thread.
#[derive(Debug)]
pub(super) struct WeakLayer(Weak<Mutex<State>>);

struct State {
    io: Box<dyn Io>,
    /// What was read in search of the end.
    ahead: BytesMut,
    /// How the input ends behind those bytes, once that is known.
    end: Option<io::Result<()>>,
    /// Of the last read that had to wait.
    reader: Waker,
}

impl Layer {
    pub(super) fn new(io: Box<dyn Io>, pauses: Pauses, socket: Socket) -> Self {
        let state = State { io, ahead: BytesMut::new(), end: None, reader: Waker::noop().clone() };
        Self { state: Arc::new(Mutex::new(state)), pauses, socket }
    }

    pub(super) fn downgrade(&self) -> WeakLayer {
        WeakLayer(Arc::downgrade(&self.state))
    }
}

impl WeakLayer {
    pub(super) fn has_ended(&self) -> bool {
        self.0.upgrade().is_some_and(|state| lock(&state).has_ended())
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

impl State {
    /// Reads what has arrived, without waiting.
    fn has_ended(&mut self) -> bool {
        // The socket wakes only the last one that has asked it, and that must remain the reader.
        let mut context = Context::from_waker(&self.reader);

        while self.end.is_none() && self.ahead.len() < MAX_AHEAD_BYTES {
            // The runtime would report "nothing yet" to a task that has used up its turn.
            let Poll::Ready(read) = pin!(unconstrained(self.io.read_buf(&mut self.ahead))).poll(&mut context) else {
                break;
            };
            if !matches!(read, Ok(1..)) {
                self.end = Some(read.map(drop));
            }
            self.reader.wake_by_ref();
        }

        self.end.is_some()
    }

    fn poll_read(&mut self, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if !self.ahead.is_empty() {
            let count = self.ahead.len().min(buffer.remaining());
            self.ahead.copy_to_slice(buffer.initialize_unfilled_to(count));
            buffer.advance(count);
            return Poll::Ready(Ok(()));
        }
        if let Some(end) = &mut self.end {
            return Poll::Ready(std::mem::replace(end, Ok(())));
        }

        let read = Pin::new(&mut self.io).poll_read(context, buffer);
        if read.is_pending() {
            self.reader.clone_from(context.waker());
        }
        read
    }
}

impl AsyncRead for Layer {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let mut state = lock(&self.state);
        let filled_before = buffer.filled().len();
        ready!(state.poll_read(context, buffer))?;

        let age = || platform::input_age(&*self.socket.tcp()?);
        if buffer.filled().len() > filled_before && self.pauses.is_abandoned(Instant::now(), || state.has_ended(), age)
        {
            buffer.set_filled(filled_before);
            return Poll::Ready(Err(abandoned()));
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Layer {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut lock(&self.state).io).poll_write(context, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut lock(&self.state).io).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut lock(&self.state).io).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncWriteExt, DuplexStream};
    use tokio::net::{TcpListener, TcpStream};

    use super::*;
    use crate::Stream;
    use crate::internal::PauseDetector;

    /// A layered stream, the other end of its layer, and the other end of its socket, which stays open.
    async fn layered() -> (Stream, DuplexStream, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let pause_detector = PauseDetector::start(&tokio::runtime::Handle::current(), || {});
        pause_detector.set_sole_server(true);
        let below = Stream::accepted(listener.accept().await.unwrap().0, pause_detector).unwrap();

        let (near, far) = tokio::io::duplex(4 * MAX_AHEAD_BYTES);
        (Stream::layered(near, below.socket().clone()), far, client)
    }

    #[tokio::test]
    async fn the_end_of_the_layer_is_a_close_and_its_input_stays() {
        let (mut stream, mut far, _client) = layered().await;
        far.write_all(b"request").await.unwrap();
        assert!(!stream.socket().has_peer_closed());

        far.shutdown().await.unwrap();
        assert!(stream.socket().has_peer_closed());

        let mut input = String::new();
        stream.read_to_string(&mut input).await.unwrap();
        assert_eq!(input, "request");
    }

    #[tokio::test]
    async fn a_waiting_reader_gets_what_arrives_after_a_search() {
        let (mut stream, mut far, _client) = layered().await;
        let socket = stream.socket().clone();
        let reader = tokio::spawn(async move { stream.read_u8().await.unwrap() });
        tokio::task::yield_now().await;

        assert!(!socket.has_peer_closed());
        far.write_all(b"x").await.unwrap();
        assert_eq!(reader.await.unwrap(), b'x');
    }

    #[tokio::test]
    async fn the_search_is_bounded() {
        let (stream, mut far, _client) = layered().await;
        far.write_all(&vec![0; 3 * MAX_AHEAD_BYTES]).await.unwrap();
        far.shutdown().await.unwrap();

        assert!(!stream.socket().has_peer_closed());
    }
}
