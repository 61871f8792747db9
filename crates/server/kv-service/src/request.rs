//! Client requests that the node is working on.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use kv_store::auth::{Identity, Right};
use kv_store::protocol::{AnnexListing, AnyRead, ApiCall, BackupLabel, LogRequest, PinId, UserCall};
use kv_store::{ReadOptions, Revision};
use raft_core::Instant;
use raft_node::ConnectionId;
use raft_replica::replica::ClientName;

use crate::audit::Audit;
use crate::latencies::{CallKind, Receipt};
use crate::waits::{Arrival, Waited};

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
    /// A client's request, or one that a client has left in the roster.
    Client(ClientRequest),
    /// A maintenance command.
    Upkeep,
}

impl Waiting {
    pub(crate) const fn client(request: Box<PendingRequest>) -> Self {
        Self::Client(ClientRequest(request))
    }
}

/// A client's request in progress.
#[derive(Debug)]
pub struct ClientRequest(pub(crate) Box<PendingRequest>);

/// All that the service knows of a request. It moves through a dozen calls and queues, so a box costs less than the copies.
#[derive(Debug)]
pub(crate) struct PendingRequest {
    pub(crate) id: RequestId,
    pub(crate) receipt: Receipt,
    pub(crate) deadline: Instant,
    /// Before the deadline, so that the client still receives the reason of a timeout.
    pub(crate) early_deadline: Instant,
    /// `None` if nothing but a response is left to do once the node has answered.
    pub(crate) read: Option<Continuation>,
    /// For a local read, the revision that the client has seen.
    pub(crate) seen: Option<Revision>,
    /// For a write whose client may read the history afterwards.
    pub(crate) pin: Option<PinId>,
    /// What a request about members wants beside its result.
    pub(crate) options: ReadOptions,
    /// The sender. It stays known if the client closes its half of the connection.
    pub(crate) identity: Identity,
    /// Its address, if it is one of many clients that share the connection of a gateway.
    pub(crate) origin: Option<SocketAddr>,
    pub(crate) audit: Audit,
    /// What the node had waited for when the request arrived.
    pub(crate) waited: Waited,
}

impl PendingRequest {
    /// A request that the service makes for itself.
    pub(crate) fn of_service(now: Instant, purpose: Continuation) -> Box<Self> {
        let (receipt, id) =
            (Receipt { operation: CallKind::Other, at: now }, RequestId { connection: ConnectionId(0), number: 0 });

        let mut request = Self::new(receipt, id, Duration::ZERO);
        request.read = Some(purpose);
        request
    }

    pub(crate) fn new(receipt: Receipt, id: RequestId, timeout: Duration) -> Box<Self> {
        let (deadline, early_deadline) = (receipt.at.after(timeout), receipt.at.after(timeout * 9 / 10));
        Box::new(Self {
            id,
            receipt,
            deadline,
            early_deadline,
            read: None,
            seen: None,
            pin: None,
            options: ReadOptions::default(),
            identity: Identity::ANONYMOUS,
            origin: None,
            audit: Audit::default(),
            waited: Waited::default(),
        })
    }

    /// The client that has sent it, which for a gateway is not the connection's other end.
    pub(crate) fn client(&self) -> ClientName {
        let origin = self.origin.map_or(0, |origin| BuildHasherDefault::<DefaultHasher>::new().hash_one(origin));
        ClientName { connection: self.id.connection.0, origin }
    }

    pub(crate) fn arrival(&self) -> Arrival {
        Arrival { connection: self.id.connection, origin: self.origin, at: self.receipt.at, waited: self.waited }
    }
}

/// What the service does once the node has answered: mostly a read of a state that is now known to be recent enough.
#[derive(Debug)]
pub(crate) enum Continuation {
    Store(AnyRead),
    RedisKeys(Box<AnnexListing>),
    Members,
    /// The revision at which a watch starts.
    Watch,
    Backup,
    /// Nothing is read: the request waits for the first piece of a backup. It has still to skip so many bytes, if that is known.
    BackupStart {
        preface_bytes: Option<u64>,
        label: Option<Box<BackupLabel>>,
    },
    Log(LogRequest),
    Events(raft_view::Request),
    /// The rights for this call, which is served after that.
    Rights(Box<ApiCall>),
    /// The users and roles, for this call.
    Users(Box<UserCall>),
    /// Nothing is read, and no client waits: the request carries out the order for this node in the roster.
    Order(u64),
    /// Nothing is read, and no client waits: the request shows when this process has caught up.
    CatchUp,
    /// Nothing is read: the request is the write with this envelope, which the log of slow requests may need.
    Write(Bytes),
}

impl Continuation {
    /// The right to read it.
    pub(crate) fn right(&self) -> Right<'_> {
        match self {
            Self::Store(read) => read.right(),
            Self::RedisKeys(listing) => listing.right(),
            Self::Rights(call) => call.right(),
            Self::Users(call) => call.right(),
            Self::Events(_) | Self::Write(_) => Right::User,
            Self::Members | Self::Backup | Self::BackupStart { .. } | Self::Log(_) | Self::Order(_) => Right::Root,
            // Its keys are with the pending watch, which checks them.
            Self::Watch | Self::CatchUp => Right::None,
        }
    }

    /// Whether it takes little time, whatever is in the store.
    pub(crate) fn is_short(&self) -> bool {
        match self {
            Self::Store(read) => read.is_short(),
            Self::RedisKeys(_) | Self::Events(_) | Self::Log(_) => false,
            Self::Members
            | Self::Watch
            | Self::Backup
            | Self::BackupStart { .. }
            | Self::Rights(_)
            | Self::Users(_)
            | Self::Order(_)
            | Self::CatchUp
            | Self::Write(_) => true,
        }
    }
}
