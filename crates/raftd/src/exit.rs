//! The exit status, and the errors that decide it.

use std::error::Error;
use std::fmt;
use std::process::ExitCode;

use raft_storage::OpenError;
use raftd_tools::error::ToolError;
pub use raftd_tools::error::error_line;

use crate::config::{ConfigError, etcd};
use crate::logging;

/// The exit status of `raftd` and its subcommands. Supervisors rely on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum ExitStatus {
    /// 0: stopped on request, or the subcommand succeeded.
    Done = 0,
    /// 1: failed at run time; the message names the file or socket. A restart may help.
    Failed = 1,
    /// 2: invalid flags, variables or configuration file. A restart does not help.
    Usage = 2,
    /// 3: the data directory is locked, belongs to another node or cluster, or has another version.
    DirectoryRefused = 3,
    /// 4: unrecoverable corruption in the data directory. Nothing was changed; keep the directory.
    Damaged = 4,
}

impl ExitStatus {
    /// The number.
    #[must_use]
    pub const fn code(self) -> u8 {
        self as u8
    }
}

impl From<ExitStatus> for ExitCode {
    fn from(status: ExitStatus) -> Self {
        Self::from(status.code())
    }
}

/// An underlying error with its own sources.
type Cause = Box<dyn Error + Send + Sync>;

/// Why the process fails. The variant decides the exit status.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// Exit status 2.
    #[error(transparent)]
    Configuration(#[from] ConfigError),
    /// Exit status 2: valid flags that do not fit what was found, such as a new directory without `--cluster`.
    #[error("{0}")]
    Usage(String),
    /// Exit status 1.
    #[error(transparent)]
    Failed(Cause),
    /// Exit status 3.
    #[error(transparent)]
    DirectoryRefused(Cause),
    /// Exit status 4.
    #[error(transparent)]
    Damaged(Cause),
}

impl From<etcd::ReadError> for RunError {
    fn from(error: etcd::ReadError) -> Self {
        match error {
            etcd::ReadError::Refused(refusal) => Self::Usage(refusal.to_string()),
            etcd::ReadError::File(error) => error.into(),
        }
    }
}

impl RunError {
    /// Creates a failure at run time (exit status 1).
    pub fn failed(cause: impl Into<Cause>) -> Self {
        Self::Failed(cause.into())
    }

    /// Creates a failure at run time (exit status 1). `what` names the file or socket.
    pub fn failed_at(what: impl fmt::Display, cause: impl Error + Send + Sync + 'static) -> Self {
        ToolError::failed_at(what, cause).into()
    }

    /// Creates the error for a directory that this node must not use (exit status 3).
    pub fn directory_refused(cause: impl Into<Cause>) -> Self {
        Self::DirectoryRefused(cause.into())
    }

    /// Creates the error for unrecoverable corruption (exit status 4).
    pub fn damaged(cause: impl Into<Cause>) -> Self {
        Self::Damaged(cause.into())
    }

    /// Returns the exit status.
    #[must_use]
    pub const fn status(&self) -> ExitStatus {
        match self {
            Self::Configuration(_) | Self::Usage(_) => ExitStatus::Usage,
            Self::Failed(_) => ExitStatus::Failed,
            Self::DirectoryRefused(_) => ExitStatus::DirectoryRefused,
            Self::Damaged(_) => ExitStatus::Damaged,
        }
    }
}

// Hidden because users cannot name the type of an internal crate.
#[doc(hidden)]
impl From<ToolError> for RunError {
    fn from(error: ToolError) -> Self {
        match error {
            ToolError::Usage(message) => Self::Usage(message),
            ToolError::Failed(cause) => Self::Failed(cause),
            ToolError::DirectoryRefused(cause) => Self::DirectoryRefused(cause),
            ToolError::Damaged(cause) => Self::Damaged(cause),
        }
    }
}

impl From<OpenError> for RunError {
    fn from(error: OpenError) -> Self {
        ToolError::from(error).into()
    }
}

/// Prints an error on standard error.
pub fn report(error: &dyn Error) {
    logging::write_lines(&format!("{}\n", error_line(error)));
}

#[cfg(test)]
mod tests {
    use std::io;

    use raft_core::NodeId;

    use super::*;

    #[test]
    fn statuses_are_the_contract() {
        let cause = || io::Error::other("x");
        let table = [
            (RunError::Usage("x".into()), 2),
            (RunError::failed(cause()), 1),
            (RunError::directory_refused(cause()), 3),
            (RunError::damaged(cause()), 4),
        ];
        for (error, code) in table {
            assert_eq!(error.status().code(), code, "{error:?}");
        }
        assert_eq!(ExitStatus::Done.code(), 0);
    }

    #[test]
    fn the_error_of_a_directory_decides_the_status() {
        let path = || "data".to_owned();
        let node = NodeId::new(1).expect("not zero");
        let table = [
            (OpenError::Locked { path: path(), pid: Some(7) }, 3),
            (OpenError::Foreign { path: path(), found: node, cluster: None, wanted: node }, 3),
            (OpenError::UnknownVersion { path: path(), found: 2, supported: 1 }, 3),
            (OpenError::Damaged { path: path(), offset: 4096, what: "a bad checksum".into() }, 4),
            (OpenError::Io { path: path(), action: "open", source: io::Error::other("x") }, 1),
            (OpenError::NotInitialised { path: path() }, 2),
        ];
        for (error, code) in table {
            let message = error.to_string();
            let error = RunError::from(error);
            assert_eq!(error.status().code(), code, "{error:?}");
            assert_eq!(error_line(&error), format!("raftd: {message}"));
        }
    }

    #[test]
    fn an_error_is_one_line_with_its_sources() {
        let error = RunError::failed_at("cannot listen on 127.0.0.1:7001", io::Error::other("in\nuse"));
        assert_eq!(error_line(&error), "raftd: cannot listen on 127.0.0.1:7001: in use");
        let error = RunError::failed_at("in use; is another server running there?", io::Error::other("in use"));
        assert_eq!(error_line(&error), "raftd: in use; is another server running there?", "said once");
    }
}
