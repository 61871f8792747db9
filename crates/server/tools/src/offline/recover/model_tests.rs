//! Tests [`merge`] with a small model of Raft: whatever the disks lose, all committed entries that can still be read
//! are in one of the branches, and so in the only one if there is one.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;
use raft_core::{ClusterTime, Configuration, DiskId, Entry, LogIndex, LogPosition, Member, NodeId, Payload, Term};
use raft_storage::LogFragment;

use super::merge::{Base, merge};

/// A server of the model. Its log is a list of terms.
#[derive(Clone, Debug, Default)]
struct Server {
    term: u64,
    log: Vec<u64>,
    /// Every entry ever written, in order. One at an existing index truncates the log there.
    writes: Vec<(usize, u64)>,
    /// For the leader of `term`: how much of its log each server has.
    matched: Option<Vec<usize>>,
}

impl Server {
    fn write(&mut self, index: usize, term: u64) {
        self.log.truncate(index - 1);
        self.log.push(term);
        self.writes.push((index, term));
    }

    fn hear_of(&mut self, term: u64) {
        if term > self.term {
            (self.term, self.matched) = (term, None);
        }
    }

    /// The fragments that `raft_storage` reads if some of the writes are lost.
    fn fragments(&self, is_lost: impl Fn(usize) -> bool) -> Vec<Vec<(usize, u64)>> {
        let mut fragments: Vec<Vec<(usize, u64)>> = Vec::new();
        let mut is_open = false;
        for (number, &(index, term)) in self.writes.iter().enumerate() {
            if is_lost(number) {
                is_open = false;
                continue;
            }
            match fragments.last_mut().filter(|_| is_open) {
                Some(open) if index > open[0].0 => {
                    open.truncate(index - open[0].0);
                    open.push((index, term));
                }
                Some(_) | None => fragments.push(vec![(index, term)]),
            }
            is_open = true;
        }
        fragments
    }
}

#[derive(Debug)]
struct Cluster {
    servers: Vec<Server>,
    committed: Vec<u64>,
}

impl Cluster {
    /// Runs `steps`: elections, new entries, replication.
    fn run(count: usize, steps: &[[u8; 4]]) -> Self {
        let mut cluster = Self { servers: vec![Server::default(); count], committed: Vec::new() };
        for &[what, who, whom, how_much] in steps {
            let (who, whom, how_much) = (usize::from(who) % count, usize::from(whom), usize::from(how_much));
            match what % 8 {
                0 => cluster.elect(who, whom),
                1 | 2 => cluster.propose(who),
                _ => cluster.replicate(who, whom % count, how_much),
            }
        }
        cluster
    }

    /// `candidate` requests the votes of a majority: its own, and those of the servers from `from` on.
    fn elect(&mut self, candidate: usize, from: usize) {
        let count = self.servers.len();
        let voters: BTreeSet<usize> = (0..count / 2).map(|next| (from + next) % count).chain([candidate]).collect();
        let is_up_to_date = |log: &[u64]| (log.last().copied(), log.len());
        let own = is_up_to_date(&self.servers[candidate].log);
        let term = voters.iter().map(|voter| self.servers[*voter].term).max().unwrap() + 1;
        voters.iter().for_each(|voter| self.servers[*voter].hear_of(term));
        if voters.len() > count / 2 && voters.iter().all(|voter| is_up_to_date(&self.servers[*voter].log) <= own) {
            self.servers[candidate].matched = Some(vec![0; count]);
            self.propose(candidate);
        }
    }

    fn propose(&mut self, leader: usize) {
        let server = &mut self.servers[leader];
        if server.matched.is_some() {
            let (index, term) = (server.log.len() + 1, server.term);
            server.write(index, term);
        }
    }

    fn replicate(&mut self, leader: usize, follower: usize, up_to: usize) {
        let Server { term, log, matched: Some(_), .. } = self.servers[leader].clone() else { return };
        if follower == leader || self.servers[follower].term > term {
            return;
        }
        let follows = &mut self.servers[follower];
        follows.hear_of(term);
        let up_to = up_to % (log.len() + 1);
        for index in 1..=up_to {
            if follows.log.get(index - 1) != Some(&log[index - 1]) {
                follows.write(index, log[index - 1]);
            }
        }
        let count = self.servers.len();
        let matched = self.servers[leader].matched.as_mut().unwrap();
        matched[follower] = matched[follower].max(up_to);
        matched[leader] = log.len();
        let mut all = matched.clone();
        all.sort_unstable();
        let on_majority = all[(count - 1) / 2];
        if on_majority > self.committed.len() && log[on_majority - 1] == term {
            assert_eq!(log[..self.committed.len()], self.committed, "the model is wrong");
            self.committed = log[..on_majority].to_vec();
        }
    }
}

