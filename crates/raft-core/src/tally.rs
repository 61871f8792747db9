//! Counting votes (§3.4). An election needs a majority of both halves of a joint configuration (§4.3), and the
//! conditions of conditional votes must hold.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::lost_entries::may_miss_committed;
use crate::membership::configuration::{Configuration, Half};
use crate::message::VoteDecision;
use crate::quorum::majority;
use crate::types::{LogPosition, NodeId};

/// The replies to a vote request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Votes {
    /// One per server: a duplicate changes nothing.
    answers: BTreeMap<NodeId, VoteDecision>,
}

/// The result of an election, as far as it is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VoteResult {
    /// A majority granted its vote, and the conditions of conditional votes hold.
    Won,
    /// A majority is no longer possible: of an even number of voters, half of them is enough for that. Or the candidate
    /// may miss a committed entry, whatever the remaining voters reply.
    Lost,
    /// Neither yet.
    Open,
}

impl Votes {
    /// Records a reply; only a server's first one counts.
    pub(crate) fn record(&mut self, voter: NodeId, verdict: VoteDecision) {
        self.answers.entry(voter).or_insert(verdict);
    }

    pub(crate) fn has_vote_of(&self, voter: NodeId) -> bool {
        self.answers.get(&voter).is_some_and(|verdict| verdict.is_vote())
    }

    /// Counts the voters' replies: won with both halves, lost with one. The candidate's log ends at `last_log`.
    pub(crate) fn tally(&self, configuration: &Configuration, last_log: LogPosition) -> VoteResult {
        match Half::BOTH.map(|half| self.tally_of(configuration.voters_in(half))) {
            [VoteResult::Won, VoteResult::Won] => self.resolve_conditional_votes(configuration, last_log),
            [VoteResult::Lost, VoteResult::Won | VoteResult::Lost | VoteResult::Open]
            | [VoteResult::Won | VoteResult::Open, VoteResult::Lost] => VoteResult::Lost,
            [VoteResult::Open, VoteResult::Won | VoteResult::Open] | [VoteResult::Won, VoteResult::Open] => {
                VoteResult::Open
            }
        }
    }

    fn tally_of(&self, voters: impl Iterator<Item = NodeId>) -> VoteResult {
        let (mut total, mut granted, mut refused) = (0, 0, 0);
        for voter in voters {
            total += 1;
            match self.answers.get(&voter) {
                Some(VoteDecision::Granted | VoteDecision::Reserved(_)) => granted += 1,
                Some(VoteDecision::Refused(_)) => refused += 1,
                None => {}
            }
        }

        if granted >= majority(total) {
            VoteResult::Won
        // Without voters nothing is decided.
        } else if refused > 0 && total - refused < majority(total) {
            VoteResult::Lost
        } else {
            VoteResult::Open
        }
    }

    /// A majority granted its vote, some of it conditionally. The election is won if the candidate misses no committed
    /// entry. Voters without a reply, or that denied their vote, may have any entry.
    fn resolve_conditional_votes(&self, configuration: &Configuration, last_log: LogPosition) -> VoteResult {
        let lost = self.answers.values().filter_map(|verdict| match verdict {
            VoteDecision::Reserved(lost) => Some(*lost),
            VoteDecision::Granted | VoteDecision::Refused(_) => None,
        });
        let lost: Vec<_> = lost.collect();

        let may_miss = |silent_may_have_it: bool| {
            may_miss_committed(configuration, last_log, &lost, |voter, position| match self.answers.get(&voter) {
                Some(VoteDecision::Granted) => false,
                Some(VoteDecision::Reserved(lost)) => lost.may_include(position),
                Some(VoteDecision::Refused(_)) => true,
                None => silent_may_have_it,
            })
        };

        if !may_miss(true) {
            VoteResult::Won
        } else if may_miss(false) {
            VoteResult::Lost
        } else {
            VoteResult::Open
        }
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeSet;
    use alloc::string::String;

    use proptest::prelude::*;

    use super::*;
    use crate::membership::configuration::Member;
    use crate::message::Refusal;
    use crate::quorum::tests::{joint, n, voters};
    use crate::types::DiskId;

    const NO: VoteDecision = VoteDecision::Refused(Refusal::StaleTerm);

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2_000))]

        #[test]
        fn an_election_needs_both_halves(
            old in voters(),
            new in voters(),
            answers in prop::collection::vec(prop::option::of(any::<bool>()), 10),
        ) {
            let mut votes = Votes::default();
            for (id, answer) in (0_u64..).zip(&answers).skip(1) {
                if let Some(granted) = answer {
                    votes.record(n(id), if *granted { VoteDecision::Granted } else { NO });
                }
            }
            let said = |half: &BTreeSet<u64>, wanted| {
                half.iter().filter(|id| answers[usize::try_from(**id).unwrap()] == Some(wanted)).count()
            };
            let most = |half: &BTreeSet<u64>| said(half, true) * 2 > half.len();
            // Half of the voters can prevent a majority.
            let is_hopeless = |half: &BTreeSet<u64>| said(half, false) * 2 >= half.len();
            let expected = if most(&old) && most(&new) {
                VoteResult::Won
            } else if is_hopeless(&old) || is_hopeless(&new) {
                VoteResult::Lost
            } else {
                VoteResult::Open
            };
            prop_assert_eq!(votes.tally(&joint(&old, &new), LogPosition::ORIGIN), expected);
        }
    }

    #[test]
    fn duplicate_and_non_member_votes_do_not_count() {
        let [one, two, three, stranger] = [1, 2, 3, 9].map(|id| NodeId::new(id).unwrap());
        let mut votes = Votes::default();
        votes.record(one, VoteDecision::Granted);
        votes.record(one, VoteDecision::Granted);
        votes.record(stranger, VoteDecision::Granted);
        votes.record(two, NO);
        votes.record(two, VoteDecision::Granted);
        let member = |id: NodeId| Member { disk: DiskId(u128::from(id.as_u64())), address: String::new() };
        let configuration = Configuration::of_voters([one, two, three].map(|id| (id, member(id))));
        assert_eq!(votes.tally(&configuration, LogPosition::ORIGIN), VoteResult::Open);
        let of_nobody = Votes::default().tally(&Configuration::default(), LogPosition::ORIGIN);
        assert_eq!(of_nobody, VoteResult::Open, "no election without voters");
    }
}
