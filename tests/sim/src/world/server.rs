//! An iteration of a server's event loop: it takes what has arrived, and its work is done.

use std::ops::ControlFlow;
use std::time::Duration;

use bytes::Bytes;
use kv_service::KvMachine;
use raft_core::{Effect, Instant};
use raft_net::Frame;
use raft_node::{ConnectionId, Failure, NodeError, NodeEvent};
use raft_replica::disk::jobs::SnapshotDone;
use raft_replica::guards::Guard;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerIdentity;
use raft_replica::replica::work::{Next, Work};
use raft_replica::replica::{Completion, PeerEvent, Request};
use raft_replica::server::event::ClientEvent;
use raft_replica::server::waiter::Waiter;
use tokio::sync::oneshot;

use super::{Event, World};
use crate::checkers::stalled_leader::Surroundings;
use crate::checkers::state_hash::HashDue;
use crate::checkers::{Step, false_alarms, read_index};
use crate::coverage::Count;
use crate::node::{Ambush, DiskState, KvEvent, Process, ProcessEvent};
use crate::time::{MILLIS, Time};

/// How long a slice takes once the faults have ended, when servers have a deadline to catch up.
const FAST_SLICE: Time = MILLIS / 20;
/// How long a gateway for Redis clients waits for its server, as in `raftd`.
const GATEWAY_TIMEOUT: Duration = Duration::from_secs(2);

impl World {
    pub(crate) fn arrive(&mut self, node: usize, process: u64, what: ProcessEvent) {
        if matches!(what, ProcessEvent::Peer { .. }) && self.is_deaf(node) {
            return self.miss(node, process, what);
        }
        let step = self.scenario.settings.step;
        let now = self.now;
        let machine = self.node_mut(node);
        let holds_clock = machine.process.as_ref().is_some_and(|process| process.held_clock.is_some());
        let is_awaited = match &what {
            ProcessEvent::Peer { .. } => !holds_clock,
            ProcessEvent::Request { .. } => holds_clock,
            _ => false,
        };
        if machine.ambush == Ambush::Sprung && is_awaited {
            machine.ambush = Ambush::None;
            machine.paused_until = now;
        }
        let is_awake = machine.paused_until <= now;
        let Some(process) = machine.process_mut(process) else { return };
        let is_restored = matches!(&what, ProcessEvent::Server(event) if restored_machine(event).is_some());
        process.inbox.push_back(what);
        if is_restored {
            process.inbox.extend(process.late_comparisons.drain(..));
        }
        if is_awake && !process.will_step {
            process.will_step = true;
            let number = process.number;
            self.schedule(now + step, Event::Step { node, process: number });
        }
    }

    pub(super) fn wake(&mut self, node: usize, process: u64) {
        let now = self.now;
        let machine = self.node_mut(node);
        let is_awake = machine.paused_until <= now;
        let Some(running) = machine.process_mut(process) else { return };
        if running.wakeup == Some(now) {
            running.wakeup = None;
            if is_awake {
                self.step(node, process);
            }
        }
    }

    /// A write was acknowledged: a paused leader that was replaced does not know of it.
    pub(crate) fn note_acknowledged(&mut self) {
        let leader = self.leader();
        for (_, machine) in self.nodes.iter_mut().enumerate().filter(|(index, _)| leader != Some(*index)) {
            if machine.ambush == Ambush::Set {
                machine.ambush = Ambush::Sprung;
            }
        }
    }

    pub(super) fn resume(&mut self, node: usize) {
        let now = self.now;
        let machine = self.node_mut(node);
        if machine.paused_until > now {
            return;
        }
        if let Some(process) = &mut machine.process {
            process.will_step = true;
            let number = process.number;
            self.schedule(now, Event::Step { node, process: number });
        }
    }

