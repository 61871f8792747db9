//! What tools ask about the annex: the keys that a state machine has beside those of the store. A stable wire format.
//!
//! The store only carries these messages, as it carries the annex of a snapshot. In raftd, that is the data of Redis clients.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::encoding::encoded;
use crate::model::{Right, StateHash};

/// How far the annex has come. Replicas at the same position have the same keys in it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AnnexPosition {
    /// Counts its writers; 0 if it was never used.
    pub epoch: u64,
    /// Counts the entries of the latest writer.
    pub part: u64,
}

/// `PART@EPOCH`, as a log position is `INDEX@TERM`.
impl fmt::Display for AnnexPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.part, self.epoch)
    }
}

/// The annex of one node in short.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnexStatus {
    /// How far it has come.
    pub position: AnnexPosition,
    /// The number of its keys.
    pub keys: u64,
    /// Its size, as its quota counts it.
    pub size_bytes: u64,
}

impl AnnexStatus {
    /// Whether it has ever had a writer.
    pub const fn is_used(&self) -> bool {
        self.position.epoch > 0
    }
}

/// One node's answer to a request for the hash of its annex.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnexHash {
    /// Where the node is now.
    pub reached: AnnexPosition,
    /// The hash at the requested position; `None` if the node has not reached that, or has passed it long ago.
    pub hash: Option<StateHash>,
}

/// A request for the sizes of keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnexListing {
    /// What their names begin with. These are the names by which roles permit them.
    pub prefix: Bytes,
    /// That of the previous page, or the default.
    pub cursor: AnnexCursor,
}

impl AnnexListing {
    /// The right that its sender needs.
    pub fn right(&self) -> Right<'_> {
        Right::ReadPrefix { prefix: &self.prefix, from: &self.prefix }
    }
}

/// Where a listing continues, on any node. Only servers interpret it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnexCursor {
    /// A place among the keys.
    pub from: Bytes,
    /// How many keys after that place were listed already.
    pub skipped: usize,
}

/// The answer to an [`AnnexListing`]. The annex has no history, so each page shows the state of its own moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnexPage {
    /// The name and the size of each key.
    pub keys: Vec<(Bytes, u64)>,
    /// `None` on the last page.
    pub next: Option<AnnexCursor>,
}

impl AnnexPage {
    /// The payload of the response.
    pub fn to_payload(&self) -> Bytes {
        encoded(self)
    }

    /// Reads the payload of a response.
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        postcard::from_bytes(payload).ok()
    }
}
