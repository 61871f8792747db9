//! Begins operations, and drives the calls of `kv-client` as its own loop does.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use kv_client::internal::{Action, Call, CallRequest as Wanted, ClientState, ConnectionError, When};
use kv_store::api::Consistency;
use kv_store::ops::OPS_LEVEL;
use kv_store::protocol::ANY_SIZE_LEVEL;
use kv_store::{Command, ReadOptions};

use super::network::Dialled;
use super::reading::Reading;
use super::{Client, Operation, Waits};
use crate::coverage::Count;
use crate::time::{MILLIS, SECONDS, Time};
use crate::workload::{self, Request};
use crate::world::{Event, World};
use crate::{operations, table_requests};

impl World {
    pub(super) fn client(&mut self, client: usize) -> &mut Client {
        self.clients.get_mut(client).expect("a client of this run")
    }

    /// The time by the clock of a client's machine.
    pub(super) fn client_clock(&mut self, client: usize) -> std::time::Instant {
        let (epoch, now) = (self.epoch, self.now);
        epoch + Duration::from_nanos(now - self.client(client).program.suspended.get())
    }

    /// A client's timer: it begins an operation, or what its call waits for is over.
    pub(crate) fn client_acts(&mut self, client: usize, serial: u64) {
        let has_stopped = self.clients_have_stopped;
        let this = self.client(client);
        if this.serial != serial {
            return;
        }
        let Some(operation) = &this.operation else {
            if this.reading.is_some() {
                self.continue_reading(client);
            } else if this.operations_left > 0 && !has_stopped && !self.suspend(client) {
                self.client(client).operations_left -= 1;
                self.begin_drawn(client);
            }
            return;
        };
        match operation.waits_for {
            Waits::Pause => self.report(client, Call::attempt),
            Waits::Connection => self.report(client, |call, library, now| {
                call.handle_unreachable(library, "the server is silent".to_owned(), now)
            }),
            Waits::Response { node, .. } if operation.is_impatient => {
                self.abandon(client);
                if self.random.chance(500) {
                    self.hang_up(client, node);
                }
            }
            Waits::Response { node, process, .. } => {
                let is_there = self.node(node).process(process).is_some();
                let lost = || ConnectionError::Lost("the connection broke".to_owned());
                self.note_no_response(client, if is_there { ConnectionError::Silent } else { lost() });
            }
        }
    }

    pub(super) fn act_at(&mut self, client: usize, at: Time) {
        let this = self.client(client);
        this.serial += 1;
        let serial = this.serial;
        self.schedule(at, Event::Client { client, serial });
    }

    /// Suspends the machine of a client now and then, in place of an operation. Then its estimate of cluster time is behind.
    fn suspend(&mut self, client: usize) -> bool {
        let (now, is_healed) = (self.now, self.is_healed);
        let this = self.client(client);
        if let Some(since) = this.suspended_since.take() {
            this.program.suspended.set(this.program.suspended.get() + now - since);
            return false;
        }
        let is_alone = Rc::strong_count(&this.program) == 1;
        // A session that ends with its write expires soon: late retries find that out.
        let per_mille = if this.program.is_one_shot { 50 } else { 10 };
        if is_healed || !is_alone || !this.random.chance(per_mille) {
            return false;
        }
        this.suspended_since = Some(now);
        let lasts = this.random.between(SECONDS, 4 * SECONDS);
        self.coverage.count(Count::ClientSuspended);
        self.act_at(client, now + lasts);
        true
    }

    // --- operations ----------------------------------------------------------------------------------------------

    fn begin_drawn(&mut self, client: usize) {
        let settings = &self.scenario.settings;
        let (keys, read_per_mille) = (settings.keys, settings.read_per_mille);
        let (impatient_per_mille, short_per_mille) = (settings.impatient_per_mille, settings.short_deadline_per_mille);
        let slot = self.client(client).random.index(keys);
        let key = self.current_key(slot);
        let (ops_per_mille, floor) = (self.ops_per_mille(), self.checkers.real_time.floor());
        let is_any_size = self.checkers.ledger.replica().feature_level() >= ANY_SIZE_LEVEL;
        let may_be_large = self.scenario.settings.has_large_values && is_any_size;
        let this = self.client(client);
        let unique = this.unique();
        let seen = this.seen.get(&key).cloned();
        let request = match this.random.below(20) {
            _ if this.random.chance(ops_per_mille / 5) => {
                operations::draw(&mut this.random, unique, &mut this.lease, floor)
            }
            _ if this.random.chance(ops_per_mille / 5) => {
                let is_large = may_be_large && this.random.chance(100);
                table_requests::Draw { random: &mut this.random, unique, newest: floor, is_large }.request()
            }
            0 | 1 => Request::Special(workload::draw_transfer(&mut this.random, &this.bank)),
            2 => Request::Special(workload::draw_fleeting(&mut this.random, unique)),
            _ => workload::draw(&mut this.random, slot, &key, seen.as_ref(), unique, read_per_mille),
        };
        let is_impatient = this.random.chance(impatient_per_mille);
        let is_short = this.random.chance(short_per_mille);
        let timeout = if is_short { this.random.between(MILLIS, 200 * MILLIS) } else { this.program.timeout };
        self.begin(client, request, key, timeout, is_impatient, None);
    }

    /// A few operations come before their feature level: no server may propose those.
    fn ops_per_mille(&self) -> u64 {
        let is_reached = self.checkers.ledger.replica().feature_level() >= OPS_LEVEL;
        self.scenario.ops_per_mille / if is_reached { 1 } else { 20 }
    }

