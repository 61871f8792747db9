//! The effects that a server requests. All of them may be executed at once, in order: what must wait for the disk is
//! emitted only after the write is confirmed.

use core::fmt;

use bytes::Bytes;

use crate::input::ProposalId;
use crate::membership::configuration::Configuration;
use crate::membership::member_change::ChangeRefusal;
use crate::message::{Message, ReadId};
use crate::reason::{ProposalRefusal, ProtocolViolation, ReadFailure, Reason, RoleName, TransferFailure};
use crate::types::{LogIndex, LogPosition, NodeId, Term};
use crate::write::Write;

/// An effect of [`crate::Raft::step`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Effect {
    /// Send a message. It may be lost, delayed, duplicated or reordered.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: Message,
    },
    /// Write this after all earlier writes, then confirm it with [`crate::Input::Persisted`].
    Write(Write),
    /// Send a chunk of a snapshot as [`crate::Body::InstallSnapshot`]: read up to `max_bytes` of its file. Send nothing
    /// if it cannot be read; the chunk is requested again.
    SendSnapshot {
        /// The follower.
        to: NodeId,
        /// The term of the message.
        term: Term,
        /// The snapshot's last included entry.
        last: LogPosition,
        /// The offset of the chunk.
        offset: u64,
        /// The maximum size of the chunk.
        max_bytes: usize,
    },
    /// Store this chunk of a leader's snapshot, then confirm it with [`crate::Input::ChunkStored`]. After the last one
    /// verify the whole snapshot, sync it, and confirm with [`crate::Input::SnapshotReceived`]. Offset 0 voids
    /// everything stored of other snapshots.
    StoreChunk {
        /// The snapshot's last included entry.
        last: LogPosition,
        /// The offset of the chunk: the end of the one before.
        offset: u64,
        /// The chunk.
        data: Bytes,
        /// Whether this is the last chunk.
        done: bool,
    },
    /// A snapshot replaced the log up to its last included entry, or a lost state: restore the state machine from it
    /// before applying later entries (§5.1).
    SnapshotInstalled {
        /// Its last included entry.
        last: LogPosition,
    },
    /// A follower has lost its state and needs a later snapshot than this leader has: take one as soon as this index is
    /// applied. Repeated until there is one.
    SnapshotWanted {
        /// The lowest last included index that is of use.
        at_least: LogIndex,
    },
    /// A follower rejected this leader's snapshot: check its file for corruption.
    SnapshotRefused {
        /// Its last included entry.
        last: LogPosition,
    },
    /// The log is as up-to-date again as before the disk lost entries, as far as that matters
    /// ([`crate::HardState::floor`]): the server's votes are unconditional again.
    Recovered {
        /// The minimum recovery point, which the log has reached.
        floor: LogPosition,
    },
    /// The log discarded the entries up to here; the disk may do the same.
    Compacted {
        /// The last discarded index.
        through: LogIndex,
    },
    /// The log is committed up to here: apply it to the state machine (§3.5).
    Committed {
        /// The new commit index.
        index: LogIndex,
    },
    /// The commands of a proposal are in this leader's log, one after the other. They are committed once the commit
    /// index reaches them, if the entries there still have this term.
    ProposalAccepted {
        /// The proposal.
        id: ProposalId,
        /// The position of its first command.
        first: LogPosition,
    },
    /// The proposal was rejected: nothing was appended.
    ProposalRefused {
        /// The proposal.
        id: ProposalId,
        /// The reason.
        reason: ProposalRefusal,
    },
    /// The membership change is in this leader's log and in effect: as C_old,new if voters change, else as the new
    /// configuration. Once this entry is committed any leader completes the change: watch
    /// [`crate::Raft::configuration`]. A change without effect is accepted with a position that is already committed.
    ChangeAccepted {
        /// The change.
        id: ProposalId,
        /// The position of its first configuration.
        position: LogPosition,
    },
    /// The membership change was rejected: nothing was appended.
    ChangeRefused {
        /// The change.
        id: ProposalId,
        /// The reason.
        reason: ChangeRefusal,
    },
    /// Another configuration is in effect at this server: its entry was appended, or a later one truncated (§4.1).
    ConfigurationChanged {
        /// The index of its entry; 0 for the initial configuration.
        index: LogIndex,
        /// The configuration.
        configuration: Configuration,
    },
    /// The read can be answered from the state machine once it has applied `index`.
    ReadReady {
        /// The read.
        id: ReadId,
        /// The read index.
        index: LogIndex,
    },
    /// The read got no index; retry it with a new ID.
    ReadFailed {
        /// The read.
        id: ReadId,
        /// The reason.
        reason: ReadFailure,
    },
    /// The role changed.
    RoleChanged {
        /// The old role.
        from: RoleName,
        /// The new role; possibly the same, in a later term.
        to: RoleName,
        /// The reason.
        reason: Reason,
    },
    /// This server learned who is the leader of its term.
    LeaderKnown {
        /// The leader.
        leader: NodeId,
    },
    /// This leader transfers leadership of its own accord (§3.10). Proposals are rejected until the transfer succeeds
    /// or fails.
    HandsOver {
        /// The transfer target.
        to: NodeId,
        /// The reason.
        reason: Reason,
    },
    /// The leadership transfer failed, and this server keeps its role. A successful transfer ends with a change of
    /// role.
    TransferFailed {
        /// The reason.
        reason: TransferFailure,
    },
    /// A peer violated the protocol; its message was ignored.
    Misbehaved {
        /// The peer.
        peer: NodeId,
        /// The violation.
        what: ProtocolViolation,
    },
}

