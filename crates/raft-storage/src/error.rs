//! Errors, each with what the operator can do about it.

use std::path::Path;
use std::{fmt, io};

use raft_core::{ClusterId, LogPosition, NodeId};

use crate::platform::Errno;

use crate::identity::Identity;

/// Why a data directory cannot be opened.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OpenError {
    /// Another process has opened the directory. Two servers on one directory would vote twice.
    #[error("{path} is in use by {}; stop it first, or choose another data directory", holder(*.pid))]
    Locked {
        /// The directory.
        path: String,
        /// The process, if the lock file names it.
        pid: Option<u32>,
    },
    /// The directory belongs to another member, whose votes this server must not use.
    #[error("{path} belongs to node {}{}, not to node {}; start it as node {}, or choose another data directory",
            .found.as_u64(), of_cluster(*.cluster), .wanted.as_u64(), .found.as_u64())]
    Foreign {
        /// The directory.
        path: String,
        /// The node it belongs to.
        found: NodeId,
        /// The cluster, if one was formed.
        cluster: Option<ClusterId>,
        /// The node that tried to open it.
        wanted: NodeId,
    },
    /// A file belongs to another member than the directory: two directories were mixed.
    #[error("{path} belongs to {found}, but the directory to {expected}; put back the original file")]
    ForeignFile {
        /// The file.
        path: String,
        /// The member the file belongs to.
        found: Identity,
        /// The member the directory belongs to.
        expected: Identity,
    },
    /// The file has a format version that this program does not support.
    #[error("{path} has format version {found}, this program knows version {supported}; use the program that wrote it")]
    UnknownVersion {
        /// The file.
        path: String,
        /// The file's version.
        found: u32,
        /// The latest version that this program reads.
        supported: u32,
    },
    /// No server has run on this directory. Only [`crate::read_log`] and the like return it; opening initialises the
    /// directory.
    #[error("{path} is not a raftd data directory; check the path")]
    NotInitialised {
        /// The directory.
        path: String,
    },
    /// Durable bytes are lost or wrong. Nothing was changed.
    #[error("{path} is corrupt at offset {offset}: {what}; nothing was changed")]
    Damaged {
        /// The file.
        path: String,
        /// The offset of the first wrong byte.
        offset: u64,
        /// What is wrong with it.
        what: String,
    },
    /// A system call failed.
    #[error("cannot {action} {path}: {source}")]
    Io {
        /// The file or directory.
        path: String,
        /// The operation, as a verb.
        action: &'static str,
        /// The system's error.
        source: io::Error,
    },
    /// The latest snapshot is unreadable.
    #[error("{0}; keep the directory, and check the disk")]
    Snapshot(#[from] SnapshotError),
    /// Initialising or repairing the directory failed half-way. The next start continues it.
    #[error("cannot prepare the data directory: {0}")]
    Write(#[from] WriteError),
}

/// Why a snapshot cannot be written or read. The server continues without it.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SnapshotError {
    /// A system call failed.
    #[error("cannot {action} {path}: {source}")]
    Io {
        /// The file or directory.
        path: String,
        /// The operation, as a verb.
        action: &'static str,
        /// The system's error.
        source: io::Error,
    },
    /// The file is corrupt.
    #[error("{path} is corrupt at offset {offset}: {what}")]
    Damaged {
        /// The file.
        path: String,
        /// The offset of the first wrong byte.
        offset: u64,
        /// What is wrong with it.
        what: String,
    },
    /// The file has a format version that this program does not support.
    #[error("{path} has format version {found}, this program knows version {supported}; use the program that wrote it")]
    UnknownVersion {
        /// The file.
        path: String,
        /// The file's version.
        found: u32,
        /// The latest version that this program reads.
        supported: u32,
    },
    /// The file belongs to another member than the directory.
    #[error("{path} belongs to {found}, but the directory to {expected}; put back the original file")]
    ForeignFile {
        /// The file.
        path: String,
        /// The member the file belongs to.
        found: Identity,
        /// The member the directory belongs to.
        expected: Identity,
    },
    /// The snapshot does not exist.
    #[error("there is no snapshot at {last} in {path}")]
    Unknown {
        /// The directory.
        path: String,
        /// The requested snapshot.
        last: LogPosition,
    },
    /// A received chunk does not continue the previous one.
    #[error("a chunk of the snapshot at {last} begins at offset {offset}, expected offset {wanted}")]
    OutOfOrder {
        /// The snapshot.
        last: LogPosition,
        /// Where the chunk begins.
        offset: u64,
        /// Where the next chunk must begin.
        wanted: u64,
    },
    /// The snapshot exceeds its size limit.
    #[error("the snapshot at {last} has more than {limit_bytes} bytes")]
    TooLarge {
        /// The snapshot.
        last: LogPosition,
        /// The limit.
        limit_bytes: u64,
    },
    /// The file is intact, and the state machine does not take its content.
    #[error("the state machine rejects {path}: {what}")]
    Rejected {
        /// The file.
        path: String,
        /// The machine's reason.
        what: String,
    },
}

