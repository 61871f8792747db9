//! Starts only the Raft node of a server, for a program that needs its handle.

use kv_service::{KvMachine, ServiceLimits, ServiceSettings};
use raft_node::network::Network;
use raft_node::{Listeners, NodeConfig, StartError};

use crate::server::{Database, start_node};

/// Starts only the node of a server in this process. It serves peers and `kv-client` over plain TCP, and has no TLS,
/// HTTP or etcd API. This blocks until the node has recovered and listens.
///
/// Requests through the handle, such as `Handle::read`, bypass users and roles. Writes are the exception, because the store checks
/// their permissions when it applies them, and an envelope that is passed to `Handle::propose` counts as anonymous. While users are
/// enabled, propose `kv_store::auth::Identity::OWNER.attribute(&envelope)` instead.
///
/// Prefer [`Server`](crate::Server), which serves everything that the binary does.
///
/// # Errors
/// If the data directory, an address or a setting cannot be used.
pub fn start(config: NodeConfig, limits: ServiceLimits) -> Result<Database, StartError> {
    start_node(Network::default(), config, KvMachine::new(), ServiceSettings { limits, ..ServiceSettings::default() })
}

/// Like [`start`], on sockets that are bound already, so that all addresses of a cluster are known before its first node
/// starts.
///
/// Prefer [`Server`](crate::Server), which serves everything that the binary does.
///
/// # Errors
/// As [`start`].
pub fn start_on(
    listeners: impl Into<Listeners>,
    config: NodeConfig,
    limits: ServiceLimits,
) -> Result<Database, StartError> {
    start_node(
        Network::bound(listeners),
        config,
        KvMachine::new(),
        ServiceSettings { limits, ..ServiceSettings::default() },
    )
}
