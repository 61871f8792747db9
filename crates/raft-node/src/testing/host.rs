//! The computer that a machine is started on.

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use raft_storage::mem_disk::MemFile;
use raft_storage::{Disk, DiskFile, MemDisk};

/// Where a machine keeps its files. A node has the same host after a restart. A machine in memory needs none.
#[derive(Clone, Debug)]
pub struct Host {
    name: String,
    pub(super) disk: MemDisk,
}

impl Host {
    pub(super) fn new(name: String) -> Self {
        Self { name, disk: MemDisk::new() }
    }

    /// A name that no other host of this or another seed has. A database that needs real files can name its directory after it. A
    /// crash then only drops the machine, and loses nothing.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Opens or creates a file on the host's simulated disk. At a crash, each sector that is not synced may be lost.
    ///
    /// # Errors
    /// If the power has just failed.
    pub fn file(&self, name: &str) -> io::Result<File> {
        let mut disk = self.disk.clone();
        if let Some(file) = disk.open(name)? {
            return Ok(File(Mutex::new(file)));
        }
        let file = disk.create(name)?;
        disk.sync_directory()?;
        Ok(File(Mutex::new(file)))
    }
}

/// A file of a [`Host`], with what a database needs as its storage. Once the power has failed, all calls that change it return errors.
#[derive(Debug)]
pub struct File(Mutex<MemFile>);

impl File {
    /// Returns the size in bytes.
    ///
    /// # Errors
    /// If the file has not survived a crash.
    pub fn size(&self) -> io::Result<u64> {
        self.lock().len()
    }

    /// Cuts the file, or extends it with zeros.
    ///
    /// # Errors
    /// If the power has failed.
    pub fn set_size(&self, size_bytes: u64) -> io::Result<()> {
        self.lock().set_len(size_bytes)
    }

    /// Fills `buffer` with the bytes from `offset` on.
    ///
    /// # Errors
    /// If the file is too short.
    pub fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.lock().read_at(offset, buffer)
    }

    /// Writes all of `bytes` at `offset`. The file grows as needed.
    ///
    /// # Errors
    /// If the power has failed.
    pub fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.lock().write_at(offset, bytes)
    }

    /// Makes all earlier changes survive a crash.
    ///
    /// # Errors
    /// If the power has failed.
    pub fn sync(&self) -> io::Result<()> {
        self.lock().sync_data()
    }

    fn lock(&self) -> MutexGuard<'_, MemFile> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
