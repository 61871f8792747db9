//! The messages between nodes beside those of the protocol: formation, forwarded requests, membership, state comparison
//! and log repair.

use std::collections::BTreeMap;

use bytes::Bytes;
use raft_core::{
    Body, ClusterId, Configuration, DiskId, Entry, LogIndex, LogPosition, MAX_ADDRESS_BYTES, Member, Message, NodeId,
    Payload, Term,
};
use raft_net::{Frame, FrameKind, LinkKind};
use serde::{Deserialize, Serialize};

use crate::messages::answer::{Failure, Leadership, MAX_COMMAND_BYTES};

/// The maximum size of a node message's header: a formation record of 64 members with the longest host names.
pub(crate) const MAX_HEADER_BYTES: usize = 32 << 10;

/// The maximum size of a frame from a peer.
pub(crate) const MAX_PEER_FRAME_BYTES: usize = 8 << 20;

/// From this version of the links on, a follower keeps the chunks of a snapshot that arrive while it stores an earlier one.
pub(crate) const STREAMED_CHUNKS_VERSION: u32 = 1;
/// From this version on, a member reports that its state is missing or behind.
pub(crate) const STATE_REPORTS_VERSION: u32 = 2;
/// From this version on, a member vets commands, and takes a large reply in parts.
pub(crate) const EXTENSIONS_VERSION: u32 = 3;
/// From this version on, a member takes an echo as the answer to its question about a command.
pub(crate) const ECHO_VERSION: u32 = 4;
/// The version that this release announces.
pub(crate) const LINK_VERSION: u32 = ECHO_VERSION;

/// The maximum size of a reason. Ours are far shorter.
const MAX_REASON_BYTES: usize = 256;

/// A message between nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PeerMessage {
    /// A message of the protocol.
    Raft(Message),
    /// A step in the formation of a cluster.
    Formation(FormationState),
    /// A command, forwarded by a follower to the leader.
    Forward {
        /// The request's number, unique within the sender's incarnation.
        id: u64,
        /// The client's remaining timeout, in milliseconds.
        timeout_ms: u32,
        /// The command.
        command: Bytes,
    },
    /// The response to a forwarded command.
    ForwardReply {
        /// The request's number.
        id: u64,
        /// The state machine's reply, or the reason for the rejection.
        outcome: Result<Bytes, ForwardRefusal>,
    },
    /// A request for a leadership transfer (§3.10), forwarded by a follower to the leader. A rejection comes as
    /// [`PeerMessage::ForwardReply`].
    Transfer {
        /// The request's number, from the same sequence as those of commands.
        id: u64,
        /// The client's remaining timeout, in milliseconds.
        timeout_ms: u32,
        /// The transfer target; `None` for the most up-to-date follower.
        to: Option<NodeId>,
    },
    /// A forwarded leadership transfer is complete.
    Transferred {
        /// The request's number.
        id: u64,
        /// The new leader.
        leadership: Leadership,
    },
    /// The sender's disk is full. Repeated about once a second.
    DiskFull,
    /// From the leader: a request to send all members the hash of the state at this index.
    CompareState {
        /// The index.
        index: LogIndex,
    },
    /// The hash of the sender's state.
    StateHash {
        /// The last entry applied to that state.
        index: LogIndex,
        /// The hash.
        hash: u128,
    },
    /// The sender was elected, and why it campaigned. Sent once; a server that misses it knows the leader, but not the
    /// reason.
    Elected {
        /// Its term.
        term: Term,
        /// The reason, in one line.
        reason: String,
    },
    /// The sender's address. Sent on each new control link and then once a second.
    Introduction {
        /// `HOST:PORT`. A member that may have moved gives two, separated by a comma.
        address: String,
        /// The sender requests to join: no configuration that it knows names it with its disk.
        is_newcomer: bool,
    },
    /// The members' addresses, for a joining node or a member that has moved. For the leader: where a new disk asks
    /// for a member's place.
    Members {
        /// By node ID.
        members: Vec<(NodeId, String)>,
    },
    /// From the leader: the request to join is rejected, perhaps only for now. The joining node repeats it.
    NotAdmitted {
        /// Why, and what to do.
        reason: String,
    },
    /// A request for preceding entries: the sender's disk has lost those before `position`, and there is no leader to
    /// send them.
    WhatIsBefore {
        /// The entry that they precede.
        position: LogPosition,
    },
    /// Preceding entries, consecutive in the sender's log or an earlier state of it. The last one is the requested
    /// position, or its predecessor in the same term. Also sent to a candidate with a conditional vote that misses
    /// them.
    Before {
        /// The entries.
        entries: Vec<Entry>,
    },
}

