//! Redis clients, and the executors that serve them.
//!
//! | file | what |
//! |---|---|
//! | `gateway` | drives a server's [`redis_engine::Executor`] as `redis-gateway` does, but with delays and losses |
//! | `clocks` | the wall clocks, of which one may be wrong, and how servers compare them |
//! | `clients` | connections, and the bytes on them |
//! | `sessions` | how a connection moves from one executor to the next |
//! | `leaving` | what becomes of the commands of a client that has timed out |
//! | `interruptions` | what excuses the end of a connection |
//! | `pushes` | the clients that subscribe and that cache |
//! | `commands` | what clients send, and what the checkers learn from the replies |
//! | `crowd` | the clients of a run under load |
//! | `probes` | reads that meet uncommitted writes on purpose |
//!
//! A follower's relay only moves bytes, so here it is a part of the connection. All choices come from a stream of their own, and
//! a run without Redis clients makes none.

mod clients;
mod clocks;
mod commands;
mod crowd;
mod gateway;
mod interruptions;
mod leaving;
mod probes;
mod pushes;
mod sessions;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use redis_engine::{ClientEvent, ClientId, Dispatch};
use redis_resp::Reply;
use redis_state::Progress;

use self::clients::Client;
use self::clocks::Clocks;
use self::crowd::Crowd;
use self::gateway::Gateway;
use self::leaving::Left;
use self::probes::Prober;
use super::{Event, World};
use crate::checkers::Violation;
use crate::node::Process;
use crate::random::Random;
use crate::scenario::{RedisPlan, Scenario};
use crate::time::{MILLIS, Time};

const LINEARIZABLE: &str = "Redis commands are linearizable";
const NO_EARLY_EXPIRY: &str = "No Redis key expires before its time";
const NO_JOB_IS_LOST: &str = "No job of a Redis queue is lost";

/// Something that happens to Redis clients or their executors.
#[derive(Debug)]
pub(crate) enum RedisEvent {
    /// A gateway takes what has arrived, and flushes its executor.
    Turn { node: usize },
    /// Something of a connection reaches its executor.
    ToExecutor { node: usize, connection: ClientId, what: ClientEvent },
    /// Something of an executor reaches the node that has a client's socket.
    ToClient { connection: ClientId, what: Downward },
    /// A connection that has lost its executor looks for another.
    Resume { connection: ClientId },
    /// A client's timer.
    Client { client: usize, serial: u64 },
    /// The timeout of a write under load.
    GiveUp { connection: ClientId },
}

/// What a connection learns from its executor.
#[derive(Debug)]
pub(crate) enum Downward {
    Dispatch(Box<Dispatch>),
    Settled(Option<Progress>),
    Ended,
}

/// The Redis clients and the gateways of a run.
pub(crate) struct Redis {
    plan: RedisPlan,
    random: Random,
    /// The time, for the executors' clocks.
    now: Rc<Cell<Time>>,
    clocks: Clocks,
    /// By machine, while its process runs.
    gateways: BTreeMap<usize, Gateway>,
    /// Proposals that were lost, by their number and with their epoch. Each turns up at the worst moment: just before the part of
    /// a later epoch that has the same number.
    late_parts: BTreeMap<u64, (u64, Bytes)>,
    clients: Vec<Client>,
    crowd: Crowd,
    left: BTreeMap<ClientId, Left>,
    prober: Prober,
    /// What the client that caches has read, until it is invalidated.
    cached: Option<Reply>,
    /// What it has read after its last `WATCH`.
    watched: Option<Reply>,
    last_connection: u64,
    last_value: i64,
    /// Whether the list of jobs was read after all workers had left.
    is_audited: bool,
    /// Whether the run has ended an epoch as a transfer of leadership does.
    has_handed_over: bool,
}

