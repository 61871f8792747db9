//! A file that appears under its name only once it is complete, and replaces no other.

use std::ffi::OsString;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use crate::error::{CommandError, FailureKind};

/// The partial file `FILE.part`, removed on drop unless finished.
pub(crate) struct PartFile {
    file: File,
    path: PathBuf,
    target: PathBuf,
    /// What it is, for errors.
    what: &'static str,
    is_finished: bool,
}

impl PartFile {
    pub(crate) fn create(target: &Path, what: &'static str) -> Result<Self, CommandError> {
        if target.symlink_metadata().is_ok() {
            return Err(exists(target));
        }
        let mut name: OsString = target.as_os_str().to_owned();
        name.push(".part");
        let path = PathBuf::from(name);
        // It contains keys and values, so only its owner may read it.
        let file = OpenOptions::new().write(true).create(true).truncate(false).mode(0o600).open(&path);
        let file = file.map_err(|error| unwritable(&path, what, &error))?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                let message =
                    format!("another {what} is writing {}; wait for it, or choose another file", path.display());
                return Err(CommandError::usage(message));
            }
            Err(TryLockError::Error(error)) => return Err(unwritable(&path, what, &error)),
        }
        // Left by a command that was killed.
        file.set_len(0).map_err(|error| unwritable(&path, what, &error))?;
        Ok(Self { file, path, target: target.to_owned(), what, is_finished: false })
    }

    pub(crate) fn write(&mut self, bytes: &[u8]) -> Result<(), CommandError> {
        self.file.write_all(bytes).map_err(|error| unwritable(&self.path, self.what, &error))
    }

    /// Syncs the file and renames it.
    pub(crate) fn finish(mut self) -> Result<(), CommandError> {
        let target = &self.target;
        self.file.sync_all().map_err(|error| unwritable(&self.path, self.what, &error))?;
        // It may have been created in the meantime.
        if target.symlink_metadata().is_ok() {
            return Err(exists(target));
        }
        fs::rename(&self.path, target).map_err(|error| unwritable(target, self.what, &error))?;
        self.is_finished = true;
        let folder = target.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
        let synced = File::open(folder).and_then(|folder| folder.sync_all());
        synced.or_else(|error| not_synced(target, &error))
    }
}

/// Handles a directory that cannot be synced after the rename.
fn not_synced(file: &Path, error: &io::Error) -> Result<(), CommandError> {
    // Some file systems, such as network ones, do not support it (fsync(2), EINVAL).
    if error.kind() == io::ErrorKind::InvalidInput {
        return Ok(());
    }
    let message = format!(
        "{} is complete and verified, but its directory cannot be synced: {error}; a power failure may remove the file",
        file.display()
    );
    Err(CommandError::usage(message))
}

impl Drop for PartFile {
    fn drop(&mut self) {
        if !self.is_finished {
            // If this fails, the next command for the same file truncates it.
            let _ = fs::remove_file(&self.path);
        }
    }
}

fn exists(file: &Path) -> CommandError {
    let message = format!("{} already exists; choose another file, or remove it", file.display());
    CommandError::usage(message)
}

pub(crate) fn unwritable(path: &Path, what: &str, error: &io::Error) -> CommandError {
    let message = format!("cannot write {}: {error}; no {what} was created", path.display());
    let is_full = matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded);
    CommandError::new(if is_full { FailureKind::NoSpace } else { FailureKind::Usage }, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_that_cannot_be_synced_does_not_void_the_backup() {
        let file = Path::new("monday.raftd");
        assert!(not_synced(file, &io::Error::from_raw_os_error(22)).is_ok(), "EINVAL: there is nothing to sync");
        let Err(CommandError { message, .. }) = not_synced(file, &io::Error::from_raw_os_error(5)) else {
            panic!("EIO: it may be gone after a power cut");
        };
        assert!(message.starts_with("monday.raftd is complete and verified"), "{message}");
    }
}
