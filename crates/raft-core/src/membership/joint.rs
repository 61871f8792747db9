//! The result of a membership change (§4.2, §4.3).
//!
//! Any change of the voters leads to C_old,new, whatever their number. Learners alone change at once.

use alloc::collections::BTreeMap;

use crate::membership::configuration::{
    Configuration, Learner, MAX_ADDRESS_BYTES, MAX_LEARNERS, MAX_VOTERS, Member, MemberRole,
};
use crate::membership::member_change::{ChangeRefusal, MemberChange};
use crate::types::NodeId;

impl Configuration {
    /// C_new of a joint configuration; any other unchanged.
    pub(crate) fn settled(&self) -> Self {
        let settle = |(&id, (member, role)): (&NodeId, &(Member, MemberRole))| match role {
            MemberRole::Voter | MemberRole::Incoming => Some((id, (member.clone(), MemberRole::Voter))),
            MemberRole::Outgoing { then } => {
                let Learner { member, becomes_voter } = then.clone()?;
                Some((id, (member, MemberRole::Learner { becomes_voter })))
            }
            MemberRole::Learner { .. } => Some((id, (member.clone(), role.clone()))),
        };

        Self { members: self.members.iter().filter_map(settle).collect(), ..*self }
    }

    /// The result of `changes`, one after the other: this configuration if they have no effect, C_old,new if the voters
    /// change, else the new configuration.
    ///
    /// Changes of learners need no joint step: the voters are the same before and after, so any two majorities share
    /// one (§4.2.1).
    ///
    /// # Errors
    /// Why the result is rejected.
    ///
    /// # Panics
    /// If this configuration is joint.
    pub(crate) fn changed_by(&self, changes: &[MemberChange]) -> Result<Self, ChangeRefusal> {
        assert!(!self.is_joint(), "one change at a time: {self}");

        let mut wanted = self.clone();
        for change in changes {
            wanted.apply(self, change)?;
        }

        wanted.check_limits(self)?;
        Ok(self.towards(wanted))
    }

    /// Applies one change to the wanted configuration; `current` is the one in effect.
    fn apply(&mut self, current: &Self, change: &MemberChange) -> Result<(), ChangeRefusal> {
        if let MemberChange::AddLearner { id, member, .. } | MemberChange::Replace { id, member } = change
            && member.address.len() > MAX_ADDRESS_BYTES
        {
            return Err(ChangeRefusal::AddressTooLong { id: *id });
        }

        let unknown = |id: &NodeId| ChangeRefusal::UnknownMember { id: *id };
        match change {
            MemberChange::AddLearner { id, member, becomes_voter } => match self.members.get_mut(id) {
                None => {
                    let role = MemberRole::Learner { becomes_voter: *becomes_voter };
                    self.members.insert(*id, (member.clone(), role));
                }
                Some((known, _)) if known.disk != member.disk => {
                    return Err(ChangeRefusal::IdInUse { id: *id, disk: known.disk });
                }
                Some((known, role)) => {
                    // Only the address can change: a voter remains a voter, and a learner a learner.
                    known.address.clone_from(&member.address);
                    if let MemberRole::Learner { becomes_voter: wants } = role {
                        *wants |= *becomes_voter;
                    }
                }
            },
            MemberChange::Promote { id } => {
                let (member, role) = self.members.get_mut(id).ok_or_else(|| unknown(id))?;
                if !current.has(*id, member.disk) {
                    return Err(ChangeRefusal::NotYetALearner { id: *id });
                }

                *role = MemberRole::Voter;
            }
            MemberChange::Demote { id } => {
                let (_, role) = self.members.get_mut(id).ok_or_else(|| unknown(id))?;
                *role = MemberRole::Learner { becomes_voter: false };
            }
            MemberChange::Remove { id } => {
                self.members.remove(id);
            }
            MemberChange::Replace { id, member } => {
                let (known, role) = self.members.get_mut(id).ok_or_else(|| unknown(id))?;

                if known.disk != member.disk && role.votes() {
                    *role = MemberRole::Learner { becomes_voter: true };
                }
                *known = member.clone();
            }
        }

        Ok(())
    }

    /// Rejects a result without voters, or with too many members. A cluster that was formed with more voters keeps
    /// them.
    fn check_limits(&self, before: &Self) -> Result<(), ChangeRefusal> {
        let to_be = |configuration: &Self| {
            let counts = |role: &MemberRole| !matches!(role, MemberRole::Learner { becomes_voter: false });
            configuration.member_roles().filter(|(_, _, role)| counts(role)).count()
        };

        if self.voters().next().is_none() {
            Err(ChangeRefusal::NoVoterLeft)
        } else if to_be(self) > MAX_VOTERS && to_be(self) > to_be(before) {
            Err(ChangeRefusal::TooManyVoters)
        } else if self.members.len() - to_be(self) > MAX_LEARNERS {
            Err(ChangeRefusal::TooManyLearners)
        } else {
            Ok(())
        }
    }

