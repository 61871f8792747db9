//! Errors, and what the caller may conclude from them.

use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::{Refusal, Revision};

const APPLIED_BUT_UNREAD: &str = "the transaction was applied, but its results cannot be read: ";

/// The class of an [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// A node was reached, but the operation had no result before its deadline.
    Timeout,
    /// The nodes that were reached know no leader: there is an election, no quorum, or a cluster that is still forming.
    NoLeader,
    /// No node was reachable before the deadline. A local read tries only the first endpoint.
    Unavailable,
    /// A limit of the servers is reached; a later retry may succeed.
    Overloaded,
    /// The servers' disks are full, or the quota is used up; after space was freed a retry may succeed.
    NoSpace,
    /// The session expired, and with it the knowledge whether an earlier attempt was applied.
    SessionExpired,
    /// Key, value or request exceeds the servers' limit.
    TooLarge,
    /// The value, or the sum, is not a decimal integer of 64 bits.
    WrongType,
    /// Another change of the same kind is in progress; a later retry may succeed.
    Conflict,
    /// The requested revision is compacted; [`Error::oldest`] names the oldest that is not.
    Compacted,
    /// The lease is unknown: it expired, was revoked, or never existed.
    NoSuchLease,
    /// The request or the configuration is invalid, or the request is denied ([`Error::is_denied`]).
    Invalid,
    /// The server cannot do it at present, or sent an unexpected response.
    Server,
}

/// Why an operation has no result.
///
/// Of a write, [`Self::maybe_applied`] says whether it certainly was not applied, or may have been. A write that certainly was
/// applied has no error.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    kind: ErrorKind,
    message: String,
    maybe_applied: bool,
    oldest: Option<Revision>,
    cause: Option<Cause>,
}

