//! The simulated world: events in the order of their time, machines, and the network between them.
//!
//! One thread, one queue, no clock but the queue's. If two events could happen in either order, the seed decides.

mod addresses;
mod alarms;
mod archiver;
pub(crate) mod client;
mod copies;
pub(crate) mod crowd;
mod disk_work;
mod faults;
mod files;
mod inquiries;
mod interruptions;
mod links;
mod messages;
mod operator;
mod paths;
mod power;
mod recording;
mod redis;
mod rot;
mod server;
mod twins;
mod users;
mod watcher;

use std::collections::{BTreeMap, VecDeque};

use raft_core::NodeId;
use raft_net::{Frame, LinkKind};
use raft_node::{Caller, ConnectionId};
use raft_replica::replica::Inquiry;

use self::client::Client;
use self::crowd::Crowd;
use self::operator::Operator;
use self::recording::Recording;
use self::redis::{Redis, RedisEvent};
use self::twins::Twins;
use self::watcher::Watcher;
use crate::checkers::pins::StoreId;
use crate::checkers::{Checkers, Violation};
use crate::coverage::{Count, Coverage};
use crate::network::Network;
use crate::node::{KvEvent, Node, ProcessEvent};
use crate::random::Random;
use crate::scenario::Scenario;
use crate::time::{MILLIS, SECONDS, Time};
use crate::trace::{Keep, Trace};

/// How long the disk is idle before the end of the log is marked, as in the node's disk thread.
pub(crate) const DISK_IDLE: Time = 5 * MILLIS;
/// A run has 40,000 events, the busiest a fifth of this: more are a loop.
const MAX_EVENTS: u64 = 1_000_000;

/// Who has a connection to a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Owner {
    Client(usize),
    Watcher(usize),
    Operator,
    Administrator,
    Crowd,
}

/// Something that happens at a time.
#[derive(Debug)]
pub(crate) enum Event {
    /// A server takes what has arrived.
    Step { node: usize, process: u64 },
    /// A process's timer.
    Wake { node: usize, process: u64 },
    /// A pause ends.
    Resume { node: usize },
    /// The disk has finished its jobs.
    DiskCompletion { node: usize, process: u64 },
    /// One job for snapshots is finished.
    SnapshotDone { node: usize, process: u64 },
    /// One read of the log is finished.
    LogRead { node: usize, process: u64 },
    /// A server checks a full disk for space.
    SpaceSought { node: usize, process: u64 },
    /// The disk was idle.
    DiskIdle { node: usize, process: u64, round: u64 },
    /// Something arrives at a process.
    Arrive { node: usize, process: u64, what: Box<ProcessEvent> },
    /// A process dials a peer.
    Dial { from: usize, peer: NodeId, kind: LinkKind },
    /// A connection is closed if it is still cut.
    GiveUp { from: usize, to: usize },
    /// The first packet in the queue of a path has left.
    Departure { from: usize, to: usize, serial: u64 },
    /// A connection is closed if it is still stuck.
    Unacknowledged { from: usize, to: usize, kind: LinkKind },
    /// A joining node looks for members at the addresses it was given.
    Search { node: usize, process: u64 },
    /// An inquiry reaches its address.
    Inquire { node: usize, process: u64, inquiry: Box<Inquiry> },
    /// A server starts.
    Start { node: usize },
    /// A client's timer.
    Client { client: usize, serial: u64 },
    /// The request or the pause of the crowd with this number is over.
    Crowd(u64),
    /// A watcher's timer.
    Watcher { watcher: usize },
    /// The timer of the administrator of users.
    Administrator,
    /// A response reaches its client.
    Reply { to: Owner, connection: ConnectionId, frame: Box<Frame> },
    /// A fault begins.
    Fault(usize),
    /// A fault ends.
    FaultOver(usize),
    /// One phase of a flapping partition.
    Flap { fault: usize, is_cut: bool },
    /// The address that two machines share may lead to the other one.
    SwitchTwins,
    /// A server checks its directory.
    CheckFiles { node: usize, process: u64 },
    /// Something happens to a Redis client or an executor.
    Redis(RedisEvent),
}

