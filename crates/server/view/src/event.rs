//! What happens on a server. `docs/internals/formats-recording.md` describes each field.
#![expect(missing_docs, reason = "the fields are described once, with the format")]

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::Word;
use crate::log::{Command, Members, Position, Run};
use crate::message::Message;
use crate::request::{Cursor, Detail};

/// The version of the format.
pub const FORMAT: u32 = 1;

/// One thing that happened on one server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// The time, in microseconds.
    pub t: u64,
    pub node: u64,
    #[serde(flatten)]
    pub kind: Kind,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Kind {
    Header(Box<Header>),
    State(Box<State>),
    /// Events are missing, up to the next state.
    Gap {
        reason: Gap,
    },
    Role {
        from: Role,
        role: Role,
        term: u64,
        cause: Word,
        reason: String,
    },
    Term {
        term: u64,
        #[serde(skip_serializing_if = "Option::is_none")]
        vote: Option<u64>,
    },
    Leader {
        #[serde(skip_serializing_if = "Option::is_none")]
        leader: Option<u64>,
    },
    /// The election timer is set.
    Timer {
        us: u64,
    },
    Append {
        entries: Vec<Run>,
    },
    Write {
        number: u64,
    },
    Sync {
        number: u64,
        index: u64,
        #[serde(skip_serializing_if = "Option::is_none")]
        us: Option<u64>,
    },
    Commit {
        index: u64,
    },
    Apply {
        index: u64,
    },
    Members {
        index: u64,
        members: Box<Members>,
    },
    Snapshot {
        base: Position,
        installed: bool,
    },
    Send {
        peer: u64,
        message: Message,
    },
    Receive {
        peer: u64,
        message: Message,
    },
    Lost {
        peer: u64,
        message: Message,
        reason: Word,
    },
    /// The host of a peer refuses connections.
    Gone {
        peer: u64,
    },
    Request {
        id: u64,
        kind: Word,
        count: u64,
        #[serde(skip_serializing_if = "Option::is_none")]
        command: Option<Box<Command>>,
    },
    Response {
        id: u64,
        count: u64,
        #[serde(skip_serializing_if = "Option::is_none")]
        error: Option<String>,
    },
    Note {
        text: String,
    },
    Fault {
        fault: Fault,
        #[serde(skip_serializing_if = "Option::is_none")]
        peer: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        ms: Option<u64>,
    },
    /// An event of a later version.
    #[serde(other)]
    Unknown,
}

/// What a reader has to know before a server's events.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Header {
    pub format: u32,
    pub incarnation: u64,
    pub cursor: Cursor,
    pub more: bool,
    pub detail: Detail,
    pub may_write: bool,
    pub addresses: BTreeMap<String, String>,
    pub heartbeat_ms: u64,
    pub election_ms: [u64; 2],
}

/// The full state of a server, which the following events change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    pub incarnation: u64,
    pub role: Role,
    pub term: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vote: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leader: Option<u64>,
    pub base: Position,
    pub log: Vec<Run>,
    pub synced: u64,
    pub commit: u64,
    pub applied: u64,
    pub members: Members,
}

/// The role of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}

impl std::fmt::Display for Role {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Follower => "follower",
            Self::PreCandidate => "pre-candidate",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        })
    }
}

/// Why events are missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Gap {
    /// The server was too busy to record everything.
    Load,
    /// The reader came too late for them.
    Missed,
}

/// What is done to a server, or to its link to a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Fault {
    Kill,
    Restart,
    Pause,
    Resume,
    Cut,
    Heal,
    Delay,
    DropHeartbeat,
    DropAppend,
    DropAck,
}

impl Event {
    /// Removes the keys and values that `detail` does not include.
    pub fn reduce_to(&mut self, detail: Detail) {
        let runs = match &mut self.kind {
            Kind::State(state) => &mut state.log,
            Kind::Append { entries } => entries,
            Kind::Request { command, .. } => return command.iter_mut().for_each(|command| command.reduce_to(detail)),
            // The entries of a message have no commands.
            Kind::Send { .. }
            | Kind::Receive { .. }
            | Kind::Lost { .. }
            | Kind::Header(_)
            | Kind::Gap { .. }
            | Kind::Role { .. }
            | Kind::Term { .. }
            | Kind::Leader { .. }
            | Kind::Timer { .. }
            | Kind::Write { .. }
            | Kind::Sync { .. }
            | Kind::Commit { .. }
            | Kind::Apply { .. }
            | Kind::Members { .. }
            | Kind::Snapshot { .. }
            | Kind::Gone { .. }
            | Kind::Response { .. }
            | Kind::Note { .. }
            | Kind::Fault { .. }
            | Kind::Unknown => return,
        };
        runs.iter_mut().filter_map(|run| run.command.as_mut()).for_each(|command| command.reduce_to(detail));
    }
}

/// Encodes events as JSON lines.
pub fn to_lines<'a>(events: impl IntoIterator<Item = &'a Event>) -> String {
    let mut lines = Vec::new();
    events.into_iter().for_each(|event| write_line(&mut lines, event));
    String::from_utf8(lines).expect("JSON is UTF-8")
}

fn write_line(lines: &mut Vec<u8>, event: &Event) {
    serde_json::to_writer(&mut *lines, event).expect("only memory is written to");
    lines.push(b'\n');
}

/// Decodes JSON lines.
///
/// # Errors
/// If a line is not an event.
pub fn from_lines(lines: &[u8]) -> std::io::Result<Vec<Event>> {
    Ok(serde_json::Deserializer::from_slice(lines).into_iter().collect::<Result<_, _>>()?)
}
