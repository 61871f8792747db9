//! Envelope version 3: an entry that names its sender. Only servers write it, so a client cannot claim an identity.
//!
//! | bytes | field |
//! |---|---|
//! | 1 | format version, 3 |
//! | v | the ID of the user |
//! | v | the number of the password that the user gave; 0 for none |
//! | 1 | the action: 1 and 4, a write; 2, a change of users or roles; 3, the initial root password |
//! | rest | 1, 4: the rest of the client's envelope, unchanged; 2: session and change; 3: the hash; both in postcard |

use bytes::Bytes;
use serde::de::DeserializeOwned;

use super::{Envelope, EnvelopeError, OpEnvelope, SessionHeader, encoded};
use crate::model::{Change, Identity, PasswordHash};

const VERSION: u8 = 3;
const CHANGE: u8 = 2;
const INITIALIZE: u8 = 3;

/// The version and two varints.
const MAX_PREFIX_BYTES: usize = 21;

impl Identity {
    /// Returns the entry for an encoded [`Envelope`] of this sender.
    pub fn attribute(self, envelope: &[u8]) -> Bytes {
        let mut prefix = [0; MAX_PREFIX_BYTES];
        let prefix = postcard::to_slice(&(VERSION, self), &mut prefix).expect("the longest prefix fits");
        [prefix, envelope].concat().into()
    }
}

/// An entry with its sender.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Attributed {
    /// The sender.
    pub identity: Identity,
    /// What it requests.
    pub action: Action,
}

/// What an [`Attributed`] entry requests.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// A command.
    Write(Envelope),
    /// A change of users or roles, applied once like a command.
    Change(SessionHeader, Box<Change<PasswordHash>>),
    /// Enables users with this password for root, unless they were ever enabled.
    Initialize(PasswordHash),
    /// An operation.
    Op(OpEnvelope),
}

impl Attributed {
    /// An action of this sender.
    pub const fn new(identity: Identity, action: Action) -> Self {
        Self { identity, action }
    }

    /// The bytes of the entry.
    pub fn encode(&self) -> Bytes {
        let action = match &self.action {
            Action::Write(envelope) => envelope.encode(),
            Action::Op(envelope) => envelope.encode(),
            Action::Change(session, change) => encoded(&(CHANGE, session, change)),
            Action::Initialize(hash) => encoded(&(INITIALIZE, hash)),
        };
        self.identity.attribute(&action)
    }

    /// Reads an entry; `None` if it has another version. Nothing of a write is copied.
    pub fn decode(entry: &Bytes) -> Option<Result<Self, EnvelopeError>> {
        let rest = entry.strip_prefix(&[VERSION])?;
        let Ok((identity, rest)) = postcard::take_from_bytes(rest) else {
            return Some(Err(EnvelopeError::Truncated { size_bytes: entry.len() }));
        };
        let action = match rest {
            [CHANGE, rest @ ..] => decoded(rest).map(|(session, change)| Action::Change(session, change)),
            [INITIALIZE, rest @ ..] => decoded(rest).map(Action::Initialize),
            _ => match OpEnvelope::decode_part(entry, rest) {
                Some(envelope) => envelope.map(Action::Op),
                None => Envelope::decode_part(entry, rest).map(Action::Write),
            },
        };
        Some(action.map(|action| Self { identity, action }))
    }

    /// The bytes after the sender; `None` if the entry has another version.
    pub(crate) fn action_of(entry: &[u8]) -> Option<&[u8]> {
        Some(postcard::take_from_bytes::<Identity>(entry.strip_prefix(&[VERSION])?).ok()?.1)
    }

    /// Whether an entry may change users or roles. Reads only its first bytes.
    pub fn may_change_auth(entry: &[u8]) -> bool {
        matches!(postcard::from_bytes::<(u8, Identity, u8)>(entry), Ok((VERSION, _, CHANGE | INITIALIZE)))
    }
}

/// Trailing bytes are an error.
pub(crate) fn decoded<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, EnvelopeError> {
    match postcard::take_from_bytes(bytes).map_err(EnvelopeError::Command)? {
        (fields, []) => Ok(fields),
        (_, rest) => Err(EnvelopeError::TrailingBytes { size_bytes: rest.len() }),
    }
}
