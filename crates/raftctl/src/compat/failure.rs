//! The released form of a command's error.

use serde::{Serialize, Serializer};

use crate::error::CommandError;
pub use crate::error::{Exit, FailureKind};
use crate::output::json;

/// A failed command.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {message}", kind.name())]
pub struct Failure {
    /// The name of the command, as typed.
    pub op: String,
    /// The kind.
    pub kind: FailureKind,
    /// What happened and what to do.
    pub message: String,
    /// For writes: `false` guarantees that nothing was or will be applied. `None` for reads.
    pub maybe_applied: Option<bool>,
    /// The oldest retained revision, if the requested one is compacted.
    pub oldest: Option<u64>,
    /// The revision at which a failed watch can resume.
    pub resume: Option<u64>,
}

impl Failure {
    /// The failure of a command that was not sent. `writes` says whether `op` is a write.
    #[must_use]
    pub fn unsent(op: &str, writes: bool, kind: FailureKind, message: impl Into<String>) -> Self {
        Self::of(CommandError { op: op.to_owned(), writes, ..CommandError::new(kind, message) })
    }

    /// The failure of the command `op` because of a client error.
    #[must_use]
    pub fn from_client(op: &str, writes: bool, error: &kv_client::Error) -> Self {
        Self::of(CommandError { op: op.to_owned(), writes, ..error.clone().into() })
    }

    pub(super) fn of(error: CommandError) -> Self {
        let CommandError {
            op,
            writes,
            kind,
            is_denied: _,
            is_cancelled: _,
            message,
            symptom: _,
            maybe_applied,
            oldest,
            resume,
        } = error;
        Self { op, kind, message, maybe_applied: writes.then_some(maybe_applied), oldest, resume }
    }

    pub(super) fn into_error(self) -> CommandError {
        let Self { op, kind, message, maybe_applied, oldest, resume } = self;
        let (writes, maybe_applied) = (maybe_applied.is_some(), maybe_applied == Some(true));
        CommandError {
            op,
            writes,
            kind,
            is_denied: false,
            is_cancelled: false,
            message,
            symptom: None,
            maybe_applied,
            oldest,
            resume,
        }
    }
}

impl Serialize for Failure {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        json::error(&self.clone().into_error()).serialize(serializer)
    }
}
