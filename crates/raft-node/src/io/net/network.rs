//! What a program can put between its node and the network: TLS, and other protocols on the node's port.

use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;

use raft_net::{Encryption, HandshakeRefusal, Role, Stream};
use raft_replica::server::caller::Caller;
use raft_replica::server::handshake_rules::Serves;

use super::client_handle::ClientSlots;
use super::deadline::Deadline;
use super::listeners::Listeners;

/// How a node's connections are made ([`Node::start_behind`](crate::Node::start_behind)). The default is plain TCP, which
/// reaches other hosts only with [`NodeConfig::insecure`](crate::NodeConfig::insecure).
#[derive(Default)]
#[non_exhaustive]
pub struct Network {
    /// Sockets that are bound already. [`NodeConfig::listen`](crate::NodeConfig::listen) and `peer_listen` are then ignored.
    pub listeners: Option<Listeners>,
    /// Receives each accepted connection first, and decides which hosts are served. A node with a router listens already while it recovers.
    pub router: Option<Arc<dyn Router>>,
    /// A further socket, for the router's own protocols alone.
    pub router_listener: Option<std::net::TcpListener>,
    /// Further sockets for clients.
    pub client_listeners: Vec<std::net::TcpListener>,
    /// Further sockets for peers.
    pub peer_listeners: Vec<std::net::TcpListener>,
    /// More sockets like `router_listener`.
    pub further_router_listeners: Vec<std::net::TcpListener>,
    /// Encrypts the connections to peers. Without a router or a proxy, the node accepts peers only through it too.
    pub peer_encryption: Option<Arc<dyn Encryption>>,
    /// Whether it then also accepts clients only through it.
    pub encrypts_clients: bool,
    /// Whether the router admits only peers that have proven who they are.
    pub authenticates_peers: bool,
    /// Whether other machines reach the node through a proxy, even if it listens on loopback.
    pub is_behind_proxy: bool,
    /// How much the node is preferred as the leader. The default is 1. With 0 it leads only while no other voter can.
    pub leader_priority: Option<u8>,
    /// How much compacted log the node keeps on its disk, for clients that copy it.
    pub kept_log_bytes: u64,
}

impl Network {
    /// Plain TCP on sockets that are bound already.
    #[must_use]
    pub fn bound(listeners: impl Into<Listeners>) -> Self {
        Self { listeners: Some(listeners.into()), ..Self::default() }
    }

    /// Encrypts all connections between the nodes, and admits only peers that `encryption` trusts. The crate `raft-tls` has one.
    #[must_use]
    pub fn encrypted(encryption: impl Encryption + 'static) -> Self {
        Self { peer_encryption: Some(Arc::new(encryption)), ..Self::default() }
    }
}

/// Decides what becomes of accepted connections. It runs on the thread that accepts them, never on the event loop.
pub trait Router: Send + Sync {
    /// Routes a connection. The future is dropped at the handshake timeout, or to make room for newer handshakes.
    fn route(self: Arc<Self>, incoming: Incoming) -> Pin<Box<dyn Future<Output = Routed> + Send>>;
}

/// An accepted connection.
#[derive(Debug)]
#[non_exhaustive]
pub struct Incoming {
    /// Its bytes.
    pub stream: Stream,
    /// The address of the other side.
    pub from: SocketAddr,
    /// Whom the node serves on the socket that has accepted it.
    pub serves: Serves,
    /// A connection that the router keeps needs one of these.
    pub slots: ClientSlots,
    /// The time limit of its handshake.
    pub deadline: Deadline,
}

/// What has become of a connection.
#[non_exhaustive]
pub enum Routed {
    /// The node serves it.
    Native(Stream, Gate),
    /// The router serves it, or it has ended.
    Done,
    /// It was closed. The node logs the address of the other side, which a proxy may have named, and the reason.
    Rejected(SocketAddr, String),
}

/// Decides whether a connection may have the role that it asks for. It is dropped when the connection ends.
pub type Gate = Box<dyn FnMut(&Role) -> Result<Caller, HandshakeRefusal> + Send>;
