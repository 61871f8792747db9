//! The envelopes of clients, of either version.

use bytes::Bytes;
use kv_store::ops::{Op, OpEnvelope, Write};
use kv_store::{Command, Envelope, EnvelopeError, SessionHeader};

/// What an envelope requests.
#[derive(Debug)]
pub(crate) enum Content {
    Command(Command),
    Op(Write),
}

impl Content {
    /// The operation that it runs, in whichever form its client wants the results.
    pub(crate) const fn op(&self) -> Option<&Op> {
        if let Self::Op(Write::Op(op) | Write::Outlined(op, _)) = self { Some(op) } else { None }
    }
}

/// Reads a client's envelope of either version.
pub(crate) fn open(envelope: &Bytes) -> Result<(SessionHeader, Content), EnvelopeError> {
    match OpEnvelope::decode(envelope) {
        Some(decoded) => decoded.map(|envelope| (envelope.session, Content::Op(envelope.write))),
        None => Envelope::decode(envelope).map(|envelope| (envelope.session, Content::Command(envelope.command))),
    }
}
