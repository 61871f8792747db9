//! What the store replies to a command. A stable wire and disk format.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::Item;
use crate::model::{LeaseId, Revision};
#[cfg(doc)]
use crate::{ClusterCommand, Command, Operation};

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

/// The result of one operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperationResult {
    /// Of [`Operation::Get`].
    Got(Option<Item>),
    /// Of [`Operation::Set`].
    Set,
    /// Of [`Operation::Delete`] and [`Operation::DeletePrefix`].
    Deleted {
        /// How many keys were deleted.
        keys: u64,
        /// Whether keys with the prefix are left.
        more: bool,
    },
    /// Of [`Operation::Scan`].
    Scanned {
        /// The keys, in order.
        items: Vec<Item>,
        /// The first key that was not returned, if there is one.
        next: Option<Bytes>,
    },
}
