//! The messages between servers: the RPCs of Figure 3.1 and §6.4, with requests and replies as separate one-way
//! messages.
//!
//! Every message names its sender's term. Its one-line form (`Display`) appears in scripts, simulator traces and logs.

use alloc::vec::Vec;
use core::fmt;

use bytes::Bytes;

use crate::entry::{Entry, write_spaced};
use crate::lost_entries::LostEntries;
use crate::types::{Incarnation, LogIndex, LogPosition, NodeId, Term};

/// A message from one server to another.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Message {
    /// The sender's term. In [`Body::PreVote`] this is the *current* term; the election would be in the next one.
    pub term: Term,
    /// Its content.
    pub body: Body,
}

/// The number of a read round (§6.4), rising within a term. Confirming a round confirms all lower ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ReadRound(pub u64);

/// The number of a pre-vote round, rising within an incarnation, so that late replies to an earlier round are
/// recognised.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Poll(pub u64);

/// The ID of a read that a server's driver requested; unique within its incarnation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ReadId(pub u64);

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Body {
    /// Asks whether the receiver would grant its vote in the next term. Changes nothing at the receiver (§9.6).
    PreVote {
        /// The sender's pre-vote round.
        poll: Poll,
        /// The last position of the sender's log.
        last_log: LogPosition,
    },
    /// Reply to [`Body::PreVote`].
    PreVoteReply {
        /// The pre-vote round it replies to.
        poll: Poll,
        /// The decision.
        verdict: VoteDecision,
    },
    /// Requests a vote in the sender's term (§3.4).
    RequestVote {
        /// The last position of the candidate's log.
        last_log: LogPosition,
        /// The previous leader transfers leadership to the candidate: voters that still hear that leader grant their
        /// votes, too (§3.10, §4.2.3).
        is_transfer: bool,
    },
    /// Reply to [`Body::RequestVote`].
    RequestVoteReply {
        /// The decision.
        verdict: VoteDecision,
    },
    /// Replicates entries (§3.5).
    AppendEntries {
        /// The entry just before the new ones.
        prev: LogPosition,
        /// Consecutive entries, starting at `prev.index + 1`.
        entries: Vec<Entry>,
        /// The leader's commit index.
        commit: LogIndex,
    },
    /// Reply to [`Body::AppendEntries`]; also to [`Body::InstallSnapshot`] once the snapshot is installed.
    AppendEntriesReply(AppendResult),
    /// A chunk of a snapshot (§5, Figure 5.3). Stamp and configuration are part of its data.
    InstallSnapshot {
        /// The last included entry.
        last: LogPosition,
        /// The chunk's offset in the snapshot, in bytes.
        offset: u64,
        /// The chunk. An empty one that is not the last asks which offset the follower needs.
        data: Bytes,
        /// Whether this is the last chunk.
        done: bool,
    },
    /// Reply to a chunk: everything before `offset` is stored.
    InstallSnapshotReply {
        /// The snapshot's last included entry.
        last: LogPosition,
        /// The offset of the next byte that the follower needs.
        offset: u64,
    },
    /// A follower with a complete log but without a valid state machine requests a snapshot. Sent with every
    /// [`Body::HeartbeatReply`] until it has one.
    SnapshotRequest {
        /// The lowest last included index that is of use.
        at_least: LogIndex,
    },
    /// The sender is the leader (§3.4). Heartbeats have no consistency check, so that they can overtake entries on a
    /// connection of their own.
    Heartbeat {
        /// The leader's commit index, but no higher than the follower's matchIndex.
        commit: LogIndex,
        /// The latest read round.
        round: ReadRound,
    },
    /// Reply to [`Body::Heartbeat`]: the sender follows the leader of this term.
    HeartbeatReply {
        /// The confirmed read round.
        round: ReadRound,
    },
    /// From a leader to its transfer target: start an election at once (§3.10).
    TimeoutNow {
        /// The reason of the transfer, which the new leader reports.
        why: TransferReason,
        /// Entries up to here no longer grant a lease to any server (`lease`); the origin if no lease was released.
        released: LogPosition,
    },
    /// A follower requests a read index (§6.4).
    ReadIndex {
        /// The read.
        id: ReadId,
        /// The incarnation of the follower: `id` means nothing to a later one.
        incarnation: Incarnation,
    },
    /// Reply to [`Body::ReadIndex`], sent once a majority has confirmed the leadership.
    ReadIndexReply {
        /// The read.
        id: ReadId,
        /// The incarnation that requested it.
        incarnation: Incarnation,
        /// The read can be answered from the state at this index or any later one.
        index: LogIndex,
    },
}

impl Body {
    /// Whether leaders or candidates send this. Their configuration counts, and may name receivers that do not know it
    /// (§4.1).
    pub(crate) const fn is_from_leader_or_candidate(&self) -> bool {
        match self {
            Self::PreVote { .. }
            | Self::RequestVote { .. }
            | Self::AppendEntries { .. }
            | Self::InstallSnapshot { .. }
            | Self::Heartbeat { .. }
            | Self::TimeoutNow { .. }
            | Self::ReadIndexReply { .. } => true,
            Self::PreVoteReply { .. }
            | Self::RequestVoteReply { .. }
            | Self::AppendEntriesReply(_)
            | Self::InstallSnapshotReply { .. }
            | Self::SnapshotRequest { .. }
            | Self::HeartbeatReply { .. }
            | Self::ReadIndex { .. } => false,
        }
    }
}

