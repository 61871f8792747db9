//! The client service: turns the frames of clients into requests to the node, and the node's answers into frames.
//!
//! A request is decoded here, begins in `serve` and ends in `complete`. In between, the service keeps nothing but what travels
//! with the request, the watches, the pins, the transfers, and the user of each connection.

mod complete;
mod metrics;
mod serve;

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::mpsc::Receiver;
use std::time::Duration;

use kv_store::api::{Request, ResponseBody};
use kv_store::protocol::{ApiCall, disguise};
use kv_store::{NodeMemory, NodeStatistics};
use raft_core::Instant;
use raft_net::{Frame, FrameKind};
use raft_node::{Answer, Caller, ConnectionId, Failure, Replies, Service};
use raft_replica::replica::ClientName;

use crate::audit::{Audit, AuditLog};
use crate::catch_up::CatchUp;
use crate::clients::Clients;
use crate::cluster::MAX_TIMEOUT;
use crate::context::{Context, Node};
use crate::latencies::{CallKind, Latencies, Receipt};
use crate::lease_reads::LeaseReads;
use crate::log_copy::Archivers;
use crate::machine::KvMachine;
use crate::maintenance::Maintenance;
use crate::memory;
use crate::observer::Observer;
use crate::orders::Orders;
use crate::passwords::{DerivedKey, PasswordJob};
use crate::pins::Pins;
use crate::reads::OwnState;
use crate::redis_lease::RedisLease;
use crate::request::{ClientRequest, Continuation, PendingRequest, RequestId, Waiting};
use crate::settings::{ServiceLimits, ServiceSettings};
use crate::slow_log::SlowLog;
use crate::strangers::Strangers;
use crate::transfers::Transfers;
use crate::users::Users;
use crate::watch_requests::WatchRequests;

/// A reader may hold as much compacted history as the history has, and this much however small that is.
const LEAST_PINNED_BYTES: u64 = 32 << 20;

/// The service for the clients of one node.
#[derive(Debug)]
pub struct ClientService {
    limits: ServiceLimits,
    users: Users,
    strangers: Strangers,
    audit_log: Option<&'static dyn AuditLog>,
    watches: WatchRequests,
    pins: Pins,
    transfers: Transfers,
    lease_reads: LeaseReads,
    own_state: OwnState,
    catch_up: CatchUp,
    maintenance: Maintenance,
    orders: Orders,
    latencies: Latencies,
    clients: Clients,
    slow_log: SlowLog,
    observers: Vec<AssertUnwindSafe<Box<dyn Observer>>>,
    /// Present once it is shared.
    redis_lease: Option<Arc<RedisLease>>,
    /// The connections of gateways that have ended in this iteration.
    ended_relays: Vec<ConnectionId>,
    backups: u64,
    archivers: Archivers,
    /// What is sent with the status; `None` in a node that is not monitored.
    statistics: Option<Box<NodeStatistics>>,
    /// The latest measurement, if the driver makes any.
    memory: Option<NodeMemory>,
    /// How many keys the last read examined.
    last_effort: usize,
}

impl ClientService {
    /// Creates the service of one node.
    #[must_use]
    pub fn new(settings: ServiceSettings) -> Self {
        let ServiceSettings { limits, .. } = settings;
        let pinned_bytes = settings.pinned_bytes.unwrap_or(limits.policy.history_bytes.max(LEAST_PINNED_BYTES));

        let mut service = Self {
            limits,
            users: Users::default(),
            strangers: Strangers::default(),
            audit_log: settings.audit_log,
            watches: WatchRequests::new(limits.unwritten_bytes),
            pins: Pins::new(pinned_bytes),
            transfers: Transfers::default(),
            lease_reads: LeaseReads::default(),
            own_state: OwnState::default(),
            catch_up: CatchUp::Due(Instant(0)),
            maintenance: Maintenance::default(),
            orders: Orders::default(),
            latencies: Latencies::default(),
            clients: Clients::default(),
            slow_log: SlowLog::default(),
            observers: settings.observers.into_iter().map(AssertUnwindSafe).collect(),
            redis_lease: None,
            ended_relays: Vec::new(),
            backups: 0,
            archivers: Archivers::default(),
            statistics: None,
            memory: None,
            last_effort: 1,
        };

        service.maintenance.history_age = settings.history_age;
        service.maintenance.former_policy = settings.former_policy;
        service.maintenance.is_quota_shared = settings.is_quota_shared;

        service.users.callers.tokens.life = settings.token_life;
        service.users.callers.allows_plaintext = settings.allows_plaintext_passwords;
        service.users.wall_clock = settings.wall_clock;
        service.users.has_redis_password = settings.has_redis_password;
        settings.initial_root.into_iter().for_each(|hash| service.users.set_initial_root(hash));
        service.strangers.are_expected = settings.expects_strangers;

        service.orders.profile = settings.profile;
        service.slow_log.threshold = settings.slow_threshold;
        service.clients.foreign = settings.foreign_clients;
        service
    }

