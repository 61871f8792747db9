//! What an archiver asks of a node. A stable wire format, of which archives also store [`LogPage`] and [`BackupLabel`].

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::encoding::encoded;

/// A request for applied entries. The node answers it after a linearizable read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogRequest {
    /// The index before the first one; `None` for the last that is applied.
    pub after: Option<u64>,
    /// Up to which index the archive can restore the state. The node only exports it as a metric.
    pub stored: u64,
}

/// The answer to a [`LogRequest`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogReply {
    /// The cluster's ID.
    pub cluster: u128,
    /// The index that the node has applied.
    pub applied: u64,
    /// The cluster time in nanoseconds, if the node is the leader.
    pub leader_time: Option<u64>,
    /// What it has.
    pub found: FoundLog,
}

/// What a node has of the requested entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FoundLog {
    /// The first of them.
    Page(LogPage),
    /// They are being read from its disk. To be requested again in a moment.
    Pending,
    /// It does not have them.
    Gone,
}

/// Consecutive committed entries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPage {
    /// The entry before them.
    pub previous: EntryMark,
    /// The entries; may be empty.
    pub entries: Vec<CopiedEntry>,
    /// The hash of the whole state machine after them, if the node had exactly that state.
    pub state_hash: Option<u128>,
}

/// Identifies an entry, even among those of a cloned cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryMark {
    /// Its index.
    pub index: u64,
    /// Its term.
    pub term: u64,
    /// Its cluster time in nanoseconds.
    pub stamp: u64,
}

/// An entry, as far as it concerns the state machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopiedEntry {
    /// Its term.
    pub term: u64,
    /// Its cluster time in nanoseconds.
    pub stamp: u64,
    /// What it does.
    pub content: EntryContent,
}

/// What an entry does to the state machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntryContent {
    /// Nothing.
    Noop,
    /// It applies this command.
    Command(Bytes),
    /// It is a configuration with this feature level.
    FeatureLevel(u32),
}

/// Where in the log a backup stands. It is the payload of the response with the first piece; releases up to 0.1.2 send none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupLabel {
    /// The last included entry.
    pub last: EntryMark,
    /// The feature level there.
    pub feature_level: u32,
}

impl LogPage {
    /// Its last entry, or the previous one if it has none.
    pub fn last(&self) -> EntryMark {
        let index = self.previous.index.saturating_add(self.entries.len() as u64);
        self.entries.last().map_or(self.previous, |last| EntryMark { index, term: last.term, stamp: last.stamp })
    }
}

impl LogReply {
    /// The payload of the response.
    pub fn to_payload(&self) -> Bytes {
        encoded(self)
    }

    /// Reads the payload of a response.
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        postcard::from_bytes(payload).ok()
    }
}

impl BackupLabel {
    /// The payload of the response.
    pub fn to_payload(self) -> Bytes {
        encoded(&self)
    }

    /// Reads the payload of a response.
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        postcard::from_bytes(payload).ok()
    }
}
