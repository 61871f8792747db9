//! The messages between nodes as frames.
//!
//! A node closes a link at a `Header` that it does not know. So a new message is an `Extension`, which it ignores.

use std::time::Duration;

use bytes::Bytes;
use raft_core::{Body, DiskId, Entry, LogIndex, LogPosition, MAX_ADDRESS_BYTES, Message, NodeId, Payload, Term};
use raft_net::internal::Promises;
use raft_net::{Frame, FrameKind};
use serde::{Deserialize, Serialize};

use super::answer::{Leadership, MAX_COMMAND_BYTES};
use super::peer::{FormationState, ForwardRefusal, PeerMessage, StateReport};
use crate::machine::field_sums::FieldSums;

/// The maximum size of a node message's header: a formation record of 64 members with the longest host names.
pub(crate) const MAX_HEADER_BYTES: usize = 32 << 10;
/// The maximum size of a frame from a peer.
pub const MAX_PEER_FRAME_BYTES: usize = 8 << 20;
/// The maximum size of a reason. Ours are far shorter.
const MAX_REASON_BYTES: usize = 256;

/// A `ForwardReply` with this ID, which no forwarded command has, carries an [`Extension`].
const EXTENSION_ID: u64 = u64::MAX;
/// A `StateHash` of this index, which no log reaches, carries a [`StateReport`].
const REPORT_INDEX: u64 = u64::MAX;

/// The payload of a `ForwardReply` with [`EXTENSION_ID`]. New variants are appended.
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
    /// This number is taken, and has no meaning.
    Unknown,
    FieldHashes {
        index: u64,
        fields: FieldSums,
    },
    PartialHash {
        index: u64,
        hash: u128,
    },
}

/// The header of a frame of kind [`FrameKind::Node`]. New variants are appended.
#[derive(Serialize, Deserialize)]
enum Header {
    Formation(FormationState),
    Forward {
        id: u64,
        timeout_ms: u32,
    },
    ForwardReply {
        id: u64,
        refusal: Option<ForwardRefusal>,
    },
    Transfer {
        id: u64,
        timeout_ms: u32,
        to: Option<u64>,
    },
    Transferred {
        id: u64,
        leader: u64,
        term: u64,
    },
    DiskFull,
    Elected {
        term: u64,
        reason: String,
    },
    Introduction {
        address: String,
        is_newcomer: bool,
    },
    Members {
        members: Vec<(u64, String)>,
    },
    NotAdmitted {
        reason: String,
    },
    CompareState {
        index: u64,
    },
    StateHash {
        index: u64,
        hash: u128,
    },
    WhatIsBefore {
        term: u64,
        index: u64,
    },
    /// The entries are in the payload, encoded as in AppendEntries, whose header is here.
    Before {
        entries_header: Vec<u8>,
    },
}