    /// Publishes the read lease from the next iteration on, and returns where.
    pub fn share_redis_lease(&mut self) -> Arc<RedisLease> {
        Arc::clone(self.redis_lease.get_or_insert_default())
    }

    /// Returns the passwords that the driver must hash, off the event loop. For `raftd` and the simulator.
    pub fn password_jobs(&mut self) -> Receiver<PasswordJob> {
        self.users.password_jobs()
    }

    /// Takes the result of a password job. A [`Service::turn`] must follow.
    pub fn handle_derived(&mut self, derived: Result<DerivedKey, String>) {
        self.users.derived = Some(derived);
    }
}

impl Service<KvMachine> for ClientService {
    type Waiter = Waiting;

    fn wording(&self) -> &'static [(&'static str, &'static str)] {
        crate::wording::FOR_OPERATORS
    }

    fn handle_connected(&mut self, connection: ConnectionId, caller: Caller) {
        self.strangers.handle_connected(connection, &caller);
        self.users.callers.add(connection, caller);
    }

    fn handle_frame(
        &mut self,
        now: Instant,
        connection: ConnectionId,
        frame: Frame,
        node: &mut Node<'_>,
        replies: &mut Replies,
    ) {
        if frame.kind != FrameKind::Request {
            replies.closed.push((connection, format!("expected a request, received a frame of kind {:?}", frame.kind)));
            return;
        }

        let (Request { id, timeout_ms, body }, origin) = match postcard::take_from_bytes(&frame.header) {
            Ok(request) => request,
            Err(error) => {
                replies.closed.push((connection, format!("malformed request: {error}")));
                return;
            }
        };

        let id = RequestId { connection, number: id };
        if body == disguise::PROBE {
            // It is not counted, so that an idle client shows as idle.
            return Context::new(now, node, replies).reply(id, Ok(ResponseBody::Unwatched));
        }

        let timeout = Duration::from_millis(timeout_ms.into()).min(MAX_TIMEOUT);
        let payload_bytes = frame.payload.len();
        let call = ApiCall::decode(body, frame.payload);

        // Only what travels as a write can be malformed.
        let receipt = Receipt { operation: call.as_ref().map_or(CallKind::Write, CallKind::of), at: now };
        let mut request = PendingRequest::new(receipt, id, timeout);
        request.waited = self.slow_log.waited(now);
        self.clients.note_request(
            connection,
            now,
            if receipt.operation == CallKind::Write { payload_bytes } else { 0 },
        );

        let mut context = Context::new(now, node, replies);
        let callers = &mut self.users.callers;
        request.identity = callers.sender(connection, context.store().auth(), now);
        // Any other client could put a false address into the logs.
        if !origin.is_empty() && callers.is_relayed(connection) {
            request.origin = postcard::from_bytes(origin).ok();
        }

        if let (Some(log), Ok(call)) = (self.audit_log, &call) {
            let address = request.origin.or_else(|| callers.address(connection));
            request.audit = Audit::of(log, callers.name(connection), address, call);
        }

        let audit = request.audit.clone();
        let handled = call.and_then(|call| self.handle_call(request, call, payload_bytes, &mut context));
        if let Err(error) = handled {
            audit.log(Err(&error));
            context.reply(id, Err(error));
        }

        context.record_response(receipt, &mut self.latencies);
    }

    fn handle_answer(
        &mut self,
        now: Instant,
        waiter: Waiting,
        answer: Answer,
        node: &mut Node<'_>,
        replies: &mut Replies,
    ) {
        let Waiting::Client(ClientRequest(request)) = waiter else {
            return self.maintenance.handle_answer(now, &answer);
        };
        if let Some(Continuation::Order(id)) = request.read {
            return self.orders.handle_answer(now, id, &answer);
        }
        if let Some(Continuation::CatchUp) = request.read {
            return self.catch_up.handle_answer(now, &answer);
        }

        self.last_effort = 1;
        // An overloaded node does not read for clients that have stopped waiting.
        let is_late = answer == Answer::ReadReady && now > request.deadline;
        let answer = if is_late { Answer::Failed(Failure::Timeout) } else { answer };
        let (id, receipt, mut context) = (request.id, request.receipt, Context::new(now, node, replies));
        let audit = request.audit.clone();
        let is_slow = self.slow_log.is_slow(receipt.at, now);
        let slow = is_slow.then(|| Some((request.arrival(), complete::subject(&request, &answer)?))).flatten();
        let admitted = if answer == Answer::ReadReady {
            self.strangers.check(id.connection, &mut self.users, self.catch_up, &context)
        } else {
            Ok(())
        };
        if let Err(error) = admitted.and_then(|()| self.complete(request, answer, &mut context)) {
            audit.log(Err(&error));
            self.transfers.handle_failed(id);
            context.reply(id, Err(error));
        }
        if let (Some((arrival, subject)), Some(outcome)) = (slow, context.outcome()) {
            self.slow_log.note_slow(arrival, subject, outcome.name(), now);
        }
        context.record_response(receipt, &mut self.latencies);
    }

    fn last_effort(&self) -> usize {
        self.last_effort
    }

    fn is_short(&self, waiter: &Waiting) -> bool {
        let Waiting::Client(ClientRequest(request)) = waiter else { return true };
        request.read.as_ref().is_none_or(Continuation::is_short)
    }

    fn handle_left(&mut self, connection: ConnectionId, replies: &mut Replies) {
        // Any other client may have closed only its half, and still expect its writes to be done.
        if self.users.callers.is_relayed(connection) {
            self.ended_relays.push(connection);
        }

        if let Some(caller) = self.users.callers.remove(connection) {
            self.slow_log.end_connection(connection, caller);
        }
        self.slow_log.write(&self.users.callers);
        self.strangers.handle_left(connection);
        self.clients.remove(connection);
        self.transfers.end_connection(connection);
        self.watches.end_connection(connection, replies);
    }

    fn handle_pushed(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) {
        self.watches.note_written(connection, frames, size_bytes);
    }

    fn turn(&mut self, now: Instant, node: &mut Node<'_>, replies: &mut Replies) -> bool {
        if let Some(lease) = &self.redis_lease {
            lease.publish(node);
        }
        for observer in &mut self.observers {
            observer.observe(now, node, memory::is_full(self.memory.as_ref(), node.machine().store()));
        }

        let mut context = Context::new(now, node, replies);
        self.watches.recheck(&mut self.users.callers, &mut context);
        self.watches.advance(&self.users.callers, &mut context);
        if !self.pins.enforce(now, self.watches.oldest_needed(), context.store()) {
            self.watches.give_up_before(context.store().oldest_revision());
        }

        self.own_state.observe(context.node);
        self.slow_log.end_iteration(now, context.node);
        self.slow_log.write(&self.users.callers);

        let mut has_requested = self.lease_reads.confirm(&mut self.latencies, &mut context);
        // A new context, which has no outcome of a watch.
        let mut context = Context::new(now, node, replies);
        has_requested |= self.users.advance(&mut self.latencies, &mut context);
        has_requested |= self.catch_up.advance(now, context.node);
        has_requested |= self.advance_transfers(&mut context);
        self.strangers.observe(&mut self.users, self.catch_up, &context);

        for connection in self.ended_relays.drain(..) {
            context.node.withdraw(ClientName { connection: connection.0, origin: 0 }, None);
            has_requested = true;
        }

        let (entries, has_ordered) = self.orders.advance(now, context.node);
        has_requested |= has_ordered;
        for entry in entries.into_iter().chain(self.users.due_initialization(&mut context)) {
            self.maintenance.propose(now, entry, context.node);
            has_requested = true;
        }

        self.maintenance.propose_due(now, &self.limits.policy, context.node) || has_requested
    }

    fn next_wakeup(&self) -> Option<Instant> {
        self.watches
            .next_wakeup()
            .into_iter()
            .chain(self.maintenance.next_wakeup())
            .chain(self.users.next_wakeup())
            .chain(self.transfers.next_wakeup())
            .min()
    }
}
