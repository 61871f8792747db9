//! The handshake identifies both sides, and decides whether the connection is accepted.
//!
//! The dialer sends eight magic bytes and a [`Hello`]. The acceptor responds with a [`Welcome`], or rejects the
//! connection with a reason. Only 4 KiB are read for each frame, and all has a time limit, so a silent connection costs
//! little.
//!
//! This module negotiates the version and reports errors to the other side. Whom to accept is decided by the caller of
//! [`accept`]; whether the expected server has answered, by the side that dialled, from the [`Welcome`].

mod announcement;
mod error;
mod message;

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
#[cfg(unix)]
use tokio::net::TcpStream;
use tokio_util::codec::{Framed, FramedParts};

pub use self::announcement::{Announcement, Promises};
pub use self::error::{AcceptError, ConnectError, HandshakeError, OtherProtocol};
pub use self::message::{HandshakeRefusal, Hello, LinkKind, PROTOCOL_VERSIONS, PeerHello, Role, VersionRange, Welcome};
use crate::UnreadableFields;
use crate::frame::{Frame, FrameCodec, FrameKind};
#[cfg(unix)]
use crate::{socket, stream::Stream};

/// The first bytes of every connection. The line break shows whether anything in between rewrites text.
pub const MAGIC: [u8; 8] = *b"raftd\r\n\x01";
/// The largest frame of a handshake.
const MAX_HANDSHAKE_BYTES: usize = 4 << 10;
/// How long a rejected dialer has to read the reason, and how many of its bytes are read meanwhile.
const REJECTION_LIMITS: (Duration, usize) = (Duration::from_secs(1), 64 << 10);

/// A connection over any stream, after its handshake.
#[cfg(unix)]
pub type StreamConnection = Framed<Stream, FrameCodec>;
/// A connection over plain TCP, after its handshake.
#[cfg(unix)]
pub type Connection = Framed<TcpStream, FrameCodec>;

/// The limits for an accepted connection.
#[derive(Clone, Copy, Debug)]
pub struct AcceptLimits {
    /// The time limit of the handshake.
    pub handshake_timeout: Duration,
    /// The largest frame after the handshake, prefix included.
    pub max_frame_bytes: usize,
}

// --- the dialer --------------------------------------------------------------------------------------------------

/// Does the handshake on a new connection to `address`.
pub(crate) async fn run_handshake<S: AsyncRead + AsyncWrite + Unpin>(
    stream: S,
    address: &str,
    hello: &Hello,
    announcement: &Announcement,
    max_frame_bytes: usize,
) -> Result<(Framed<S, FrameCodec>, Welcome, Announcement), ConnectError> {
    exchange(stream, hello, announcement, max_frame_bytes).await.map_err(|source| match source {
        Failure::Refused(refusal) => ConnectError::Refused { address: address.to_owned(), refusal },
        // With TLS 1.3 the dialer learns only now that its certificate was rejected.
        Failure::Failed(HandshakeError::Io(source)) if source.kind() == std::io::ErrorKind::InvalidData => {
            ConnectError::Encryption { address: address.to_owned(), source }
        }
        Failure::Failed(source) => ConnectError::Protocol { address: address.to_owned(), source },
    })
}

/// Why a handshake failed.
enum Failure {
    Refused(HandshakeRefusal),
    Failed(HandshakeError),
}

impl<E: Into<HandshakeError>> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::Failed(error.into())
    }
}

