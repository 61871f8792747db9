//! The inputs of a server. Only they and the methods in `raft/driver_calls` change its state.

use alloc::vec::Vec;

use bytes::Bytes;

use crate::entry::{Entry, Snapshot};
use crate::membership::member_change::MemberChange;
use crate::message::{Message, ReadId};
use crate::types::{DiskId, Incarnation, LogIndex, LogPosition, NodeId};
use crate::write::WriteNumber;

/// An input of [`crate::Raft::step`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Input {
    /// [`crate::Raft::next_wakeup`] was reached. An early tick does no harm.
    Tick,
    /// A message arrived.
    Message {
        /// The sender, authenticated by the handshake of the link.
        from: NodeId,
        /// The sender's disk, from the same handshake: its replies count only if this disk is the member's.
        disk: DiskId,
        /// The sender's incarnation, from the same handshake. A higher one voids what earlier ones said; messages of
        /// lower ones are dropped.
        incarnation: Incarnation,
        /// The message.
        message: Message,
    },
    /// Append these commands, in this order, if this server is the leader.
    Propose {
        /// The caller's ID for the batch, repeated in the effect that replies to it.
        id: ProposalId,
        /// One command per entry.
        commands: Vec<Bytes>,
    },
    /// Request a read index (§6.4). For a follower that has lost entries, the read index also limits how far its log
    /// must be restored ([`crate::HardState::floor`]): its driver should send this as soon as it follows a leader.
    Read {
        /// The caller's ID for the read, or for a batch of reads; never reused.
        id: ReadId,
    },
    /// The driver used this leader's lease, or tried to ([`crate::Raft::lease_until`]): renew it.
    LeaseUsed,
    /// Change the membership, if this server is the leader (§4): all changes in one step, or none.
    ChangeMembership {
        /// The caller's ID for the change, repeated in the effect that replies to it.
        id: ProposalId,
        /// The changes; each applies to the result of those before it.
        changes: Vec<MemberChange>,
    },
    /// Transfer leadership to another server, if this one is the leader (§3.10). Proposals are rejected until the
    /// transfer succeeds or fails: hold them back while [`crate::Raft::transfer_target`] returns a server.
    Transfer {
        /// The transfer target; `None` for the most up-to-date follower.
        to: Option<NodeId>,
    },
    /// The disk confirms this write and all earlier ones.
    Persisted(WriteNumber),
    /// A snapshot of this server's state is durable. The value is what [`crate::Raft::describe_snapshot`] returned when
    /// it was started. The log may discard the included entries (§5.1).
    SnapshotTaken(Snapshot),
    /// The chunk of [`crate::Effect::StoreChunk`] is stored; it need not be durable yet.
    ChunkStored {
        /// The snapshot's last included entry.
        last: LogPosition,
        /// The end of the chunk.
        offset: u64,
    },
    /// The last chunk of a leader's snapshot is stored, and the whole snapshot is verified and durable.
    SnapshotReceived(Snapshot),
    /// The state machine diverged from the log, and so did this server's snapshots: it needs a leader's snapshot at or
    /// after `applied`. Log, term and vote are valid, and the server keeps voting and acknowledging. Its own snapshots
    /// do not count until [`crate::Effect::SnapshotInstalled`].
    StateLost {
        /// The last index that the state machine had applied. It applies no more.
        applied: LogIndex,
    },
    /// Recovered entries: this server's log had them after `prev` before its disk lost them
    /// ([`crate::HardState::floor`]). They are put together from what its disk and its peers still hold, and count as
    /// if they had been read at the start. Or entries of a peer's log after `prev` that make this log more up-to-date.
    Regained {
        /// The position before the first entry; the log holds it.
        prev: LogPosition,
        /// The entries, without a gap.
        entries: Vec<Entry>,
    },
    /// The host of `peer` refuses connections: its process has exited. Its followers start an election soon, without
    /// waiting for the election timeout.
    Gone {
        /// The peer.
        peer: NodeId,
    },
    /// The received snapshot is corrupt or could not be stored.
    SnapshotRejected {
        /// Its last included entry.
        last: LogPosition,
    },
    /// Messages to this peer were lost: its link broke, or its queue was full.
    Unreachable {
        /// The peer.
        peer: NodeId,
    },
    /// The peer became reachable: a candidate requests its vote again.
    Reachable {
        /// The peer.
        peer: NodeId,
    },
}

/// The caller's ID for a batch of proposals or for a membership change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProposalId(pub u64);
