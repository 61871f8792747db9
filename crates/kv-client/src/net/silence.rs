//! When a connection counts as dead: its server sends nothing, although it was asked to.
//!
//! A host that loses its power or its network closes no connection, and that of a paused process even acknowledges what it is sent.
//! So a quiet connection sends a probe. Any byte from the server is a sign of life, and so is an upload that moves: the probe or
//! its response may wait behind megabytes on a narrow link.

use std::time::Duration;

/// How often a connection is checked. Silence is counted in checks, so a client that was suspended does not blame the server.
pub(crate) const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// After so many checks without a sign of life the server gets a probe.
const CHECKS_BEFORE_PROBE: u32 = 3;
/// The time for its response, beside the round trips.
const PROBE_LIMIT: Duration = Duration::from_secs(4);
/// Enough round trips for TCP to resend a lost packet in each direction.
const PROBE_ROUND_TRIPS: u32 = 4;
/// An upload moves if the server's host acknowledges more than this between two checks. A probe is smaller.
const UPLOAD_BYTES: u64 = 1 << 10;

/// The bytes that a connection has carried.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Traffic {
    /// Those that the server's host has acknowledged.
    pub(crate) arrived: u64,
    /// Those that came from the server.
    pub(crate) received: u64,
}

/// What a check has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Wait,
    Probe,
    /// The server has been silent for so long.
    Dead(Duration),
}

/// The silence of one connection.
#[derive(Debug)]
pub(crate) struct Silence {
    limit: Duration,
    /// How many checks in a row have found no sign of life.
    checks: u32,
    traffic: Traffic,
}

impl Silence {
    pub(crate) fn new(round_trip: Duration) -> Self {
        let limit = CHECKS_BEFORE_PROBE * CHECK_INTERVAL + PROBE_LIMIT + PROBE_ROUND_TRIPS * round_trip;
        Self { limit, checks: 0, traffic: Traffic::default() }
    }

    /// To be called every [`CHECK_INTERVAL`] while the connection is being read.
    pub(crate) fn check(&mut self, traffic: Traffic) -> Verdict {
        let has_received = traffic.received > self.traffic.received;
        let is_uploading = traffic.arrived > self.traffic.arrived + UPLOAD_BYTES;
        self.traffic = traffic;
        self.checks = if has_received || is_uploading { 0 } else { self.checks + 1 };

        let silence = self.checks * CHECK_INTERVAL;
        if silence + CHECK_INTERVAL > self.limit {
            Verdict::Dead(silence)
        } else if self.checks == CHECKS_BEFORE_PROBE {
            Verdict::Probe
        } else {
            Verdict::Wait
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds of the probes within a minute, and that in which the connection is given up.
    fn follow(round_trip_ms: u64, traffic: impl Fn(u64) -> Traffic) -> (Vec<u64>, Option<u64>) {
        let mut silence = Silence::new(Duration::from_millis(round_trip_ms));
        let mut probes = Vec::new();
        for second in 1..=60 {
            match silence.check(traffic(second)) {
                Verdict::Wait => {}
                Verdict::Probe => probes.push(second),
                Verdict::Dead(_) => return (probes, Some(second)),
            }
        }
        (probes, None)
    }

    #[test]
    fn a_silent_server_is_given_up_although_its_host_acknowledges_the_probe() {
        let paused = |second| Traffic { arrived: if second > 3 { 50 } else { 0 }, received: 0 };
        assert_eq!(follow(1, paused), (vec![3], Some(7)));
        assert_eq!(follow(700, paused), (vec![3], Some(9)), "a distant one has longer");
    }

    #[test]
    fn a_slow_transfer_in_either_direction_is_no_silence() {
        assert_eq!(follow(1, |second| Traffic { arrived: 0, received: second }), (vec![], None));
        assert_eq!(follow(1, |second| Traffic { arrived: second * 1_400, received: 0 }), (vec![], None));
    }

    #[test]
    fn an_idle_server_that_responds_is_kept() {
        let (probes, given_up) = follow(1, |second| Traffic { arrived: 0, received: second / 4 });
        assert_eq!((probes.len(), given_up), (15, None));
    }
}
