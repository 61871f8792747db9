//! Reads the parts of a backup, the log or a long listing with many requests in flight, so that the link sets the pace.
//!
//! This only makes a read faster. If anything goes wrong, or the node's release has no transfers, it returns nothing, and the
//! caller sends the ordinary request for the part, with its retries and its errors.

use std::collections::VecDeque;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kv_store::api::ResponseBody;
use kv_store::ops::OpRequest;
use kv_store::protocol::{TransferPart, TransferRequest, disguise};
use tokio::time::Instant;

use crate::client::Client;
use crate::net::connection::{Awaited, Connection};
use crate::net::wait::Limits;

/// The fewest parts in flight: one arrives while the next is requested.
const MIN_PARTS: usize = 2;
/// The most parts in flight, which is a quarter of the requests that a node takes from one connection.
const MAX_PARTS: usize = 256;
/// The most bytes in flight, if the parts are as large as the largest so far. The node and the client may each hold that much.
const MAX_BYTES: usize = 16 << 20;
/// How many round trips' worth of parts are in flight. One would fill the link; the others let TCP grow its window. Still more
/// would only delay the other requests of the connection.
const ROUND_TRIPS_IN_FLIGHT: u32 = 3;
/// After so many transfers in a row without a part, the ordinary requests are left alone.
const MAX_FAILURES: u32 = 3;

/// The requests that one reader has sent ahead.
#[derive(Debug, Default)]
pub(crate) struct ReadAhead {
    transfer: Option<Transfer>,
    failures: u32,
}

// Released types contain it, and must keep these traits. Its channels run no code of a user, so no panic leaves them torn.
impl UnwindSafe for ReadAhead {}
impl RefUnwindSafe for ReadAhead {}

#[derive(Debug)]
struct Transfer {
    connection: Arc<Connection>,
    /// The next request.
    request: TransferRequest,
    /// The oldest first.
    in_flight: VecDeque<Sent>,
    window: ReadAheadWindow,
}

/// A request in flight.
#[derive(Debug)]
struct Sent {
    response: Awaited,
    at: Instant,
    /// How many were in flight then, this one included.
    parts: usize,
}

impl ReadAhead {
    /// Returns the response for `part` from the node at `address`. `part` must follow the one that was returned last, unless
    /// that call returned `None`. Loses nothing when it is dropped.
    pub(crate) async fn next(
        &mut self,
        client: &Client,
        address: &str,
        part: TransferPart,
        deadline: Instant,
    ) -> Option<(ResponseBody, Bytes)> {
        if self.transfer.is_none() && self.failures < MAX_FAILURES && part.fits() {
            // An ordinary request opens the connection, and logs in.
            let connection = client.shared.pool.open_connection(address)?;
            let request = TransferRequest { id: client.shared.state.draw_client_id().0, first: part, ordinal: 0 };
            self.transfer =
                Some(Transfer { connection, request, in_flight: VecDeque::new(), window: ReadAheadWindow::new() });
        }
        let response = self.transfer.as_mut()?.next(client, deadline).await;
        if response.is_some() {
            self.failures = 0;
        } else {
            self.failures += 1;
            self.stop();
        }
        response
    }

    /// Drops what was read ahead, so that the next part may be any.
    pub(crate) fn stop(&mut self) {
        self.transfer = None;
    }
}

impl Transfer {
    async fn next(&mut self, client: &Client, deadline: Instant) -> Option<(ResponseBody, Bytes)> {
        let config = &client.shared.state.config;
        while self.in_flight.len() < self.window.parts {
            let (body, payload) = disguise::op_request(&OpRequest::Transfer(Box::new(self.request.clone())));
            let Some(response) = self.connection.begin_request(body, payload, config.timeout) else { break };
            self.in_flight.push_back(Sent { response, at: Instant::now(), parts: self.in_flight.len() + 1 });
            self.request.ordinal += 1;
        }

        let oldest = self.in_flight.front_mut()?;
        let limits = client.adapt(Limits::new(Instant::now() + config.response_limit(0), deadline), &self.connection);
        let (response, payload) = self.connection.wait_for(&mut oldest.response, None, limits).await.ok()?;
        let sent = self.in_flight.pop_front()?;

        let body = response.body.ok().filter(|body| *body != ResponseBody::Unwatched)?;
        self.window.adjust(size_bytes(&body, &payload), sent.parts, sent.at.elapsed(), self.connection.round_trip);
        client.shared.state.note_seen(&body);
        Some((body, payload))
    }
}

