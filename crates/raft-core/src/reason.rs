//! The reasons of role changes, rejected requests and ignored messages, as users read them.

use core::fmt;
use core::time::Duration;

use crate::message::{ReadRound, TransferReason};
use crate::types::{LogIndex, NodeId, Term};

/// The four roles (§3.3; §9.6 for the pre-candidate).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RoleName {
    /// Replicates the leader's log.
    Follower,
    /// Asks for pre-votes, to find out whether it can win an election.
    PreCandidate,
    /// Requests votes.
    Candidate,
    /// Replicates its log to the others.
    Leader,
}

impl fmt::Display for RoleName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Follower => "follower",
            Self::PreCandidate => "pre-candidate",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        })
    }
}

/// Why a role changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Reason {
    /// No leader for an election timeout, or since its host refuses connections ([`crate::Input::Gone`]).
    NoLeader {
        /// The time without a leader.
        silence: Duration,
    },
    /// A pre-vote round or an election ended without a majority and without a leader.
    NoOutcome,
    /// A majority granted its pre-vote.
    PollWon,
    /// The leader transfers leadership to this server (§3.10).
    ChosenBy {
        /// The leader.
        leader: NodeId,
        /// The reason of the transfer.
        why: TransferReason,
    },
    /// A majority granted its vote.
    ElectionWon,
    /// So many votes were denied that a majority is no longer possible.
    VotesRefused,
    /// Another server is in a later term.
    HigherTerm {
        /// That server.
        seen_at: NodeId,
        /// Its term.
        term: Term,
    },
    /// This term has another leader.
    LeaderHeard {
        /// The leader.
        leader: NodeId,
    },
    /// The committed configuration does not name this leader as a voter (§4.2.2).
    NoLongerVoter {
        /// The index of that configuration.
        index: LogIndex,
    },
    /// This leader had no contact with a majority for the maximum election timeout (§6.2), or only its heartbeats have
    /// reached one ([`crate::Raft::blocked_followers`]).
    QuorumLost {
        /// The time without a majority.
        silence: Duration,
    },
    /// This leader's disk is stalled, and a majority can go on without it.
    DiskStalled {
        /// The age of its oldest unconfirmed write.
        waited: Duration,
    },
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoLeader { silence } => write!(f, "no leader for {} ms", silence.as_millis()),
            Self::NoOutcome => f.write_str("election timed out without a majority"),
            Self::ChosenBy { leader, why: TransferReason::Planned } => write!(f, "leadership transfer from {leader}"),
            Self::ChosenBy { leader, why: TransferReason::DiskStalled } => {
                write!(f, "leadership transfer from {leader}: its disk is stalled")
            }
            Self::PollWon => f.write_str("a majority would vote for it"),
            Self::ElectionWon => f.write_str("a majority voted for it"),
            Self::VotesRefused => f.write_str("too many votes denied"),
            Self::HigherTerm { seen_at, term } => write!(f, "{seen_at} is in term {term}"),
            Self::LeaderHeard { leader } => write!(f, "{leader} is the leader"),
            Self::NoLongerVoter { index } => write!(f, "not a voter in configuration {index}"),
            Self::QuorumLost { silence } => write!(f, "no contact with a majority for {} ms", silence.as_millis()),
            Self::DiskStalled { waited } => write!(f, "disk stalled for {} ms", waited.as_millis()),
        }
    }
}

/// Why a proposal was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ProposalRefusal {
    /// This server is not the leader.
    NotLeader {
        /// The leader, if known.
        leader: Option<NodeId>,
    },
    /// This leader transfers leadership (§3.10).
    HandingOver {
        /// The transfer target.
        to: NodeId,
    },
    /// The uncommitted entries would exceed [`crate::Config::max_uncommitted_bytes`].
    TooMuchUncommitted,
    /// The unsynced entries of this leader would exceed [`crate::Config::max_unsynced_bytes`] or
    /// [`crate::Config::max_unsynced_writes`].
    TooMuchUnsynced,
    /// The log in memory exceeds [`crate::Config::max_log_bytes`]: it must be compacted by a snapshot first.
    LogTooLong,
}

