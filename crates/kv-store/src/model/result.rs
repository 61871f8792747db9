//! The results of operations, and the changes that watches deliver.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{LeaseId, Revision};
use crate::encoding::encoded;

/// The result of one operation. Results are listed in the order in which the operations ran.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum OpResult {
    /// Of [`Op::Get`](super::Op::Get).
    Got(Page),
    /// Of [`Op::Put`](super::Op::Put).
    Put,
    /// Of [`Op::Delete`](super::Op::Delete).
    Deleted {
        /// How many keys were deleted.
        keys: u64,
        /// Whether some may be left, which is possible only below feature level 4.
        more: bool,
    },
    /// Of [`Op::Increment`](super::Op::Increment): the new value.
    Incremented(i64),
    /// Of [`Op::Txn`](super::Op::Txn). The results of its branch follow it.
    Txn {
        /// Whether all comparisons held.
        succeeded: bool,
    },
    /// Of [`Read::Lease`](super::Read::Lease).
    Lease(LeasePage),
}

/// The first keys of a read. One request returns at most [`crate::MAX_KEYS_PER_COMMAND`] keys and 1.5 MiB, and visits at
/// most [`crate::MAX_KEYS_LOOKED_AT`]; so a page may end before its limit, even without a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Page {
    /// The keys, in order.
    pub items: Vec<KeyValue>,
    /// How many keys after them were only counted.
    pub counted: u64,
    /// Where the read continues; `None` if it has reached its end.
    pub next: Option<Bytes>,
}

/// One key with its value and all its metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyValue {
    /// The key.
    pub key: Bytes,
    /// Its value; empty if the read omitted values.
    pub value: Bytes,
    /// The revision that created the key.
    pub create_revision: Revision,
    /// The revision that last changed it.
    pub mod_revision: Revision,
    /// How often it was written since it was created, from 1.
    pub version: u64,
    /// Its lease, granted or its own.
    pub lease: Option<LeaseId>,
}

/// One lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseInfo {
    /// Its ID.
    pub id: LeaseId,
    /// Its TTL in milliseconds.
    pub ttl_ms: u64,
    /// How long it has left, in milliseconds of cluster time since the latest command.
    pub left_ms: u64,
    /// How many keys are attached to it.
    pub keys: u64,
}

/// A lease with some of its keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeasePage {
    /// The lease, with the time that it has left now.
    pub lease: LeaseInfo,
    /// The requested keys, in order.
    pub keys: Vec<Bytes>,
    /// The first key that was not returned, if there is one.
    pub next: Option<Bytes>,
}

/// One change of one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyChange {
    /// The key.
    pub key: Bytes,
    /// The revision that changed it.
    pub revision: Revision,
    /// What it became; `None` if it was deleted.
    pub current: Option<KeyValue>,
    /// What it was; `None` if it did not exist, or this was not requested.
    pub previous: Option<KeyValue>,
    /// Why it was deleted, if with its lease. Known for changes since [the store's first operation](crate::ops#the-first-write).
    pub lease_end: Option<LeaseEnd>,
    /// Whether this is the last change of its revision for this watch.
    pub last: bool,
}

/// The order of the changes within one revision. The default is that of their keys; any other is made of runs of places in that.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EventOrder(pub(crate) Option<Arc<[Range<u32>]>>);

/// How a lease ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseEnd {
    /// Its TTL ran out.
    Expired,
    /// A client revoked it.
    Revoked,
}

impl OpResult {
    /// The payload of a response with these results.
    pub fn to_payload(results: &[Self]) -> Bytes {
        encoded(results)
    }

    /// Reads the payload of a response; `None` if it has no results of this version.
    pub fn from_payload(payload: &[u8]) -> Option<Vec<Self>> {
        postcard::from_bytes(payload).ok()
    }
}
