//! Frames: the units of data on a connection.
//!
//! ```text
//!  0        4        8        12   13      16        20
//!  +--------+--------+--------+----+-------+---------+--- header ---+--- payload ---+
//!  | body   | header | group  |kind| 0 0 0 | CRC-32C |  (postcard)  |  (raw bytes)  |
//!  | length | length |        |    |       |         |              |               |
//!  +--------+--------+--------+----+-------+---------+--------------+---------------+
//! ```
//! Numbers are little endian. The body is header and payload together. The CRC covers the first 16 bytes and the body.
//! All lengths are checked before memory is allocated, so a frame that claims four gigabytes costs nothing.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The size of the fixed part before the body.
pub const PREFIX_BYTES: usize = 20;
/// How many of these bytes the CRC covers.
const CHECKED_PREFIX_BYTES: usize = 16;
const CRC_BYTES: usize = PREFIX_BYTES - CHECKED_PREFIX_BYTES;
/// How much memory is allocated at once for a frame that is still arriving.
const RESERVE_STEP_BYTES: usize = 64 << 10;

/// A message on a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// The type of the message.
    pub kind: FrameKind,
    /// The Raft group it belongs to. Always 0, as there is only one.
    pub group: u32,
    /// The fields, encoded with postcard.
    pub header: Bytes,
    /// The raw data.
    pub payload: Bytes,
}

/// The type of a frame. Numbers are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum FrameKind {
    /// The first frame of the side that connects.
    Hello = 1,
    /// The handshake was accepted.
    Welcome = 2,
    /// The handshake was rejected.
    Refused = 3,
    /// A client's request.
    Request = 16,
    /// The response to a request.
    Response = 17,
    /// An event that precedes the response to a long-running request.
    Push = 18,
    /// A message of the Raft protocol.
    Raft = 32,
    /// Another message between nodes, such as formation and forwarding.
    Node = 33,
}

impl FrameKind {
    const fn from_u8(kind: u8) -> Option<Self> {
        Some(match kind {
            1 => Self::Hello,
            2 => Self::Welcome,
            3 => Self::Refused,
            16 => Self::Request,
            17 => Self::Response,
            18 => Self::Push,
            32 => Self::Raft,
            33 => Self::Node,
            _ => return None,
        })
    }
}

/// Why bytes are not a valid frame. The connection must then be closed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FrameError {
    /// The frame exceeds the size limit.
    #[error("a frame of {size_bytes} bytes exceeds the limit of {limit_bytes}")]
    TooLarge {
        /// Its size, prefix included.
        size_bytes: u64,
        /// The limit.
        limit_bytes: usize,
    },
    /// The header is longer than the body that contains it.
    #[error("a frame's header ({header_bytes} bytes) exceeds its body ({body_bytes} bytes)")]
    HeaderBeyondBody {
        /// The header's length.
        header_bytes: u32,
        /// The body's length.
        body_bytes: u32,
    },
    /// The reserved bytes are not zero.
    #[error("a frame's reserved bytes are not zero; does the other side run a newer version?")]
    Reserved,
    /// This version does not know the kind.
    #[error("unknown frame kind {0}; does the other side run a newer version?")]
    UnknownKind(u8),
    /// The bytes were changed in transit.
    #[error("a frame's checksum is {found:08x}, expected {computed:08x}")]
    Checksum {
        /// The frame's checksum.
        found: u32,
        /// The checksum of its bytes.
        computed: u32,
    },
    /// The connection failed.
    #[error(transparent)]
    Io(#[from] std::io::Error),
}

/// The header of a frame does not begin with the expected fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("its fields are cut short, or of another type")]
pub struct UnreadableFields;

impl<A, B> From<postcard::DeserializerError<A, B>> for UnreadableFields {
    fn from(_: postcard::DeserializerError<A, B>) -> Self {
        Self
    }
}

impl Frame {
    /// Creates a frame with these fields as its header. Allocates exactly the memory that they need.
    ///
    /// # Panics
    /// If postcard cannot serialize the fields, such as a sequence of unknown length.
    #[must_use]
    pub fn new(kind: FrameKind, fields: &impl Serialize, payload: Bytes) -> Self {
        let size = postcard::serialized_size(fields);
        let header = Vec::with_capacity(size.expect("counting cannot fail"));
        let header =
            postcard::serialize_with_flavor(fields, header).expect("writing into memory that is there cannot fail");
        Self { kind, group: 0, header: header.into(), payload }
    }

    /// Decodes the fields that [`Frame::new`] has encoded. Trailing bytes are ignored.
    ///
    /// # Errors
    /// If the header does not begin with a `T`.
    pub fn fields<T: DeserializeOwned>(&self) -> Result<T, UnreadableFields> {
        Ok(postcard::from_bytes(&self.header)?)
    }

