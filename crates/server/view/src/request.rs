//! What a viewer asks a server for.

use serde::{Deserialize, Serialize};

/// To a server without a recorder, the 0 is a request for no details.
const PAYLOAD_PREFIX: &[u8] = b"\0events";
/// Longer payloads are not parsed.
const MAX_REQUEST_BYTES: usize = 256;

/// A request for events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Request {
    /// The cursor of the last response; `None` for the present state.
    pub after: Option<Cursor>,
    /// How much the events show of the data.
    pub detail: Detail,
    /// How many entries at the end of the log a state lists one by one, if that is more than usual.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entries: Option<u64>,
}

impl Request {
    /// The most [`entries`](Self::entries) that a server lists.
    pub const MAX_ENTRIES: u64 = 1_000;

    /// Requests the events since `after`.
    #[must_use]
    pub const fn new(after: Option<Cursor>, detail: Detail) -> Self {
        Self { after, detail, entries: None }
    }

    /// Encodes it for raftd's native protocol.
    #[must_use]
    pub fn to_payload(self) -> Vec<u8> {
        [PAYLOAD_PREFIX, &serde_json::to_vec(&self).expect("only memory is written to")].concat()
    }

    /// Decodes what [`Request::to_payload`] returns; `None` for anything else.
    #[must_use]
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        serde_json::from_slice(payload.strip_prefix(PAYLOAD_PREFIX).filter(|json| json.len() <= MAX_REQUEST_BYTES)?)
            .ok()
    }
}

/// How much events show of the data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Detail {
    /// Neither keys nor values.
    #[default]
    Protocol,
    /// Keys.
    Keys,
    /// Keys and values.
    Values,
}

/// A place in a server's events. The default is before its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Cursor {
    /// The process.
    pub incarnation: u64,
    /// The number of its next event.
    pub next: u64,
}

impl From<Cursor> for String {
    fn from(Cursor { incarnation, next }: Cursor) -> Self {
        format!("{incarnation}-{next}")
    }
}

impl TryFrom<String> for Cursor {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        match text.split_once('-').map(|(incarnation, next)| (incarnation.parse(), next.parse())) {
            Some((Ok(incarnation), Ok(next))) => Ok(Self { incarnation, next }),
            Some(_) | None => Err("invalid cursor; use that of the last response"),
        }
    }
}
