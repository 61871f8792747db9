//! Why the server ends a connection.

use std::net::SocketAddr;

/// Why the server has ended a connection that its client wanted to keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reason {
    /// Its kind.
    pub cause: Cause,
    /// For the log: the cause, and the cure if there is one.
    pub text: &'static str,
}

/// The kinds of reasons, which a metric counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(missing_docs, reason = "the text of each reason explains it")]
pub enum Cause {
    Stalled,
    ProtocolError,
    Http,
    Killed,
    Revoked,
    SlowSubscriber,
    MissedMessage,
    RequestMemory,
    RelayLost,
    LostReply,
    UnknownOutcome,
    Abandoned,
    Stopping,
    LeaderChanged,
    EpochEnded,
    NoLeader,
    Refused,
}

impl Cause {
    /// Its name in metrics and logs.
    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::Stalled => "stalled",
            Self::ProtocolError => "protocol_error",
            Self::Http => "http",
            Self::Killed => "killed",
            Self::Revoked => "revoked",
            Self::SlowSubscriber => "slow_subscriber",
            Self::MissedMessage => "missed_message",
            Self::RequestMemory => "request_memory",
            Self::RelayLost => "relay_lost",
            Self::LostReply => "lost_reply",
            Self::UnknownOutcome => "unknown_outcome",
            Self::Abandoned => "abandoned",
            Self::Stopping => "stopping",
            Self::LeaderChanged => "leader_changed",
            Self::EpochEnded => "epoch_ended",
            Self::NoLeader => "no_leader",
            Self::Refused => "refused",
        }
    }
}

impl Reason {
    /// The client has stopped reading.
    pub const STALLED: Self = Self { cause: Cause::Stalled, text: "the client has stopped reading its replies" };
    pub(crate) const PROTOCOL: Self = Self {
        cause: Cause::ProtocolError,
        text: "a request is malformed or too large; the client was sent the details",
    };
    pub(crate) const HTTP: Self =
        Self { cause: Cause::Http, text: "a request looks like HTTP, which a web page may have sent" };
    pub(crate) const KILLED: Self = Self { cause: Cause::Killed, text: "another client has sent CLIENT KILL" };
    pub(crate) const REVOKED: Self =
        Self { cause: Cause::Revoked, text: "a subscriber has lost the right to its channel" };
    pub(crate) const SLOW_SUBSCRIBER: Self =
        Self { cause: Cause::SlowSubscriber, text: "a subscriber is 32 MiB behind; it must read faster" };
    pub(crate) const REVOKED_MONITOR: Self =
        Self { cause: Cause::Revoked, text: "a client of MONITOR has lost the role root" };
    pub(crate) const SLOW_MONITOR: Self =
        Self { cause: Cause::SlowSubscriber, text: "a client of MONITOR is too far behind; it must read faster" };
    pub(crate) const MISSED_MESSAGE: Self = Self {
        cause: Cause::MissedMessage,
        text: "the messages of one request took too much time or memory; publish less at once",
    };
    pub(crate) const MISSED_INVALIDATION: Self = Self {
        cause: Cause::SlowSubscriber,
        text: "a client is too far behind with its invalidations; it must read faster",
    };
    pub(crate) const REQUEST_MEMORY: Self = Self {
        cause: Cause::RequestMemory,
        text: "requests, watches and subscriptions take too much memory; send less at once, or raise --memory",
    };
    /// The way to the executor has ended, and the feature level does not let the connection go on at another.
    pub const RELAY_LOST: Self = Self { cause: Cause::RelayLost, text: "the link to the leader has ended" };
    pub(crate) const LOST_REPLY: Self =
        Self { cause: Cause::LostReply, text: "a reply was lost with the leader, and the log has no copy of it" };
    pub(crate) const LOST_REQUEST: Self = Self {
        cause: Cause::RequestMemory,
        text: "the leader has changed, and a request was too large to keep; send less at once, or raise --memory",
    };
    pub(crate) const UNKNOWN_OUTCOME: Self = Self {
        cause: Cause::UnknownOutcome,
        text: "the leader cannot find out whether an interrupted command has run",
    };
    pub(crate) const REPEATED_FAILURE: Self = Self {
        cause: Cause::UnknownOutcome,
        text: "one leader after the other has failed before it answered a command",
    };
    pub(crate) const ABANDONED: Self = Self {
        cause: Cause::Abandoned,
        text: "the client has closed its connection while a write waited for a leader, so that is not sent on",
    };
    pub(crate) const GIVEN_UP: Self = Self {
        cause: Cause::Abandoned,
        text: "the client has closed its connection while a write waited for the overloaded log, so that has not run",
    };
    pub(crate) const ABSENT: Self = Self {
        cause: Cause::Abandoned,
        text: "a leader has served while this node was paused or cut off, so a write that may be outdated is not resent",
    };
    pub(crate) const INTERRUPTED_SUBSCRIBER: Self = Self {
        cause: Cause::MissedMessage,
        text: "a subscriber or a client of MONITOR may have missed a message while it had no leader",
    };
    /// The node that has accepted the connection stops.
    pub const STOPPING: Self = Self { cause: Cause::Stopping, text: "the client's node is stopping" };
}

/// The connections that were ended for one reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Closures {
    /// Their number.
    pub count: u64,
    /// The address of the first client.
    pub first: SocketAddr,
}