/// What [`ErrorKind`], whose variants are fixed, does not tell.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Cause {
    Denied,
    Unauthenticated,
    Refused(Box<Refusal>),
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), maybe_applied: false, oldest: None, cause: None }
    }

    pub(crate) fn in_doubt(self, maybe_applied: bool) -> Self {
        Self { maybe_applied, ..self }
    }

    /// The error of a later batch is in doubt if earlier ones were applied.
    pub(crate) fn in_doubt_if(self, was_partly_applied: bool) -> Self {
        Self { maybe_applied: self.maybe_applied || was_partly_applied, ..self }
    }

    /// The same, of a read that belongs to a transaction which was applied.
    pub(crate) fn after_write(self) -> Self {
        let message = format!("{APPLIED_BUT_UNREAD}{}", self.message);
        Self { message, maybe_applied: true, ..self }
    }

    pub(crate) fn compacted(message: impl Into<String>, oldest: Revision) -> Self {
        Self { oldest: Some(oldest), ..Self::new(ErrorKind::Compacted, message) }
    }

    pub(crate) fn denied(message: impl Into<String>) -> Self {
        Self { cause: Some(Cause::Denied), ..Self::new(ErrorKind::Invalid, message) }
    }

    /// The error for a server's verdict on a user.
    pub(crate) fn denied_by(error: RequestError) -> Self {
        let cause =
            if error.kind == RequestErrorKind::Unauthenticated { Cause::Unauthenticated } else { Cause::Denied };
        Self { cause: Some(cause), ..Self::new(ErrorKind::Invalid, error.message) }
    }

    /// The error for a refusal of the store.
    pub(crate) fn refused(refusal: &Refusal) -> Self {
        let kind = match refusal {
            Refusal::SessionExpired => ErrorKind::SessionExpired,
            Refusal::DeadlinePassed => ErrorKind::Timeout,
            Refusal::Overloaded { .. } => ErrorKind::Overloaded,
            Refusal::WrongType(_) => ErrorKind::WrongType,
            Refusal::TooLarge { .. }
            | Refusal::TooManyOperations { .. }
            | Refusal::AnswerTooLarge
            | Refusal::TooManyParts
            | Refusal::TooManyKeys => ErrorKind::TooLarge,
            Refusal::EmptyKey
            | Refusal::TtlOutOfRange
            | Refusal::AuthChange(_)
            | Refusal::NoSuchKey
            | Refusal::LeaseExists { .. }
            | Refusal::ImpossibleRevisions
            | Refusal::FutureRevision { .. } => ErrorKind::Invalid,
            Refusal::NoSuchLease { .. } => ErrorKind::NoSuchLease,
            Refusal::NoSpace { .. } => ErrorKind::NoSpace,
            Refusal::Compacted { .. } => ErrorKind::Compacted,
            Refusal::AlreadyAnswered { .. } | Refusal::Unreadable | Refusal::Denied(_) | _ => ErrorKind::Server,
        };
        let oldest = if let Refusal::Compacted { oldest } = refusal { Some(*oldest) } else { None };
        Self { oldest, cause: Some(Cause::Refused(Box::new(refusal.clone()))), ..Self::new(kind, refusal.to_string()) }
    }

    /// The store's reason, if it has refused the request.
    #[must_use]
    pub fn refusal(&self) -> Option<&Refusal> {
        if let Some(Cause::Refused(refusal)) = &self.cause { Some(refusal) } else { None }
    }

    /// Whether it [is denied](Self::is_denied) because the client has no user, or not any more.
    #[must_use]
    pub const fn is_unauthenticated(&self) -> bool {
        matches!(self.cause, Some(Cause::Unauthenticated))
    }

    /// Whether the credentials are missing or wrong, or the user lacks a right. The kind is [`ErrorKind::Invalid`].
    #[must_use]
    pub const fn is_denied(&self) -> bool {
        matches!(self.cause, Some(Cause::Denied | Cause::Unauthenticated))
    }

    /// The oldest revision that can be read or watched from, if the requested one is compacted.
    #[must_use]
    pub const fn oldest(&self) -> Option<Revision> {
        self.oldest
    }

    /// The class.
    #[must_use]
    pub const fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// `false` only if the write certainly was not applied and never will be. Always `false` for reads.
    #[must_use]
    pub const fn maybe_applied(&self) -> bool {
        self.maybe_applied
    }

    /// Whether the write was refused because of the load. A refusal by the store, such as for too many leases, outlasts that.
    #[must_use]
    pub fn is_shed(&self) -> bool {
        self.kind() == ErrorKind::Overloaded && self.refusal().is_none() && !self.maybe_applied
    }

    /// Whether a write is in doubt, and another attempt may learn its outcome.
    pub(crate) fn is_unsettled(&self) -> bool {
        self.maybe_applied && self.refusal().is_none() && (self.is_temporary() || self.kind == ErrorKind::NoSpace)
    }

    /// Whether the same request may succeed later, so that the error says nothing about a lease. For a gateway too.
    #[must_use]
    pub const fn is_temporary(&self) -> bool {
        matches!(
            self.kind,
            ErrorKind::Timeout
                | ErrorKind::NoLeader
                | ErrorKind::Unavailable
                | ErrorKind::Overloaded
                | ErrorKind::SessionExpired
        )
    }

    /// The part of the message that describes the last attempt, if an outage may be the cause. For `raftctl`.
    #[must_use]
    pub fn symptom(&self) -> Option<&str> {
        let may_be_outage = matches!(self.kind, ErrorKind::Timeout | ErrorKind::NoLeader | ErrorKind::Unavailable);
        may_be_outage.then(|| self.message.trim_start_matches(APPLIED_BUT_UNREAD))
    }

    /// Whether a retry of the operation cannot apply it twice and may succeed: nothing was applied, and the cause is temporary.
    #[must_use]
    pub const fn is_retry_safe(&self) -> bool {
        match self.kind {
            ErrorKind::Timeout
            | ErrorKind::NoLeader
            | ErrorKind::Unavailable
            | ErrorKind::Overloaded
            | ErrorKind::NoSpace
            | ErrorKind::Conflict
            | ErrorKind::SessionExpired => !self.maybe_applied,
            ErrorKind::TooLarge
            | ErrorKind::WrongType
            | ErrorKind::Compacted
            | ErrorKind::NoSuchLease
            | ErrorKind::Invalid
            | ErrorKind::Server => false,
        }
    }
}

/// Returns the message for an operation that could not connect to any endpoint.
pub(crate) fn no_endpoint_is_reachable(last_reason: &str) -> String {
    format!("no endpoint is reachable; check the addresses and that the servers are running (last: {last_reason})")
}

/// Why a request on a connection has no response.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConnectionError {
    /// It was never sent: the connection is closed, or has no room.
    #[error("the connection accepts no more requests")]
    NotSent,
    /// It was never sent, because the server completes the earlier writes too slowly.
    #[error("too many pending writes; retry later")]
    Busy,
    /// The connection broke while the request was in flight.
    #[error("{0}")]
    Lost(String),
    /// The time is over.
    #[error("no response in time")]
    Silent,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_is_safe_only_if_nothing_was_applied_and_the_cause_is_temporary() {
        let error = |kind, doubt| Error::new(kind, "").in_doubt(doubt);
        assert!(error(ErrorKind::Timeout, false).is_retry_safe());
        assert!(!error(ErrorKind::Timeout, true).is_retry_safe());
        assert!(!error(ErrorKind::TooLarge, false).is_retry_safe());
    }
}
