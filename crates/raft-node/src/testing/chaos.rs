//! Runs with random commands, faults and orders of events.

use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use raft_core::NodeId;
use raft_replica::guards::Circumstance;
use raft_replica::machine::StateMachine;
use raft_replica::machine::panics::caught;
use raft_replica::messages::answer::Failure;
use raft_replica::server::event::Event;

use super::cluster::{Cluster, TIMEOUT};
use super::host::Host;
use super::oracle::NewMachine;
use super::rig::Step;
use super::violation::{Violation, ViolationKind};

/// A run has so many periods, each with its own faults.
const PERIODS: usize = 12;
/// The most steps in a period, and the fewest.
const PERIOD_STEPS: Range<u64> = 100..500;
/// The most writes that a disk does after its power failure is planned.
const MAX_WRITES_BEFORE_FAILURE: u64 = 12;
/// Enough for an election.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// What the runs of [`check`] have exercised.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Coverage {
    /// The commands that were committed.
    pub commands: u64,
    /// The power failures.
    pub crashes: u64,
    /// The snapshots that followers got from a leader.
    pub snapshots_installed: u64,
}

/// Runs a machine on three or five nodes, once for each seed, under power failures, partitions, lost messages, stalled disks,
/// pauses and restarts.
///
/// `new_machine` is called at each start of a node. `new_command` makes a command from a random number. Let the commands meet
/// each other: ten keys find more than a million.
///
/// # Errors
/// The first violation of what the [module](super) lists. Its seed repeats it, unless the machine itself is left to chance.
pub fn check<M: StateMachine>(
    seeds: Range<u64>,
    new_machine: impl Fn(&Host) -> M + 'static,
    mut new_command: impl FnMut(u64) -> Bytes,
) -> Result<Coverage, Violation> {
    let new_machine: NewMachine<M> = Rc::new(new_machine);
    let mut coverage = Coverage::default();
    for seed in seeds {
        let nodes = if seed % 4 == 3 { 5 } else { 3 };
        let mut cluster = Cluster::stopped(seed, nodes, Rc::clone(&new_machine));
        cluster.rig.program.lends_apps = true;

        match caught(|| cluster.play(&mut new_command)) {
            Ok(result) => result?,
            Err(panic) => {
                cluster.report(ViolationKind::Failure.finding(format!("a panic: {panic}")));
                cluster.violation().map_or(Ok(()), Err)?;
            }
        }
        let observer = &cluster.rig.program;
        coverage.commands += observer.oracle.commands().count() as u64;
        coverage.crashes += observer.crashes;
        coverage.snapshots_installed += observer.snapshots_installed;
    }
    Ok(coverage)
}

impl<M: StateMachine> Cluster<M> {
    fn play(&mut self, new_command: &mut impl FnMut(u64) -> Bytes) -> Result<(), Violation> {
        self.restart_all();
        for _ in 0..PERIODS {
            if self.rig.program.finding.is_some() {
                break;
            }
            self.wait_for_leader();
            // The first fault stays for a while, so that a node falls behind. The second meets the cluster in that state.
            for _ in 0..2 {
                for _ in 0..PERIOD_STEPS.start + self.draw() % (PERIOD_STEPS.end - PERIOD_STEPS.start) {
                    self.take_random_step(new_command);
                }
                self.begin_fault();
            }
            self.heal();
            self.restart_all();

            if self.draw().is_multiple_of(PERIODS as u64) {
                self.restart_in_any_order(new_command);
            }
        }
        self.converge()?;

        self.check_service(new_command);
        self.converge()
    }

    /// Checks that each node, which has just reported no trouble, serves a command.
    fn check_service(&mut self, new_command: &mut impl FnMut(u64) -> Bytes) {
        for node in self.nodes() {
            let command = new_command(self.draw());

            // An election may have been in progress when the faults ended.
            let answer = self.propose(node, command.clone()).or_else(|_| {
                self.run_for(RETRY_PAUSE);
                self.propose(node, command)
            });

            if let Some(failure) = answer.err().filter(|failure| *failure != Failure::TooLarge) {
                let what = format!("{node} reports no trouble after the faults, but its commands fail: {failure}");
                self.report(ViolationKind::Failure.finding(what));
            }
        }
    }

    fn take_random_step(&mut self, new_command: &mut impl FnMut(u64) -> Bytes) {
        let steps: Vec<Step> = self.rig.steps().collect();
        match (self.draw() % 100, self.choose(&steps)) {
            (0..4, _) => {
                let node = self.any_node();
                let random = self.draw();
                let is_hurried = self.draw().is_multiple_of(8);
                let timeout = if is_hurried { Duration::from_millis(1 + self.draw() % 200) } else { TIMEOUT };
                self.submit_within(node, new_command(random), timeout);
            }
            (8, _) => {
                let node = self.any_node();
                self.rig.tend_disk(node);

                let peer = self.any_node();
                self.connect(node, peer);
            }
            (4, Some(Step::Deliver(link))) => self.rig.lose(link),
            (5..8, _) | (_, None) => {
                // Messages and disks wait meanwhile.
                self.rig.program.alarms.note_slowdown();

                let pause = Duration::from_millis(self.draw() % 20);
                self.rig.pass_time_to(self.rig.now.after(pause));
            }
            (_, Some(step)) => self.rig.run(step),
        }
    }

    fn begin_fault(&mut self) {
        let node = self.any_node();
        let writes = self.draw() % MAX_WRITES_BEFORE_FAILURE;
        match self.draw() % 11 {
            0..3 => self.crash(node),
            3 => {
                self.nodes().into_iter().for_each(|node| self.crash(node));
                self.restart_all();
            }
            4 | 5 => self.isolate(node),
            6 => _ = self.rig.stalled.insert(node),
            // These cut the power in the middle of a step.
            7 if self.rig.is_running(node) => self.rig.server(node).disk.fail_after(writes),
            8 if self.rig.is_running(node) => self.rig.server(node).host.disk.fail_after(writes),
            9 => _ = self.rig.paused.insert(node),
            _ => self.empty_machine(node),
        }
    }

    /// Shuts all nodes down gracefully, and starts them in another order, while clients go on.
    fn restart_in_any_order(&mut self, new_command: &mut impl FnMut(u64) -> Bytes) {
        for node in self.shuffled_nodes() {
            if self.rig.is_running(node) {
                self.rig.handle(node, Event::Stop);
                self.rig.step_until(|rig| !rig.is_running(node) || rig.running(node).has_exited);
                self.rig.crash_keeping(node, |versions| versions);
            }
        }

        for node in self.shuffled_nodes() {
            self.restart(node);

            for _ in 0..self.draw() % PERIOD_STEPS.start {
                self.take_random_step(new_command);
            }
        }
    }

    fn shuffled_nodes(&mut self) -> Vec<NodeId> {
        let mut nodes = self.nodes();
        nodes.sort_by_cached_key(|_| self.draw());
        nodes
    }

    /// Restarts a node without the files of its machine. That is always the same node, since one must keep the state.
    fn empty_machine(&mut self, any: NodeId) {
        let node = *self.emptied.get_or_insert(any);
        self.rig.program.alarms.note(node, Circumstance::LostMachine);
        self.crash(node);
        self.rig.server(node).host = self.rig.new_host(node);
        self.restart(node);
    }

    fn any_node(&mut self) -> NodeId {
        self.choose(&self.nodes()).expect("a cluster has a node")
    }
}
