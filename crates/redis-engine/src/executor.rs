//! The executor of one epoch. Its driver reports events, calls [`Executor::flush`], and carries out the [`Actions`].

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use redis_state::{Draft, Progress};

use crate::batches::{Batches, Request};
use crate::clients::{Client, Close, Delivery};
use crate::commands;
use crate::environment::{ClientId, Clock, Cluster, Peer, Settings, User};
use crate::error::Error;
use crate::limits::{BACKLOG_SHARES, MAX_UNCOMMITTED_BYTES};
use crate::server::{Login, Server};

/// A round of requests ends after this time, so that a pipeline of slow ones does not keep replies and other clients waiting.
/// Sockets and the node are attended to only between rounds, so another client's reply takes about six of them.
const MAX_ROUND: Duration = Duration::from_millis(10);
/// So many keys expire between two rounds of requests.
const EXPIRIES_PER_FLUSH: usize = 1_000;
/// Keys expire in the background at most this often, so that a stream of deadlines does not make an entry for each.
const EXPIRY_INTERVAL: Duration = Duration::from_millis(50);
/// The wall clock may jump, so it is read again after this time at most.
const MAX_EXPIRY_SLEEP: Duration = Duration::from_secs(1);

/// What an executor wants done.
#[derive(Debug, Default)]
pub struct Actions {
    /// For the node, in this order. Each must be answered with [`Executor::handle_answer`].
    pub requests: Vec<Request>,
    /// For the connections, in this order.
    pub deliveries: Vec<Delivery>,
    /// Each must be answered with [`Executor::handle_login`].
    pub logins: Vec<Login>,
}

/// What an executor has done in its epoch, and what it has now.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Statistics {
    /// The connections, through all nodes.
    pub clients: usize,
    /// Those that wait in a blocking command.
    pub blocked_clients: usize,
    /// The commands that have run, also within transactions and scripts.
    pub commands: u64,
    /// The errors, also within transactions and scripts.
    pub errors: u64,
    /// The keys that have expired.
    pub expired_keys: u64,
    /// The popped elements that were pushed back, because their reply may have been lost.
    pub returned_elements: u64,
}

/// Executes the requests of all Redis clients of a cluster, in order and ahead of the log.
#[derive(Debug)]
pub struct Executor {
    server: Server,
    batches: Batches,
    logins: Vec<Login>,
    /// The bytes of requests and replies since the buffers were last added up.
    unaudited_bytes: usize,
    /// When keys may expire in the background next, on the monotonic clock.
    next_expiry: Duration,
    /// The client whose turn the last round has ended in. It goes last in the next, after those that have sent something since.
    interrupted: Option<ClientId>,
    is_draining: bool,
}

impl Executor {
    /// Starts the executor of the epoch that `draft` belongs to.
    #[must_use]
    pub fn new(draft: Draft, settings: Settings, clock: Box<dyn Clock>, seed: u64) -> Self {
        let batches = Batches::new(draft.sealed());
        let mut server = Server::new(commands::table(), draft, settings, clock.into(), seed);
        server.begin_own_work();
        server.receipts.return_all(&mut server.db);
        server.spread_effects();
        Self {
            server,
            batches,
            logins: Vec::new(),
            unaudited_bytes: 0,
            next_expiry: Duration::ZERO,
            interrupted: None,
            is_draining: false,
        }
    }

    // --- events --------------------------------------------------------------------------------------------------

    /// Notes what the node knows about the cluster.
    pub fn set_cluster(&mut self, cluster: Cluster) {
        self.server.cluster = cluster;
    }

    /// Replaces [`Settings::quota_bytes`], for a node that shares the quota with other data.
    #[doc(hidden)]
    pub const fn set_quota_bytes(&mut self, quota_bytes: u64) {
        self.server.settings.quota_bytes = quota_bytes;
    }

    /// Handles a new connection.
    pub fn handle_connected(&mut self, id: ClientId, peer: Peer) {
        self.server.begin_own_work();
        self.server.counters.connections += 1;
        self.server.clients.all.insert(id, Box::new(Client::new(peer, self.server.db.now_ms)));
    }

    /// Handles bytes from a connection.
    pub fn handle_input(&mut self, id: ClientId, bytes: BytesMut) {
        self.unaudited_bytes += bytes.len();
        if !bytes.is_empty() {
            self.server.receipts.acknowledge(&mut self.server.db, id);
        }
        let Some(client) = self.server.clients.all.get_mut(&id) else { return };
        client.uncredited_bytes += bytes.len();
        if !client.is_closing {
            client.input.unsplit(bytes);
        }
        self.server.runnable.push_back(id);
    }

