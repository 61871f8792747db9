//! The envelope of a [`Command`], for a program that uses the store by itself.

use bytes::Bytes;

use super::envelope::WRITE_VERSION;
use super::{AnyEnvelope, AnyWrite, EnvelopeError, Principal, SessionHeader};
use crate::plain::Command;

/// A command with its session and its principal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    /// The session, and which request of it this is.
    pub session: SessionHeader,
    /// The client's name.
    pub principal: Principal,
    /// The command.
    pub command: Command,
}

impl Envelope {
    /// The bytes of the envelope, on the wire and in the log.
    pub fn encode(&self) -> Bytes {
        self.session.seal(&self.principal, &self.command)
    }

    /// Reads an envelope. Nothing is copied: key, value and principal share the memory of `bytes`.
    ///
    /// # Errors
    /// Whatever the bytes, an [`EnvelopeError`] and never a panic.
    pub fn decode(bytes: &Bytes) -> Result<Self, EnvelopeError> {
        match AnyEnvelope::decode(bytes, bytes) {
            Ok(AnyEnvelope { session, principal, write: AnyWrite::Plain(command) }) => {
                Ok(Self { session, principal, command })
            }
            Err(error) if !bytes.starts_with(&[WRITE_VERSION]) => Err(error),
            Ok(_) | Err(_) => Err(EnvelopeError::UnknownVersion { found: WRITE_VERSION }),
        }
    }
}
