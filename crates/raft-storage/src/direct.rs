//! Writes that bypass the page cache (`O_DIRECT`), for the log.
//!
//! The log is written once and rarely read except at startup, so the cache only adds work. Each byte is copied into it,
//! each `fdatasync` scans its pages, and the last page of a batch is written again with the next batch. Without the
//! cache, a single write is a tenth faster, and writes a quarter of the bytes on a disk with 512-byte blocks. The price
//! is a buffer of 2 MiB, and that startup reads the log from the disk.
//!
//! `fdatasync` still follows each write, because `O_DIRECT` does not flush the disk's own cache. If the file system or
//! the disk does not support `O_DIRECT`, the same writes go through the page cache.
//!
//! `O_DSYNC` would save a system call, but that gains only 0.05 ms for 512 bytes and nothing for 4 KiB, and tests could
//! no longer inject faults through `fdatasync`. `io_uring` would not help, because the disk thread has nothing else to
//! do while it waits.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use memmap2::MmapMut;

use crate::{SECTOR, SECTOR_BYTES, platform};

/// The size of a huge page. With hundreds of small pages, a write takes longer than through the cache.
const BUFFER_BYTES: usize = 2 << 20;

/// A second handle of a file, which writes whole sectors without the cache.
#[derive(Debug)]
pub(crate) struct DirectWriter {
    file: File,
    /// Twice the size of the buffer, so that it contains a whole huge page.
    memory: MmapMut,
    start: usize,
}

impl DirectWriter {
    /// Opens `file` a second time.
    ///
    /// # Errors
    /// If its file system does not support such writes, or there is no `/proc`.
    pub(crate) fn new(file: &File) -> io::Result<Self> {
        let (file, memory) = platform::reopen_direct(file, 2 * BUFFER_BYTES)?;
        let start = memory.as_ptr().align_offset(BUFFER_BYTES);
        Ok(Self { file, memory, start })
    }

    /// Writes `bytes` at `offset`, not durably; `None` if they are not whole sectors, or too many.
    ///
    /// # Errors
    /// [`io::ErrorKind::InvalidInput`] if the disk's sectors are larger; then nothing is written. Else those of the
    /// system.
    pub(crate) fn write_at(&mut self, offset: u64, bytes: &[u8]) -> Option<io::Result<()>> {
        if !offset.is_multiple_of(SECTOR) || !bytes.len().is_multiple_of(SECTOR_BYTES) || bytes.len() > BUFFER_BYTES {
            return None;
        }
        let buffer = self.memory.get_mut(self.start..self.start + bytes.len())?;
        buffer.copy_from_slice(bytes);
        Some(self.file.write_all_at(buffer, offset))
    }
}
