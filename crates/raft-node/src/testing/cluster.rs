//! A simulated cluster whose faults a test chooses.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use raft_core::NodeId;
use raft_replica::guards::Guard;
use raft_replica::machine::StateMachine;
use raft_replica::messages::answer::{Answer, Failure};
use raft_replica::replica::Request;
use raft_view::Fault;
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;

use super::host::Host;
use super::observer::{Observer, Proposal, departure};
use super::oracle::NewMachine;
use super::rig::Rig;
use super::violation::{Finding, Violation, ViolationKind};

/// The timeout of a proposal.
pub(super) const TIMEOUT: Duration = Duration::from_secs(5);
/// The seed chooses one of these each. They are small, so that a few commands lead to snapshots, and a node that was away needs one.
const SNAPSHOT_THRESHOLDS: [u64; 3] = [1_500, 4_000, 12_000];
const LOG_TAILS: [usize; 3] = [0, 100, 1_000];
const SNAPSHOT_CHUNK_BYTES: usize = 1_024;
const STATE_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// A simulated cluster. Time passes only in the calls that say so. All that the [module](super) lists is checked meanwhile, and
/// [`Cluster::converge`] returns the result.
///
/// ```
/// # use raft_node::{App, Committed, Typed, testing::Cluster};
/// # #[derive(Default, serde::Serialize, serde::Deserialize)]
/// # struct Sum(u64);
/// # impl App for Sum {
/// #     type Command = u8;
/// #     type Reply = ();
/// #     fn apply(&mut self, number: u8, _: Committed) {
/// #         self.0 += u64::from(number);
/// #     }
/// # }
/// let mut cluster = Cluster::new(1, 3, |_| Typed::new(Sum::default()));
/// let old_leader = cluster.wait_for_leader().unwrap();
/// cluster.crash(old_leader);
/// let leader = cluster.wait_for_leader().unwrap();
/// cluster.propose(leader, Typed::<Sum>::encode(&5)?)?;
///
/// cluster.converge()?;
/// assert_eq!(cluster.machine(old_leader).app().0, 5);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub struct Cluster<M: StateMachine> {
    pub(super) rig: Rig<Observer<M>>,
    /// The node whose machine was emptied, if any.
    pub(super) emptied: Option<NodeId>,
    random: Pcg64Mcg,
    seed: u64,
}

impl<M: StateMachine> Cluster<M> {
    /// Starts a cluster of `nodes` voters, with IDs from 1, and runs until it has a leader. `new_machine` is called at each start of a
    /// node, and for the copies that the nodes are compared with.
    ///
    /// # Panics
    /// If `nodes` is 0, or more than a cluster can have.
    pub fn new(seed: u64, nodes: u64, new_machine: impl Fn(&Host) -> M + 'static) -> Self {
        let mut cluster = Self::stopped(seed, nodes, Rc::new(new_machine));
        cluster.restart_all();
        cluster.wait_for_leader();
        cluster
    }

    pub(super) fn stopped(seed: u64, nodes: u64, new_machine: NewMachine<M>) -> Self {
        assert!(
            (1..=raft_core::MAX_VOTERS as u64).contains(&nodes),
            "a cluster has 1 to {} voters",
            raft_core::MAX_VOTERS
        );
        let rig = Rig::of(Observer::new(new_machine, seed), nodes, seed);
        let mut cluster = Self { rig, emptied: None, random: Pcg64Mcg::seed_from_u64(seed), seed };
        cluster.rig.config.snapshot_threshold_bytes = cluster.choose(&SNAPSHOT_THRESHOLDS).unwrap_or_default();
        cluster.rig.config.log_tail_bytes = cluster.choose(&LOG_TAILS).unwrap_or_default();
        cluster.rig.config.snapshot_chunk_bytes = SNAPSHOT_CHUNK_BYTES;
        cluster.rig.config.state_check_interval = STATE_CHECK_INTERVAL;
        cluster
    }

    /// The IDs of all nodes.
    pub fn nodes(&self) -> Vec<NodeId> {
        self.rig.ids()
    }

