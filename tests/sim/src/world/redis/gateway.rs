//! The gateway of a server. While the server leads, it runs one epoch after the other.
//!
//! It has a thread of its own in production, so it goes on while its server is paused, and may learn late that the leadership has
//! moved. Its proposals are then forwarded, and compete with those of the new leader's executor.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kv_service::RedisLease;
use raft_core::{Raft, Term};
use raft_node::Failure;
use raft_replica::guards::Circumstance;
use redis_engine::{
    Cause, ClientEvent, ClientId, Closures, Contact, Dispatch, Event, Executor, Reason, Request, Round, Settings, Setup,
};
use redis_state::{Entry, Progress};
use tokio::sync::oneshot::{self, error::TryRecvError};

use super::interruptions::Exposure;
use super::{Downward, NO_EARLY_EXPIRY, Redis, RedisEvent};
use crate::checkers::false_alarms::guard_of_closure;
use crate::coverage::Count;
use crate::node::{Process, ProcessEvent};
use crate::time::{MILLIS, SECONDS, Time};
use crate::world::World;

/// The pause between two epochs, and the longest drain, as in `redis-gateway`.
const RETRY_AFTER: Time = 10 * MILLIS;
const DRAIN_LIMIT: Time = 500 * MILLIS;
/// So little that a reply copies only 16 KiB of a list.
const BUFFER_BYTES: usize = 4 << 20;
/// The pause between an arrival and the turn that takes it, so that a batch may serve several clients.
const TURN: Time = MILLIS / 5;

#[derive(Default)]
pub(super) struct Gateway {
    process: u64,
    /// The term in which its server leads at the feature level of Redis.
    leads: Option<Term>,
    /// What the gateway believes about that, and when it learns the truth.
    believed: Option<Term>,
    learns_at: Time,
    contact: Contact,
    /// The term for which it has proposed an epoch, until that has ended.
    begun_in: Option<Term>,
    begins_at: Time,
    /// Whether the disk was full then, so that it has read the state instead.
    is_read_only: bool,
    is_out_of_space: bool,
    /// Disks are rarely full, so until this time the gateway merely believes it.
    false_alarm_until: Time,
    epoch: Option<Epoch>,
    asked: Vec<Asked>,
    answers: Vec<(Option<Request>, Option<Progress>)>,
    turn_at: Option<Time>,
}

/// What a gateway has asked of its server.
struct Asked {
    /// `None` for the beginning of an epoch.
    request: Option<Request>,
    receiver: oneshot::Receiver<Result<Bytes, Failure>>,
}

struct Epoch {
    executor: Executor,
    began_at: Time,
    /// With the time at which the last delivery arrives, so that they stay in order.
    connections: BTreeMap<ClientId, Time>,
    /// Whether a connection that has lost its executor has arrived.
    has_resumed: bool,
    drains_until: Option<Time>,
    lease: Option<Arc<RedisLease>>,
}

impl Epoch {
    fn check_closures(
        &self,
        world: &mut World,
        node: usize,
        closures: BTreeMap<Reason, Closures>,
        failover: Option<Circumstance>,
    ) {
        for (reason, closures) in closures {
            world.coverage.add(Count::RedisNotResumed, closures.count);
            world.trace.line(world.now, || format!("an executor closes a connection: {}", reason.text));

            // Its client has left, which is all the reason that it takes. Runs under load check that no other is closed.
            if reason.cause == Cause::Abandoned {
                continue;
            }
            let failover = failover.filter(|_| self.has_resumed);
            world.judge_guard_with(node, guard_of_closure(reason.cause), &reason.text, failover);
        }
    }

    /// This needs no iteration of the server, which may be paused.
    fn read_under_lease(&self, world: &World, node: usize) -> Option<Progress> {
        let machine = world.node(node);
        let started = machine.process.as_ref()?.started;
        self.lease.as_ref()?.read(|| machine.clock(started, world.now))
    }
}

