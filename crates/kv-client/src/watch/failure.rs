//! Why a node does not serve a watch, and whether another node might.

use kv_store::api::{RequestError, RequestErrorKind};

use crate::error::{Error, ErrorKind, no_endpoint_is_reachable};

/// Why a watch did not start at one node.
#[derive(Debug)]
pub(super) enum StartFailure {
    /// There is no connection, for this reason.
    Unreachable(String),
    /// The connection broke, or the server violated the protocol.
    Broken(String),
    /// The server did not respond in time.
    Silent,
    /// The server rejected the watch, or the login before it.
    Rejected(RequestError),
    /// The server needs a user, and another login would not provide one.
    NoUser(RequestError),
}

impl StartFailure {
    /// Whether every other node would fail in the same way.
    pub(super) const fn is_final(&self) -> bool {
        match self {
            Self::Unreachable(_) | Self::Broken(_) | Self::Silent => false,
            Self::Rejected(reason) => is_final(reason),
            Self::NoUser(_) => true,
        }
    }

    pub(super) fn into_error(self) -> Error {
        match self {
            Self::Unreachable(reason) => Error::new(ErrorKind::Unavailable, no_endpoint_is_reachable(&reason)),
            Self::Broken(reason) => Error::new(ErrorKind::Timeout, reason),
            Self::Silent => Error::new(ErrorKind::Timeout, "no response in time"),
            Self::Rejected(reason) | Self::NoUser(reason) => watch_error(reason),
        }
    }
}

/// Whether every other node would reject or cancel the watch for the same reason.
pub(super) const fn is_final(reason: &RequestError) -> bool {
    matches!(
        reason.kind,
        RequestErrorKind::Compacted { .. }
            | RequestErrorKind::Invalid
            | RequestErrorKind::TooLarge
            | RequestErrorKind::Denied
    )
}

/// Converts the server's reason for rejecting or cancelling a watch.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other reasons say nothing about the watch")]
pub(super) fn watch_error(error: RequestError) -> Error {
    match error.kind {
        RequestErrorKind::Compacted { oldest } => Error::compacted(error.message, oldest),
        RequestErrorKind::Denied | RequestErrorKind::Unauthenticated => Error::denied_by(error),
        RequestErrorKind::TooLarge => Error::new(ErrorKind::TooLarge, error.message),
        RequestErrorKind::Invalid => Error::new(ErrorKind::Invalid, error.message),
        RequestErrorKind::NoLeader | RequestErrorKind::LeaderChanged => Error::new(ErrorKind::NoLeader, error.message),
        RequestErrorKind::Overloaded => Error::new(ErrorKind::Overloaded, error.message),
        RequestErrorKind::Timeout | RequestErrorKind::Stopping => Error::new(ErrorKind::Timeout, error.message),
        _ => Error::new(ErrorKind::Server, error.message),
    }
}