/// A place where a file does not hold what was written to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Corruption {
    /// The file.
    pub path: String,
    /// The offset of the first wrong byte.
    pub offset: u64,
    /// What is wrong with it.
    pub what: String,
}

impl fmt::Display for Corruption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { path, offset, what } = self;
        write!(f, "{path} is corrupt at offset {offset}: {what}")
    }
}

impl OpenError {
    /// Returns the corruption that this error reports, or the error itself.
    pub(crate) fn into_corruption(self) -> Result<Corruption, Self> {
        match self {
            Self::Damaged { path, offset, what } | Self::Snapshot(SnapshotError::Damaged { path, offset, what }) => {
                Ok(Corruption { path, offset, what })
            }
            Self::Locked { .. }
            | Self::Foreign { .. }
            | Self::ForeignFile { .. }
            | Self::UnknownVersion { .. }
            | Self::NotInitialised { .. }
            | Self::Io { .. }
            | Self::Snapshot(_)
            | Self::Write(_) => Err(self),
        }
    }
}

/// Why a write is not durable. Unless it is [`WriteError::NoSpace`], the process must stop; the next start determines
/// what is on disk.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WriteError {
    /// A system call failed.
    #[error("cannot {action} {path}: {source}; stopping: the on-disk state is unknown after a failed write")]
    Io {
        /// The file or directory.
        path: String,
        /// The operation, as a verb.
        action: &'static str,
        /// The system's error.
        source: io::Error,
    },
    /// There is no space for filler or a new file, or the process may not open another file. Nothing depends on either
    /// yet, so the log is unchanged and the same call can be retried.
    #[error("no space left: cannot {action} {path}: {source}; free some, or enlarge the file system or the quota")]
    NoSpace {
        /// The file or directory.
        path: String,
        /// The operation, as a verb.
        action: &'static str,
        /// The system's error.
        source: io::Error,
    },
    /// The entry exceeds [`crate::MAX_ENTRY_BYTES`]. Such commands must be rejected before they are proposed.
    #[error("entry {position} has {size_bytes} bytes, at most {limit_bytes} fit; lower the request limit")]
    EntryTooLarge {
        /// The entry.
        position: LogPosition,
        /// The size of its encoded payload.
        size_bytes: usize,
        /// The limit.
        limit_bytes: usize,
    },
    /// The directory is no longer the one that was opened, or another server writes to it.
    #[error(
        "the data directory {path} has changed under the running node: {what}; put the node's own directory there, and \
         start it again"
    )]
    Replaced {
        /// The directory.
        path: String,
        /// What has happened to it.
        what: String,
    },
    /// An earlier write failed, so no more writes are accepted.
    #[error("an earlier write failed, and the on-disk state is unknown; restart the server to recover it")]
    Stopped,
}

fn holder(pid: Option<u32>) -> String {
    pid.map_or_else(|| "another process, perhaps in another container".to_owned(), |pid| format!("process {pid}"))
}

