//! The clients that get something unasked: one subscribes to a channel, and one caches and watches a key.

use redis_resp::Reply;

use super::Redis;
use super::commands::outcome_of;
use crate::coverage::Count;
use crate::world::World;

const EACH_MESSAGE_ONCE: &str = "A Redis subscriber gets each message once";
const WATCH_HOLDS: &str = "A Redis transaction fails if a watched key has changed";
const NO_STALE_CACHE: &str = "A Redis client learns when its cache is stale";

impl Redis {
    /// Returns whether `reply` is a message or an invalidation, and so answers no command.
    pub(super) fn take_push(&mut self, world: &mut World, reply: &Reply) -> bool {
        let Reply::Push(items) = reply else { return false };

        match items.as_slice() {
            [Reply::Bulk(kind), _, text] if kind == "message" => {
                world.coverage.count(Count::RedisMessage);
                let verdict = world.checkers.redis_messages.received(outcome_of(text).flatten().unwrap_or_default());
                world.require_property(EACH_MESSAGE_ONCE, verdict);
            }
            [Reply::Bulk(kind), _] if kind == "invalidate" => {
                world.coverage.count(Count::RedisInvalidation);
                self.cached = None;
            }
            _ => return false,
        }
        true
    }

    pub(super) fn check_watch(&mut self, world: &mut World, value: &Reply) {
        if let Some(watched) = self.watched.take().filter(|watched| watched != value) {
            world.require_property(WATCH_HOLDS, Err(format!("{watched:?} has become {value:?}")));
        }
    }

    pub(super) fn cache(&mut self, world: &mut World, value: &Reply) {
        if let Some(cached) = self.cached.replace(value.clone()).filter(|cached| cached != value) {
            world.require_property(
                NO_STALE_CACHE,
                Err(format!("{cached:?} has become {value:?} without an invalidation")),
            );
        }
    }
}
