//! The event loop: drives the server on one thread and executes its actions.
//!
//! Each iteration waits for an event, takes all that are pending, and flushes once, so batches form from what is
//! waiting. Events of the disk and of peers are taken before those of clients, so that a flood of requests delays no
//! heartbeat.

pub(crate) mod metrics_collector;

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{SyncSender, TrySendError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use raft_core::{Instant, NodeId};
use raft_net::peer::{LinkEvent, Recipient, SendError};
use raft_net::{FrameKind, LinkKind};
use tokio::sync::{broadcast, mpsc, watch};
use tokio::task::AbortHandle;
use tokio::time::Sleep;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::info;

use crate::disk::jobs::{DiskCompletion, DiskJob, MachineJob, SnapshotJob};
use crate::error::NodeError;
use crate::io::event_loop::metrics_collector::MetricsCollector;
use crate::io::logging::{Logger, Subject, targets};
use crate::io::monotonic_clock::MonotonicClock;
use crate::io::net::client_handle::ClientHandle;
use crate::io::net::dial::{self, PeerDialer, PeerLinks};
use crate::io::net::event::{ClientEvent, PeerEvent};
use crate::io::net::limits::IoLimits;
use crate::io::os_random::draw;
use crate::io::remote::HandleRequest;
use crate::io::threads::log_writer::{MAX_WAITING_JOBS, Report};
use crate::io::threads::machine::MachineReport;
use crate::io::threads::snapshots::SnapshotReport;
use crate::machine::StateMachine;
use crate::messages::answer::Leadership;
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::observe::metrics::Metrics;
use crate::replica::{IMMEDIATELY, Inquiry, LogRead, LogReadDone};
use crate::server::handshake_rules::{self, ConnectionId, HandshakeView};
use crate::server::service::{Replies, Service};
use crate::server::{Actions, Server};

/// The maximum number of events per iteration.
const MAX_EVENTS_PER_ITERATION: usize = 1_024;
/// How many of them may be events of clients. The followers work on one batch while the leader reads the next; with larger
/// batches they would take turns.
const MAX_CLIENT_EVENTS_PER_ITERATION: usize = 256;
/// The minimum number per iteration of snapshot reports, requests of this program and events of clients.
const MIN_EVENTS_PER_ITERATION: usize = 16;
/// How long a stopped node waits for clients to read their last responses.
const LAST_RESPONSES_LIMIT: Duration = Duration::from_secs(1);

/// The queues into the loop. All are bounded: a sender waits while its queue is full.
pub(crate) struct Inbox<M: StateMachine, S: Service<M>> {
    pub(crate) disk: mpsc::Receiver<Report>,
    /// Closed unless the machine is durable.
    pub(crate) machine: mpsc::Receiver<MachineReport>,
    pub(crate) snapshots: mpsc::Receiver<SnapshotReport<M>>,
    pub(crate) log_reads: mpsc::Receiver<LogReadDone>,
    pub(crate) peers: mpsc::Receiver<PeerEvent>,
    pub(crate) links: mpsc::Receiver<LinkEvent>,
    pub(crate) clients: mpsc::Receiver<ClientEvent>,
    pub(crate) own: mpsc::Receiver<HandleRequest<M, S>>,
}

impl<M: StateMachine, S: Service<M>> Inbox<M, S> {
    fn is_empty(&self) -> bool {
        let Self { disk, machine, snapshots, log_reads, peers, links, clients, own } = self;
        let are_threads_quiet = disk.is_empty() && snapshots.is_empty() && log_reads.is_empty() && own.is_empty();
        are_threads_quiet && machine.is_empty() && peers.is_empty() && links.is_empty() && clients.is_empty()
    }
}

/// The event loop and what it owns.
pub(crate) struct EventLoop<M: StateMachine, S: Service<M>> {
    pub(crate) server: Server<M, S>,
    pub(crate) collector: MetricsCollector,
    pub(crate) limits: IoLimits,
    /// Set while the loop is blocked on a full queue of jobs.
    pub(crate) is_waiting_for_disk: Arc<AtomicBool>,
    pub(crate) clock: MonotonicClock,
    pub(crate) logger: Logger,
    pub(crate) links: BTreeMap<NodeId, PeerLinks>,
    /// Addresses to dial for peers instead of their advertised ones.
    pub(crate) dial: BTreeMap<NodeId, String>,
    pub(crate) dialer: PeerDialer,
    /// The queue for the results of inquiries.
    pub(crate) inquiry_results: mpsc::Sender<PeerEvent>,
    /// The search for members, until this node is a member and has a leader.
    pub(crate) search_task: Option<AbortHandle>,
    pub(crate) clients: BTreeMap<ConnectionId, Client>,
    pub(crate) jobs: SyncSender<DiskJob>,
    pub(crate) machine_jobs: SyncSender<MachineJob>,
    pub(crate) snapshot_jobs: SyncSender<SnapshotJob<M>>,
    pub(crate) log_reads: SyncSender<LogRead>,
    pub(crate) view: Arc<Mutex<HandshakeView>>,
    /// The leader, for the handles that wait for one.
    pub(crate) leader: KnownLeader,
    pub(crate) events: broadcast::Sender<NodeEvent>,
    /// Cancelled when the node stops accepting connections.
    pub(crate) closing: CancellationToken,
    /// The tasks that serve clients.
    pub(crate) serving: TaskTracker,
    /// Cancelled when the [`crate::Node`] is dropped.
    pub(crate) dropped: CancellationToken,
    /// While the node stops: until when it waits for pending requests.
    pub(crate) stopping: Option<Instant>,
}

/// Publishes the leader. A node that has ended knows none, however it has ended.
pub(crate) struct KnownLeader(pub(crate) watch::Sender<Option<Leadership>>);

impl Drop for KnownLeader {
    fn drop(&mut self) {
        self.0.send_if_modified(|leader| leader.take().is_some());
    }
}

/// The timer that wakes the loop if no event comes first.
struct WakeupTimer {
    at: Instant,
    sleep: Pin<Box<Sleep>>,
}

impl WakeupTimer {
    fn new() -> Self {
        Self { at: IMMEDIATELY, sleep: Box::pin(tokio::time::sleep(Duration::ZERO)) }
    }

    /// Sets the timer to fire at `at` or earlier. Each reset costs a system call, and deadlines mostly move back, with
    /// each heartbeat and iteration. So an earlier timer stays, now and then fires for nothing, and is reset then.
    fn set(&mut self, at: Instant, clock: MonotonicClock) {
        if at < self.at || self.sleep.is_elapsed() {
            self.at = at;
            self.sleep.as_mut().reset(tokio::time::Instant::now() + at.since(clock.now()));
        }
    }
}

/// A connected client.
pub(crate) struct Client {
    handle: ClientHandle,
    /// How many of its requests have no response yet.
    unanswered: usize,
    /// The client has closed its half of the connection: the handle is dropped after the last response.
    is_disconnected: bool,
}

impl<M: StateMachine, S: Service<M>> EventLoop<M, S> {
    /// Runs until the node is stopped or its disk fails.
    pub(crate) async fn run(mut self, mut inbox: Inbox<M, S>) -> Result<(), NodeError> {
        let mut timer = WakeupTimer::new();
        self.flush().await;
        loop {
            self.wait_for_event(&mut inbox, &mut timer).await?;
            self.take_pending(&mut inbox)?;
            let now = self.now();
            self.server.tick(now, &mut draw);
            self.flush().await;
            self.server.check_machine()?;
            self.collector.note_state(now, self.server.replica());
            self.logger.log_due(now);
            if self.is_drained() {
                self.finish(inbox).await;
                return Ok(());
            }
            // Lets the connections write and read. Without it a busy loop would fill their queues and never see them
            // drained. It costs a system call, which a loop that is about to wait makes anyway.
            if !inbox.is_empty() || self.next_wakeup() == IMMEDIATELY {
                tokio::task::yield_now().await;
            }
        }
    }

    /// Takes the pending events, up to a limit. The queues that come last in that order get a minimum first: commands
    /// forwarded by followers can fill every iteration.
    fn take_pending(&mut self, inbox: &mut Inbox<M, S>) -> Result<(), NodeError> {
        if let Ok(done) = inbox.log_reads.try_recv() {
            self.handle_log_read(Some(done))?;
        }
        if let Ok(report) = inbox.machine.try_recv() {
            self.handle_machine_report(report)?;
        }
        for _ in 0..MIN_EVENTS_PER_ITERATION {
            let Inbox { snapshots, own, clients, .. } = inbox;
            let (report, request, event) = (snapshots.try_recv().ok(), own.try_recv().ok(), clients.try_recv().ok());
            if report.is_none() && request.is_none() && event.is_none() {
                break;
            }
            if report.is_some() {
                self.handle_snapshot_report(report)?;
            }
            request.into_iter().for_each(|request| self.serve_handle_request(request));
            event.into_iter().for_each(|event| self.handle_client_event(self.now(), event));
        }
        let mut left = MAX_EVENTS_PER_ITERATION;
        while left > 0 {
            if let Ok(report) = inbox.disk.try_recv() {
                self.handle_disk_report(Some(report))?;
            } else if let Ok(event) = inbox.peers.try_recv() {
                self.handle_peer_event(event);
            } else if let Ok(report) = inbox.snapshots.try_recv() {
                self.handle_snapshot_report(Some(report))?;
            } else if let Ok(event) = inbox.links.try_recv() {
                self.handle_link_event(event);
            } else if let Ok(request) = inbox.own.try_recv() {
                self.serve_handle_request(request);
            } else {
                break;
            }
            left -= 1;
        }
        // One reading of the clock serves all: no connection runs meanwhile, so all have arrived before it.
        let now = self.now();
        for event in
            std::iter::from_fn(|| inbox.clients.try_recv().ok()).take(left.min(MAX_CLIENT_EVENTS_PER_ITERATION))
        {
            self.handle_client_event(now, event);
        }
        Ok(())
    }

    async fn wait_for_event(&mut self, inbox: &mut Inbox<M, S>, timer: &mut WakeupTimer) -> Result<(), NodeError> {
        let wakeup = self.next_wakeup();
        if wakeup == IMMEDIATELY {
            // There is more to do; a timer would take a millisecond.
            return Ok(());
        }
        timer.set(wakeup, self.clock);
        tokio::select! {
            biased;
            report = inbox.disk.recv() => self.handle_disk_report(report)?,
            Some(event) = inbox.peers.recv() => self.handle_peer_event(event),
            report = inbox.snapshots.recv() => self.handle_snapshot_report(report)?,
            done = inbox.log_reads.recv() => self.handle_log_read(done)?,
            Some(report) = inbox.machine.recv() => self.handle_machine_report(report)?,
            Some(event) = inbox.links.recv() => self.handle_link_event(event),
            Some(request) = inbox.own.recv() => self.serve_handle_request(request),
            Some(event) = inbox.clients.recv() => self.handle_client_event(self.now(), event),
            () = self.dropped.cancelled(), if self.stopping.is_none() => self.begin_stop(),
            () = timer.sleep.as_mut() => {}
        }
        Ok(())
    }

    /// Ends a stopped node: every request is answered, and clients get time to read.
    async fn finish(mut self, mut inbox: Inbox<M, S>) {
        inbox.own.close();
        while let Ok(request) = inbox.own.try_recv() {
            self.serve_handle_request(request);
        }
        self.server.abandon_requests();
        self.flush().await;
        // Once its handle is dropped, each connection writes its queued frames and ends. Events that still arrive are
        // dropped.
        drop((std::mem::take(&mut self.clients), std::mem::take(&mut self.links), inbox));
        tokio::task::yield_now().await;
        self.serving.close();
        if tokio::time::timeout(LAST_RESPONSES_LIMIT, self.serving.wait()).await.is_err() {
            info!(target: targets::EVENT_LOOP, "{} clients have not read their last responses", self.serving.len());
        }
    }

    fn begin_stop(&mut self) {
        if self.stopping.is_none() {
            info!(target: targets::EVENT_LOOP, "stopping: answering {} pending requests", self.server.replica().pending_requests());
            self.stopping = Some(self.now().after(self.server.replica().drain_limit()));
            self.server.stop(self.now());
            self.closing.cancel();
        }
    }

    fn next_wakeup(&self) -> Instant {
        let wakeup = self.server.next_wakeup();
        self.stopping.map_or(wakeup, |until| wakeup.min(until))
    }

    fn now(&self) -> Instant {
        self.clock.now()
    }

    // --- events --------------------------------------------------------------------------------------------------

    fn handle_disk_report(&mut self, report: Option<Report>) -> Result<(), NodeError> {
        match report {
            Some(Ok((done, duration))) => {
                if let DiskCompletion::Persisted(_) = done {
                    self.collector.note_fsync(duration);
                    self.server.replica_mut().note_sync_duration(duration);
                }
                self.server.handle_disk(self.now(), done);
            }
            // From here on nothing is acknowledged: pending requests are dropped with the loop (rule 1).
            Some(Err(error)) => return Err(error.into()),
            None => return Err(NodeError::Panicked),
        }
        Ok(())
    }

    fn handle_snapshot_report(&mut self, report: Option<SnapshotReport<M>>) -> Result<(), NodeError> {
        match report {
            Some(Ok(done)) => self.server.handle_snapshot(self.now(), done),
            Some(Err(failure)) => return Err(failure.into()),
            None => return Err(NodeError::Panicked),
        }
        Ok(())
    }

    fn handle_machine_report(&mut self, report: MachineReport) -> Result<(), NodeError> {
        let now = self.now();
        report.map(|done| self.server.replica_mut().handle_machine(now, done))
    }

    fn handle_log_read(&mut self, done: Option<LogReadDone>) -> Result<(), NodeError> {
        let now = self.now();
        done.map(|done| self.server.replica_mut().handle_log_read(now, done)).ok_or(NodeError::Panicked)
    }

    fn handle_peer_event(&mut self, event: PeerEvent) {
        match event {
            PeerEvent::Connected { from, client_address } => {
                self.server.handle_peer_met(from.id, client_address);
                // The peer is reachable, so links to it need not wait for their next attempt. A vote could be waiting
                // for one.
                if let Some(links) = self.links.get(&from.id) {
                    links.control.reconnect_now();
                    links.bulk.reconnect_now();
                }
            }
            PeerEvent::Announced { from, announced } => self.server.handle_announcement(from, announced),
            PeerEvent::Message { from, message, size_bytes } => {
                let now = self.now();
                self.collector.note_received(now, from.id, &message, size_bytes);
                self.server.handle_peer(now, from, message, &mut draw);
            }
            PeerEvent::LinkLost { peer, link } => self.server.handle_peer_link_lost(peer, link),
            PeerEvent::Inquired { id, address, answer } => {
                self.server.handle_inquired(self.now(), Inquiry { id, address }, answer.as_ref());
            }
            PeerEvent::Claimed(claim) => {
                let now = self.now();
                self.server.replica_mut().handle_claim(now, claim);
            }
            PeerEvent::MemberFound { address, welcome } => self.server.handle_seed(address, &welcome),
        }
    }

    fn handle_link_event(&mut self, event: LinkEvent) {
        match event {
            LinkEvent::Up { peer, link, welcome } => {
                self.logger.info(Subject::Link(peer, link), "connected");
                if let Some(peer) = NodeId::new(peer) {
                    if let Some(links) = self.links.get_mut(&peer) {
                        if link == LinkKind::Control {
                            links.reached = Some(Recipient::from(&welcome));
                        }
                        // The event may be from a link that has been replaced by one that knows nothing yet.
                        let sender = links.of(link);
                        if let Some(identity) =
                            handshake_rules::identity_of_acceptor(&welcome).filter(|_| sender.is_up())
                        {
                            self.server.handle_announcement(identity, sender.announced());
                        }
                    }
                    self.server.handle_link_up(self.now(), peer, link, welcome);
                }
            }
            LinkEvent::Down { peer, link, reason, is_gone } => {
                self.logger.info(Subject::Link(peer, link), format!("not connected: {reason}"));
                if let Some(peer) = NodeId::new(peer) {
                    self.server.handle_link_lost(self.now(), peer, link);
                    if is_gone {
                        self.server.handle_gone(self.now(), peer);
                    }
                }
            }
        }
    }

    fn serve_handle_request(&mut self, request: HandleRequest<M, S>) {
        let now = self.now();
        match request {
            HandleRequest::Propose { waiter, term: None, command, timeout } => {
                self.server.replica_mut().propose(waiter, command, now.after(timeout));
            }
            HandleRequest::Propose { waiter, term: Some(term), command, timeout } => {
                self.server.replica_mut().propose_in(waiter, term, command, now.after(timeout));
            }
            HandleRequest::Read { waiter, timeout } => self.server.read(waiter, now.after(timeout)),
            HandleRequest::Transfer { waiter, to, timeout } => {
                self.server.transfer(now, waiter, to, now.after(timeout))
            }
            HandleRequest::Change { waiter, request, timeout } => {
                self.server.change_membership(now, waiter, request, now.after(timeout));
            }
            HandleRequest::Call(function) => self.server.with_service(function),
            // The caller may have stopped waiting.
            HandleRequest::Metrics(sender) => drop(sender.send(self.metrics(now))),
            HandleRequest::KeepSnapshot { covers, sender } => {
                _ = sender.send(self.server.replica_mut().keep_snapshot(now, covers));
            }
            HandleRequest::Wake { after, mut sender } => {
                tokio::spawn(async move { tokio::time::timeout(after, sender.closed()).await });
            }
            HandleRequest::Stop => self.begin_stop(),
        }
    }

    fn metrics(&self, now: Instant) -> Metrics {
        let is_connected =
            |peer| self.links.get(&peer).is_some_and(|links| links.control.is_up() && links.bulk.is_up());
        let mut metrics = self.collector.metrics(now, self.server.replica(), is_connected);
        let links = self.links.values().flat_map(|links| [&links.control, &links.bulk]);
        metrics.limits.extend(self.limits.list(self.clients.values().map(|client| client.unanswered), links));
        metrics
    }

    fn handle_client_event(&mut self, now: Instant, event: ClientEvent) {
        match event {
            ClientEvent::Connected { connection, handle, caller } => {
                self.server.handle_connected(connection, caller);
                self.clients.insert(connection, Client { handle, unanswered: 0, is_disconnected: false });
            }
            ClientEvent::Frame { connection, frame } => {
                // A connection that was closed here may have sent more before it noticed.
                let Some(client) = self.clients.get_mut(&connection) else { return };
                client.unanswered += 1;
                self.server.handle_frame(now, connection, frame);
            }
            ClientEvent::Pushed { connection, frames, size_bytes } => {
                self.server.handle_pushed(connection, frames, size_bytes);
            }
            ClientEvent::Disconnected { connection } => {
                self.server.handle_left(connection);
                if let Some(client) = self.clients.get_mut(&connection) {
                    client.is_disconnected = true;
                    self.drop_client_if_done(connection);
                }
            }
        }
    }

    /// Drops a disconnected client once it has all its responses.
    fn drop_client_if_done(&mut self, connection: ConnectionId) {
        if self.clients.get(&connection).is_some_and(|client| client.is_disconnected && client.unanswered == 0) {
            self.clients.remove(&connection);
        }
    }

    // --- actions -------------------------------------------------------------------------------------------------

    /// Executes the server's actions until there are none left. Messages go first, to travel while the disk works
    /// (§10.2.1).
    async fn flush(&mut self) {
        loop {
            let (now, applied) = (self.now(), self.server.replica().applied_index());
            let actions = self.server.flush(now);
            if self.server.replica().applied_index() > applied {
                self.collector.note_apply(self.now().since(now));
            }
            if actions.is_empty() {
                break;
            }
            let Actions { peers, messages, jobs, snapshot_jobs, replies, events } = actions;
            if let Some(peers) = peers {
                self.update_links(peers);
            }
            let has_sent = !messages.is_empty();
            for (to, message) in messages {
                self.send(now, to, &message);
            }
            for job in jobs {
                self.submit(job);
            }
            for job in snapshot_jobs {
                self.submit_snapshot_job(job);
            }
            self.send_replies(replies);
            for event in events {
                self.publish(event);
            }
            if has_sent && self.server.next_wakeup() == IMMEDIATELY {
                // The links are tasks of this thread: they write now, and not after the entries are applied.
                tokio::task::yield_now().await;
            }
        }
        // A thread that has ended reports that itself, or by its closed queue.
        self.server.replica_mut().take_log_reads().into_iter().for_each(|read| _ = self.log_reads.send(read));
        self.server.replica_mut().take_machine_jobs().into_iter().for_each(|job| _ = self.machine_jobs.send(job));
        self.renew_view();
        for inquiry in self.server.take_inquiries() {
            let address = self.dial.get(&inquiry.id).unwrap_or(&inquiry.address).clone();
            let (dialer, logger, results) = (self.dialer.clone(), self.logger.clone(), self.inquiry_results.clone());
            tokio::spawn(async move {
                let answer = dial::inquire(address, &dialer, &logger).await;
                // The loop may have ended.
                let _ = results.send(PeerEvent::Inquired { id: inquiry.id, address: inquiry.address, answer }).await;
            });
        }
        self.publish_leader();
        let has_found_cluster = !self.server.seeks_members() && self.server.replica().leader().is_some();
        if let Some(search_task) = self.search_task.take_if(|_| has_found_cluster) {
            search_task.abort();
        }
    }

    /// Opens links to `peers` and closes all others.
    fn update_links(&mut self, mut peers: BTreeMap<NodeId, String>) {
        for (peer, address) in &self.dial {
            peers.entry(*peer).and_modify(|known| known.clone_from(address));
        }
        let is_kept = |id: &NodeId, links: &PeerLinks| peers.get(id).is_some_and(|wanted| links.suffice_for(wanted));
        let closed: Vec<NodeId> =
            self.links.extract_if(.., |id, links| !is_kept(id, links)).map(|(id, _)| id).collect();
        for peer in closed {
            self.collector.remove_peer(peer);
            // Messages in flight on them are lost.
            for link in [LinkKind::Control, LinkKind::Bulk] {
                self.server.handle_link_lost(self.now(), peer, link);
            }
        }
        for (peer, address) in peers {
            self.links.entry(peer).or_insert_with(|| self.dialer.open_links(peer, address));
        }
    }

    fn send(&mut self, now: Instant, to: NodeId, message: &PeerMessage) {
        let Some(links) = self.links.get(&to) else {
            self.server.handle_send_failed(self.now(), to, message, SendError::NotConnected);
            return;
        };
        let frame = message.to_frame();
        let size_bytes = frame.size_bytes();
        let sent = match (message.link(), links.reached) {
            (LinkKind::Control, Some(reached)) => links.control.try_send_to(reached, frame),
            // The link may be up, but the server does not know yet which process it reaches.
            (LinkKind::Control, None) => Err(SendError::NotConnected),
            (LinkKind::Bulk, _) => links.bulk.try_send(frame),
        };
        self.collector.note_sent(now, to, message, sent.is_ok().then_some(size_bytes));
        if let Err(why) = sent {
            self.server.handle_send_failed(self.now(), to, message, why);
        }
    }

    fn submit(&mut self, job: DiskJob) {
        match self.jobs.try_send(job) {
            Ok(()) => {}
            Err(TrySendError::Full(job)) => {
                let text = format!("{MAX_WAITING_JOBS} jobs are waiting for the disk; pausing until it catches up");
                self.logger.warn(Subject::Node, text);
                self.wait_for_disk(&self.jobs, job);
            }
            Err(TrySendError::Disconnected(_)) => {}
        }
    }

    /// The queue never fills up: the machine waits for its chunks to be written, and there is one chunk per peer to
    /// store or read at a time. A failed worker reports that itself.
    fn submit_snapshot_job(&mut self, job: SnapshotJob<M>) {
        if let Err(TrySendError::Full(job)) = self.snapshot_jobs.try_send(job) {
            self.wait_for_disk(&self.snapshot_jobs, job);
        }
    }

    /// Blocks until a full queue takes `job`.
    fn wait_for_disk<J>(&self, queue: &SyncSender<J>, job: J) {
        self.is_waiting_for_disk.store(true, Ordering::Relaxed);
        // A failed disk drops its end of the queue and reports the failure itself.
        let _ = queue.send(job);
        self.is_waiting_for_disk.store(false, Ordering::Relaxed);
    }

    fn send_replies(&mut self, replies: Replies) {
        for (connection, frame) in replies.frames {
            // The client may be gone.
            let Some(client) = self.clients.get_mut(&connection) else { continue };
            if frame.kind != FrameKind::Push {
                client.unanswered = client.unanswered.saturating_sub(1);
            }
            match client.handle.reply(frame) {
                Ok(()) => self.drop_client_if_done(connection),
                Err(reason) => self.close_client(connection, reason),
            }
        }
        for (connection, reason) in replies.closed {
            self.close_client(connection, &reason);
        }
    }

    fn close_client(&mut self, connection: ConnectionId, reason: &str) {
        if let Some(client) = self.clients.remove(&connection) {
            self.logger.info(Subject::Node, format!("closed a client's connection: {reason}"));
            client.handle.close();
            self.server.handle_left(connection);
        }
    }

    /// Logs an event and delivers it to subscribers.
    fn publish(&self, event: NodeEvent) {
        self.logger.event(&event);
        // There may be no subscriber.
        let _ = self.events.send(event);
    }

    /// Shows handshakes what has changed.
    fn renew_view(&self) {
        self.server.renew_view(&mut self.view.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Notifies the handles that wait for a new leader.
    fn publish_leader(&self) {
        let known = self.server.replica().raft();
        let current = known.and_then(|raft| Some(Leadership { leader: raft.leader()?, term: raft.term() }));
        self.leader.0.send_if_modified(|leader| std::mem::replace(leader, current) != current);
    }

    fn is_drained(&self) -> bool {
        self.stopping.is_some_and(|until| self.server.is_drained() || self.now() >= until)
    }
}
