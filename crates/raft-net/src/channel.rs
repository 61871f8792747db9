//! Messages of any serde type between two programs, as frames on a TCP connection.

use std::any::type_name;
use std::io;

use bytes::{Bytes, BytesMut};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, ToSocketAddrs};

use crate::frame::{Frame, FrameKind};

const DEFAULT_LIMIT_BYTES: usize = 8 << 20;
/// The least room for one read.
const READ_BYTES: usize = 8 << 10;

/// A connection for a protocol of your own. Both sides send messages, which arrive whole, in order, and with a verified checksum.
///
/// Messages are encoded with postcard, which stores no names and no types. So receive the type that the other side has sent, such as
/// one enum for requests and one for responses, without `#[serde(tag)]`, `untagged`, `flatten` or `skip_serializing_if`.
///
/// There is no handshake, no encryption and no timeout: use `tokio::time::timeout`.
#[derive(Debug)]
pub struct Channel {
    stream: TcpStream,
    limit_bytes: usize,
    received: BytesMut,
    unsent: BytesMut,
}

impl Channel {
    /// Connects to a program that calls [`Channel::accept`].
    ///
    /// # Errors
    /// If nothing listens at `address`, or it cannot be reached.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<Self> {
        Self::new(TcpStream::connect(address).await?)
    }

    /// Waits for the next connection.
    ///
    /// # Errors
    /// Those of [`TcpListener::accept`], such as too many open files.
    pub async fn accept(listener: &TcpListener) -> io::Result<Self> {
        Self::new(listener.accept().await?.0)
    }

    fn new(stream: TcpStream) -> io::Result<Self> {
        // The other options of raftd's sockets would end the connection of a receiver that pauses.
        stream.set_nodelay(true)?;
        Ok(Self { stream, limit_bytes: DEFAULT_LIMIT_BYTES, received: BytesMut::new(), unsent: BytesMut::new() })
    }

    /// Sends a message. If the future is dropped after its first poll, the next call sends the rest of this message first.
    ///
    /// # Errors
    /// `InvalidInput` if the message is too large or postcard cannot encode it, and then nothing is sent. Any other error ends the
    /// connection.
    pub async fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        let invalid = |reason: String| io::Error::new(io::ErrorKind::InvalidInput, reason);

        let header = postcard::to_vec(message).map_err(|error| invalid(format!("cannot encode a message: {error}")))?;
        let frame = Frame { kind: FrameKind::Request, group: 0, header: header.into(), payload: Bytes::new() };
        frame.encode(&mut self.unsent, self.limit_bytes).map_err(|error| invalid(error.to_string()))?;

        self.stream.write_all_buf(&mut self.unsent).await
    }

    /// Waits for the next message; `None` if the other side has closed the connection. Nothing is lost if the future is dropped.
    ///
    /// # Errors
    /// `InvalidData` if the message is corrupt, too large or no `T`, and `UnexpectedEof` if the connection ends within it.
    pub async fn receive<T: DeserializeOwned>(&mut self) -> io::Result<Option<T>> {
        let invalid = |reason: String| io::Error::new(io::ErrorKind::InvalidData, reason);

        loop {
            let frame =
                Frame::decode(&mut self.received, self.limit_bytes).map_err(|error| invalid(error.to_string()))?;
            if let Some(frame) = frame {
                return match postcard::take_from_bytes(&frame.header) {
                    Ok((message, [])) => Ok(Some(message)),
                    Ok(_) => Err(invalid(format!("the message is longer than a `{}`", type_name::<T>()))),
                    Err(error) => {
                        Err(invalid(format!("cannot read a `{}` from the message: {error}", type_name::<T>())))
                    }
                };
            }

            self.received.reserve(READ_BYTES);
            if self.stream.read_buf(&mut self.received).await? == 0 {
                return if self.received.is_empty() { Ok(None) } else { Err(io::ErrorKind::UnexpectedEof.into()) };
            }
        }
    }

    /// Sets the size of the largest message in either direction, with its framing. The default is 8 MiB.
    #[must_use]
    pub fn with_limit(self, limit_bytes: usize) -> Self {
        Self { limit_bytes, ..self }
    }
}
