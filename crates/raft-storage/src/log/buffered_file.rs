//! Reads a file sequentially, in large pieces.

use crate::disk::DiskFile;
use crate::error::{OpenError, cannot_open};
use crate::{SECTOR, SECTOR_BYTES};

/// The smallest read in bytes.
const WINDOW_BYTES: u64 = 1 << 20;

/// What an unreadable sector is filled with: neither a batch, nor filler, nor zeros.
pub(super) const UNREADABLE: u8 = 0xbd;

/// A file that is read in large pieces.
#[derive(Debug)]
pub(crate) struct BufferedFile<F> {
    file: F,
    pub(crate) path: String,
    pub(crate) file_bytes: u64,
    /// The offset of `bytes` in the file.
    start: u64,
    bytes: Vec<u8>,
    /// Whether sectors that cannot be read are filled with [`UNREADABLE`], instead of being an error.
    is_lenient: bool,
}

impl<F: DiskFile> BufferedFile<F> {
    pub(crate) fn new(file: F, path: String) -> Result<Self, OpenError> {
        let file_bytes = file.len().map_err(cannot_open("read", path.clone()))?;
        Ok(Self { file, path, file_bytes, start: 0, bytes: Vec::new(), is_lenient: false })
    }

    /// The same for a file that is known to be corrupt.
    pub(super) fn lenient(file: F, path: String) -> Result<Self, OpenError> {
        Self::new(file, path).map(|window| Self { is_lenient: true, ..window })
    }

    /// Drops what was read, as the file may have changed.
    pub(crate) fn refresh(&mut self) -> Result<(), OpenError> {
        self.bytes.clear();
        self.file_bytes = self.file.len().map_err(cannot_open("read", self.path.clone()))?;
        Ok(())
    }

    /// Returns the sector at `at`; `None` if the file ends before it does.
    pub(crate) fn sector(&mut self, at: u64) -> Result<Option<&[u8; SECTOR_BYTES]>, OpenError> {
        Ok(self.slice(at, SECTOR)?.and_then(<[u8]>::first_chunk))
    }

    /// Returns the bytes from `at` on; `None` if the file ends before they do.
    pub(crate) fn slice(&mut self, at: u64, size_bytes: u64) -> Result<Option<&[u8]>, OpenError> {
        let end = at.saturating_add(size_bytes);
        if end > self.file_bytes {
            return Ok(None);
        }
        if at < self.start || end > self.start + self.bytes.len() as u64 {
            let to = end.max(at + WINDOW_BYTES).min(self.file_bytes);
            let window_bytes = usize::try_from(to - at).expect("a window fits memory");
            if self.bytes.len() < window_bytes {
                // `resize` would copy the old contents, and an unoptimised build would write each zero alone.
                self.bytes = vec![0; window_bytes];
            }
            self.bytes.truncate(window_bytes);
            match self.file.read_at(at, &mut self.bytes) {
                Err(_) if self.is_lenient => self.read_each_sector(at),
                read => read.map_err(cannot_open("read", self.path.clone()))?,
            }
            self.start = at;
        }
        let from = usize::try_from(at - self.start).expect("within the window");
        let to = usize::try_from(end - self.start).expect("within the window");
        Ok(self.bytes.get(from..to))
    }

    fn read_each_sector(&mut self, start: u64) {
        for (at, sector) in (start..).step_by(SECTOR_BYTES).zip(self.bytes.chunks_mut(SECTOR_BYTES)) {
            if self.file.read_at(at, sector).is_err() {
                sector.fill(UNREADABLE);
            }
        }
    }
}
