//! Hundreds of seeds of random requests, leadership transfers and faults. Each run is checked at its end:
//! - every request was answered exactly once, or its server crashed;
//! - acknowledged commands are in every list, at the index in their reply; those that certainly failed are in none;
//! - no command is applied twice;
//! - reads never go backwards, and reflect everything that was acknowledged before they started;
//! - once the faults end, the cluster serves again and all lists are equal.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_core::{Effect, NodeId};
use raft_node::{Answer, Leadership, NodeEvent};
use rand_core::Rng;
use rand_pcg::Pcg64Mcg;

use crate::cluster::{Cluster, Outcome, Request, Step, WithLists, n};
use crate::machine::length_in;
use crate::share::share;

/// A run: the cluster, its random choices, and what its clients know.
struct Run {
    cluster: Cluster,
    choices: Pcg64Mcg,
    /// The known length of the list when each read started.
    known_at: BTreeMap<Request, usize>,
    /// The length of the longest prefix that some client knows.
    known: usize,
}

impl Run {
    fn new(seed: u64) -> Self {
        // Some runs start before the cluster has formed.
        let mut cluster = Cluster::stopped(3, seed);
        // Most take snapshots, some after every few commands.
        cluster.config.snapshot_threshold_bytes = [u64::MAX, 50, 100, 200][usize::try_from(seed % 7 % 4).unwrap()];
        if !seed.is_multiple_of(4) {
            cluster.start_all();
            cluster.settle();
        }
        // Some begin with a server that is so far behind that it needs a snapshot.
        if seed % 16 == 1 {
            cluster.crash(cluster.follower());
            cluster.run_for(Duration::from_secs(1));
            for _ in 0..10 {
                let write = cluster.propose(cluster.leader());
                cluster.wait_for_answer(write);
            }
            cluster.start_all();
        }
        let choices = Pcg64Mcg::new(u128::from(seed) << 1 | 1);
        Self { cluster, choices, known_at: BTreeMap::new(), known: 0 }
    }

    fn below(&mut self, limit: u64) -> u64 {
        self.choices.next_u64() % limit
    }

    fn any_node(&mut self) -> NodeId {
        n(1 + self.below(3))
    }

    fn any_running(&mut self) -> Option<NodeId> {
        let id = self.any_node();
        (self.cluster.is_running(id) && !self.cluster.paused.contains(&id)).then_some(id)
    }

    /// One random step: mostly normal operation, sometimes a request, rarely a fault.
    fn step(&mut self) {
        match self.below(1_000) {
            0..600 => {
                let links = self.cluster.busy_links();
                if !links.is_empty() {
                    let place = usize::try_from(self.below(links.len() as u64)).unwrap();
                    self.cluster.deliver(links[place]);
                }
            }
            600..720 => {
                let id = self.any_node();
                if self.cluster.can(Step::DiskJobs(id)) {
                    self.cluster.run(Step::DiskJobs(id));
                }
                if self.cluster.can(Step::SnapshotJob(id)) && self.below(2) == 0 {
                    self.cluster.run(Step::SnapshotJob(id));
                }
            }
            720..800 => {
                let id = self.any_node();
                if self.cluster.can(Step::DiskReport(id)) {
                    self.cluster.run(Step::DiskReport(id));
                }
                if self.cluster.can(Step::SnapshotReport(id)) && self.below(2) == 0 {
                    self.cluster.run(Step::SnapshotReport(id));
                }
            }
            800..870 => {
                let until = self.cluster.now.after(Duration::from_millis(self.choices.next_u64() % 40));
                self.cluster.pass_time_to(until);
            }
            870..880 => self.cluster.run(Step::BrokenLink),
            880..940 => self.request(),
            _ => self.fault(),
        }
        self.process_answers();
    }

