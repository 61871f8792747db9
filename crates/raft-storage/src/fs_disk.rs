//! A directory of the file system.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use rustix::io::Errno;

use crate::direct::DirectWriter;
use crate::disk::{Disk, DiskFile, FileStamp};
use crate::error::{OpenError, cannot_use};
use crate::lock::Lock;
use crate::platform;
use crate::set_aside::FOLDER_PREFIX;
use crate::small_file::TEMPORARY_SUFFIX;

/// How many zeros are written at once.
const ZEROS_BYTES: usize = 1 << 20;

/// The assumed block size of a disk that does not report it.
const UNKNOWN_BLOCK_BYTES: u64 = 4096;

/// A directory, locked while this value or a clone of it exists. Only its owner may read it (0700, files 0600).
#[derive(Clone, Debug)]
pub struct FsDisk {
    directory: PathBuf,
    /// Replaced only if the directory was deleted.
    opened: Arc<RwLock<Opened>>,
    access: Access,
    block_bytes: u64,
}

#[derive(Debug)]
struct Opened {
    /// The open directory, so that it can be synced even if the process has too many open files.
    handle: File,
    _lock: Lock,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Access {
    ReadOnly,
    ReadWrite,
}

impl FsDisk {
    /// Opens the directory at `path` and locks it. Creates it and its parents if needed.
    ///
    /// # Errors
    /// [`OpenError::Locked`] if another process has it; [`OpenError::Io`].
    pub fn open(path: impl Into<PathBuf>) -> Result<Self, OpenError> {
        let directory = path.into();
        create_durably(&directory).map_err(cannot_use("create", &directory))?;
        let lock = Lock::exclusive(&directory)?;
        Self::locked(directory, Access::ReadWrite, lock)
    }

    /// Opens the directory at `path` for reading, for [`crate::read_log`] and the like. The lock excludes servers.
    /// Needs no write permission.
    ///
    /// # Errors
    /// [`OpenError::Locked`] if a server uses it; [`OpenError::Io`], also if the directory does not exist.
    pub fn open_read_only(path: impl Into<PathBuf>) -> Result<Self, OpenError> {
        let directory = path.into();
        fs::read_dir(&directory).map_err(cannot_use("read", &directory))?;
        let lock = Lock::shared(&directory)?;
        Self::locked(directory, Access::ReadOnly, lock)
    }

    fn locked(directory: PathBuf, access: Access, lock: Lock) -> Result<Self, OpenError> {
        let handle = File::open(&directory).map_err(cannot_use("open", &directory))?;
        let block_bytes = platform::physical_block_bytes(&handle).unwrap_or(UNKNOWN_BLOCK_BYTES);
        let opened = Arc::new(RwLock::new(Opened { handle, _lock: lock }));
        Ok(Self { directory, opened, access, block_bytes })
    }

    /// Takes the place of the deleted directory, unless other files are there by now.
    fn recreate(&self) -> io::Result<()> {
        let mut opened = self.opened.write().unwrap_or_else(PoisonError::into_inner);
        // Another thread may have been faster.
        if opened.handle.metadata()?.nlink() > 0 {
            return Ok(());
        }

        // Without its parent, the volume may be gone.
        let parent = self.directory.parent().filter(|parent| !parent.as_os_str().is_empty());
        if parent.is_some_and(|parent| !parent.is_dir()) {
            return Err(not_recreated("its parent is gone too"));
        }

        create_durably(&self.directory).map_err(not_recreated)?;
        if !self.list().map_err(not_recreated)?.is_empty() {
            return Err(io::Error::other("it was deleted, and another directory is in its place"));
        }

        let handle = File::open(&self.directory).map_err(not_recreated)?;
        let lock = Lock::exclusive(&self.directory).map_err(not_recreated)?;
        *opened = Opened { handle, _lock: lock };
        Ok(())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.join(name)
    }

    /// Names are changed by their paths, which must still lead into the directory that was opened.
    fn check_writable(&mut self) -> io::Result<()> {
        match self.access {
            Access::ReadWrite => self.reclaim(),
            Access::ReadOnly => Err(io::Error::new(io::ErrorKind::PermissionDenied, "opened for reading only")),
        }
    }

