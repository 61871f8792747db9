//! The layer between network clients and a replica. It does no I/O, so a simulator can run it too.

use bytes::Bytes;
use raft_core::{ClusterTime, Configuration, Instant, LogIndex, NodeId, Term};
use raft_net::Frame;
use tokio::sync::oneshot;

use crate::machine::StateMachine;
use crate::messages::answer::{Answer, CopyCursor, Failure, Leadership, Members};
use crate::replica::{MemberRequest, Replica, Status};
use crate::server::caller::Caller;
use crate::server::handshake_rules::ConnectionId;

/// The protocol of a server's network clients: it turns their frames into requests to the [`Replica`], and its answers into
/// response frames. A program that uses only the [`Handle`](crate::Handle) of its node needs none ([`NoClients`]).
pub trait Service<M: StateMachine>: Send + 'static {
    /// What the service needs to answer a request once it is done.
    type Waiter: std::fmt::Debug + Send + 'static;

    /// Whether the service serves network clients. If not, the handshake rejects them.
    fn serves_clients(&self) -> bool {
        true
    }

    /// Phrases of the node's log lines, each with a replacement that the operator of this service can follow.
    #[doc(hidden)]
    fn wording(&self) -> &'static [(&'static str, &'static str)] {
        &[]
    }

    /// Handles a new client, before its first frame.
    fn handle_connected(&mut self, _connection: ConnectionId, _caller: Caller) {}

    /// Handles a frame from a client. Each request must get exactly one response frame, at any time.
    fn handle_frame(
        &mut self,
        now: Instant,
        connection: ConnectionId,
        frame: Frame,
        node: &mut Access<'_, M, Self::Waiter>,
        replies: &mut Replies,
    );

    /// Handles the answer to a request of the service.
    fn handle_answer(
        &mut self,
        now: Instant,
        waiter: Self::Waiter,
        answer: Answer,
        node: &mut Access<'_, M, Self::Waiter>,
        replies: &mut Replies,
    );

    /// The cost of the read that was answered last, in units of a read of one key. After about 1,000 units the node
    /// looks for new events, so that long reads do not delay heartbeats.
    ///
    /// Default: 1.
    fn last_effort(&self) -> usize {
        1
    }

    /// Whether the read of `waiter` costs no more than a read of one key. Short reads do not wait for long ones.
    ///
    /// Default: all reads are short.
    fn is_short(&self, _waiter: &Self::Waiter) -> bool {
        true
    }

    /// Handles a disconnected client, whichever side closed the connection. The service must still complete its open
    /// requests with a response, which may not reach the client.
    fn handle_left(&mut self, _connection: ConnectionId, _replies: &mut Replies) {}

    /// Handles the report that `frames` frames of kind [`raft_net::FrameKind::Push`], `size_bytes` in all, were written
    /// to a client, which has capacity for more. A client with more than 1,024 unwritten pushed frames is disconnected.
    fn handle_pushed(&mut self, _connection: ConnectionId, _frames: usize, _size_bytes: usize) {}

    /// Called once per iteration of the event loop, after committed entries were applied: the moment to push changes to
    /// clients and to propose what the state machine needs. `now` was read after all frames of the iteration were
    /// handled. Returns whether it made requests to the node.
    fn turn(&mut self, _now: Instant, _node: &mut Access<'_, M, Self::Waiter>, _replies: &mut Replies) -> bool {
        false
    }

    /// When [`Service::turn`] is due even without an event.
    fn next_wakeup(&self) -> Option<Instant> {
        None
    }
}

/// What a service sends back to clients.
#[derive(Debug, Default)]
pub struct Replies {
    /// Responses, in order. Frames of kind [`raft_net::FrameKind::Push`] precede the response to their request, and
    /// each is reported once it is written ([`Service::handle_pushed`]).
    pub frames: Vec<(ConnectionId, Frame)>,
    /// Connections to close because of a protocol violation, with the reason.
    pub closed: Vec<(ConnectionId, String)>,
}

/// A service's access to the replica.
#[derive(Debug)]
pub struct Access<'a, M: StateMachine, W> {
    /// The replica. Services only query it.
    pub replica: &'a mut Replica<M, Waiter<M, W>>,
}

