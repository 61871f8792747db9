//! Entries that are on disk only. The cluster only prepares a leader, which each test then drives alone.

use std::time::Duration;

use raft_core::{
    AppendResult, Body, Config, Effect, Entry, HardState, Incarnation, Input, Instant, LogIndex, LogPosition, Message,
    Raft, Restored, StartError, Term,
};

use crate::cluster::{Cluster, member, n};

const EVERYTHING: LogIndex = LogIndex(u64::MAX);

/// A leader with eleven entries, of which n3 has only the first, and those entries.
fn leader() -> (Raft, Vec<Entry>) {
    let mut cluster =
        Cluster::new(3, false, |config: &mut Config| (config.max_append_bytes, config.log_tail_bytes) = (100, 0));
    cluster.wake(n(1));
    cluster.stabilize();
    cluster.cut(n(1), n(3));
    cluster.propose(n(1), &(0..10).map(|command| format!("command {command}")).collect::<Vec<_>>());
    cluster.stabilize();
    cluster.step(n(1), Input::Unreachable { peer: n(3) });
    let raft = cluster.raft(n(1)).clone();
    let entries = raft.log().range(LogIndex(1), EVERYTHING).cloned().collect();
    (raft, entries)
}

fn step(raft: &mut Raft, input: Input) -> Vec<Effect> {
    let mut effects = Vec::new();
    raft.step(Instant(0), input, &mut effects);
    effects
}

fn acknowledge(raft: &mut Raft, from: u64, index: u64) -> Vec<Effect> {
    let body = Body::AppendEntriesReply(AppendResult::Matched(LogIndex(index)));
    let (message, disk) = (Message { term: raft.term(), body }, member(n(from)).disk);
    step(raft, Input::Message { from: n(from), disk, incarnation: Incarnation(1), message })
}

/// The indices of the entries in each message.
fn sent(effects: Vec<Effect>) -> Vec<Vec<u64>> {
    let entries = |effect| match effect {
        Effect::Send { message: Message { body: Body::AppendEntries { entries, .. }, .. }, .. } => Some(entries),
        _ => None,
    };
    effects
        .into_iter()
        .filter_map(entries)
        .map(|entries| entries.iter().map(|entry| entry.position.index.0).collect())
        .collect()
}

fn supply(raft: &mut Raft, entries: &[Entry]) -> Vec<Vec<u64>> {
    let mut effects = Vec::new();
    raft.send_evicted(Instant(0), n(3), entries.to_vec(), &mut effects);
    sent(effects)
}

#[test]
fn only_committed_and_durable_entries_are_evicted() {
    let (mut raft, _) = leader();
    step(&mut raft, Input::Propose { id: raft_core::ProposalId(99), commands: vec!["a".into(), "b".into()] });
    raft.evict(EVERYTHING, 0);
    assert_eq!(raft.log().last_evicted(), LogIndex(11));
    // The followers commit an entry that the leader's disk does not have yet.
    for follower in [2, 3] {
        acknowledge(&mut raft, follower, 12);
    }
    raft.evict(EVERYTHING, 0);
    assert_eq!((raft.commit_index(), raft.log().last_evicted()), (LogIndex(12), LogIndex(11)));
}

#[test]
fn a_follower_gets_what_the_driver_reads_and_then_the_rest_from_memory() {
    let (mut raft, entries) = leader();
    raft.evict(LogIndex(7), 0);
    assert_eq!(raft.evicted_wanted().count(), 0, "nothing is read for a follower that may be down");
    assert_eq!(sent(acknowledge(&mut raft, 3, 1)), [[0; 0]; 0]);
    assert!(raft.evicted_wanted().eq([(n(3), LogIndex(2))]));
    assert_eq!(supply(&mut raft, &entries[..4]), [vec![2, 3], vec![4]]);
    assert!(supply(&mut raft, &entries[..4]).is_empty(), "a repeated read sends nothing twice");
    assert!(supply(&mut raft, &entries[5..]).is_empty(), "nor one that leaves a gap");
    assert_eq!(supply(&mut raft, &entries[4..7]), [vec![5, 6], vec![7], vec![8, 9], vec![10, 11]]);
    assert_eq!(raft.evicted_wanted().count(), 0);
}

#[test]
fn entries_of_another_log_are_not_sent() {
    let (mut raft, mut entries) = leader();
    raft.evict(EVERYTHING, 0);
    acknowledge(&mut raft, 3, 1);
    entries[2].position.term = Term(0);
    assert_eq!(supply(&mut raft, &entries), [[2]]);
}

#[test]
fn the_log_waits_for_a_follower_that_reads_it_but_only_until_the_next_snapshot() {
    let (mut raft, _) = leader();
    let snapshots = [5, 9].map(|index| raft.describe_snapshot(LogIndex(index)).unwrap());
    raft.evict(EVERYTHING, 0);
    acknowledge(&mut raft, 3, 1);
    for (snapshot, base) in snapshots.into_iter().zip([1, 9]) {
        step(&mut raft, Input::SnapshotTaken(snapshot));
        assert_eq!(raft.log().base().index, LogIndex(base));
    }
}

#[test]
fn a_follower_that_needs_unreadable_entries_gets_the_snapshot() {
    let (mut raft, _) = leader();
    let snapshot = raft.describe_snapshot(LogIndex(9)).unwrap();
    raft.evict(EVERYTHING, 0);
    acknowledge(&mut raft, 3, 1);
    step(&mut raft, Input::SnapshotTaken(snapshot));
    let mut effects = Vec::new();
    raft.discard_snapshotted(Instant(0), &mut effects);
    assert_eq!((&effects[..], raft.evicted_wanted().count()), (&[Effect::Compacted { through: LogIndex(9) }][..], 0));
    raft.step(raft.next_wakeup().after(Duration::from_millis(30)), Input::Tick, &mut effects);
    assert!(
        effects.iter().any(|effect| matches!(effect, Effect::SendSnapshot { to, .. } if *to == n(3))),
        "{effects:?}"
    );
}

#[test]
fn a_server_starts_from_an_outline_that_must_fit_its_entries() {
    let (leader, entries) = leader();
    let at = |term, index| Entry { position: LogPosition::new(Term(term), LogIndex(index)), ..entries[1].clone() };
    let start = |outline: &[Entry], entries: Vec<Entry>| {
        let hard_state = HardState { term: Term(5), ..HardState::default() };
        let restored = Restored { hard_state, initial: leader.configuration().clone(), entries, ..Restored::default() };
        Raft::with_outline(Config::new(n(1), leader.disk(), Incarnation(2), 1), restored, outline, Instant(0))
    };
    let raft = start(&[at(1, 1), at(3, 4)], vec![at(3, 7), at(5, 8)]).unwrap();
    let terms = (1..=8).map(|index| raft.log().position(LogIndex(index)).unwrap().term.0);
    assert_eq!((terms.collect::<Vec<_>>(), raft.log().last_evicted()), (vec![1, 1, 1, 3, 3, 3, 3, 5], LogIndex(6)));
    for (outline, entries) in
        [([at(1, 1)], vec![]), ([at(4, 1)], vec![at(3, 7)]), ([at(1, 1)], vec![at(1, 7), at(1, 9)])]
    {
        assert!(matches!(start(&outline, entries), Err(StartError::LogBroken { .. })));
    }
}