fn of_cluster(cluster: Option<ClusterId>) -> String {
    cluster.map_or_else(String::new, |cluster| format!(" of cluster {cluster}"))
}

/// Maps a failed call while opening the directory. What the disk reports as unreadable is corruption.
pub(crate) fn cannot_open(action: &'static str, path: String) -> impl FnOnce(io::Error) -> OpenError {
    move |source| {
        if is_unreadable(&source) {
            corrupt(path, 0, source.to_string())
        } else {
            OpenError::Io { path, action, source }
        }
    }
}

/// Maps a failed call on the directory itself, or on its lock. That is never corruption: a disk that does not respond
/// may do so after a restart.
pub(crate) fn cannot_use(action: &'static str, path: impl AsRef<Path>) -> impl FnOnce(io::Error) -> OpenError {
    move |source| OpenError::Io { path: path.as_ref().display().to_string(), action, source }
}

/// Whether the disk or the file system reports lost data: "Input/output error", or "Bad message" and "Structure needs
/// cleaning" if the file system has checksums of its own.
pub(crate) fn is_unreadable(error: &io::Error) -> bool {
    crate::platform::DATA_LOSSES.iter().any(|loss| error.raw_os_error() == Some(loss.raw_os_error()))
}

/// Maps a failed write.
pub(crate) fn cannot_write(action: &'static str, path: String) -> impl FnOnce(io::Error) -> WriteError {
    move |source| WriteError::Io { path, action, source }
}

/// Maps a failed call that only allocates space for later writes, and so may fail with [`WriteError::NoSpace`].
pub(crate) fn cannot_make_room(action: &'static str, path: String) -> impl FnOnce(io::Error) -> WriteError {
    move |source| {
        if is_lack_of_space(&source) {
            WriteError::NoSpace { path, action, source }
        } else {
            WriteError::Io { path, action, source }
        }
    }
}

/// Limits on the size of a file and on the number of open files count too: a file that cannot be created was not
/// written either.
pub(crate) fn is_lack_of_space(error: &io::Error) -> bool {
    let is_out_of_files =
        [Errno::MFILE, Errno::NFILE].iter().any(|errno| error.raw_os_error() == Some(errno.raw_os_error()));
    let kinds = [io::ErrorKind::StorageFull, io::ErrorKind::QuotaExceeded, io::ErrorKind::FileTooLarge];
    is_out_of_files || kinds.contains(&error.kind())
}

/// Maps a failed call on a snapshot.
pub(crate) fn snapshot_failed(action: &'static str, path: &str) -> impl FnOnce(io::Error) -> SnapshotError {
    let path = path.to_owned();
    move |source| SnapshotError::Io { path, action, source }
}

/// Maps a failed read of a snapshot. What the disk reports as unreadable is corruption.
pub(crate) fn snapshot_unreadable(path: &str) -> impl FnOnce(io::Error) -> SnapshotError {
    let path = path.to_owned();
    move |source| {
        if is_unreadable(&source) {
            SnapshotError::Damaged { path, offset: 0, what: source.to_string() }
        } else {
            SnapshotError::Io { path, action: "read", source }
        }
    }
}

/// Reports corruption at `offset`.
pub(crate) fn corrupt(path: String, offset: u64, what: impl Into<String>) -> OpenError {
    OpenError::Damaged { path, offset, what: what.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unreadable_file_is_corrupt_and_an_unreadable_lock_is_not() {
        for loss in crate::platform::DATA_LOSSES {
            let error = || io::Error::from(loss);
            assert!(matches!(cannot_open("read", "identity".to_owned())(error()), OpenError::Damaged { .. }), "{loss}");
            assert!(matches!(cannot_use("open", "LOCK")(error()), OpenError::Io { .. }), "{loss}");
        }
        let refused = io::Error::from(Errno::ACCESS);
        assert!(matches!(cannot_open("read", "identity".to_owned())(refused), OpenError::Io { .. }));
    }
}
