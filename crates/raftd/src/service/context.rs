//! What each call of the service works with.

use bytes::Bytes;
use kv_store::api::{NodeAddress, RequestError, ResponseBody};
use kv_store::{KvStore, Stamp};
use raft_core::Instant;
use raft_node::{Access, Replies};

use super::latencies::{Latencies, Outcome, Receipt};
use super::request::{RequestId, Waiting};
use super::response::response;
use crate::machine::KvMachine;

pub(super) type Node<'n> = Access<'n, KvMachine, Waiting>;

/// The node, and the frames that go to clients.
pub(super) struct Context<'a, 'n> {
    pub(super) now: Instant,
    pub(super) node: &'a mut Node<'n>,
    pub(super) replies: &'a mut Replies,
    /// That of the last response.
    outcome: Option<Outcome>,
}

impl<'a, 'n> Context<'a, 'n> {
    pub(super) const fn new(now: Instant, node: &'a mut Node<'n>, replies: &'a mut Replies) -> Self {
        Self { now, node, replies, outcome: None }
    }

    /// Records the latency of the request that was just handled, if it has received its response.
    pub(super) fn record_response(&mut self, receipt: Receipt, latencies: &mut Latencies) {
        if let Some(outcome) = self.outcome.take() {
            latencies.record(receipt, outcome, self.now);
        }
    }

    pub(super) fn store(&self) -> &KvStore {
        self.node.machine().store()
    }

    pub(super) const fn cluster_time(&self) -> Stamp {
        Stamp(self.node.replica.cluster_time().0)
    }

    pub(super) fn reply(&mut self, id: RequestId, body: Result<ResponseBody, RequestError>) {
        self.reply_with(id, body, Bytes::new());
    }

    /// Replies with the details that the client asked for.
    pub(super) fn reply_with(&mut self, id: RequestId, body: Result<ResponseBody, RequestError>, details: Bytes) {
        self.outcome = Some(Outcome::of(&body));
        let leader = self.node.leader_address();
        let leader = leader.map(|(id, address)| NodeAddress { id: id.as_u64(), address: address.to_owned() });
        self.replies.frames.push(response(id, leader, body, details));
    }
}
