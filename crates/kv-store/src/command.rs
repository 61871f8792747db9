//! Commands and their outcomes: what is written to the log, and what the store replies.
//!
//! Both are wire and disk formats (rule 11): variants are only ever appended.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::denial::{ChangeError, Denial};
use crate::limits::{
    MAX_ANSWER_BYTES, MAX_KEYS_LOOKED_AT, MAX_OP_DEPTH, MAX_OP_PARTS, MAX_TRANSACTION_OPERATIONS, MAX_TTL_MS,
};
use crate::transaction::{OperationResult, Transaction};
use crate::types::{LeaseId, Revision};

/// A change of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Sets the value of `key`: a change even if it has that value already.
    Set {
        /// The key.
        key: Bytes,
        /// Its new value.
        value: Bytes,
        /// Only if the key does not exist.
        if_absent: bool,
    },
    /// Deletes one key.
    Delete {
        /// The key.
        key: Bytes,
    },
    /// Deletes keys with a prefix, in key order, at most [`crate::MAX_KEYS_PER_COMMAND`] of them (rule 13);
    /// the client repeats it while the outcome says `more`.
    DeletePrefix {
        /// The prefix.
        prefix: Bytes,
    },
    /// Sets the value of `key` to `new` if it is `expected`.
    CompareAndSwap {
        /// The key.
        key: Bytes,
        /// The required value.
        expected: Bytes,
        /// The new value.
        new: Bytes,
    },
    /// Adds to a decimal integer of 64 bits; a missing key counts as 0. The value must be text as an increment writes it:
    /// `0`, or an optional `-` and digits that do not begin with 0. So `+1`, `007`, `-0` and ` 1` are refused.
    Increment {
        /// The key.
        key: Bytes,
        /// What to add, negative to subtract.
        by: i64,
    },
    /// Compares keys, then runs one of two lists of operations, as one change.
    Transact(Transaction),
    /// [`Self::Set`], and attaches the key to a lease.
    SetLeased {
        /// The key.
        key: Bytes,
        /// Its new value.
        value: Bytes,
        /// Only if the key does not exist.
        if_absent: bool,
        /// Which lease.
        lease: LeaseChoice,
    },
    /// Grants a lease.
    GrantLease {
        /// Its TTL in milliseconds, 1 to [`MAX_TTL_MS`].
        ttl_ms: u64,
    },
    /// Starts the TTL of a lease again.
    KeepAlive {
        /// The lease.
        id: LeaseId,
    },
    /// Revokes a lease and deletes its keys, at most [`crate::MAX_KEYS_PER_COMMAND`] of them (rule 13); the client repeats it while
    /// the outcome says `more`.
    RevokeLease {
        /// The lease.
        id: LeaseId,
    },
}

impl Command {
    /// Whether it changes nothing, whatever is in the store.
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self, Self::Transact(transaction) if transaction.only_reads())
    }

    /// Whether its reply may be large, as it returns what is in the store.
    pub(crate) fn reads(&self) -> bool {
        matches!(self, Self::Transact(transaction) if transaction.reads())
    }
}

/// The lease that a key is attached to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseChoice {
    /// A granted one.
    Granted(LeaseId),
    /// Its own, which expires after so many milliseconds; 1 to [`MAX_TTL_MS`].
    Own {
        /// The TTL.
        ttl_ms: u64,
    },
}

/// A change that the leader proposes for the cluster. Clients cannot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClusterCommand {
    /// Compacts the history: all changes before `aged`, and more while the history costs more than `history_bytes`. At most
    /// those of [`crate::COMPACTED_KEYS_PER_COMMAND`] keys, or of one revision; the leader repeats it.
    Compact {
        /// The oldest revision that is not too old.
        aged: Revision,
        /// The limit for the cost of the history.
        history_bytes: u64,
    },
    /// Expires the leases that are due at its stamp, the longest due first, with at most
    /// [`crate::EXPIRED_KEYS_PER_COMMAND`] keys; the leader repeats it.
    Expire,
    /// Sets the quota for the keys.
    SetQuota {
        /// The limit for [`crate::KvStore::live_bytes`]; `None`: there is none.
        quota_bytes: Option<u64>,
    },
}

