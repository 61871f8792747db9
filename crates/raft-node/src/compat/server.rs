//! A server with one method for each event, whose work comes as [`Actions`].

use std::collections::BTreeMap;

use raft_core::{DiskId, Instant, NodeId, PeerIdentity};
use raft_net::peer::SendError;
use raft_net::{Announcement, Frame, LinkKind, Welcome};
use raft_storage::Disk;

use super::votes::share_votes;
use crate::config::NodeConfig;
use crate::disk::data_dir::{DataDir, LogPlace};
use crate::disk::jobs::{DiskCompletion, DiskJob, SnapshotDone, SnapshotJob};
use crate::error::StartError;
use crate::machine::StateMachine;
use crate::messages::peer::PeerMessage;
use crate::messages::replies::{ConnectionId, Replies};
use crate::observe::event::NodeEvent;
use crate::replica::{Inquiry, PeerEvent, Replica, Settings};
use crate::server::Server;
use crate::server::caller::Caller;
use crate::server::event::{ClientEvent, Event};
use crate::server::handshake_rules::HandshakeView;
use crate::server::service::Service;
use crate::server::start::{Randomness, RecoveredServer};
use crate::server::waiter::Waiter;

/// What a server wants done, in order within each kind. Links first, then messages, so that they travel while the disk
/// works (§10.2.1).
#[derive(Debug)]
pub struct Actions<M> {
    /// The servers to have links to, and where to dial each; `None` if that has not changed. Links
    /// to others are closed.
    pub peers: Option<BTreeMap<NodeId, String>>,
    /// Messages to send. They may be lost; one that cannot be sent at all is reported to
    /// [`Server::handle_send_failed`].
    pub messages: Vec<(NodeId, PeerMessage)>,
    /// Jobs for the disk, to be done after all earlier ones.
    pub jobs: Vec<DiskJob>,
    /// Jobs for the snapshots' files, to be done after all earlier ones.
    pub snapshot_jobs: Vec<SnapshotJob<M>>,
    /// Frames for clients, and connections to close.
    pub replies: Replies,
    /// Events for the log.
    pub events: Vec<NodeEvent>,
}

impl<M> Default for Actions<M> {
    fn default() -> Self {
        Self {
            peers: None,
            messages: Vec::new(),
            jobs: Vec::new(),
            snapshot_jobs: Vec::new(),
            replies: Replies::default(),
            events: Vec::new(),
        }
    }
}

impl<M> Actions<M> {
    /// Whether there is nothing to do.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        let Self { peers, messages, jobs, snapshot_jobs, replies, events } = self;
        peers.is_none()
            && messages.is_empty()
            && jobs.is_empty()
            && snapshot_jobs.is_empty()
            && replies.frames.is_empty()
            && replies.closed.is_empty()
            && events.is_empty()
    }
}

impl<M: StateMachine, S: Service<M>> Server<M, S> {
    /// Recovers a server from the data directory on `disk`. Its state machine is restored from the latest snapshot, or
    /// is `machine` if there is none. Its clock begins at 0.
    ///
    /// # Errors
    /// If the directory or the settings are unusable, or the snapshot cannot be restored.
    pub fn recover<D: Disk + Clone>(
        config: &NodeConfig,
        disk: D,
        randomness: Randomness,
        machine: M,
        service: S,
    ) -> Result<RecoveredServer<D, M, S>, StartError> {
        Self::recover_to(LogPlace::Memory, config, &disk, randomness, machine, service)
    }

    /// Like [`Server::recover`], for a driver that also reads the log back, so that only its tail stays in memory
    /// ([`NodeConfig::log_tail_bytes`]). It runs the reads of [`Replica::take_log_reads`].
    ///
    /// # Errors
    /// As [`Server::recover`].
    pub fn recover_with_log_on_disk<D: Disk + Clone>(
        config: &NodeConfig,
        disk: D,
        randomness: Randomness,
        machine: M,
        service: S,
    ) -> Result<RecoveredServer<D, M, S>, StartError> {
        Self::recover_to(LogPlace::Disk, config, &disk, randomness, machine, service)
    }

