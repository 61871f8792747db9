//! The node that has a client's socket. Here each client has its own, which outlives all executors. It shares only the pauses of one
//! server, and what that knows about the leader.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use redis_engine::{Anybody, ClientEvent, ClientId, InputBudget, Peer, Presence, Session, SessionId};
use redis_state::Progress;

use super::{Redis, RedisEvent};
use crate::time::{SECONDS, Time};
use crate::world::World;

/// A connection's way to its executor.
pub(super) struct Way {
    /// Another one for each executor.
    pub(super) id: ClientId,
    /// The server whose pauses its node shares, until it reaches the next executor.
    pub(super) home: usize,
    /// `None` while it has no executor.
    pub(super) node: Option<usize>,
    /// `None` for a connection that ends with its executor.
    pub(super) session: Option<Session>,
    pub(super) presence: Presence,
    pub(super) is_half_closed: bool,
    pub(super) detached_at: Time,
    pub(super) settled: Option<Progress>,
    /// From the present executor.
    pub(super) received_bytes: u64,
    /// When the last thing that it has sent reaches the executor.
    arrives_at: Time,
}

impl Way {
    pub(super) fn send(&mut self, world: &mut World, delay: Time, what: ClientEvent) {
        let Some(node) = self.node else { return };

        self.arrives_at = self.arrives_at.max(world.now + delay);
        world.schedule_redis(self.arrives_at, RedisEvent::ToExecutor { node, connection: self.id, what });
    }

    pub(super) fn send_input(&mut self, world: &mut World, delay: Time, input: Vec<u8>) {
        self.presence.note_input(Duration::from_nanos(world.now));
        if let Some(session) = &mut self.session {
            session.note_input(&input);
        }
        self.send(world, delay, ClientEvent::Input(input.as_slice().into()));
    }

    pub(super) fn half_close(&mut self, world: &mut World, delay: Time) {
        self.is_half_closed = true;
        self.presence.note_end();
        self.send(world, delay, ClientEvent::InputEnded);
    }
}

impl Redis {
    pub(super) fn open_way(&mut self, world: &mut World, gateway: u64, has_session: bool) -> Option<Way> {
        let id = SessionId { gateway, connection: self.last_connection };
        let session = has_session.then(|| Session::new(id, InputBudget::within(1 << 20)));

        let mut way = Way {
            id: ClientId::default(),
            home: 0,
            node: None,
            session,
            presence: Presence::default(),
            is_half_closed: false,
            detached_at: 0,
            settled: None,
            received_bytes: 0,
            arrives_at: 0,
        };
        self.attach(world, &mut way).then_some(way)
    }

    /// Chooses any executor, which may be that of an epoch that is over. Returns whether there is one.
    pub(super) fn attach(&mut self, world: &mut World, way: &mut Way) -> bool {
        let mut open = Vec::from_iter(self.gateways.iter_mut().filter(|(_, gateway)| gateway.is_open()));
        let chosen = self.random.index(open.len());
        let Some((node, gateway)) = open.get_mut(chosen) else { return false };

        let is_resumed = way.id != ClientId::default();
        self.last_connection += 1;
        way.id = ClientId(self.last_connection);
        way.node = Some(**node);
        // Half of the sockets are at the leader, as Sentinel advises.
        way.home = if way.id.0.is_multiple_of(2) { **node } else { way.id.0 as usize / 2 % world.scenario.nodes };
        way.settled = gateway.accept(way.id, is_resumed);
        way.received_bytes = 0;
        way.arrives_at = 0;
        way.presence.note_attachment(Duration::from_nanos(world.now));

        let (ticket, input) = way.session.as_ref().map(|session| session.attach(self.last_connection)).unzip();
        let peer = Peer { address: SocketAddr::from((Ipv4Addr::LOCALHOST, 0)), user: Arc::new(Anybody) };
        way.send(world, self.delay(), ClientEvent::opened(peer, ticket));
        way.send(world, self.delay(), ClientEvent::Input(input.unwrap_or_default()));
        if way.is_half_closed {
            way.send(world, self.delay(), ClientEvent::InputEnded);
        }
        true
    }

    /// Returns whether the connection can go on. What it has sent may arrive even after it has.
    pub(super) fn detach(&mut self, world: &mut World, way: &mut Way) -> bool {
        let can_go_on = way.session.as_mut().is_some_and(|session| session.detach(way.settled).is_ok());

        if can_go_on {
            way.send(world, self.random.below(SECONDS / 4), ClientEvent::Lost);
            way.node = None;
            way.detached_at = world.now;
            way.presence.note_waiting(Duration::from_nanos(world.now));
            world.schedule_redis(world.now + self.delay(), RedisEvent::Resume { connection: way.id });
        }
        can_go_on
    }
}
