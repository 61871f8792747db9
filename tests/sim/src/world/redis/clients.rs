//! The connections of Redis clients. A client sends a pipeline, waits for its replies, and pauses. It repeats nothing: if its
//! connection ends, the outcome of what it has sent stays unknown.

use std::collections::VecDeque;

use redis_engine::{ClientId, Delivery};
use redis_resp::Reply;

use super::commands::{Call, Role};
use super::{Redis, RedisEvent, Upward};
use crate::checkers::Violation;
use crate::coverage::Count;
use crate::time::{MILLIS, SECONDS, Time};
use crate::world::World;

/// How long a client waits for its replies. A worker blocks for less.
const PATIENCE: Time = 4 * SECONDS;
/// The longest pauses between two pipelines. Most are short, so that commands come in bursts and meet each other.
const PAUSES: [Time; 5] = [0, 10 * MILLIS, 100 * MILLIS, SECONDS, 6 * SECONDS];

pub(super) struct Client {
    role: Role,
    /// Counts its timers; only the last one is valid.
    serial: u64,
    connection: Option<Connection>,
}

struct Connection {
    id: ClientId,
    node: usize,
    /// When the last thing that it has sent reaches the executor.
    arrives_at: Time,
    received_bytes: u64,
    unread: Vec<u8>,
    calls: VecDeque<Call>,
}

impl Connection {
    fn send(&mut self, world: &mut World, delay: Time, what: Upward) {
        self.arrives_at = self.arrives_at.max(world.now + delay);
        world.schedule_redis(self.arrives_at, RedisEvent::ToExecutor { node: self.node, connection: self.id, what });
    }
}

pub(super) fn all() -> Vec<Client> {
    let roles = [Role::Reader, Role::Writer, Role::Writer, Role::Worker, Role::Worker, Role::Prober];
    roles.into_iter().map(|role| Client { role, serial: 0, connection: None }).collect()
}

impl Redis {
    fn client(&mut self, client: usize) -> &mut Client {
        self.clients.get_mut(client).expect("a client of this run")
    }

    fn act_after(&mut self, world: &mut World, client: usize, time: Time) {
        self.client(client).serial += 1;
        world.schedule_redis(world.now + time, RedisEvent::Client { client, serial: self.client(client).serial });
    }

    fn pause(&mut self, world: &mut World, client: usize) {
        let role = self.client(client).role;
        let longest = match role {
            Role::Prober if self.prober.reads_left > 0 => 2 * MILLIS,
            Role::Prober => 10 * SECONDS,
            Role::Reader | Role::Writer | Role::Worker | Role::Auditor => self.random.pick(&PAUSES),
        };
        let time = self.random.below(longest);
        self.act_after(world, client, time);
    }

    /// Cuts the pause of the client that reads probes short.
    pub(super) fn wake_prober(&mut self, world: &mut World) {
        let is_pausing =
            |client: &Client| client.connection.as_ref().is_none_or(|connection| connection.calls.is_empty());
        if let Some(prober) =
            self.clients.iter().position(|client| matches!(client.role, Role::Prober) && is_pausing(client))
        {
            self.pause(world, prober);
        }
    }

    pub(super) fn start_clients(&mut self, world: &mut World) {
        (0..self.clients.len()).for_each(|client| self.pause(world, client));
    }

    pub(super) fn stop_clients(&mut self, world: &mut World) {
        (0..self.clients.len()).for_each(|client| self.disconnect(world, client));
    }

    /// Reads everything, once no worker is connected any more and no earlier attempt is in progress.
    pub(super) fn audit(&mut self, world: &mut World) {
        if self.gateways.values().all(|gateway| gateway.open_connections().unwrap_or(0) == 0) {
            self.disconnect(world, 0);
            self.send_pipeline(world, 0, Role::Auditor);
        }
    }

    pub(super) fn client_acts(&mut self, world: &mut World, client: usize, serial: u64) {
        let Client { role, serial: valid, ref connection } = *self.client(client);
        if serial != valid {
            return;
        }
        if world.is_healed || connection.as_ref().is_some_and(|connection| !connection.calls.is_empty()) {
            self.disconnect(world, client);
        }
        if !world.is_healed {
            self.send_pipeline(world, client, role);
        }
    }

