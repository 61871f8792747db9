//! A service through which a test gets the answers to its requests.

use raft_core::Instant;
use raft_net::Frame;
use raft_replica::machine::StateMachine;
use raft_replica::messages::answer::Answer;
use raft_replica::messages::replies::{ConnectionId, Replies};
use raft_replica::server::access::Access;
use raft_replica::server::service::Service;

/// Collects answers. Requests are made with [`Rig::request`](super::Rig::request) and a number.
#[derive(Debug, Default)]
pub struct Probe {
    /// The answers that the test has not taken yet.
    pub answers: Vec<(u64, Answer)>,
}

impl<M: StateMachine> Service<M> for Probe {
    type Waiter = u64;

    fn handle_frame(
        &mut self,
        _: Instant,
        from: ConnectionId,
        _: Frame,
        _: &mut Access<'_, M, u64>,
        replies: &mut Replies,
    ) {
        replies.closed.push((from, "this server takes no frames".to_owned()));
    }

    fn handle_answer(&mut self, _: Instant, request: u64, answer: Answer, _: &mut Access<'_, M, u64>, _: &mut Replies) {
        self.answers.push((request, answer));
    }
}
