//! What each call of the service works with.

use bytes::Bytes;
use kv_store::api::{RequestError, ResponseBody};
use kv_store::{KvStore, Stamp};
use raft_core::Instant;
use raft_node::{Access, Replies};

use crate::cluster::leader;
use crate::latencies::{Latencies, Outcome, Receipt};
use crate::machine::KvMachine;
use crate::request::{RequestId, Waiting};
use crate::response::response;

pub(crate) type Node<'n> = Access<'n, KvMachine, Waiting>;

/// The node, and the frames that go to clients.
pub(crate) struct Context<'a, 'n> {
    pub(crate) now: Instant,
    pub(crate) node: &'a mut Node<'n>,
    pub(crate) replies: &'a mut Replies,
    /// That of the last response.
    outcome: Option<Outcome>,
}

impl<'a, 'n> Context<'a, 'n> {
    pub(crate) const fn new(now: Instant, node: &'a mut Node<'n>, replies: &'a mut Replies) -> Self {
        Self { now, node, replies, outcome: None }
    }

    /// Records the latency of the request that was just handled, if it has received its response.
    pub(crate) fn record_response(&mut self, receipt: Receipt, latencies: &mut Latencies) {
        if let Some(outcome) = self.outcome.take() {
            latencies.record(receipt, outcome, self.now);
        }
    }

    /// How the request that was just handled has ended, if it has received its response.
    pub(crate) const fn outcome(&self) -> Option<Outcome> {
        self.outcome
    }

    pub(crate) fn store(&self) -> &KvStore {
        self.node.machine().store()
    }

    pub(crate) fn cluster_time(&self) -> Stamp {
        Stamp(self.node.cluster_time().0)
    }

    pub(crate) fn reply(&mut self, id: RequestId, body: Result<ResponseBody, RequestError>) {
        self.reply_with(id, body, Bytes::new());
    }

    /// Replies with the details that the client asked for.
    pub(crate) fn reply_with(&mut self, id: RequestId, body: Result<ResponseBody, RequestError>, details: Bytes) {
        self.outcome = Some(Outcome::of(&body));
        self.replies.frames.push(response(id, leader(self.node), body, details));
    }
}