/// [`Command`] over borrowed bytes: the same variants in the same order, hence the same encoding. Decoding copies
/// nothing but the parts of a transaction.
#[derive(Debug, Deserialize)]
pub(crate) enum BorrowedCommand<'a> {
    Set { key: &'a [u8], value: &'a [u8], if_absent: bool },
    Delete { key: &'a [u8] },
    DeletePrefix { prefix: &'a [u8] },
    CompareAndSwap { key: &'a [u8], expected: &'a [u8], new: &'a [u8] },
    Increment { key: &'a [u8], by: i64 },
    Transact(Transaction),
    SetLeased { key: &'a [u8], value: &'a [u8], if_absent: bool, lease: LeaseChoice },
    GrantLease { ttl_ms: u64 },
    KeepAlive { id: LeaseId },
    RevokeLease { id: LeaseId },
}

impl BorrowedCommand<'_> {
    /// The command, whose parts share the memory of `bytes`.
    ///
    /// # Panics
    /// If it was not decoded from `bytes`.
    pub(crate) fn within(self, bytes: &Bytes) -> Command {
        let share = |part: &[u8]| bytes.slice_ref(part);
        match self {
            Self::Set { key, value, if_absent } => Command::Set { key: share(key), value: share(value), if_absent },
            Self::Delete { key } => Command::Delete { key: share(key) },
            Self::DeletePrefix { prefix } => Command::DeletePrefix { prefix: share(prefix) },
            Self::CompareAndSwap { key, expected, new } => {
                Command::CompareAndSwap { key: share(key), expected: share(expected), new: share(new) }
            }
            Self::Increment { key, by } => Command::Increment { key: share(key), by },
            Self::Transact(transaction) => Command::Transact(transaction),
            Self::SetLeased { key, value, if_absent, lease } => {
                Command::SetLeased { key: share(key), value: share(value), if_absent, lease }
            }
            Self::GrantLease { ttl_ms } => Command::GrantLease { ttl_ms },
            Self::KeepAlive { id } => Command::KeepAlive { id },
            Self::RevokeLease { id } => Command::RevokeLease { id },
        }
    }
}

/// The result of a command, with the store's revision after it (changed or not).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The revision after the command; the current one if it changed nothing.
    pub revision: Revision,
    /// What the command did.
    pub effect: Effect,
}

/// What a command did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Effect {
    /// Of [`Command::Set`]: whether it was set (`false`: the key exists, with `if_absent`).
    Set {
        /// Whether the value is now the given one.
        set: bool,
    },
    /// Of [`Command::Delete`] and [`Command::DeletePrefix`].
    Deleted {
        /// How many keys were deleted.
        keys: u64,
        /// Whether keys with the prefix are left.
        more: bool,
    },
    /// Of [`Command::CompareAndSwap`].
    Swapped {
        /// Whether the value was the expected one and is now the new one.
        swapped: bool,
    },
    /// Of [`Command::Increment`]: the new value.
    Incremented {
        /// The new value.
        value: i64,
    },
    /// Of [`Command::Transact`].
    Transacted {
        /// Whether all comparisons held.
        succeeded: bool,
        /// The results of the operations that ran, in order.
        results: Vec<OperationResult>,
    },
    /// Of a [`ClusterCommand`], and of a request about users.
    Kept,
    /// Of [`Command::GrantLease`] and [`Command::KeepAlive`].
    Leased {
        /// The lease.
        id: LeaseId,
        /// Its TTL from now on, in milliseconds.
        ttl_ms: u64,
    },
    /// Of [`Command::RevokeLease`].
    Revoked {
        /// How many keys were deleted.
        keys: u64,
        /// Whether keys are left, and thus the lease.
        more: bool,
    },
}

/// Why a command was refused: the same on every replica, and without any change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The session is unknown and older than the window: the store no longer knows whether an earlier attempt was applied (rule 8).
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
    /// Bytes that are no command of a version this server knows.
    #[error("unknown command; upgrade the servers before the clients")]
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
    /// An operation over [`crate::ops::MAX_OP_PARTS`] or [`crate::ops::MAX_OP_DEPTH`].
    #[error("a transaction may have {MAX_OP_PARTS} operations and comparisons in all, nested {MAX_OP_DEPTH} deep")]
    TooManyParts,
    /// A transaction visits more than [`crate::MAX_KEYS_LOOKED_AT`] keys before its last comparison.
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