    fn request(&mut self) {
        let Some(id) = self.any_running() else { return };
        let kind = self.below(12);
        if kind < 4 {
            let read = self.cluster.read(id);
            self.known_at.insert(read, self.known);
        } else if kind == 4 {
            let node = self.any_node();
            let to = (self.below(2) == 0).then_some(node);
            self.cluster.transfer(id, to);
        } else {
            let timeout = Duration::from_millis(1 + self.below(2_000));
            for _ in 0..=self.below(3) {
                self.cluster.propose_unflushed(id, timeout);
            }
            self.cluster.flush(id);
        }
    }

    fn fault(&mut self) {
        let id = self.any_node();
        let other = self.any_node();
        match self.below(30) {
            0 => {
                let mut choices = Pcg64Mcg::new(u128::from(self.choices.next_u64()) | 1);
                let choose = |versions| usize::try_from(choices.next_u64() % (versions as u64 + 1)).unwrap();
                self.cluster.crash_keeping(id, choose);
            }
            1..4 => {
                if !self.cluster.is_running(id) {
                    self.cluster.start(id);
                }
            }
            4 => self.cluster.break_links(id, other),
            5 => drop(self.cluster.cut.insert((id, other))),
            6 => drop(self.cluster.full.insert((id, other))),
            7 => drop(self.cluster.paused.insert(id)),
            8 => drop(self.cluster.stalled.insert(id)),
            9 => {
                if self.cluster.is_running(id) {
                    let calls = self.below(10);
                    self.cluster.server(id).disk.fail_after(calls);
                }
            }
            10..14 => self.cluster.heal(),
            _ => {
                let links = self.cluster.busy_links();
                if let Some(&link) = links.first() {
                    self.cluster.lose(link);
                }
            }
        }
    }

    /// Processes new answers as the clients do.
    fn process_answers(&mut self) {
        for request in std::mem::take(&mut self.cluster.program.newly_answered) {
            let Outcome { answer, seen, .. } = &self.cluster.program.outcomes[&request];
            match answer {
                Answer::Applied(reply) => self.known = self.known.max(usize::try_from(length_in(reply)).unwrap()),
                Answer::ReadReady => {
                    let length = seen.as_ref().unwrap().len();
                    let known = self.known_at[&request];
                    assert!(length >= known, "read {request} saw {length} numbers, {known} were known when it began");
                    self.known = self.known.max(length);
                }
                Answer::Transferred(_) | Answer::Members(_) | Answer::State(_) | Answer::Failed(_) => {}
            }
        }
    }

    /// Ends all faults and checks that the cluster serves again.
    fn heal(&mut self) {
        self.cluster.heal();
        for id in self.cluster.ids() {
            self.cluster.server(id).disk.heal();
            if self.cluster.is_running(id) {
                continue;
            }
            self.cluster.start(id);
        }
        self.cluster.run_for(Duration::from_secs(10));
        self.cluster.settle();
        self.process_answers();
        for id in self.cluster.ids() {
            let write = self.cluster.propose(id);
            assert!(matches!(self.cluster.wait_for_answer(write), Answer::Applied(_)), "{id} serves again");
            let read = self.cluster.read(id);
            self.known_at.insert(read, self.known);
            assert_eq!(self.cluster.wait_for_answer(read), Answer::ReadReady);
            self.process_answers();
        }
        self.cluster.run_for(Duration::from_secs(1));
    }

    fn check(&self) {
        let cluster = &self.cluster;
        assert!(cluster.program.waiting.is_empty(), "never answered: {:?}", cluster.program.waiting);
        let list = &cluster.replica(n(1)).machine().numbers;
        for id in cluster.ids() {
            assert_eq!(cluster.replica(id).machine(), cluster.replica(n(1)).machine(), "{id}");
        }
        let once: BTreeSet<u64> = list.iter().copied().collect();
        assert_eq!(once.len(), list.len(), "a command was applied twice: {list:?}");
        let mut leaders = BTreeMap::new();
        for (request, Outcome { answer, seen, .. }) in &cluster.program.outcomes {
            match answer {
                Answer::Applied(reply) => {
                    let place = usize::try_from(length_in(reply)).unwrap();
                    assert_eq!(list.get(place - 1), Some(request), "acknowledged at {place}");
                }
                Answer::ReadReady => {
                    let seen = seen.as_ref().unwrap();
                    assert_eq!(seen[..], list[..seen.len()], "read {request} returned a state that never existed");
                }
                Answer::Transferred(Leadership { leader, term }) => {
                    assert_eq!(leaders.entry(*term).or_insert(*leader), leader, "one leader of {term}");
                }
                Answer::Members(_) | Answer::State(_) => {}
                Answer::Failed(failure) => {
                    assert!(failure.maybe_applied() || !once.contains(request), "{request} failed: {failure:?}");
                }
            }
        }
    }
}

