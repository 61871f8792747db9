//! The test cluster finds each planted bug of a user's machine, names its kind, and raises no false alarm.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use raft_core::{ClusterTime, LogIndex};
use raft_node::testing::{self, Cluster, Coverage, Host, Violation, ViolationKind};
use raft_node::{App, Committed, Durable, FeatureLevels, RestoreError, StateMachine, Typed};
use serde::{Deserialize, Serialize};

use crate::example_nondeterminism::scheduler_survives_faults;
use crate::ledger::{Bug, Ledger};
use crate::machine::{List, command};

#[track_caller]
fn assert_finds(result: Result<Coverage, Violation>, kind: ViolationKind, words: &str) {
    let violation = result.expect_err("the bug is found");
    let page = violation.recording.as_ref().unwrap();
    let recording = std::fs::read_to_string(page).unwrap();
    std::fs::remove_file(page).unwrap();
    assert!(violation.kind == kind && violation.to_string().contains(words), "{:?}, {violation}", violation.kind);
    assert!(recording.contains("\"type\":\"role\"") && recording.contains("\"text\":\"VIOLATION "));
}

#[test]
fn the_example_finds_its_bug_and_shows_the_command() {
    assert_finds(
        scheduler_survives_faults(),
        ViolationKind::NotDeterministic,
        "after the command \"AssignJob\" at index",
    );
}

