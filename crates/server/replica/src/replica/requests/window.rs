//! How much may be in flight: enough to keep links, disks and state machines busy, and little more. A command in the log
//! can be neither refused nor overtaken, so the rest waits in front of it.
//!
//! No capacity is configured. The last command of each batch is a *probe*, which measures how much is completed while
//! it is in flight. The window is what that rate completes in the *target* time. Whatever the bottleneck is, the window
//! therefore grows while commands take less than that, and shrinks while they take more.
//!
//! Commands may also take long without any queue, because the members are far apart or each sync is slow. So the target
//! follows the time of a lone command. To measure that, the window *drains* now and then, as in TCP's BBR.

use std::time::Duration;

use raft_core::Instant;

use super::ticket::{QueuedCommand, Ticket};

/// The window while no rate is known: some 200 small commands, or half a second of a link with 2 Mbit/s.
const INITIAL_COST: u64 = 128 << 10;
/// The smallest window for a log, of four small commands.
const LEAST_LOG_COST: u64 = 2 << 10;
/// The same for forwarding, of some thirty. Their flight may be long only because others load the leader.
const LEAST_FORWARD_COST: u64 = 16 << 10;

/// The target is this much more than twice the time of a lone command, so that a slow sync does not close the window.
const SLACK: Duration = Duration::from_millis(250);
/// Less than half of the usual timeout.
const MAX_TARGET: Duration = Duration::from_secs(2);
/// For how many target times a measured rate is trusted.
const VALID_FOR: u32 = 4;
/// How many target times lie between two drains. Each leaves the bottleneck idle for less than half of one.
const DRAIN_AFTER: u32 = 10;
/// A shorter measurement says little.
const LEAST_INTERVAL: Duration = Duration::from_millis(1);

/// Enough to reach back over the short flights of a drain.
const KEPT_FLIGHTS: usize = 8;

/// One large command may fill the window for seconds. Small ones may follow it, up to this part of its cost.
const SPARE_PART: u64 = 8;

#[derive(Debug)]
pub(super) struct Window {
    size: u64,
    least_size: u64,
    valid_until: Instant,
    /// How long a command takes that waits for no other.
    lone_time: Option<Duration>,
    is_draining: bool,
    next_drain: Instant,

    /// Urgent commands count apart, so that neither kind shuts the other out.
    in_flight: u64,
    urgent_in_flight: u64,
    spare: u64,

    /// The cost of all completed commands.
    completed: u64,
    /// When the last one was completed, or the window ceased to be empty.
    moved_at: Instant,
    /// The time of the slowest recent probe, and when that was completed.
    slowest: Duration,
    slowest_at: Instant,

    /// The times of the last probes whose flights did not overlap, newest first, and when that one was completed.
    flights: [Duration; KEPT_FLIGHTS],
    flight_ended_at: Instant,
}

/// A command in flight.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sent {
    pub(super) ticket: Ticket,
    pub(super) probe: Option<RateProbe>,
}

/// The window as it was when a command was sent.
#[derive(Clone, Copy, Debug)]
pub(super) struct RateProbe {
    sent_at: Instant,
    moved_at: Instant,
    completed: u64,
    in_flight: u64,
    is_of_drain: bool,
}

impl Window {
    pub(super) fn for_log() -> Self {
        Self::with_least_size(LEAST_LOG_COST)
    }

    pub(super) fn for_forwarding() -> Self {
        Self::with_least_size(LEAST_FORWARD_COST)
    }

    fn with_least_size(least_size: u64) -> Self {
        Self {
            size: INITIAL_COST,
            least_size,
            valid_until: Instant(0),
            lone_time: None,
            is_draining: false,
            next_drain: Instant(0),
            in_flight: 0,
            urgent_in_flight: 0,
            spare: 0,
            completed: 0,
            moved_at: Instant(0),
            slowest: Duration::ZERO,
            slowest_at: Instant(0),
            flights: [Duration::ZERO; KEPT_FLIGHTS],
            flight_ended_at: Instant(0),
        }
    }

    /// How long a command is in flight while the window is full. It may just miss a sync, and then waits for two.
    fn target(&self) -> Duration {
        MAX_TARGET.min(SLACK + 2 * self.lone_time.unwrap_or_default())
    }

    /// How long a command may be in flight at present. A pause lengthens only one flight, so the longest does not count.
    /// Its backlog may lengthen another, but the window soon brings that back to the target.
    pub(super) fn flight_time(&self) -> Duration {
        let mut flights = self.flights;
        flights.sort_unstable();

        let [.., second_longest, _] = flights;
        second_longest.min(self.target())
    }

    fn size(&self, now: Instant) -> u64 {
        if now < self.valid_until { self.size } else { self.size.min(INITIAL_COST) }
    }