/// The state of a run.
pub(crate) struct World {
    pub(crate) now: Time,
    /// When the run began, by the type of time that libraries use.
    pub(crate) epoch: std::time::Instant,
    /// What will happen, ordered by time, then by when it was scheduled. Most events are due soon, so an insertion moves few others.
    queue: VecDeque<(Time, Event)>,
    pub(crate) scenario: Scenario,
    pub(crate) random: Random,
    pub(crate) nodes: Vec<Node>,
    pub(crate) network: Network,
    pub(crate) clients: Vec<Client>,
    pub(crate) crowd: Crowd,
    /// The open connections to servers.
    pub(crate) connections: BTreeMap<ConnectionId, Owner>,
    /// The certificates of the connections that their server has not seen yet.
    callers: BTreeMap<ConnectionId, Caller>,
    /// The choices about users.
    of_users: Random,
    pub(crate) last_connection: u64,
    pub(crate) operator: Operator,
    pub(crate) watchers: Vec<Watcher>,
    redis: Option<Box<Redis>>,
    /// How many keys each slot has had.
    pub(crate) generations: Vec<u64>,
    pub(crate) checkers: Checkers,
    pub(crate) coverage: Coverage,
    pub(crate) trace: Trace,
    pub(crate) recording: Option<Recording>,
    /// What a partition holds back until it ends.
    held_back: Vec<(usize, usize, Event)>,
    /// How to end each fault in progress.
    pub(crate) reversals: BTreeMap<usize, self::faults::FaultReversal>,
    /// Two machines with one node ID.
    pub(crate) twins: Twins,
    /// Faults are over.
    pub(crate) is_healed: bool,
    /// Clients request nothing.
    pub(crate) clients_have_stopped: bool,
    /// The bytes of the largest snapshot so far.
    pub(crate) largest_snapshot: u64,
    /// When the latest duplicate of a message arrives.
    pub(crate) last_duplicate_at: Time,
    /// The first violation.
    pub(crate) violation: Option<Violation>,
}

impl World {
    pub(crate) fn new(scenario: Scenario, keep: Keep) -> Self {
        let count = scenario.machines();
        let mut world = Self {
            now: 0,
            epoch: std::time::Instant::now(),
            queue: VecDeque::new(),
            random: Random::new(scenario.seed, 2),
            nodes: (0..count).map(|index| Node::new(index, &scenario)).collect(),
            // Each machine may get a copy.
            network: Network::new(2 * count),
            clients: client::clients(&scenario),
            crowd: Crowd::default(),
            connections: BTreeMap::new(),
            callers: BTreeMap::new(),
            of_users: Random::new(scenario.seed, 14),
            last_connection: 0,
            operator: Operator::default(),
            watchers: watcher::watchers(&scenario),
            redis: Redis::of(&scenario),
            generations: vec![0; scenario.settings.keys],
            checkers: Checkers::new(count, scenario.twin),
            coverage: Coverage::default(),
            trace: Trace::new(keep >= Keep::Lines),
            recording: (keep == Keep::Recording).then(Recording::default),
            held_back: Vec::new(),
            reversals: BTreeMap::new(),
            twins: Twins::default(),
            is_healed: false,
            clients_have_stopped: false,
            largest_snapshot: 0,
            last_duplicate_at: 0,
            violation: None,
            scenario,
        };
        world.note_setup();
        for node in 0..count {
            let at = world.random.below(SECONDS / 5);
            world.plan_start(node, at);
            if world.nodes.get(node).is_some_and(|node| node.clock_rate != 1_000_000) {
                world.coverage.count(Count::SkewedClock);
            }
        }
        for client in 0..world.clients.len() {
            let at = world.random.below(SECONDS / 2);
            world.schedule(at, Event::Client { client, serial: 0 });
        }
        for watcher in 0..world.watchers.len() {
            world.schedule(SECONDS, Event::Watcher { watcher });
        }
        world.start_redis_clients();
        if world.scenario.has_users {
            world.schedule(SECONDS, Event::Administrator);
        }
        for (index, fault) in world.scenario.faults.clone().into_iter().enumerate() {
            world.schedule(fault.at, Event::Fault(index));
        }
        world
    }

    pub(crate) fn schedule(&mut self, at: Time, event: Event) {
        let at = at.max(self.now);
        let place = self.queue.partition_point(|(due, _)| *due <= at);
        self.queue.insert(place, (at, event));
    }

    /// Lets an event arrive at a process after `delay`.
    fn report_after(&mut self, delay: Time, node: usize, process: u64, event: impl Into<KvEvent>) {
        let what = Box::new(ProcessEvent::of(event));
        self.schedule(self.now + delay, Event::Arrive { node, process, what });
    }

    pub(crate) fn node(&self, node: usize) -> &Node {
        self.nodes.get(node).expect("a server of this run")
    }

    pub(crate) fn node_mut(&mut self, node: usize) -> &mut Node {
        self.nodes.get_mut(node).expect("a server of this run")
    }

    /// The store that a server has now, if it runs.
    fn store_of(&self, node: usize) -> Option<StoreId> {
        self.node(node).process.as_ref().map(|process| StoreId {
            node,
            process: process.number,
            restores: process.restores,
        })
    }

    /// Dispatches all events up to `end`, or until there is a violation.
    pub(crate) fn run_until(&mut self, end: Time) {
        while self.violation.is_none() {
            let Some((at, event)) = self.queue.pop_front_if(|(due, _)| *due <= end) else { break };
            self.now = at;
            self.trace.events += 1;
            if self.trace.events > MAX_EVENTS {
                let what = format!("{MAX_EVENTS} events, and no end at {} ms", self.now / MILLIS);
                self.require(Err(Violation::new("Work is bounded", what)));
                return;
            }
            self.trace.mix(at ^ (event_number(&event) << 56));
            self.dispatch(event);
            self.record_faults();
        }
        self.now = self.now.max(end);
    }

