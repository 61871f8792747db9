//! The members of the cluster as a value (§4.1, §4.3): voters, learners, and both halves of a joint configuration
//! C_old,new.
//!
//! Each member has one [`MemberRole`]. So no server can be both learner and voter, and no ID can mean two disks. A
//! server with a new disk votes with the old one until C_old is over, and is a learner from then on.

use alloc::collections::BTreeMap;
use alloc::string::String;
use core::fmt;
use core::time::Duration;

use crate::types::{DiskId, NodeId};

/// Maximum number of voters after a change: with more than nine, writes wait for more disks without a gain.
pub const MAX_VOTERS: usize = 9;

/// Maximum number of learners after a change, except those that become voters.
pub const MAX_LEARNERS: usize = 9;

/// Maximum length of a member's address in bytes: the longest DNS name, a colon, a port.
pub const MAX_ADDRESS_BYTES: usize = 253 + 6;

/// A member's disk and address.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Member {
    /// Its disk. A server with this ID and another disk is not this member.
    pub disk: DiskId,
    /// Its advertised peer address, `HOST:PORT`; opaque to the protocol.
    pub address: String,
}

/// A member that gets all entries but is in no majority (§4.2.1).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Learner {
    /// The member.
    pub member: Member,
    /// The leader promotes it once it has caught up. Otherwise it remains a learner until an operator promotes it.
    pub becomes_voter: bool,
}

/// The role of a member in a configuration.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum MemberRole {
    /// A voter, in both halves of a joint configuration.
    Voter,
    /// A voter in C_new of a joint configuration.
    Incoming,
    /// A voter in C_old of a joint configuration.
    Outgoing {
        /// What this ID becomes in C_new, perhaps with another disk; `None` if it is removed.
        then: Option<Learner>,
    },
    /// A non-voting member.
    Learner {
        /// See [`Learner::becomes_voter`].
        becomes_voter: bool,
    },
}

/// One of the two configurations in a joint one (§4.3). In any other configuration both halves are the same, which
/// needs no special case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Half {
    /// C_old.
    Old,
    /// C_new.
    New,
}

impl Half {
    /// Both.
    pub const BOTH: [Self; 2] = [Self::Old, Self::New];
}

impl MemberRole {
    /// Whether a member with this role votes in `half`.
    #[must_use]
    pub const fn votes_in(&self, half: Half) -> bool {
        match self {
            Self::Voter => true,
            Self::Incoming => matches!(half, Half::New),
            Self::Outgoing { .. } => matches!(half, Half::Old),
            Self::Learner { .. } => false,
        }
    }

    pub(super) const fn votes(&self) -> bool {
        self.votes_in(Half::Old) || self.votes_in(Half::New)
    }
}

/// The members of the cluster (§4.1). It has a voter in both halves, or it is empty: then the server does not know its
/// cluster yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Configuration {
    /// Ordered by ID, so that all servers iterate in the same order.
    #[cfg_attr(feature = "serde", serde(deserialize_with = "checked_members"))]
    pub(super) members: BTreeMap<NodeId, (Member, MemberRole)>,
    pub(super) read_lease: Option<Duration>,
    pub(super) feature_level: u32,
}

/// Bytes from a peer or a disk must not make a configuration that no constructor would.
#[cfg(feature = "serde")]
fn checked_members<'de, D: serde::Deserializer<'de>>(
    from: D,
) -> Result<BTreeMap<NodeId, (Member, MemberRole)>, D::Error> {
    let members: BTreeMap<_, _> = serde::Deserialize::deserialize(from)?;
    if members.is_empty() {
        return Ok(members);
    }

    Configuration::new(members).map(|checked| checked.members).map_err(serde::de::Error::custom)
}

/// A configuration without voters in one of its halves: it could decide nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NoVoters;

impl fmt::Display for NoVoters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a configuration without voters")
    }
}

impl core::error::Error for NoVoters {}

impl Configuration {
    /// A configuration of these members and their roles.
    ///
    /// # Errors
    /// [`NoVoters`] if a half has none.
    pub fn new(members: BTreeMap<NodeId, (Member, MemberRole)>) -> Result<Self, NoVoters> {
        let configuration = Self { members, ..Self::default() };
        let decides = |half| configuration.voters_in(half).next().is_some();
        if Half::BOTH.into_iter().all(decides) { Ok(configuration) } else { Err(NoVoters) }
    }

    /// A configuration of voters, as when a cluster is formed; empty without members.
    #[must_use]
    pub fn of_voters(members: impl IntoIterator<Item = (NodeId, Member)>) -> Self {
        let members = members.into_iter().map(|(id, member)| (id, (member, MemberRole::Voter))).collect();
        Self { members, ..Self::default() }
    }

    /// The same members with another length of read leases; `None` for no leases.
    #[must_use]
    pub fn with_read_lease(self, read_lease: Option<Duration>) -> Self {
        Self { read_lease, ..self }
    }

    /// The same members at another feature level.
    #[must_use]
    pub fn with_feature_level(self, feature_level: u32) -> Self {
        Self { feature_level, ..self }
    }

