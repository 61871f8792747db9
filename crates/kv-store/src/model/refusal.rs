//! Why the store refuses a request. A wire and disk format: variants are only ever appended.

use serde::{Deserialize, Serialize};

use super::{
    ChangeError, Denial, LeaseId, MAX_ANSWER_BYTES, MAX_KEYS_LOOKED_AT, MAX_LARGE_OP_DEPTH, MAX_LARGE_OP_PARTS,
    MAX_TRANSACTION_OPERATIONS, MAX_TTL_MS, Revision,
};

/// Why a command was refused: the same on every replica, and without any change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The session is unknown and older than the window: the store no longer knows whether an earlier attempt was
    /// applied.
    /// Also for a creation time that no leader can have given ([`crate::MAX_AHEAD_NS`]), or that is not the session's.
    #[error("session expired; open a new one and check whether the write was applied before retrying")]
    SessionExpired,
    /// The client has received this reply already; a late duplicate.
    #[error("the client has received the reply to request {sequence} of this session already")]
    AlreadyAnswered {
        /// The request's sequence number.
        sequence: u64,
    },
    /// The request's deadline had passed in cluster time before it could be applied. It was not applied and never will be.
    #[error("deadline exceeded before the request could be applied")]
    DeadlinePassed,
    /// Too many live sessions, or too many kept replies in this one. This attempt was not applied; another one still may be.
    #[error("too many {what}; retry later")]
    Overloaded {
        /// What there are too many of.
        what: Limit,
    },
    /// The value, or the sum, is not a decimal integer of 64 bits.
    #[error("{0}")]
    WrongType(NotAnInteger),
    /// A key or value over the store's limit.
    #[error("{what} has {size_bytes} bytes, the limit is {limit_bytes}")]
    TooLarge {
        /// The part that is too large.
        what: Part,
        /// Its size.
        size_bytes: u64,
        /// The limit.
        limit_bytes: u64,
    },
    /// An empty key.
    #[error("the key is empty")]
    EmptyKey,
    /// Bytes that are no command of a version this server knows, or a command above the store's feature level.
    #[error("unknown command at the store's feature level; upgrade the servers before the clients, or raise the level")]
    Unreadable,
    /// A list of a transaction over [`crate::MAX_TRANSACTION_OPERATIONS`].
    #[error("{operations} operations or comparisons in one list, the limit is {MAX_TRANSACTION_OPERATIONS}")]
    TooManyOperations {
        /// How many there are.
        operations: u64,
    },
    /// The transaction reads more than [`crate::MAX_ANSWER_BYTES`].
    #[error("the transaction reads more than {MAX_ANSWER_BYTES} bytes; read less at once")]
    AnswerTooLarge,
    /// The lease is unknown: it expired, was revoked, or never existed.
    #[error("unknown lease {id}: expired or revoked; grant a new one")]
    NoSuchLease {
        /// Which.
        id: LeaseId,
    },
    /// A TTL of 0, or one that is too long.
    #[error("invalid TTL: expected 1 to {MAX_TTL_MS} milliseconds")]
    TtlOutOfRange,
    /// The keys would exceed the quota.
    #[error("quota exceeded: the keys would take {live_bytes} of {quota_bytes} bytes; delete some, or raise the quota")]
    NoSpace {
        /// Their cost with this command.
        live_bytes: u64,
        /// The quota.
        quota_bytes: u64,
    },
    /// The sender lacks a right. Clients receive it as a [`RequestError`](crate::api::RequestError).
    #[error("{0}")]
    Denied(Denial),
    /// A change of users or roles is not possible.
    #[error("{0}")]
    AuthChange(ChangeError),
    /// An operation keeps the value or the lease of a key that does not exist.
    #[error("the key does not exist, so it has no value or lease to keep")]
    NoSuchKey,
    /// The chosen ID is taken.
    #[error("lease {id} exists already; choose another ID, or let the store choose")]
    LeaseExists {
        /// The ID.
        id: LeaseId,
    },
    /// An operation with too many parts, or that is nested too deeply.
    #[error(
        "a transaction may have {MAX_LARGE_OP_PARTS} operations and comparisons in all, nested {MAX_LARGE_OP_DEPTH} deep"
    )]
    TooManyParts,
    /// A transaction visits more than [`crate::MAX_KEYS_LOOKED_AT`] keys before its last comparison, outside the log or
    /// below feature level 4.
    #[error("the transaction compares more than {MAX_KEYS_LOOKED_AT} keys; compare fewer at once")]
    TooManyKeys,
    /// The requested revision is compacted.
    #[error("the revision is compacted, the oldest one left is {oldest}")]
    Compacted {
        /// The oldest revision that can be read.
        oldest: Revision,
    },
    /// The requested revision is in the future.
    #[error("the revision does not exist yet, the current one is {current}")]
    FutureRevision {
        /// The revision of the latest change.
        current: Revision,
    },
    /// An imported key has numbers that no store can have given it.
    #[error("the revisions and the version of an imported key contradict each other")]
    ImpossibleRevisions,
}

/// What has a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Limit {
    /// Live sessions in the whole store.
    Sessions,
    /// Replies kept for one session.
    KeptReplies,
    /// Leases in the whole store.
    Leases,
}

/// What can be too large.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Part {
    /// A key.
    Key,
    /// A value.
    Value,
}

/// Why an increment is impossible.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NotAnInteger {
    /// The stored value is something else.
    Value,
    /// The sum does not fit 64 bits.
    Overflow,
}

macro_rules! display_names {
    ($($type:ident { $($variant:ident => $text:literal),* $(,)? })*) => {$(
        impl core::fmt::Display for $type {
            fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
                f.write_str(match self { $(Self::$variant => $text),* })
            }
        }
    )*};
}

display_names! {
    Limit { Sessions => "live sessions", KeptReplies => "responses kept for this session", Leases => "leases" }
    Part { Key => "the key", Value => "the value" }
    NotAnInteger {
        Value => "the value is not a 64-bit decimal integer",
        Overflow => "the sum does not fit in 64 bits",
    }
}
