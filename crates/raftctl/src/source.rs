//! A file or standard input, as a command names it.

use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use crate::arguments;
use crate::error::CommandError;
use crate::words::printable;

/// Where the bytes come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    File(PathBuf),
    StandardInput,
}

impl Source {
    pub(crate) fn file(name: &[u8]) -> Result<Self, String> {
        arguments::path(name).map(Self::File)
    }

    /// An error about its contents.
    pub(crate) fn error(&self, reason: impl std::fmt::Display) -> CommandError {
        let name = if let Self::File(path) = self {
            printable(path.as_os_str().as_bytes())
        } else {
            "standard input".to_owned()
        };
        CommandError::usage(format!("{name}: {reason}"))
    }
}

/// Runs work that blocks, so that Ctrl-C and the connections are served meanwhile.
pub(crate) async fn off_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    tokio::task::spawn_blocking(work).await.expect("the work neither panics nor is it aborted")
}
