//! The messages between nodes beside those of the protocol: formation, forwarded requests, membership, state comparison
//! and log repair. `peer_frames` encodes them.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{ClusterId, Configuration, DiskId, Entry, LogIndex, LogPosition, Member, Message, NodeId, Term};
use raft_net::LinkKind;
use raft_net::internal::Promises;
use serde::{Deserialize, Serialize};

use crate::machine::field_sums::FieldSums;
use crate::messages::answer::{Failure, Leadership};

/// The version of these messages. A peer with a lower one gets no link.
pub(crate) const LINK_VERSION: u32 = 4;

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
    /// A part of the reply to a forwarded command, which is too large for one frame.
    ReplyPart {
        /// The request's number.
        id: u64,
        /// Where in the reply it begins.
        offset: usize,
        /// The part.
        data: Bytes,
        /// Whether the reply ends with it.
        is_last: bool,
    },
    /// Asks for the next part of such a reply.
    NextPart {
        /// The request's number.
        id: u64,
        /// Where that part begins.
        offset: usize,
    },
    /// Asks what the receiver's version of the program makes of a typed command.
    Vet {
        /// The number of the question.
        id: u64,
        /// The command.
        command: Bytes,
    },
    /// The answer to [`PeerMessage::Vet`].
    Echo {
        /// The number of the question.
        id: u64,
        /// The command as the sender understands it.
        command: Bytes,
    },
    /// The answer if there is no [`PeerMessage::Echo`].
    Vetted {
        /// The number of the question.
        id: u64,
        /// Why the sender cannot decode the command; `None` if only its echo is too large.
        objection: Option<String>,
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
        /// The hash, if that state has one.
        hash: Option<u128>,
    },
    /// In place of a `StateHash`, from a typed machine that exempts fields. A member that knows no exemptions ignores it, and would
    /// take a `StateHash` for proof that its own state is wrong.
    PartialHash {
        /// The last entry applied to that state.
        index: LogIndex,
        /// The hash of the other fields.
        hash: u128,
    },
    /// Precedes the hash of a typed machine's state, once hashes have differed.
    FieldHashes {
        /// The last entry applied to that state.
        index: LogIndex,
        /// The hash of each field.
        fields: FieldSums,
    },
    /// The sender's state is missing or behind.
    StateReport(StateReport),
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
    /// What shows a disk that it was rolled back. Sent once a second.
    LastSeen {
        /// The term and the index of the last committed entry on the sender's disk.
        stored: (u64, u64),
        /// The receiver's disk.
        to_disk: DiskId,
        /// What the sender has heard from that.
        promises: Promises,
    },
    /// A message of another release, which is ignored.
    Unknown,
}

/// A member's report that its state is missing or behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateReport {
    /// A committed entry has waited so long to be applied.
    Behind(Duration),
    /// The state is quarantined, or being restored.
    Unusable,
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
            Failure::NoLeader | Failure::NotLeader | Failure::Removed => Self::NotLeader,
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
            | Self::PartialHash { .. }
            | Self::FieldHashes { .. }
            | Self::StateReport(_)
            | Self::Elected { .. }
            | Self::Introduction { .. }
            | Self::Members { .. }
            | Self::WhatIsBefore { .. }
            | Self::NotAdmitted { .. } => LinkKind::Control,
            Self::Before { .. }
            | Self::Vet { .. }
            | Self::Echo { .. }
            | Self::Vetted { .. }
            | Self::LastSeen { .. }
            | Self::Unknown => LinkKind::Bulk,
            // They keep their order with forwarded commands and the responses to them.
            Self::Forward { .. }
            | Self::ForwardReply { .. }
            | Self::ReplyPart { .. }
            | Self::NextPart { .. }
            | Self::Transfer { .. }
            | Self::Transferred { .. } => LinkKind::Bulk,
        }
    }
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
            Self::StateHash { index, hash: Some(hash) } => write!(f, "StateHash at {index}: {hash:032x}"),
            Self::StateHash { index, hash: None } => write!(f, "StateHash at {index}: none"),
            Self::PartialHash { index, hash } => write!(f, "PartialHash at {index}: {hash:032x}"),
            Self::FieldHashes { index, .. } => write!(f, "FieldHashes at {index}"),
            Self::StateReport(report) => write!(f, "StateReport {report:?}"),
            Self::ReplyPart { id, offset, .. } => write!(f, "ReplyPart #{id} at {offset}"),
            Self::NextPart { id, offset } => write!(f, "NextPart #{id} at {offset}"),
            Self::Vet { id, .. } => write!(f, "Vet #{id}"),
            Self::Echo { id, .. } => write!(f, "Echo #{id}"),
            Self::Vetted { id, .. } => write!(f, "Vetted #{id}"),
            Self::LastSeen { stored: (term, index), .. } => write!(f, "LastSeen stored={index}@{term}"),
            Self::Unknown => f.write_str("Unknown"),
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
