//! Clients that time out and go on at another node, while their former node still has their commands.

use std::collections::VecDeque;
use std::time::Duration;

use redis_engine::{ClientEvent, ClientId};

use super::Redis;
use super::commands::Call;
use super::sessions::Way;
use crate::checkers::Violation;
use crate::coverage::Count;
use crate::time::SECONDS;
use crate::world::World;

const NOTHING_IS_RESENT: &str = "No Redis write is resent for a client that has left";
const OTHERS_ARE_KEPT: &str = "A Redis connection that is idle, or whose client is known to wait, is kept";

/// What a client has left behind.
pub(super) struct Left {
    way: Way,
    has_writes: bool,
    has_pops: bool,
    /// Whether the end of the connection is lost, because its node is cut off.
    has_vanished: bool,
}

/// Whether the node of a connection lets it go on at another executor.
fn may_resend(world: &World, way: &Way, was_absent: bool) -> bool {
    let now = Duration::from_nanos(world.now);
    let doubt = way.presence.doubt(now, was_absent.then_some(now));
    way.session.as_ref().is_some_and(|session| session.check_resending(doubt).is_ok())
}

impl Redis {
    /// Takes a connection that looks for an executor, and whose client closes it now.
    pub(super) fn leave_behind(&mut self, world: &mut World, mut way: Way, calls: &VecDeque<Call>) {
        let has_writes = calls.iter().any(Call::is_write);
        let has_pops = calls.iter().any(|call| matches!(call, Call::Pop));

        let has_vanished = self.random.chance(500);
        if !has_vanished {
            way.presence.note_end();
        }

        world.coverage.add(Count::RedisWriteLeftBehind, has_writes.into());
        self.left.insert(way.id, Left { way, has_writes, has_pops, has_vanished });
    }

    pub(super) fn resume_left(&mut self, world: &mut World, id: ClientId) {
        let Some(Left { mut way, has_writes, has_pops, has_vanished }) = self.left.remove(&id) else { return };
        if !may_resend(world, &way, has_vanished) || !self.attach(world, &mut way) {
            return;
        }

        way.send(world, self.delay(), ClientEvent::Closed);
        let is_late = has_vanished || world.now >= way.detached_at + SECONDS / 2;
        if has_pops || (has_writes && is_late) {
            world.require(Err(Violation::new(NOTHING_IS_RESENT, format!("connection {} goes on", id.0))));
        }
    }

    /// Whether a connection whose client is still there goes on. Its node may have been absent.
    pub(super) fn may_resume(&mut self, world: &mut World, way: &Way, is_idle: bool) -> bool {
        let was_absent = self.has_mishap(world);
        let goes_on = may_resend(world, way, was_absent);

        let is_excused = !is_idle && (was_absent || way.is_half_closed);
        if !goes_on && !is_excused {
            world.require(Err(Violation::new(OTHERS_ARE_KEPT, format!("connection {} is closed", way.id.0))));
        }
        goes_on
    }
}