    /// Handles a client that has closed its half of the connection. It still gets the replies to what it has sent.
    pub fn handle_input_ended(&mut self, id: ClientId) {
        self.server.receipts.acknowledge(&mut self.server.db, id);
        if let Some(client) = self.wake(id) {
            client.has_ended = true;
        }
        // At once, or a request that runs first might hand it an element.
        if self.server.waiters.get(id).is_some() {
            self.server.close(id, Close::AfterWriting);
        }
    }

    /// Handles the report that so many bytes in all were written to the socket of a client that was still there.
    pub fn handle_written(&mut self, id: ClientId, written_bytes: u64) {
        let server = &mut self.server;
        server.receipts.note_written(id, written_bytes, server.clock.monotonic());
        // After `QUIT` the client will send nothing more.
        if server.clients.all.get(&id).is_some_and(|client| client.is_closing) {
            server.receipts.acknowledge(&mut server.db, id);
        }
        self.handle_written_in_doubt(id, written_bytes);
    }

    /// The same for a client that had closed its half of the connection, and so may be gone. Its receipts stay.
    pub fn handle_written_in_doubt(&mut self, id: ClientId, written_bytes: u64) {
        if let Some(client) = self.wake(id) {
            client.written_bytes = written_bytes;
        }
    }

    /// Handles the end of a connection, whichever side has closed it.
    pub fn handle_disconnected(&mut self, id: ClientId) {
        let server = &mut self.server;
        server.clients.all.remove(&id);
        server.forget(id);
        server.begin_own_work();
        server.receipts.return_of(&mut server.db, id);
        server.spread_effects();
    }

    /// Handles the result of a [`Login`]: the user, or the text of an error.
    pub fn handle_login(&mut self, id: ClientId, result: Result<Arc<dyn User>, Bytes>) {
        let Some(client) = self.wake(id) else { return };
        if let Some(request) = client.logging_in.take() {
            client.login = Some(result.map_err(Error));
            self.server.handle_request(id, request);
        }
    }

    /// Handles the answer to a request: the state's progress, or `None` if the request has failed.
    pub fn handle_answer(&mut self, request: &Request, progress: Option<Progress>) {
        self.batches.handle_answer(request, progress, self.server.clock.monotonic());
    }

    /// Executes no more requests, because the node is about to lose its leadership. Those that have run are still answered.
    pub const fn drain(&mut self) {
        self.is_draining = true;
    }

    fn wake(&mut self, id: ClientId) -> Option<&mut Client> {
        let client = self.server.clients.all.get_mut(&id).filter(|client| !client.is_closing)?;
        self.server.runnable.push_back(id);
        Some(client)
    }

    // --- actions -------------------------------------------------------------------------------------------------

    /// Executes what has arrived, and returns the actions.
    pub fn flush(&mut self) -> Actions {
        let mut deliveries = self.batches.take_released();
        self.unaudited_bytes += deliveries.iter().map(|delivery| delivery.bytes.len()).sum::<usize>();
        if !self.is_draining {
            let start = self.server.clock.monotonic();
            self.run_timers();
            self.run_requests(&mut deliveries);
            self.audit_buffers();
            self.batches.note_busy(start, self.server.clock.monotonic());
        }
        if self.server.db.draft.open_bytes() == 0 || self.batches.is_hungry() {
            self.seal();
        }
        let requests = self.batches.take_requests(self.server.clock.monotonic());
        Actions { requests, deliveries, logins: std::mem::take(&mut self.logins) }
    }

    fn run_timers(&mut self) {
        let (now, is_log_behind, server) = (self.server.clock.monotonic(), self.is_log_behind(), &mut self.server);
        while let Some((_, id)) = server.waiters.first_deadline().filter(|(deadline, _)| *deadline <= now) {
            server.unblock(id, &redis_resp::Reply::NullArray);
        }
        while let Some((_, id)) = server.receipts.first_deadline().filter(|(deadline, _)| *deadline <= now) {
            server.receipts.acknowledge(&mut server.db, id);
        }
        if now >= self.next_expiry && !is_log_behind {
            server.begin_own_work();
            server.db.expire_due(EXPIRIES_PER_FLUSH);
            server.spread_effects();
            let has_more = server.db.earliest_deadline_ms().is_some_and(|deadline_ms| deadline_ms < server.db.now_ms);
            self.next_expiry = if has_more { now } else { now + EXPIRY_INTERVAL };
        }
    }

    fn run_requests(&mut self, credits: &mut Vec<Delivery>) {
        // A round that can run nothing costs nobody a turn.
        if let Some(id) = self.interrupted.filter(|_| !self.is_log_behind()) {
            self.server.runnable.retain(|other| *other != id);
            self.server.runnable.push_back(id);
        }
        let end = self.server.clock.monotonic() + MAX_ROUND;
        while !self.is_log_behind()
            && let Some(&id) = self.server.runnable.front()
        {
            if !self.server.run_next(id) {
                self.server.runnable.pop_front();
                credits.extend(self.server.clients.credit(id));
            }
            self.logins.extend(self.server.login.take());
            if self.server.db.draft.is_large() {
                self.seal();
            }
            if self.server.clock.monotonic() >= end {
                break;
            }
        }
        self.interrupted = self.server.runnable.front().copied();
    }

