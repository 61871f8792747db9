//! The executor of one epoch. Its driver gives it each [`Event`], calls [`Executor::work`], and carries out the [`Round`].

mod connections;
mod discovery;
mod ending;
mod event;
mod holding;
mod noting;
mod pacing;
mod reporting;
mod resuming;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use redis_state::Draft;

pub use self::event::{Arrival, ClientEvent, Event, Setup};
use self::holding::Batch;
use self::noting::Noting;
use self::resuming::Resuming;
use crate::batches::{Batches, Request};
use crate::clients::Dispatch;
use crate::closures::{Closures, Reason};
use crate::commands;
use crate::environment::{ClientId, Clock, Mode, Settings};
use crate::held::Held;
use crate::limits::{BACKLOG_SHARES, MAX_UNCOMMITTED_BYTES};
use crate::memory::Auditor;
use crate::server::{Login, Server, Stage};

/// A round of requests ends after this time, so that a pipeline of slow ones does not keep replies and other clients waiting.
/// Sockets and the node are attended to only between rounds, so another client's reply takes several of them.
const MIN_ROUND: Duration = Duration::from_millis(1);
/// The work between two rounds grows with the number of clients that wait for a turn, so a round does too.
const ROUND_PER_CLIENT: Duration = Duration::from_micros(50);
const MAX_ROUND: Duration = Duration::from_millis(10);
/// A client that only receives from a round, as a subscriber does, costs a write to its socket, which takes about this long. A round
/// may take as long as its writes, or a burst of messages would leave in a packet for each message and subscriber.
const ROUND_PER_RECEIVER: Duration = Duration::from_micros(20);
const MAX_ROUND_FOR_RECEIVERS: Duration = Duration::from_millis(50);
/// So many keys expire between two rounds of requests.
const EXPIRIES_PER_FLUSH: usize = 1_000;
/// Keys expire in the background at most this often, so that a stream of deadlines does not make an entry for each.
const EXPIRY_INTERVAL: Duration = Duration::from_millis(50);
/// The wall clock may jump, so it is read again after this time at most.
const MAX_EXPIRY_SLEEP: Duration = Duration::from_secs(1);

/// What an executor wants done.
#[derive(Debug)]
pub struct Round {
    /// For the node, in this order. Each needs an [`Event::Answer`].
    pub requests: Vec<Request>,
    /// For the connections, in this order.
    pub dispatches: Vec<Dispatch>,
    /// Each needs a [`ClientEvent::LoggedIn`].
    pub logins: Vec<Login>,
    /// The connections that it has ended since the last round.
    pub closures: BTreeMap<Reason, Closures>,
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
    held: Held,
    noting: Noting,
    resuming: Resuming,
    logins: Vec<Login>,
    auditor: Auditor,
    /// When keys may expire in the background next, on the monotonic clock.
    next_expiry: Duration,
    /// The client whose turn the last round has ended in. It goes last in the next, after those that have sent something since.
    interrupted: Option<ClientId>,
    /// Whether the last round has left clients that could run.
    has_backlog: bool,
    /// Whether it has no epoch of its own.
    is_read_only: bool,
}

impl Executor {
    /// Starts the executor of the epoch that `draft` belongs to.
    #[must_use]
    pub fn start(draft: Draft, settings: Settings, clock: Box<dyn Clock>, seed: u64, setup: Setup) -> Self {
        let Setup { mode, appearance, is_read_only, patience } = setup;
        let batches = Batches::new(draft.sealed());

        let mut server = Server::new(commands::table(mode), draft, settings, clock.into(), seed);
        server.mode = mode;
        server.appearance = appearance;
        server.db.is_disk_full = is_read_only;
        if mode == Mode::Sentinel {
            // Any other executor is the master itself.
            server.topology.master = None;
        }

        if !is_read_only {
            server.begin_own_work();
            server.receipts.inherit(&mut server.db, server.clock.monotonic());
            server.spread_effects();
        }

        let mut executor = Self {
            server,
            batches,
            held: Held::default(),
            noting: Noting::default(),
            resuming: Resuming::default(),
            logins: Vec::new(),
            auditor: Auditor::default(),
            next_expiry: Duration::ZERO,
            interrupted: None,
            has_backlog: false,
            is_read_only,
        };
        if let Some(patience) = patience {
            executor.enable_sessions(patience);
        }
        executor
    }