impl fmt::Display for ProposalRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeader { leader: Some(leader) } => write!(f, "{leader} is the leader"),
            Self::NotLeader { leader: None } => f.write_str("no leader"),
            Self::HandingOver { to } => write!(f, "leadership transfer to {to} in progress"),
            Self::TooMuchUncommitted => f.write_str("too much uncommitted data"),
            Self::TooMuchUnsynced => f.write_str("too much unsynced data"),
            Self::LogTooLong => f.write_str("the log is too long; waiting for a snapshot"),
        }
    }
}

/// Why a read got no index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReadFailure {
    /// No leader is known.
    NoLeader,
    /// The leader changed in the meantime.
    LeaderChanged,
    /// Too many reads are pending.
    Overloaded,
}

impl fmt::Display for ReadFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoLeader => "no leader",
            Self::LeaderChanged => "the leader changed",
            Self::Overloaded => "too many pending reads",
        })
    }
}

/// Why a leadership transfer failed (§3.10).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TransferFailure {
    /// This server is not the leader.
    NotLeader {
        /// The leader, if known.
        leader: Option<NodeId>,
    },
    /// The transfer target is not a voter, or is the leader itself.
    NotAFollower,
    /// No follower was active within the minimum election timeout.
    NobodyHeard,
    /// Another transfer is in progress.
    UnderWay {
        /// Its target.
        to: NodeId,
    },
    /// The target was not elected within the minimum election timeout.
    TimedOut {
        /// The target.
        to: NodeId,
    },
}

impl fmt::Display for TransferFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeader { leader: Some(leader) } => write!(f, "{leader} is the leader"),
            Self::NotLeader { leader: None } => f.write_str("no leader"),
            Self::NotAFollower => f.write_str("the target must be a voter other than the leader"),
            Self::NobodyHeard => f.write_str("no follower is reachable"),
            Self::UnderWay { to } => write!(f, "leadership transfer to {to} already in progress"),
            Self::TimedOut { to } => write!(f, "{to} was not elected in time"),
        }
    }
}

/// How a peer violated the protocol. This never stops a server: one faulty server must not take others with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ProtocolViolation {
    /// The sender acts as a member but is not one, by its ID or its disk. Or it uses this server's ID.
    NotAMember,
    /// A term above [`Term::MAX_ACCEPTED`].
    ImpossibleTerm,
    /// Another server claims to be the leader of a term that has one.
    SecondLeader,
    /// The entries do not follow `prev` consecutively, or their terms are impossible.
    MalformedEntries,
    /// The entries conflict with a committed entry.
    ContradictsCommitted {
        /// Its index.
        index: LogIndex,
    },
    /// The entries conflict with what the same leader sent before, but a leader never changes its log.
    ContradictsItself {
        /// The index of the conflict.
        index: LogIndex,
    },
    /// A follower acknowledges an entry that this leader does not have.
    AcknowledgedUnknown {
        /// The acknowledged index.
        index: LogIndex,
    },
    /// A chunk that no correct leader sends.
    MalformedSnapshot,
    /// A follower confirms a read round that this leader has not started.
    ConfirmedUnknown {
        /// The round.
        round: ReadRound,
    },
}

impl fmt::Display for ProtocolViolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotAMember => f.write_str("not a member"),
            Self::ImpossibleTerm => f.write_str("impossible term"),
            Self::SecondLeader => f.write_str("a second leader in the same term"),
            Self::MalformedEntries => f.write_str("malformed entries"),
            Self::ContradictsCommitted { index } => write!(f, "conflicts with committed entry {index}"),
            Self::ContradictsItself { index } => write!(f, "conflicts with entry {index}, which it sent before"),
            Self::AcknowledgedUnknown { index } => {
                write!(f, "acknowledges entry {index}, which this leader does not have")
            }
            Self::MalformedSnapshot => f.write_str("malformed snapshot"),
            Self::ConfirmedUnknown { round } => write!(f, "confirms unknown read round {}", round.0),
        }
    }
}