    pub(super) fn has_room(&self, now: Instant, command: &QueuedCommand) -> bool {
        let mut size = self.size(now);
        if command.ticket.is_urgent() {
            return self.urgent_in_flight < size.max(INITIAL_COST);
        }

        // Behind a full window, a command with little time left would be done for nothing.
        let time_left = command.deadline.since(now);
        if self.is_draining {
            size = self.least_size;
        } else if time_left < 2 * MAX_TARGET && time_left / 2 < self.target() {
            size = self.scaled(size, time_left / 2, self.target());
        }

        self.in_flight < size || command.ticket.cost <= self.spare
    }

    pub(super) fn enter(&mut self, now: Instant, ticket: &Ticket) {
        if self.in_flight == 0 && self.urgent_in_flight == 0 {
            self.moved_at = now;
        }

        if ticket.is_urgent() {
            self.urgent_in_flight += ticket.cost;
        } else {
            self.in_flight += ticket.cost;
            self.spare = self.spare.checked_sub(ticket.cost).unwrap_or(ticket.cost / SPARE_PART);
        }
    }

    /// The probe for the command that has entered last.
    pub(super) const fn probe(&self, now: Instant) -> RateProbe {
        RateProbe {
            sent_at: now,
            moved_at: self.moved_at,
            completed: self.completed,
            in_flight: self.in_flight,
            is_of_drain: self.is_draining,
        }
    }

    /// Removes a command that was lost or given up, which says nothing about the rate.
    pub(super) fn leave(&mut self, ticket: &Ticket) {
        if ticket.is_urgent() {
            self.urgent_in_flight -= ticket.cost;
        } else {
            self.in_flight -= ticket.cost;
            self.spare = self.spare.min(self.in_flight / SPARE_PART);
        }
    }

    /// Handles a command that has timed out on its way to the leader. It may still take its place in the link, so the room
    /// that it leaves here is not free.
    pub(super) fn shrink_after_timeout(&mut self, now: Instant, sent: &Sent) {
        if let Some(probe) = sent.probe.filter(|probe| now.since(probe.sent_at) > SLACK) {
            self.size = self.size.min(self.measure(now, probe));
        }
    }

    /// Removes a command that has gone all the way.
    pub(super) fn complete(&mut self, now: Instant, sent: &Sent) {
        self.leave(&sent.ticket);
        self.completed = self.completed.wrapping_add(sent.ticket.cost);
        self.moved_at = now;

        let Some(probe) = sent.probe else { return };
        let took = now.since(probe.sent_at);
        if took >= self.slowest || now.since(self.slowest_at) > SLACK {
            self.slowest = took;
            self.slowest_at = now;
        }

        if probe.sent_at >= self.flight_ended_at {
            self.flights.rotate_right(1);
            self.flights[0] = took;
            self.flight_ended_at = now;
        }

        // Later commands can delay it too, if a disk or a machine takes them in the same batch.
        let was_first = probe.in_flight.saturating_sub(sent.ticket.cost) < self.least_size;
        let was_last = self.in_flight < self.least_size || (probe.is_of_drain && self.is_draining);
        let was_alone = was_first && was_last;

        let former_target = self.target();
        if was_alone || self.lone_time.is_none_or(|lone_time| took < lone_time) {
            self.lone_time = Some(took);
        }

        if was_alone && self.is_draining {
            self.end_drain(now, former_target);
        } else {
            self.resize(now, probe);
            self.is_draining |= took > self.target() && now >= self.next_drain;
        }
    }

    /// Returns to the rate before the drain.
    fn end_drain(&mut self, now: Instant, former_target: Duration) {
        self.is_draining = false;
        self.next_drain = now.after(self.target() * DRAIN_AFTER);
        self.set_size(now, self.scaled(self.size(now), self.target(), former_target));
    }

    fn set_size(&mut self, now: Instant, size: u64) {
        self.size = size;
        self.valid_until = now.after(self.target() * VALID_FOR);
    }

    /// The window for the rate that `probe` has seen.
    fn measure(&self, now: Instant, probe: RateProbe) -> u64 {
        // The commands before the probe may have been nearly done, so their time counts too.
        let interval = now.since(probe.moved_at).max(self.slowest).max(LEAST_INTERVAL);
        self.scaled(self.completed.wrapping_sub(probe.completed), self.target(), interval)
    }

    fn resize(&mut self, now: Instant, probe: RateProbe) {
        let measured = self.measure(now, probe);
        let was_slow = now.since(probe.moved_at) > self.target();

        // A low rate with quick commands shows a light load, and not a low capacity.
        if measured >= self.size(now) || was_slow {
            self.set_size(now, measured);
        }
    }

    /// The window for the time `wanted`, if `cost` takes the time `taken`.
    fn scaled(&self, cost: u64, wanted: Duration, taken: Duration) -> u64 {
        let scaled = u128::from(cost) * wanted.as_nanos() / taken.as_nanos();
        u64::try_from(scaled).unwrap_or(u64::MAX).max(self.least_size)
    }
}
