//! The file `ballast`: reserved disk space without contents.
//!
//! If the log finds no space for what it needs next, it removes the ballast and uses its space. So on a full disk a
//! server can still start, finish pending writes, and persist terms, votes and the first entry of a term. Until the
//! ballast fits again, the disk counts as full and no new requests are accepted.
//!
//! The file is never read, so it has no format, checksum or temporary name.
//!
//! Other write errors stop the server. A lack of space must not: it is common, it tends to hit all servers at once, and a
//! server that had stopped could not start again, because recovery has to write.

use crate::disk::{Disk, DiskFile};
use crate::error::{WriteError, cannot_write, is_lack_of_space};
use crate::log::writer::MIN_SEGMENT_BYTES;
use crate::small_file::{remove_file, sync_names};

pub(crate) const FILE_NAME: &str = "ballast";

/// The largest ballast in bytes: enough for tens of thousands of small batches.
const MAX_BALLAST_BYTES: u64 = 64 << 20;

/// The reserved space.
#[derive(Debug)]
pub(crate) struct Ballast {
    size_bytes: u64,
    is_there: bool,
}

impl Ballast {
    /// A ballast that does not exist yet. It is as large as a segment, so that its space always suffices for the next
    /// one.
    pub(crate) fn new(segment_bytes: u64) -> Self {
        Self { size_bytes: segment_bytes.clamp(MIN_SEGMENT_BYTES, MAX_BALLAST_BYTES), is_there: false }
    }

    pub(crate) const fn is_there(&self) -> bool {
        self.is_there
    }

    /// Reserves the space, if there is enough.
    pub(crate) fn make<D: Disk>(&mut self, disk: &mut D) -> Result<(), WriteError> {
        let path = disk.describe(FILE_NAME);
        let reserved = disk.create(FILE_NAME).and_then(|mut file| {
            file.reserve(self.size_bytes)?;
            file.sync_data()
        });
        match reserved {
            Ok(()) => self.is_there = true,
            Err(error) if is_lack_of_space(&error) => remove(disk)?,
            Err(error) => return Err(cannot_write("reserve", path)(error)),
        }
        Ok(())
    }

    /// Frees the space for the log.
    pub(crate) fn release<D: Disk>(&mut self, disk: &mut D) -> Result<(), WriteError> {
        self.is_there = false;
        remove(disk)?;
        // Some file systems reuse freed space only once the removal is durable.
        sync_names(disk)
    }
}

/// Removes the file, if it exists.
pub(crate) fn remove<D: Disk>(disk: &mut D) -> Result<(), WriteError> {
    remove_file(disk, FILE_NAME).map_err(cannot_write("remove", disk.describe(FILE_NAME)))
}
