//! The limits of a node's connections and queues, with their current use.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use raft_net::peer::{self, LinkSender};
use raft_replica::config::{Limits, NodeConfig};
use raft_replica::observe::metrics::Limit;
use tokio::sync::Semaphore;

use super::client_connection;
use super::client_handle::ClientSlots;
use crate::io::threads::log_writer;

pub(crate) struct IoLimits {
    configured: Limits,
    link_silence: Duration,
    slots: ClientSlots,
    handshakes: Arc<HandshakePermits>,
}

/// For each listening socket, its number of permits for handshakes, and the free ones.
#[derive(Default)]
pub(crate) struct HandshakePermits(Mutex<Vec<(usize, Arc<Semaphore>)>>);

impl HandshakePermits {
    /// Creates the permits of one more socket.
    pub(super) fn add(&self, count: usize) -> Arc<Semaphore> {
        let permits = Arc::new(Semaphore::new(count));
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push((count, Arc::clone(&permits)));
        permits
    }

    fn of_busiest_socket(&self) -> Limit {
        let sockets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let uses = sockets.iter().map(|(count, permits)| (count - permits.available_permits(), *count));
        let (used, bound) = uses.max().unwrap_or_default();
        Limit::new("handshakes", bound).with_use(used)
    }
}

impl IoLimits {
    pub(super) fn new(config: &NodeConfig, slots: ClientSlots, handshakes: Arc<HandshakePermits>) -> Self {
        let link_silence = config.election_timeout_max.max(peer::SHORTEST_SILENCE_LIMIT);
        Self { configured: config.limits, link_silence, slots, handshakes }
    }

    /// Lists the limits. `in_flight` has the unanswered requests of each client.
    pub(crate) fn list<'a>(
        &self,
        in_flight: impl Iterator<Item = usize>,
        links: impl Iterator<Item = &'a LinkSender>,
    ) -> Vec<Limit> {
        let unread_bytes = self.slots.counts.unread_bytes.load(Ordering::Relaxed);
        let (frames, size_bytes) =
            links.map(LinkSender::queued).fold((0, 0), |most, one| (one.0.max(most.0), one.1.max(most.1)));
        vec![
            Limit::new("clients", self.slots.limit()).with_use(self.slots.taken()),
            self.handshakes.of_busiest_socket(),
            Limit::new("accept_queue", raft_net::BACKLOG),
            Limit::new("requests_in_flight", self.configured.max_requests_in_flight)
                .with_use(in_flight.max().unwrap_or(0)),
            Limit::new("unread_response_bytes", self.configured.max_unread_reply_bytes).with_use(unread_bytes),
            Limit::of_time("unread_response_seconds", client_connection::WRITE_TIMEOUT),
            Limit::new("link_frames", peer::MAX_QUEUED_FRAMES).with_use(frames),
            Limit::new("link_bytes", peer::MAX_QUEUED_BYTES).with_use(size_bytes),
            Limit::of_time("link_unread_seconds", peer::WRITE_TIMEOUT),
            Limit::of_time("link_silence_seconds", self.link_silence),
            Limit::new("disk_jobs", log_writer::MAX_WAITING_JOBS),
        ]
    }
}
