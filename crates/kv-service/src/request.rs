//! Client requests that the node is working on.

use std::time::Duration;

use kv_store::api::RequestBody;
use kv_store::auth::{AuthRequest, Identity, Right};
use kv_store::{Query, ReadOptions, Revision, ops};
use raft_core::Instant;
use raft_node::ConnectionId;

use crate::audit::Audit;
use crate::latencies::Receipt;

/// A request. A watch has the ID of the request that started it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RequestId {
    pub(crate) connection: ConnectionId,
    /// Chosen by the client.
    pub(crate) number: u64,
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
    pub(crate) id: RequestId,
    pub(crate) receipt: Receipt,
    pub(crate) deadline: Instant,
    /// Before the deadline, so that the client still receives the reason of a timeout.
    pub(crate) early_deadline: Instant,
    /// `None` if the request is not a read.
    pub(crate) read: Option<Read>,
    /// For a local read, the revision that the client has seen.
    pub(crate) seen: Option<Revision>,
    pub(crate) options: ReadOptions,
    /// The sender. It stays known if the client closes its half of the connection.
    pub(crate) identity: Identity,
    pub(crate) audit: Audit,
}

impl ClientRequest {
    pub(crate) fn new(receipt: Receipt, id: RequestId, timeout: Duration, options: ReadOptions) -> Self {
        let (deadline, early_deadline) = (receipt.at.after(timeout), receipt.at.after(timeout * 9 / 10));
        Self {
            id,
            receipt,
            deadline,
            early_deadline,
            read: None,
            seen: None,
            options,
            identity: Identity::ANONYMOUS,
            audit: Audit::default(),
        }
    }
}

/// What is read once the node has confirmed that its state is recent enough.
#[derive(Debug)]
pub(crate) enum Read {
    Query(Query),
    QueryAt(Query, Revision),
    Op(Box<ops::Read>),
    Members,
    /// The revision at which a watch starts.
    Watch,
    Backup,
    Events(raft_view::Request),
    /// The rights for this request.
    Rights(Box<RequestBody>),
    /// The users and roles, for this request.
    Users(Box<AuthRequest>),
}

impl Read {
    /// The right to read it. The kinds that need none here have checks of their own.
    pub(crate) fn right(&self) -> Right<'_> {
        match self {
            Self::Query(query) | Self::QueryAt(query, _) => Right::to_read(query),
            Self::Op(read) => Right::for_read(read),
            Self::Events(_) => Right::User,
            Self::Members | Self::Backup => Right::Root,
            Self::Watch | Self::Rights(_) | Self::Users(_) => Right::None,
        }
    }
}