impl Gateway {
    fn open_epoch(&self) -> Option<&Epoch> {
        self.epoch.as_ref().filter(|epoch| epoch.drains_until.is_none())
    }

    /// Whether it accepts connections.
    pub(super) fn is_open(&self) -> bool {
        self.open_epoch().is_some()
    }

    /// Whether it keeps no job for a client that it has or expects.
    pub(super) fn is_unused(&self) -> bool {
        self.open_epoch().is_none_or(|epoch| epoch.connections.is_empty() && epoch.executor.orphans_due_at().is_none())
    }

    /// Returns how far its executor is settled.
    pub(super) fn accept(&mut self, connection: ClientId, is_resumed: bool) -> Option<Progress> {
        let epoch = self.epoch.as_mut()?;
        epoch.has_resumed |= is_resumed;
        epoch.connections.insert(connection, 0);
        epoch.executor.settled()
    }

    /// The audit after healing needs an epoch, which returns the jobs of earlier workers.
    const fn is_disk_full(&self, world: &World) -> bool {
        !world.is_healed && (self.is_out_of_space || world.now < self.false_alarm_until)
    }

    fn plan_turn(&mut self, world: &mut World, node: usize, at: Time) {
        let at = at.max(world.now + TURN);
        if self.turn_at.is_none_or(|planned| at < planned) {
            self.turn_at = Some(at);
            world.schedule_redis(at, RedisEvent::Turn { node });
        }
    }

    /// Proposes an entry, or reads if there is none.
    fn ask(&self, world: &mut World, node: usize, entry: Option<Bytes>) -> oneshot::Receiver<Result<Bytes, Failure>> {
        let (answer, receiver) = oneshot::channel();
        world.arrive(node, self.process, ProcessEvent::Redis { entry, answer });
        receiver
    }
}

impl Redis {
    /// Notes the role of a server, and takes its answers.
    pub(super) fn follow(&mut self, world: &mut World, node: usize, process: &Process) {
        let replica = process.server.replica();
        self.clocks.follow(world, node, replica.configuration());
        let verdict = world.checkers.redis_probes().expiry.check(world.now);
        world.require_property(NO_EARLY_EXPIRY, verdict);

        let gateway = self.gateways.entry(node).or_default();
        gateway.process = process.number;
        gateway.is_out_of_space = replica.is_out_of_space() && !replica.is_transferring();
        let known_term = replica.leader().and(replica.raft()).map(|raft| raft.term().0);
        gateway.contact.note_leader(Duration::from_nanos(world.now), known_term);

        let has_level = replica.machine().feature_level() >= redis_state::WRITER_LEVEL;
        let leads = replica.raft().map(Raft::term).filter(|_| has_level && replica.leader() == Some(replica.id()));
        if std::mem::replace(&mut gateway.leads, leads) != leads {
            let is_late = leads.is_none() && !world.is_healed && self.random.chance(self.plan.oblivious_per_mille);
            gateway.learns_at = world.now + if is_late { self.random.below(4 * SECONDS) } else { 0 };
            gateway.plan_turn(world, node, gateway.learns_at);
        }
        gateway.asked.retain_mut(|Asked { request, receiver }| {
            let answer = receiver.try_recv();
            let is_pending = matches!(answer, Err(TryRecvError::Empty));
            if !is_pending {
                let progress = answer.ok().and_then(Result::ok).and_then(|reply| Progress::decode(&reply));
                gateway.answers.push((request.take(), progress));
            }
            is_pending
        });
        if !gateway.answers.is_empty() {
            gateway.plan_turn(world, node, world.now);
        }
    }