    /// The same for a change that is needless while there is no directory. Returns whether there is one.
    fn has_writable_directory(&mut self) -> io::Result<bool> {
        match self.check_writable() {
            Err(error) if error.kind() == io::ErrorKind::StorageFull => Ok(false),
            checked => checked.map(|()| true),
        }
    }
}

/// The server's memory may be the only copy of its data, so it must not stop. It waits as it does for space.
fn not_recreated(reason: impl std::fmt::Display) -> io::Error {
    io::Error::new(
        io::ErrorKind::StorageFull,
        format!("the data directory was deleted, and cannot be created again: {reason}"),
    )
}

/// A link takes neither time nor space, but not every file system has them.
fn link_or_copy(from: &Path, to: &Path) -> io::Result<()> {
    if fs::hard_link(from, to).is_ok() {
        return Ok(());
    }

    fs::copy(from, to)?;
    File::open(to)?.sync_all()
}

/// Creates the directory and its parents, and syncs their names: a crash must not lose the directory.
fn create_durably(directory: &Path) -> io::Result<()> {
    if directory.is_dir() {
        return Ok(());
    }

    let parent = directory.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    create_durably_parent(parent)?;

    match DirBuilder::new().mode(0o700).create(directory) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists || !directory.is_dir() => Err(error),
        Ok(()) | Err(_) => sync_directory(&File::open(parent)?),
    }
}

/// Makes the names in a directory durable. Some file systems (9p, some FUSE and network ones) do not support this:
/// there, names are as durable as the file system makes them.
///
/// # Errors
/// Those of the system.
pub fn sync_directory(directory: &File) -> io::Result<()> {
    match directory.sync_all() {
        Err(error) if error.raw_os_error() == Some(Errno::INVAL.raw_os_error()) => Ok(()),
        synced => synced,
    }
}

fn create_durably_parent(parent: &Path) -> io::Result<()> {
    if parent == Path::new(".") { Ok(()) } else { create_durably(parent) }
}

fn shown(path: &Path) -> String {
    path.display().to_string()
}

impl Disk for FsDisk {
    type File = FsFile;

