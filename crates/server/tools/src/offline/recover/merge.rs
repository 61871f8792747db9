//! Merges the fragments of several corrupt logs into one log.
//!
//! By Log Matching (§3.5), the entries before an entry are the same in every log that has it. So one disk can supply
//! what another has lost, and one fragment is enough to know what precedes an entry. Within a term this is always
//! known: the term's leader created its entries one after the other.
//!
//! The most up-to-date entry (§3.6.1) is taken for the end of the log, because every committed entry is before it. From
//! there the log is followed backwards. If no disk shows what precedes an entry, there is a gap. The entries after it
//! cannot be applied, and the search continues with the most up-to-date entry before it.
//!
//! This holds unless a later leader can have decided otherwise. If a majority may have had entries of a later term, now
//! lost or after a gap, those may have followed any branch. Then all branches are returned, and the operator chooses.

use std::collections::{BTreeMap, BTreeSet};

use raft_core::{Configuration, Entry, Half, LogIndex, LogPosition, NodeId, Payload, Term};
use raft_storage::LogFragment;

/// The fragments, merged.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct MergedLog {
    /// The entries after the base, without a gap. Several logs, the most up-to-date first, if it is unknown which was
    /// committed.
    pub(super) branches: Vec<Vec<Entry>>,
    /// The first and last entry of each range after a gap, in order.
    pub(super) after_gaps: Vec<(LogPosition, LogPosition)>,
}

/// The last entry known to be committed, and the configuration there.
#[derive(Clone, Debug, Default)]
pub(super) struct Base {
    pub(super) last: LogPosition,
    pub(super) configuration: Configuration,
}

/// An entry, and the position of the one before it if a fragment shows that.
struct Known<'a> {
    entry: &'a Entry,
    before: Option<LogPosition>,
}

/// All entries after the base.
struct Entries<'a> {
    base: &'a Base,
    known: BTreeMap<LogPosition, Known<'a>>,
}

/// Merges what follows `base`. `may_have_later` returns whether a voter of this configuration may have had an entry of
/// a later term than this one.
pub(super) fn merge<'a>(
    base: &'a Base,
    fragments: impl Iterator<Item = &'a LogFragment>,
    may_have_later: impl Fn(&Configuration, NodeId, Term) -> bool,
) -> MergedLog {
    let entries = Entries::of(base, fragments);
    let (mut ends, mut after_gaps) = (None, Vec::new());
    let mut limit = LogPosition::new(Term(u64::MAX), LogIndex(u64::MAX));
    while let Some(last) = entries.last_before(limit) {
        let configuration = entries.configuration_at(last);
        if ends.is_none() && is_majority(configuration, |voter| may_have_later(configuration, voter, last.term)) {
            ends = Some(entries.ends_before(limit));
        }
        let first = entries.first_of_chain(last);
        if entries.follows_base(first) {
            ends.get_or_insert_with(|| vec![last]);
            break;
        }
        after_gaps.push((first, last));
        limit = first;
    }
    after_gaps.reverse();
    let ends = ends.filter(|ends| !ends.is_empty()).unwrap_or_else(|| vec![base.last]);
    MergedLog { branches: ends.into_iter().map(|end| entries.log_to(end)).collect(), after_gaps }
}

/// Returns whether the voters for which `counts` holds can have committed entries without the others. In a joint
/// configuration a majority of either half is enough: a lost entry may have left that configuration, or preceded it.
/// Without a known voter anything is possible.
fn is_majority(configuration: &Configuration, counts: impl Fn(NodeId) -> bool) -> bool {
    let is_majority_in = |half: Half| {
        let (counted, others): (Vec<_>, Vec<_>) = configuration.voters_in(half).partition(|voter| counts(*voter));
        counted.len() > others.len()
    };
    configuration.is_empty() || Half::BOTH.into_iter().any(is_majority_in)
}

impl<'a> Entries<'a> {
    fn of(base: &'a Base, fragments: impl Iterator<Item = &'a LogFragment>) -> Self {
        let mut known: BTreeMap<LogPosition, Known<'_>> = BTreeMap::new();
        for LogFragment { entries, .. } in fragments {
            let mut before = None;
            for entry in entries {
                let position = entry.position;
                // An entry after the base with an earlier term was never committed (Leader Completeness).
                if position.index > base.last.index && position.term >= base.last.term {
                    let same = known.entry(position).or_insert(Known { entry, before });
                    same.before = same.before.or(before);
                }
                before = Some(position);
            }
        }
        Self { base, known }
    }