    /// One iteration.
    pub(super) fn step(&mut self, node: usize, number: u64) {
        let now = self.now;
        let machine = self.node_mut(node);
        if machine.process(number).is_none() {
            return;
        }
        let Some(mut process) = machine.process.take() else { return };
        process.will_step = false;
        let started = process.started;
        let clock = machine.clock(started, now);
        if machine.paused_until > now {
            machine.process = Some(process);
            return;
        }

        if let Some(lasts) = machine.pause_after_clock.take() {
            machine.paused_until = now + lasts;
            process.held_clock = Some(clock);
            machine.process = Some(process);
            self.coverage.count(Count::PauseAfterClock);
            self.checkers.held_clocks.note(now..now + lasts);
            self.schedule(now + lasts, Event::Resume { node });
            return;
        }

        let read = process.held_clock.take().unwrap_or(clock);
        let before = *process.server.replica().counters();
        self.deliver_events(node, &mut process, read, clock);
        self.coverage.add(Count::LeaseRead, process.server.replica().counters().lease_reads - before.lease_reads);

        if self.drain(node, &mut process, clock).is_break() {
            return self.finish_shutdown(node, process);
        }

        let applied = process.server.replica().counters().commands_applied - before.commands_applied;
        let busy = applied * self.node(node).command_time;
        if busy > 0 {
            self.node_mut(node).paused_until = now + busy;
            self.schedule(now + busy, Event::Resume { node });
        }

        self.schedule_wakeup(node, &mut process);
        self.node_mut(node).process = Some(process);
        self.interrupt_command(node);
    }

    /// The first iteration of a process: nothing has arrived, but time has passed.
    pub(crate) fn first_step(&mut self, node: usize, process: &mut Process, clock: Instant) {
        self.record_process(node, process);
        self.deliver_events(node, process, clock, clock);

        let flow = self.drain(node, process, clock);
        assert!(flow.is_continue(), "a server stops only on request");
        self.schedule_wakeup(node, process);
    }

    // --- events --------------------------------------------------------------------------------------------------

    /// `now` is the time that the server uses for what has arrived. It may have read its clock before a pause.
    fn deliver_events(&mut self, node: usize, process: &mut Process, now: Instant, clock: Instant) {
        while let Some(arrived) = process.inbox.pop_front() {
            match arrived {
                ProcessEvent::Server(event) => self.deliver_event(node, process, now, event),
                ProcessEvent::Peer { from, frame } => self.deliver_message(node, process, now, from, frame),
                ProcessEvent::Request { connection, frame } => {
                    self.deliver_request(node, process, now, connection, frame)
                }
                ProcessEvent::Redis { entry, answer } => process.server.step(now, gateway_request(now, entry, answer)),
                ProcessEvent::Derived(key) => process.server.with_service(|service, _| service.handle_derived(key)),
            }
        }

        process.server.step(clock, KvEvent::Tick);
    }

    fn deliver_event(&mut self, node: usize, process: &mut Process, now: Instant, event: KvEvent) {
        if let Some(machine) = restored_machine(&event) {
            self.node_mut(node).note_restored(machine.store());
            process.restores += 1;
            process.restored_at = Some(self.now);
            self.coverage.add(Count::RestoredWithin, process.store().is_applying().into());
            self.coverage.add(Count::RedisBatchRestored, machine.redis().has_unfinished_batch().into());
        }

        if let KvEvent::Peer(PeerEvent::Reached(reached)) = event {
            process.reached.insert(reached.id, reached);
        }

        let is_stop = matches!(event, KvEvent::Stop);
        process.server.step(now, event);
        if is_stop && process.server.replica().is_transferring() {
            self.coverage.count(Count::LeaderShutDown);
        }
    }

