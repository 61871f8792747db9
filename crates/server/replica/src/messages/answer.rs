//! The results of requests to a replica.

use bytes::Bytes;
use raft_core::{ChangeRefusal, Configuration, LogIndex, LogPosition, NodeId, Term};
use raft_storage::SnapshotPlace;

/// The maximum size of a command in bytes: what a log entry can hold.
pub const MAX_COMMAND_BYTES: usize = raft_storage::MAX_ENTRY_BYTES;

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The command is committed and applied. This is the state machine's reply.
    Applied(Bytes),
    /// The state machine may be read now: it has applied everything that was acknowledged before the read was
    /// requested.
    ReadReady,
    /// The leadership was transferred, or the target had it already.
    Transferred(Leadership),
    /// The membership was changed. These are the members now.
    Members(Members),
    /// A part of a copy of the state.
    State(StateCopy),
    /// The request failed.
    Failed(Failure),
}

/// A part of a copy of the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateCopy {
    /// A snapshot that covers this index is being taken. To be requested again in a moment.
    Pending {
        /// The index.
        covers: LogIndex,
    },
    /// The next piece.
    Piece {
        /// The bytes. Together the pieces are what [`StateMachine::restore`](crate::machine::StateMachine::restore) takes, but cut anywhere.
        data: Bytes,
        /// The approximate size of the whole copy.
        total_bytes: u64,
        /// Where the next piece begins; `None` after the last one.
        next: Option<CopyCursor>,
    },
}

/// Where a copy of the state continues. Valid only at the server that returned it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CopyCursor {
    /// The last included entry of the copied snapshot.
    pub last: LogPosition,
    /// The position within the snapshot.
    pub within: SnapshotPlace,
}

/// The members of the cluster by role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Members {
    /// The voters; during a change of voters, those of both configurations.
    pub voters: Vec<NodeId>,
    /// The members that receive all entries and do not vote.
    pub learners: Vec<NodeId>,
}

impl Members {
    /// The members of `configuration`.
    #[must_use]
    pub fn of(configuration: &Configuration) -> Self {
        Self { voters: configuration.voters().collect(), learners: configuration.learners().collect() }
    }
}

/// A leader and its term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// The leader.
    pub leader: NodeId,
    /// Its term.
    pub term: Term,
}

/// Why a request failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// No leader is known: an election, no quorum, or a cluster that has not formed. Or this node cannot trust its state.
    /// Nothing was done.
    #[error("no leader is known, or this node's state is unusable; retry, and check the status of the nodes")]
    NoLeader,
    /// The server is not the leader, or no longer. Nothing was done.
    #[error("the request did not reach the leader; retry, or send it to the leader itself")]
    NotLeader,
    /// The leader changed with the command in its log: it may have been applied.
    #[error("the leader changed while the command was in progress; it may have been applied")]
    LeaderChanged,
    /// An entry of another leader replaced the command: it is not applied and never will be.
    #[error("the leader changed and the command was not applied; retry")]
    Overwritten,
    /// Not done in time. A command may have been applied, or may be yet.
    #[error("not completed in time; check that a majority of the nodes is reachable")]
    Timeout,
    /// The request could not have finished in time, or too many are pending. Nothing was done.
    #[error("too many pending requests; retry later")]
    Overloaded,
    /// The command is larger than a log entry can be. Nothing was done.
    #[error("the command exceeds {limit} bytes, the limit of a log entry; split it", limit = MAX_COMMAND_BYTES)]
    TooLarge,
    /// The server is stopping. Nothing was done.
    #[error("the node is stopping; use another one")]
    Stopping,
    /// The transfer target is not a voter. Nothing was done.
    #[error("that node is not a voter, so it cannot become the leader; `status` lists the members")]
    NotAVoter,
    /// The leader is in contact with no follower that could take over. Nothing was done.
    #[error("no follower that could become the leader is reachable; start one, or check the network")]
    NobodyToSucceed,
    /// A leadership transfer is already in progress. Nothing was done.
    #[error("a leadership transfer is already in progress; retry when it is over")]
    TransferUnderWay,
    /// The transfer target was not elected in time, or another server was. It may be yet.
    #[error("the transfer target was not elected in time; `status` shows the leader")]
    SuccessorNotElected,
    /// The leader's disk is full, or the disks of so many that no majority could take the command. Nothing was done.
    #[error("the disk is full: writes are rejected until some space is free, no restart needed; reads are served")]
    NoSpace,
    /// The change of the membership was rejected. Nothing was done.
    #[error("{}{}", .0, if matches!(.0, ChangeRefusal::NotLeader { leader: Some(_) }) { "; send the change there" } else { "" })]
    ChangeRefused(ChangeRefusal),
    /// The server to add has not requested to join. Nothing was done.
    #[error("node {} has not requested to join this cluster; start it with an address of this one, then add it again", id.as_u64())]
    NotMet {
        /// The server.
        id: NodeId,
    },
    /// The change of the membership could not begin in time. Nothing was done.
    #[error("the change could not begin in time: the leader is new, or is transferring its leadership; retry")]
    NotBegun,
    /// The snapshot behind a copy of the state is gone or corrupt.
    #[error("the snapshot being copied was deleted or is corrupt; restart the copy, or use another node")]
    CopyLost,
    /// This node was removed from the cluster. Nothing was done.
    #[error("the node was removed from the cluster; use one of the members")]
    Removed,
}

impl Failure {
    /// Whether the command may have been applied, or may yet be. `false` is certain.
    #[must_use]
    pub const fn maybe_applied(self) -> bool {
        match self {
            Self::LeaderChanged | Self::Timeout | Self::SuccessorNotElected => true,
            Self::NoLeader
            | Self::NotLeader
            | Self::Overwritten
            | Self::Overloaded
            | Self::TooLarge
            | Self::Stopping
            | Self::NotAVoter
            | Self::NobodyToSucceed
            | Self::TransferUnderWay
            | Self::NoSpace
            | Self::ChangeRefused(_)
            | Self::NotMet { .. }
            | Self::NotBegun
            | Self::CopyLost
            | Self::Removed => false,
        }
    }
}