    /// The machine of a node, as far as it has applied.
    ///
    /// # Panics
    /// If the node has crashed.
    pub fn machine(&self, node: NodeId) -> &M {
        self.rig.replica(node).machine()
    }

    /// Runs until a majority follows a leader that it can reach, and returns that. `None` if there is none within a minute.
    pub fn wait_for_leader(&mut self) -> Option<NodeId> {
        self.rig.run_until(|rig| leader_of_majority(rig).is_some());
        leader_of_majority(&self.rig)
    }

    /// Proposes a command at a node, and runs until it is answered.
    ///
    /// # Errors
    /// As [`Handle::propose`](crate::Handle::propose) with a timeout of five seconds, but it does not wait for an election.
    pub fn propose(&mut self, node: NodeId, command: Bytes) -> Result<Bytes, Failure> {
        if !self.rig.is_running(node) {
            return Err(Failure::Stopping);
        }
        let number = self.rig.program.proposals.len();
        let answer = |rig: &Rig<Observer<M>>| rig.program.proposals.get(number).and_then(|it| it.answer.clone());
        self.submit(node, command);
        self.rig.run_until(|rig| answer(rig).is_some() || !rig.is_running(node));
        match answer(&self.rig) {
            Some(Answer::Applied(reply)) => Ok(reply),
            Some(Answer::Failed(failure)) => Err(failure),
            Some(_) | None => Err(Failure::LeaderChanged),
        }
    }

    /// Proposes a command at a node without waiting, so that a fault can meet it. Does nothing at a node that has crashed.
    pub fn submit(&mut self, node: NodeId, command: Bytes) {
        self.submit_within(node, command, TIMEOUT);
    }

    pub(super) fn submit_within(&mut self, node: NodeId, command: Bytes, timeout: Duration) {
        if !self.rig.awake().any(|awake| awake == node) {
            return;
        }

        let began = self.rig.now;
        let observer = &mut self.rig.program;
        let number = observer.proposals.len() as u64;
        observer.alarms.note_submitted(&command);
        observer.proposals.push(Proposal { command: command.clone(), began, timeout, answer: None });

        self.rig.request(node, number, Request::Propose(command), began.after(timeout));
    }

    /// Cuts the power of a node. The seed decides which of its unsynced writes survive.
    pub fn crash(&mut self, node: NodeId) {
        self.rig.program.alarms.note_slowdown();

        let random = &mut self.random;
        // Mixtures alone would hardly ever keep or lose everything.
        let share_kept = random.next_u32() % 3;
        self.rig.crash_keeping(node, |versions| match share_kept {
            0 => 0,
            1 => random.next_u32() as usize % (versions + 1),
            _ => versions,
        });
    }

    /// Starts a node that has crashed.
    pub fn restart(&mut self, node: NodeId) {
        if self.rig.is_running(node) {
            return;
        }

        if let Err(error) = self.rig.try_start(node) {
            self.report(ViolationKind::Failure.finding(format!("{node} does not start: {error}")));
        }
        for other in self.nodes() {
            self.connect(node, other);
            self.connect(other, node);
        }
    }

    /// Lets one node dial another, which must accept it.
    pub(super) fn connect(&mut self, from: NodeId, to: NodeId) {
        if let Err(refusal) = self.rig.shake_hands(from, to) {
            self.rig.program.verify(|observer| observer.alarms.judge(from, Guard::of_rejection(&refusal), &refusal));
        }
    }

    /// Cuts all links of a node.
    pub fn isolate(&mut self, node: NodeId) {
        self.rig.program.alarms.note_slowdown();

        for other in self.nodes().into_iter().filter(|other| *other != node) {
            self.rig.program.recording.push_fault(self.rig.now, node, Fault::Cut, Some(other));
            self.rig.program.recording.push_fault(self.rig.now, other, Fault::Cut, Some(node));
        }
        self.rig.isolate(node);
    }

    /// Restores all links.
    pub fn heal(&mut self) {
        for (from, to) in &self.rig.cut {
            self.rig.program.recording.push_fault(self.rig.now, *from, Fault::Heal, Some(*to));
        }
        self.rig.heal();
    }

