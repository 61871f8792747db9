//! The bytes of a connection, whatever carries them: TCP, TLS over it, a Unix socket, memory.

mod layer;

use std::net::{Shutdown, SocketAddr};
use std::os::fd::AsFd;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};
use std::{fmt, io};

use bytes::{Buf, BytesMut};
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, ReadBuf, ReadHalf, WriteHalf};
use tokio::net::TcpStream;

use self::layer::{Layer, WeakLayer};
use crate::pause_detector::{PauseDetector, Pauses};
use crate::{platform, progress, socket};

/// Encrypts the connections that a [`Dialer`](crate::Dialer) opens. The crate `raft-tls` implements it.
pub trait Encryption: fmt::Debug + Send + Sync {
    /// Runs the handshake on `stream`, and verifies that `host` is at the other end.
    fn connect(&self, stream: Stream, host: &str) -> Encrypting;

    /// Whether [`Encryption::accept_peer`] can succeed.
    ///
    /// Default: `false`, for an encryption that only dials.
    fn accepts_peers(&self) -> bool {
        false
    }

    /// Runs the other side of the handshake, and verifies that a peer has dialled. A rejection is an error of the kind
    /// [`io::ErrorKind::InvalidData`].
    fn accept_peer(&self, _stream: Stream) -> Encrypting {
        Box::pin(async { Err(io::ErrorKind::Unsupported.into()) })
    }

    /// Like [`Encryption::accept_peer`], but also for a client with the credentials of a peer.
    fn accept_trusted(&self, stream: Stream) -> Encrypting {
        self.accept_peer(stream)
    }
}

/// A handshake of an [`Encryption`] in progress.
pub type Encrypting = Pin<Box<dyn Future<Output = io::Result<Stream>> + Send>>;

trait Io: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Io for T {}

/// A stream of bytes in both directions. Writes may be buffered until they are flushed.
pub struct Stream {
    io: Box<dyn Io>,
    /// Bytes that were received, and not read yet.
    peeked: BytesMut,
    socket: Socket,
}

impl Stream {
    /// Creates a stream over TCP that sends at once and detects an unreachable host.
    ///
    /// # Errors
    /// If the connection is closed.
    pub fn tcp(tcp: TcpStream) -> io::Result<Self> {
        Self::over(tcp, None)
    }

    /// The same for a server. If the process is paused and the other side closes the connection meanwhile, its input is dropped, and
    /// reading fails. That does not apply to a [sole server](PauseDetector::set_sole_server).
    ///
    /// # Errors
    /// If the connection is closed.
    pub fn accepted(tcp: TcpStream, pause_detector: Arc<PauseDetector>) -> io::Result<Self> {
        Self::over(tcp, Some(Pauses::new(pause_detector)))
    }

    fn over(tcp: TcpStream, pauses: Option<Pauses>) -> io::Result<Self> {
        socket::set_options(&tcp)?;
        let tcp = Tcp { stream: Mutex::new(tcp), written_bytes: AtomicU64::new(0), pauses, layer: OnceLock::new() };
        let tcp = SharedTcp(Arc::new(tcp));
        Ok(Self::new(tcp.clone(), Socket(Some(tcp))))
    }

    /// Creates a stream that reads and writes through `io`. `socket` is that of the stream below `io`, or the default.
    pub fn new(io: impl AsyncRead + AsyncWrite + Send + Sync + Unpin + 'static, socket: Socket) -> Self {
        Self { io: Box::new(io), peeked: BytesMut::new(), socket }
    }

    /// Like [`Self::new`] for a protocol that can end before its TCP connection does, as TLS does with `close_notify`. A server then
    /// treats that end like a close of `socket`.
    pub fn layered(io: impl AsyncRead + AsyncWrite + Send + Sync + Unpin + 'static, socket: Socket) -> Self {
        let Some(tcp) = socket.0.as_ref().map(|tcp| &tcp.0) else { return Self::new(io, socket) };
        let Some(pauses) = &tcp.pauses else { return Self::new(io, socket) };

        let layer = Layer::new(Box::new(io), pauses.for_another_reader(), socket.clone());
        tcp.layer.get_or_init(|| layer.downgrade());
        Self::new(layer, socket)
    }

