//! When a link counts as lost.
//!
//! The leader's thread sends nothing during a long script, so its silence alone proves nothing. Its host acknowledges for it.

use std::io;
use std::time::Duration;

use raft_net::Socket;
use tokio::time::sleep;

use super::gauge::Gauge;

/// TCP resends a lost packet after a round trip or two, and doubles that pause.
const ROUND_TRIPS: u32 = 4;

/// How long a link may be silent, given the [patience](crate::node::patience) of its node.
pub(super) fn limit(patience: Duration, gauge: &Gauge) -> Duration {
    patience + gauge.round_trip() * ROUND_TRIPS
}

/// Returns when the other end's host has answered nothing for `limit`.
pub(super) async fn of_host(socket: &Socket, limit: Duration) -> io::Error {
    // One look is not enough: this thread may have been busy, and have sent its heartbeat just now.
    let mut was_silent = false;
    loop {
        sleep(limit / 4).await;
        let silence = socket.unanswered_for().unwrap_or_default();
        if was_silent && silence >= limit {
            return error("its host has acknowledged nothing", limit);
        }
        was_silent = silence >= limit / 2;
    }
}

pub(super) fn error(what: &str, limit: Duration) -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, format!("{what} for {} ms; check the network", limit.as_millis()))
}
