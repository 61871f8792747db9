//! Reads of the store.

use bytes::Bytes;
use kv_store::api::{Consistency, RequestError, RequestErrorKind, ResponseBody};
use kv_store::{KvStore, Query, ReadOptions, Revision, ops};
use raft_core::LogIndex;

use crate::context::{Context, Node};
use crate::errors::rejection;
use crate::request::{ClientRequest, RequestId, Waiting};
use crate::response::unchanged;

/// Whether this node has a state that local reads may see. A stale one will do, but not an empty store that only waits for
/// its log: that would call every key absent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum OwnState {
    #[default]
    Unknown,
    /// The node has started without a snapshot. It has a state once it applies entries as a member: a joining node first
    /// replays the time before it was one.
    Missing,
    Present,
}

impl OwnState {
    pub(crate) fn observe(&mut self, node: &Node<'_>) {
        let has_applied = || node.replica.applied_index() > LogIndex(0);
        let is_member = || !node.is_removed() && !node.replica.is_displaced();
        *self = match self {
            Self::Present => return,
            Self::Unknown if has_applied() => Self::Present,
            Self::Missing if has_applied() && is_member() => Self::Present,
            Self::Unknown | Self::Missing => Self::Missing,
        };
    }

    /// Checks that this node can serve a read. Clients of every version retry after the error.
    pub(crate) fn check(&mut self, consistency: Consistency, node: &Node<'_>) -> Result<(), RequestError> {
        self.observe(node);
        if *self == Self::Present || matches!(consistency, Consistency::Linearizable | Consistency::Lease) {
            return Ok(());
        }
        let message =
            "this node has no state yet: it is joining, or waits for a leader to replay its log; use another node";
        Err(rejection(RequestErrorKind::NoLeader, message.to_owned()))
    }
}

/// Asks the node to confirm that its state is recent enough for a read.
pub(crate) fn request_read(mut request: ClientRequest, consistency: Consistency, node: &mut Node<'_>) {
    let ClientRequest { deadline, early_deadline, .. } = request;
    let seen = match consistency {
        // Without a valid lease, a lease read is linearizable.
        Consistency::Linearizable | Consistency::Lease => return node.read(Waiting::Client(request), deadline),
        Consistency::Local => Revision(0),
        Consistency::LocalFrom { revision } => revision,
    };
    request.seen = Some(seen);
    node.read_local(Waiting::Client(request), seen.0, early_deadline);
}

/// The error for a local read that would have gone back in time until its deadline.
pub(crate) fn behind(seen: Revision, store: &KvStore) -> RequestError {
    let message = format!(
        "this node is at revision {}, but the client has already seen revision {seen}: the node is behind or cut off; retry, \
         list another endpoint first, or use a linearizable read",
        store.revision()
    );
    RequestError { kind: RequestErrorKind::Timeout, message, maybe_applied: false }
}

/// The response to a read of the current state.
#[derive(Debug)]
pub(crate) struct ReadResult {
    body: ResponseBody,
    /// The details, if the client asked for them; or the results of an operation.
    payload: Bytes,
}

impl ReadResult {
    /// Queries the store. Also returns how many keys were examined.
    pub(crate) fn of(query: &Query, options: ReadOptions, store: &KvStore) -> (Self, usize) {
        let (answer, mut examined) = store.query_counted(query);
        let mut payload = Bytes::new();
        if options.details {
            let found = store.details(&answer.found);
            examined += found.expiries.len() + found.lease_keys.iter().map(Vec::len).sum::<usize>();
            payload = found.to_payload();
        }
        (Self { body: ResponseBody::Answer(answer), payload }, examined)
    }

    /// The same for an operation.
    pub(crate) fn of_op(read: &ops::Read, context: &Context<'_, '_>) -> (Self, usize) {
        let store = context.store();
        let (results, examined) = store.read(read, context.cluster_time());
        let (body, payload) = match results {
            Ok(payload) => (unchanged(store.revision()), payload),
            Err(refusal) => (ResponseBody::Written(Err(refusal)), Bytes::new()),
        };
        (Self { body, payload }, examined)
    }

    pub(crate) fn reply(self, id: RequestId, context: &mut Context<'_, '_>) {
        context.reply_with(id, Ok(self.body), self.payload);
    }
}
