//! A copy of a snapshot's file, outside any data directory.

use std::fs::File;
use std::path::{Path, PathBuf};

use raft_core::LogPosition;

use crate::error::{SnapshotError, snapshot_failed};
use crate::fs_disk::FsFile;
use crate::snapshot::{self, SnapshotReader};

/// Returns the file of the snapshot at `last` in a data directory. It never changes, so it can be copied while a server runs.
#[must_use]
pub fn snapshot_path(directory: &Path, last: LogPosition) -> PathBuf {
    directory.join(snapshot::name_of(last))
}

/// Opens such a copy, whichever directory it is from.
///
/// # Errors
/// If the file is unreadable, not a snapshot, or corrupt before its data.
pub fn open_snapshot_copy(path: &Path) -> Result<SnapshotReader<FsFile>, SnapshotError> {
    let shown = path.display().to_string();
    let file = File::open(path).map_err(snapshot_failed("open", &shown))?;
    SnapshotReader::of_copy(FsFile::new(file), shown)
}
