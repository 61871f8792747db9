//! Lease reads (`--read lease`): the leader answers them without asking a majority.
//!
//! The state is read first and the clock afterwards. A process may be paused between a clock that says "the lease is
//! valid" and the read that follows, long enough for others to elect a leader and to write. So the response waits for
//! the end of the iteration, and is sent if the lease is still valid then. Otherwise the read becomes a linearizable
//! one, as do those beyond the iteration's budget.

use kv_store::api::Consistency;
use kv_store::protocol::ReadResponse;
use raft_core::Term;

use crate::context::Context;
use crate::latencies::Latencies;
use crate::reads::{StoreReader, request_read};
use crate::request::{Continuation, PendingRequest};

/// The number of keys that lease reads examine in one iteration. An iteration has at most a thousand requests, so this
/// never affects reads of single keys.
const MAX_KEYS_EXAMINED: usize = 4_000;

/// The lease reads of one iteration.
#[derive(Debug, Default)]
pub(crate) struct LeaseReads {
    unconfirmed: Vec<LeaseRead>,
    examined: usize,
}

/// A result that is valid if the lease still is.
#[derive(Debug)]
struct LeaseRead {
    request: Box<PendingRequest>,
    result: ReadResponse,
    term: Term,
}

impl LeaseReads {
    /// Reads the store if this node has a lease; otherwise the read becomes a linearizable one.
    pub(crate) fn read(
        &mut self,
        request: Box<PendingRequest>,
        reader: StoreReader<'_>,
        context: &mut Context<'_, '_>,
    ) {
        let term = context.node.use_lease(context.now).filter(|_| self.examined < MAX_KEYS_EXAMINED);
        // Taking the lease applies entries, which may revoke the right.
        let is_allowed = |read: &&Continuation| context.store().auth().check(request.identity, read.right()).is_ok();
        let (Some(term), Some(Continuation::Store(read))) = (term, request.read.as_ref().filter(is_allowed)) else {
            return request_read(request, Consistency::Lease, context.node);
        };
        let result = reader.read(&request, read, context);
        self.examined += result.visited;
        self.unconfirmed.push(LeaseRead { request, result, term });
    }

    /// Sends the results if the lease is still valid at `context.now`, which was read after them. Returns whether any
    /// read became a linearizable one.
    pub(crate) fn confirm(&mut self, latencies: &mut Latencies, context: &mut Context<'_, '_>) -> bool {
        if self.unconfirmed.is_empty() {
            return false;
        }
        self.examined = 0;
        let holds = context.node.lease(context.now);
        let mut has_requested = false;
        for LeaseRead { request, result, term } in std::mem::take(&mut self.unconfirmed) {
            if holds == Some(term) {
                context.reply_with(request.id, result.body, result.payload);
                context.record_response(request.receipt, latencies);
            } else {
                request_read(request, Consistency::Lease, context.node);
                has_requested = true;
            }
        }
        has_requested
    }
}
