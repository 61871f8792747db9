//! Why a snapshot is refused.

use std::io;

/// Why a file cannot be read as a snapshot.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// The system cannot read it.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// It is not a complete and sound snapshot, for this reason.
    #[error("{0}")]
    Invalid(String),
}

pub(super) fn invalid(reason: impl Into<String>) -> SnapshotError {
    SnapshotError::Invalid(reason.into())
}
