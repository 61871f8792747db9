//! Watches the nodes of a test cluster: passes what they commit to the oracle, and checks what they do against it.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{Effect, Entry, Instant, LogIndex, LogPosition, NodeId};
use raft_replica::error::NodeError;
use raft_replica::guards::Guard;
use raft_replica::machine::StateMachine;
use raft_replica::machine::kind::durable_of;
use raft_replica::messages::answer::Answer;
use raft_replica::observe::event::NodeEvent;
use raft_replica::replica::Settings;
use raft_replica::replica::work::Work;

use super::alarms::Alarms;
use super::host::Host;
use super::offline_machine::fingerprint_of_reply;
use super::oracle::{NewMachine, Oracle, shown};
use super::recording::Recording;
use super::rig::{Probe, Program, ReplicaOf, ServerOf};
use super::violation::{Finding, ViolationKind};
use crate::machine::typed::format::without_writer;

pub(super) struct Observer<M> {
    new_machine: NewMachine<M>,
    pub(super) oracle: Oracle<M>,
    pub(super) recording: Recording,
    /// The entries that may be committed next. A restarted leader may commit some that it has only on disk.
    uncommitted: BTreeMap<LogPosition, Entry>,
    /// The proposals by number, each with its answer.
    pub(super) proposals: Vec<Proposal>,
    pub(super) alarms: Alarms,
    /// Only if the test does not look at a machine between two steps.
    pub(super) lends_apps: bool,
    pub(super) snapshots_installed: u64,
    pub(super) crashes: u64,
    /// The first violation. Nothing is checked after it.
    pub(super) finding: Option<Finding>,
}

pub(super) struct Proposal {
    pub(super) command: Bytes,
    pub(super) began: Instant,
    pub(super) timeout: Duration,
    pub(super) answer: Option<Answer>,
}

impl<M: StateMachine> Observer<M> {
    pub(super) fn new(new_machine: NewMachine<M>, seed: u64) -> Self {
        Self {
            oracle: Oracle::new(new_machine.clone(), seed),
            new_machine,
            recording: Recording::default(),
            uncommitted: BTreeMap::new(),
            proposals: Vec::new(),
            alarms: Alarms::default(),
            lends_apps: false,
            snapshots_installed: 0,
            crashes: 0,
            finding: None,
        }
    }

    /// Runs a check, unless an earlier one has failed.
    pub(super) fn verify(&mut self, check: impl FnOnce(&mut Self) -> Result<(), Finding>) {
        if self.finding.is_none()
            && let Err(finding) = check(self)
        {
            self.recording.note_violation(&finding.what);
            self.finding = Some(finding);
        }
    }

    /// Checks that each acknowledged command is in the log, with the reply that its proposer got.
    pub(super) fn check_replies(&mut self) -> Result<(), Finding> {
        let mut machine = self.oracle.fresh();
        let mut meaning = |reply: &Bytes| fingerprint_of_reply(&mut machine, reply);

        let mut unclaimed: BTreeMap<(&[u8], u128), usize> = BTreeMap::new();
        for (command, reply) in self.oracle.commands() {
            *unclaimed.entry((without_writer(command), meaning(reply))).or_default() += 1;
        }

        let wrong = self.proposals.iter().find_map(|Proposal { command, answer, .. }| {
            let Some(Answer::Applied(reply)) = answer else { return None };
            let count = unclaimed.get_mut(&(without_writer(command), meaning(reply))).filter(|count| **count > 0);
            let is_in_log = count.map(|count| *count -= 1).is_some();
            (!is_in_log).then(|| format!("the command {} got the reply {}", shown(command), shown(reply)))
        });
        wrong.map_or(Ok(()), |wrong| Err(self.depart(format!("{wrong}, which does not follow from the log"))))
    }

    /// Explains that a node has come to another result than the oracle's machines.
    pub(super) fn depart(&mut self, what: String) -> Finding {
        self.oracle.blame(departure(what))
    }

    fn follow_commits(&mut self, replica: &ReplicaOf<Self>) -> Result<(), Finding> {
        let (Some(raft), Some(cluster)) = (replica.raft(), replica.cluster()) else { return Ok(()) };
        let log = raft.log();
        let first_unknown = self.oracle.last_index().max(log.last_evicted()).max(log.base().index).next();
        for entry in log.range(first_unknown, log.last_index()) {
            self.uncommitted.entry(entry.position).or_insert_with(|| entry.clone());
        }
        while self.oracle.last_index() < raft.commit_index() {
            let position = log.position(self.oracle.last_index().next());
            let entry = position.and_then(|position| self.uncommitted.remove(&position));
            self.oracle.append(cluster, entry.expect("its leader has had it in memory"))?;
        }
        Ok(())
    }

