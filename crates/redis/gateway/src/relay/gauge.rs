//! Measures one direction of a link: its round trip, and how many bytes it holds.
//!
//! Each end puts *probes* between its frames, and the other end echoes them. An echo shows that all before its probe has arrived.
//! A release that knows no probes ignores them, and then the windows keep their smallest size.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use raft_net::Socket;
use serde::Serialize;
use tokio::sync::Notify;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval};

use super::frames::{self, LinkProbe, Signal};

/// An idle link sends a probe this often, so that there is something whose loss can be noticed.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(500);
/// A busy link sends one after so many bytes.
const PROBE_BYTES: u64 = 64 << 10;
/// Below this round trip the smallest windows are enough, and a busy link saves its probes.
const NEAR: Duration = Duration::from_millis(1);
/// The same where TCP has found the other host near. Echoes then wait for busy threads, unless a proxy or a new route adds much more.
const NEAR_WHEN_BUSY: Duration = Duration::from_millis(50);
/// A route can change, so the round trip is replaced by the shortest of so many heartbeats. One alone may have waited for a script.
const HEARTBEATS_PER_ESTIMATE: usize = 4;
/// A window is so many times what the link was seen to hold. That lets it grow quickly, and bounds the queue on a narrow link.
const GAIN: u64 = 4;
/// Enough for the largest value in one round trip.
const MAX_WINDOW_BYTES: u64 = 16 << 20;

#[derive(Debug)]
pub(crate) struct Gauge {
    started: Instant,
    /// The windows stay small below this round trip.
    near: Duration,
    /// The bytes of clients in all: now, at the last probe, and at the last probe that was echoed.
    sent_bytes: Cell<u64>,
    probed_bytes: Cell<u64>,
    arrived_bytes: Cell<u64>,
    /// The shortest of late.
    round_trip: Cell<Option<Duration>>,
    /// Those for the next estimate.
    samples: RefCell<Vec<Duration>>,
    /// The most that has arrived within one round trip.
    capacity_bytes: Cell<u64>,
    /// The latest probe of the other end, until it is echoed.
    unanswered: Cell<Option<LinkProbe>>,
    probe_arrived: Notify,
}

pub(super) fn heartbeats() -> Interval {
    let mut heartbeats = interval(HEARTBEAT_INTERVAL);
    heartbeats.set_missed_tick_behavior(MissedTickBehavior::Delay);
    heartbeats
}

impl Gauge {
    /// `greeting` is the time that the link's first exchange took, if this end has begun it.
    pub(super) fn new(socket: &Socket, greeting: Option<Duration>) -> Self {
        let is_host_near = socket.shortest_round_trip().is_some_and(|round_trip| round_trip < NEAR);
        Self {
            started: Instant::now(),
            near: if is_host_near { NEAR_WHEN_BUSY } else { NEAR },
            sent_bytes: Cell::new(0),
            probed_bytes: Cell::new(0),
            arrived_bytes: Cell::new(0),
            round_trip: Cell::new(greeting),
            samples: RefCell::default(),
            capacity_bytes: Cell::new(0),
            unanswered: Cell::new(None),
            probe_arrived: Notify::new(),
        }
    }

    /// Zero while it is unknown.
    pub(crate) fn round_trip(&self) -> Duration {
        self.round_trip.get().unwrap_or_default()
    }

    fn is_near(&self) -> bool {
        self.round_trip.get().is_some_and(|round_trip| round_trip < self.near)
    }

    /// How many bytes may be in flight, so that the link is busy. It never shrinks, and grows in a few steps.
    pub(super) fn window_bytes(&self) -> usize {
        self.capacity_bytes.get().saturating_mul(GAIN).min(MAX_WINDOW_BYTES).next_power_of_two() as usize
    }

    /// Counts a payload that was appended to `out`, and appends a probe if one is due.
    pub(super) fn note_sent(&self, bytes: usize, header: &impl Serialize, out: &mut Vec<u8>) {
        self.sent_bytes.update(|sent_bytes| sent_bytes + bytes as u64);
        let is_due = self.sent_bytes.get() - self.probed_bytes.get() >= PROBE_BYTES;
        if is_due && !self.is_near() {
            self.put_probe(header, out);
        }
    }

    /// Waits until a heartbeat or an echo is due, and returns it.
    pub(super) async fn next_signal(&self, heartbeats: &mut Interval) -> Signal {
        loop {
            if let Some(probe) = self.unanswered.take() {
                return Signal::Echo(probe);
            }
            tokio::select! {
                biased;
                _ = heartbeats.tick() => return Signal::Probe(self.next_probe()),
                () = self.probe_arrived.notified() => {}
            }
        }
    }

    fn put_probe(&self, header: &impl Serialize, out: &mut Vec<u8>) {
        frames::put_signal(header, Signal::Probe(self.next_probe()), out);
    }

    fn next_probe(&self) -> LinkProbe {
        let sent_bytes = self.sent_bytes.get();
        self.probed_bytes.set(sent_bytes);
        let sent_at_us = self.started.elapsed().as_micros() as u64;
        LinkProbe { sent_at_us, sent_bytes, arrived_bytes: self.arrived_bytes.get() }
    }

    pub(super) fn handle(&self, signal: Signal) {
        match signal {
            Signal::Probe(probe) => {
                self.unanswered.set(Some(probe));
                self.probe_arrived.notify_one();
            }
            Signal::Echo(probe) => self.handle_echo(probe),
        }
    }

    fn handle_echo(&self, probe: LinkProbe) {
        let elapsed = self.started.elapsed().saturating_sub(Duration::from_micros(probe.sent_at_us));
        let in_flight_bytes = probe.sent_bytes.saturating_sub(probe.arrived_bytes);
        self.arrived_bytes.set(probe.sent_bytes);

        self.round_trip.update(|shortest| Some(shortest.unwrap_or(elapsed).min(elapsed)));
        // A probe behind much data has measured the queue, and a window that followed that would lengthen the queue.
        if in_flight_bytes < PROBE_BYTES {
            self.add_sample(elapsed);
        }
        if !self.is_near() {
            let carried_bytes = in_flight_bytes as f64 * self.round_trip().div_duration_f64(elapsed);
            self.capacity_bytes.update(|capacity_bytes| capacity_bytes.max(carried_bytes as u64));
        }
    }

    fn add_sample(&self, round_trip: Duration) {
        let mut samples = self.samples.borrow_mut();
        samples.push(round_trip);
        if samples.len() == HEARTBEATS_PER_ESTIMATE {
            self.round_trip.set(samples.drain(..).min());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_round_trip_follows_a_longer_route_but_not_a_long_script() {
        let gauge = Gauge::new(&Socket::default(), Some(Duration::from_millis(2)));
        for (elapsed_ms, expected_ms) in [([5_000, 3, 3, 900], 3), ([120; 4], 120)] {
            for elapsed in elapsed_ms.map(Duration::from_millis) {
                assert!(gauge.round_trip() <= Duration::from_millis(3));
                let probe = gauge.next_probe();
                tokio::time::advance(elapsed).await;
                gauge.handle(Signal::Echo(probe));
            }
            assert_eq!(gauge.round_trip(), Duration::from_millis(expected_ms));
        }
    }
}