    /// Returns the TCP socket below this stream.
    #[must_use]
    pub const fn socket(&self) -> &Socket {
        &self.socket
    }

    /// Waits for at least `count` bytes, and returns all that have arrived. They remain to be read.
    ///
    /// # Errors
    /// If the connection ends before.
    pub async fn peek(&mut self, count: usize) -> io::Result<&[u8]> {
        while self.peeked.len() < count {
            self.peeked.reserve(512);
            if self.io.read_buf(&mut self.peeked).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }

        Ok(&self.peeked)
    }

    /// Splits the stream, so that reading and writing can wait at the same time. It is closed with the last half.
    #[must_use]
    pub fn split(self) -> (ReadHalf<Self>, Writer) {
        let socket = self.socket.clone();
        let (reader, half) = tokio::io::split(self);
        (reader, Writer { half, socket })
    }
}

impl fmt::Debug for Stream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Stream").field(&self.socket).finish()
    }
}

impl AsyncRead for Stream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.peeked.is_empty() {
            return Pin::new(&mut self.io).poll_read(cx, buffer);
        }

        let count = self.peeked.len().min(buffer.remaining());
        self.peeked.copy_to_slice(buffer.initialize_unfilled_to(count));
        buffer.advance(count);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write_vectored(cx, parts)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}

/// The writing half of a [`Stream`].
#[derive(Debug)]
pub struct Writer {
    half: WriteHalf<Stream>,
    socket: Socket,
}

impl Writer {
    /// Writes and flushes `bytes`. That may take any time, as long as there is progress within each `limit`.
    ///
    /// # Errors
    /// [`io::ErrorKind::TimedOut`] without progress; else that of the connection.
    pub async fn write_out(&mut self, bytes: &[u8], limit: Duration) -> io::Result<()> {
        progress::write_while_taken(&mut self.half, bytes, limit, |_| self.socket.acknowledged_bytes()).await
    }
}

/// The TCP socket below a [`Stream`]. The default stands for none: it knows nothing, and does nothing. A clone keeps
/// the socket open.
#[derive(Clone, Debug, Default)]
pub struct Socket(Option<SharedTcp>);