    /// Returns the most up-to-date entry that may precede `limit`.
    fn last_before(&self, limit: LogPosition) -> Option<LogPosition> {
        self.known.range(..limit).map(|(before, _)| *before).rfind(|before| before.index < limit.index)
    }

    /// Returns the position before this one, if it is known and its entry is there.
    fn before(&self, position: LogPosition) -> Option<LogPosition> {
        let of_same_term = LogPosition::new(position.term, position.index.previous());
        let before = self.known.get(&position)?.before.unwrap_or(of_same_term);
        self.known.contains_key(&before).then_some(before)
    }

    /// Follows the log backwards from `last` to the next gap.
    fn chain_to(&self, last: LogPosition) -> impl Iterator<Item = LogPosition> {
        std::iter::successors(Some(last), |position| self.before(*position))
    }

    fn first_of_chain(&self, last: LogPosition) -> LogPosition {
        self.chain_to(last).last().unwrap_or(last)
    }

    /// Returns whether the first entry of a chain directly follows the base. An entry that was overwritten before the
    /// base was committed (Figure 3.7) may have the same index, but another entry precedes it.
    fn follows_base(&self, first: LogPosition) -> bool {
        let base = self.base.last;
        let before = self.known.get(&first).and_then(|first| first.before);
        first.index == base.index.next() && before.is_none_or(|before| before == base)
    }

    /// Returns the entries after the base up to `end`.
    fn log_to(&self, end: LogPosition) -> Vec<Entry> {
        let chain = self.chain_to(end).filter_map(|position| self.known.get(&position));
        let mut log: Vec<Entry> = chain.map(|known| known.entry.clone()).collect();
        log.reverse();
        log
    }

    /// Returns the latest configuration up to `position`. If it was never committed, the voters of then are its old
    /// half.
    fn configuration_at(&self, position: LogPosition) -> &Configuration {
        let mut earlier = self.known.range(..=position).rev();
        let latest = earlier.find_map(|(_, known)| match &known.entry.payload {
            Payload::Configuration(configuration) => Some(configuration),
            Payload::Noop | Payload::Command(_) => None,
        });
        latest.unwrap_or(&self.base.configuration)
    }