fn position((index, term): (usize, u64)) -> LogPosition {
    LogPosition::new(Term(term), LogIndex(index as u64))
}

fn fragment(entries: &[(usize, u64)]) -> LogFragment {
    let entry = |entry: &_| Entry { position: position(*entry), stamp: ClusterTime(0), payload: Payload::Noop };
    LogFragment { after: None, entries: entries.iter().map(entry).collect() }
}

/// What a disk has lost: one write in so many, and this many of the last ones; `None` if the disk is missing.
type Found = Option<(usize, usize)>;

fn found() -> impl Strategy<Value = Found> {
    prop_oneof![1 => Just(None), 2 => Just(Some((0, 0))), 4 => (0..6_usize, 0..4_usize).prop_map(Some)]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(5_000) })]

    #[test]
    fn readable_committed_entries_are_kept(
        is_larger in any::<bool>(),
        steps in vec(any::<[u8; 4]>(), 0..120),
        found in vec(found(), 5),
        noise in any::<usize>(),
    ) {
        let count = if is_larger { 5 } else { 3 };
        let Cluster { servers, committed } = Cluster::run(count, &steps);
        let is_lost = |server: usize, (one_in, last): (usize, usize), number: usize| {
            let drawn = (number + 1).wrapping_mul(noise | 1).wrapping_add(server) >> 7;
            (one_in > 0 && drawn.is_multiple_of(one_in + 1)) || number + last >= servers[server].writes.len()
        };
        let surveyed: Vec<Option<(Vec<LogFragment>, u64)>> = servers.iter().enumerate().map(|(id, server)| {
            let found = found[id]?;
            if found == (0, 0) {
                let log: Vec<(usize, u64)> = (1..).zip(server.log.iter().copied()).collect();
                return Some((vec![fragment(&log)], server.log.last().copied().unwrap_or(0)));
            }
            let fragments = server.fragments(|number| is_lost(id, found, number));
            let has_end = !server.writes.is_empty() && !is_lost(id, found, server.writes.len() - 1);
            let latest = if has_end { server.log.last().copied().unwrap() } else { server.term };
            Some((fragments.iter().map(|entries| fragment(entries)).collect(), latest))
        }).collect();

        let member = |id| (NodeId::new(id).unwrap(), Member { disk: DiskId(id.into()), address: String::new() });
        let base = Base { configuration: Configuration::of_voters((1..=count as u64).map(member)), ..Base::default() };
        let fragments = || surveyed.iter().flatten().flat_map(|(fragments, _)| fragments);
        let merged = merge(&base, fragments(), |_, voter, term| {
            surveyed[voter.as_u64() as usize - 1].as_ref().is_none_or(|(_, latest)| Term(*latest) > term)
        });

        // The committed entries that are there, up to the first that is not known to follow its predecessor.
        let committed: Vec<LogPosition> = (1..).zip(committed).map(position).collect();
        let shown: Vec<Vec<LogPosition>> = fragments()
            .map(|fragment| fragment.entries.iter().map(|entry| entry.position).collect()).collect();
        let is_there = |at: usize| {
            let follows = |pair: &[LogPosition]| pair == &committed[at - 1..=at];
            shown.iter().any(|fragment| fragment.contains(&committed[at]))
                && (at == 0 || committed[at].term == committed[at - 1].term
                    || shown.iter().any(|fragment| fragment.windows(2).any(follows)))
        };
        let kept = (0..committed.len()).take_while(|at| is_there(*at)).count();
        let has_all = |log: &Vec<Entry>| {
            log.len() >= kept && log.iter().zip(&committed[..kept]).all(|(entry, position)| entry.position == *position)
        };
        prop_assert!(merged.branches.iter().any(has_all), "{:?} lack {:?}", merged.branches, &committed[..kept]);
    }
}