    /// The end of the last absence of a server, which is about to reach the latest executor.
    pub(super) fn absent_until(&mut self, world: &World, node: usize) -> Option<Duration> {
        let serves_since = self.gateways.values().filter_map(Gateway::open_epoch).map(|epoch| epoch.began_at).max()?;
        let max_election_timeout = 2 * Duration::from_millis(world.scenario.settings.election_timeout_ms);
        let woke_at = Duration::from_nanos(world.node(node).paused_until);

        let contact = &mut self.gateways.get_mut(&node)?.contact;
        contact.note_executor(Duration::from_nanos(serves_since), max_election_timeout);
        contact.absent_until(Some(woke_at))
    }

    pub(super) fn reach_executor(&mut self, world: &mut World, node: usize, connection: ClientId, what: ClientEvent) {
        let Some(gateway) = self.gateways.get_mut(&node) else { return };
        let Some(epoch) = gateway.epoch.as_mut().filter(|epoch| epoch.connections.contains_key(&connection)) else {
            return;
        };

        if matches!(what, ClientEvent::Lost | ClientEvent::Closed) {
            epoch.connections.remove(&connection);
        }
        epoch.executor.step(Event::Client(connection, what));
        gateway.plan_turn(world, node, world.now);
    }

    pub(super) fn turn(&mut self, world: &mut World, node: usize) {
        if self.gateways.get(&node).is_none_or(|gateway| gateway.turn_at != Some(world.now)) {
            return;
        }
        let Some(mut gateway) = self.gateways.remove(&node) else { return };
        gateway.turn_at = None;
        if world.now >= gateway.learns_at {
            gateway.believed = gateway.leads;
        } else {
            gateway.plan_turn(world, node, gateway.learns_at);
        }
        let goes_on = self.advance(world, node, &mut gateway);
        self.gateways.insert(node, gateway);
        if !goes_on {
            self.end_epoch(world, node);
        }
    }

    /// Returns `false` if the epoch is over, or could not begin.
    fn advance(&mut self, world: &mut World, node: usize, gateway: &mut Gateway) -> bool {
        let alarm_per_mille = if gateway.begun_in.is_none() { 50 } else { 2 };
        if self.plan.has_faults && self.random.chance(alarm_per_mille) {
            gateway.false_alarm_until = world.now + self.random.below(2 * SECONDS);
        }
        let is_disk_full = gateway.is_disk_full(world);
        if gateway.begun_in.is_none() {
            self.propose_epoch(world, node, gateway);
            return true;
        }
        if gateway.is_read_only && !is_disk_full {
            return false;
        }
        for (request, progress) in std::mem::take(&mut gateway.answers) {
            match (request, &mut gateway.epoch) {
                (Some(request), Some(epoch)) => epoch.executor.step(Event::Answer(request, progress)),
                _ => {
                    let begin =
                        |progress: Progress| self.begin_epoch(world, node, progress.epoch, gateway.is_read_only);
                    gateway.epoch = progress.and_then(begin);
                }
            }
        }
        let is_deposed = gateway.believed != gateway.begun_in;
        let Some(epoch) = &mut gateway.epoch else { return !is_deposed && !gateway.asked.is_empty() };
        if is_deposed && epoch.drains_until.is_none() {
            epoch.executor.step(Event::Deposed);
            epoch.drains_until = Some(world.now + DRAIN_LIMIT);
        }
        epoch.executor.step(Event::DiskFull(is_disk_full));
        if is_disk_full {
            world.checkers.redis_probes().allow_hidden_expiry();
        }
        // A transfer that is prepared, and then mostly fails.
        if !world.is_healed && self.random.chance(10) {
            epoch.executor.step(Event::HandoverPlanned { leaving_gateway: None });
        }
        if gateway.is_read_only {
            // It cannot note its messages in the log, and another executor may have the subscriber.
            world.checkers.redis_messages.begin_anew();
        }
        if self.clocks.may_be_misled(node) {
            world.checkers.redis_probes().expiry.excuse(world.now);
        }

        let Round { requests, dispatches, closures, .. } = epoch.executor.work();
        world.coverage.add(Count::RedisDrained, if is_deposed { dispatches.len() as u64 } else { 0 });
        self.dispatch(world, epoch, dispatches);
        if !closures.is_empty() {
            // Each client checks what it had at stake.
            let failover = self.failover(world, Exposure::Something);
            epoch.check_closures(world, node, closures, failover);
        }

        let resumes = epoch.executor.is_ready_to_hand_over();
        if resumes {
            world.coverage.count(Count::RedisHandover);
            epoch.executor.step(Event::HandoverCancelled);
        }

        let hands_over = resumes && self.random.chance(300);
        self.has_handed_over |= hands_over;
        if hands_over || epoch.executor.is_over() || epoch.drains_until.is_some_and(|until| world.now >= until) {
            world.coverage.add(Count::RedisJobReturned, epoch.executor.statistics().returned_elements);
            epoch.executor.step(Event::Ended(Reason::STOPPING));
            let last = epoch.executor.work().dispatches;
            self.dispatch(world, epoch, last);
            return false;
        }

        let wakeup = epoch.executor.next_wakeup().map(|wakeup| wakeup.as_nanos() as Time);
        if let Some(at) = wakeup.into_iter().chain(epoch.drains_until).chain(resumes.then_some(world.now)).min() {
            gateway.plan_turn(world, node, at);
        }
        requests.into_iter().all(|request| self.carry_out(world, node, gateway, request))
    }

