//! One server without its I/O: the replica, joined with the service for its clients.
//!
//! A *driver* supplies the sockets, the disk and the clock. There are three: the event loop of a real node, the test
//! cluster, and the simulator. Each calls [`Server::start`] with its `Settings`, and then repeats this *iteration*:
//!
//! 1. Wait for something to happen, but not beyond [`Server::next_wakeup`].
//! 2. Give [`Server::step`] an [`Event`] for all that has happened, and then [`Event::Tick`].
//! 3. Do the [`Work`] that [`Server::drain`] returns, until its [`Next`] ends the iteration.
//!
//! What arrives in one iteration becomes one batch: one write, one message for each follower, one read index.

pub mod access;
mod batches;
pub mod caller;
pub mod event;
pub mod handshake_rules;
mod postponed;
mod read_queue;
pub mod service;
pub mod start;
pub mod waiter;

use raft_core::Instant;

use self::access::Access;
use self::event::Event;
use self::handshake_rules::SharedView;
use self::postponed::ServiceCall;
use self::read_queue::ReadQueue;
use self::service::Service;
use self::start::Randomness;
use self::waiter::Waiter;
use crate::error::NodeError;
use crate::machine::StateMachine;
use crate::machine::any_typed::Need;
use crate::machine::kind::need_of;
use crate::messages::replies::Replies;
use crate::replica::work::{Next, Search, Work};
use crate::replica::{IMMEDIATELY, Replica};

/// A [`Replica`] joined with the [`Service`] for its clients: all of a `Node` except its I/O.
#[derive(Debug)]
pub struct Server<M: StateMachine, S: Service<M>> {
    pub(crate) replica: Replica<M, Waiter<M, S::Waiter>>,
    pub(crate) service: S,
    randomness: Randomness,
    view: SharedView,
    replies: Replies,
    postponed: Vec<ServiceCall<S::Waiter>>,
    /// Reads that may be answered and are not yet.
    reads: ReadQueue<Waiter<M, S::Waiter>>,
    /// How often the replica had begun to restore a snapshot when those reads were last looked at.
    restores: u64,
    /// Whether the last round had no work, and nothing has happened since.
    is_settled: bool,
    checks_invariants: bool,
    search: SearchState,
    life: Life,
}

/// How far the search for members has come.
#[derive(Debug)]
enum SearchState {
    Due(Vec<String>),
    Running,
    Over,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Life {
    Running,
    /// It waits for its pending requests and a leadership transfer, but only so long.
    Stopping {
        until: Instant,
    },
    /// Every request has its answer.
    Stopped,
}

impl<M: StateMachine, S: Service<M>> Server<M, S> {
    // --- events --------------------------------------------------------------------------------------------------

    /// Handles an event. The work that follows from it waits for [`Server::drain`].
    #[inline]
    pub fn step(&mut self, now: Instant, event: Event<M, S::Waiter>) {
        self.replica.note_time(now);
        self.is_settled = false;

        match event {
            Event::Tick => {
                if self.begin_iteration(now) {
                    self.replica.tick(now, &mut self.randomness.ids);
                }
            }
            Event::Peer(event) => self.replica.handle_peer_event(event, &mut self.randomness.ids),
            Event::Client(connection, event) => self.call_service(now, ServiceCall::Client(connection, event)),
            Event::Request { waiter, request, deadline } => {
                self.replica.handle_request(waiter, request, deadline);

                // A request that was queued while the server stopped gets its answer too.
                if self.life == Life::Stopped {
                    self.life = Life::Stopping { until: now };
                }
            }
            Event::KeepSnapshot { covers, answer } => {
                let kept = self.replica.keep_snapshot(covers);
                // The caller may have stopped waiting.
                let _ = answer.send(kept);
            }
            Event::Completed(completion) => {
                self.replica.handle_completion(completion);
                self.resume_service(now);
            }
            Event::Stop => self.begin_stop(now),
        }
    }

    /// Renews the budgets. Returns whether a timer of the replica is due.
    pub fn begin_iteration(&mut self, now: Instant) -> bool {
        self.reads.begin_iteration();
        self.replica.begin_iteration();

        now >= self.replica.next_wakeup()
    }

    fn begin_stop(&mut self, now: Instant) {
        if self.is_stopping() {
            return;
        }

        self.life = Life::Stopping { until: now.after(self.replica.drain_limit()) };
        self.replica.stop(now);
    }

    // --- work ----------------------------------------------------------------------------------------------------

