//! What one client has sent, and the executor has not run yet.

use bytes::{Bytes, BytesMut};
use redis_resp::{Limits, ProtocolError, RequestDecoder};

use crate::limits::WINDOW_BYTES;

/// The rest of a buffer is moved to a new one when this much of it was decoded, and more than is left.
const MAX_DECODED_BYTES: usize = 4 << 10;

#[derive(Debug, Default)]
pub(crate) struct Incoming {
    buffer: BytesMut,
    /// All that was added to the buffer. Its last byte keeps the others in memory.
    added_bytes: usize,
    decoder: RequestDecoder,
    /// Received since the last credit.
    pub(crate) uncredited_bytes: usize,
}

impl Incoming {
    pub(crate) fn add(&mut self, bytes: BytesMut) {
        self.added_bytes += bytes.len();
        self.buffer.unsplit(bytes);
    }

    pub(crate) fn decode(&mut self, limits: &Limits) -> Result<Option<Vec<Bytes>>, ProtocolError> {
        let request = self.decoder.decode(&mut self.buffer, limits);
        let decoded_bytes = self.added_bytes - self.buffer.len();
        let is_mostly_decoded = decoded_bytes > self.buffer.len().max(MAX_DECODED_BYTES);
        if self.buffer.is_empty() || is_mostly_decoded {
            self.buffer = BytesMut::from(&*self.buffer);
            self.added_bytes = self.buffer.len();
        }
        request
    }

    pub(crate) fn discard(&mut self) {
        *self = Self { uncredited_bytes: self.uncredited_bytes, ..Self::default() };
    }

    pub(crate) fn undecoded_bytes(&self) -> usize {
        self.buffer.len()
    }

    /// The memory for the arguments of a request that is not complete.
    pub(crate) const fn argument_bytes(&self) -> usize {
        self.decoder.held_bytes()
    }

    /// Whether half of its window is used.
    pub(crate) const fn needs_credit(&self) -> bool {
        self.uncredited_bytes >= WINDOW_BYTES / 2
    }
}

/// The memory for a request that is kept.
pub(crate) fn request_bytes(request: &[Bytes]) -> usize {
    /// What precedes an argument on the wire stays in memory with it.
    const FRAMING_BYTES: usize = 8;
    size_of::<Vec<Bytes>>() + request.iter().map(|word| word.len() + FRAMING_BYTES + size_of::<Bytes>()).sum::<usize>()
}
