//! The Redis clients of a run under load. Each write has a connection of its own, which its client closes when it gives up.

use std::collections::BTreeMap;

use redis_engine::{ClientEvent, ClientId};
use redis_resp::encode_request;

use super::sessions::Way;
use super::{Downward, Redis, RedisEvent};
use crate::checkers::serving::{Purpose, RedisWrite};
use crate::time::{SECONDS, Time};
use crate::world::World;

const TIMEOUT: Time = 5 * SECONDS;

#[derive(Default)]
pub(super) struct Crowd {
    /// In the order of their beginnings.
    writes: Vec<RedisWrite>,
    /// The connections that wait for a reply, each with the index of its write.
    waiting: BTreeMap<ClientId, (Way, usize)>,
}

impl Crowd {
    pub(super) fn has(&self, connection: ClientId) -> bool {
        self.waiting.contains_key(&connection)
    }
}

impl World {
    pub(crate) fn offer_redis(&mut self, purpose: Purpose, request: &[&[u8]]) {
        self.with_redis(|redis, world| redis.offer(world, purpose, request));
    }

    pub(crate) fn redis_writes(&self) -> &[RedisWrite] {
        self.redis.as_ref().map_or(&[], |redis| &redis.crowd.writes)
    }
}

impl Redis {
    fn offer(&mut self, world: &mut World, purpose: Purpose, request: &[&[u8]]) {
        let index = self.crowd.writes.len();
        self.crowd.writes.push(RedisWrite { purpose, began: world.now, answered: None });
        let Some(mut way) = self.open_way(world, 0, false) else { return };

        let mut input = Vec::new();
        encode_request(request, &mut input);
        way.send_input(world, self.delay(), input);

        if purpose == Purpose::Piped {
            way.half_close(world, self.delay());
        } else {
            world.schedule_redis(world.now + TIMEOUT, RedisEvent::GiveUp { connection: way.id });
        }
        self.crowd.waiting.insert(way.id, (way, index));
    }

    pub(super) fn reach_crowd(&mut self, world: &mut World, connection: ClientId, what: Downward) {
        let Downward::Dispatch(dispatch) = what else { return };
        let Some(kind) = dispatch.delivery.bytes.first() else { return };
        let Some((mut way, index)) = self.crowd.waiting.remove(&connection) else { return };

        let write = self.crowd.writes.get_mut(index).expect("a write of this run");
        write.answered = (*kind != b'-').then_some(world.now);
        world.trace.line(world.now, || format!("Redis: {write:?}"));
        way.send(world, self.delay(), ClientEvent::Closed);
    }

    /// Its node learns only that the input has ended, and keeps the connection for as long as the executor does.
    pub(super) fn give_up(&mut self, world: &mut World, connection: ClientId) {
        if let Some((mut way, _)) = self.crowd.waiting.remove(&connection) {
            way.half_close(world, self.delay());
        }
    }
}
