//! The header of a typed machine's commands. It is in logs, so a variant is only ever appended.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The second byte is the version.
pub const MAGIC: [u8; 2] = [0xf7, 1];

/// Names a session by the entry that opened it. A cluster from a backup uses indices again, but hardly with the same stamps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct SessionId {
    /// The index of that entry.
    pub index: u64,
    /// Its stamp.
    pub stamp: u64,
}

/// Identifies a request, so that its copies are recognised.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// The session of its caller.
    pub session: SessionId,
    /// Its number within the session.
    pub sequence: u64,
    /// No caller waits for the requests below this one any more, so their replies can be dropped.
    pub lowest_open: u64,
}

/// The header of a command.
#[derive(Debug, Serialize, Deserialize)]
pub enum Envelope {
    /// Opens a session.
    OpenSession,
    /// The app's command follows.
    Command {
        /// The feature level that the command needs.
        level: u32,
        /// `None` if it is applied as often as it is proposed.
        request: Option<Request>,
    },
}

/// Returns the header of a command, a reply or a snapshot, and what follows it; `None` for other bytes.
#[inline]
pub fn split<H: DeserializeOwned>(bytes: &[u8]) -> Option<(H, &[u8])> {
    postcard::take_from_bytes(bytes.strip_prefix(&MAGIC)?).ok()
}

/// Whether these commands come from `Handle::call`, which only a typed machine has.
pub fn are_calls<'a>(commands: impl Iterator<Item = &'a Bytes>) -> bool {
    let mut has_request = false;

    for command in commands {
        match split(command) {
            Some((Envelope::OpenSession, [])) => {}
            Some((Envelope::Command { request: Some(_), .. }, _)) => has_request = true,
            Some(_) | None => return false,
        }
    }
    has_request
}
