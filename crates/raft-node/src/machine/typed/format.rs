//! Commands, replies and snapshots of a typed machine as bytes: [`MAGIC`], a header of ours in postcard, and the app's value in
//! MessagePack.
//!
//! They are in logs and snapshots, so a variant is only ever appended.

use std::io::Write;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

/// The second byte is the version.
const MAGIC: [u8; 2] = [0xf7, 1];
/// A follower gets a reply in one frame, and sessions keep it.
const MAX_REPLY_BYTES: usize = 4 << 20;
/// With the longest numbers.
const MAX_ENVELOPE_BYTES: usize = 50;
/// A value up to this size is encoded with one allocation.
const SMALL_VALUE_BYTES: usize = 256;

/// Names a session by the entry that opened it. A cluster from a backup uses indices again, but hardly with the same stamps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct SessionId {
    pub(crate) index: u64,
    pub(crate) stamp: u64,
}

/// Identifies a request, so that its copies are recognised.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) session: SessionId,
    pub(crate) sequence: u64,
    /// No caller waits for the requests below this one any more, so their replies can be dropped.
    pub(crate) lowest_open: u64,
}

/// The header of a command.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Envelope {
    OpenSession,
    /// The app's command follows.
    Command {
        level: u32,
        request: Option<Request>,
    },
}

/// The header of a reply.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Outcome {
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

/// An encoded `Outcome` and what follows it. Every replica keeps it for a retry, and a short one needs no allocation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodedReply(SmallVec<[u8; 32]>);

impl EncodedReply {
    pub(super) fn of(outcome: &Outcome) -> Self {
        Self(begin(SmallVec::new(), outcome))
    }

    pub(super) fn applied(reply: &impl Serialize) -> Self {
        let reason = match encode_onto(begin(SmallVec::new(), &Outcome::Applied), reply) {
            Ok(bytes) if bytes.len() <= MAX_REPLY_BYTES => return Self(bytes),
            Ok(bytes) => {
                format!("it has {} bytes, and the limit is {MAX_REPLY_BYTES}; read large results instead", bytes.len())
            }
            Err(reason) => reason,
        };
        Self::of(&Outcome::AppliedWithoutReply(reason))
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.0.len()
    }
}

impl From<EncodedReply> for Bytes {
    fn from(reply: EncodedReply) -> Self {
        reply.0.into_boxed_slice().into()
    }
}

fn begin<B: Extend<u8>>(mut bytes: B, header: &impl Serialize) -> B {
    bytes.extend(MAGIC);
    postcard::to_extend(header, bytes).expect("our headers are plain data")
}

pub(crate) fn command(envelope: &Envelope, encoded: &[u8]) -> Bytes {
    let mut bytes = begin(Vec::with_capacity(MAX_ENVELOPE_BYTES + encoded.len()), envelope);
    bytes.extend_from_slice(encoded);
    bytes.into()
}

pub(super) fn snapshot(header: &impl Serialize, state: &impl Serialize) -> Result<Bytes, String> {
    encode_onto(begin(Vec::new(), header), state).map(Bytes::from)
}

pub(crate) fn split<H: DeserializeOwned>(bytes: &[u8]) -> Option<(H, &[u8])> {
    postcard::take_from_bytes(bytes.strip_prefix(&MAGIC)?).ok()
}

pub(super) fn encode(value: &impl Serialize) -> Result<Vec<u8>, String> {
    encode_onto(Vec::with_capacity(SMALL_VALUE_BYTES), value)
}

fn encode_onto<B: Write>(mut bytes: B, value: &impl Serialize) -> Result<B, String> {
    rmp_serde::encode::write_named(&mut bytes, value).map(|()| bytes).map_err(|error| error.to_string())
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    rmp_serde::from_slice(bytes).map_err(|error| error.to_string())
}

/// Shows the app's value in a command or a reply, as JSON; `None` for other bytes.
pub(crate) fn describe(bytes: &[u8]) -> Option<String> {
    let encoded = match (split(bytes), split(bytes)) {
        (Some((Envelope::Command { .. }, encoded)), _) | (_, Some((Outcome::Applied, encoded))) => encoded,
        _ => return None,
    };
    decode::<serde_json::Value>(encoded).ok().map(|value| value.to_string())
}