    fn check_event(&mut self, id: NodeId, event: &NodeEvent) -> Result<(), Finding> {
        if let NodeEvent::Protocol { effect: Effect::SnapshotInstalled { .. }, .. } = event {
            self.snapshots_installed += 1;
        }

        let Some(guard) = Guard::of_event(event) else { return Ok(()) };
        let Err(false_alarm) = self.alarms.judge(id, guard, event) else { return Ok(()) };

        // A test brings no faulty machine on purpose, so these two have found a fault of the user's.
        if let NodeEvent::StateLost { found, .. } = event {
            return Err(ViolationKind::Durability.finding(format!(
                "after a crash, the machine of {id} has the entries up to index {found}, where its log does not continue; it must \
                 keep its files on its host, and `sync` must make them survive"
            )));
        }
        if let NodeEvent::Quarantined { index }
        | NodeEvent::Diverged { index, .. }
        | NodeEvent::StatesDiffer { index, .. }
        | NodeEvent::Unsound { last: LogPosition { index, .. }, .. } = event
        {
            return Err(self.depart(format!("{id} finds that the nodes have different states at index {index}")));
        }
        Err(false_alarm)
    }

    fn note_answer(&mut self, now: Instant, id: NodeId, number: u64, answer: Answer) {
        let proposal = usize::try_from(number).ok().and_then(|number| self.proposals.get_mut(number));
        let proposal = proposal.expect("each request is a proposal");

        let mut verdict = Ok(());
        if let Answer::Failed(failure) = answer {
            verdict = self.alarms.judge_failure(id, failure, now.since(proposal.began), proposal.timeout);
        }
        self.alarms.note_answered(&proposal.command);
        proposal.answer = Some(answer);

        self.verify(|_| verdict);
    }

    /// Checks that a durable machine has the state that its mark names.
    fn check_resumed(&mut self, server: &mut ServerOf<Self>) -> Result<(), Finding> {
        let replica = server.replica();
        let Some(durable) = durable_of(replica.machine()) else { return Ok(()) };
        let mark = durable.with(|machine| machine.stored_mark());
        let mark = mark.map_err(|error| ViolationKind::Failure.finding(format!("`mark` has failed: {error}")))?;
        let (id, index) = (replica.id(), mark.map_or(LogIndex(0), |mark| mark.last.index));
        self.oracle.check_state(server.machine_mut(), index, || {
            ViolationKind::Durability.finding(format!(
                "after a crash, the machine of {id} has the mark of index {index}, but not that state; state and mark must change \
                 in one transaction"
            ))
        })
    }
}

/// For a difference that the oracle's own machines have not shown.
pub(super) fn departure(what: String) -> Finding {
    ViolationKind::NotDeterministic
        .finding(format!("{what}. Look for results that depend on a restart, or on something outside the machine"))
}

impl<M: StateMachine> Program for Observer<M> {
    type Machine = M;
    type Service = Probe;

    fn launch(&mut self, _: NodeId, host: &Host) -> (M, Probe) {
        ((self.new_machine)(host), Probe::default())
    }

    fn configure(&mut self, settings: &mut Settings) {
        settings.lends_apps = self.lends_apps;
    }

    fn handle_start(&mut self, now: Instant, server: &mut ServerOf<Self>) {
        self.recording.follow(now, server);
        self.verify(|observer| observer.check_resumed(server));

        let disk = server.handshakes().lock().disk();
        self.alarms.note_version(server.replica().supported_feature_levels().supported);
        self.verify(|observer| observer.alarms.judge_start(server.replica().id(), disk));
    }

    fn handle_work(&mut self, now: Instant, server: &mut ServerOf<Self>, work: &Work<M>) {
        if self.finding.is_none() {
            self.recording.follow(now, server);
        }
        self.verify(|observer| observer.follow_commits(server.replica()));
        for event in &work.events {
            self.verify(|observer| observer.check_event(server.replica().id(), event));
        }
        for (number, answer) in server.with_service(|probe, _| std::mem::take(&mut probe.answers)) {
            self.note_answer(now, server.replica().id(), number, answer);
        }
    }

    fn handle_crash(&mut self, now: Instant, id: NodeId) {
        self.crashes += 1;
        self.recording.note_crash(now, id);
    }

    fn handle_failure(&mut self, id: NodeId, error: NodeError) {
        self.verify(|_| Err(ViolationKind::Failure.finding(format!("{id} has stopped: {error}"))));
    }
}