    fn send_pipeline(&mut self, world: &mut World, client: usize, role: Role) {
        let Some(mut connection) = self.client(client).connection.take().or_else(|| self.connect()) else {
            return self.act_after(world, client, 300 * MILLIS);
        };
        let mut bytes = Vec::new();
        for call in self.draw_pipeline(world, client, role, &mut bytes) {
            world.trace.line(world.now, || format!("r{client} → n{} {call:?}", connection.node + 1));
            connection.calls.push_back(call);
        }
        let rest = self.random.chance(200).then(|| bytes.split_off(self.random.index(bytes.len())));
        for piece in std::iter::once(bytes).chain(rest) {
            connection.send(world, self.delay(), Upward::Input(piece));
        }
        self.client(client).connection = Some(connection);
        let patience = if self.has_mishap(world) { self.delay() } else { PATIENCE };
        self.act_after(world, client, patience);
    }

    /// Connects to any executor, which may be that of an epoch that is over.
    fn connect(&mut self) -> Option<Connection> {
        let mut open: Vec<_> =
            self.gateways.iter_mut().filter(|(_, gateway)| gateway.open_connections().is_some()).collect();
        let chosen = self.random.index(open.len());
        let (node, gateway) = open.get_mut(chosen)?;
        self.last_connection += 1;
        let id = ClientId(self.last_connection);
        gateway.accept(id);
        let (unread, calls) = Default::default();
        Some(Connection { id, node: **node, arrives_at: 0, received_bytes: 0, unread, calls })
    }

    /// The client gives its connection up. The executor learns that later, and may serve it until then.
    fn disconnect(&mut self, world: &mut World, client: usize) {
        let Some(mut connection) = self.client(client).connection.take() else { return };
        world.trace.line(world.now, || format!("r{client} loses its connection"));
        world.coverage.add(Count::RedisUnknown, connection.calls.len() as u64);
        connection.calls.iter().for_each(|call| call.abandon(world));
        if self.random.chance(500) {
            connection.send(world, self.delay(), Upward::InputEnded);
        }
        connection.send(world, self.random.below(300 * MILLIS), Upward::Closed);
    }

    pub(super) fn reach_client(&mut self, world: &mut World, id: ClientId, delivery: Option<Box<Delivery>>) {
        let is_its = |client: &Client| client.connection.as_ref().is_some_and(|connection| connection.id == id);
        let Some(client) = self.clients.iter().position(is_its) else { return };
        let Some(delivery) = delivery.filter(|_| !self.has_mishap(world)) else {
            self.disconnect(world, client);
            return self.pause(world, client);
        };
        let Some(mut connection) = self.client(client).connection.take() else { return };
        connection.received_bytes += delivery.bytes.len() as u64;
        if delivery.wants_report && !self.has_mishap(world) {
            // A late report meets the receipts of the next pops in the pipeline.
            let delay = if connection.calls.len() > 1 { self.random.below(SECONDS) } else { self.delay() };
            connection.send(world, delay, Upward::Written(connection.received_bytes));
        }
        connection.unread.extend(delivery.bytes);
        while let Ok(Some((reply, size_bytes))) = Reply::decode(&connection.unread)
            && let Some(call) = connection.calls.pop_front()
        {
            connection.unread.drain(..size_bytes);
            world.trace.line(world.now, || format!("r{client} ← {call:?}: {reply:?}"));
            self.take_reply(world, call, &reply);
        }
        // Only a page of a long reply ends within one, and an executor has no reason to close the connection of such a client.
        let is_page = delivery.wants_report && !connection.calls.is_empty();
        if (!connection.unread.is_empty() && !is_page) || delivery.close.is_some() {
            let what = format!("r{client} gets \"{}\" and {:?}", connection.unread.escape_ascii(), delivery.close);
            world.require(Err(Violation::new("Clients and servers understand each other", what)));
        }
        if connection.calls.is_empty() {
            self.pause(world, client);
        }
        self.client(client).connection = Some(connection);
    }
}