    fn seal(&mut self) {
        let server = &mut self.server;
        if server.db.draft.open_bytes() > 0 || server.clients.has_deliveries() {
            server.counters.peak_bytes = server.counters.peak_bytes.max(server.db.tree().size_bytes());
            self.batches.add(server.db.draft.seal(), server.clients.seal(), server.clock.monotonic());
        }
    }

    /// Closes the connections that hold most, until all together are within the limit.
    fn audit_buffers(&mut self) {
        let server = &mut self.server;
        // Adding up takes time, and a subscription takes some dozen times the bytes of its request.
        if self.unaudited_bytes < server.settings.buffer_bytes / 256 {
            return;
        }
        self.unaudited_bytes = 0;
        let size_bytes = |id, client: &Client| {
            let listed = server.channels.size_bytes(id) + server.watches.size_bytes(id) + server.waiters.size_bytes(id);
            if client.is_closing { client.unread_bytes() as usize } else { client.buffer_bytes() + listed }
        };
        let mut sizes: Vec<_> = server.clients.all.iter().map(|(id, client)| (size_bytes(*id, client), *id)).collect();
        sizes.sort_unstable();
        let mut total_bytes: usize = sizes.iter().map(|(size_bytes, _)| size_bytes).sum();
        while total_bytes > server.settings.buffer_bytes
            && let Some((size_bytes, id)) = sizes.pop()
        {
            server.close(id, Close::Now);
            total_bytes -= size_bytes;
        }
    }

    // --- queries -------------------------------------------------------------------------------------------------

    /// Whether so much waits for its turn or its commit that the driver should read no more from connections.
    #[must_use]
    pub fn is_congested(&self) -> bool {
        let max_backlog_bytes = self.server.settings.buffer_bytes / BACKLOG_SHARES;
        self.is_log_behind() || (self.interrupted.is_some() && self.backlog_bytes() >= max_backlog_bytes)
    }

    /// The size of the requests that wait for the next round.
    fn backlog_bytes(&self) -> usize {
        let waiting: BTreeSet<_> = self.server.runnable.iter().collect();
        waiting.into_iter().filter_map(|id| self.server.clients.all.get(id)).map(|client| client.input.len()).sum()
    }

    /// Whether so much waits for its commit that nothing is executed.
    fn is_log_behind(&self) -> bool {
        self.batches.is_full() || self.batches.size_bytes() + self.server.open_bytes() >= MAX_UNCOMMITTED_BYTES
    }

    /// Whether the epoch has ended. The driver must then close all connections: the outcome of what they wait for is unknown,
    /// and a client would take any error to mean that its command was not applied.
    #[must_use]
    pub fn is_over(&self) -> bool {
        let is_drained = self.is_draining && self.batches.is_empty() && self.server.db.draft.open_bytes() == 0;
        is_drained || self.batches.is_over(self.server.clock.monotonic())
    }

    /// When [`Self::flush`] is due even without an event, on the monotonic clock.
    #[must_use]
    pub fn next_wakeup(&self) -> Option<Duration> {
        let server = &self.server;
        let expiry = server.db.earliest_deadline_ms().filter(|_| !self.is_log_behind()).map(|deadline_ms| {
            let left = (Duration::from_millis(deadline_ms as u64 + 1)).saturating_sub(server.clock.wall());
            self.next_expiry.max(server.clock.monotonic() + left.min(MAX_EXPIRY_SLEEP))
        });
        let next_round = self.interrupted.filter(|_| !self.is_log_behind()).map(|_| server.clock.monotonic());
        let of_clients = [server.waiters.first_deadline(), server.receipts.first_deadline()];
        let timers =
            of_clients.into_iter().map(|first| first.map(|(deadline, _)| deadline)).chain([expiry, next_round]);
        timers.filter(|_| !self.is_draining).chain([self.batches.next_wakeup()]).flatten().min()
    }

    /// What the executor has done in its epoch, and what it has now.
    #[must_use]
    pub fn statistics(&self) -> Statistics {
        let (server, cleared) = (&self.server, self.server.counters.cleared);
        Statistics {
            clients: server.clients.all.len(),
            blocked_clients: server.waiters.len(),
            commands: cleared.commands + server.counters.commands,
            errors: cleared.errors + server.counters.errors,
            expired_keys: cleared.expired_keys + server.db.expired_keys,
            returned_elements: server.receipts.returned_elements,
        }
    }
}