    /// The configuration that leads from this one to `wanted`: joint if their voters differ (§4.3).
    fn towards(&self, wanted: Self) -> Self {
        let mut members = BTreeMap::new();
        for (id, (member, role)) in wanted.members {
            let before = self.members.get(&id).filter(|(_, role)| role.votes());
            let next = match (role, before) {
                (MemberRole::Learner { becomes_voter }, Some((old, _))) => {
                    (old.clone(), MemberRole::Outgoing { then: Some(Learner { member, becomes_voter }) })
                }
                (role @ MemberRole::Learner { .. }, None) => (member, role),
                (MemberRole::Voter | MemberRole::Incoming | MemberRole::Outgoing { .. }, Some(_)) => {
                    (member, MemberRole::Voter)
                }
                (MemberRole::Voter | MemberRole::Incoming | MemberRole::Outgoing { .. }, None) => {
                    (member, MemberRole::Incoming)
                }
            };
            members.insert(id, next);
        }

        // A voter that is removed still votes in C_old.
        for (&id, (member, role)) in &self.members {
            if role.votes() {
                members.entry(id).or_insert_with(|| (member.clone(), MemberRole::Outgoing { then: None }));
            }
        }

        Self { members, ..*self }
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeSet;
    use alloc::string::{String, ToString};
    use alloc::vec::Vec;

    use proptest::prelude::*;

    use super::super::configuration::Half;
    use super::*;
    use crate::types::DiskId;

    fn n(id: u64) -> NodeId {
        NodeId::new(id).unwrap()
    }

    fn member(disk: u128) -> Member {
        Member { disk: DiskId(disk), address: String::new() }
    }

    fn change() -> impl Strategy<Value = MemberChange> {
        let (id, disk) = (|| (1_u64..6).prop_map(n), || (1_u128..8).prop_map(member));
        prop_oneof![
            (id(), disk(), any::<bool>()).prop_map(|(id, member, becomes_voter)| MemberChange::AddLearner {
                id,
                member,
                becomes_voter
            }),
            id().prop_map(|id| MemberChange::Promote { id }),
            id().prop_map(|id| MemberChange::Demote { id }),
            id().prop_map(|id| MemberChange::Remove { id }),
            (id(), disk()).prop_map(|(id, member)| MemberChange::Replace { id, member }),
        ]
    }

    /// A configuration of up to five members that is not joint.
    fn settled() -> impl Strategy<Value = Configuration> {
        let role = prop_oneof![
            2 => Just(MemberRole::Voter),
            1 => any::<bool>().prop_map(|becomes_voter| MemberRole::Learner { becomes_voter })
        ];
        prop::collection::btree_map(1_u64..6, role, 1..5).prop_filter_map("nobody votes", |roles| {
            let members = roles.into_iter().map(|(id, role)| (n(id), (member(id.into()), role)));
            Configuration::new(members.collect()).ok()
        })
    }

    /// The naive twin: the final voters and learners with their disks; `None` if a change is rejected.
    fn outcome(before: &Configuration, changes: &[MemberChange]) -> Option<BTreeMap<NodeId, (DiskId, bool)>> {
        let start: BTreeMap<_, _> =
            before.members().map(|(id, member)| (id, (member.disk, before.is_voter(id)))).collect();
        let mut now = start.clone();
        for change in changes {
            match change {
                MemberChange::AddLearner { id, member, .. } => {
                    let (disk, _) = *now.entry(*id).or_insert((member.disk, false));
                    (disk == member.disk).then_some(())?;
                }
                MemberChange::Promote { id } => {
                    let (disk, votes) = now.get_mut(id)?;
                    *votes = start.get(id).is_some_and(|(known, _)| known == disk).then_some(true)?;
                }
                MemberChange::Demote { id } => now.get_mut(id)?.1 = false,
                MemberChange::Remove { id } => {
                    now.remove(id);
                }
                MemberChange::Replace { id, member } => {
                    let (disk, votes) = now.get_mut(id)?;
                    *votes &= *disk == member.disk;
                    *disk = member.disk;
                }
            }
        }
        now.values().any(|(_, votes)| *votes).then_some(now)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2_000))]

        #[test]
        fn changes_lead_to_the_requested_members(before in settled(), changes in prop::collection::vec(change(), 0..5)) {
            let after = before.changed_by(&changes);
            let Some(expected) = outcome(&before, &changes) else {
                prop_assert!(after.is_err());
                return Ok(());
            };
            let after = after.unwrap();
            let end = after.settled();
            let found: BTreeMap<_, _> =
                end.members().map(|(id, member)| (id, (member.disk, end.is_voter(id)))).collect();
            prop_assert_eq!(found, expected, "{} to {}", before, after);
            // C_old has the voters from before with their disks; without a joint step the voters stay the same.
            let voters = |configuration: &Configuration, half| -> BTreeSet<(NodeId, DiskId)> {
                configuration.voters_in(half).map(|id| (id, configuration.member(id).unwrap().disk)).collect()
            };
            prop_assert_eq!(voters(&after, Half::Old), voters(&before, Half::New));
            prop_assert_eq!(voters(&after, Half::New), voters(&end, Half::Old));
            prop_assert_eq!(after.is_joint(), voters(&before, Half::Old) != voters(&end, Half::Old));
        }

        #[test]
        fn repeated_change_has_no_further_effect(before in settled(), wish in change()) {
            let changes = [wish];
            if let Ok(after) = before.changed_by(&changes) {
                let end = after.settled();
                prop_assert_eq!(end.changed_by(&changes), Ok(end.clone()));
            }
        }
    }

    #[test]
    fn configuration_prints_as_one_line() {
        assert_eq!(Configuration::default().to_string(), "nobody");
        let before = Configuration::of_voters((1..=3).map(|id| (n(id), member(id.into()))));
        let add =
            |id: u64, becomes_voter| MemberChange::AddLearner { id: n(id), member: member(id.into()), becomes_voter };
        let before = before.changed_by(&[add(4, false), add(5, false), add(6, true)]).unwrap();
        assert_eq!(before.to_string(), "voters 1 2 3 learners 4 5 6+");
        let changes: Vec<_> =
            [MemberChange::Promote { id: n(4) }, MemberChange::Demote { id: n(1) }].into_iter().collect();
        assert_eq!(before.changed_by(&changes).unwrap().to_string(), "voters 1 2 3 → 2 3 4 learners 5 6+ then 1");
    }
}