#[test]
fn the_bugs_of_a_durable_machine_are_found() {
    for (bug, kind, words) in [
        (Bug::SeparateMark, ViolationKind::Durability, "state and mark must change in one transaction"),
        (Bug::SyncDoesNothing, ViolationKind::Durability, "`sync` must make them survive"),
        (Bug::ForgetsMark, ViolationKind::Failure, "store it in the same transaction"),
        (Bug::LosesReply, ViolationKind::Failure, "0 replies for 1 commands"),
        (Bug::ImportMerges, ViolationKind::Snapshot, "restores another state"),
        (Bug::DependsOnBatches, ViolationKind::NotDeterministic, "where a batch ends"),
    ] {
        assert_finds(testing::check(0..20, move |host| Durable::new(Ledger::open(host, bug)), command), kind, words);
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Flaw {
    /// Its snapshot is read from the current state, not from that at its beginning.
    LateSnapshot,
    OmitsField,
    CannotRestore,
    Panics,
    /// Its state shows something outside, and its replies do not.
    ReadsOutside,
}

const FLAWS: [Flaw; 5] = [Flaw::LateSnapshot, Flaw::OmitsField, Flaw::CannotRestore, Flaw::Panics, Flaw::ReadsOutside];

/// Sums its commands, and replies with the previous one.
#[derive(Default)]
struct Sum<const FLAW: usize> {
    sum: u64,
    previous: u64,
}

impl<const FLAW: usize> StateMachine for Sum<FLAW> {
    type Snapshot = Option<[u64; 2]>;
    type Reply = Bytes;

    fn apply(&mut self, _: LogIndex, _: ClusterTime, command: &Bytes) -> Bytes {
        static OUTSIDE: AtomicU64 = AtomicU64::new(0);
        assert!(FLAWS[FLAW] != Flaw::Panics || self.sum < 2_000, "too much");
        self.sum += u64::from(command[0]);
        self.sum += if FLAWS[FLAW] == Flaw::ReadsOutside { OUTSIDE.fetch_add(1, Ordering::Relaxed) } else { 0 };
        std::mem::replace(&mut self.previous, command[0].into()).to_string().into()
    }

    fn revision(&self) -> u64 {
        0
    }

    fn begin_snapshot(&mut self) -> Option<[u64; 2]> {
        Some([self.sum, if FLAWS[FLAW] == Flaw::OmitsField { 0 } else { self.previous }])
    }

    fn snapshot_chunk(&mut self, begun: &mut Option<[u64; 2]>, _: usize) -> Option<Bytes> {
        let state = begun.take()?;
        let state = if FLAWS[FLAW] == Flaw::LateSnapshot { [self.sum, self.previous] } else { state };
        Some(state.map(u64::to_le_bytes).concat().into())
    }

    fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError> {
        let state =
            chunks.next().filter(|_| FLAWS[FLAW] != Flaw::CannotRestore).ok_or(RestoreError::unreadable("no"))?;
        let field = |at: usize| u64::from_le_bytes(state[at..][..8].try_into().unwrap());
        Ok(Self { sum: field(0), previous: field(8) })
    }
}

#[test]
fn the_bugs_of_a_machine_in_memory_are_found() {
    fn check<const FLAW: usize>() -> Result<Coverage, Violation> {
        testing::check(0..5, |_| Sum::<FLAW>::default(), command)
    }
    assert_finds(check::<0>(), ViolationKind::Snapshot, "nothing of later commands");
    assert_finds(check::<1>(), ViolationKind::Snapshot, "omits a part of the state");
    assert_finds(check::<2>(), ViolationKind::Snapshot, "cannot be restored: no");
    assert_finds(check::<3>(), ViolationKind::Failure, "a panic: too much");
    assert_finds(check::<4>(), ViolationKind::NotDeterministic, "different states");
}

/// Its snapshots differ from replica to replica, and that is no bug.
#[derive(Default, Serialize, Deserialize)]
struct Counts(HashMap<u8, u64>);

impl App for Counts {
    type Command = u8;
    type Reply = u64;

    fn apply(&mut self, key: u8, _: Committed) -> u64 {
        *self.0.entry(key).and_modify(|count| *count += 1).or_default()
    }

    fn feature_levels(&self) -> FeatureLevels {
        FeatureLevels::up_to(1)
    }

    fn level_of(key: &u8) -> u32 {
        u32::from(*key > 10)
    }
}

#[test]
fn sound_machines_pass_and_a_seed_repeats_its_run() {
    let typed = |seeds| {
        let new_command = |random: u64| Typed::<Counts>::encode(&(random as u8 % 20)).unwrap();
        testing::check(seeds, |_| Typed::new(Counts::default()), new_command).unwrap()
    };
    let count = u64::from(crate::share::share(2));
    let first = typed(0..count);
    assert_eq!(first, typed(0..count));
    assert_ne!(first, typed(1..count + 1));

    let lists = |seeds| testing::check(seeds, |_: &Host| List::default(), command).unwrap();
    let count = u64::from(crate::share::share(4));
    // Not every run leaves a node so far behind that it needs a snapshot.
    let further = (count..count + 8).map(|seed| seed..seed + 1);
    let mut runs = std::iter::once(0..count).chain(further).map(lists);
    assert!(runs.any(|coverage| coverage.snapshots_installed > 0));
}

#[test]
fn a_scripted_cluster_elects_another_leader_and_catches_up() {
    let mut cluster = Cluster::new(1, 3, |_| List::default());
    let old = cluster.wait_for_leader().unwrap();
    cluster.isolate(old);
    assert!(cluster.propose(old, command(1)).is_err());
    let new = cluster.wait_for_leader().unwrap();
    assert_ne!(new, old);
    cluster.propose(new, command(2)).unwrap();

    cluster.converge().unwrap();
    assert_eq!(cluster.machine(old).numbers, [2]);
}

/// Replies with a map and a set, which is right. `ORDER` 1 also puts the map's order into the state, and 2 into a reply.
#[derive(Default, Serialize, Deserialize)]
struct Board<const ORDER: u8> {
    scores: HashMap<u8, u64>,
    queue: Option<VecDeque<u8>>,
}

impl<const ORDER: u8> App for Board<ORDER> {
    type Command = u8;
    type Reply = (HashMap<u8, u64>, HashSet<u8>, Vec<u8>);

    fn apply(&mut self, player: u8, _: Committed) -> Self::Reply {
        *self.scores.entry(player % 20).or_default() += 1;
        let players = || self.scores.keys().copied();

        self.queue = (ORDER == 1).then(|| players().collect());
        (self.scores.clone(), players().collect(), players().filter(|_| ORDER == 2).collect())
    }
}

#[test]
fn the_order_counts_in_lists_and_not_in_maps_or_sets() {
    fn check<const ORDER: u8>() -> Result<Coverage, Violation> {
        let new_command = |random| Typed::<Board<ORDER>>::encode(&(random as u8)).unwrap();
        testing::check(0..2, |_| Typed::<Board<ORDER>>::default(), new_command)
    }

    assert!(check::<0>().unwrap().commands > 20);
    assert_finds(check::<1>(), ViolationKind::NotDeterministic, "different states");
    assert_finds(check::<2>(), ViolationKind::NotDeterministic, "the replies");
}
