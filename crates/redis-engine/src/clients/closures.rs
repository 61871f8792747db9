//! Why the server ends a connection.

use std::net::SocketAddr;

/// Why the server has ended a connection that its client wanted to keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reason {
    /// For a metric.
    pub label: &'static str,
    /// For the log: the cause, and the cure if there is one.
    pub text: &'static str,
}

impl Reason {
    /// The client has stopped reading.
    pub const STALLED: Self = Self { label: "stalled", text: "the client has stopped reading its replies" };
    pub(crate) const PROTOCOL: Self =
        Self { label: "protocol_error", text: "a request is malformed or too large; the client was sent the details" };
    pub(crate) const HTTP: Self =
        Self { label: "http", text: "a request looks like HTTP, which a web page may have sent" };
    pub(crate) const KILLED: Self = Self { label: "killed", text: "another client has sent CLIENT KILL" };
    pub(crate) const REVOKED: Self = Self { label: "revoked", text: "a subscriber has lost the right to its channel" };
    pub(crate) const SLOW_SUBSCRIBER: Self =
        Self { label: "slow_subscriber", text: "a subscriber is 32 MiB behind; it must read faster" };
    pub(crate) const REVOKED_MONITOR: Self =
        Self { label: "revoked", text: "a client of MONITOR has lost the role root" };
    pub(crate) const SLOW_MONITOR: Self =
        Self { label: "slow_subscriber", text: "a client of MONITOR is too far behind; it must read faster" };
    pub(crate) const MISSED_MESSAGE: Self = Self {
        label: "missed_message",
        text: "the messages of one request took too much time or memory; publish less at once",
    };
    pub(crate) const MISSED_INVALIDATION: Self = Self {
        label: "slow_subscriber",
        text: "a client is too far behind with its invalidations; it must read faster",
    };
    pub(crate) const REQUEST_MEMORY: Self = Self {
        label: "request_memory",
        text: "requests, watches and subscriptions take too much memory; send less at once, or raise --memory",
    };
    /// The node that has accepted the connection stops.
    pub const STOPPING: Self = Self { label: "stopping", text: "the client's node is stopping" };
}

/// The connections that were ended for one reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Closures {
    /// Their number.
    pub count: u64,
    /// The address of the first client.
    pub first: SocketAddr,
}
