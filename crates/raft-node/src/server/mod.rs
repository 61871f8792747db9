//! One server without its I/O: the replica joined with the service for its clients.
//!
//! It is everything of a server except sockets, threads and the clock. The driver reports events, then calls
//! [`Server::flush`] and executes the returned [`Actions`]: it sends messages, queues jobs for the disk and passes
//! frames to connections, without interpreting any of them. The event loop is one driver, the simulator another; both
//! run this code.

pub(crate) mod caller;
pub(crate) mod handshake_rules;
mod read_queue;
pub(crate) mod service;

use std::collections::BTreeMap;

use raft_core::{ClusterId, Config, DiskId, Instant, NodeId, Restored};
use raft_net::peer::SendError;
use raft_net::{Announcement, Frame, LinkKind, Welcome};
use raft_storage::{Corruption, Disk, LoadLimits, RandomSource, Storage, TornTail};

use crate::config::NodeConfig;
use crate::disk::data_dir::{self, Opened};
use crate::disk::jobs::{DiskCompletion, DiskJob, SnapshotDone, SnapshotJob};
use crate::disk::snapshot_worker::SnapshotWorker;
use crate::error::{NodeError, StartError};
use crate::machine::{Need, StateMachine};
use crate::messages::answer::{Answer, Failure};
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::{
    IMMEDIATELY, Inquiry, MemberRequest, Outputs, PeerIdentity, Replica, ReplicaConfig, UNAPPLIED_TAILS,
};
use crate::server::caller::Caller;
use crate::server::handshake_rules::{ConnectionId, HandshakeView, identity_of_acceptor};
use crate::server::read_queue::ReadQueue;
use crate::server::service::{Access, Replies, Service, Waiter};

/// The random values that a server draws when it starts. A simulator derives them from its seed.
pub struct Randomness {
    /// Seeds the election timeouts (§3.4).
    pub seed: u64,
    /// The source of disk and segment IDs.
    pub ids: RandomSource,
}

impl std::fmt::Debug for Randomness {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Randomness").field("seed", &self.seed).finish_non_exhaustive()
    }
}

/// What the driver of a server chooses, beside the settings of the node.
#[derive(Clone, Copy, Default)]
pub(crate) struct StartOptions {
    pub(crate) is_log_on_disk: bool,
    pub(crate) now: Instant,
    /// Replaces the default of [`Config::max_append_bytes`].
    pub(crate) max_append_bytes: Option<usize>,
}

/// What [`Server::recover`] returns.
#[derive(Debug)]
pub struct RecoveredServer<D: Disk, M: StateMachine, S: Service<M>> {
    /// Where [`crate::DiskQueue`] runs the disk jobs.
    pub storage: Storage<D>,
    /// Runs the snapshot jobs, on a thread of its own.
    pub snapshots: SnapshotWorker<D>,
    /// The server.
    pub server: Server<M, S>,
    /// The torn write that the last crash left at the end of the log, if any.
    pub torn: Option<TornTail>,
    /// Corruption of data that was durable, if any.
    pub damage: Option<Corruption>,
}

/// What a server wants done, in order within each kind. Links first, then messages, so that they travel while the disk
/// works (§10.2.1).
#[derive(Debug)]
pub struct Actions<M> {
    /// The servers to have links to, and where to dial each ([`Outputs::peers`]); `None` if that has not changed. Links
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

/// A [`Replica`] joined with the [`Service`] for its clients: all of a [`Node`](crate::Node) except its I/O.
#[derive(Debug)]
pub struct Server<M: StateMachine, S: Service<M>> {
    replica: Replica<M, Waiter<M, S::Waiter>>,
    service: S,
    replies: Replies,
    /// Reads that may be answered and are not yet.
    reads: ReadQueue<Waiter<M, S::Waiter>>,
    /// How often the replica had begun to restore a snapshot when these were last looked at.
    restores: u64,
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
        Self::recover_as(config, disk, randomness, machine, service, StartOptions::default())
    }