    /// Returns the next round of work. `now` must be read for this call, because it confirms lease reads.
    ///
    /// An iteration has several rounds, so that the disk and the peers get their work before committed entries are
    /// applied. Only its last round evicts entries, and that one commits and applies nothing. So a driver that checks
    /// the log after each round sees every committed entry.
    pub fn drain(&mut self, now: Instant) -> Work<M> {
        if self.is_settled {
            self.is_settled = false;
            return self.end_iteration();
        }

        let mut work = self.make_batches(now);
        self.replica.finish_round(&mut work);
        if self.checks_invariants {
            self.replica.check_invariants(work.is_empty());
        }

        if work.is_empty() {
            self.settle(now);
        }
        work
    }

    /// Handles a round without work. The next one is the last, unless it has the answers of a server that stops.
    fn settle(&mut self, now: Instant) {
        if let Life::Stopping { until } = self.life
            && !self.replica.is_lent()
            && (self.is_drained() || now >= until)
        {
            self.fail_pending_requests(now);
            self.life = Life::Stopped;
        } else {
            self.is_settled = true;
        }
    }

    fn end_iteration(&mut self) -> Work<M> {
        self.view.lock().renew(&self.replica);

        let mut work = Work::none();
        work.log_reads = self.replica.take_log_reads();
        work.search = self.advance_search();

        work.next = match need_of(self.replica.machine()) {
            Some(Need::Stop(reason)) => Next::Fail(NodeError::Machine(reason.clone().into())),
            Some(Need::HigherLevel) | None if self.replica.must_discard_identity() => {
                Next::Fail(NodeError::DiskOutdated)
            }
            Some(Need::HigherLevel) | None if self.life == Life::Stopped => Next::Exit,
            Some(Need::HigherLevel) | None => Next::Wait,
        };
        work
    }

    /// A member searches too, until it has a leader: the others may have moved.
    fn advance_search(&mut self) -> Option<Search> {
        match &mut self.search {
            SearchState::Due(addresses) => {
                let addresses = std::mem::take(addresses);
                self.search = SearchState::Running;
                Some(Search::Begin(addresses))
            }
            SearchState::Running if !self.replica.seeks_members() && self.replica.leader().is_some() => {
                self.search = SearchState::Over;
                Some(Search::End)
            }
            SearchState::Running | SearchState::Over => None,
        }
    }

    // --- queries -------------------------------------------------------------------------------------------------

    /// When the next iteration is due, even without an event.
    pub fn next_wakeup(&self) -> Instant {
        // All else waits for the end of the loan, which is an event.
        if self.replica.is_lent() {
            return self.replica.next_wakeup();
        }
        if !self.reads.is_empty() {
            return IMMEDIATELY;
        }

        let mut wakeup = self.replica.next_wakeup();
        if let Some(of_service) = self.service.next_wakeup() {
            wakeup = wakeup.min(of_service);
        }
        if let Life::Stopping { until } = self.life {
            wakeup = wakeup.min(until);
        }
        wakeup
    }

    /// The replica, for queries.
    pub const fn replica(&self) -> &Replica<M, Waiter<M, S::Waiter>> {
        &self.replica
    }

    /// What handshakes show and check, as of the last iteration.
    pub const fn handshakes(&self) -> &SharedView {
        &self.view
    }

    /// Whether it has been asked to stop. Its driver then accepts no more connections.
    pub fn is_stopping(&self) -> bool {
        self.life != Life::Running
    }

    /// Whether every request is answered and no leadership transfer is in progress.
    pub fn is_drained(&self) -> bool {
        self.reads.is_empty() && self.replica.is_drained()
    }

    /// Runs `function` with the service, which belongs to the driver's program.
    pub fn with_service<R>(&mut self, function: impl FnOnce(&mut S, &Replica<M, Waiter<M, S::Waiter>>) -> R) -> R {
        function(&mut self.service, &self.replica)
    }

    // --- for tests -----------------------------------------------------------------------------------------------

    /// What the service may ask, for a test that stands in for a part of it.
    pub const fn access(&mut self) -> Access<'_, M, S::Waiter> {
        Access::to(&mut self.replica)
    }

    /// Checks the invariants of the replica after each round, as a build with debug assertions does anyway.
    pub const fn check_invariants(&mut self) {
        self.checks_invariants = true;
    }

    /// The state machine, for a test that inspects it or plants a fault.
    pub const fn machine_mut(&mut self) -> &mut M {
        self.replica.machine_mut()
    }

    /// Returns recorded events. From now on the recorder leaves none out, whatever the load.
    pub fn read_all_events(&mut self, request: raft_view::Request) -> Vec<raft_view::Event> {
        self.replica.record_everything();
        self.replica.read_events(self.replica.now(), request)
    }
}
