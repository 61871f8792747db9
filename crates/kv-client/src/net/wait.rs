//! How long one request waits for its response.

use std::time::Duration;

use tokio::time::Instant;

use crate::net::silence::Traffic;
use crate::net::slots::Kind;

/// A transfer is in progress if more than this moves between two checks. Probes and errors are smaller.
const TRANSFER_BYTES: u64 = 1 << 10;

/// The time limits of one request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    /// When it has failed, unless request or response still make progress over a slow network.
    pub(crate) until: Instant,
    /// When the caller gives up.
    pub(crate) deadline: Instant,
    /// Whether the server has until the deadline, as long as it responds to probes. Otherwise it has until `until`. This is
    /// for requests that a retry would only slow down.
    pub(crate) is_lengthy: bool,
    pub(crate) kind: Kind,
    /// Whether the deadline moves while data does.
    pub(crate) outlasts_transfers: bool,
}

impl Limits {
    pub(crate) const fn new(until: Instant, deadline: Instant) -> Self {
        Self { until, deadline, is_lengthy: false, kind: Kind::Control, outlasts_transfers: false }
    }

    /// Those of a request that is not retried.
    pub(crate) const fn until(deadline: Instant) -> Self {
        Self::new(deadline, deadline)
    }

    /// The same with more time for the attempt, though not for the caller.
    pub(crate) fn extended(self, by: Duration) -> Self {
        Self { until: (self.until + by).min(self.deadline), ..self }
    }

    /// The time that the server has from `now` on.
    pub(crate) fn of_server(&self, now: Instant) -> Duration {
        let end = if self.is_lengthy { self.deadline } else { self.until };
        end.saturating_duration_since(now)
    }
}

/// The wait of one request: `patience` after the last progress, and never beyond the deadline.
pub(crate) struct Wait {
    pub(crate) patience: Duration,
    deadline: Instant,
    /// How far ahead the deadline stays while data moves.
    renewal: Duration,
    moved_at: Instant,
    traffic: Traffic,
}

impl Wait {
    pub(crate) fn new(limits: Limits, now: Instant, traffic: Traffic) -> Self {
        let patience = limits.until.saturating_duration_since(now);
        let left = limits.deadline.saturating_duration_since(now);
        let renewal = if limits.outlasts_transfers { left } else { Duration::ZERO };
        Self { patience, deadline: limits.deadline, renewal, moved_at: now, traffic }
    }

    pub(crate) fn next_check(&self, now: Instant) -> Instant {
        (now + self.patience / 4).min(self.moved_at + self.patience).min(self.deadline)
    }

    /// Whether nothing has moved since the check before the one at `now`.
    pub(crate) fn is_silent(&self, now: Instant) -> bool {
        self.moved_at < now
    }

    pub(crate) fn is_over(&mut self, now: Instant, traffic: Traffic) -> bool {
        let moved_bytes = traffic.arrived.abs_diff(self.traffic.arrived) + (traffic.received - self.traffic.received);
        self.traffic = traffic;

        if moved_bytes > 0 {
            self.moved_at = now;
        }
        if moved_bytes > TRANSFER_BYTES {
            self.deadline = self.deadline.max(now + self.renewal);
        }

        now >= self.deadline || now >= self.moved_at + self.patience
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// An attempt has one second of five.
    fn gives_up_after(moves_for: Duration, bytes_per_ms: f64, outlasts_transfers: bool) -> Duration {
        let begun = Instant::now();
        let limits = Limits { outlasts_transfers, ..Limits::new(begun + SECOND, begun + 5 * SECOND) };
        let mut wait = Wait::new(limits, begun, Traffic::default());
        let mut now = begun;
        loop {
            now = wait.next_check(now);
            let arrived = ((now - begun).min(moves_for).as_millis() as f64 * bytes_per_ms) as u64;
            if wait.is_over(now, Traffic { arrived, received: 0 }) {
                return now - begun;
            }
        }
    }

    /// A megabyte at 4 Mbit/s takes 2 s, more than an attempt has for its response. To send it again would take as long.
    #[test]
    fn progress_extends_the_wait_and_silence_does_not() {
        assert_eq!(gives_up_after(Duration::ZERO, 500.0, false), SECOND);
        assert_eq!(gives_up_after(2 * SECOND, 500.0, false), 3 * SECOND);
        assert_eq!(gives_up_after(60 * SECOND, 500.0, false), 5 * SECOND, "the caller waits no longer");
    }

    #[test]
    fn a_transfer_may_move_the_deadline_and_responses_to_probes_do_not() {
        assert_eq!(gives_up_after(60 * SECOND, 500.0, true), 61 * SECOND);
        assert_eq!(gives_up_after(60 * SECOND, 0.2, true), 5 * SECOND);
    }
}