    /// Like [`Server::recover`], for a driver that also reads the log back, so that only its tail stays in memory
    /// ([`NodeConfig::log_tail_bytes`]). It runs the reads of [`Replica::take_log_reads`] with a [`raft_storage::LogReader`].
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
        let options = StartOptions { is_log_on_disk: true, ..StartOptions::default() };
        Self::recover_as(config, disk, randomness, machine, service, options)
    }

    pub(crate) fn recover_as<D: Disk + Clone>(
        config: &NodeConfig,
        disk: D,
        randomness: Randomness,
        machine: M,
        service: S,
        StartOptions { is_log_on_disk, now, max_append_bytes }: StartOptions,
    ) -> Result<RecoveredServer<D, M, S>, StartError> {
        let (Randomness { seed, ids }, levels) = (randomness, machine.feature_levels());
        let limits = LoadLimits {
            log_bytes: is_log_on_disk.then(|| config.log_tail_bytes.saturating_mul(UNAPPLIED_TAILS)),
            // The repair holds a second copy of the last fragment.
            salvaged_bytes: is_log_on_disk.then_some(config.max_log_bytes / 2),
        };
        let Opened { mut storage, recovered, outline, mut snapshots, machine, resumption } =
            data_dir::open(config, &disk, ids, machine, limits)?;
        if !M::may_return_to_first_release() {
            storage.align_batches();
        }
        let snapshot_bytes = recovered.snapshot.as_ref().map_or(0, |snapshot| snapshots.size_bytes(snapshot.last));
        let mut protocol = Config::new(config.id, storage.identity().disk, storage.incarnation(), seed);
        protocol.election_timeout_min = config.election_timeout_min;
        protocol.election_timeout_max = config.election_timeout_max;
        protocol.heartbeat_interval = config.heartbeat_interval;
        protocol.max_append_bytes = max_append_bytes.unwrap_or(protocol.max_append_bytes);
        protocol.max_uncommitted_bytes = config.max_uncommitted_bytes;
        protocol.max_unsynced_bytes = config.max_unsynced_bytes;
        // Where the log is in memory, a threshold this high implies that there is room for it, and for the entries that come
        // while the snapshot is taken.
        let expected_bytes = usize::try_from(config.snapshot_threshold_bytes).unwrap_or(usize::MAX).saturating_mul(4);
        protocol.max_log_bytes = config.max_log_bytes.max(if is_log_on_disk { 0 } else { expected_bytes });
        protocol.log_tail_bytes = config.log_tail_bytes;
        protocol.snapshot_chunk_bytes = config.snapshot_chunk_bytes;
        protocol.snapshot_bytes_per_second = config.snapshot_bytes_per_second;
        protocol.read_lease = config.read_lease;
        let restored = Restored {
            hard_state: recovered.hard_state,
            snapshot: recovered.snapshot,
            base: recovered.base,
            entries: recovered.entries,
            ..Restored::default()
        };
        let replica_config = ReplicaConfig {
            disk: storage.identity().disk,
            listed: config.cluster.clone(),
            address: config.peer_address().to_owned(),
            protocol,
            snapshot_threshold_bytes: config.snapshot_threshold_bytes,
            state_check_interval: config.state_check_interval,
            scrub_interval: config.scrub_interval,
        };
        let remains = recovered.remains;
        let outline = is_log_on_disk.then_some(&*outline);
        let mut replica =
            Replica::start(replica_config, storage.formation(), (restored, outline), remains, machine, now)?;
        replica.support_feature_levels(levels);
        replica.share_voted_disks(storage.voted_disks());
        replica.note_snapshot_size(snapshot_bytes);
        resumption.map(|resumption| replica.resume(resumption)).transpose()?;
        if let Some(damage) = &recovered.damage {
            replica.note_damage(damage.clone());
        }
        if !storage.has_space() {
            replica.handle_disk(now, DiskCompletion::Full);
        }
        let server = Self { replica, service, replies: Replies::default(), reads: ReadQueue::default(), restores: 0 };
        Ok(RecoveredServer { storage, snapshots, server, torn: recovered.torn, damage: recovered.damage })
    }

    /// Notes the address where peers reach this server, once its ports are known.
    pub(crate) fn set_own_address(&mut self, address: String) {
        self.replica.set_own_address(address);
    }

    /// Notes whether this server accepts peers without TLS on an address other than loopback.
    pub const fn set_accepts_plaintext(&mut self, accepts_plaintext: bool) {
        self.replica.set_accepts_plaintext(accepts_plaintext);
    }

    /// The replica, for queries.
    pub const fn replica(&self) -> &Replica<M, Waiter<M, S::Waiter>> {
        &self.replica
    }

    /// The replica, for its recorder.
    pub const fn replica_mut(&mut self) -> &mut Replica<M, Waiter<M, S::Waiter>> {
        &mut self.replica
    }

    /// Whether the service serves network clients.
    pub fn serves_clients(&self) -> bool {
        self.service.serves_clients()
    }

    /// Creates the view of this server that handshakes use; see [`Server::renew_view`].
    pub fn view(&self, disk: DiskId, client_address: String) -> HandshakeView {
        let mut view = HandshakeView::new(&self.replica.status(), disk, self.replica.incarnation(), client_address);
        self.renew_view(&mut view);
        view
    }

    /// Updates the view of this server that handshakes use.
    pub fn renew_view(&self, view: &mut HandshakeView) {
        view.renew(&self.replica);
    }

    /// When [`Server::tick`] is next due.
    pub fn next_wakeup(&self) -> Instant {
        if !self.reads.is_empty() {
            return IMMEDIATELY;
        }
        let wakeup = self.replica.next_wakeup();
        self.service.next_wakeup().map_or(wakeup, |of_service| wakeup.min(of_service))
    }

    // --- events --------------------------------------------------------------------------------------------------

    /// Handles the passing of time. `draw` returns a random number, needed at most once in a cluster's life.
    pub fn tick(&mut self, now: Instant, draw: &mut dyn FnMut() -> u128) {
        self.reads.begin_iteration();
        if now >= self.replica.next_wakeup() {
            self.replica.tick(now, draw);
        } else {
            self.replica.begin_iteration();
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
        if let Some(id) = NodeId::new(welcome.id) {
            self.replica.note_seed(id, address, welcome.cluster.map(ClusterId));
        }
    }

    /// Handles the completed handshake of this server's link to `peer`.
    pub fn handle_link_up(&mut self, now: Instant, peer: NodeId, link: LinkKind, welcome: Welcome) {
        if let (LinkKind::Control, Some(process)) = (link, identity_of_acceptor(&welcome)) {
            self.replica.note_link(process);
        }
        self.replica.handle_link_up(now, peer, link, welcome.client_address);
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

    /// Runs `function` with the service and the replica.
    pub fn with_service<R>(&mut self, function: impl FnOnce(&mut S, &Replica<M, Waiter<M, S::Waiter>>) -> R) -> R {
        function(&mut self.service, &self.replica)
    }

    /// Handles a new client, before its first frame.
    pub fn handle_connected(&mut self, connection: ConnectionId, caller: Caller) {
        self.service.handle_connected(connection, caller);
    }

    /// Handles a frame from a client. Each request gets exactly one response frame, at any time.
    pub fn handle_frame(&mut self, now: Instant, connection: ConnectionId, frame: Frame) {
        self.replica.note_time(now);
        let mut access = Access { replica: &mut self.replica };
        self.service.handle_frame(now, connection, frame, &mut access, &mut self.replies);
    }

    /// Handles the end of a client's connection, whichever side closed it.
    pub fn handle_left(&mut self, connection: ConnectionId) {
        self.service.handle_left(connection, &mut self.replies);
    }

    /// Handles the report that `frames` pushed frames, `size_bytes` in all, were written to a client.
    pub fn handle_pushed(&mut self, connection: ConnectionId, frames: usize, size_bytes: usize) {
        self.service.handle_pushed(connection, frames, size_bytes);
    }

    pub(crate) fn read(&mut self, waiter: Waiter<M, S::Waiter>, deadline: Instant) {
        self.replica.read(waiter, deadline);
    }

    /// Begins to stop: new requests are rejected, pending ones may still be answered. A leader transfers its
    /// leadership.
    pub fn stop(&mut self, now: Instant) {
        self.replica.stop(now);
    }

    pub(crate) fn transfer(
        &mut self,
        now: Instant,
        waiter: Waiter<M, S::Waiter>,
        to: Option<NodeId>,
        deadline: Instant,
    ) {
        self.replica.transfer(now, waiter, to, deadline);
    }

    pub(crate) fn change_membership(
        &mut self,
        now: Instant,
        waiter: Waiter<M, S::Waiter>,
        request: MemberRequest,
        deadline: Instant,
    ) {
        self.replica.change_membership(now, waiter, request, deadline);
    }

    /// # Errors
    /// If the machine cannot apply the next command. The server must stop.
    pub(crate) fn check_machine(&self) -> Result<(), NodeError> {
        match self.replica.machine().need() {
            Some(Need::Stop(reason)) => Err(NodeError::Machine(reason.clone().into())),
            Some(Need::HigherLevel) | None => Ok(()),
        }
    }

    /// Whether every request is answered and no leadership transfer is in progress.
    pub fn is_drained(&self) -> bool {
        self.reads.is_empty() && self.replica.is_drained()
    }

    /// Answers every pending request, as the server stops now.
    pub fn abandon_requests(&mut self) {
        // Services do not use the time of a failure.
        let now = Instant::default();
        for reader in self.reads.take_all() {
            self.answer(now, reader, Answer::Failed(Failure::Stopping));
        }
        self.replica.abandon_requests();
    }

    // --- actions -------------------------------------------------------------------------------------------------

    /// Makes batches of what has come in since the last call, and returns the actions. `now` must be read for this
    /// call: lease reads are confirmed by it ([`Replica::lease`]).
    pub fn flush(&mut self, now: Instant) -> Actions<M> {
        let mut actions = Actions::default();
        loop {
            let Outputs { peers, messages, jobs, snapshot_jobs, answers, events } = self.replica.flush(now);
            actions.peers = peers.or(actions.peers);
            add(&mut actions.messages, messages);
            add(&mut actions.jobs, jobs);
            add(&mut actions.snapshot_jobs, snapshot_jobs);
            add(&mut actions.events, events);
            let mut has_answered = false;
            for (waiter, answer) in answers {
                let answered = if answer == Answer::ReadReady {
                    let is_short =
                        if let Waiter::Service(waiter) = &waiter { self.service.is_short(waiter) } else { true };
                    self.reads.push(waiter, is_short).map_err(|waiter| (waiter, Answer::Failed(Failure::Overloaded)))
                } else {
                    Err((waiter, answer))
                };
                if let Err((waiter, answer)) = answered {
                    self.answer(now, waiter, answer);
                    has_answered = true;
                }
            }
            has_answered |= self.fail_readers_of_dropped_state(now);
            if self.answer_readers(now) || has_answered {
                continue;
            }
            let mut access = Access { replica: &mut self.replica };
            if !self.service.turn(now, &mut access, &mut self.replies) {
                break;
            }
        }
        actions.replies = std::mem::take(&mut self.replies);
        actions
    }

    /// Reads that were allowed before the state was dropped for a snapshot must not see it. Returns whether there were any.
    fn fail_readers_of_dropped_state(&mut self, now: Instant) -> bool {
        let restores = self.replica.snapshots_installed();
        if std::mem::replace(&mut self.restores, restores) == restores || self.reads.is_empty() {
            return false;
        }
        self.reads.take_all().for_each(|reader| self.answer(now, reader, Answer::Failed(Failure::NoLeader)));
        true
    }

    /// Answers reads within the budget of this iteration. Returns whether there were any.
    fn answer_readers(&mut self, now: Instant) -> bool {
        let mut has_answered = false;
        while let Some(reader) = self.reads.next() {
            let before = self.replies.frames.len();
            let is_of_service = matches!(reader, Waiter::Service(_));
            // The server may have been quarantined since.
            let is_quarantined = self.replica.is_quarantined();
            let answer = if is_quarantined { Answer::Failed(Failure::NoLeader) } else { Answer::ReadReady };
            self.answer(now, reader, answer);
            let effort = if is_of_service { self.service.last_effort() } else { 1 };
            let given = self.replies.frames.get(before..).unwrap_or_default();
            self.reads.charge(effort, given.iter().map(|(_, frame)| frame.size_bytes()).sum());
            has_answered = true;
        }
        has_answered
    }

    fn answer(&mut self, now: Instant, waiter: Waiter<M, S::Waiter>, answer: Answer) {
        match waiter {
            Waiter::Service(waiter) => {
                let mut access = Access { replica: &mut self.replica };
                self.service.handle_answer(now, waiter, answer, &mut access, &mut self.replies);
            }
            // The caller of a handle may have stopped waiting.
            Waiter::Propose(sender) => drop(sender.send(match answer {
                Answer::Applied(reply) => Ok(reply),
                Answer::Failed(failure) => Err(failure),
                Answer::ReadReady | Answer::Transferred(_) | Answer::Members(_) | Answer::State(_) => {
                    unreachable!("a command is answered as one")
                }
            })),
            Waiter::Transfer(sender) => drop(sender.send(match answer {
                Answer::Transferred(leadership) => Ok(leadership),
                Answer::Failed(failure) => Err(failure),
                Answer::ReadReady | Answer::Applied(_) | Answer::Members(_) | Answer::State(_) => {
                    unreachable!("a transfer is answered as one")
                }
            })),
            Waiter::Change(sender) => drop(sender.send(match answer {
                Answer::Members(members) => Ok(members),
                Answer::Failed(failure) => Err(failure),
                Answer::ReadReady | Answer::Applied(_) | Answer::Transferred(_) | Answer::State(_) => {
                    unreachable!("a change of the membership is answered as one")
                }
            })),
            Waiter::Read(read) => match answer {
                Answer::Failed(failure) => read(Err(failure)),
                Answer::ReadReady => read(Ok(self.replica.machine())),
                Answer::Applied(_) | Answer::Transferred(_) | Answer::Members(_) | Answer::State(_) => {
                    unreachable!("a read is answered as one")
                }
            },
        }
    }
}

/// Appends `more`. Mostly one of the two is empty, and nothing is copied.
fn add<T>(to: &mut Vec<T>, more: Vec<T>) {
    if to.is_empty() {
        *to = more;
    } else {
        to.extend(more);
    }
}
