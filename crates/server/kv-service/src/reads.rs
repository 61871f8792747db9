//! Reads of the store.

use kv_store::api::{Consistency, RequestError, RequestErrorKind};
use kv_store::protocol::{AnyRead, ReadResponse};
use kv_store::{KvStore, Revision};
use raft_core::LogIndex;

use crate::clients::Clients;
use crate::context::{Context, Node};
use crate::errors::rejection;
use crate::pins::Pins;
use crate::request::{PendingRequest, Waiting};
use crate::slow_log::SlowLog;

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
        let has_applied = || node.applied_index() > LogIndex(0);
        let is_member = || !node.is_removed() && !node.is_displaced();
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

/// All that must know of a read of the store.
pub(crate) struct StoreReader<'a> {
    pub(crate) pins: &'a mut Pins,
    pub(crate) clients: &'a mut Clients,
    pub(crate) slow_log: &'a mut SlowLog,
}

impl StoreReader<'_> {
    pub(crate) fn read(self, request: &PendingRequest, read: &AnyRead, context: &Context<'_, '_>) -> ReadResponse {
        let response = self.pins.read(read, context);
        self.clients.note_read(request.id.connection, response.visited);
        self.slow_log.note_read(request.arrival(), read, &response, context.now);
        response
    }
}

/// Asks the node to confirm that its state is recent enough for a read.
pub(crate) fn request_read(mut request: Box<PendingRequest>, consistency: Consistency, node: &mut Node<'_>) {
    let PendingRequest { deadline, early_deadline, .. } = *request;
    let seen = match consistency {
        // Without a valid lease, a lease read is linearizable.
        Consistency::Linearizable | Consistency::Lease => return node.read(Waiting::client(request), deadline),
        Consistency::Local => Revision(0),
        Consistency::LocalFrom { revision } => revision,
    };
    request.seen = Some(seen);
    node.read_local(Waiting::client(request), seen.0, early_deadline);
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