/// How far the formation of a cluster has come at one server. Repeated until all servers have formed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FormationState {
    /// The server has synced nothing.
    Waiting {
        /// The node IDs in its list of members.
        listed: Vec<u64>,
    },
    /// The server has synced this record. It does not vote yet.
    Prepared(FormationRecord),
    /// All members have synced this record, so the server votes.
    Formed(FormationRecord),
}

/// The cluster and its first members, as sent between nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormationRecord {
    /// The cluster ID.
    pub cluster: u128,
    /// The members: node ID, disk ID and peer address, ordered by node ID.
    pub members: Vec<(u64, u128, String)>,
}

/// Why the leader rejected a forwarded request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ForwardRefusal {
    /// The receiver is not the leader, and does not forward a command again (one hop at most).
    NotLeader,
    /// The receiver lost its leadership with the command in its log: it may have been applied.
    LeaderChanged,
    /// Another entry replaced the command in the log: it is not applied and never will be.
    Overwritten,
    /// Too many requests are pending at the leader. Nothing was appended.
    Overloaded,
    /// Not committed in time: it may have been applied.
    Timeout,
    /// The leader is stopping. Nothing was appended.
    Stopping,
    /// The transfer target is not a voter.
    NotAVoter,
    /// The leader is in contact with no follower that could take over.
    NobodyToSucceed,
    /// A leadership transfer is already in progress.
    TransferUnderWay,
    /// The transfer target was not elected in time. It may be yet.
    SuccessorNotElected,
    /// The disk of the leader, or those of too many followers, are full. Nothing was appended.
    NoSpace,
}

impl From<ForwardRefusal> for Failure {
    fn from(refusal: ForwardRefusal) -> Self {
        match refusal {
            ForwardRefusal::LeaderChanged => Self::LeaderChanged,
            ForwardRefusal::Overwritten => Self::Overwritten,
            ForwardRefusal::Overloaded => Self::Overloaded,
            ForwardRefusal::Timeout => Self::Timeout,
            // The leader is stopping, not the server that the client asked: soon there is another leader.
            ForwardRefusal::Stopping | ForwardRefusal::NotLeader => Self::NotLeader,
            ForwardRefusal::NotAVoter => Self::NotAVoter,
            ForwardRefusal::NobodyToSucceed => Self::NobodyToSucceed,
            ForwardRefusal::TransferUnderWay => Self::TransferUnderWay,
            ForwardRefusal::SuccessorNotElected => Self::SuccessorNotElected,
            ForwardRefusal::NoSpace => Self::NoSpace,
        }
    }
}