    /// Returns the frame's size on the wire.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        PREFIX_BYTES + self.header.len() + self.payload.len()
    }

    /// Appends the frame to `buffer`.
    ///
    /// # Errors
    /// [`FrameError::TooLarge`] if it exceeds `limit_bytes`; then the buffer is unchanged.
    pub fn encode(&self, buffer: &mut BytesMut, limit_bytes: usize) -> Result<(), FrameError> {
        let size_bytes = self.size_bytes();
        let body = u32::try_from(self.header.len() + self.payload.len()).ok().filter(|_| size_bytes <= limit_bytes);
        let Some(body_bytes) = body else {
            return Err(FrameError::TooLarge { size_bytes: size_bytes as u64, limit_bytes });
        };
        let header_bytes = u32::try_from(self.header.len()).expect("at most the body's length");
        let mut prefix = [0; CHECKED_PREFIX_BYTES];
        let mut fields = prefix.as_mut_slice();
        fields.put_u32_le(body_bytes);
        fields.put_u32_le(header_bytes);
        fields.put_u32_le(self.group);
        fields.put_u8(self.kind as u8);

        let start = buffer.len();
        buffer.reserve(size_bytes);
        buffer.put_u32_le(0);
        buffer.put_slice(&prefix);
        buffer.put_slice(&self.header);
        buffer.put_slice(&self.payload);

        // A call of the checksum costs as much as 300 bytes of it, so all that it covers lies together at first.
        let (_, mut frame) = buffer.split_at_mut(start);
        let crc = crc32c::crc32c(frame.split_at(CRC_BYTES).1);
        frame.put_slice(&prefix);
        frame.put_u32_le(crc);
        Ok(())
    }

    /// Removes one frame from the front of `buffer`; `None` if it is incomplete.
    ///
    /// # Errors
    /// If the bytes are not a valid frame, or it exceeds `limit_bytes`.
    pub fn decode(buffer: &mut BytesMut, limit_bytes: usize) -> Result<Option<Self>, FrameError> {
        let Some(mut prefix) = buffer.get(..PREFIX_BYTES) else { return Ok(None) };
        let body_bytes = prefix.get_u32_le();
        let header_bytes = prefix.get_u32_le();
        let group = prefix.get_u32_le();
        let kind = prefix.get_u8();
        let reserved = [prefix.get_u8(), prefix.get_u8(), prefix.get_u8()];
        let found = prefix.get_u32_le();
        let size_bytes = u64::from(body_bytes) + PREFIX_BYTES as u64;
        let size = usize::try_from(size_bytes).ok().filter(|&size| size <= limit_bytes);
        let Some(size) = size else { return Err(FrameError::TooLarge { size_bytes, limit_bytes }) };
        if header_bytes > body_bytes {
            return Err(FrameError::HeaderBeyondBody { header_bytes, body_bytes });
        }
        if reserved != [0; 3] {
            return Err(FrameError::Reserved);
        }
        let kind = FrameKind::from_u8(kind).ok_or(FrameError::UnknownKind(kind))?;
        if buffer.len() < size {
            buffer.reserve((size - buffer.len()).min(RESERVE_STEP_BYTES));
            return Ok(None);
        }

        // As in `encode`, one call checks the prefix and the body.
        buffer.copy_within(..CHECKED_PREFIX_BYTES, CRC_BYTES);
        let computed = buffer.get(CRC_BYTES..size).map_or(0, crc32c::crc32c);
        let mut body = take_body(buffer, size);
        if computed != found {
            return Err(FrameError::Checksum { found, computed });
        }
        let header = body.split_to(header_bytes as usize);
        Ok(Some(Self { kind, group, header, payload: body }))
    }
}

/// Removes a complete frame and returns its body.
///
/// A large body shares the buffer's memory. A small one is copied: a log entry that is kept for long must not pin the
/// whole receive buffer, and the buffer can then be reused for the next read.
fn take_body(buffer: &mut BytesMut, size: usize) -> Bytes {
    const SMALL_BYTES: usize = 16 << 10;

    if size > SMALL_BYTES {
        let mut frame = buffer.split_to(size).freeze();
        frame.advance(PREFIX_BYTES);
        return frame;
    }

    let body = buffer.get(PREFIX_BYTES..size).map(Bytes::copy_from_slice).unwrap_or_default();
    buffer.advance(size);
    body
}

/// Encodes and decodes [`Frame`]s for `tokio_util`.
#[derive(Clone, Debug)]
pub struct FrameCodec {
    max_frame_bytes: usize,
}

impl FrameCodec {
    /// Creates a codec for frames of at most `max_frame_bytes`, prefix included.
    #[must_use]
    pub const fn new(max_frame_bytes: usize) -> Self {
        Self { max_frame_bytes }
    }
}

impl tokio_util::codec::Decoder for FrameCodec {
    type Item = Frame;
    type Error = FrameError;

    fn decode(&mut self, buffer: &mut BytesMut) -> Result<Option<Frame>, FrameError> {
        Frame::decode(buffer, self.max_frame_bytes)
    }
}

impl tokio_util::codec::Encoder<Frame> for FrameCodec {
    type Error = FrameError;

    fn encode(&mut self, frame: Frame, buffer: &mut BytesMut) -> Result<(), FrameError> {
        frame.encode(buffer, self.max_frame_bytes)
    }
}