impl Redis {
    pub(super) fn of(scenario: &Scenario) -> Option<Box<Self>> {
        Some(Box::new(Self {
            plan: scenario.redis?,
            random: Random::new(scenario.seed, 51),
            now: Rc::default(),
            clocks: Clocks::of(scenario),
            gateways: BTreeMap::new(),
            late_parts: BTreeMap::new(),
            has_handed_over: false,
            clients: clients::all(),
            crowd: Crowd::default(),
            left: BTreeMap::new(),
            prober: Prober::default(),
            cached: None,
            watched: None,
            last_connection: 0,
            last_value: 0,
            is_audited: false,
        }))
    }

    /// The time that bytes take on a connection: mostly little.
    fn delay(&mut self) -> Time {
        let most = if self.random.chance(self.plan.mishap_per_mille) { 500 * MILLIS } else { 2 * MILLIS };
        self.random.below(most)
    }

    fn has_mishap(&mut self, world: &World) -> bool {
        !world.is_healed && self.random.chance(self.plan.mishap_per_mille)
    }
}

impl World {
    /// Runs `work` if this run has Redis clients.
    fn with_redis(&mut self, work: impl FnOnce(&mut Redis, &mut Self)) {
        if let Some(mut redis) = self.redis.take() {
            redis.now.set(self.now);
            work(&mut redis, self);
            self.redis = Some(redis);
        }
    }

    fn schedule_redis(&mut self, at: Time, event: RedisEvent) {
        self.schedule(at, Event::Redis(event));
    }

    pub(super) fn start_redis_clients(&mut self) {
        self.with_redis(Redis::start_clients);
    }

    /// The workers leave for good, which returns the jobs that they may not have received.
    pub(crate) fn stop_redis_clients(&mut self) {
        self.with_redis(Redis::stop_clients);
    }

    pub(super) fn dispatch_redis(&mut self, event: RedisEvent) {
        self.with_redis(|redis, world| match event {
            RedisEvent::Turn { node } => redis.turn(world, node),
            RedisEvent::ToExecutor { node, connection, what } => redis.reach_executor(world, node, connection, what),
            RedisEvent::ToClient { connection, what } if redis.crowd.has(connection) => {
                redis.reach_crowd(world, connection, what)
            }
            RedisEvent::ToClient { connection, what } => redis.reach_client(world, connection, what),
            RedisEvent::GiveUp { connection } => redis.give_up(world, connection),
            RedisEvent::Resume { connection } => redis.resume(world, connection),
            RedisEvent::Client { client, serial } => redis.client_acts(world, client, serial),
        });
    }

    /// An iteration of a server has ended, which may have changed its role or answered its gateway.
    pub(super) fn inform_gateway(&mut self, node: usize, process: &Process) {
        self.with_redis(|redis, world| redis.follow(world, node, process));
    }

    /// A gateway dies with its process.
    pub(super) fn end_gateway(&mut self, node: usize) {
        self.with_redis(|redis, world| {
            redis.end_epoch(world, node);
            redis.gateways.remove(&node);
            redis.clocks.forget(node);
        });
    }

    /// The healed cluster must serve a Redis client within `patience`. What that reads completes the histories.
    pub(crate) fn audit_redis(&mut self, patience: Time) {
        let limit = self.now + patience;
        while self.violation.is_none() && self.redis.as_ref().is_some_and(|redis| !redis.is_audited) {
            if self.now >= limit {
                let what = "no Redis client is served, though all faults have ended".to_owned();
                self.require(Err(Violation::new("Convergence", what)));
            }
            self.with_redis(Redis::audit);
            self.run_until(self.now + 100 * MILLIS);
        }
        let Some(plan) = self.scenario.redis else { return };
        let verdict = self.checkers.redis_strings.check(&mut self.coverage);
        self.require_property(LINEARIZABLE, verdict);
        let verdict = self.checkers.redis_jobs.check_at_end(plan.has_receipts, &mut self.coverage);
        self.require_property(NO_JOB_IS_LOST, verdict);
    }
}
