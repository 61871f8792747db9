//! Reads frames from a connection.

use std::time::Duration;

use bytes::BytesMut;
use raft_net::internal::ReadSize;
use raft_net::{Frame, FrameCodec, Stream, StreamConnection, Writer};
use tokio::io::{AsyncReadExt, ReadHalf};
use tokio::time::timeout;
use tokio_util::codec::Decoder;
use tracing::debug;

use crate::io::logging::{Logger, Subject};

/// The buffer is replaced after a larger frame.
const LARGE_BYTES: usize = 64 << 10;

/// How long an incomplete frame may receive no more bytes. Its buffer is allocated, and the sender is probably gone.
const FRAME_TIMEOUT: Duration = Duration::from_secs(30);

/// An idle connection keeps a buffer of at most this size.
pub(super) const KEPT_BYTES: usize = 16 << 10;
/// When a connection counts as idle.
pub(super) const IDLE_AFTER: Duration = Duration::from_secs(1);

/// The read half of a connection.
pub(super) struct Reader {
    half: ReadHalf<Stream>,
    codec: FrameCodec,
    buffer: BytesMut,
    read_size: ReadSize,
    /// Whether it has had an invalid frame.
    is_broken: bool,
    logger: Logger,
}

impl Reader {
    /// Splits a connection after its handshake, and keeps the bytes read beyond that.
    pub(super) fn split(connection: StreamConnection, max_frame_bytes: usize, logger: &Logger) -> (Self, Writer) {
        let parts = connection.into_parts();
        let (half, writer) = parts.io.split();
        (Self::new(half, &parts.read_buf, max_frame_bytes, logger.clone()), writer)
    }

    fn new(half: ReadHalf<Stream>, received: &[u8], max_frame_bytes: usize, logger: Logger) -> Self {
        let (codec, read_size) = (FrameCodec::new(max_frame_bytes), ReadSize::default());
        Self { half, codec, buffer: received.into(), read_size, is_broken: false, logger }
    }

    /// Returns the next frame if it has arrived already.
    pub(super) fn arrived_frame(&mut self, from: &impl std::fmt::Display) -> Option<Frame> {
        if self.is_broken {
            return None;
        }

        let frame = self.codec.decode(&mut self.buffer).unwrap_or_else(|error| {
            self.logger.info(Subject::Node, format!("closed a connection from {from}: {error}"));
            self.is_broken = true;
            None
        })?;
        if frame.size_bytes() > LARGE_BYTES {
            // The frame and the rest of the buffer share one allocation, which the rest would keep alive.
            self.buffer = BytesMut::from(&self.buffer[..]);
        }
        Some(frame)
    }

    /// Returns the next frame; `None` once the connection is closed, by the other side or because of an invalid frame.
    pub(super) async fn next_frame(&mut self, from: &impl std::fmt::Display) -> Option<Frame> {
        loop {
            let frame = self.arrived_frame(from);
            if frame.is_some() || self.is_broken {
                return frame;
            }

            self.read_size.reserve(&mut self.buffer);
            let (is_incomplete, is_large) = (!self.buffer.is_empty(), self.buffer.capacity() > KEPT_BYTES);
            let read = self.half.read_buf(&mut self.buffer);
            let read = match (is_incomplete, is_large) {
                (true, _) => timeout(FRAME_TIMEOUT, read).await,
                (false, true) => timeout(IDLE_AFTER, read).await,
                (false, false) => Ok(read.await),
            };

            match read {
                Ok(Ok(0)) => return None,
                Ok(Ok(read_bytes)) => self.read_size.note(read_bytes),
                Ok(Err(error)) => {
                    debug!("lost a connection from {from}: {error}");
                    return None;
                }
                Err(_) if self.buffer.is_empty() => self.buffer = BytesMut::new(),
                Err(_) => {
                    let seconds = FRAME_TIMEOUT.as_secs();
                    let text = format!("closed a connection from {from}: an incomplete frame stalled for {seconds} s");
                    self.logger.info(Subject::Node, text);
                    return None;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use raft_net::FrameKind;
    use tokio::io::AsyncWriteExt;
    use tokio::net::{TcpListener, TcpStream};

    use super::*;
    use crate::io::monotonic_clock::MonotonicClock;

    fn logger() -> Logger {
        Logger::new(MonotonicClock::start(), &[])
    }

    /// The runtime's paused clock advances as soon as every task waits.
    #[tokio::test(start_paused = true)]
    async fn stalled_frame_closes_the_connection_and_idleness_does_not() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (half, _writer) = Stream::tcp(listener.accept().await.unwrap().0).unwrap().split();
        let mut reader = Reader::new(half, &[], 1 << 20, logger());
        let silent = timeout(100 * FRAME_TIMEOUT, reader.next_frame(&"a client")).await;
        assert!(silent.is_err(), "no frame was begun");
        client.write_all(&[100, 0]).await.unwrap();
        assert!(reader.next_frame(&"a client").await.is_none());
    }

    #[tokio::test]
    async fn idle_connection_keeps_no_large_buffer() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (half, _writer) = Stream::tcp(listener.accept().await.unwrap().0).unwrap().split();
        let mut reader = Reader::new(half, &[], 2 << 20, logger());
        let large = Frame::new(FrameKind::Request, &(), vec![0; 1 << 20].into());
        let mut bytes = BytesMut::new();
        large.encode(&mut bytes, 2 << 20).unwrap();
        let (written, frame) = tokio::join!(client.write_all(&bytes), reader.next_frame(&"a client"));
        written.unwrap();
        assert_eq!(frame.unwrap(), large);
        assert!(reader.buffer.capacity() <= LARGE_BYTES);

        let small = Frame::new(FrameKind::Request, &(), Bytes::new());
        reader.buffer.reserve(LARGE_BYTES);
        tokio::time::pause();
        let idle = timeout(2 * IDLE_AFTER, reader.next_frame(&"a client")).await;
        assert!(idle.is_err());
        assert!(reader.buffer.capacity() <= KEPT_BYTES);
        tokio::time::resume();
        bytes.clear();
        small.encode(&mut bytes, 1 << 20).unwrap();
        client.write_all(&bytes).await.unwrap();
        assert_eq!(reader.next_frame(&"a client").await, Some(small));
    }
}