/// Why a leader transfers leadership (§3.10).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum TransferReason {
    /// An operator requested it, the leader shuts down, it is no longer a voter, or its entries do not get out.
    Planned,
    /// The leader's disk is stalled.
    DiskStalled,
}

/// The result of an AppendEntries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum AppendResult {
    /// The logs agree up to this index, on the follower's disk.
    Matched(LogIndex),
    /// The follower has no entry at `prev`, or one of another term.
    Mismatch {
        /// The `prev` of the request.
        prev: LogPosition,
        /// The follower's last position that may match: the last one not beyond `prev`, in index and in term.
        hint: LogPosition,
    },
}

/// The reply to a vote request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum VoteDecision {
    /// The vote is granted.
    Granted,
    /// A conditional vote: it counts only if none of the entries that the voter's disk has lost was committed
    /// ([`LostEntries`]).
    Reserved(LostEntries),
    /// The vote is denied.
    Refused(Refusal),
}

impl VoteDecision {
    /// Whether the vote is granted, conditionally or not.
    #[must_use]
    pub const fn is_vote(self) -> bool {
        match self {
            Self::Granted | Self::Reserved(_) => true,
            Self::Refused(_) => false,
        }
    }
}

/// Why a vote was denied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Refusal {
    /// The voter heard a leader within the minimum election timeout (§4.2.3).
    HearsLeader,
    /// The candidate is in an earlier term.
    StaleTerm,
    /// The voter has voted for another candidate in this term (§3.4).
    VotedFor(NodeId),
    /// The candidate's log is less up-to-date than the voter's (§3.6.1).
    LogBehind {
        /// The last position of the voter's log.
        ours: LogPosition,
    },
    /// The voter hears a leader, and its committed configuration does not name the candidate: no election will succeed.
    NotAMember,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::HearsLeader => f.write_str("in contact with a leader"),
            Self::StaleTerm => f.write_str("stale term"),
            Self::VotedFor(chosen) => write!(f, "voted for {chosen}"),
            Self::LogBehind { ours } => write!(f, "log behind, ours {ours}"),
            Self::NotAMember => f.write_str("not a member"),
        }
    }
}

impl fmt::Display for VoteDecision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Granted => f.write_str("granted"),
            Self::Reserved(lost) => write!(f, "granted conditionally: lost entries {lost}"),
            Self::Refused(refusal) => write!(f, "denied: {refusal}"),
        }
    }
}

/// Without the sender's term, which the trace prints in front: `n1@2 → n3 AppendEntries prev=4@1 [5@2] commit=4`.
impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.body {
            Body::PreVote { last_log, .. } => write!(f, "PreVote term={} last={last_log}", self.term.next()),
            Body::PreVoteReply { verdict, .. } => write!(f, "PreVoteReply {verdict}"),
            Body::RequestVote { last_log, is_transfer } => {
                let wanted = if *is_transfer { ", leadership transfer" } else { "" };
                write!(f, "RequestVote term={} last={last_log}{wanted}", self.term)
            }
            Body::RequestVoteReply { verdict } => write!(f, "RequestVoteReply {verdict}"),
            Body::AppendEntries { prev, entries, commit } => {
                write!(f, "AppendEntries prev={prev} [")?;
                write_spaced(f, entries)?;
                write!(f, "] commit={commit}")
            }
            Body::AppendEntriesReply(AppendResult::Matched(index)) => write!(f, "AppendEntriesReply matched={index}"),
            Body::AppendEntriesReply(AppendResult::Mismatch { prev, hint }) => {
                write!(f, "AppendEntriesReply mismatch at {prev}, hint {hint}")
            }
            Body::InstallSnapshot { last, offset, data, done } => {
                let end = if *done { ", done" } else { "" };
                write!(f, "InstallSnapshot last={last} offset={offset} [{} bytes{end}]", data.len())
            }
            Body::InstallSnapshotReply { last, offset } => {
                write!(f, "InstallSnapshotReply last={last} offset={offset}")
            }
            Body::SnapshotRequest { at_least } => write!(f, "SnapshotRequest at_least={at_least}"),
            Body::Heartbeat { commit, round } => write!(f, "Heartbeat commit={commit} round={}", round.0),
            Body::HeartbeatReply { round } => write!(f, "HeartbeatReply round={}", round.0),
            Body::TimeoutNow { why, released } => {
                f.write_str(match why {
                    TransferReason::Planned => "TimeoutNow",
                    TransferReason::DiskStalled => "TimeoutNow, disk stalled",
                })?;
                if *released > LogPosition::ORIGIN { write!(f, ", leases released up to {released}") } else { Ok(()) }
            }
            Body::ReadIndex { id, .. } => write!(f, "ReadIndex #{}", id.0),
            Body::ReadIndexReply { id, index, .. } => write!(f, "ReadIndexReply #{} index={index}", id.0),
        }
    }
}