impl Drop for Transfer {
    fn drop(&mut self) {
        // If this is not sent, the node drops the transfer after a minute.
        let (body, payload) = disguise::op_request(&OpRequest::EndTransfer(self.request.id));
        self.connection.begin_request(body, payload, Duration::ZERO);
    }
}

fn size_bytes(body: &ResponseBody, payload: &Bytes) -> usize {
    if let ResponseBody::Backup(kv_store::api::Backup::Piece { data, .. }) = body { data.len() } else { payload.len() }
}

/// How many parts are in flight. It follows the pace of the link or of a slower reader, and at most doubles with each round trip.
#[derive(Debug)]
struct ReadAheadWindow {
    parts: usize,
    largest_bytes: usize,
    shortest_latency: Duration,
}

impl ReadAheadWindow {
    const fn new() -> Self {
        Self { parts: MIN_PARTS, largest_bytes: 1, shortest_latency: Duration::MAX }
    }

    /// Notes a part that the reader has taken `latency` after its request, as the last of so many `parts`.
    fn adjust(&mut self, size_bytes: usize, parts: usize, latency: Duration, round_trip: Duration) {
        self.largest_bytes = self.largest_bytes.max(size_bytes);
        self.shortest_latency = self.shortest_latency.min(latency);
        // A node that confirms the rights of each request adds its own round trips to the others.
        let covered = (ROUND_TRIPS_IN_FLIGHT * round_trip).max(2 * self.shortest_latency);
        let at_this_pace = (parts as u128 * covered.as_micros()).div_ceil(latency.as_micros().max(1));
        let wanted = usize::try_from(at_this_pace).unwrap_or(usize::MAX).min(self.parts + 1);
        self.parts = wanted.min(MAX_BYTES / self.largest_bytes).clamp(MIN_PARTS, MAX_PARTS);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads 2,000 parts over a link with a round trip of 120 ms. Returns the share of its rate that is used, and the most bytes
    /// in flight.
    fn read(part_bytes: usize, bytes_per_second: f64, round_trips_per_part: u32) -> (f64, usize) {
        let round_trip = Duration::from_millis(120);
        let on_the_wire = Duration::from_secs_f64(part_bytes as f64 / bytes_per_second);
        let (mut window, mut in_flight) = (ReadAheadWindow::new(), VecDeque::new());
        let (mut now, mut most_parts) = (Duration::ZERO, 0);
        for _ in 0..2_000 {
            while in_flight.len() < window.parts {
                in_flight.push_back((now, in_flight.len() + 1));
            }
            most_parts = most_parts.max(in_flight.len());
            let (sent_at, parts) = in_flight.pop_front().unwrap();
            now = now.max(sent_at + round_trips_per_part * round_trip) + on_the_wire;
            window.adjust(part_bytes, parts, now - sent_at, round_trip);
        }
        ((2_000 * on_the_wire).div_duration_f64(now), most_parts * part_bytes)
    }

    #[test]
    fn the_window_fills_a_long_link_within_its_memory() {
        for part_bytes in [96 << 10, 512 << 10, 2 << 20] {
            let (used, most_bytes) = read(part_bytes, 25e6, 1);
            assert!(used > 0.9 && most_bytes <= MAX_BYTES, "parts of {part_bytes}: {used}, {most_bytes}");
            assert!(read(part_bytes, 1e10, 1).1 <= MAX_BYTES);
        }
    }

    /// Other requests share the connection, and wait behind what is in flight.
    #[test]
    fn the_window_stays_small_on_a_narrow_link() {
        let (used, most_bytes) = read(96 << 10, 1e6, 1);
        assert!(used > 0.99 && most_bytes < 1_000_000, "{used}, {most_bytes}");
    }

    #[test]
    fn the_window_covers_the_round_trips_of_the_node_too() {
        let (used, _) = read(96 << 10, 1e6, 4);
        assert!(used > 0.95, "{used}");
    }
}
