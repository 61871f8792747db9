//! Messages between servers, without their data. `docs/internals/formats-recording.md` describes each field.
#![expect(missing_docs, reason = "the fields are described once, with the format")]

use serde::{Deserialize, Serialize};

use crate::Word;
use crate::log::{Position, Run};

/// A message. It is equal at its sender and its receiver.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    #[serde(flatten)]
    pub body: Body,
    pub term: u64,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind")]
#[non_exhaustive]
pub enum Body {
    PreVote {
        last: Position,
    },
    PreVoteReply {
        cause: Word,
        reason: String,
    },
    RequestVote {
        last: Position,
    },
    RequestVoteReply {
        cause: Word,
        reason: String,
    },
    AppendEntries {
        prev: Position,
        entries: Vec<Run>,
        commit: u64,
    },
    AppendEntriesReply {
        #[serde(skip_serializing_if = "Option::is_none")]
        matched: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        prev: Option<Position>,
        #[serde(skip_serializing_if = "Option::is_none")]
        hint: Option<Position>,
    },
    Heartbeat {
        commit: u64,
        round: u64,
    },
    HeartbeatReply {
        round: u64,
    },
    InstallSnapshot {
        last: Position,
        offset: u64,
    },
    InstallSnapshotReply {
        last: Position,
        offset: u64,
    },
    SnapshotRequest,
    TimeoutNow,
    ReadIndex {
        id: u64,
    },
    ReadIndexReply {
        id: u64,
    },
    Forward {
        id: u64,
    },
    ForwardReply {
        id: u64,
    },
    /// A message of a later version.
    #[serde(other)]
    Unknown,
}
