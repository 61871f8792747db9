//! The plain watches. A stable wire format.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::model::Revision;

/// The keys of a watch.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum WatchTarget {
    /// One key.
    Key(Bytes),
    /// All keys with this prefix.
    Prefix(Bytes),
}

/// One change of one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchEvent {
    /// The key.
    pub key: Bytes,
    /// The revision that changed it.
    pub revision: Revision,
    /// The new value; `None` if the key was deleted.
    pub value: Option<Bytes>,
    /// The value before; `None` if the key did not exist, or this was not requested.
    pub previous: Option<Bytes>,
    /// Whether this is the last event of its revision for this watch.
    pub last: bool,
}