    /// Does so if the gateway believes that it leads, and is ready.
    fn propose_epoch(&mut self, world: &mut World, node: usize, gateway: &mut Gateway) {
        if world.now < gateway.begins_at {
            return gateway.plan_turn(world, node, gateway.begins_at);
        }
        if gateway.believed.is_none() {
            return;
        }
        if !self.clocks.hear_majority(world, node) {
            return gateway.plan_turn(world, node, world.now + RETRY_AFTER);
        }

        gateway.begun_in = gateway.believed;
        gateway.is_read_only = gateway.is_disk_full(world);
        let entry = (!gateway.is_read_only).then(|| Entry::Begin.encode());
        let receiver = gateway.ask(world, node, entry);
        gateway.asked.push(Asked { request: None, receiver });
    }

    fn dispatch(&mut self, world: &mut World, epoch: &mut Epoch, dispatches: Vec<Dispatch>) {
        let mut all = Vec::from_iter(
            dispatches.into_iter().map(|next| (next.delivery.client, Downward::Dispatch(Box::new(next)))),
        );
        // A link reports this only now and then. The thousands of connections under load have no use for it.
        if world.scenario.load.is_none() && self.random.chance(100) {
            all.extend(epoch.connections.keys().map(|id| (*id, Downward::Settled(epoch.executor.settled()))));
        }

        for (connection, what) in all {
            let Some(arrives_at) = epoch.connections.get_mut(&connection) else { continue };
            *arrives_at = (*arrives_at).max(world.now + self.delay());
            world.schedule_redis(*arrives_at, RedisEvent::ToClient { connection, what });
        }
    }

    fn begin_epoch(&mut self, world: &mut World, node: usize, epoch: u64, is_read_only: bool) -> Option<Epoch> {
        let state = world.node(node).process.as_ref()?.server.replica().machine().redis();
        let draft = if is_read_only { state.read_only_draft() } else { state.draft(epoch)? };
        let what = if is_read_only { "reads" } else { "commands" };
        world.trace.line(world.now, || format!("n{} executes Redis {what} in epoch {epoch}", node + 1));
        world.coverage.add(Count::RedisReadOnly, is_read_only.into());
        if self.clocks.is_wrong(node, world.now) {
            world.coverage.count(Count::RedisWrongClock);
            world.trace.line(world.now, || format!("n{} has a wrong clock", node + 1));
        }
        let clock = self.clocks.for_executor(node, &self.now);
        let buffer_bytes = if world.scenario.load.is_some() { Settings::default().buffer_bytes } else { BUFFER_BYTES };
        let settings = Settings { has_receipts: self.plan.has_receipts, buffer_bytes, ..Settings::default() };
        let setup = Setup { is_read_only, patience: Some(Duration::from_secs(1)), ..Setup::default() };
        let mut executor = Executor::start(draft, settings, clock, self.random.bits(), setup);
        // With a long one, no renewed proof shows an executor that it was replaced.
        executor.step(Event::ElectionTimeout(Duration::from_nanos(self.random.pick(&[150 * MILLIS, 30 * SECONDS]))));
        let server = &mut world.node_mut(node).process.as_mut()?.server;
        let lease = self.plan.has_lease_reads.then(|| server.with_service(|service, _| service.share_redis_lease()));
        Some(Epoch {
            executor,
            began_at: world.now,
            connections: BTreeMap::new(),
            has_resumed: false,
            drains_until: None,
            lease,
        })
    }

