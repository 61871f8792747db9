//! Clients that time out and go on at another node, while their former node still has their commands.

use std::collections::VecDeque;
use std::time::Duration;

use redis_engine::{ClientEvent, ClientId, Doubt, Reason};

use super::Redis;
use super::commands::Call;
use super::interruptions::Exposure;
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
    /// Other than pops.
    has_writes: bool,
    has_pops: bool,
    /// Whether the end of the connection is lost, because its node is cut off.
    has_vanished: bool,
}

/// Checks that the node of a connection lets it go on at another executor.
fn check_resending(way: &Way, doubt: Option<Doubt>) -> Result<(), Reason> {
    way.session.as_ref().ok_or(Reason::RELAY_LOST)?.check_resending(doubt)
}

impl Redis {
    /// Takes a connection that looks for an executor, and whose client closes it now.
    pub(super) fn leave_behind(&mut self, world: &mut World, mut way: Way, calls: &VecDeque<Call>) {
        let has_writes = calls.iter().any(|call| call.is_write() && !matches!(call, Call::Pop));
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
        let now = Duration::from_nanos(world.now);
        let doubt = way.presence.doubt(now, has_vanished.then_some(now));
        if check_resending(&way, doubt).is_err() || !self.attach(world, &mut way) {
            return;
        }

        way.send(world, self.delay(), ClientEvent::Closed);
        let is_late = has_vanished || world.now >= way.detached_at + SECONDS / 2;
        // A worker that has vanished cannot be told from one that waits.
        if (has_pops && !has_vanished) || (has_writes && is_late) {
            world.require(Err(Violation::new(NOTHING_IS_RESENT, format!("connection {} goes on", id.0))));
        }
    }

    /// Whether a connection whose client is still there goes on. Its node may have been absent.
    pub(super) fn may_resume(
        &mut self,
        world: &mut World,
        way: &Way,
        calls: &VecDeque<Call>,
        exposure: Exposure,
    ) -> bool {
        let now = Duration::from_nanos(world.now);
        let absent_until = if self.has_mishap(world) { Some(now) } else { self.absent_until(world, way.home) };
        let doubt = way.presence.doubt(now, absent_until);
        let was_absent = doubt == Some(Doubt::NodeWasAbsent);
        let only_pops = calls.iter().all(|call| matches!(call, Call::Pop));

        let Err(reason) = check_resending(way, doubt) else {
            world.coverage.add(Count::RedisWorkerKept, (was_absent && only_pops && !calls.is_empty()).into());
            return true;
        };
        self.judge_interruption(world, way.home, exposure, &reason.text);

        let is_excused = (was_absent && !only_pops) || (way.is_half_closed && !calls.is_empty());
        if !is_excused {
            world.require(Err(Violation::new(OTHERS_ARE_KEPT, format!("connection {} is closed", way.id.0))));
        }
        false
    }
}
