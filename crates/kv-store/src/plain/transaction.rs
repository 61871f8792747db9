//! The plain transactions. A stable wire and disk format.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::model::Test;

#[cfg(doc)]
use crate::model::MAX_TRANSACTION_OPERATIONS;

/// If all `comparisons` hold, `then` runs, else `otherwise`. Each list has at most
/// [`MAX_TRANSACTION_OPERATIONS`] parts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transaction {
    /// The conditions on the store. An empty list holds.
    pub comparisons: Vec<Comparison>,
    /// The operations if they hold, in order.
    pub then: Vec<Operation>,
    /// The operations if they do not, in order.
    pub otherwise: Vec<Operation>,
}

/// A comparison of one key's value or metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    /// The key.
    pub key: Bytes,
    /// The condition.
    pub test: Test,
}

/// One operation of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    /// Reads one key.
    Get {
        /// The key.
        key: Bytes,
    },
    /// Sets the value of a key.
    Set {
        /// The key.
        key: Bytes,
        /// Its new value.
        value: Bytes,
    },
    /// Deletes one key.
    Delete {
        /// The key.
        key: Bytes,
    },
    /// Deletes keys with a prefix, as [`crate::Command::DeletePrefix`] does.
    DeletePrefix {
        /// The prefix.
        prefix: Bytes,
    },
    /// Reads keys with a prefix, in key order.
    Scan {
        /// The prefix.
        prefix: Bytes,
        /// The most keys to return.
        limit: u32,
        /// Omit the values.
        keys_only: bool,
    },
}

impl Transaction {
    /// The length of the longest of its three lists.
    pub(super) fn longest_list(&self) -> usize {
        self.comparisons.len().max(self.then.len()).max(self.otherwise.len())
    }

    /// Whether it changes nothing, whatever is in the store.
    pub(crate) fn only_reads(&self) -> bool {
        self.then.iter().chain(&self.otherwise).all(Operation::reads)
    }

    /// Whether it may read anything.
    pub(crate) fn reads(&self) -> bool {
        self.then.iter().chain(&self.otherwise).any(Operation::reads)
    }
}

impl Operation {
    const fn reads(&self) -> bool {
        matches!(self, Self::Get { .. } | Self::Scan { .. })
    }
}
