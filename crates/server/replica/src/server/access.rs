//! What a service may ask of its node. Links, jobs and timers are not among it.

use std::ops::Deref;

use bytes::Bytes;
use raft_core::{Instant, LogIndex, NodeId, Term};

use super::waiter::Waiter;
use crate::machine::StateMachine;
use crate::messages::answer::CopyCursor;
use crate::replica::{ClientName, LogCopy, MemberRequest, NEVER, Replica, Request};

/// A service's access to its node. Its own methods make requests. Through it, the service also asks the [`Replica`] any question.
#[derive(Debug)]
pub struct Access<'a, M: StateMachine, W> {
    replica: &'a mut Replica<M, Waiter<M, W>>,
}

impl<M: StateMachine, W> Deref for Access<'_, M, W> {
    type Target = Replica<M, Waiter<M, W>>;

    fn deref(&self) -> &Self::Target {
        self.replica
    }
}

impl<'a, M: StateMachine, W> Access<'a, M, W> {
    pub(super) const fn to(replica: &'a mut Replica<M, Waiter<M, W>>) -> Self {
        Self { replica }
    }

    // --- writes -----------------------------------------------------------------------------------------------------

    /// Proposes `command`, to be applied by `deadline`.
    pub fn propose(&mut self, waiter: W, command: Bytes, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::Propose(command), deadline);
    }

    /// Like [`Access::propose`], for a client that has given the request this number.
    pub fn propose_for(&mut self, waiter: W, client: ClientName, number: u64, command: Bytes, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::ProposeFor { client, number, command }, deadline);
    }

    /// Refuses the command with this number, or all, of a client that has stopped waiting, unless it is in a log.
    pub fn withdraw(&mut self, client: ClientName, number: Option<u64>) {
        self.replica.withdraw(client, number);
    }

    // --- reads ------------------------------------------------------------------------------------------------------

    /// Requests a linearizable read of the state machine by `deadline`.
    pub fn read(&mut self, waiter: W, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::Read, deadline);
    }

    /// Requests a local read by `deadline`: of this server's state machine, once it has reached `revision`.
    pub fn read_local(&mut self, waiter: W, revision: u64, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::ReadLocal { revision }, deadline);
    }

    /// Starts a lease read: returns the term if this leader's lease allows to read the state machine at once. To be
    /// confirmed with [`Replica::lease`] after the read, by the clock of [`turn`](crate::server::service::Service::turn).
    pub fn use_lease(&mut self, now: Instant) -> Option<Term> {
        self.replica.use_lease(now)
    }

    /// Renews the lease, if that is due.
    pub fn renew_lease(&mut self) {
        self.replica.renew_lease();
    }

    /// Queues other work among the reads, so that it delays no heartbeat either
    /// ([`last_effort`](crate::server::service::Service::last_effort)). The answer is [`ReadReady`](crate::messages::answer::Answer::ReadReady).
    pub fn defer(&mut self, waiter: W) {
        self.replica.defer(Waiter::Service(waiter));
    }

    // --- the cluster ------------------------------------------------------------------------------------------------

    /// Transfers leadership to `to`, or to the most up-to-date follower (§3.10). Answered once the new leader is known,
    /// by `deadline`.
    pub fn transfer(&mut self, now: Instant, waiter: W, to: Option<NodeId>, deadline: Instant) {
        self.replica.note_time(now);
        self.replica.handle_request(Waiter::Service(waiter), Request::Transfer { to }, deadline);
    }

    /// Requests a change of the membership by `deadline` (§4). Only the leader takes changes.
    pub fn change_membership(&mut self, now: Instant, waiter: W, request: MemberRequest, deadline: Instant) {
        self.replica.note_time(now);
        self.replica.handle_request(Waiter::Service(waiter), Request::ChangeMembership(request), deadline);
    }

    /// Lets a leader compare the states within a second, after which it can raise the level.
    pub fn compare_states_soon(&mut self) {
        self.replica.compare_states_soon();
    }

    // --- copies -----------------------------------------------------------------------------------------------------

    /// Requests the read that precedes a backup. It is possible even while the replicas' states differ.
    pub fn read_for_copy(&mut self, waiter: W, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::ReadForCopy, deadline);
    }

    /// Starts a copy of this server's state as it is, or as it was at index `covers` or later. The answer is its first
    /// piece, or that a snapshot is pending.
    pub fn copy_state(&mut self, now: Instant, waiter: W, covers: Option<LogIndex>) {
        self.replica.note_time(now);
        self.replica.handle_request(Waiter::Service(waiter), Request::CopyState { covers }, NEVER);
    }

    /// Requests the next piece of a copy.
    pub fn continue_copy(&mut self, now: Instant, waiter: W, place: CopyCursor) {
        self.replica.note_time(now);
        self.replica.handle_request(Waiter::Service(waiter), Request::ContinueCopy(place), NEVER);
    }

    /// Returns the applied entries after `after`.
    pub fn copy_log(&mut self, after: LogIndex) -> LogCopy {
        self.replica.copy_log(after)
    }

    /// Returns recorded events for the live view.
    pub fn read_events(&mut self, now: Instant, request: raft_view::Request) -> Vec<raft_view::Event> {
        self.replica.read_events(now, request)
    }
}
