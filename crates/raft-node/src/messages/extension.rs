//! Messages that came after [`PeerMessage`] was released. Each travels as the reply to a command that nobody has
//! forwarded, which earlier releases ignore.

use bytes::Bytes;
use raft_net::Promises;
use serde::{Deserialize, Serialize};

use super::peer::PeerMessage;

pub(crate) const EXTENSION_ID: u64 = u64::MAX;

/// New variants are appended.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Extension {
    /// Asks whether the receiver's version of the program could apply a typed command.
    Vet { id: u64, command: Bytes },
    /// The answer if there is no `Echo`.
    Vetted { id: u64, objection: Option<String> },
    /// A part of the reply to a forwarded command, which is too large for one frame.
    ReplyPart { id: u64, offset: usize, data: Bytes, is_last: bool },
    /// Asks for the part at `offset`.
    NextPart { id: u64, offset: usize },
    /// Sent once a second: the last committed entry on the sender's disk, and what the sender has heard from the receiver's.
    Testimony { stored: (u64, u64), to_disk: u128, promises: Promises },
    /// Answers `Vet` with the command as the sender understands it.
    Echo { id: u64, command: Bytes },
    /// The sender's state at the compared index has no hash.
    NoStateHash { index: u64 },
    /// The sender's state hash, if any, while it halts an upgrade. An earlier release misses the hash, and so keeps the level too.
    HaltedStateHash { index: u64, hash: Option<u128> },
}

impl Extension {
    pub(crate) fn to_message(&self) -> PeerMessage {
        let encoded = postcard::to_allocvec(self).expect("a message is plain data");
        PeerMessage::ForwardReply { id: EXTENSION_ID, outcome: Ok(encoded.into()) }
    }

    pub(crate) fn from_message(message: &PeerMessage) -> Option<Self> {
        let PeerMessage::ForwardReply { id: EXTENSION_ID, outcome: Ok(encoded) } = message else { return None };
        postcard::from_bytes(encoded).ok()
    }
}
