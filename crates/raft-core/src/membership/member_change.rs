//! Requests to change the membership (§4), and the reasons to reject them.

use core::fmt;

use crate::membership::configuration::{MAX_ADDRESS_BYTES, MAX_LEARNERS, MAX_VOTERS, Member};
use crate::types::{DiskId, LogIndex, NodeId};

/// One change of [`crate::Input::ChangeMembership`]. Repeating it has no further effect.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum MemberChange {
    /// Add a server as a learner. If it is a member already, only its address changes.
    AddLearner {
        /// Its ID, which no other member has.
        id: NodeId,
        /// Its disk and address.
        member: Member,
        /// Promote it once it has caught up.
        becomes_voter: bool,
    },
    /// Make a learner that has caught up a voter.
    Promote {
        /// The learner.
        id: NodeId,
    },
    /// Make a voter a learner.
    Demote {
        /// The voter.
        id: NodeId,
    },
    /// Remove a member.
    Remove {
        /// The member.
        id: NodeId,
    },
    /// Replace a member's disk: the old disk loses its vote, and the new one is added as a learner that
    /// becomes a voter. In place of a learner, it is a learner of the same kind.
    Replace {
        /// The member.
        id: NodeId,
        /// Its new disk and its address.
        member: Member,
    },
}

/// Why a membership change was rejected. Nothing was appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ChangeRefusal {
    /// This server is not the leader.
    NotLeader {
        /// The leader, if known.
        leader: Option<NodeId>,
    },
    /// A leadership transfer is in progress.
    HandingOver {
        /// Its target.
        to: NodeId,
    },
    /// The leader has not committed an entry of its own term yet. Retry soon.
    TermNotCommitted,
    /// Another change is in progress: there is one at a time.
    UnderWay {
        /// The index of its latest configuration.
        index: LogIndex,
    },
    /// No member has this ID.
    UnknownMember {
        /// The ID.
        id: NodeId,
    },
    /// A member with another disk has this ID. Replace it if that disk is gone, otherwise remove it first.
    IdInUse {
        /// The ID.
        id: NodeId,
        /// The member's disk.
        disk: DiskId,
    },
    /// The member to be replaced was active within the maximum election timeout: its disk still exists.
    StillAlive {
        /// The member.
        id: NodeId,
    },
    /// The same change would add the server and promote it.
    NotYetALearner {
        /// The server.
        id: NodeId,
    },
    /// The learner has not caught up (§4.2.1).
    NotCaughtUp {
        /// The learner.
        id: NodeId,
        /// How many of the required entries it misses.
        behind: u64,
    },
    /// The learner was not active within the minimum election timeout.
    Silent {
        /// The learner.
        id: NodeId,
    },
    /// No server accepts peer connections at the given address.
    NotReached {
        /// The server.
        id: NodeId,
    },
    /// Another server has that address.
    AnotherServer {
        /// The requested server.
        id: NodeId,
        /// The server at that address.
        found: NodeId,
    },
    /// A server of another cluster has that address.
    AnotherCluster {
        /// The requested server.
        id: NodeId,
    },
    /// No majority of the old or the new voters was active within the minimum election timeout: the change could not be
    /// completed, and would block others.
    MajoritySilent,
    /// No voter would be left.
    NoVoterLeft,
    /// More than [`MAX_VOTERS`], including learners that become voters.
    TooManyVoters,
    /// More than [`MAX_LEARNERS`].
    TooManyLearners,
    /// An address of more than [`MAX_ADDRESS_BYTES`].
    AddressTooLong {
        /// The server with that address.
        id: NodeId,
    },
    /// The server does not support the cluster's feature level, so it could not read the log.
    BelowFeatureLevel {
        /// The server.
        id: NodeId,
        /// The cluster's feature level.
        level: u32,
    },
}

impl fmt::Display for ChangeRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotLeader { leader: Some(leader) } => write!(f, "{leader} is the leader"),
            Self::NotLeader { leader: None } => f.write_str("no leader"),
            Self::HandingOver { to } => write!(f, "leadership transfer to {to} in progress"),
            Self::TermNotCommitted => f.write_str("the new leader has not committed an entry yet; retry"),
            Self::UnderWay { index } => {
                write!(f, "the membership change at {index} is in progress; retry when it is done")
            }
            Self::UnknownMember { id } => write!(f, "unknown member {id}; check the ID in the list of members"),
            Self::IdInUse { id, disk } => write!(f, "{id} is a member with disk {disk}; remove it first"),
            Self::StillAlive { id } => write!(f, "{id} is still running with its old disk; stop it first"),
            Self::NotYetALearner { id } => write!(f, "{id} must be a learner first; promote it once it has caught up"),
            Self::NotCaughtUp { id, behind } => write!(f, "{id} is {behind} entries behind; retry later"),
            Self::Silent { id } => write!(f, "{id} is unreachable; start it, or check its network"),
            Self::NotReached { id } => {
                write!(f, "{id} is unreachable at that address; check it, and that the node is running")
            }
            Self::AnotherServer { id, found } => write!(f, "{found} answers at that address, not {id}; check it"),
            Self::AnotherCluster { id } => {
                write!(f, "the server at that address belongs to another cluster; check it, and the flags of {id}")
            }
            Self::MajoritySilent => {
                f.write_str("too few of the voters are reachable to complete the change; start them first")
            }
            Self::NoVoterLeft => f.write_str("no voter would be left"),
            Self::TooManyVoters => write!(f, "more than {MAX_VOTERS} voters; remove one first"),
            Self::TooManyLearners => write!(f, "more than {MAX_LEARNERS} learners; remove one first"),
            Self::BelowFeatureLevel { id, level } => {
                write!(f, "{id} does not support this cluster's feature level {level}; upgrade it first")
            }
            Self::AddressTooLong { id } => write!(f, "the address of {id} is longer than {MAX_ADDRESS_BYTES} bytes"),
        }
    }
}
