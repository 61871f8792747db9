//! The plain writes. A stable wire and disk format.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{Operation, Transaction};
use crate::model::{LeaseChoice, LeaseId};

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
    /// Deletes the keys with a prefix. Below feature level 4 it deletes the first [`crate::MAX_KEYS_PER_COMMAND`] of them, and the
    /// client repeats it while the outcome says `more`.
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
        /// Its TTL in milliseconds, 1 to [`crate::MAX_TTL_MS`].
        ttl_ms: u64,
    },
    /// Starts the TTL of a lease again.
    KeepAlive {
        /// The lease.
        id: LeaseId,
    },
    /// Revokes a lease and deletes its keys, below feature level 4 in batches like [`Self::DeletePrefix`].
    RevokeLease {
        /// The lease.
        id: LeaseId,
    },
}

impl Command {
    /// Whether it may write a value or grant a lease.
    pub(crate) fn adds_data(&self) -> bool {
        match self {
            Self::Set { .. }
            | Self::SetLeased { .. }
            | Self::CompareAndSwap { .. }
            | Self::Increment { .. }
            | Self::GrantLease { .. } => true,
            Self::Transact(Transaction { then, otherwise, .. }) => {
                then.iter().chain(otherwise).any(|operation| matches!(operation, Operation::Set { .. }))
            }
            Self::Delete { .. } | Self::DeletePrefix { .. } | Self::KeepAlive { .. } | Self::RevokeLease { .. } => {
                false
            }
        }
    }

    /// Whether it changes nothing, whatever is in the store.
    pub(crate) fn only_reads(&self) -> bool {
        matches!(self, Self::Transact(transaction) if transaction.only_reads())
    }

    /// Whether its reply may be large, as it returns what is in the store.
    pub(crate) fn returns_keys(&self) -> bool {
        matches!(self, Self::Transact(transaction) if transaction.reads())
    }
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
    #[inline(always)]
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
