//! The reads and watches of the model as they travel: in the payload of a write. A stable wire format.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::op_decoder::Decoder;
use super::{AnnexListing, Consistency, EnvelopeError, Inquiry, LogRequest, RequestError, TransferRequest};
use crate::encoding::Unreadable;
use crate::encoding::encoded;
use crate::model::{KeyChange, Keys, Read, Revision};

/// The first byte of an [`OpRequest`]. No envelope has this version.
pub(super) const MARK: u8 = 0x81;

/// A request that changes nothing. It needs no feature level, as the node that receives it serves it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub enum OpRequest {
    /// Reads the store.
    Read(Read, Consistency),
    /// Starts a watch. The response has the store's revision then. [`WatchPush`]es and progress notifications follow it,
    /// until one ends the watch or [`Unwatch`](crate::api::RequestBody::Unwatch) does. So a watch is no request in flight,
    /// and a connection can have any number.
    Watch {
        /// Whose changes.
        keys: Keys,
        /// The first revision to deliver, at most the next one; `None`: the one after every write acknowledged before.
        from: Option<Revision>,
        /// Include what each key was before.
        previous: bool,
    },
    /// Returns a revision up to which all watches of the connection have received everything, and beyond which nothing.
    Progress,
    /// Starts a watch for a gateway. The changes of a revision come in the order in which they were written.
    RelayedWatch {
        /// As in [`Self::Watch`].
        keys: Keys,
        /// Likewise.
        from: Option<Revision>,
        /// Likewise.
        previous: bool,
        /// Whether a revision that takes several pushes is first sent as [`WatchPush::Preview`].
        previews: bool,
    },
    /// Asks the node about itself.
    Inquiry(Inquiry),
    /// Returns a page of the keys in the annex, with their sizes.
    ListAnnex(AnnexListing, Consistency),
    /// Returns applied entries of the log.
    CopyLog(LogRequest),
    /// Returns a part of a transfer.
    Transfer(Box<TransferRequest>),
    /// Ends the transfer with this ID.
    EndTransfer(u64),
    /// Lets the node push so many more bytes to this connection. From the first such request on, its watches wait while it has none.
    Credit(u32),
    /// Starts a [`Self::RelayedWatch`] that receives no progress notifications, and so costs nothing while it is idle.
    QuietWatch {
        /// As there.
        keys: Keys,
        /// Likewise.
        from: Option<Revision>,
        /// Likewise.
        previous: bool,
        /// Likewise.
        previews: bool,
    },
}

impl OpRequest {
    /// The payload of the request.
    pub fn to_payload(&self) -> Bytes {
        encoded(&(MARK, self))
    }

    /// Reads the payload of a write; `None` if it is not marked as such a request.
    pub fn from_payload(payload: &Bytes) -> Option<Result<Self, EnvelopeError>> {
        payload.strip_prefix(&[MARK]).map(|rest| Self::decode(payload, rest))
    }

    /// Reads `rest`, which follows the mark in `payload`.
    pub(super) fn decode(payload: &Bytes, rest: &[u8]) -> Result<Self, EnvelopeError> {
        Decoder::whole(payload, rest, Decoder::request)
    }
}

/// The payload of [`PushBody::Events`](crate::api::PushBody::Events) for an [`OpRequest::Watch`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WatchPush {
    /// Changes, in order.
    Changes(Vec<KeyChange>),
    /// The server has ended the watch.
    Ended(RequestError),
    /// Changes of a large revision, which follow again. A gateway can work out the length of its message without keeping them.
    Preview(Vec<KeyChange>),
}

impl Decoder<'_> {
    fn request(&mut self) -> Result<OpRequest, Unreadable> {
        Ok(match self.value::<u8>()? {
            0 => OpRequest::Read(self.read()?, self.value()?),
            1 => OpRequest::Watch { keys: self.value()?, from: self.value()?, previous: self.value()? },
            2 => OpRequest::Progress,
            3 => {
                let (keys, from, previous, previews) = self.value()?;
                OpRequest::RelayedWatch { keys, from, previous, previews }
            }
            4 => OpRequest::Inquiry(self.value()?),
            5 => OpRequest::ListAnnex(self.value()?, self.value()?),
            6 => OpRequest::CopyLog(self.value()?),
            7 => OpRequest::Transfer(self.value()?),
            8 => OpRequest::EndTransfer(self.value()?),
            9 => OpRequest::Credit(self.value()?),
            10 => {
                let (keys, from, previous, previews) = self.value()?;
                OpRequest::QuietWatch { keys, from, previous, previews }
            }
            _ => return Err(Unreadable),
        })
    }
}
