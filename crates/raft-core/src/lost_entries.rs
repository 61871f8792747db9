//! The entries that a server's disk has lost, and the conditional votes that follow from them. `recovery` has the whole
//! idea.

use alloc::vec::Vec;
use core::fmt;

use crate::membership::configuration::{Configuration, Half};
use crate::quorum::majority;
use crate::types::{LogIndex, LogPosition, NodeId, Term};

/// The entries that a server's log may have lost. It acknowledged no entries except those of its log and some of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct LostEntries {
    /// The log is complete up to here, where it is committed. Later entries of this log may have been truncated and
    /// replaced before the loss.
    pub after: LogPosition,
    /// The first of the entries it still has after the gap, complete up to the end, if there are any
    /// ([`crate::Restored::rest`]).
    pub rest: Option<LogPosition>,
    /// The minimum recovery point: where the log may have ended.
    pub up_to: LogPosition,
}

impl LostEntries {
    /// Whether the entry at `position` may be among them or in the rest: along a log neither index nor term decreases.
    pub(crate) fn may_include(&self, position: LogPosition) -> bool {
        let (from, to) = match self.rest {
            Some(rest) if position.index >= rest.index => (rest, self.up_to),
            Some(rest) => (self.after, rest.min(self.up_to)),
            None => (self.after, self.up_to),
        };
        self.after.index < position.index
            && position.index <= self.up_to.index
            && from.term <= position.term
            && position.term <= to.term
    }

    /// The lowest positions it may include, before and in the rest.
    fn first_positions(&self) -> impl Iterator<Item = LogPosition> {
        // The index comes from another server and may be any number.
        let next = LogIndex(self.after.index.0.saturating_add(1));
        [Some(LogPosition::new(self.after.term, next)), self.rest].into_iter().flatten()
    }
}

impl fmt::Display for LostEntries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "after {}", self.after)?;
        self.rest.iter().try_for_each(|rest| write!(f, " and before {rest}"))?;
        write!(f, " of a log up to {}", self.up_to)
    }
}

/// Whether a log that ends at `last_log` may miss a committed entry. `may_have` returns whether a voter has, or may
/// have had, the entry at a position.
///
/// A committed entry is or was on a majority of its configuration. If the candidate does not know that configuration,
/// it also misses the entry that introduced it, which was committed by a majority of one half of the candidate's
/// configuration (§4.3).
pub(crate) fn may_miss_committed(
    configuration: &Configuration,
    last_log: LogPosition,
    lost: &[LostEntries],
    may_have: impl Fn(NodeId, LogPosition) -> bool,
) -> bool {
    let may_be_committed = |position: LogPosition| {
        Half::BOTH.into_iter().any(|half| {
            let had = configuration.voters_in(half).filter(|&voter| may_have(voter, position)).count();
            had >= majority(configuration.voters_in(half).count())
        })
    };

    // The entries that several servers may have lost begin where those of one of them begin, in index and in term. So
    // these positions are enough.
    let missing =
        [LogPosition::new(last_log.term, last_log.index.next()), LogPosition::new(last_log.term.next(), LogIndex(1))];
    let first_positions: Vec<LogPosition> = lost.iter().flat_map(LostEntries::first_positions).chain(missing).collect();

    let at_term = |term: Term| first_positions.iter().map(move |begin| LogPosition::new(term, begin.index));
    first_positions
        .iter()
        .flat_map(|begin| at_term(begin.term))
        .filter(|position| *position > last_log)
        .any(may_be_committed)
}

#[cfg(test)]
mod tests {
    use alloc::string::String;

    use proptest::prelude::*;

    use super::*;
    use crate::membership::configuration::Member;
    use crate::types::DiskId;

    const TERMS: u64 = 5;
    const INDICES: u64 = 6;

    fn position() -> impl Strategy<Value = LogPosition> {
        (0..TERMS, 0..INDICES).prop_map(|(term, index)| LogPosition::new(Term(term), LogIndex(index)))
    }

    /// What a voter may have of the entries that the candidate misses: none, some that it lost, or any.
    fn holding() -> impl Strategy<Value = Option<LostEntries>> {
        let anything =
            LostEntries { after: LogPosition::ORIGIN, rest: None, up_to: LogPosition::new(Term(99), LogIndex(99)) };
        let lost = (position(), prop::option::of(position()), position())
            .prop_map(|(after, rest, up_to)| Some(LostEntries { after, rest, up_to }));
        prop_oneof![1 => Just(None), 4 => lost, 1 => Just(Some(anything))]
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(5_000))]

        /// The naive twin tries all positions.
        #[test]
        fn may_miss_committed_matches_naive_twin(holdings in prop::collection::vec(holding(), 1..7), last_log in position()) {
            let ids: Vec<NodeId> = (1..=holdings.len() as u64).filter_map(NodeId::new).collect();
            let member = |id: &NodeId| (*id, Member { disk: DiskId(u128::from(id.as_u64())), address: String::new() });
            let configuration = Configuration::of_voters(ids.iter().map(member));
            let holders = |position| holdings.iter().flatten().filter(|lost| lost.may_include(position)).count();
            let all = (0..=TERMS + 1).flat_map(|term| {
                (0..=INDICES + 1).map(move |index| LogPosition::new(Term(term), LogIndex(index)))
            });
            let expected = all.filter(|position| *position > last_log).any(|position| holders(position) * 2 > holdings.len());
            let lost: Vec<LostEntries> = holdings.iter().flatten().copied().collect();
            let found = may_miss_committed(&configuration, last_log, &lost, |voter, position| {
                let nth = ids.iter().position(|id| *id == voter).unwrap();
                holdings[nth].is_some_and(|lost| lost.may_include(position))
            });
            prop_assert_eq!(found, expected);
        }
    }

    #[test]
    fn lost_entries_are_bounded_in_index_and_term() {
        let at = |term, index| LogPosition::new(Term(term), LogIndex(index));
        let mut lost = LostEntries { after: at(2, 4), rest: None, up_to: at(4, 7) };
        let included = [at(2, 5), at(4, 5), at(3, 7), at(4, 7)];
        assert!(included.into_iter().all(|position| lost.may_include(position)));
        let others = [at(2, 4), at(1, 5), at(5, 6), at(4, 8), at(3, 4)];
        assert!(!others.iter().any(|position| lost.may_include(*position)));
        lost.rest = Some(at(3, 6));
        let included = [at(2, 5), at(3, 5), at(3, 6), at(4, 7)];
        assert!(included.into_iter().all(|position| lost.may_include(position)));
        let others = [at(4, 5), at(2, 6), at(2, 7)];
        assert!(!others.into_iter().any(|position| lost.may_include(position)));
    }
}