    /// Runs for `duration` of the simulated clock.
    pub fn run_for(&mut self, duration: Duration) {
        self.rig.run_for(duration);
    }

    /// Does one thing, such as to deliver a message, sync a log or apply a batch. If nothing is to be done, runs to the next timer.
    pub fn step(&mut self) {
        if !self.rig.step() {
            self.rig.pass_time_to(self.rig.now.after(TIMEOUT));
        }
    }

    /// Restores all links, restarts all nodes, and runs until they have applied everything.
    ///
    /// # Errors
    /// The first violation since the cluster was created.
    pub fn converge(&mut self) -> Result<(), Violation> {
        if self.rig.program.finding.is_none() {
            self.recover();
        }
        for id in self.rig.awake().collect::<Vec<_>>() {
            self.check_state(id);
        }
        self.rig.program.verify(Observer::check_replies);
        self.violation().map_or(Ok(()), Err)
    }

    fn recover(&mut self) {
        self.heal();
        for site in self.rig.servers.values() {
            site.disk.heal();
            site.host.disk.heal();
        }
        // A failure that has struck ends its node at the next write.
        self.rig.drain();
        self.restart_all();
        if !self.rig.run_until(|rig| rig.program.finding.is_some() || has_converged(rig)) {
            let describe = |id| match self.rig.replica(id).trouble() {
                Some(trouble) => format!("{id} reports that {trouble}"),
                None => format!("{id} has applied {}", self.rig.replica(id).applied_index()),
            };
            let states: Vec<String> = self.rig.awake().map(describe).collect();
            let what = format!("the nodes do not converge within a minute without faults: {}", states.join(", "));
            self.report(ViolationKind::Failure.finding(what));
        }
    }

    fn check_state(&mut self, id: NodeId) {
        let Some(running) = self.rig.servers.get_mut(&id).and_then(|site| site.running.as_mut()) else { return };
        let server = &mut running.server;
        let index = server.replica().applied_index();
        let finding = || departure(format!("the state of {id} at index {index} does not follow from the log"));
        self.rig.program.verify(|observer| observer.oracle.check_state(server.machine_mut(), index, finding));
    }

    pub(super) fn restart_all(&mut self) {
        self.nodes().into_iter().for_each(|node| self.restart(node));
    }

    pub(super) fn report(&mut self, finding: Finding) {
        self.rig.program.verify(|_| Err(finding));
    }

    pub(super) fn violation(&self) -> Option<Violation> {
        let Finding { kind, what } = self.rig.program.finding.clone()?;
        Some(Violation { seed: self.seed, kind, recording: self.rig.program.recording.save(self.seed).ok(), what })
    }

    pub(super) fn draw(&mut self) -> u64 {
        self.random.next_u64()
    }

    pub(super) fn choose<T: Copy>(&mut self, choices: &[T]) -> Option<T> {
        choices.get((self.random.next_u32() as usize).checked_rem(choices.len())?).copied()
    }
}

impl<M: StateMachine> std::fmt::Debug for Cluster<M> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Cluster").field("seed", &self.seed).field("now", &self.rig.now).finish_non_exhaustive()
    }
}

fn leader_of_majority<M: StateMachine>(rig: &Rig<Observer<M>>) -> Option<NodeId> {
    let follows = |id, leader| rig.replica(id).leader() == Some(leader) && !rig.cut.contains(&(id, leader));
    let has_majority = |leader| 2 * rig.awake().filter(|id| follows(*id, leader)).count() > rig.servers.len();
    rig.awake().find(|leader| follows(*leader, *leader) && has_majority(*leader))
}

/// Whether all nodes have applied the whole log of their leader, and report no trouble.
fn has_converged<M: StateMachine>(rig: &Rig<Observer<M>>) -> bool {
    let end = rig.agreed_leader().and_then(|leader| rig.replica(leader).raft()).map(|raft| raft.log().last_index());
    let has_all = |id| {
        let replica = rig.replica(id);
        Some(replica.applied_index()) == end && replica.trouble().is_none()
    };
    rig.ids().into_iter().all(|id| rig.is_running(id) && has_all(id))
}