    /// Executes what has arrived.
    pub fn work(&mut self) -> Round {
        let start = self.server.clock.monotonic();
        self.server.activity.now = start;
        self.server.counters.note_round(start);
        self.release();
        let mut deliveries = self.deliver();
        deliveries.append(&mut self.resuming.farewells);
        // While the log is behind, the driver passes on no reports.
        if !self.is_log_behind() {
            self.auditor.audit_replies(&mut self.server, start);
        }
        self.auditor.pass_turn(&mut self.server, start);
        if self.server.stage.runs_requests() {
            self.run_timers(start);
        }
        self.advance_handover(start);
        // After the end all clients are closing, and only get credit.
        if self.server.stage.runs_requests() || self.server.stage.has_ended() {
            self.run_requests(&mut deliveries);
            self.auditor.audit_requests(&mut self.server);
            self.batches.note_busy(start, self.server.clock.monotonic());
        }
        if self.server.stage.has_ended() {
            // These only close connections, which says nothing about the data.
            self.server.clients.release_open();
            deliveries.extend(self.deliver());
        } else {
            self.hold(if self.batches.should_seal() { Batch::Seal } else { Batch::KeepOpen });
            if self.release() {
                deliveries.extend(self.deliver());
            }
        }
        let requests = self.batches.take_requests(self.server.clock.monotonic());
        let closures = std::mem::take(&mut self.server.clients.closures);
        Round { requests, dispatches: deliveries, logins: std::mem::take(&mut self.logins), closures }
    }

    /// Lets the client whose turn the last round has ended in go first in the next, if `may_go_on` says so.
    pub fn keep_turn_if(&mut self, may_go_on: impl FnOnce(ClientId) -> bool) {
        self.interrupted.take_if(|id| may_go_on(*id));
    }

    fn run_timers(&mut self, now: Duration) {
        self.return_orphans(now);

        let may_write = self.may_write_in_background();
        let server = &mut self.server;
        if server.waiters.has_demands() {
            server.serve_demands();
        }
        while let Some((_, id)) = server.waiters.first_deadline().filter(|(deadline, _)| *deadline <= now) {
            server.unblock(id, server.reply_after_timeout(id).into());
        }
        while let Some((_, id)) = server.receipts.first_deadline().filter(|(deadline, _)| *deadline <= now) {
            server.receipts.acknowledge(&mut server.db, &mut server.clients, id);
        }
        if now >= self.next_expiry && may_write {
            server.begin_own_work();
            server.db.expire_due(EXPIRIES_PER_FLUSH);
            server.spread_effects();
            let has_more = server.db.earliest_deadline_ms().is_some_and(|deadline_ms| deadline_ms < server.db.now_ms);
            self.next_expiry = if has_more { now } else { now + EXPIRY_INTERVAL };
        } else if now >= self.next_expiry && server.may_hide_cached_keys() {
            server.begin_own_work();
            server.invalidate_hidden_keys();
            self.next_expiry = now + EXPIRY_INTERVAL;
        }
    }

    fn run_requests(&mut self, credits: &mut Vec<Dispatch>) {
        // A round that can run nothing costs nobody a turn.
        if let Some(id) = self.interrupted.filter(|_| !self.is_log_behind()) {
            self.interrupted = None;
            self.server.runnable.retain(|other| *other != id);
            self.server.runnable.push_back(id);
        }
        self.server.activity.now = self.server.clock.monotonic();
        let (start, senders) = (self.server.activity.now, self.server.runnable.len());
        let end = start + (ROUND_PER_CLIENT * senders as u32).clamp(MIN_ROUND, MAX_ROUND);
        let end_for = |parcels: usize| {
            start + MAX_ROUND_FOR_RECEIVERS.min(ROUND_PER_RECEIVER * parcels.saturating_sub(senders) as u32)
        };

        while !self.is_log_behind() {
            // The writers that have waited go first, and alternate with the other clients so that reads go on.
            let gives_turn = self.has_turn_to_give();
            if gives_turn {
                self.give_turn();
                self.finish_request();
            }

            if self.within_budget(|executor| executor.serve_next_client(credits)) {
                self.finish_request();
            } else if !gives_turn {
                break;
            }
            let now = self.server.activity.now;
            if now >= end && now >= end_for(self.server.clients.open_parcels()) {
                break;
            }
        }
        self.has_backlog = !self.server.runnable.is_empty();
    }

