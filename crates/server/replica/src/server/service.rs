//! The layer between network clients and a replica. It does no I/O, so a simulator can run it too.

use raft_core::Instant;
use raft_net::Frame;

use super::access::Access;
use super::caller::Caller;
use crate::machine::StateMachine;
use crate::messages::answer::Answer;
use crate::messages::replies::{ConnectionId, Replies};

/// The protocol of a server's network clients: it turns their frames into requests to the node, and the answers into
/// response frames. A program that uses only the `Handle` of its node needs none ([`NoClients`]).
pub trait Service<M: StateMachine>: Send + 'static {
    /// What the service needs to answer a request once it is done.
    type Waiter: std::fmt::Debug + Send + 'static;

    /// Whether the service serves network clients. If not, the handshake rejects them.
    fn serves_clients(&self) -> bool {
        true
    }

    /// Phrases of the node's log lines, each with a replacement that the operator of this service can follow.
    fn wording(&self) -> &'static [(&'static str, &'static str)] {
        &[]
    }

    /// Whether it may read the app of a typed machine, and must therefore wait while that is lent.
    fn reads_machine(&self) -> bool {
        true
    }

    /// Whether its copies of the state are whole files, as `restore` takes them.
    fn copies_files(&self) -> bool {
        false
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

/// No network clients: for a program that uses the node through its `Handle` alone.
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