    fn recover_to<D: Disk + Clone>(
        log_place: LogPlace,
        config: &NodeConfig,
        disk: &D,
        Randomness { seed, ids }: Randomness,
        machine: M,
        service: S,
    ) -> Result<RecoveredServer<D, M, S>, StartError> {
        let directory = DataDir::open(config, disk, ids, machine, log_place)?;

        let settings = Settings {
            // For these drivers, an advertised address does not replace the configured one.
            node: NodeConfig { advertise_peer: None, ..config.clone() },
            peer_address: config.peer_address().to_owned(),
            client_address: None,
            accepts_plaintext: false,
            waits_for_claims: false,
            leader_priority: None,
            kept_log_bytes: 0,
            max_append_bytes: None,
            slice_effort: None,
            lends_apps: false,
            stopwatch: None,
            unix_origin: None,
        };
        let ids = Box::new(|| unreachable!("`tick` and `handle_peer` bring their own source"));
        let mut recovered = Self::start(settings, directory, service, Randomness { seed, ids }, Instant::default())?;

        recovered.server.replica.membership.skip_inquiries(true);
        recovered.server.replica.voted_disks = Some(recovered.storage.voted_disks());
        Ok(recovered)
    }

    /// Notes whether this server accepts peers without TLS on an address other than loopback.
    pub const fn set_accepts_plaintext(&mut self, accepts_plaintext: bool) {
        self.replica.membership.set_accepts_plaintext(accepts_plaintext);
    }

    /// The replica, for the methods that this server does not forward.
    pub const fn replica_mut(&mut self) -> &mut Replica<M, Waiter<M, S::Waiter>> {
        &mut self.replica
    }

    /// Whether the service serves network clients.
    pub fn serves_clients(&self) -> bool {
        self.service.serves_clients()
    }

    /// Creates the view of this server that handshakes use; see [`Server::renew_view`].
    pub fn view(&self, disk: DiskId, client_address: String) -> HandshakeView {
        HandshakeView::of(&self.replica, disk, client_address)
    }

    /// Updates the view of this server that handshakes use.
    pub fn renew_view(&self, view: &mut HandshakeView) {
        view.renew(&self.replica);
    }

    /// Handles the passing of time. `draw` returns a random number, needed at most once in a cluster's life.
    pub fn tick(&mut self, now: Instant, draw: &mut dyn FnMut() -> u128) {
        if self.begin_iteration(now) {
            self.replica.tick(now, draw);
        }
    }

    /// Notes where `peer` serves its clients, as the handshake of a link shows.
    pub fn handle_peer_met(&mut self, peer: NodeId, client_address: String) {
        self.replica.note_client_address(peer, client_address);
    }

    /// Handles what the process at the other end of a link announces in the handshake, in either direction. To be
    /// called before the link is reported as up. Without it the cluster stays at feature level 0.
    pub fn handle_announcement(&mut self, from: PeerIdentity, announced: Announcement) {
        self.replica.note_announced(from, announced);
    }

    /// Handles a message from a peer.
    pub fn handle_peer(
        &mut self,
        now: Instant,
        from: PeerIdentity,
        message: PeerMessage,
        draw: &mut dyn FnMut() -> u128,
    ) {
        self.replica.handle_peer(now, from, message, draw);
    }

    /// Whether this joining node still has to find the members of its cluster ([`Server::handle_seed`]).
    pub fn seeks_members(&self) -> bool {
        self.replica.seeks_members()
    }

    /// Handles the response to a [`HandshakeView::inquiry`] at `address`, one of those that a joining node was given.
    pub fn handle_seed(&mut self, address: String, welcome: &Welcome) {
        if let Some(found) = PeerEvent::of_found(address, welcome) {
            self.step(self.replica.now(), found.into());
        }
    }

