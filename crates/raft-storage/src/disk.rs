//! The storage's interface to the system: a flat directory of files.

use std::io;
use std::time::SystemTime;

/// A directory that holds the files of one server.
///
/// Writes are durable only after [`DiskFile::sync_data`], and names only after [`Disk::sync_directory`]. In a crash, an
/// implementation may lose everything else, each sector and each name independently.
pub trait Disk {
    /// An open file.
    type File: DiskFile;

    /// Opens the file `name`; `None` if it does not exist.
    ///
    /// # Errors
    /// Those of the system.
    fn open(&mut self, name: &str) -> io::Result<Option<Self::File>>;

    /// Creates the file `name`. An existing file is replaced by an empty one.
    ///
    /// # Errors
    /// Those of the system.
    fn create(&mut self, name: &str) -> io::Result<Self::File>;

    /// Renames the file `from` to `to`, replacing a file of that name.
    ///
    /// # Errors
    /// Those of the system.
    fn rename(&mut self, from: &str, to: &str) -> io::Result<()>;

    /// Removes the file `name`.
    ///
    /// # Errors
    /// Those of the system.
    fn remove(&mut self, name: &str) -> io::Result<()>;

    /// Returns the names of all files, in any order.
    ///
    /// # Errors
    /// Those of the system.
    fn list(&self) -> io::Result<Vec<String>>;

    /// Makes all earlier creations, renames and removals durable.
    ///
    /// # Errors
    /// Those of the system. Afterwards it is unknown which names are durable.
    fn sync_directory(&mut self) -> io::Result<()>;

    /// How many bytes this disk writes atomically, if more than 512. An interrupted write of a part of such a block may
    /// destroy the rest of it, even if that was durable.
    fn block_bytes(&self) -> u64 {
        512
    }

    /// Returns how much space is free, if the disk knows.
    fn available_bytes(&self) -> Option<u64> {
        None
    }

    /// Returns what shows a change of a file without reading it, if the disk has that.
    fn stamp(&self, _name: &str) -> Option<FileStamp> {
        None
    }

    /// Checks that the directory is still in its place, and creates it again if it was deleted.
    ///
    /// # Errors
    /// If it was moved or replaced. [`io::ErrorKind::StorageFull`] while it cannot be created: until then, no file can be.
    fn reclaim(&mut self) -> io::Result<()> {
        Ok(())
    }

    /// Copies files into a new folder, which appears whole and durably. Each pair has a name here, and the name there. The
    /// copies may share their bytes with the files, which are never written again. A disk without folders keeps nothing.
    ///
    /// # Errors
    /// Those of the system.
    fn set_aside(&mut self, _folder: &str, _files: &[(&str, &str)]) -> io::Result<()> {
        Ok(())
    }

    /// Returns the names of those folders, in order.
    fn folders_set_aside(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the path of `name` for messages; that of the directory if `name` is empty.
    fn describe(&self, name: &str) -> String;
}

impl<D: Disk> Disk for &mut D {
    type File = D::File;

    fn open(&mut self, name: &str) -> io::Result<Option<Self::File>> {
        D::open(self, name)
    }

    fn create(&mut self, name: &str) -> io::Result<Self::File> {
        D::create(self, name)
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        D::rename(self, from, to)
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        D::remove(self, name)
    }

    fn list(&self) -> io::Result<Vec<String>> {
        D::list(self)
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        D::sync_directory(self)
    }

    fn block_bytes(&self) -> u64 {
        D::block_bytes(self)
    }

    fn available_bytes(&self) -> Option<u64> {
        D::available_bytes(self)
    }

    fn stamp(&self, name: &str) -> Option<FileStamp> {
        D::stamp(self, name)
    }

    fn reclaim(&mut self) -> io::Result<()> {
        D::reclaim(self)
    }

    fn set_aside(&mut self, folder: &str, files: &[(&str, &str)]) -> io::Result<()> {
        D::set_aside(self, folder, files)
    }

    fn folders_set_aside(&self) -> Vec<String> {
        D::folders_set_aside(self)
    }

    fn describe(&self, name: &str) -> String {
        D::describe(self, name)
    }
}

/// An open file of a [`Disk`].
pub trait DiskFile {
    /// Fills `buffer` with the bytes from `offset` on.
    ///
    /// # Errors
    /// [`io::ErrorKind::UnexpectedEof`] if the file is too short; else those of the system.
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()>;

    /// Drops cached pages, if the system can, so that the next read comes from the disk.
    fn forget_cached(&self) {}

    /// Makes later writes bypass the page cache, if the system can. They still need a sync to be durable.
    fn bypass_cache(&mut self) {}

    /// Whether the file has a second name, perhaps in another directory.
    fn is_shared(&self) -> bool {
        false
    }

    /// Writes all of `bytes` at `offset`. The file grows as needed.
    ///
    /// # Errors
    /// Those of the system. Afterwards it is unknown which bytes were written.
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;

    /// Returns the file's size in bytes.
    ///
    /// # Errors
    /// Those of the system.
    fn len(&self) -> io::Result<u64>;

    /// Whether the file is empty.
    ///
    /// # Errors
    /// Those of [`DiskFile::len`].
    fn is_empty(&self) -> io::Result<bool> {
        Ok(self.len()? == 0)
    }

    /// Allocates `size_bytes` for this file, which is empty. Its contents are unspecified afterwards.
    ///
    /// # Errors
    /// [`io::ErrorKind::StorageFull`] or [`io::ErrorKind::QuotaExceeded`] if there is not enough space; else those of
    /// the system.
    fn reserve(&mut self, size_bytes: u64) -> io::Result<()>;

    /// Shortens the file to `size_bytes`, if this disk can.
    ///
    /// # Errors
    /// Those of the system.
    fn truncate(&mut self, _size_bytes: u64) -> io::Result<()> {
        Ok(())
    }

    /// Makes all earlier writes durable, and the file size needed to read them (`fdatasync`).
    ///
    /// # Errors
    /// Those of the system. After a failure, a later success does not cover the earlier writes.
    fn sync_data(&mut self) -> io::Result<()>;
}

/// The metadata that a write to a file changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileStamp {
    pub(crate) inode: u64,
    pub(crate) size_bytes: u64,
    pub(crate) modified: SystemTime,
}

impl FileStamp {
    /// Creates the stamp of a simulated file.
    #[must_use]
    pub const fn new(inode: u64, size_bytes: u64, modified: SystemTime) -> Self {
        Self { inode, size_bytes, modified }
    }
}