    /// Whether it has no members: the server does not know its cluster yet.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// The number of members.
    #[must_use]
    pub fn len(&self) -> usize {
        self.members.len()
    }

    /// How long an entry lets the leader that created it answer reads without a read round; `None` for no leases.
    #[must_use]
    pub const fn read_lease(&self) -> Option<Duration> {
        self.read_lease
    }

    /// The feature level of later entries, which all members support. It never decreases along the log.
    #[must_use]
    pub const fn feature_level(&self) -> u32 {
        self.feature_level
    }

    /// Whether it is C_old,new: both halves must agree.
    #[must_use]
    pub fn is_joint(&self) -> bool {
        self.members.values().any(|(_, role)| matches!(role, MemberRole::Incoming | MemberRole::Outgoing { .. }))
    }

    /// All members by ID: voters of either half, and learners.
    pub fn members(&self) -> impl Iterator<Item = (NodeId, &Member)> + Clone {
        self.members.iter().map(|(&id, (member, _))| (id, member))
    }

    /// All members with their roles, by ID.
    pub fn member_roles(&self) -> impl Iterator<Item = (NodeId, &Member, &MemberRole)> + Clone {
        self.members.iter().map(|(&id, (member, role))| (id, member, role))
    }

    /// The member `id`; in a joint configuration, with the disk that votes.
    #[must_use]
    pub fn member(&self, id: NodeId) -> Option<&Member> {
        self.members.get(&id).map(|(member, _)| member)
    }

    /// The role of member `id`.
    #[must_use]
    pub fn member_role(&self, id: NodeId) -> Option<&MemberRole> {
        self.members.get(&id).map(|(_, role)| role)
    }

    /// Whether `id` with `disk` is a member.
    #[must_use]
    pub fn has(&self, id: NodeId, disk: DiskId) -> bool {
        self.member(id).is_some_and(|member| member.disk == disk)
    }

    /// Whether `id` is a voter in either half.
    #[must_use]
    pub fn is_voter(&self, id: NodeId) -> bool {
        self.member_role(id).is_some_and(MemberRole::votes)
    }

    /// The voters of either half, by ID.
    pub fn voters(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.member_roles().filter(|(_, _, role)| role.votes()).map(|(id, ..)| id)
    }

    /// The voters of `half`, by ID.
    pub fn voters_in(&self, half: Half) -> impl Iterator<Item = NodeId> + Clone {
        self.member_roles().filter(move |(_, _, role)| role.votes_in(half)).map(|(id, ..)| id)
    }

    /// The members without a vote, by ID.
    pub fn learners(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.member_roles().filter(|(_, _, role)| !role.votes()).map(|(id, ..)| id)
    }
}

/// `voters 1 2 3 → 2 3 4 learners 5 6+ then 1`: C_old's voters, C_new's if it is joint, the learners (those with a plus
/// are promoted automatically), which of C_old's voters are learners in C_new, the length of read leases, if there are any,
/// and the feature level, if it is not 0. `raftd log` prints this, so it is part of its contract.
impl fmt::Display for Configuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return f.write_str("nobody");
        }

        f.write_str("voters")?;
        self.voters_in(Half::Old).try_for_each(|id| write!(f, " {}", id.as_u64()))?;
        if self.is_joint() {
            f.write_str(" →")?;
            self.voters_in(Half::New).try_for_each(|id| write!(f, " {}", id.as_u64()))?;
        }

        let plus = |becomes_voter: bool| if becomes_voter { "+" } else { "" };
        let mut word = " learners";
        for (id, _, role) in self.member_roles() {
            if let MemberRole::Learner { becomes_voter } = role {
                write!(f, "{word} {}{}", id.as_u64(), plus(*becomes_voter))?;
                word = "";
            }
        }

        let mut word = " then";
        for (id, _, role) in self.member_roles() {
            if let MemberRole::Outgoing { then: Some(learner) } = role {
                write!(f, "{word} {}{}", id.as_u64(), plus(learner.becomes_voter))?;
                word = "";
            }
        }

        if let Some(lease) = self.read_lease {
            write!(f, ", leases of {} ms", lease.as_millis())?;
        }
        if self.feature_level > 0 {
            write!(f, ", feature level {}", self.feature_level)?;
        }

        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(id: u64, role: &MemberRole) -> (NodeId, (Member, MemberRole)) {
        let member = Member { disk: DiskId(id.into()), address: String::new() };
        (NodeId::new(id).unwrap(), (member, role.clone()))
    }

    #[test]
    fn each_half_needs_a_voter() {
        let of = |roles: &[MemberRole]| {
            Configuration::new((1_u64..).zip(roles).map(|(id, role)| member(id, role)).collect())
        };
        let learner = MemberRole::Learner { becomes_voter: true };
        for none in
            [&[][..], core::slice::from_ref(&learner), &[MemberRole::Incoming], &[MemberRole::Outgoing { then: None }]]
        {
            assert_eq!(of(none), Err(NoVoters), "{none:?}");
        }
        assert!(of(&[MemberRole::Incoming, MemberRole::Outgoing { then: None }]).is_ok());
        assert!(of(&[MemberRole::Voter, learner]).is_ok());
    }
}