    fn deliver_message(&mut self, node: usize, process: &mut Process, now: Instant, from: PeerIdentity, frame: Frame) {
        let id = process.identity.id;
        let message = match PeerMessage::from_frame(frame) {
            Ok(message) => message,
            Err(error) => {
                let what = format!("{id} cannot read a message of {}: {error}", from.id);
                return self.require_property("Messages are decoded as they were encoded", Err(what));
            }
        };
        self.trace.line(self.now, || format!("{id} ← {} {message}", from.id));

        let receiver = (process.number, process.identity.incarnation);
        let verdict = self.checkers.read_indexes.check_received(node, receiver, &message);
        self.require_property(read_index::PROPERTY, verdict);

        let due = HashDue::of(process.server.replica(), process.restores, from, &message, &mut self.coverage);
        process.server.step(now, PeerEvent::Message { from, message }.into());

        if let Some(due) = due.filter(|_| !self.node(node).is_stray) {
            let verdict = due.check_sent(process.server.replica());
            self.require_property("Equal state at equal index", verdict.map_err(|what| format!("{id} {what}")));
        }
    }

    fn deliver_request(
        &mut self,
        node: usize,
        process: &mut Process,
        now: Instant,
        connection: ConnectionId,
        frame: Frame,
    ) {
        // Its client may have closed the connection.
        if !self.connections.contains_key(&connection) || self.node(node).is_stray {
            return;
        }

        if let Some(caller) = self.callers.remove(&connection) {
            process.server.step(now, KvEvent::Client(connection, ClientEvent::Connected(caller)));
        }

        self.checkers.answers.asked(node, now, connection, &frame);
        process.server.step(now, KvEvent::Client(connection, ClientEvent::Frame(frame)));
    }

    // --- work ----------------------------------------------------------------------------------------------------

    /// Does the rounds of one iteration. Breaks if the server has stopped.
    fn drain(&mut self, node: usize, process: &mut Process, clock: Instant) -> ControlFlow<()> {
        let is_stray = self.node(node).is_stray;

        let flow = loop {
            let work = process.server.drain(clock);

            // The last round changes nothing that a checker looks at.
            if matches!(work.next, Next::Drain) && !is_stray {
                self.check_round(node, process, clock, &work);
                self.record_process(node, process);
                self.copy_log(process);
            }

            match self.execute(node, process, clock, work) {
                Next::Drain => {}
                Next::Wait => break ControlFlow::Continue(()),
                Next::Exit => break ControlFlow::Break(()),
                Next::Fail(NodeError::DiskOutdated) if is_stray => {
                    process.is_outdated = true;
                    break ControlFlow::Break(());
                }
                Next::Fail(error) => {
                    // No fault of a run gives a server cause for this, whatever has happened to its machine.
                    let verdict = false_alarms::judge(node, Guard::of_exit(&error), &error, |_| false);
                    self.require(verdict);
                    return ControlFlow::Continue(());
                }
            }
        };

        if !is_stray {
            self.inform_gateway(node, process);
        }
        self.hash_password(node, process);
        self.work_disk(node, process);
        self.work_on_snapshots(node, process);
        flow
    }

    fn check_round(&mut self, node: usize, process: &Process, clock: Instant, work: &Work<KvMachine>) {
        let step = Step { node, number: process.number, server: &process.server, work };
        let Self { nodes, network, scenario, checkers, coverage, .. } = self;
        let surroundings = Surroundings { now: self.now, clock, nodes, network, settings: &scenario.settings };

        let verdict = checkers.observe(&step, surroundings, coverage);
        self.require(verdict);

        self.mix_state(process);
        self.note_admitted();
    }