    /// Runs a postponed request, or one of the first runnable client, which gets its credit if it has none. Returns `false` if no
    /// client is left.
    fn serve_next_client(&mut self, credits: &mut Vec<Dispatch>) -> bool {
        if self.server.run_postponed() {
            return true;
        }
        let Some(&id) = self.server.runnable.front() else { return false };

        let has_run = self.server.run_next(id);
        self.interrupted = has_run.then_some(id);
        if !has_run {
            self.server.runnable.pop_front();
            credits.extend(self.auditor.credit(&mut self.server, id).map(Dispatch::from));
        }
        true
    }

    fn finish_request(&mut self) {
        self.logins.extend(self.server.login.take());

        let draft = &self.server.db.draft;
        if draft.is_large() || draft.open_bytes() >= self.batches.max_open_bytes() {
            self.hold(Batch::Seal);
        }
        self.server.activity.now = self.server.clock.monotonic();
    }

    // --- queries -------------------------------------------------------------------------------------------------

    /// Whether so much waits for its turn or its commit that the driver should read no more from connections.
    #[must_use]
    pub fn is_congested(&self) -> bool {
        let max_backlog_bytes = self.server.settings.buffer_bytes / BACKLOG_SHARES;
        self.is_log_behind() || (self.server.stage.runs_requests() && self.backlog_bytes() >= max_backlog_bytes)
    }

    /// The size of the requests that wait for the log, or for the next round.
    fn backlog_bytes(&self) -> usize {
        let Server { turns, runnable, clients, .. } = &self.server;
        if !self.has_backlog {
            return turns.size_bytes();
        }

        let waiting: BTreeSet<_> = runnable.iter().filter(|id| !turns.contains(**id)).collect();
        let waiting = waiting.into_iter().filter_map(|id| clients.all.get(id));
        turns.size_bytes() + waiting.map(|client| client.incoming.undecoded_bytes()).sum::<usize>()
    }

    /// Whether so much waits for its commit that nothing is executed.
    fn is_log_behind(&self) -> bool {
        self.batches.size_bytes() + self.held.size_bytes() + self.server.open_bytes() >= MAX_UNCOMMITTED_BYTES
    }

    fn may_write_in_background(&self) -> bool {
        !self.batches.is_full() && !self.is_log_behind() && !self.server.db.is_disk_full
    }

    /// Whether a client waits for an [`Event::Replicas`].
    #[must_use]
    pub fn awaits_replicas(&self) -> bool {
        self.server.waiters.has_demands()
    }

    /// How long a majority took to confirm the latest commit or read.
    #[must_use]
    pub fn round_trip(&self) -> Duration {
        self.batches.proofs.round_trip()
    }

    /// When [`Self::work`] is due even without an event, on the monotonic clock.
    #[must_use]
    pub fn next_wakeup(&self) -> Option<Duration> {
        let server = &self.server;
        let next_page = server.clients.can_deliver().then(|| server.clock.monotonic());
        let next_audit = self.auditor.next_wakeup(server).filter(|_| !self.is_log_behind());
        let next_work = self.next_work().filter(|_| server.stage.runs_requests());
        let pause = if let Stage::Settling { until } | Stage::Gathering { until, .. } = server.stage {
            Some(until)
        } else {
            None
        };
        [next_page, next_audit, next_work, pause, self.batches.next_wakeup()].into_iter().flatten().min()
    }

    /// When a request or a timer can run next.
    fn next_work(&self) -> Option<Duration> {
        let server = &self.server;
        let follows_deadlines = self.may_write_in_background() || server.may_hide_cached_keys();
        let expiry = server.db.earliest_deadline_ms().filter(|_| follows_deadlines).map(|deadline_ms| {
            let left = (Duration::from_millis(deadline_ms as u64 + 1)).saturating_sub(server.clock.wall());
            self.next_expiry.max(server.clock.monotonic() + left.min(MAX_EXPIRY_SLEEP))
        });
        let has_requests = !server.runnable.is_empty() || server.lifted_obstacle().is_some() || self.has_turn_to_give();
        let next_round = (has_requests && !self.is_log_behind()).then(|| server.clock.monotonic());
        let of_clients = [server.waiters.first_deadline(), server.receipts.first_deadline()];
        let timers = of_clients.into_iter().map(|first| first.map(|(deadline, _)| deadline)).chain([
            expiry,
            next_round,
            self.quiet_at(),
            self.orphans_due_at(),
        ]);
        timers.flatten().min()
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
