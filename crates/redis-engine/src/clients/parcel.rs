//! The replies for one client: as a round collects them, and as its connection gets them.

use crate::dependency::Dependency;
use crate::environment::ClientId;
use crate::response::Output;

/// Bytes for a connection.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Delivery {
    /// The connection.
    pub client: ClientId,
    /// Replies and messages.
    pub bytes: Vec<u8>,
    /// Whether the executor must learn when they are written to the client's socket.
    pub wants_report: bool,
    /// Whether the connection ends after them.
    pub close: Option<Close>,
    /// So many bytes of its input no longer count against its [window](crate::WINDOW_BYTES).
    pub credit_bytes: usize,
}

/// How a connection ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Close {
    /// Once all its bytes are written.
    AfterWriting,
    /// At once, because the client does not read or was killed.
    Now,
}

/// What one round has for one client. It leaves as a whole, so that the replies to a pipeline share a write to the socket.
#[derive(Debug, Default)]
pub(crate) struct Parcel {
    pub(super) output: Output,
    pub(super) dependency: Dependency,
    pub(crate) wants_report: bool,
    pub(super) close: Option<Close>,
}

impl Parcel {
    pub(crate) const fn size_bytes(&self) -> usize {
        size_of::<Self>() + self.output.held_bytes()
    }

    pub(super) fn close(&mut self, close: Option<Close>) {
        if self.close != Some(Close::Now) {
            self.close = close.or(self.close);
        }
    }
}