impl Socket {
    fn tcp(&self) -> Option<MutexGuard<'_, TcpStream>> {
        self.0.as_ref().map(SharedTcp::lock)
    }

    /// Returns the address of the other side.
    #[must_use]
    pub fn peer_address(&self) -> Option<SocketAddr> {
        self.tcp()?.peer_addr().ok()
    }

    /// Returns the address of this side.
    #[must_use]
    pub fn local_address(&self) -> Option<SocketAddr> {
        self.tcp()?.local_addr().ok()
    }

    /// Returns whether the other side is on this host: it has a loopback address, or the address that it has dialled.
    #[must_use]
    pub fn is_within_host(&self) -> bool {
        let Some(tcp) = self.tcp() else { return true };
        let (Ok(theirs), Ok(ours)) = (tcp.peer_addr(), tcp.local_addr()) else { return false };
        theirs.ip().to_canonical().is_loopback() || theirs.ip() == ours.ip()
    }

    /// Returns how many bytes were written, including those that TLS adds.
    #[must_use]
    pub fn written_bytes(&self) -> u64 {
        self.0.as_ref().map_or(0, |tcp| tcp.0.written_bytes.load(Ordering::Relaxed))
    }

    /// See [`acknowledged_bytes`](crate::acknowledged_bytes).
    #[must_use]
    pub fn acknowledged_bytes(&self) -> Option<u64> {
        progress::acknowledged_bytes(&*self.tcp()?)
    }

    /// See [`unacknowledged_for`](crate::unacknowledged_for).
    #[must_use]
    pub fn unacknowledged_for(&self) -> Option<Duration> {
        progress::unacknowledged_for(&*self.tcp()?)
    }

    /// Returns what the kernel knows of the unacknowledged data, if there is any.
    #[cfg(feature = "peer")]
    pub(crate) fn in_flight(&self) -> Option<platform::InFlight> {
        platform::in_flight(&*self.tcp()?)
    }

    /// Returns how many bytes have arrived, whether they were read or not, if the system reports it.
    #[must_use]
    pub fn received_bytes(&self) -> Option<u64> {
        platform::received_bytes(&*self.tcp()?)
    }

    /// Returns the shortest round trip to the other side's host, if the system reports it.
    #[must_use]
    pub fn shortest_round_trip(&self) -> Option<Duration> {
        platform::shortest_round_trip(&*self.tcp()?)
    }

    /// Returns for how long nothing has come from the other side's host, if it owes an answer to data or to probes. The
    /// host of a slow or paused reader answers.
    #[must_use]
    pub fn unanswered_for(&self) -> Option<Duration> {
        platform::unanswered_for(&*self.tcp()?)
    }

    /// Makes the kernel probe the other side each second, once the connection has been idle for `idle`. Where there is no
    /// limit for unacknowledged data, ten lost probes end it.
    ///
    /// # Errors
    /// If the connection is closed.
    pub fn probe_after(&self, idle: Duration) -> io::Result<()> {
        let keepalive = TcpKeepalive::new().with_time(idle).with_interval(Duration::from_secs(1)).with_retries(10);
        self.tcp().map_or(Ok(()), |tcp| SockRef::from(&*tcp).set_tcp_keepalive(&keepalive))
    }

    /// Ends the connection like [`Self::close`], and discards what is unsent once the socket is dropped.
    pub fn abort(&self) {
        if let Some(tcp) = self.tcp() {
            // It may have ended already.
            let _ = SockRef::from(&*tcp).set_linger(Some(Duration::ZERO));
        }
        self.close();
    }

    /// Returns a handle that does not keep the socket open.
    #[must_use]
    pub fn downgrade(&self) -> WeakSocket {
        WeakSocket(self.0.as_ref().map(|tcp| Arc::downgrade(&tcp.0)).unwrap_or_default())
    }

    /// Returns for how long the process has run since it was last paused, if this socket was [accepted](Stream::accepted).
    #[must_use]
    pub fn time_since_pause(&self) -> Option<Duration> {
        self.0.as_ref()?.0.pauses.as_ref()?.time_since_last(Instant::now())
    }

    /// Returns until when a request of this socket must wait, if a sole server has just woken from a pause. A client that has timed out
    /// has closed its earlier connection, which another thread may be reading.
    #[must_use]
    pub fn held_until(&self) -> Option<Instant> {
        self.0.as_ref()?.0.pauses.as_ref()?.held_until(Instant::now(), || self.has_peer_closed())
    }

    /// Returns whether the other side has closed its half of the connection or is gone. Its input remains to be read.
    #[must_use]
    pub fn has_peer_closed(&self) -> bool {
        let Some(tcp) = &self.0 else { return false };
        let has_closed_socket = platform::has_peer_closed(&tcp.lock());
        has_closed_socket || tcp.0.layer.get().is_some_and(WeakLayer::has_ended)
    }

    /// See [`allow_slow_reader`](crate::allow_slow_reader).
    ///
    /// # Errors
    /// If the connection is closed.
    pub fn allow_slow_reader(&self) -> io::Result<()> {
        self.tcp().map_or(Ok(()), |tcp| socket::allow_slow_reader(&tcp))
    }

    /// Lets the current tokio runtime wait for this socket, in place of the one that opened it. No read or write may be
    /// waiting.
    ///
    /// # Errors
    /// If the process can open no more files.
    pub fn move_to_current_runtime(&self) -> io::Result<()> {
        if let Some(mut tcp) = self.tcp() {
            *tcp = TcpStream::from_std(tcp.as_fd().try_clone_to_owned()?.into())?;
        }
        Ok(())
    }

    /// Lets the tasks run whose sockets had input before this one was [moved](Self::move_to_current_runtime) to their runtime. Bytes that
    /// were [peeked](Stream::peek) would otherwise overtake that input.
    pub async fn yield_to_earlier_input(self) {
        // The system reports sockets in the order in which they became ready, and this one is ready for writing from the start.
        let is_reported =
            |context: &mut Context<'_>| self.tcp().map_or(Poll::Ready(Ok(())), |tcp| tcp.poll_write_ready(context));
        // The first read reports any error.
        let _ = std::future::poll_fn(is_reported).await;
    }

    /// Ends the connection, from any thread.
    pub fn close(&self) {
        if let Some(tcp) = self.tcp() {
            // It may have ended already.
            let _ = SockRef::from(&*tcp).shutdown(Shutdown::Both);
        }
    }
}

