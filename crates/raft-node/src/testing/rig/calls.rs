//! The commands of a typed machine as [`Handle::call`](crate::Handle::call) proposes them, for a caller that has no handle.

use bytes::Bytes;
use raft_replica::machine::envelope;
use raft_replica::machine::envelope::{Envelope, Request, SessionId};

use crate::machine::typed::format;
use crate::machine::typed::format::Outcome;
use crate::machine::typed::{App, CallError, encode_checked};

/// A session whose calls are answered in batches.
#[derive(Debug)]
pub struct Calls {
    session: SessionId,
    sequence: u64,
}

impl Calls {
    /// The command that opens a session.
    #[must_use]
    pub fn opening() -> Bytes {
        format::command(&Envelope::OpenSession, &[])
    }

    /// The session that the reply to [`Self::opening`] names.
    #[must_use]
    pub fn opened(reply: &[u8]) -> Option<Self> {
        let (Outcome::Opened(session), _) = envelope::split(reply)? else { return None };
        Some(Self { session, sequence: 1 })
    }

    /// Encodes the next calls, and confirms the replies to all earlier ones.
    ///
    /// # Errors
    /// If a command does not survive encoding and decoding.
    pub fn batch<A: App>(&mut self, commands: &[A::Command]) -> Result<Vec<Bytes>, CallError> {
        let lowest_open = self.sequence;
        let mut batch = Vec::new();

        for command in commands {
            let request = Some(Request { session: self.session, sequence: self.sequence, lowest_open });
            self.sequence += 1;

            let envelope = Envelope::Command { level: A::level_of(command), request };
            batch.push(format::command(&envelope, &encode_checked::<A>(command)?));
        }
        Ok(batch)
    }

    /// Whether a reply says that its command was applied.
    #[must_use]
    pub fn is_applied(reply: &[u8]) -> bool {
        matches!(envelope::split(reply), Some((Outcome::Applied, _)))
    }
}