async fn exchange<S: AsyncRead + AsyncWrite + Unpin>(
    mut stream: S,
    hello: &Hello,
    announcement: &Announcement,
    max_frame_bytes: usize,
) -> Result<(Framed<S, FrameCodec>, Welcome, Announcement), Failure> {
    let mut bytes = BytesMut::from(&MAGIC[..]);
    announcement.frame_with(FrameKind::Hello, hello).encode(&mut bytes, MAX_HANDSHAKE_BYTES)?;
    stream.write_all(&bytes).await?;
    stream.flush().await?;
    let mut buffer = BytesMut::new();
    let answer = match read_frame(&mut stream, &mut buffer, MAX_HANDSHAKE_BYTES).await {
        Ok(answer) => answer,
        Err(error) => return Err(recognise(error, &buffer).into()),
    };
    match answer.kind {
        FrameKind::Welcome => {
            let (welcome, rest) =
                postcard::take_from_bytes::<Welcome>(&answer.header).map_err(UnreadableFields::from)?;
            if !(hello.versions.min..=hello.versions.max).contains(&welcome.version) {
                return Err(HandshakeError::VersionNotOffered(welcome.version).into());
            }
            let announced = Announcement::read(rest);
            Ok((into_connection(stream, buffer, max_frame_bytes), welcome, announced))
        }
        FrameKind::Refused => Err(match answer.fields() {
            Ok(refusal) => Failure::Refused(refusal),
            Err(_) => Failure::Failed(HandshakeError::UnknownRefusal),
        }),
        kind @ (FrameKind::Hello
        | FrameKind::Request
        | FrameKind::Response
        | FrameKind::Push
        | FrameKind::Raft
        | FrameKind::Node) => Err(HandshakeError::UnexpectedKind(kind).into()),
    }
}

/// Replaces the error of an invalid frame by a better one if it looks like a well-known protocol.
fn recognise(error: HandshakeError, answer: &[u8]) -> HandshakeError {
    match OtherProtocol::of(answer) {
        OtherProtocol::Unknown => error,
        known @ (OtherProtocol::Http | OtherProtocol::Tls) => HandshakeError::Magic(known),
    }
}

// --- the acceptor ------------------------------------------------------------------------------------------------

/// Reads the dialer's [`Hello`] and responds as `decide` says. The protocol version is negotiated here: that of the
/// returned [`Welcome`] is replaced, and a dialer without a common version is rejected.
///
/// # Errors
/// If the handshake is late, invalid or rejected. The connection is then closed. A rejected dialer has up to a second
/// to read the reason.
#[cfg(unix)]
pub async fn accept(
    stream: TcpStream,
    limits: &AcceptLimits,
    decide: impl FnOnce(&Hello) -> Result<Welcome, HandshakeRefusal>,
) -> Result<(Connection, Hello), AcceptError> {
    let decide = |hello: &Hello, _: &Announcement| Ok((decide(hello)?, Announcement::default()));
    let (connection, hello, _) = accept_announcing(stream, limits, decide).await?;
    Ok((connection, hello))
}

/// Accepts a connection like [`accept`], and exchanges announcements: `decide` is given the dialer's, and returns that
/// of this side.
///
/// # Errors
/// Those of [`accept`].
#[cfg(unix)]
pub async fn accept_announcing(
    stream: TcpStream,
    limits: &AcceptLimits,
    decide: impl FnOnce(&Hello, &Announcement) -> Result<(Welcome, Announcement), HandshakeRefusal>,
) -> Result<(Connection, Hello, Announcement), AcceptError> {
    socket::set_options(&stream).map_err(HandshakeError::Io)?;
    accept_stream(stream, limits, decide).await
}

/// Accepts a connection like [`accept_announcing`], over any stream.
///
/// # Errors
/// Those of [`accept`].
pub async fn accept_stream<S: AsyncRead + AsyncWrite + Unpin>(
    mut stream: S,
    limits: &AcceptLimits,
    decide: impl FnOnce(&Hello, &Announcement) -> Result<(Welcome, Announcement), HandshakeRefusal>,
) -> Result<(Framed<S, FrameCodec>, Hello, Announcement), AcceptError> {
    let mut buffer = BytesMut::new();
    let outcome = tokio::time::timeout(limits.handshake_timeout, respond(&mut stream, &mut buffer, decide)).await;
    let error = match outcome {
        Ok(Ok((hello, announced))) => {
            return Ok((into_connection(stream, buffer, limits.max_frame_bytes), hello, announced));
        }
        Ok(Err(error)) => error,
        Err(_) => AcceptError::Timeout(limits.handshake_timeout),
    };
    if let Some(refusal) = error.refusal() {
        // The dialer may not wait for it. The caller gets the reason in any case.
        let _ = tokio::time::timeout(REJECTION_LIMITS.0, reject(&mut stream, &refusal)).await;
    }
    Err(error)
}

