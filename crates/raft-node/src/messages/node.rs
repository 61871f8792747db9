//! The messages between nodes, as a replica sends and handles them.
//!
//! Drivers carry a [`PeerMessage`], which is released and can get no further variant. So each later message travels as one that
//! earlier releases ignore. Only this file knows how.

use std::time::Duration;

use bytes::Bytes;
use raft_core::{DiskId, Entry, LogIndex, LogPosition, Message, NodeId, Term};
use raft_net::Promises;
use serde::{Deserialize, Serialize};

use super::answer::Leadership;
use super::peer::{FormationState, ForwardRefusal, PeerMessage};

/// A `ForwardReply` with this ID, which no forwarded command has, carries an [`Extension`].
const EXTENSION_ID: u64 = u64::MAX;
/// A `StateHash` of this index, which no log reaches, carries a [`StateReport`].
const REPORT_INDEX: LogIndex = LogIndex(u64::MAX);

/// [`PeerMessage`] describes the variants that it has too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum NodeMessage {
    Raft(Message),
    Formation(FormationState),

    Forward {
        id: u64,
        timeout_ms: u32,
        command: Bytes,
    },
    ForwardReply {
        id: u64,
        outcome: Result<Bytes, ForwardRefusal>,
    },
    /// A part of the reply to a forwarded command, which is too large for one frame.
    ReplyPart {
        id: u64,
        offset: usize,
        data: Bytes,
        is_last: bool,
    },
    /// Asks for the part at `offset`.
    NextPart {
        id: u64,
        offset: usize,
    },
    Transfer {
        id: u64,
        timeout_ms: u32,
        to: Option<NodeId>,
    },
    Transferred {
        id: u64,
        leadership: Leadership,
    },

    /// Asks whether the receiver's version of the program could apply a typed command.
    Vet {
        id: u64,
        command: Bytes,
    },
    /// Answers `Vet` with the command as the sender understands it.
    Echo {
        id: u64,
        command: Bytes,
    },
    /// The answer if there is no `Echo`.
    Vetted {
        id: u64,
        objection: Option<String>,
    },

    CompareState {
        index: LogIndex,
    },
    /// The hash of the sender's state at the compared index, if that has one, and whether the sender halts an upgrade.
    StateHash {
        index: LogIndex,
        hash: Option<u128>,
        is_halted: bool,
    },
    StateReport(StateReport),
    DiskFull,
    Elected {
        term: Term,
        reason: String,
    },

    Introduction {
        address: String,
        is_newcomer: bool,
    },
    Members {
        members: Vec<(NodeId, String)>,
    },
    NotAdmitted {
        reason: String,
    },

    WhatIsBefore {
        position: LogPosition,
    },
    Before {
        entries: Vec<Entry>,
    },
    /// Sent once a second: the last committed entry on the sender's disk, and what the sender has heard from the receiver's.
    LastSeen {
        stored: (u64, u64),
        to_disk: DiskId,
        promises: Promises,
    },
}

/// A member's report that its state is missing or behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StateReport {
    /// A committed entry has waited so long to be applied.
    Behind(Duration),
    /// The state is quarantined, or being restored.
    Unusable,
}

/// The wire format of the later messages. New variants are appended.
#[derive(Serialize, Deserialize)]
enum Extension {
    Vet {
        id: u64,
        command: Bytes,
    },
    Vetted {
        id: u64,
        objection: Option<String>,
    },
    ReplyPart {
        id: u64,
        offset: usize,
        data: Bytes,
        is_last: bool,
    },
    NextPart {
        id: u64,
        offset: usize,
    },
    LastSeen {
        stored: (u64, u64),
        to_disk: u128,
        promises: Promises,
    },
    Echo {
        id: u64,
        command: Bytes,
    },
    NoStateHash {
        index: u64,
    },
    /// An earlier release misses the hash, and so keeps the feature level too.
    HaltedStateHash {
        index: u64,
        hash: Option<u128>,
    },
}