/// A [`Socket`] that may have been closed.
#[derive(Clone, Debug, Default)]
pub struct WeakSocket(Weak<Tcp>);

impl WeakSocket {
    /// Returns the socket, if it is still open.
    #[must_use]
    pub fn upgrade(&self) -> Option<Socket> {
        Some(Socket(Some(SharedTcp(self.0.upgrade()?))))
    }
}

#[derive(Clone, Debug)]
struct SharedTcp(Arc<Tcp>);

#[derive(Debug)]
struct Tcp {
    /// The lock is held only for system calls that do not block.
    stream: Mutex<TcpStream>,
    written_bytes: AtomicU64,
    pauses: Option<Pauses>,
    /// What runs over it, if that has an end of its own.
    layer: OnceLock<WeakLayer>,
}

/// The error of a read whose input has waited through a pause, in a connection that is closed now.
fn abandoned() -> io::Error {
    io::Error::new(io::ErrorKind::ConnectionAborted, "the connection was closed while this process was paused")
}

impl SharedTcp {
    fn lock(&self) -> MutexGuard<'_, TcpStream> {
        self.0.stream.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn count(&self, written: Poll<io::Result<usize>>) -> Poll<io::Result<usize>> {
        if let Poll::Ready(Ok(bytes)) = written {
            self.0.written_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
        }
        written
    }
}

impl AsyncRead for SharedTcp {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let mut tcp = self.lock();
        let filled_before = buffer.filled().len();
        ready!(Pin::new(&mut *tcp).poll_read(cx, buffer))?;

        if buffer.filled().len() > filled_before
            && let Some(pauses) = &self.0.pauses
            && pauses.is_abandoned(Instant::now(), || platform::has_peer_closed(&tcp), || platform::input_age(&tcp))
        {
            buffer.set_filled(filled_before);
            return Poll::Ready(Err(abandoned()));
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for SharedTcp {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.count(Pin::new(&mut *self.lock()).poll_write(cx, bytes))
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.count(Pin::new(&mut *self.lock()).poll_write_vectored(cx, parts))
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.lock()).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.lock()).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use tokio::io::{AsyncWriteExt, BufWriter};

    use super::*;

    #[tokio::test]
    async fn peeked_bytes_remain_to_be_read() {
        let (near, mut far) = tokio::io::duplex(2);
        let mut stream = Stream::new(near, Socket::default());
        tokio::spawn(async move { far.write_all(b"abcdefg").await });
        assert!(stream.peek(3).await.unwrap().starts_with(b"abc"));
        assert_eq!(stream.read_u8().await.unwrap(), b'a');
        assert!(stream.peek(7).await.is_err(), "six are left");
        let mut rest = String::new();
        stream.read_to_string(&mut rest).await.unwrap();
        assert_eq!(rest, "bcdefg");
    }

    /// TLS buffers what the socket does not take at once.
    #[tokio::test]
    async fn a_write_leaves_nothing_in_a_buffer() {
        let (near, mut far) = tokio::io::duplex(16);
        let (_, mut writer) = Stream::new(BufWriter::new(near), Socket::default()).split();
        writer.write_out(b"x", Duration::from_secs(60)).await.unwrap();
        drop(writer);
        assert_eq!(far.read_u8().await.unwrap(), b'x');
    }

    #[test]
    fn a_moved_stream_outlives_the_runtime_that_opened_it() {
        let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let tcp = runtime().block_on(TcpStream::connect(listener.local_addr().unwrap())).unwrap();
        let mut stream = Stream::tcp(tcp).unwrap();
        listener.accept().unwrap().0.write_all(b"x").unwrap();
        runtime().block_on(async {
            stream.socket().move_to_current_runtime().unwrap();
            assert_eq!(stream.read_u8().await.unwrap(), b'x');
        });
    }
}
