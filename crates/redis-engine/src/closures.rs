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
    /// The way to the executor has ended, and the feature level does not let the connection go on at another.
    pub const RELAY_LOST: Self = Self { label: "relay_lost", text: "the link to the leader has ended" };
    pub(crate) const LOST_REPLY: Self =
        Self { label: "lost_reply", text: "a reply was lost with the leader, and the log has no copy of it" };
    pub(crate) const LOST_REQUEST: Self = Self {
        label: "request_memory",
        text: "the leader has changed, and a request was too large to keep; send less at once, or raise --memory",
    };
    pub(crate) const UNKNOWN_OUTCOME: Self =
        Self { label: "unknown_outcome", text: "the leader cannot find out whether an interrupted command has run" };
    pub(crate) const REPEATED_FAILURE: Self =
        Self { label: "unknown_outcome", text: "one leader after the other has failed before it answered a command" };
    pub(crate) const INTERRUPTED_SUBSCRIBER: Self = Self {
        label: "missed_message",
        text: "a subscriber or a client of MONITOR may have missed a message while it had no leader",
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
