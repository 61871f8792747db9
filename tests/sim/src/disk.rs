//! A disk in memory ([`MemDisk`]) that may, once, read another sector than the requested one.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use raft_storage::internal::FileStamp;
use raft_storage::mem_disk::MemFile;
use raft_storage::{Disk, DiskFile, MemDisk};

/// Sectors are read whole.
const SECTOR_BYTES: u64 = 512;

/// The disk of one start of a server.
#[derive(Clone, Debug)]
pub(crate) struct SimDisk {
    inner: MemDisk,
    misdirected: Misdirected,
    times: FileTimes,
}

/// The modification time of all files of a disk, in seconds. A server's own writes leave it alone, as it looks only at complete files.
#[derive(Clone, Debug, Default)]
pub(crate) struct FileTimes(Arc<AtomicU64>);

impl FileTimes {
    pub(crate) fn touch(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    fn modified(&self) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(self.0.load(Ordering::Relaxed))
    }
}

/// Counts down to the misdirected read; 0: there is none.
#[derive(Clone, Debug, Default)]
pub(crate) struct Misdirected(Arc<AtomicU64>);

impl Misdirected {
    /// The `nth` read, counted from 1, is misdirected.
    pub(crate) fn at(nth: u64) -> Self {
        Self(Arc::new(AtomicU64::new(nth)))
    }

    fn is_now(&self) -> bool {
        let left = self.0.load(Ordering::Relaxed);
        self.0.store(left.saturating_sub(1), Ordering::Relaxed);
        left == 1
    }

    /// Whether it has happened, or never will.
    pub(crate) fn is_over(&self) -> bool {
        self.0.load(Ordering::Relaxed) == 0
    }

    /// The start has ended: later reads are correct.
    pub(crate) fn end(&self) {
        self.0.store(0, Ordering::Relaxed);
    }
}

impl SimDisk {
    pub(crate) fn new(inner: MemDisk, misdirected: Misdirected) -> Self {
        Self { inner, misdirected, times: FileTimes::default() }
    }

    pub(crate) fn with_times(self, times: FileTimes) -> Self {
        Self { times, ..self }
    }
}

impl Disk for SimDisk {
    type File = SimFile;

    fn open(&mut self, name: &str) -> io::Result<Option<SimFile>> {
        let file = self.inner.open(name)?;
        Ok(file.map(|inner| SimFile { inner, misdirected: self.misdirected.clone() }))
    }

    fn create(&mut self, name: &str) -> io::Result<SimFile> {
        Ok(SimFile { inner: self.inner.create(name)?, misdirected: self.misdirected.clone() })
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.inner.rename(from, to)
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        self.inner.remove(name)
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.inner.list()
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        self.inner.sync_directory()
    }

    fn set_aside(&mut self, folder: &str, files: &[(&str, &str)]) -> io::Result<()> {
        self.inner.set_aside(folder, files)
    }

    fn folders_set_aside(&self) -> Vec<String> {
        self.inner.folders_set_aside()
    }

    fn available_bytes(&self) -> Option<u64> {
        self.inner.available_bytes()
    }

    fn block_bytes(&self) -> u64 {
        self.inner.block_bytes()
    }

    fn describe(&self, name: &str) -> String {
        self.inner.describe(name)
    }

    fn stamp(&self, name: &str) -> Option<FileStamp> {
        let file = self.inner.clone().open(name).ok()??;
        // Reserved space has no length here, so the ballast would look empty.
        let size_bytes = file.len().ok()?.max(1);

        // Inode 0 stands for a file system that does not number its files.
        Some(FileStamp::new(0, size_bytes, self.times.modified()))
    }
}

/// A new disk for the server at this index: every other one has physical blocks of 4 KiB.
pub(crate) fn empty_disk(index: usize) -> MemDisk {
    if index.is_multiple_of(2) { MemDisk::with_blocks() } else { MemDisk::new() }
}

/// The power is about to fail while the disk rewrites some blocks for a part of them. Segments of the first release's
/// version share blocks between batches, and are spared: that loss is one of corrupt disks.
pub(crate) fn lose_partial_blocks(disk: &MemDisk, mut is_lost: impl FnMut() -> bool) {
    let mut names = disk.list().unwrap_or_default();
    names.retain(|name| !name.starts_with("log-") || disk.contents(name).is_some_and(|bytes| is_in_blocks(&bytes)));
    disk.lose_partial_blocks(|name, _| names.iter().any(|sound| sound == name) && is_lost());
}

/// The contents of the log's segments, in order.
pub(crate) fn segments(disk: &MemDisk) -> Vec<Vec<u8>> {
    let mut names = disk.list().unwrap_or_default();
    names.retain(|name| name.starts_with("log-") && !name.contains(".tmp"));
    names.sort();

    names.iter().filter_map(|name| disk.contents(name)).collect()
}

/// Whether the batches of this segment begin at blocks.
pub(crate) fn is_in_blocks(segment: &[u8]) -> bool {
    matches!(segment.get(8), Some(2 | 4))
}

/// Whether the last sector of this segment is left from an earlier one. The filler of a new file names the segment before.
pub(crate) fn is_reused(segment: &[u8]) -> bool {
    let number_at = |at: usize| Some(u32::from_le_bytes(*segment.get(at..)?.first_chunk()?));
    let (own, of_last_sector) = (number_at(56), number_at(segment.len().saturating_sub(8)));

    matches!(segment.get(8), Some(3 | 4)) && of_last_sector.map(|number| number.saturating_add(1)) < own
}

/// An open file of a [`SimDisk`].
#[derive(Debug)]
pub(crate) struct SimFile {
    inner: MemFile,
    misdirected: Misdirected,
}

impl DiskFile for SimFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.inner.read_at(offset, buffer)?;
        let size_bytes = self.inner.len()?;
        if size_bytes >= 2 * SECTOR_BYTES && !buffer.is_empty() && self.misdirected.is_now() {
            // One sector comes from its neighbour.
            let from =
                if offset + 2 * SECTOR_BYTES <= size_bytes { offset + SECTOR_BYTES } else { offset - SECTOR_BYTES };
            let end = buffer.len().min(512);
            if let Some(sector) = buffer.get_mut(..end) {
                self.inner.read_at(from, sector)?;
            }
        }
        Ok(())
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.inner.write_at(offset, bytes)
    }

    fn len(&self) -> io::Result<u64> {
        self.inner.len()
    }

    fn reserve(&mut self, size_bytes: u64) -> io::Result<()> {
        self.inner.reserve(size_bytes)
    }

    fn sync_data(&mut self) -> io::Result<()> {
        self.inner.sync_data()
    }
}
