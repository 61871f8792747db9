//! Transfers: backups, copies of the log and long listings with many parts in flight. A stable wire format.
//!
//! An ordinary request names its part, and the client learns that name from the response before. That costs a round trip per
//! part. A [`TransferRequest`] instead names the first part and counts from there, so the client need not wait. The node works
//! out each part from its response to the one before, and responds as it would to the ordinary request.

use serde::{Deserialize, Serialize};

use super::{
    AnyRead, ApiCall, Backup, BackupPart, BackupPlace, Consistency, FoundLog, LogReply, LogRequest, ResponseBody,
};
use crate::model::{At, Keys, Listed, Listing, PinId, Read, Revision, Span, Wanted};

/// The most bytes in the bounds of a listing that is read as a transfer. Each request repeats them, and the node keeps them.
pub const MAX_TRANSFER_KEY_BYTES: usize = 8 << 10;

/// A request for one part of a transfer. If the node has no such part, it responds with [`ResponseBody::Unwatched`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransferRequest {
    /// Names the transfer among those of the connection.
    pub id: u64,
    /// The part with which the transfer begins.
    pub first: TransferPart,
    /// How many requests of the transfer came before this one.
    pub ordinal: u64,
}

/// One part of a transfer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransferPart {
    /// A piece of a backup.
    Backup(BackupPlace),
    /// A page of the log.
    Log(LogRequest),
    /// A page of keys.
    Keys(KeysPart),
}

/// What is left of a listing whose first page was read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeysPart {
    /// Its keys.
    pub keys: Keys,
    /// The revision that it reads.
    pub revision: Revision,
    /// What it returns of the keys.
    pub wanted: Wanted,
    /// The pin of that revision.
    pub pin: PinId,
    /// Whether the node may rely on its own users, as for a local read.
    pub is_local: bool,
}

impl TransferPart {
    /// The ordinary request for it.
    pub fn to_call(&self) -> ApiCall {
        match self {
            Self::Backup(place) => ApiCall::Backup(BackupPart::Next(*place)),
            Self::Log(request) => ApiCall::CopyLog(*request),
            Self::Keys(part) => part.to_call(),
        }
    }

    /// Whether it is small enough for a transfer.
    pub fn fits(&self) -> bool {
        match self {
            Self::Backup(_) | Self::Log(_) => true,
            Self::Keys(part) => part.span().size_bytes() <= MAX_TRANSFER_KEY_BYTES,
        }
    }

    /// The part that follows, given the response to this one; `None` after the last.
    pub fn after(self, body: &ResponseBody, payload: &[u8]) -> Option<Self> {
        match self {
            Self::Backup(_) => {
                let ResponseBody::Backup(Backup::Piece { next, .. }) = body else { return None };
                next.map(Self::Backup)
            }
            Self::Log(request) => {
                let LogReply { applied, found, .. } = LogReply::from_payload(payload)?;
                let FoundLog::Page(page) = found else { return None };
                let last = page.last().index;
                (last < applied).then_some(Self::Log(LogRequest { after: Some(last), ..request }))
            }
            Self::Keys(part) => part.after(Listed::from_payload(payload)?.pop()?).map(Self::Keys),
        }
    }
}

impl KeysPart {
    fn span(&self) -> Span {
        Span::Stored(self.keys.clone(), At::Pinned(self.revision))
    }

    fn to_call(&self) -> ApiCall {
        let listing = Listing { spans: vec![self.span()], wanted: self.wanted.clone() };
        let read = AnyRead::Model(Box::new(Read::List { listings: vec![listing], pin: self.pin, keeps_pin: true }));
        if self.is_local {
            ApiCall::Read(read, Consistency::LocalFrom { revision: self.revision })
        } else {
            ApiCall::ReadAt(read, self.revision)
        }
    }

    fn after(mut self, page: Listed) -> Option<Self> {
        let has_ended = page.spans > 0 || page.beyond.is_some();
        if has_ended {
            return None;
        }
        self.keys = page.rest?;
        self.wanted.limit = self.wanted.limit.saturating_sub(page.items.len() as u64);
        Some(self)
    }
}