    /// Returns the ends of all logs that follow the base and may precede `limit`, the most up-to-date first. This
    /// includes logs that a disk has overwritten, because a later leader may have restored them.
    fn ends_before(&self, limit: LogPosition) -> Vec<LogPosition> {
        let (mut ends, mut followed) = (Vec::new(), BTreeSet::new());
        for position in self.known.range(..limit).rev().map(|(position, _)| *position) {
            if position.index < limit.index {
                if !followed.contains(&position) && self.follows_base(self.first_of_chain(position)) {
                    ends.push(position);
                }
                followed.extend(self.before(position));
            }
        }
        ends
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{ClusterTime, DiskId, Member, MemberRole};

    use super::*;

    fn at(index: u64, term: u64) -> LogPosition {
        LogPosition::new(Term(term), LogIndex(index))
    }

    /// A fragment with entries `[(index, term), ..]`.
    fn fragment(positions: &[(u64, u64)]) -> LogFragment {
        let entry = |&(index, term): &(u64, u64)| Entry {
            position: at(index, term),
            stamp: ClusterTime(0),
            payload: Payload::Noop,
        };
        LogFragment { after: None, entries: positions.iter().map(entry).collect() }
    }

    fn positions(
        MergedLog { branches, after_gaps }: MergedLog,
    ) -> (Vec<Vec<LogPosition>>, Vec<(LogPosition, LogPosition)>) {
        let positions = |log: Vec<Entry>| log.iter().map(|entry| entry.position).collect();
        (branches.into_iter().map(positions).collect(), after_gaps)
    }

    fn voters(count: u64) -> Configuration {
        let member = |id| (NodeId::new(id).unwrap(), Member { disk: DiskId(id.into()), address: String::new() });
        Configuration::of_voters((1..=count).map(member))
    }

    /// The positions of the log, and the ranges after gaps. No later entry is lost.
    fn merged(base: LogPosition, fragments: &[LogFragment]) -> (Vec<LogPosition>, Vec<(LogPosition, LogPosition)>) {
        let base = Base { last: base, configuration: voters(3) };
        let (mut branches, after_gaps) = positions(merge(&base, fragments.iter(), |_, _, _| false));
        assert_eq!(branches.len(), 1);
        (branches.remove(0), after_gaps)
    }

    /// A surveyed disk.
    struct Disk {
        fragments: Vec<LogFragment>,
        /// The latest term of which the disk may have had entries.
        latest: u64,
    }

    fn disk(latest: u64, fragments: &[&[(u64, u64)]]) -> Disk {
        Disk { fragments: fragments.iter().copied().map(fragment).collect(), latest }
    }

    /// Merges the disks of the first of `count` servers; the others are missing.
    fn survey(servers: u64, disks: &[Disk]) -> MergedLog {
        let base = Base { configuration: voters(servers), ..Base::default() };
        merge(&base, disks.iter().flat_map(|disk| &disk.fragments), |_, voter, term| {
            disks.get(voter.as_u64() as usize - 1).is_none_or(|disk| Term(disk.latest) > term)
        })
    }

    /// The ends of the branches.
    fn ends(servers: u64, disks: &[Disk]) -> Vec<LogPosition> {
        positions(survey(servers, disks)).0.iter().map(|log| log.last().copied().unwrap_or_default()).collect()
    }

    #[test]
    fn fragments_complete_each_other() {
        let first = [fragment(&[(1, 1), (2, 1)]), fragment(&[(5, 2), (6, 2)])];
        let second = [fragment(&[(1, 1)]), fragment(&[(2, 1), (3, 1), (4, 2), (5, 2)])];
        let all = vec![at(1, 1), at(2, 1), at(3, 1), at(4, 2), at(5, 2), at(6, 2)];
        assert_eq!(merged(LogPosition::ORIGIN, &[first, second].concat()), (all, vec![]));
    }

    #[test]
    fn entries_of_one_term_are_consecutive() {
        let fragments = [fragment(&[(1, 1), (2, 1)]), fragment(&[(3, 1), (4, 1)])];
        assert_eq!(merged(LogPosition::ORIGIN, &fragments).0.len(), 4);
    }

    #[test]
    fn a_gap_ends_the_log() {
        let fragments = [fragment(&[(1, 1), (2, 1)]), fragment(&[(4, 1), (5, 1)]), fragment(&[(5, 1), (6, 2)])];
        assert_eq!(merged(LogPosition::ORIGIN, &fragments), (vec![at(1, 1), at(2, 1)], vec![(at(4, 1), at(6, 2))]));
        // The predecessor of a term's first entry is unknown, too.
        let fragments = [fragment(&[(1, 1), (2, 1)]), fragment(&[(3, 2)])];
        assert_eq!(merged(LogPosition::ORIGIN, &fragments), (vec![at(1, 1), at(2, 1)], vec![(at(3, 2), at(3, 2))]));
    }

    #[test]
    fn overwritten_entries_are_dropped() {
        // Entries of term 2 that reached only one server, and a later leader's entries at the same indices.
        let overwritten = fragment(&[(1, 1), (2, 2), (3, 2), (4, 2)]);
        let fragments = [overwritten.clone(), fragment(&[(1, 1), (2, 3)])];
        assert_eq!(merged(LogPosition::ORIGIN, &fragments), (vec![at(1, 1), at(2, 3)], vec![]));
        // Only a later part of that leader's log is left: 2@2 may precede it, 3@2 does not.
        let fragments = [overwritten, fragment(&[(3, 3), (4, 3)])];
        assert_eq!(merged(LogPosition::ORIGIN, &fragments), (vec![at(1, 1), at(2, 2)], vec![(at(3, 3), at(4, 3))]));
    }

    #[test]
    fn the_log_continues_after_the_snapshot() {
        let base = at(10, 3);
        // Entries of a leader that did not have the last included entry.
        let stale = fragment(&[(9, 2), (10, 2), (11, 2), (12, 2)]);
        assert_eq!(merged(base, std::slice::from_ref(&stale)), (vec![], vec![]));
        let fragments = [stale, fragment(&[(11, 4), (12, 4)])];
        assert_eq!(merged(base, &fragments), (vec![at(11, 4), at(12, 4)], vec![]));
        assert_eq!(merged(base, &[fragment(&[(12, 3)])]), (vec![], vec![(at(12, 3), at(12, 3))]));
        // An entry of term 4 that was never committed: the base replaced it later.
        let overwritten = fragment(&[(10, 4), (11, 4)]);
        assert_eq!(merged(base, std::slice::from_ref(&overwritten)), (vec![], vec![(at(11, 4), at(11, 4))]));
        assert_eq!(merged(base, &[overwritten, fragment(&[(11, 5)])]).0, vec![at(11, 5)]);
    }

    /// The committed entry 3@3 is lost, and so is its predecessor: it followed either the log of n1 and n3, or that of
    /// the deposed leader n2.
    #[test]
    fn every_branch_before_a_gap_is_returned() {
        let n1 = || disk(3, &[&[(1, 1), (2, 1)], &[(4, 3), (5, 3)]]);
        let n2 = || disk(2, &[&[(1, 1), (2, 2), (3, 2)]]);
        let n3 = || disk(3, &[&[(1, 1), (2, 1)]]);
        let branches = vec![vec![at(1, 1), at(2, 2), at(3, 2)], vec![at(1, 1), at(2, 1)]];
        assert_eq!(positions(survey(3, &[n1(), n2(), n3()])), (branches, vec![(at(4, 3), at(5, 3))]));
        // The same if the end of the log or a whole disk is lost, too.
        assert_eq!(ends(3, &[disk(3, &[&[(1, 1), (2, 1)]]), n2(), n3()]), [at(3, 2), at(2, 1)]);
        assert_eq!(ends(3, &[n1(), n2()]), [at(3, 2), at(2, 1)]);
        // Another disk shows what 4@3 followed.
        let other = disk(3, &[&[(2, 1), (3, 3), (4, 3)]]);
        assert_eq!(ends(3, &[n1(), n2(), other]), [at(5, 3)]);
    }

    /// The branch on fewer disks is right, without a choice: no majority had an entry of a later term.
    #[test]
    fn the_latest_term_decides_unless_a_majority_may_have_had_a_later_one() {
        let stale = || disk(1, &[&[(1, 1), (2, 1)]]);
        let acknowledged = || disk(2, &[&[(1, 1), (2, 2), (3, 2)]]);
        assert_eq!(ends(3, &[stale(), acknowledged(), stale()]), [at(3, 2)]);
        let lost_its_end = disk(3, &[&[(1, 1)]]);
        assert_eq!(ends(5, &[acknowledged(), stale(), stale(), lost_its_end]), [at(3, 2)]);
        // With two more disks lost it is unknown.
        assert_eq!(ends(5, &[acknowledged(), stale()]), [at(3, 2), at(2, 1)]);
    }

    #[test]
    fn without_known_voters_all_branches_are_returned() {
        let fragments = [fragment(&[(1, 1), (2, 1)]), fragment(&[(1, 1), (2, 2)])];
        let merged = merge(&Base::default(), fragments.iter(), |_, _, _| false);
        assert_eq!(positions(merged).0, [vec![at(1, 1), at(2, 2)], vec![at(1, 1), at(2, 1)]]);
    }

    #[test]
    fn a_sole_survivor_keeps_all_its_entries() {
        assert_eq!(ends(3, &[disk(2, &[&[(1, 1), (2, 1), (3, 2)]])]), [at(3, 2)]);
        assert_eq!(ends(5, &[disk(4, &[&[(1, 1), (2, 1)], &[(4, 2)]])]), [at(2, 1)]);
        assert_eq!(ends(3, &[disk(3, &[])]), [LogPosition::default()]);
    }

    /// The entries of term 3 exist only on n2, after a gap. They must not remove entries that a majority has.
    #[test]
    fn a_branch_after_a_gap_removes_no_acknowledged_entry() {
        let majority = || disk(5, &[&[(1, 1), (2, 1), (3, 1), (4, 1)], &[(6, 5)]]);
        let deposed = disk(3, &[&[(1, 1)], &[(3, 3), (4, 3)]]);
        assert_eq!(ends(3, &[majority(), deposed, majority()]), [at(4, 1)]);
    }

    /// On the only remaining disk, 2@2 has overwritten 2@1. Its write of term 3 is lost, and may have restored 2@1.
    #[test]
    fn an_overwritten_branch_may_have_been_restored() {
        assert_eq!(ends(3, &[disk(3, &[&[(1, 1), (2, 1)], &[(1, 1), (2, 2)]])]), [at(2, 2), at(2, 1)]);
    }

    /// The leader n2 proposed to remove the others, which it could not reach. n1 and n3 continued without it.
    #[test]
    fn an_uncommitted_configuration_excludes_no_branch() {
        let voter = |id: u64, standing| {
            let member = Member { disk: DiskId(id.into()), address: String::new() };
            (NodeId::new(id).unwrap(), (member, standing))
        };
        let removed = || MemberRole::Outgoing { then: None };
        let change = Configuration::new([voter(1, removed()), voter(2, MemberRole::Voter), voter(3, removed())].into());
        let mut deposed = disk(2, &[&[(1, 1), (2, 2), (3, 2)]]);
        deposed.fragments[0].entries[1].payload = Payload::Configuration(change.unwrap());
        let others = || disk(3, &[&[(1, 1), (2, 1)]]);
        assert_eq!(ends(3, &[others(), deposed, others()]), [at(3, 2), at(2, 1)]);
    }
}