    fn open(&mut self, name: &str) -> io::Result<Option<FsFile>> {
        let writable = self.access == Access::ReadWrite;
        match OpenOptions::new().read(true).write(writable).open(self.path(name)) {
            Ok(file) => Ok(Some(FsFile::new(file))),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn create(&mut self, name: &str) -> io::Result<FsFile> {
        self.check_writable()?;
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(true).mode(0o600);
        let file = options.open(self.path(name))?;
        platform::overwrite_in_place(&file);
        Ok(FsFile::new(file))
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.check_writable()?;
        fs::rename(self.path(from), self.path(to))
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        if self.has_writable_directory()? { fs::remove_file(self.path(name)) } else { Ok(()) }
    }

    fn list(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.directory)? {
            // Names that are not UTF-8 are not ours.
            if let Ok(name) = entry?.file_name().into_string() {
                names.push(name);
            }
        }

        Ok(names)
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        if !self.has_writable_directory()? {
            return Ok(());
        }
        sync_directory(&self.opened.read().unwrap_or_else(PoisonError::into_inner).handle)
    }

    fn available_bytes(&self) -> Option<u64> {
        let volume = rustix::fs::statvfs(&self.directory).ok()?;
        Some(volume.f_bavail.saturating_mul(volume.f_frsize))
    }

    fn stamp(&self, name: &str) -> Option<FileStamp> {
        let metadata = fs::metadata(self.path(name)).ok()?;
        Some(FileStamp { inode: metadata.ino(), size_bytes: metadata.len(), modified: metadata.modified().ok()? })
    }

    fn reclaim(&mut self) -> io::Result<()> {
        let opened = self.opened.read().unwrap_or_else(PoisonError::into_inner).handle.metadata();
        // A passing error proves nothing, and a lasting one fails the next write.
        let Ok(opened) = opened else { return Ok(()) };

        match fs::metadata(&self.directory) {
            Ok(found) if (found.dev(), found.ino()) == (opened.dev(), opened.ino()) => Ok(()),
            Err(error) if error.kind() != io::ErrorKind::NotFound => Ok(()),
            Ok(_) | Err(_) if opened.nlink() == 0 => self.recreate(),
            Ok(_) => Err(io::Error::other("another directory or volume is in its place")),
            Err(_) => Err(io::Error::other("it was moved, or its volume was unmounted")),
        }
    }

    fn set_aside(&mut self, folder: &str, files: &[(&str, &str)]) -> io::Result<()> {
        self.check_writable()?;

        let unfinished = self.path(&format!("{folder}{TEMPORARY_SUFFIX}"));
        if unfinished.exists() {
            fs::remove_dir_all(&unfinished)?;
        }
        DirBuilder::new().mode(0o700).create(&unfinished)?;

        // Copies may have filled the disk. If they remain, the next attempt removes them.
        let kept = files.iter().try_for_each(|(here, there)| link_or_copy(&self.path(here), &unfinished.join(there)));
        kept.inspect_err(|_| drop(fs::remove_dir_all(&unfinished)))?;
        sync_directory(&File::open(&unfinished)?)?;

        fs::rename(unfinished, self.path(folder))?;
        self.sync_directory()
    }

    fn folders_set_aside(&self) -> Vec<String> {
        let mut names = self.list().unwrap_or_default();
        names.retain(|name| name.starts_with(FOLDER_PREFIX) && !name.ends_with(TEMPORARY_SUFFIX));
        names.sort();
        names
    }

    fn block_bytes(&self) -> u64 {
        self.block_bytes
    }

    fn describe(&self, name: &str) -> String {
        if name.is_empty() { shown(&self.directory) } else { shown(&self.path(name)) }
    }
}

/// Allocates space on a file system without `fallocate`.
fn write_zeros(file: &File, size_bytes: u64) -> io::Result<()> {
    let zeros = vec![0; ZEROS_BYTES];
    let mut at = 0;
    while at < size_bytes {
        let step = usize::try_from(size_bytes - at).unwrap_or(ZEROS_BYTES).min(ZEROS_BYTES);
        file.write_all_at(zeros.get(..step).unwrap_or_default(), at)?;
        at += step as u64;
    }

    Ok(())
}

/// An open file of an [`FsDisk`].
#[derive(Debug)]
pub struct FsFile {
    file: File,
    /// For whole sectors, if the page cache is bypassed.
    direct: Option<DirectWriter>,
}

impl FsFile {
    pub(crate) const fn new(file: File) -> Self {
        Self { file, direct: None }
    }
}

impl DiskFile for FsFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(buffer, offset)
    }

    fn forget_cached(&self) {
        platform::forget_cached(&self.file);
    }

    fn bypass_cache(&mut self) {
        self.direct = DirectWriter::new(&self.file).ok();
    }

    fn is_shared(&self) -> bool {
        self.file.metadata().is_ok_and(|metadata| metadata.nlink() > 1)
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        match self.direct.as_mut().and_then(|direct| direct.write_at(offset, bytes)) {
            // The disk's sectors are larger, and nothing was written.
            Some(Err(error)) if error.kind() == io::ErrorKind::InvalidInput => self.direct = None,
            Some(written) => return written,
            None => {}
        }
        self.file.write_all_at(bytes, offset)
    }

    fn len(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn reserve(&mut self, size_bytes: u64) -> io::Result<()> {
        loop {
            match platform::allocate(&self.file, size_bytes) {
                // Interrupted by a signal.
                Err(Errno::INTR) => {}
                Err(Errno::OPNOTSUPP) => return write_zeros(&self.file, size_bytes),
                other => return Ok(other?),
            }
        }
    }

    fn truncate(&mut self, size_bytes: u64) -> io::Result<()> {
        self.file.set_len(size_bytes)
    }

    fn sync_data(&mut self) -> io::Result<()> {
        self.file.sync_data()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whole sectors bypass the cache, up to the size of the buffer; other writes do not.
    #[test]
    fn direct_and_cached_writes_reach_the_same_file() {
        let folder = tempfile::tempdir().unwrap();
        let mut disk = FsDisk::open(folder.path()).unwrap();
        let mut file = disk.create("log.tmp").unwrap();
        file.bypass_cache();
        let mut expected = vec![0; 8 << 20];
        let pieces =
            [(0, 512, 1), (512, 3 << 20, 2), (4096, 1 << 20, 3), (1000, 77, 4), (512, 1024, 5), (7 << 20, 1 << 20, 6)];
        for (number, (offset, size, byte)) in pieces.into_iter().enumerate() {
            if number == 2 {
                disk.rename("log.tmp", "log").unwrap();
            }
            expected[offset..offset + size].fill(byte);
            file.write_at(offset as u64, &expected[offset..offset + size]).unwrap();
            file.sync_data().unwrap();
        }
        let mut found = vec![9; 8 << 20];
        file.read_at(0, &mut found).unwrap();
        assert!(found == expected);
        assert!(fs::read(folder.path().join("log")).unwrap() == expected);
    }
}