/// Why a frame is not a valid message between nodes.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PeerMessageError {
    /// A protocol message cannot be decoded.
    #[error("invalid protocol message: {0}")]
    Raft(#[source] raft_net::peer::DecodeError),
    /// A node message cannot be decoded.
    #[error("invalid node message: {0}")]
    Node(#[source] raft_net::UnreadableFields),
    /// An entry exceeds the limit of the log. Writing it would stop this server's disk.
    #[error("entry {0} is larger than {MAX_COMMAND_BYTES} bytes")]
    EntryTooLarge(LogPosition),
    /// A header exceeds the limit. Decoded, it could take many times its size.
    #[error("a header of {size_bytes} bytes exceeds the limit of {MAX_HEADER_BYTES}")]
    HeaderTooLarge {
        /// Its size.
        size_bytes: usize,
    },
    /// A reason exceeds the limit.
    #[error("a reason of {size_bytes} bytes exceeds the limit of {MAX_REASON_BYTES}")]
    ReasonTooLong {
        /// Its size.
        size_bytes: usize,
    },
    /// An address exceeds the limit.
    #[error("an address of {size_bytes} bytes exceeds the limit of {MAX_ADDRESS_BYTES}")]
    AddressTooLong {
        /// Its size.
        size_bytes: usize,
    },
    /// A node ID is 0.
    #[error("invalid node ID 0")]
    NodeIdZero,
    /// A message with entries contains another protocol message instead.
    #[error("expected entries, found another protocol message")]
    NoEntries,
    /// Bytes follow the message: those of another version, or noise that happens to parse.
    #[error("{size_bytes} unexpected bytes after the message")]
    TrailingBytes {
        /// Their number.
        size_bytes: usize,
    },
    /// A frame of a kind that is not used between peers.
    #[error("unexpected frame kind {0:?} on a peer link")]
    UnexpectedKind(FrameKind),
}

impl PeerMessage {
    /// Encodes the message.
    #[must_use]
    pub fn to_frame(&self) -> Frame {
        let (header, payload) = match self {
            Self::Raft(message) => return raft_net::peer::encode(message),
            Self::Formation(state) => (Header::Formation(state.clone()), Bytes::new()),
            Self::DiskFull => (Header::DiskFull, Bytes::new()),
            Self::Forward { id, timeout_ms, command } => {
                (Header::Forward { id: *id, timeout_ms: *timeout_ms }, command.clone())
            }
            Self::Transfer { id, timeout_ms, to } => {
                (Header::Transfer { id: *id, timeout_ms: *timeout_ms, to: to.map(NodeId::as_u64) }, Bytes::new())
            }
            Self::Transferred { id, leadership: Leadership { leader, term } } => {
                (Header::Transferred { id: *id, leader: leader.as_u64(), term: term.0 }, Bytes::new())
            }
            Self::Elected { term, reason } => (Header::Elected { term: term.0, reason: reason.clone() }, Bytes::new()),
            Self::Introduction { address, is_newcomer } => {
                (Header::Introduction { address: address.clone(), is_newcomer: *is_newcomer }, Bytes::new())
            }
            Self::Members { members } => {
                let members = members.iter().map(|(id, address)| (id.as_u64(), address.clone())).collect();
                (Header::Members { members }, Bytes::new())
            }
            Self::CompareState { index } => (Header::CompareState { index: index.0 }, Bytes::new()),
            Self::StateHash { index, hash: Some(hash) } => {
                (Header::StateHash { index: index.0, hash: *hash }, Bytes::new())
            }
            Self::StateReport(report) => {
                (Header::StateHash { index: REPORT_INDEX, hash: report.to_hash() }, Bytes::new())
            }
            Self::NotAdmitted { reason } => (Header::NotAdmitted { reason: reason.clone() }, Bytes::new()),
            Self::WhatIsBefore { position: LogPosition { term, index } } => {
                (Header::WhatIsBefore { term: term.0, index: index.0 }, Bytes::new())
            }
            Self::Before { entries } => {
                // An AppendEntries numbers its entries from the one before them.
                let first = entries.first().map(|first| first.position).unwrap_or_default();
                let prev = LogPosition::new(first.term, first.index.previous());
                let body = Body::AppendEntries { prev, entries: entries.clone(), commit: LogIndex(0) };
                let term = entries.last().map_or(Term(0), |last| last.position.term);
                let Frame { header, payload, .. } = raft_net::peer::encode(&Message { term, body });
                (Header::Before { entries_header: header.to_vec() }, payload)
            }
            Self::ForwardReply { id, outcome } => match outcome {
                Ok(reply) => (Header::ForwardReply { id: *id, refusal: None }, reply.clone()),
                Err(refusal) => (Header::ForwardReply { id: *id, refusal: Some(*refusal) }, Bytes::new()),
            },

            Self::Vet { id, command } => Extension::Vet { id: *id, command: command.clone() }.encode(),
            Self::Echo { id, command } => Extension::Echo { id: *id, command: command.clone() }.encode(),
            Self::Vetted { id, objection } => Extension::Vetted { id: *id, objection: objection.clone() }.encode(),
            &Self::ReplyPart { id, offset, ref data, is_last } => {
                Extension::ReplyPart { id, offset, data: data.clone(), is_last }.encode()
            }
            &Self::NextPart { id, offset } => Extension::NextPart { id, offset }.encode(),
            &Self::LastSeen { stored, to_disk, promises } => {
                Extension::LastSeen { stored, to_disk: to_disk.0, promises }.encode()
            }
            Self::StateHash { index, hash: None } => Extension::NoStateHash { index: index.0 }.encode(),
            Self::FieldHashes { index, fields } => {
                Extension::FieldHashes { index: index.0, fields: fields.clone() }.encode()
            }
            Self::PartialHash { index, hash } => Extension::PartialHash { index: index.0, hash: *hash }.encode(),
            Self::Unknown => Extension::Unknown.encode(),
        };
        Frame::new(FrameKind::Node, &header, payload)
    }

    /// Decodes a frame of the node's own kind. It must contain nothing else.
    fn from_node_frame(frame: Frame) -> Result<Self, PeerMessageError> {
        let (header, rest) =
            postcard::take_from_bytes(&frame.header).map_err(|error| PeerMessageError::Node(error.into()))?;
        let carries_payload = matches!(
            header,
            Header::Forward { .. } | Header::ForwardReply { refusal: None, .. } | Header::Before { .. }
        );
        let left_over = rest.len() + if carries_payload { 0 } else { frame.payload.len() };
        if left_over > 0 {
            return Err(PeerMessageError::TrailingBytes { size_bytes: left_over });
        }
        Ok(match header {
            Header::Formation(state) => Self::Formation(state),
            Header::DiskFull => Self::DiskFull,
            Header::Forward { id, timeout_ms } => Self::Forward { id, timeout_ms, command: frame.payload },
            Header::ForwardReply { id: EXTENSION_ID, .. } => Extension::decode(&frame.payload),
            Header::ForwardReply { id, refusal } => {
                Self::ForwardReply { id, outcome: refusal.map_or(Ok(frame.payload), Err) }
            }
            Header::Transfer { id, timeout_ms, to } => {
                Self::Transfer { id, timeout_ms, to: to.map(node_id).transpose()? }
            }
            Header::Transferred { id, leader, term } => {
                Self::Transferred { id, leadership: Leadership { leader: node_id(leader)?, term: Term(term) } }
            }
            Header::Elected { reason, .. } | Header::NotAdmitted { reason } if reason.len() > MAX_REASON_BYTES => {
                return Err(PeerMessageError::ReasonTooLong { size_bytes: reason.len() });
            }
            Header::Elected { term, reason } => Self::Elected { term: Term(term), reason },
            Header::NotAdmitted { reason } => Self::NotAdmitted { reason },
            Header::CompareState { index } => Self::CompareState { index: LogIndex(index) },
            Header::StateHash { index: REPORT_INDEX, hash } => Self::StateReport(StateReport::from_hash(hash)),
            Header::StateHash { index, hash } => Self::StateHash { index: LogIndex(index), hash: Some(hash) },
            Header::WhatIsBefore { term, index } => {
                Self::WhatIsBefore { position: LogPosition::new(Term(term), LogIndex(index)) }
            }
            Header::Before { entries_header } => {
                let frame = Frame { kind: FrameKind::Raft, header: entries_header.into(), ..frame };
                let message = raft_net::peer::decode(&frame).map_err(PeerMessageError::Raft)?;
                check_entries(&message)?;
                let Body::AppendEntries { entries, .. } = message.body else {
                    return Err(PeerMessageError::NoEntries);
                };
                Self::Before { entries }
            }
            Header::Introduction { address, is_newcomer } => {
                Self::Introduction { address: checked_address(address)?, is_newcomer }
            }
            Header::Members { members } => {
                let member = |(id, address)| Ok((node_id(id)?, checked_address(address)?));
                Self::Members { members: members.into_iter().map(member).collect::<Result<_, PeerMessageError>>()? }
            }
        })
    }

    /// Decodes a message.
    ///
    /// # Errors
    /// If the frame is not a valid message between nodes.
    pub fn from_frame(frame: Frame) -> Result<Self, PeerMessageError> {
        match frame.kind {
            FrameKind::Raft => {
                let message = raft_net::peer::decode(&frame).map_err(PeerMessageError::Raft)?;
                check_entries(&message)?;
                Ok(Self::Raft(message))
            }
            FrameKind::Node if frame.header.len() > MAX_HEADER_BYTES => {
                Err(PeerMessageError::HeaderTooLarge { size_bytes: frame.header.len() })
            }
            FrameKind::Node => Self::from_node_frame(frame),
            kind @ (FrameKind::Hello
            | FrameKind::Welcome
            | FrameKind::Refused
            | FrameKind::Request
            | FrameKind::Response
            | FrameKind::Push) => Err(PeerMessageError::UnexpectedKind(kind)),
        }
    }
}

fn node_id(id: u64) -> Result<NodeId, PeerMessageError> {
    NodeId::new(id).ok_or(PeerMessageError::NodeIdZero)
}

fn checked_address(address: String) -> Result<String, PeerMessageError> {
    if address.len() > MAX_ADDRESS_BYTES {
        return Err(PeerMessageError::AddressTooLong { size_bytes: address.len() });
    }
    Ok(address)
}

fn check_entries(message: &Message) -> Result<(), PeerMessageError> {
    let Body::AppendEntries { entries, .. } = &message.body else { return Ok(()) };
    let is_too_large = |entry: &&Entry| match &entry.payload {
        Payload::Command(command) => command.len() > MAX_COMMAND_BYTES,
        Payload::Noop | Payload::Configuration(_) => false,
    };
    let too_large = entries.iter().find(is_too_large);
    too_large.map_or(Ok(()), |entry| Err(PeerMessageError::EntryTooLarge(entry.position)))
}

impl Extension {
    fn encode(&self) -> (Header, Bytes) {
        let encoded = postcard::to_vec(self).expect("a message is plain data");
        (Header::ForwardReply { id: EXTENSION_ID, refusal: None }, encoded.into())
    }

    fn decode(payload: &[u8]) -> PeerMessage {
        match postcard::from_bytes(payload).unwrap_or(Self::Unknown) {
            Self::Vet { id, command } => PeerMessage::Vet { id, command },
            Self::Vetted { id, objection } => PeerMessage::Vetted { id, objection },
            Self::ReplyPart { id, offset, data, is_last } => PeerMessage::ReplyPart { id, offset, data, is_last },
            Self::NextPart { id, offset } => PeerMessage::NextPart { id, offset },
            Self::LastSeen { stored, to_disk, promises } => {
                PeerMessage::LastSeen { stored, to_disk: DiskId(to_disk), promises }
            }
            Self::Echo { id, command } => PeerMessage::Echo { id, command },
            Self::NoStateHash { index } => PeerMessage::StateHash { index: LogIndex(index), hash: None },
            Self::PartialHash { index, hash } => PeerMessage::PartialHash { index: LogIndex(index), hash },
            Self::Unknown => PeerMessage::Unknown,
            Self::FieldHashes { index, fields } => PeerMessage::FieldHashes { index: LogIndex(index), fields },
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

    fn extension(bytes: &[u8]) -> Frame {
        PeerMessage::ForwardReply { id: u64::MAX, outcome: Ok(Bytes::copy_from_slice(bytes)) }.to_frame()
    }

    #[test]
    fn extensions_and_reports_keep_their_wire_format() {
        let (index, data) = (LogIndex(9), Bytes::from_static(b"x"));
        let promises = Promises { incarnation: 4, term: 5, vote: Some(6), stored: (7, 8) };
        let report = |hash| PeerMessage::StateHash { index: LogIndex(u64::MAX), hash: Some(hash) }.to_frame();

        for (message, wire) in [
            (PeerMessage::Vet { id: 7, command: data.clone() }, extension(&[0, 7, 1, b'x'])),
            (PeerMessage::Vetted { id: 7, objection: None }, extension(&[1, 7, 0])),
            (
                PeerMessage::ReplyPart { id: 7, offset: 8, data: data.clone(), is_last: true },
                extension(&[2, 7, 8, 1, b'x', 1]),
            ),
            (PeerMessage::NextPart { id: 7, offset: 8 }, extension(&[3, 7, 8])),
            (
                PeerMessage::LastSeen { stored: (1, 2), to_disk: DiskId(3), promises },
                extension(&[4, 1, 2, 3, 4, 5, 1, 6, 7, 8]),
            ),
            (PeerMessage::Echo { id: 7, command: data }, extension(&[5, 7, 1, b'x'])),
            (PeerMessage::StateHash { index, hash: None }, extension(&[6, 9])),
            (PeerMessage::FieldHashes { index, fields: FieldSums::default() }, extension(&[8, 9, 0])),
            (PeerMessage::PartialHash { index, hash: 5 }, extension(&[9, 9, 5])),
            (PeerMessage::StateReport(StateReport::Behind(Duration::from_secs(2))), report(2_000)),
            (PeerMessage::StateReport(StateReport::Unusable), report(u128::MAX)),
        ] {
            assert_eq!(message.to_frame(), wire);
            assert_eq!(PeerMessage::from_frame(wire).unwrap(), message);
        }
    }

    #[test]
    fn a_message_of_another_release_is_ignored() {
        for payload in [&[7, 9, 1, 3][..], &[100]] {
            assert_eq!(PeerMessage::from_frame(extension(payload)).unwrap(), PeerMessage::Unknown);
        }
    }
}
