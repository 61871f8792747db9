//! What a service may ask of its node.

use bytes::Bytes;
use raft_core::{ClusterTime, Configuration, Instant, LogIndex, NodeId, Term};

use super::waiter::Waiter;
use crate::machine::StateMachine;
use crate::messages::answer::{CopyCursor, Members};
use crate::replica::{MemberRequest, NEVER, Replica, Request, Status};

/// A service's access to the replica.
#[derive(Debug)]
pub struct Access<'a, M: StateMachine, W> {
    /// The replica. Services only query it.
    pub replica: &'a mut Replica<M, Waiter<M, W>>,
}

impl<'a, M: StateMachine, W> Access<'a, M, W> {
    pub(super) const fn to(replica: &'a mut Replica<M, Waiter<M, W>>) -> Self {
        Self { replica }
    }

    /// Proposes `command`, to be applied by `deadline`.
    pub fn propose(&mut self, waiter: W, command: Bytes, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::Propose(command), deadline);
    }

    /// Requests a linearizable read of the state machine by `deadline`.
    pub fn read(&mut self, waiter: W, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::Read, deadline);
    }

    /// Starts a lease read: returns the term if this leader's lease allows to read the state machine at once. To be
    /// confirmed with [`Replica::lease`] after the read, by the clock of [`turn`](crate::Service::turn).
    pub fn use_lease(&mut self, now: Instant) -> Option<Term> {
        self.replica.use_lease(now)
    }

    /// Requests a local read by `deadline`: of this server's state machine, once it has reached `revision`.
    pub fn read_local(&mut self, waiter: W, revision: u64, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::ReadLocal { revision }, deadline);
    }

    /// Queues other work among the reads, so that it delays no heartbeat either
    /// ([`last_effort`](crate::Service::last_effort)). The answer is [`ReadReady`](crate::Answer::ReadReady).
    pub fn defer(&mut self, waiter: W) {
        self.replica.defer(Waiter::Service(waiter));
    }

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

    /// Whether this server was removed from the cluster, as far as it knows.
    pub fn is_removed(&self) -> bool {
        self.replica.is_removed()
    }

    /// Whether this server is quarantined: its state diverged, is not restored yet, and must not be read.
    pub fn is_quarantined(&self) -> bool {
        self.replica.is_quarantined()
    }

    /// Whether this server knows the leader.
    pub fn has_leader(&self) -> bool {
        self.replica.leader().is_some()
    }

    /// The cluster time that the next command would be stamped with, if this server leads.
    pub fn leader_time(&self, now: Instant) -> Option<ClusterTime> {
        self.replica.raft()?.leader_time(now)
    }

    /// The members of the configuration in effect here; none before there is one.
    pub fn members(&self) -> Members {
        self.replica.configuration().map_or_else(|| Members::of(&Configuration::default()), Members::of)
    }

    /// The state machine, up to the last entry applied here.
    pub fn machine(&self) -> &M {
        self.replica.machine()
    }

    /// The status of this server and the cluster.
    pub fn status(&self) -> Status {
        self.replica.status()
    }

    /// The leader and its client address, if both are known and the leader is another server.
    pub fn leader_address(&self) -> Option<(NodeId, &str)> {
        let leader = self.replica.leader().filter(|leader| *leader != self.replica.id())?;
        Some((leader, self.replica.client_address(leader)?))
    }
}
