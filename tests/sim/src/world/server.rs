//! An iteration of a server's event loop: it takes what has arrived, and its actions are executed.

use std::time::Duration;

use bytes::Bytes;
use kv_service::KvMachine;
use raft_core::{DiskId, Effect, Incarnation, Instant};
use raft_net::LinkKind;
use raft_node::{Actions, Failure, NodeEvent, PeerIdentity, PeerMessage, SnapshotDone, Waiter};
use tokio::sync::oneshot;

use super::{Event, World};
use crate::checkers::stalled_leader::Surroundings;
use crate::checkers::state_hash::HashDue;
use crate::checkers::{Step, Violation, read_index};
use crate::coverage::Count;
use crate::node::{Ambush, DiskState, KvServer, Process, ProcessEvent};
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
        let is_restored = matches!(what, ProcessEvent::Snapshot(SnapshotDone::Restored { .. }));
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
            self.schedule(now + lasts, Event::Resume { node });
            return;
        }
        let read = process.held_clock.take().unwrap_or(clock);
        let before = process.server.replica().counters().lease_reads;
        self.deliver_events(node, &mut process, read, clock);
        self.coverage.add(Count::LeaseRead, process.server.replica().counters().lease_reads - before);
        self.execute_actions(node, &mut process, clock);
        if Self::is_drained(&process, clock) {
            return self.finish_shutdown(node, process, clock);
        }
        self.schedule_wakeup(node, &mut process);
        self.node_mut(node).process = Some(process);
        self.interrupt_command(node);
    }

    /// `now` is the time that the server uses for what has arrived. It may have read its clock before that.
    fn deliver_events(&mut self, node: usize, process: &mut Process, now: Instant, clock: Instant) {
        let random = &mut self.random;
        let mut draw = || random.wide();
        let server = &mut process.server;
        while let Some(happening) = process.inbox.pop_front() {
            match happening {
                ProcessEvent::Disk(done) => server.handle_disk(now, done),
                ProcessEvent::Snapshot(done) => {
                    if let (SnapshotDone::Restored { machine, .. }, Some(host)) = (&done, self.nodes.get_mut(node)) {
                        host.note_restored(machine.store());
                        process.restores += 1;
                        let is_within = server.replica().machine().store().is_applying();
                        self.coverage.add(Count::RestoredWithin, is_within.into());
                        self.coverage.add(Count::RedisBatchRestored, machine.redis().has_unfinished_batch().into());
                    }
                    server.handle_snapshot(now, done);
                }
                ProcessEvent::LogRead(done) => server.replica_mut().handle_log_read(now, done),
                ProcessEvent::Derived(derived) => server.with_service(|service, _| service.handle_derived(derived)),
                ProcessEvent::Peer { from, frame } => match PeerMessage::from_frame(frame) {
                    Ok(message) => {
                        let id = process.identity.id;
                        self.trace.line(self.now, || format!("{id} ← {} {message}", from.id));
                        let receiver = (process.number, process.identity.incarnation);
                        if let Err(what) = self.checkers.read_indexes.check_received(node, receiver, &message) {
                            self.violation.get_or_insert(Violation::new(read_index::PROPERTY, what));
                        }
                        let due = HashDue::of(server.replica(), process.restores, from, &message, &mut self.coverage);
                        server.handle_peer(now, from, message, &mut draw);
                        if let Some(Err(what)) = due.map(|due| due.check_sent(server.replica())) {
                            self.violation
                                .get_or_insert(Violation::new("Equal state at equal index", format!("{id} {what}")));
                        }
                    }
                    Err(error) => {
                        let what = format!("{} cannot read a message of {}: {error}", process.identity.id, from.id);
                        self.violation.get_or_insert(Violation::new("Messages are decoded as they were encoded", what));
                    }
                },
                ProcessEvent::Announced { from, announced } => server.handle_announcement(from, announced),
                ProcessEvent::PeerMet { from, client_address } => server.handle_peer_met(from.id, client_address),
                ProcessEvent::PeerLinkLost { peer, link } => server.handle_peer_link_lost(peer, link),
                ProcessEvent::LinkUp { peer, link, welcome } => {
                    if link == LinkKind::Control {
                        let (disk, incarnation) = (DiskId(welcome.disk), Incarnation(welcome.incarnation));
                        process.reached.insert(peer, PeerIdentity { id: peer, disk, incarnation });
                    }
                    server.handle_link_up(now, peer, link, welcome);
                }
                ProcessEvent::SeedFound { address, welcome } => server.handle_seed(address, &welcome),
                ProcessEvent::LinkLost { peer, link } => server.handle_link_lost(now, peer, link),
                ProcessEvent::Gone { peer } => server.handle_gone(now, peer),
                ProcessEvent::Request { connection, frame } => {
                    if !self.connections.contains_key(&connection) {
                        // Its client has closed the connection.
                        continue;
                    }
                    if let Some(caller) = self.callers.remove(&connection) {
                        server.handle_connected(connection, caller);
                    }
                    self.checkers.answers.asked(node, process.number, connection, &frame);
                    server.handle_frame(now, connection, frame);
                }
                ProcessEvent::Pushed { connection, frames, size_bytes } => {
                    server.handle_pushed(connection, frames, size_bytes);
                }
                ProcessEvent::Left { connection } => server.handle_left(connection),
                ProcessEvent::Redis { entry, answer } => ask_for_gateway(server, now, entry, answer),
                ProcessEvent::Stop => {
                    server.stop(now);
                    process.stopping = Some(now.after(server.replica().drain_limit()));
                    if server.replica().is_transferring() {
                        self.coverage.count(Count::LeaderShutDown);
                    }
                }
            }
        }
        server.tick(clock, &mut draw);
    }

    pub(crate) fn execute_actions(&mut self, node: usize, process: &mut Process, clock: Instant) {
        loop {
            let actions = process.server.flush(clock);
            let step = Step { node, number: process.number, server: &process.server, actions: &actions };
            let Self { nodes, network, scenario, checkers, coverage, .. } = self;
            let surroundings = Surroundings { now: self.now, nodes, network, settings: &scenario.settings };
            let verdict = checkers.observe(&step, surroundings, coverage);
            self.mix_state(process);
            self.require(verdict);
            self.note_admitted();
            if actions.is_empty() {
                break;
            }
            let Actions { peers, messages, jobs, snapshot_jobs, replies, events } = actions;
            if let Some(peers) = peers {
                self.link_to(node, process, clock, peers);
            }
            for event in &events {
                if let NodeEvent::SnapshotTaken { size_bytes, .. } = event {
                    self.largest_snapshot = self.largest_snapshot.max(*size_bytes);
                }
                if matches!(event, NodeEvent::DamageFound { .. }) {
                    self.coverage.count(Count::ScrubFound);
                }
                if let NodeEvent::Protocol { effect: Effect::Recovered { .. }, .. } = event
                    && self.node(node).disk_state == DiskState::Recovering
                {
                    self.node_mut(node).disk_state = DiskState::Sound;
                }
                let id = process.identity.id;
                self.trace.line(self.now, || format!("{id} {event}"));
            }
            for (to, message) in messages {
                if let Err(why) = self.send(node, process, to, &message) {
                    process.server.handle_send_failed(clock, to, &message, why);
                }
            }
            process.jobs.extend(jobs);
            process.snapshot_jobs.extend(snapshot_jobs);
            for (connection, frame) in replies.frames {
                self.send_reply(connection, frame);
            }
            for (_, reason) in replies.closed {
                let what = format!("{} closed a client's connection: {reason}", process.identity.id);
                self.require(Err(Violation::new("Clients and servers understand each other", what)));
            }
        }
        self.record_process(node, process, clock);
        process.server.renew_view(&mut process.view);
        self.inform_gateway(node, process);
        self.hash_password(node, process);
        self.work_disk(node, process);
        self.work_on_snapshots(node, process);
        self.copy_log(process);
        self.begin_log_reads(node, process);
    }

    /// The first iteration of a process: nothing has arrived, but time has passed.
    pub(crate) fn first_step(&mut self, node: usize, process: &mut Process, clock: Instant) {
        self.record_process(node, process, clock);
        self.deliver_events(node, process, clock, clock);
        self.execute_actions(node, process, clock);
        self.schedule_wakeup(node, process);
    }

    fn mix_state(&mut self, process: &Process) {
        if let Some(raft) = process.server.replica().raft() {
            self.trace.mix(raft.term().0 ^ (raft.commit_index().0 << 20) ^ (raft.log().last_index().0 << 40));
        }
    }

    fn schedule_wakeup(&mut self, node: usize, process: &mut Process) {
        let wakeup = Self::wakeup_of(process);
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

/// Does what [`raft_node::Handle::propose`] or [`raft_node::Handle::read`] asks of the event loop.
fn ask_for_gateway(
    server: &mut KvServer,
    now: Instant,
    entry: Option<Bytes>,
    answer: oneshot::Sender<Result<Bytes, Failure>>,
) {
    let deadline = now.after(GATEWAY_TIMEOUT);
    if let Some(entry) = entry {
        return server.replica_mut().propose(Waiter::Propose(answer), entry, deadline);
    }
    let read = move |machine: Result<&KvMachine, Failure>| {
        // The epoch may have ended meanwhile.
        let _ = answer.send(machine.map(|machine| machine.redis().progress().encode().into()));
    };
    server.replica_mut().read(Waiter::Read(Box::new(read)), deadline);
}