impl<M: StateMachine, W> Access<'_, M, W> {
    /// Proposes `command`, to be applied by `deadline`.
    pub fn propose(&mut self, waiter: W, command: Bytes, deadline: Instant) {
        self.replica.propose(Waiter::Service(waiter), command, deadline);
    }

    /// Requests a linearizable read of the state machine by `deadline`.
    pub fn read(&mut self, waiter: W, deadline: Instant) {
        self.replica.read(Waiter::Service(waiter), deadline);
    }

    /// Starts a lease read: returns the term if this leader's lease allows to read the state machine at once. To be
    /// confirmed with [`Replica::lease`] after the read, by the clock of [`Service::turn`].
    pub fn use_lease(&mut self, now: Instant) -> Option<Term> {
        self.replica.use_lease(now)
    }

    /// Requests a local read by `deadline`: of this server's state machine, once it has reached `revision`.
    pub fn read_local(&mut self, waiter: W, revision: u64, deadline: Instant) {
        self.replica.read_local(Waiter::Service(waiter), revision, deadline);
    }

    /// Queues other work among the reads, so that it delays no heartbeat either ([`Service::last_effort`]). The answer is
    /// [`Answer::ReadReady`].
    pub fn defer(&mut self, waiter: W) {
        self.replica.defer(Waiter::Service(waiter));
    }

    /// Transfers leadership to `to`, or to the most up-to-date follower (§3.10). Answered once the new leader is known,
    /// by `deadline`.
    pub fn transfer(&mut self, now: Instant, waiter: W, to: Option<NodeId>, deadline: Instant) {
        self.replica.transfer(now, Waiter::Service(waiter), to, deadline);
    }

    /// Requests a change of the membership by `deadline` (§4). Only the leader takes changes.
    pub fn change_membership(&mut self, now: Instant, waiter: W, request: MemberRequest, deadline: Instant) {
        self.replica.change_membership(now, Waiter::Service(waiter), request, deadline);
    }

    /// Starts a copy of this server's state as it is, or as it was at index `covers` or later. The answer is its first
    /// piece, or that a snapshot is pending.
    pub fn copy_state(&mut self, now: Instant, waiter: W, covers: Option<LogIndex>) {
        self.replica.copy_state(now, Waiter::Service(waiter), covers);
    }

    /// Requests the next piece of a copy.
    pub fn continue_copy(&mut self, now: Instant, waiter: W, place: CopyCursor) {
        self.replica.continue_copy(now, Waiter::Service(waiter), place);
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

/// A read that runs on the node's own thread.
type ReadFunction<M> = Box<dyn FnOnce(Result<&M, Failure>) + Send>;

/// The recipient of an answer.
pub enum Waiter<M, W> {
    /// The service.
    Service(W),
    /// The caller of [`Handle::propose`](crate::Handle::propose).
    Propose(oneshot::Sender<Result<Bytes, Failure>>),
    /// The caller of [`Handle::read`](crate::Handle::read).
    Read(ReadFunction<M>),
    /// The caller of [`Handle::transfer`](crate::Handle::transfer).
    Transfer(oneshot::Sender<Result<Leadership, Failure>>),
    /// The caller of [`Handle::change_membership`](crate::Handle::change_membership).
    Change(oneshot::Sender<Result<Members, Failure>>),
}

impl<M, W: std::fmt::Debug> std::fmt::Debug for Waiter<M, W> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Service(waiter) => f.debug_tuple("Service").field(waiter).finish(),
            Self::Propose(_) => f.write_str("Propose"),
            Self::Read(_) => f.write_str("Read"),
            Self::Transfer(_) => f.write_str("Transfer"),
            Self::Change(_) => f.write_str("Change"),
        }
    }
}

/// No network clients: for a program that uses the node through its [`crate::Handle`] alone.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoClients;

impl<M: StateMachine> Service<M> for NoClients {
    type Waiter = std::convert::Infallible;

    fn serves_clients(&self) -> bool {
        false
    }

    fn handle_frame(
        &mut self,
        _: Instant,
        connection: ConnectionId,
        _: Frame,
        _: &mut Access<'_, M, Self::Waiter>,
        replies: &mut Replies,
    ) {
        replies.closed.push((connection, "this server serves no clients over the network".to_owned()));
    }

    fn handle_answer(
        &mut self,
        _: Instant,
        waiter: Self::Waiter,
        _: Answer,
        _: &mut Access<'_, M, Self::Waiter>,
        _: &mut Replies,
    ) {
        match waiter {}
    }
}