    /// Hands a request to the server, unless it is lost. Returns `false` if the epoch ends here.
    fn carry_out(&mut self, world: &mut World, node: usize, gateway: &mut Gateway, request: Request) -> bool {
        let entry = if let Request::Propose { entry, .. } = &request { Some(entry.clone()) } else { None };
        if entry.is_none()
            && let Some(progress) = gateway.epoch.as_ref().and_then(|epoch| epoch.read_under_lease(world, node))
        {
            world.coverage.count(Count::RedisLeaseRead);
            gateway.answers.push((Some(request), Some(progress)));
            gateway.plan_turn(world, node, world.now);
            return true;
        }
        // Few batches have several parts, and those follow each other so closely that little else would get between them.
        let mut is_torn = false;
        if let Some(bytes) = &entry
            && let Some(decoded @ Entry::Part(part)) = Entry::decode(bytes)
        {
            world.trace.line(world.now, || format!("n{} proposes {decoded}", node + 1));
            world.coverage.add(Count::RedisPartForwarded, gateway.leads.is_none().into());
            is_torn = self.plan.has_faults && !part.is_first && !world.is_healed && self.random.chance(600);
            if let Some((_, late)) = self.late_parts.remove(&part.number).filter(|(epoch, _)| *epoch < part.epoch) {
                drop(gateway.ask(world, node, Some(late)));
            }
            if self.has_mishap(world) {
                self.late_parts.insert(part.number, (part.epoch, bytes.clone()));
            }
        }
        if !is_torn && !self.has_mishap(world) {
            gateway.asked.push(Asked { request: Some(request), receiver: gateway.ask(world, node, entry) });
            return true;
        }
        // The executor cannot tell whether the request or only its answer is lost.
        if !is_torn && self.random.chance(500) {
            drop(gateway.ask(world, node, entry));
        }
        gateway.answers.push((Some(request), None));
        gateway.plan_turn(world, node, world.now + self.delay());
        !self.random.chance(if is_torn { 200 } else { 50 })
    }

    /// Drops the executor. Its connections lose it after the replies that were already sent.
    pub(super) fn end_epoch(&mut self, world: &mut World, node: usize) {
        let Some(gateway) = self.gateways.get_mut(&node) else { return };
        (gateway.begun_in, gateway.begins_at) = (None, world.now + RETRY_AFTER);
        // A gateway that never noticed would take turns with the new leader's, and each of their epochs would be empty.
        if self.random.chance(700) {
            gateway.learns_at = world.now;
        }
        gateway.asked.clear();
        gateway.answers.clear();
        gateway.plan_turn(world, node, gateway.begins_at);
        let Some(Epoch { executor, connections, .. }) = gateway.epoch.take() else { return };
        world.trace.line(world.now, || format!("n{} ends its epoch", node + 1));
        world.coverage.add(Count::RedisJobReturned, executor.statistics().returned_elements);
        for (connection, arrives_at) in connections {
            let at = arrives_at.max(world.now + self.delay());
            world.schedule_redis(at, RedisEvent::ToClient { connection, what: Downward::Ended });
        }
    }
}
