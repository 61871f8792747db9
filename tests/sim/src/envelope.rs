//! The envelopes of clients, of either version.

use bytes::Bytes;
use kv_store::ops::{Op, Write};
use kv_store::protocol::{AnyWrite, LogEntry};
use kv_store::{Command, SessionHeader};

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

/// Reads a client's envelope of either version, with or without its sender.
pub(crate) fn open(envelope: &Bytes) -> Result<(SessionHeader, Content), String> {
    let entry = LogEntry::decode(envelope).map_err(|error| error.to_string())?;
    let LogEntry::Write { envelope, .. } = entry else { return Err(format!("{entry:?} is no write")) };

    let content = match envelope.write {
        AnyWrite::Plain(command) => Content::Command(command),
        AnyWrite::Model(write) => Content::Op(write),
    };
    Ok((envelope.session, content))
}