impl NodeMessage {
    pub(crate) fn into_wire(self) -> PeerMessage {
        match self {
            Self::Raft(message) => PeerMessage::Raft(message),
            Self::Formation(state) => PeerMessage::Formation(state),
            Self::Forward { id, timeout_ms, command } => PeerMessage::Forward { id, timeout_ms, command },
            Self::ForwardReply { id, outcome } => PeerMessage::ForwardReply { id, outcome },
            Self::Transfer { id, timeout_ms, to } => PeerMessage::Transfer { id, timeout_ms, to },
            Self::Transferred { id, leadership } => PeerMessage::Transferred { id, leadership },
            Self::CompareState { index } => PeerMessage::CompareState { index },
            Self::StateHash { index, hash: Some(hash), is_halted: false } => PeerMessage::StateHash { index, hash },
            Self::DiskFull => PeerMessage::DiskFull,
            Self::Elected { term, reason } => PeerMessage::Elected { term, reason },
            Self::Introduction { address, is_newcomer } => PeerMessage::Introduction { address, is_newcomer },
            Self::Members { members } => PeerMessage::Members { members },
            Self::NotAdmitted { reason } => PeerMessage::NotAdmitted { reason },
            Self::WhatIsBefore { position } => PeerMessage::WhatIsBefore { position },
            Self::Before { entries } => PeerMessage::Before { entries },

            Self::StateReport(report) => PeerMessage::StateHash { index: REPORT_INDEX, hash: report.to_hash() },

            Self::ReplyPart { id, offset, data, is_last } => Extension::ReplyPart { id, offset, data, is_last }.wrap(),
            Self::NextPart { id, offset } => Extension::NextPart { id, offset }.wrap(),
            Self::Vet { id, command } => Extension::Vet { id, command }.wrap(),
            Self::Echo { id, command } => Extension::Echo { id, command }.wrap(),
            Self::Vetted { id, objection } => Extension::Vetted { id, objection }.wrap(),
            Self::StateHash { index, hash, is_halted: true } => {
                Extension::HaltedStateHash { index: index.0, hash }.wrap()
            }
            Self::StateHash { index, hash: None, is_halted: false } => Extension::NoStateHash { index: index.0 }.wrap(),
            Self::LastSeen { stored, to_disk, promises } => {
                Extension::LastSeen { stored, to_disk: to_disk.0, promises }.wrap()
            }
        }
    }

    /// Returns `None` for a message that only a later release knows.
    pub(crate) fn from_wire(message: PeerMessage) -> Option<Self> {
        let message = match message {
            PeerMessage::ForwardReply { id: EXTENSION_ID, outcome } => {
                let extension: Extension = postcard::from_bytes(&outcome.ok()?).ok()?;
                extension.into_message()
            }
            PeerMessage::StateHash { index: REPORT_INDEX, hash } => Self::StateReport(StateReport::from_hash(hash)),

            PeerMessage::Raft(message) => Self::Raft(message),
            PeerMessage::Formation(state) => Self::Formation(state),
            PeerMessage::Forward { id, timeout_ms, command } => Self::Forward { id, timeout_ms, command },
            PeerMessage::ForwardReply { id, outcome } => Self::ForwardReply { id, outcome },
            PeerMessage::Transfer { id, timeout_ms, to } => Self::Transfer { id, timeout_ms, to },
            PeerMessage::Transferred { id, leadership } => Self::Transferred { id, leadership },
            PeerMessage::CompareState { index } => Self::CompareState { index },
            PeerMessage::StateHash { index, hash } => Self::StateHash { index, hash: Some(hash), is_halted: false },
            PeerMessage::DiskFull => Self::DiskFull,
            PeerMessage::Elected { term, reason } => Self::Elected { term, reason },
            PeerMessage::Introduction { address, is_newcomer } => Self::Introduction { address, is_newcomer },
            PeerMessage::Members { members } => Self::Members { members },
            PeerMessage::NotAdmitted { reason } => Self::NotAdmitted { reason },
            PeerMessage::WhatIsBefore { position } => Self::WhatIsBefore { position },
            PeerMessage::Before { entries } => Self::Before { entries },
        };
        Some(message)
    }
}

