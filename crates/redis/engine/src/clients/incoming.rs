//! What one client has sent, and the executor has not run yet.

use bytes::{Buf, Bytes, BytesMut};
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
    /// Where the buffer and the latest request end, in all the input of the connection.
    buffer_end: u64,
    pub(crate) request_end: u64,
    /// So much of the coming input has run at an earlier executor.
    skipped_bytes: usize,
}

impl Incoming {
    /// For a connection whose input is sent again from `sent_from` on.
    pub(crate) fn resumed(sent_from: u64, needed_from: u64) -> Self {
        let skipped_bytes = needed_from.saturating_sub(sent_from) as usize;
        Self { buffer_end: needed_from, skipped_bytes, ..Self::default() }
    }

    pub(crate) fn add(&mut self, mut bytes: BytesMut) {
        let skipped_bytes = self.skipped_bytes.min(bytes.len());
        self.skipped_bytes -= skipped_bytes;
        bytes.advance(skipped_bytes);

        self.buffer_end += bytes.len() as u64;
        self.added_bytes += bytes.len();
        self.buffer.unsplit(bytes);
    }

    pub(crate) fn decode(&mut self, limits: &Limits) -> Result<Option<Vec<Bytes>>, ProtocolError> {
        let request = self.decoder.decode(&mut self.buffer, limits);
        if matches!(request, Ok(Some(_))) {
            self.request_end = self.buffer_end - self.buffer.len() as u64;
        }

        let decoded_bytes = self.added_bytes - self.buffer.len();
        let is_mostly_decoded = decoded_bytes > self.buffer.len().max(MAX_DECODED_BYTES);
        if self.buffer.is_empty() || is_mostly_decoded {
            self.buffer = BytesMut::from(&*self.buffer);
            self.added_bytes = self.buffer.len();
        }
        request
    }

    pub(crate) fn discard(&mut self) {
        *self = Self { uncredited_bytes: self.uncredited_bytes, request_end: self.request_end, ..Self::default() };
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