async fn respond(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    buffer: &mut BytesMut,
    decide: impl FnOnce(&Hello, &Announcement) -> Result<(Welcome, Announcement), HandshakeRefusal>,
) -> Result<(Hello, Announcement), AcceptError> {
    read_magic(stream, buffer).await?;
    let frame = read_frame(stream, buffer, MAX_HANDSHAKE_BYTES).await?;
    if frame.kind != FrameKind::Hello {
        return Err(HandshakeError::UnexpectedKind(frame.kind).into());
    }
    // First and alone, as this version may not be able to decode the rest.
    let theirs: VersionRange = frame.fields().map_err(HandshakeError::Malformed)?;
    let Some(version) = PROTOCOL_VERSIONS.newest_common(theirs) else {
        return Err(AcceptError::Refused(HandshakeRefusal::VersionUnsupported { ours: PROTOCOL_VERSIONS, theirs }));
    };
    let (hello, rest) =
        postcard::take_from_bytes::<Hello>(&frame.header).map_err(|error| HandshakeError::Malformed(error.into()))?;
    let announced = Announcement::read(rest);
    let (welcome, announcement) = decide(&hello, &announced).map_err(AcceptError::Refused)?;
    write_frame(stream, &announcement.frame_with(FrameKind::Welcome, &Welcome { version, ..welcome })).await?;
    Ok((hello, announced))
}

/// Sends the reason, and waits until it is read: closing a socket with unread bytes would reset the connection, and the
/// reason could be lost.
async fn reject(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    refusal: &HandshakeRefusal,
) -> Result<(), HandshakeError> {
    write_frame(stream, &Frame::new(FrameKind::Refused, refusal, Bytes::new())).await?;
    stream.shutdown().await?;
    let mut rest = [0; 1024];
    let mut budget_bytes = REJECTION_LIMITS.1;
    while budget_bytes > 0 {
        let read_bytes = stream.read(&mut rest).await?;
        if read_bytes == 0 {
            break;
        }
        budget_bytes = budget_bytes.saturating_sub(read_bytes);
    }
    Ok(())
}

// --- both --------------------------------------------------------------------------------------------------------

async fn read_magic(stream: &mut (impl AsyncRead + Unpin), buffer: &mut BytesMut) -> Result<(), HandshakeError> {
    loop {
        let length = buffer.len().min(MAGIC.len());
        if buffer.get(..length) != MAGIC.get(..length) {
            return Err(HandshakeError::Magic(OtherProtocol::of(buffer)));
        }
        if length == MAGIC.len() {
            drop(buffer.split_to(length));
            return Ok(());
        }
        read_more(stream, buffer).await?;
    }
}

pub(crate) async fn read_frame(
    stream: &mut (impl AsyncRead + Unpin),
    buffer: &mut BytesMut,
    limit_bytes: usize,
) -> Result<Frame, HandshakeError> {
    loop {
        if let Some(frame) = Frame::decode(buffer, limit_bytes)? {
            return Ok(frame);
        }
        read_more(stream, buffer).await?;
    }
}

async fn read_more(stream: &mut (impl AsyncRead + Unpin), buffer: &mut BytesMut) -> Result<(), HandshakeError> {
    buffer.reserve(512);
    if stream.read_buf(buffer).await? == 0 {
        return Err(HandshakeError::Closed);
    }
    Ok(())
}

async fn write_frame(stream: &mut (impl AsyncWrite + Unpin), frame: &Frame) -> Result<(), HandshakeError> {
    let mut bytes = BytesMut::new();
    frame.encode(&mut bytes, MAX_HANDSHAKE_BYTES)?;
    stream.write_all(&bytes).await?;
    stream.flush().await?;
    Ok(())
}

fn into_connection<S>(stream: S, buffer: BytesMut, max_frame_bytes: usize) -> Framed<S, FrameCodec> {
    let mut parts = FramedParts::new::<Frame>(stream, FrameCodec::new(max_frame_bytes));
    parts.read_buf = buffer;
    Framed::from_parts(parts)
}