/// The results of a run.
#[derive(Debug, Default, PartialEq, Eq)]
struct RunResult {
    acknowledged: usize,
    snapshots_taken: usize,
    snapshots_installed: usize,
}

/// Runs one seed, and checks the run.
fn play(seed: u64) -> Run {
    let mut run = Run::new(seed);
    for _ in 0..1_800 {
        run.step();
    }
    run.heal();
    run.check();
    run
}

/// Returns all messages of a run, to compare it with another.
fn trace_of(run: &Run) -> Vec<String> {
    run.cluster.program.sent.iter().map(|(from, to, message)| format!("{from} → {to} {message}")).collect()
}

/// Counts what happened in a run.
fn result_of(run: &Run) -> RunResult {
    let acknowledged =
        run.cluster.program.outcomes.values().filter(|outcome| !matches!(outcome.answer, Answer::Failed(_)));
    let events = || run.cluster.servers.values().flat_map(|server| &server.events);
    let is_taken = |event: &&NodeEvent| matches!(event, NodeEvent::SnapshotTaken { .. });
    let is_installed =
        |event: &&NodeEvent| matches!(event, NodeEvent::Protocol { effect: Effect::SnapshotInstalled { .. }, .. });
    // All states are equal, whatever was lost and whichever server crashed.
    let suspects = |event: &&NodeEvent| event.to_string().contains("ALARM");
    assert_eq!(events().find(suspects), None);
    RunResult {
        acknowledged: acknowledged.count(),
        snapshots_taken: events().filter(is_taken).count(),
        snapshots_installed: events().filter(is_installed).count(),
    }
}

#[test]
fn acknowledged_commands_survive_random_faults() {
    const THREADS: usize = 4;
    const ALL_SEEDS: u32 = 400;
    let seeds = share(ALL_SEEDS) as usize;
    let run_seed = |seed: usize| {
        std::panic::catch_unwind(|| result_of(&play(seed as u64))).unwrap_or_else(|cause| {
            eprintln!("seed {seed} failed");
            std::panic::resume_unwind(cause)
        })
    };
    // This is the crate's longest test by far, so it shares its seeds among threads.
    let results: Vec<RunResult> = std::thread::scope(|scope| {
        let share = |first| scope.spawn(move || (first..seeds).step_by(THREADS).map(run_seed).collect::<Vec<_>>());
        let threads: Vec<_> = (0..THREADS).map(share).collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    let mut total = RunResult::default();
    for result in results {
        total.acknowledged += result.acknowledged;
        total.snapshots_taken += result.snapshots_taken;
        total.snapshots_installed += result.snapshots_installed;
    }
    assert!(total.acknowledged > seeds * 10, "the runs do something: {total:?}");
    // A few seeds need not reach the average of all.
    let least_installed = if seeds == ALL_SEEDS as usize { seeds / 10 } else { 0 };
    assert!(total.snapshots_taken > seeds && total.snapshots_installed > least_installed, "{total:?}");
}

#[test]
fn same_seed_repeats_the_run() {
    let [once, again, other] = [11, 11, 12].map(play);
    assert_eq!((result_of(&once), trace_of(&once)), (result_of(&again), trace_of(&again)));
    assert_ne!(trace_of(&once), trace_of(&other));
}
