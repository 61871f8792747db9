//! When a waiting command is refused, and what the log says about that.
//!
//! Only its own deadline decides. It waits for as long as it could still be completed, whatever happens to the others.

use std::time::Duration;

use raft_core::Instant;

use super::ticket::QueuedCommand;
use crate::machine::label::Class;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// For the way of the answer to its client, and for the time until the next look at the deadlines.
const ANSWER_TIME: Duration = Duration::from_millis(250);
/// Flights vary, and a forwarded command may have to wait at the leader again.
const NEEDED_FLIGHTS: u32 = 3;
/// An overload is over when nothing was refused for this long.
const OVER_AFTER: Duration = Duration::from_secs(5);

/// Whether `command` has too little time left, while commands are in flight for `flight_time`.
pub(super) fn is_too_late(now: Instant, command: &QueuedCommand, flight_time: Duration) -> bool {
    if command.ticket.label.class == Class::Accepted {
        return false;
    }

    // The others may take long only because they are large, so each command may wait for a part of its time.
    let needed = (ANSWER_TIME + NEEDED_FLIGHTS * flight_time).min(command.timeout() * 3 / 5);
    command.deadline.since(now) < needed
}

/// Counts the refusals, and logs the first and the end of a series.
#[derive(Debug, Default)]
pub(super) struct Refusals {
    overload: Option<Overload>,
    /// Since the start.
    pub(super) count: u64,
}

#[derive(Debug)]
struct Overload {
    began: Instant,
    last_refusal: Instant,
    refused_before: u64,
}

impl Refusals {
    pub(super) fn note(&mut self, shared: &mut Shared, command: &QueuedCommand) {
        let now = shared.now;

        let overload = self.overload.get_or_insert_with(|| {
            shared.events.push(NodeEvent::Overloaded { waited: now.since(command.arrived) });
            Overload { began: now, last_refusal: now, refused_before: self.count }
        });
        overload.last_refusal = now;
        self.count += 1;
    }

    pub(super) fn end_if_over(&mut self, shared: &mut Shared) {
        let is_over = |overload: &mut Overload| shared.now.since(overload.last_refusal) >= OVER_AFTER;
        let Some(Overload { began, last_refusal, refused_before }) = self.overload.take_if(is_over) else { return };

        let refused = self.count - refused_before;
        shared.events.push(NodeEvent::OverloadOver { lasted: last_refusal.since(began), refused });
    }
}
