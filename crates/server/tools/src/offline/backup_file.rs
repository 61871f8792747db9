//! Writes a state as `raftctl backup` does: to a file that only its owner may read, that appears complete, and that replaces no other.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::time::SystemTime;

use bytes::Buf;
use kv_service::KvMachine;
use kv_store::SnapshotCursor;
use raft_node::StateMachine;
use tempfile::NamedTempFile;

use super::output::progress;
use crate::error::ToolError;

/// The same as in a node's snapshots, so that two backups of one state are equal byte for byte.
const CHUNK_BYTES: usize = 64 << 10;

pub(crate) struct BackupFile<'a>(&'a Path);

impl<'a> BackupFile<'a> {
    /// Checks that it can be created, before a replay that may take minutes.
    pub(crate) fn check(path: &'a Path) -> Result<Self, ToolError> {
        if path == Path::new("-") {
            return Err(ToolError::Usage("this backup cannot go to standard output; name a file".to_owned()));
        }
        if path.symlink_metadata().is_ok() {
            return Err(ToolError::Usage(format!(
                "{} already exists; choose another file, or remove it",
                path.display()
            )));
        }
        let file = Self(path);
        file.begin().map_err(|error| file.unwritable(error))?;
        Ok(file)
    }

    pub(crate) fn write(self, machine: &mut KvMachine, date: Option<SystemTime>) -> Result<(), ToolError> {
        let cursor = machine.begin_snapshot();
        self.write_behind(&[], machine, cursor, date)
    }

    /// Writes `head`, and then the state at which `cursor` was created.
    pub(crate) fn write_behind(
        self,
        head: &[u8],
        machine: &mut KvMachine,
        cursor: SnapshotCursor,
        date: Option<SystemTime>,
    ) -> Result<(), ToolError> {
        self.try_write(head, machine, cursor, date).map_err(|error| self.unwritable(error))
    }

    fn begin(&self) -> io::Result<NamedTempFile> {
        tempfile::Builder::new()
            .prefix(self.0.file_name().unwrap_or_default())
            .suffix(".part")
            .tempfile_in(folder_of(self.0))
    }

    fn try_write(
        &self,
        head: &[u8],
        machine: &mut KvMachine,
        mut cursor: SnapshotCursor,
        date: Option<SystemTime>,
    ) -> io::Result<()> {
        let mut file = self.begin()?;
        file.write_all(head)?;

        let mut progress = progress();
        let mut preface_bytes = None;
        let mut size_bytes = 0;
        while let Some(mut chunk) = machine.snapshot_chunk(&mut cursor, CHUNK_BYTES) {
            // Only replicas need the preface of a snapshot.
            let left_bytes = preface_bytes
                .get_or_insert_with(|| kv_store::protocol::preface_bytes(&chunk))
                .saturating_sub(size_bytes);
            size_bytes += chunk.len() as u64;
            chunk.advance(left_bytes.min(chunk.len() as u64) as usize);
            file.write_all(&chunk)?;
            progress.report(format_args!("writing the backup: {} MiB", size_bytes >> 20));
        }
        if let Some(date) = date {
            // A file system that takes no dates must not prevent a recovery.
            let _ = file.as_file().set_modified(date);
        }
        file.as_file().sync_all()?;
        file.persist_noclobber(self.0)?;
        sync_folder(folder_of(self.0))
    }

    fn unwritable(&self, error: io::Error) -> ToolError {
        ToolError::failed_at(format!("cannot write {}", self.0.display()), error)
    }
}

pub(crate) fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Makes the names in a folder durable.
pub(crate) fn sync_folder(folder: &Path) -> io::Result<()> {
    raft_storage::internal::sync_directory(&File::open(folder)?)
}
