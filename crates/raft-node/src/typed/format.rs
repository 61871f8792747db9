//! Commands, replies and snapshots of a typed machine as bytes: [`MAGIC`], a header of ours in postcard, and the app's value in CBOR.
//!
//! They are in logs and snapshots, so a variant is only ever appended.

use bytes::Bytes;
use ciborium::Value;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::sessions::StoredSession;
use crate::open_session::{Request, SessionId};

/// The second byte is the version.
const MAGIC: [u8; 2] = [0xf7, 1];
/// A follower gets a reply in one frame, and sessions keep it.
const MAX_REPLY_BYTES: usize = 4 << 20;
/// The usual size of a header and a small value.
const USUAL_BYTES: usize = 64;
/// A value up to this size is decoded through a buffer on the stack.
const SMALL_VALUE_BYTES: usize = 256;

/// The header of a command.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Envelope {
    OpenSession,
    /// The app's command follows.
    Command {
        level: u32,
        request: Option<Request>,
    },
}

/// The header of a reply.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Outcome {
    /// The app's reply follows.
    Applied,
    /// The command was applied, and its reply cannot be sent, for this reason.
    AppliedWithoutReply(String),
    Opened(SessionId),
    Expired,
    /// The command needs a higher feature level than this one.
    BelowLevel(u32),
    /// The bytes were proposed without an envelope.
    NotTyped,
}

/// The header of a snapshot. The app's state follows.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SnapshotHeader {
    pub(super) revision: u64,
    pub(super) applied: u64,
    pub(super) sessions: Vec<StoredSession>,
}

fn begin(header: &impl Serialize, more_bytes: usize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(USUAL_BYTES + more_bytes);
    bytes.extend_from_slice(&MAGIC);
    postcard::to_extend(header, bytes).expect("our headers are plain data")
}

pub(super) fn join(header: &impl Serialize, encoded: &[u8]) -> Bytes {
    let mut bytes = begin(header, encoded.len());
    bytes.extend_from_slice(encoded);
    bytes.into()
}

pub(super) fn join_encoded(header: &impl Serialize, value: &impl Serialize) -> Result<Bytes, String> {
    encode_onto(begin(header, 0), value).map(Bytes::from)
}

pub(super) fn split<H: DeserializeOwned>(bytes: &[u8]) -> Option<(H, &[u8])> {
    postcard::take_from_bytes(bytes.strip_prefix(&MAGIC)?).ok()
}

pub(super) fn reply(reply: &impl Serialize) -> Bytes {
    let reason = match join_encoded(&Outcome::Applied, reply) {
        Ok(bytes) if bytes.len() <= MAX_REPLY_BYTES => return bytes,
        Ok(bytes) => {
            format!("it has {} bytes, and the limit is {MAX_REPLY_BYTES}; read large results instead", bytes.len())
        }
        Err(reason) => reason,
    };
    join(&Outcome::AppliedWithoutReply(reason), &[])
}

pub(super) fn encode(value: &impl Serialize) -> Result<Vec<u8>, String> {
    encode_onto(Vec::with_capacity(USUAL_BYTES), value)
}

fn encode_onto(mut bytes: Vec<u8>, value: &impl Serialize) -> Result<Vec<u8>, String> {
    match ciborium::into_writer(value, &mut bytes) {
        Ok(()) => Ok(bytes),
        Err(ciborium::ser::Error::Value(reason)) => Err(reason),
        Err(ciborium::ser::Error::Io(error)) => Err(error.to_string()),
    }
}

pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    // Some types can be decoded only from a string that fits into the buffer.
    let buffer: &mut [u8] =
        if bytes.len() <= SMALL_VALUE_BYTES { &mut [0; SMALL_VALUE_BYTES] } else { &mut vec![0; bytes.len()] };
    ciborium::de::from_reader_with_buffer(bytes, buffer).map_err(|error| match error {
        ciborium::de::Error::Semantic(_, reason) => reason,
        ciborium::de::Error::RecursionLimitExceeded => "it is nested more than 256 deep".to_owned(),
        ciborium::de::Error::Io(_) | ciborium::de::Error::Syntax(_) => "it is not CBOR".to_owned(),
    })
}

/// Shows the app's value in a command or a reply, much like JSON; `None` for other bytes.
pub(crate) fn describe(bytes: &[u8]) -> Option<String> {
    let encoded = match (split(bytes), split(bytes)) {
        (Some((Envelope::Command { .. }, encoded)), _) | (_, Some((Outcome::Applied, encoded))) => encoded,
        _ => return None,
    };
    decode(encoded).ok().as_ref().map(text_of)
}

fn text_of(value: &Value) -> String {
    match value {
        Value::Null => "null".to_owned(),
        Value::Bool(value) => value.to_string(),
        Value::Integer(value) => i128::from(*value).to_string(),
        Value::Float(value) => value.to_string(),
        Value::Text(value) => format!("{value:?}"),
        Value::Array(items) => format!("[{}]", items.iter().map(text_of).collect::<Vec<_>>().join(", ")),
        Value::Map(items) => {
            let pairs = items.iter().map(|(key, value)| format!("{}: {}", text_of(key), text_of(value)));
            format!("{{{}}}", pairs.collect::<Vec<_>>().join(", "))
        }
        other @ (Value::Bytes(_) | Value::Tag(..) | _) => format!("{other:?}"),
    }
}