    /// Handles the completed handshake of this server's link to `peer`.
    pub fn handle_link_up(&mut self, now: Instant, peer: NodeId, link: LinkKind, welcome: Welcome) {
        let events = self.handshakes().lock().events_of_link(peer, link, welcome, None);
        for event in events {
            self.step(now, event.into());
        }
    }

    /// Enables inquiries: see [`Replica::make_inquiries`].
    pub const fn make_inquiries(&mut self) {
        self.replica.make_inquiries();
    }

    /// Takes the pending inquiries: see [`Replica::take_inquiries`].
    pub fn take_inquiries(&mut self) -> Vec<Inquiry> {
        self.replica.take_inquiries()
    }

    /// Handles the result of an inquiry: see [`Replica::handle_inquired`].
    pub fn handle_inquired(&mut self, now: Instant, inquiry: Inquiry, answer: Option<&Welcome>) {
        self.replica.handle_inquired(now, inquiry, answer);
    }

    /// Handles the loss of this server's link to `peer`.
    pub fn handle_link_lost(&mut self, now: Instant, peer: NodeId, link: LinkKind) {
        self.replica.handle_link_lost(now, peer, link);
    }

    /// Handles a refused connection at the address of `peer`: its process has exited.
    pub fn handle_gone(&mut self, now: Instant, peer: NodeId) {
        self.replica.handle_gone(now, peer);
    }

    /// Handles the loss of the link that `peer` opened to this server.
    pub fn handle_peer_link_lost(&mut self, peer: NodeId, link: LinkKind) {
        self.replica.handle_peer_link_lost(peer, link);
    }

    /// Handles a `message` that the link to `to` did not take.
    pub fn handle_send_failed(&mut self, now: Instant, to: NodeId, message: &PeerMessage, why: SendError) {
        self.replica.handle_send_failed(now, to, message, why);
    }

    /// Handles the result of a disk job.
    pub fn handle_disk(&mut self, now: Instant, done: DiskCompletion) {
        self.replica.handle_disk(now, done);
    }

    /// Handles the result of a snapshot job.
    pub fn handle_snapshot(&mut self, now: Instant, done: SnapshotDone<M>) {
        self.replica.handle_snapshot(now, done);
    }

    /// Handles a new client, before its first frame.
    pub fn handle_connected(&mut self, connection: ConnectionId, caller: Caller) {
        self.step(self.replica.now(), Event::Client(connection, ClientEvent::Connected(caller)));
    }

    /// Handles a frame from a client. Each request gets exactly one response frame, at any time.
    pub fn handle_frame(&mut self, now: Instant, connection: ConnectionId, frame: Frame) {
        self.step(now, Event::Client(connection, ClientEvent::Frame(frame)));
    }

    /// Handles the end of a client's connection, whichever side closed it.
    pub fn handle_left(&mut self, connection: ConnectionId) {
        self.step(self.replica.now(), Event::Client(connection, ClientEvent::Left));
    }

    /// Handles the report that `frames` pushed frames, `size_bytes` in all, were written to a client.
    pub fn handle_pushed(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) {
        self.step(self.replica.now(), Event::Client(connection, ClientEvent::Pushed { frames, size_bytes }));
    }

    /// Begins to stop: new requests are rejected, pending ones may still be answered. A leader transfers its
    /// leadership.
    pub fn stop(&mut self, now: Instant) {
        self.replica.stop(now);
    }

    /// Answers every pending request, as the server stops now.
    pub fn abandon_requests(&mut self) {
        self.fail_pending_requests(self.replica.now());
    }

    /// Makes batches of what has come in since the last call, and returns the actions. `now` must be read for this
    /// call: lease reads are confirmed by it ([`Replica::lease`]).
    pub fn flush(&mut self, now: Instant) -> Actions<M> {
        let work = self.make_batches(now);

        Actions {
            peers: work.links,
            messages: work.messages,
            jobs: share_votes(work.disk_jobs, self.replica.voted_disks.as_ref()),
            snapshot_jobs: work.snapshot_jobs,
            replies: work.replies,
            events: work.events,
        }
    }
}