/// The one-line form in scripts, simulator traces and logs, without the leading `n1@2` of the server.
impl fmt::Display for Effect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Send { to, message } => write!(f, "→ {to} {message}"),
            Self::Write(write) => fmt::Display::fmt(write, f),
            Self::SendSnapshot { to, last, offset, .. } => write!(f, "sends {to} snapshot {last} offset={offset}"),
            Self::StoreChunk { last, offset, data, done } => {
                let end = if *done { ", done" } else { "" };
                write!(f, "stores snapshot {last} offset={offset} [{} bytes{end}]", data.len())
            }
            Self::SnapshotInstalled { last } => write!(f, "installs snapshot {last}"),
            Self::Recovered { floor } => write!(f, "recovered the missing entries up to {floor}"),
            Self::SnapshotWanted { at_least } => write!(f, "needs a snapshot at {at_least} or later"),
            Self::SnapshotRefused { last } => write!(f, "snapshot {last} rejected by a follower"),
            Self::Compacted { through } => write!(f, "compacted the log up to {through}"),
            Self::Committed { index } => write!(f, "committed {index}"),
            Self::ProposalAccepted { id, first } => write!(f, "proposal #{} accepted at {first}", id.0),
            Self::ProposalRefused { id, reason } => write!(f, "proposal #{} rejected: {reason}", id.0),
            Self::ChangeAccepted { id, position } => write!(f, "change #{} accepted at {position}", id.0),
            Self::ChangeRefused { id, reason } => write!(f, "change #{} rejected: {reason}", id.0),
            Self::ConfigurationChanged { index, configuration } => write!(f, "configuration {index}: {configuration}"),
            Self::ReadReady { id, index } => write!(f, "read #{} ready at {index}", id.0),
            Self::ReadFailed { id, reason } => write!(f, "read #{} failed: {reason}", id.0),
            Self::RoleChanged { from, to, reason } => write!(f, "{from} → {to}: {reason}"),
            Self::LeaderKnown { leader } => write!(f, "follows {leader}"),
            Self::HandsOver { to, reason } => write!(f, "transferring leadership to {to}: {reason}"),
            Self::TransferFailed { reason } => write!(f, "leadership transfer failed: {reason}"),
            Self::Misbehaved { peer, what } => write!(f, "ignored {peer}: {what}"),
        }
    }
}
