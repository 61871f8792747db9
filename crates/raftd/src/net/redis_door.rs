//! Which Redis clients and which relays get in. A refused client gets an error in its own protocol.

use std::net::SocketAddr;
use std::pin::Pin;

use raft_net::Stream;
use raft_node::Caller;

use super::policy::{self, Proof, Restriction};
use crate::config::NetworkConfig;

/// Several for each member that a cluster can have: a link that is replaced may take some seconds to end.
pub(super) const MAX_RELAYS: usize = 256;

pub(super) const TOO_MANY: &str = "ERR max number of clients reached";

/// A connection for the thread that serves Redis clients.
#[cfg_attr(not(feature = "redis"), expect(dead_code, reason = "without the feature nothing takes it"))]
pub(crate) enum RedisConnection {
    Client {
        stream: Stream,
        caller: Caller,
        /// Whether it is served only while the cluster has users.
        needs_users: bool,
        /// Its place among the connections.
        guard: Box<dyn Send>,
    },
    Refused(Stream, &'static str),
    Relay(Stream, Box<dyn Send>),
}

/// Takes over a connection.
pub(crate) type ServeRedis = Box<dyn Fn(RedisConnection) -> Pin<Box<dyn Future<Output = ()> + Send>> + Send + Sync>;

/// Whether a connection that has arrived at `local` came to the socket that is bound to `bound`.
pub(super) fn is_at(local: SocketAddr, bound: SocketAddr) -> bool {
    local.port() == bound.port() && (bound.ip().is_unspecified() || local.ip() == bound.ip())
}

/// Returns whether a client is served only while the cluster has users, or else the error for it. An upgrade must not open a
/// cluster to scanners, but an operator who passes `--redis-listen` has asked for Redis.
pub(super) fn admit(config: &NetworkConfig, proof: Proof, is_own_port: bool) -> Result<bool, &'static str> {
    match (policy::restriction(config, proof), config.protocols) {
        (Some(Restriction::Plaintext), _) => Err("ERR TLS is required; use rediss:// or --tls"),
        (Some(Restriction::NoCertificate), _) => Err("ERR a client certificate is required"),
        (Some(Restriction::TooManyConnections), _) => Err(TOO_MANY),
        (None, _) if is_own_port => Ok(false),
        (None, Some(protocols)) if !protocols.redis => Err("DENIED Redis is not among this node's --protocols"),
        (None, protocols) => Ok(protocols.is_none()),
    }
}
