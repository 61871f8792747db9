//! The lock on a data directory: two servers on one would vote twice, and overwrite each other's log.
//!
//! Both the file `LOCK` and the directory itself are locked. Release 0.1.0 locks only the file, which an operator may
//! delete; the next server would then lock a new one. A directory with files in it cannot be deleted.

use std::fs::{File, OpenOptions, TryLockError};
use std::io::{ErrorKind, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};

use crate::error::{OpenError, cannot_use};
use crate::platform::is_open_here;

/// Contains the process ID of the holder, for the error message.
const FILE_NAME: &str = "LOCK";

/// A locked directory. The lock ends with this value, or with the process.
#[derive(Debug)]
pub(crate) struct Lock {
    _directory: Option<Held>,
    _file: Option<Held>,
}

/// A locked file or directory.
#[derive(Debug)]
struct Held(File);

/// Unlocks at once. Closing the file would not suffice: a child process that is just being started has a copy of the
/// handle until it executes its program.
impl Drop for Held {
    fn drop(&mut self) {
        // If this fails, closing the file unlocks it.
        let _ = self.0.unlock();
    }
}

impl Lock {
    /// Locks the directory for a server: no other process has it open.
    pub(crate) fn exclusive(directory: &Path) -> Result<Self, OpenError> {
        let opened = File::open(directory).map_err(cannot_use("open", directory))?;
        let held = match opened.try_lock() {
            Ok(()) => Some(Held(opened)),
            Err(TryLockError::WouldBlock) => return Err(locked(directory)),
            // Some file systems, such as NFS, can only lock files that are open for writing.
            Err(TryLockError::Error(_)) => None,
        };
        let path = directory.join(FILE_NAME);
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).mode(0o600).open(&path);
        let mut file = file.map_err(cannot_use("open", &path))?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                drop(file);
                return Err(locked(directory));
            }
            Err(TryLockError::Error(source)) => return Err(cannot_use("lock", &path)(source)),
        }
        // Best effort: on a full disk the server must start all the same.
        let pid = format!("{}\n", std::process::id());
        let _ = file.write_all(pid.as_bytes()).and_then(|()| file.set_len(pid.len() as u64));
        Ok(Self { _directory: held, _file: Some(Held(file)) })
    }

    /// Locks the directory for a tool that only reads: no server has it open. Works without write permission, and on a
    /// read-only file system.
    pub(crate) fn shared(directory: &Path) -> Result<Self, OpenError> {
        let path = directory.join(FILE_NAME);
        let hold = |opened: File| match opened.try_lock_shared() {
            Ok(()) => Ok(Some(Held(opened))),
            Err(TryLockError::WouldBlock) => {
                drop(opened);
                Err(locked(directory))
            }
            // Where nothing can be locked, no server runs either.
            Err(TryLockError::Error(_)) => Ok(None),
        };
        let held = hold(File::open(directory).map_err(cannot_use("open", directory))?)?;
        let file = match File::open(&path) {
            Ok(file) => hold(file)?,
            // A copy of a directory may have no lock file.
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => return Err(cannot_use("open", &path)(error)),
        };
        Ok(Self { _directory: held, _file: file })
    }
}

/// The error for a locked directory. It names the holder, if `LOCK` does and the process is visible from here.
fn locked(directory: &Path) -> OpenError {
    let path = directory.join(FILE_NAME);
    let mut holder = String::new();
    // The holder may be writing it. A message without the process ID is enough.
    let read = File::open(&path).and_then(|file| file.take(32).read_to_string(&mut holder));
    let pid = read.ok().and_then(|_| holder.trim().parse().ok());
    // In another container, the number may belong to another process here, or to none.
    let is_seen = |pid: &u32| if *pid == std::process::id() { is_open_here(&path) } else { is_running(*pid) };
    OpenError::Locked { path: directory.display().to_string(), pid: pid.filter(is_seen) }
}

fn is_running(pid: u32) -> bool {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
    pid.is_some_and(|pid| test_kill_process(pid) != Err(Errno::SRCH))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn is_locked(result: Result<Lock, OpenError>) -> bool {
        matches!(result, Err(OpenError::Locked { .. }))
    }

    #[test]
    fn a_deleted_lock_file_unlocks_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let server = Lock::exclusive(folder.path()).unwrap();
        fs::remove_file(folder.path().join(FILE_NAME)).unwrap();
        assert!(is_locked(Lock::exclusive(folder.path())));
        assert!(is_locked(Lock::shared(folder.path())));
        assert!(!folder.path().join(FILE_NAME).exists(), "a rejected process changes nothing");
        drop(server);
        Lock::exclusive(folder.path()).unwrap();
    }

    /// Release 0.1.0 locks only the file.
    #[test]
    fn the_first_release_is_excluded_and_excludes() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join(FILE_NAME);
        let old = File::create(&path).unwrap();
        old.lock().unwrap();
        // A process of another container.
        (&old).write_all(b"4194305\n").unwrap();
        assert!(matches!(Lock::exclusive(folder.path()), Err(OpenError::Locked { pid: None, .. })));
        assert!(is_locked(Lock::shared(folder.path())));
        drop(old);
        for lock in [Lock::exclusive, Lock::shared] {
            let _ours = lock(folder.path()).unwrap();
            assert!(matches!(File::open(&path).unwrap().try_lock(), Err(TryLockError::WouldBlock)));
        }
    }

    #[test]
    fn tools_exclude_servers_but_not_each_other() {
        let folder = tempfile::tempdir().unwrap();
        drop(Lock::exclusive(folder.path()).unwrap());
        let tools = [Lock::shared(folder.path()).unwrap(), Lock::shared(folder.path()).unwrap()];
        assert!(is_locked(Lock::exclusive(folder.path())));
        drop(tools);
        Lock::exclusive(folder.path()).unwrap();
    }
}