    pub(crate) fn require(&mut self, verdict: Result<(), Violation>) {
        if let Err(violation) = verdict
            && self.violation.is_none()
        {
            self.trace.line(self.now, || format!("VIOLATION {violation}"));
            self.violation = Some(violation);
        }
    }

    /// The same for a property whose checker names no property itself.
    pub(crate) fn require_property(&mut self, property: &'static str, verdict: Result<(), String>) {
        self.require(verdict.map_err(|what| Violation::new(property, what)));
    }

    fn dispatch(&mut self, event: Event) {
        match event {
            Event::Step { node, process } => self.step(node, process),
            Event::Wake { node, process } => self.wake(node, process),
            Event::Resume { node } => self.resume(node),
            Event::DiskCompletion { node, process } => self.disk_done(node, process),
            Event::LogRead { node, process } => self.finish_log_read(node, process),
            Event::SnapshotDone { node, process } => self.snapshot_done(node, process),
            Event::SpaceSought { node, process } => self.seek_space(node, process),
            Event::DiskIdle { node, process, round } => self.disk_idle(node, process, round),
            Event::Arrive { node, process, what } => self.arrive(node, process, *what),
            Event::Dial { from, peer, kind } => self.dial(from, peer, kind),
            Event::GiveUp { from, to } => self.give_up(from, to),
            Event::Departure { from, to, serial } => self.depart(from, to, serial),
            Event::Unacknowledged { from, to, kind } => self.break_if_stuck(from, to, kind),
            Event::Search { node, process } => self.search(node, process),
            Event::Inquire { node, process, inquiry } => self.inquire(node, process, *inquiry),
            Event::Start { node } => self.start(node),
            Event::Client { client, serial } => self.client_acts(client, serial),
            Event::Watcher { watcher } => self.watcher_acts(watcher),
            Event::Reply { to, connection, frame } => match to {
                Owner::Client(client) => self.reply_arrives(client, &frame),
                Owner::Watcher(watcher) => self.watcher_receives(watcher, connection, &frame),
                Owner::Operator => self.operator_receives(&frame),
                Owner::Administrator => {}
                Owner::Crowd => self.crowd_receives(&frame),
            },
            Event::Crowd(number) => self.end_wait_of_write(number),
            Event::Administrator => self.administrator_acts(),
            Event::Fault(fault) => self.inject_fault(fault),
            Event::FaultOver(fault) => self.end_fault(fault),
            Event::Flap { fault, is_cut } => self.flap(fault, is_cut),
            Event::SwitchTwins => self.switch_twins(),
            Event::CheckFiles { node, process } => self.check_files(node, process),
            Event::Redis(event) => self.dispatch_redis(event),
        }
    }
}

/// For the digest of a run.
const fn event_number(event: &Event) -> u64 {
    match event {
        Event::Step { node, .. } => 0x10 + *node as u64,
        Event::Wake { node, .. } => 0x20 + *node as u64,
        Event::Resume { node } => 0x30 + *node as u64,
        Event::DiskCompletion { node, .. } => 0x40 + *node as u64,
        Event::SnapshotDone { node, .. } => 0x48 + *node as u64,
        Event::LogRead { node, .. } => 0x68 + *node as u64,
        Event::SpaceSought { node, .. } => 0x58 + *node as u64,
        Event::DiskIdle { node, .. } => 0x50 + *node as u64,
        Event::Arrive { node, .. } => 0x60 + *node as u64,
        Event::Dial { from, .. } => 0x70 + *from as u64,
        Event::GiveUp { from, .. } => 0x80 + *from as u64,
        Event::Departure { from, .. } => 0x78 + *from as u64,
        Event::Unacknowledged { from, .. } => 0x88 + *from as u64,
        Event::Search { node, .. } | Event::Inquire { node, .. } => 0x98 + *node as u64,
        Event::Start { node } => 0x90 + *node as u64,
        Event::Client { client, .. } => 0xa0 + *client as u64,
        Event::Watcher { watcher } => 0xf0 + *watcher as u64,
        Event::Reply { to: Owner::Client(client), .. } => 0xb0 + *client as u64,
        Event::Reply { to: Owner::Watcher(watcher), .. } => 0xf8 + *watcher as u64,
        Event::Reply { to: Owner::Operator, .. } => 0xbf,
        Event::Administrator | Event::Reply { to: Owner::Administrator, .. } => 0xbe,
        Event::Crowd(_) | Event::Reply { to: Owner::Crowd, .. } => 0xbd,
        Event::Fault(_) => 0xc0,
        Event::FaultOver(_) => 0xd0,
        Event::Flap { .. } => 0xe0,
        Event::SwitchTwins => 0xe8,
        Event::CheckFiles { .. } => 0xe9,
        Event::Redis(_) => 0xe9,
    }
}