    fn execute(&mut self, node: usize, process: &mut Process, clock: Instant, work: Work<KvMachine>) -> Next {
        let Work {
            links,
            messages,
            inquiries,
            search,
            disk_jobs,
            snapshot_jobs,
            machine_jobs,
            log_reads,
            mark,
            replies,
            events,
            next,
        } = work;

        // First, so that the trace has the reason for a message before the message.
        for event in &events {
            self.log_event(node, event);
            self.judge_event(node, event);
        }

        if let Some(links) = links {
            self.update_links(node, process, clock, links);
        }
        for (to, message) in messages {
            if let Err(why) = self.send(node, process, to, &message) {
                process.server.step(clock, PeerEvent::SendFailed { to, message, why }.into());
            }
        }
        for inquiry in inquiries {
            self.begin_inquiry(node, process.number, inquiry);
        }
        if let Some(search) = search {
            self.update_search(node, process, search);
        }

        process.jobs.extend(disk_jobs);
        process.snapshot_jobs.extend(snapshot_jobs);
        self.begin_log_reads(node, process, log_reads);
        assert!(machine_jobs.is_empty(), "the store is in memory, and only a durable machine has jobs");

        // A real node only warns if this fails.
        if let Some(mark) = mark {
            let _ = mark.put_on(self.node(node).disk.clone());
        }

        for (connection, frame) in replies.frames {
            self.judge_response(node, clock, connection, &frame);
            self.send_reply(connection, frame);
        }
        for (_, reason) in replies.closed {
            self.judge_guard(node, Guard::Expulsion, &reason);
        }

        next
    }

    fn log_event(&mut self, node: usize, event: &NodeEvent) {
        let id = self.node(node).id;
        self.trace.line(self.now, || format!("{id} {event}"));

        let is_recovering = self.node(node).disk_state == DiskState::Recovering;
        match event {
            NodeEvent::SnapshotTaken { size_bytes, .. } => {
                self.largest_snapshot = self.largest_snapshot.max(*size_bytes)
            }
            NodeEvent::Protocol { effect: Effect::SnapshotInstalled { .. }, .. } => {
                self.coverage.count(Count::SnapshotInstalled)
            }
            NodeEvent::DamageFound { .. } => self.coverage.count(Count::ScrubFound),
            NodeEvent::Protocol { effect: Effect::Recovered { .. }, .. } if is_recovering => {
                self.node_mut(node).disk_state = DiskState::Sound;
            }
            _ => {}
        }
    }

    fn mix_state(&mut self, process: &Process) {
        if let Some(raft) = process.server.replica().raft() {
            self.trace.mix(raft.term().0 ^ (raft.commit_index().0 << 20) ^ (raft.log().last_index().0 << 40));
        }
    }

    fn schedule_wakeup(&mut self, node: usize, process: &mut Process) {
        let wakeup = process.server.next_wakeup();
        // A slice takes time, so that messages, requests and faults arrive before its command is finished.
        let slice_time = if self.is_healed { FAST_SLICE } else { self.scenario.settings.slice_time };
        let busy = if process.store().is_applying() { slice_time } else { 1 };
        let at = self.node(node).moment(process.started, wakeup).max(self.now + busy);
        if process.wakeup.is_none_or(|wakeup| at < wakeup) {
            process.wakeup = Some(at);
            self.schedule(at, Event::Wake { node, process: process.number });
        }
    }
}

/// The state machine that an event brings from a snapshot.
fn restored_machine(event: &KvEvent) -> Option<&KvMachine> {
    match event {
        KvEvent::Completed(Completion::Snapshot(SnapshotDone::Restored { machine, .. })) => Some(machine),
        _ => None,
    }
}

/// What [`raft_node::Handle::propose`] or [`raft_node::Handle::read`] gives the server.
fn gateway_request(now: Instant, entry: Option<Bytes>, answer: oneshot::Sender<Result<Bytes, Failure>>) -> KvEvent {
    let deadline = now.after(GATEWAY_TIMEOUT);
    if let Some(entry) = entry {
        return KvEvent::Request { waiter: Waiter::Propose(answer), request: Request::Propose(entry), deadline };
    }

    let read = move |machine: Result<&KvMachine, Failure>| {
        // The epoch may have ended meanwhile.
        let _ = answer.send(machine.map(|machine| machine.redis().progress().encode().into()));
    };
    KvEvent::Request { waiter: Waiter::Read(Box::new(read)), request: Request::Read, deadline }
}