impl Extension {
    fn wrap(&self) -> PeerMessage {
        let encoded = postcard::to_allocvec(self).expect("a message is plain data");
        PeerMessage::ForwardReply { id: EXTENSION_ID, outcome: Ok(encoded.into()) }
    }

    fn into_message(self) -> NodeMessage {
        match self {
            Self::Vet { id, command } => NodeMessage::Vet { id, command },
            Self::Vetted { id, objection } => NodeMessage::Vetted { id, objection },
            Self::ReplyPart { id, offset, data, is_last } => NodeMessage::ReplyPart { id, offset, data, is_last },
            Self::NextPart { id, offset } => NodeMessage::NextPart { id, offset },
            Self::LastSeen { stored, to_disk, promises } => {
                NodeMessage::LastSeen { stored, to_disk: DiskId(to_disk), promises }
            }
            Self::Echo { id, command } => NodeMessage::Echo { id, command },
            Self::NoStateHash { index } => {
                NodeMessage::StateHash { index: LogIndex(index), hash: None, is_halted: false }
            }
            Self::HaltedStateHash { index, hash } => {
                NodeMessage::StateHash { index: LogIndex(index), hash, is_halted: true }
            }
        }
    }
}

impl StateReport {
    const fn to_hash(self) -> u128 {
        match self {
            Self::Behind(lag) => lag.as_millis(),
            Self::Unusable => u128::MAX,
        }
    }

    fn from_hash(hash: u128) -> Self {
        u64::try_from(hash).map_or(Self::Unusable, |lag_ms| Self::Behind(Duration::from_millis(lag_ms)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn extension(bytes: &[u8]) -> PeerMessage {
        PeerMessage::ForwardReply { id: u64::MAX, outcome: Ok(Bytes::copy_from_slice(bytes)) }
    }

    #[test]
    fn later_messages_keep_their_wire_format() {
        let (index, data) = (LogIndex(9), Bytes::from_static(b"x"));
        let promises = Promises { incarnation: 4, term: 5, vote: Some(6), stored: (7, 8) };
        let report = |hash| PeerMessage::StateHash { index: LogIndex(u64::MAX), hash };

        for (message, wire) in [
            (NodeMessage::Vet { id: 7, command: data.clone() }, extension(&[0, 7, 1, b'x'])),
            (NodeMessage::Vetted { id: 7, objection: None }, extension(&[1, 7, 0])),
            (
                NodeMessage::ReplyPart { id: 7, offset: 8, data: data.clone(), is_last: true },
                extension(&[2, 7, 8, 1, b'x', 1]),
            ),
            (NodeMessage::NextPart { id: 7, offset: 8 }, extension(&[3, 7, 8])),
            (
                NodeMessage::LastSeen { stored: (1, 2), to_disk: DiskId(3), promises },
                extension(&[4, 1, 2, 3, 4, 5, 1, 6, 7, 8]),
            ),
            (NodeMessage::Echo { id: 7, command: data }, extension(&[5, 7, 1, b'x'])),
            (NodeMessage::StateHash { index, hash: None, is_halted: false }, extension(&[6, 9])),
            (NodeMessage::StateHash { index, hash: Some(3), is_halted: true }, extension(&[7, 9, 1, 3])),
            (NodeMessage::StateReport(StateReport::Behind(Duration::from_secs(2))), report(2_000)),
            (NodeMessage::StateReport(StateReport::Unusable), report(u128::MAX)),
        ] {
            assert_eq!(message.clone().into_wire(), wire);
            assert_eq!(NodeMessage::from_wire(wire), Some(message));
        }
    }

    #[test]
    fn a_message_of_a_later_release_is_ignored() {
        assert_eq!(NodeMessage::from_wire(extension(&[100])), None);
    }
}