    /// The key of a slot; another one once it has had its share.
    fn current_key(&mut self, slot: usize) -> Bytes {
        let generation = self.generations.get(slot).copied().unwrap_or_default();
        let key = workload::key_name(slot, generation);
        if !self.checkers.linearizable.is_used_up(&key) {
            return key;
        }
        self.coverage.count(Count::KeyRotated);
        if let Some(generation) = self.generations.get_mut(slot) {
            *generation += 1;
        }
        workload::key_name(slot, generation + 1)
    }

    /// The first client requests something of one server, and has the time for it.
    pub(crate) fn begin_at(&mut self, server: usize, request: Request, key: Bytes, timeout: Time) {
        let Self { clients, scenario, .. } = self;
        clients.first_mut().expect("a run has clients").restart(scenario, timeout);
        self.begin(0, request, key, timeout, false, Some(server));
    }

    pub(super) fn begin(
        &mut self,
        client: usize,
        mut request: Request,
        key: Bytes,
        timeout: Time,
        is_impatient: bool,
        only: Option<usize>,
    ) {
        self.trace.line(self.now, || format!("c{client} asks: {request:?}"));
        let called = self.checkers.linearizable.called(&key);
        let (floor, changes) = (self.checkers.real_time.floor(), self.checkers.ledger.rights.changes());
        let deadline = self.client_clock(client) + Duration::from_nanos(timeout);
        let ops_per_mille = if only.is_none() { self.ops_per_mille() } else { 0 };
        let this = self.client(client);
        this.last_was_done = false;
        if let Request::Range(get, at, pin) = &request {
            let reading = this.reading.insert(Reading::of_range(get, *at, *pin, &mut this.random));
            request = Request::Listing(reading.next_request(&mut this.random));
        }
        let is_op = matches!(request, Request::Op(_)) || this.random.chance(ops_per_mille);
        let read = |query: &kv_store::Query, when| match when {
            When::Now(consistency) if is_op => Wanted::ReadOp(operations::read_of(query, None), consistency),
            When::At(past) if is_op => {
                Wanted::ReadOp(operations::read_of(query, Some(past)), Consistency::Linearizable)
            }
            _ => Wanted::Read { query: query.clone(), when, options: ReadOptions::default() },
        };
        let wanted = match &request {
            Request::Write(command) | Request::Special(command) if is_op => {
                Wanted::write_op(operations::write_of(command.clone()))
            }
            Request::Write(command) | Request::Special(command) => Wanted::write(command.clone()),
            Request::Op(write) => Wanted::write_op(write.clone()),
            Request::Revoke(id) => Wanted::write(Command::RevokeLease { id: *id }),
            Request::Range(..) => unreachable!("it has become its first listing"),
            Request::Listing(read) => {
                Wanted::ReadOp(read.clone(), this.random.pick(&[Consistency::Lease, Consistency::Linearizable]))
            }
            Request::Read(query) if this.random.chance(500) => read(query, When::Now(Consistency::Lease)),
            Request::Read(query) => read(query, When::Now(Consistency::Linearizable)),
            Request::LocalRead(query) => read(query, When::Now(Consistency::Local)),
            Request::PastRead { query, back } => read(query, When::At(workload::revision_before(floor, *back))),
        };
        this.operation = Some(Operation {
            request,
            is_op,
            key,
            call: Call::new(wanted, deadline),
            waits_for: Waits::Pause,
            requests: 0,
            visits: Vec::new(),
            write: None,
            refusal: None,
            is_too_early: false,
            called,
            floor,
            changes,
            newest: this.program.newest.get(),
            is_impatient,
            only,
        });
        self.report(client, Call::attempt);
    }

    /// Reports to the call in progress, and carries out the action that it returns.
    pub(super) fn report(
        &mut self,
        client: usize,
        report: impl FnOnce(&mut Call, &ClientState, std::time::Instant) -> Action,
    ) {
        let now = self.client_clock(client);
        let Client { program, operation: Some(operation), .. } = self.client(client) else { return };
        let action = report(&mut operation.call, &program.library, now);
        self.drive(client, action);
    }

    fn drive(&mut self, client: usize, action: Action) {
        match action {
            Action::Connect { address, until } => match self.connect(client, &address) {
                Dialled::Accepted(greeting) => {
                    self.report(client, |call, library, now| call.handle_connected(library, &greeting, now));
                }
                Dialled::Refused(reason) => {
                    self.report(client, |call, library, now| call.handle_unreachable(library, reason, now));
                }
                Dialled::Silent => self.wait(client, Waits::Connection, until),
            },
            Action::Send { body, payload, until, .. } => self.send_request(client, body, payload, until),
            Action::Wait { until } => self.wait(client, Waits::Pause, until),
            Action::Reconnect => {
                // Those that are open go on with what they carry.
                self.client(client).connections.clear();
                self.coverage.count(Count::Renewed);
                self.report(client, Call::attempt);
            }
            Action::Finish(result) => self.finish(client, result),
        }
    }

    pub(super) fn wait(&mut self, client: usize, waits_for: Waits, until: std::time::Instant) {
        let lasts = until.saturating_duration_since(self.client_clock(client));
        if let Some(operation) = &mut self.client(client).operation {
            operation.waits_for = waits_for;
        }
        self.act_at(client, self.now + u64::try_from(lasts.as_nanos()).unwrap_or(0));
    }

    /// The request in flight has no response.
    pub(super) fn note_no_response(&mut self, client: usize, why: ConnectionError) {
        self.report(client, |call, library, now| call.handle_no_response(library, &why, now));
    }
}
