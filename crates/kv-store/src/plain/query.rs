//! Reads of the store and their results.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::model::{LeaseId, LeaseInfo, Revision};

/// A read, of the present state or at a past revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Query {
    /// One key.
    Get {
        /// The key.
        key: Bytes,
    },
    /// Keys with a prefix, in key order.
    Scan {
        /// The prefix; empty for all.
        prefix: Bytes,
        /// Start at this key (inclusive) instead of the first.
        from: Option<Bytes>,
        /// The most keys to return; a page also ends at 1 MiB of keys and values.
        limit: u32,
        /// Omit the values.
        keys_only: bool,
    },
    /// Granted leases, by ID.
    Leases {
        /// Start at this one (inclusive) instead of the first.
        from: Option<LeaseId>,
    },
}

/// The result of a read, with its revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The store's revision at the read; of a past read, the requested one.
    pub revision: Revision,
    /// The result.
    pub found: Found,
}

/// The result of a read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Found {
    /// Of [`Query::Get`].
    Value(Option<Item>),
    /// Of [`Query::Scan`].
    Items {
        /// The keys, in order.
        items: Vec<Item>,
        /// The start of the next page, if there is one.
        next: Option<Bytes>,
    },
    /// Of [`Query::Leases`].
    Leases {
        /// The leases, by ID.
        leases: Vec<LeaseInfo>,
        /// The start of the next page, if there is one.
        next: Option<LeaseId>,
    },
}

/// One key with its value and metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    /// The key.
    pub key: Bytes,
    /// Its value; empty if the query omitted values.
    pub value: Bytes,
    /// The revision that created the key.
    pub create_revision: Revision,
    /// The revision that last changed it.
    pub mod_revision: Revision,
    /// How often it was written since it was created, from 1.
    pub version: u64,
}

/// Why a past revision cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RevisionError {
    /// It is in the future.
    #[error("revision {asked} does not exist yet, the current one is {current}")]
    NotReached {
        /// The requested revision.
        asked: Revision,
        /// The revision of the latest change.
        current: Revision,
    },
    /// It is compacted.
    #[error("revision {asked} is compacted, the oldest one left is {oldest}")]
    Compacted {
        /// The requested revision.
        asked: Revision,
        /// The oldest revision that can be read.
        oldest: Revision,
    },
}
