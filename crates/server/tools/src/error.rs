//! Why a tool fails.

use std::error::Error;
use std::fmt;

use raft_storage::{OpenError, SnapshotError};

/// An underlying error with its own sources.
type Cause = Box<dyn Error + Send + Sync>;

/// Why a tool fails. The variant decides the exit status, like the one of the same name in `raftd::exit::RunError`.
#[derive(Debug, thiserror::Error)]
pub enum ToolError {
    /// Valid flags that do not fit what was found.
    #[error("{0}")]
    Usage(String),
    /// A failure at run time.
    #[error(transparent)]
    Failed(Cause),
    /// A directory that must not be used.
    #[error(transparent)]
    DirectoryRefused(Cause),
    /// Unrecoverable corruption.
    #[error(transparent)]
    Damaged(Cause),
}

impl ToolError {
    pub(crate) fn failed(cause: impl Into<Cause>) -> Self {
        Self::Failed(cause.into())
    }

    /// Creates a failure at run time. `what` names the file or socket.
    pub fn failed_at(what: impl fmt::Display, cause: impl Error + Send + Sync + 'static) -> Self {
        Self::Failed(Box::new(At { what: what.to_string(), cause: Box::new(cause) }))
    }

    pub(crate) fn directory_refused(cause: impl Into<Cause>) -> Self {
        Self::DirectoryRefused(cause.into())
    }

    pub(crate) fn damaged(cause: impl Into<Cause>) -> Self {
        Self::Damaged(cause.into())
    }
}

impl From<OpenError> for ToolError {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Locked { .. }
            | OpenError::Foreign { .. }
            | OpenError::ForeignFile { .. }
            | OpenError::UnknownVersion { .. } => Self::directory_refused(error),
            OpenError::Damaged { .. } | OpenError::Snapshot(SnapshotError::Damaged { .. }) => Self::damaged(error),
            OpenError::Snapshot(SnapshotError::ForeignFile { .. } | SnapshotError::UnknownVersion { .. }) => {
                Self::directory_refused(error)
            }
            // Only the offline tools get this, which create no directory: the flag is wrong.
            OpenError::NotInitialised { .. } => Self::Usage(error.to_string()),
            OpenError::Io { .. } | OpenError::Write(_) | OpenError::Snapshot(_) => Self::failed(error),
            other => Self::failed(other),
        }
    }
}

/// An error with the file or socket it is about.
#[derive(Debug, thiserror::Error)]
#[error("{what}")]
struct At {
    what: String,
    #[source]
    cause: Cause,
}

/// Formats an error with all its sources on one line: `raftd: cannot listen on 127.0.0.1:7001: address already in use`.
///
/// A source whose text the line already contains is omitted.
#[must_use]
pub fn error_line(error: &dyn Error) -> String {
    let mut line = error.to_string();
    let mut source = error.source();
    while let Some(error) = source {
        let text = error.to_string();
        if !line.contains(&text) {
            line.push_str(": ");
            line.push_str(&text);
        }
        source = error.source();
    }
    let line: String = line.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
    format!("raftd: {line}")
}
