//! How long a command may wait for the window before it is refused.
//!
//! A *burst* drains in time, so a command may wait for most of its timeout. Once that was not enough, the queue is a
//! *standing* one, in the words of CoDel (Nichols and Jacobson 2012). Waiting in it gains nothing, so commands are then
//! refused after a small part of their timeout, and the others are answered early.

use std::time::Duration;

use raft_core::Instant;

use super::ticket::QueuedCommand;
use crate::machine::label::Class;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;
use crate::replica::shared::pending::RequestId;

/// A refusal after this wait shows a standing queue. After a shorter one, it may only show an impatient client.
const STANDING_AFTER: Duration = Duration::from_secs(1);
/// A standing queue must still hold enough to fill the window when a whole batch leaves that.
const STANDING_WAIT: Duration = Duration::from_millis(500);
/// An overload is over when nothing was refused for this long.
const OVER_AFTER: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(super) struct Shedding {
    overload: Option<Overload>,
    /// The commands that were refused since the start.
    pub(super) refused: u64,
}

#[derive(Debug)]
struct Overload {
    began: Instant,
    last_refusal: Instant,
    refused_before: u64,
    is_standing: bool,
}

impl Shedding {
    /// `target` is the time that the command would still need after its wait. Those that are `next_up` are no part
    /// of a standing queue.
    pub(super) fn has_waited_too_long(
        &self,
        now: Instant,
        command: &QueuedCommand,
        target: Duration,
        next_up: &[RequestId],
    ) -> bool {
        let timeout = command.timeout();
        let reserve = (target * 3 / 2).clamp(timeout / 4, timeout * 3 / 5);
        let in_burst = timeout - reserve;

        let is_standing = self.overload.as_ref().is_some_and(|overload| overload.is_standing);
        let limit = match command.ticket.label.class {
            Class::Accepted => return false,
            Class::Ordinary if is_standing && !next_up.contains(&command.ticket.request) => {
                STANDING_WAIT.clamp(timeout / 10, timeout / 4)
            }
            Class::Ordinary | Class::Urgent => in_burst,
        };
        now.since(command.arrived) > limit
    }

    pub(super) fn note_refusal(&mut self, shared: &mut Shared, command: &QueuedCommand) {
        let now = shared.now;
        let waited = now.since(command.arrived);

        let overload = self.overload.get_or_insert_with(|| {
            shared.events.push(NodeEvent::Overloaded { waited });
            Overload { began: now, last_refusal: now, refused_before: self.refused, is_standing: false }
        });
        overload.last_refusal = now;
        overload.is_standing |= waited >= STANDING_AFTER;
        self.refused += 1;
    }

    pub(super) fn end_if_over(&mut self, shared: &mut Shared) {
        let is_over = |overload: &mut Overload| shared.now.since(overload.last_refusal) >= OVER_AFTER;
        let Some(Overload { began, last_refusal, refused_before, .. }) = self.overload.take_if(is_over) else { return };

        let refused = self.refused - refused_before;
        shared.events.push(NodeEvent::OverloadOver { lasted: last_refusal.since(began), refused });
    }
}