impl From<Failure> for ForwardRefusal {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::NoLeader | Failure::NotLeader => Self::NotLeader,
            Failure::LeaderChanged => Self::LeaderChanged,
            Failure::Overwritten => Self::Overwritten,
            Failure::Timeout => Self::Timeout,
            // Servers never forward these requests, so they cannot fail with these reasons.
            Failure::Overloaded
            | Failure::TooLarge
            | Failure::CopyLost
            | Failure::ChangeRefused(_)
            | Failure::NotMet { .. }
            | Failure::NotBegun => Self::Overloaded,
            Failure::Stopping => Self::Stopping,
            Failure::NotAVoter => Self::NotAVoter,
            Failure::NobodyToSucceed => Self::NobodyToSucceed,
            Failure::TransferUnderWay => Self::TransferUnderWay,
            Failure::SuccessorNotElected => Self::SuccessorNotElected,
            Failure::NoSpace => Self::NoSpace,
        }
    }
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
    Node(#[source] postcard::Error),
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
    /// The link that carries this message: bulk for entries and commands, control for everything short and urgent.
    #[must_use]
    pub fn link(&self) -> LinkKind {
        match self {
            Self::Raft(message) => raft_net::peer::link_of(message),
            Self::Formation(_)
            | Self::DiskFull
            | Self::CompareState { .. }
            | Self::StateHash { .. }
            | Self::Elected { .. }
            | Self::Introduction { .. }
            | Self::Members { .. }
            | Self::WhatIsBefore { .. }
            | Self::NotAdmitted { .. } => LinkKind::Control,
            Self::Before { .. } => LinkKind::Bulk,
            // They keep their order with forwarded commands and the responses to them.
            Self::Forward { .. } | Self::ForwardReply { .. } | Self::Transfer { .. } | Self::Transferred { .. } => {
                LinkKind::Bulk
            }
        }
    }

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
            Self::StateHash { index, hash } => (Header::StateHash { index: index.0, hash: *hash }, Bytes::new()),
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
        };
        Frame::new(FrameKind::Node, &header, payload)
    }

    /// Decodes a frame of the node's own kind. It must contain nothing else.
    fn from_node_frame(frame: Frame) -> Result<Self, PeerMessageError> {
        let (header, rest) = postcard::take_from_bytes(&frame.header).map_err(PeerMessageError::Node)?;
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
            Header::StateHash { index, hash } => Self::StateHash { index: LogIndex(index), hash },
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

impl FormationRecord {
    /// Creates the record of a cluster and its first members.
    #[must_use]
    pub fn new(cluster: ClusterId, configuration: &Configuration) -> Self {
        let member = |(id, member): (NodeId, &Member)| (id.as_u64(), member.disk.0, member.address.clone());
        Self { cluster: cluster.0, members: configuration.members().map(member).collect() }
    }

    /// The cluster ID.
    #[must_use]
    pub const fn cluster(&self) -> ClusterId {
        ClusterId(self.cluster)
    }

    /// The configuration; `None` if a node ID is 0 or occurs twice.
    #[must_use]
    pub fn configuration(&self) -> Option<Configuration> {
        let mut members = BTreeMap::new();
        for (id, disk, address) in &self.members {
            let member = Member { disk: DiskId(*disk), address: address.clone() };
            if members.insert(NodeId::new(*id)?, member).is_some() {
                return None;
            }
        }
        Some(Configuration::of_voters(members))
    }

    /// The disk of member `id`.
    #[must_use]
    pub fn disk_of(&self, id: NodeId) -> Option<DiskId> {
        self.members.iter().find(|(member, ..)| *member == id.as_u64()).map(|(_, disk, _)| DiskId(*disk))
    }
}

/// One line, as in traces.
impl std::fmt::Display for PeerMessage {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Raft(message) => message.fmt(f),
            Self::Formation(FormationState::Waiting { .. }) => f.write_str("Formation waiting"),
            Self::Formation(FormationState::Prepared(record)) => write!(f, "Formation prepared {}", record.cluster()),
            Self::Formation(FormationState::Formed(record)) => write!(f, "Formation formed {}", record.cluster()),
            Self::DiskFull => f.write_str("DiskFull"),
            Self::Forward { id, .. } => write!(f, "Forward #{id}"),
            Self::ForwardReply { id, outcome: Ok(_) } => write!(f, "ForwardReply #{id} applied"),
            Self::ForwardReply { id, outcome: Err(refusal) } => write!(f, "ForwardReply #{id} {refusal:?}"),
            Self::Transfer { id, to: Some(to), .. } => write!(f, "Transfer #{id} to {to}"),
            Self::Transfer { id, to: None, .. } => write!(f, "Transfer #{id}"),
            Self::Transferred { id, leadership: Leadership { leader, term } } => {
                write!(f, "Transferred #{id} {leader}@{}", term.0)
            }
            Self::CompareState { index } => write!(f, "CompareState at {index}"),
            Self::StateHash { index, hash } => write!(f, "StateHash at {index}: {hash:032x}"),
            Self::Elected { term, reason } => write!(f, "Elected in term {term}: {reason}"),
            Self::Introduction { address, is_newcomer: false } => write!(f, "Introduction at {address}"),
            Self::Introduction { address, is_newcomer: true } => write!(f, "Introduction at {address}, joining"),
            Self::Members { members } => write!(f, "Members: {}", members.len()),
            Self::NotAdmitted { reason } => write!(f, "NotAdmitted: {reason}"),
            Self::WhatIsBefore { position } => write!(f, "WhatIsBefore {position}"),
            Self::Before { entries } => {
                f.write_str("Before")?;
                entries.iter().try_for_each(|entry| write!(f, " {}", entry.position))
            }
        }
    }
}
