//! Client requests that the node is working on.

use std::time::Duration;

use kv_store::{Query, ReadOptions, Revision};
use raft_core::Instant;
use raft_node::ConnectionId;

use super::latencies::Receipt;

/// A request. A watch has the ID of the request that started it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RequestId {
    pub(super) connection: ConnectionId,
    /// Chosen by the client.
    pub(super) number: u64,
}

/// What the node is working on for this service.
#[derive(Debug)]
pub enum Waiting {
    /// A client's request.
    Client(ClientRequest),
    /// A maintenance command.
    Upkeep,
}

/// A client's request in progress.
#[derive(Debug)]
pub struct ClientRequest {
    pub(super) id: RequestId,
    pub(super) receipt: Receipt,
    pub(super) deadline: Instant,
    /// Before the deadline, so that the client still receives the reason of a timeout.
    pub(super) early_deadline: Instant,
    /// `None` if the request is not a read.
    pub(super) read: Option<Read>,
    /// For a local read, the revision that the client has seen.
    pub(super) seen: Option<Revision>,
    pub(super) options: ReadOptions,
}

impl ClientRequest {
    pub(super) fn new(receipt: Receipt, id: RequestId, timeout: Duration, options: ReadOptions) -> Self {
        let (deadline, early_deadline) = (receipt.at.after(timeout), receipt.at.after(timeout * 9 / 10));
        Self { id, receipt, deadline, early_deadline, read: None, seen: None, options }
    }
}

/// What is read once the node has confirmed that its state is recent enough.
#[derive(Debug)]
pub(super) enum Read {
    Query(Query),
    QueryAt(Query, Revision),
    Members,
    /// The revision at which a watch starts.
    Watch,
    Backup,
}
