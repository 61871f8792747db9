//! Files that are replaced atomically: `identity` and `formation`.
//!
//! ```text
//! offset  bytes  field
//!      0      8  magic, one per file
//!      8      4  format version
//!     12      4  n, the body's size in bytes
//!     16      n  body
//! 16 + n      4  CRC-32C of everything before
//! ```
//! A file is written under a temporary name, synced and renamed, and then the directory is synced. So after a crash
//! there is either the old file or the new one. A copy under another name is replaced in the same way afterwards, and
//! read if the file is corrupt. A change is acknowledged only once both are durable.

use std::io;

use crate::codec::Fields;
use crate::disk::{Disk, DiskFile};
use crate::error::{Corruption, OpenError, WriteError, cannot_make_room, cannot_open, cannot_write, corrupt};

const HEADER_BYTES: usize = 16;
const CRC_BYTES: usize = 4;

/// The largest such file. A larger one is corrupt and is not read into memory.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The suffix of files that are being written. At the start of a server they are leftovers.
pub(crate) const TEMPORARY_SUFFIX: &str = ".tmp";

/// The suffix of the copy.
const COPY_SUFFIX: &str = ".copy";

/// A kind of such file.
pub(crate) struct SmallFile {
    pub(crate) name: &'static str,
    pub(crate) magic: [u8; 8],
    pub(crate) version: u32,
}

impl SmallFile {
    /// Reads the file's body, or that of its copy if the file is corrupt or missing; `None` if both are missing.
    pub(crate) fn read<D: Disk>(&self, disk: &mut D) -> Result<Option<Vec<u8>>, OpenError> {
        match self.read_one(disk, self.name) {
            Ok(Some(body)) => Ok(Some(body)),
            missing @ (Ok(None) | Err(OpenError::Damaged { .. })) => {
                let copy = self.read_one(disk, &self.copy_name());
                copy.ok().flatten().map_or(missing.map_err(|error| self.without_copy(error)), |body| Ok(Some(body)))
            }
            Err(other) => Err(other),
        }
    }

    /// Adds what to do if neither can be read.
    fn without_copy(&self, error: OpenError) -> OpenError {
        let OpenError::Damaged { path, offset, what } = error else { return error };
        let advice = "keep the directory, and start the node with an empty one: the other members have its data";
        corrupt(path, offset, format!("{what}, and `{}` is unreadable too; {advice}", self.copy_name()))
    }

    /// Whether the file and its copy are both intact and have this body.
    pub(crate) fn is_intact<D: Disk>(&self, disk: &mut D, body: &[u8]) -> bool {
        let names = [self.name.to_owned(), self.copy_name()];
        names.iter().all(|name| matches!(self.read_one(disk, name), Ok(Some(found)) if found == body))
    }

    /// Returns the corruption of the file and of its copy. A missing one counts only if it `must_exist`: a crash may
    /// have come between the two.
    ///
    /// # Errors
    /// Any other error.
    pub(crate) fn check<D: Disk>(&self, disk: &mut D, must_exist: bool) -> Result<Vec<Corruption>, OpenError> {
        let mut found = Vec::new();
        for name in [self.name.to_owned(), self.copy_name()] {
            match self.read_one(disk, &name) {
                Ok(Some(_)) => {}
                Ok(None) if !must_exist => {}
                Ok(None) => {
                    found.push(Corruption {
                        path: disk.describe(&name),
                        offset: 0,
                        what: "the file is missing".to_owned(),
                    });
                }
                Err(error) => found.push(error.into_corruption()?),
            }
        }
        Ok(found)
    }

    pub(crate) fn copy_name(&self) -> String {
        format!("{}{COPY_SUFFIX}", self.name)
    }

    fn read_one<D: Disk>(&self, disk: &mut D, name: &str) -> Result<Option<Vec<u8>>, OpenError> {
        let path = disk.describe(name);
        let Some(file) = disk.open(name).map_err(cannot_open("open", path.clone()))? else { return Ok(None) };
        let size_bytes = file.len().map_err(cannot_open("read", path.clone()))?;
        if size_bytes > MAX_FILE_BYTES {
            return Err(corrupt(
                path,
                0,
                format!("the file has {size_bytes} bytes, more than the limit of {MAX_FILE_BYTES}"),
            ));
        }
        // The disk is to be checked, not the cache.
        file.forget_cached();
        let mut bytes = vec![0; usize::try_from(size_bytes).expect("at most 1 MiB")];
        file.read_at(0, &mut bytes).map_err(cannot_open("read", path.clone()))?;
        self.decode(path, &bytes).map(|body| Some(body.to_vec()))
    }

    fn decode<'a>(&self, path: String, bytes: &'a [u8]) -> Result<&'a [u8], OpenError> {
        let mut fields = Fields::new(bytes);
        let header = (fields.take_array::<8>(), fields.take_u32(), fields.take_u32());
        let (Some(magic), Some(version), Some(body_bytes)) = header else {
            return Err(corrupt(path, 0, "the file is truncated within its header"));
        };
        if magic != self.magic {
            return Err(corrupt(path, 0, format!("this is not the header of `{}`", self.name)));
        }
        let body = fields.take_bytes(usize::try_from(body_bytes).unwrap_or(usize::MAX));
        let (Some(body), Some(stated)) = (body, fields.take_u32()) else {
            return Err(corrupt(path, 12, "the file is truncated"));
        };
        if !fields.is_empty() {
            return Err(corrupt(path, 12, "bytes follow the checksum"));
        }
        let covered = bytes.get(..HEADER_BYTES + body.len()).unwrap_or_default();
        let computed = crc32c::crc32c(covered);
        if computed != stated {
            return Err(corrupt(path, 0, format!("the checksum is {stated:08x}, expected {computed:08x}")));
        }
        // Last, since a flipped bit in the version is corruption, not a newer format.
        if version != self.version {
            return Err(OpenError::UnknownVersion { path, found: version, supported: self.version });
        }
        Ok(body)
    }

    pub(crate) fn encode(&self, body: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(HEADER_BYTES + body.len() + CRC_BYTES);
        bytes.extend_from_slice(&self.magic);
        bytes.extend_from_slice(&self.version.to_le_bytes());
        bytes.extend_from_slice(&u32::try_from(body.len()).expect("a body is small").to_le_bytes());
        bytes.extend_from_slice(body);
        bytes.extend_from_slice(&crc32c::crc32c(&bytes).to_le_bytes());
        bytes
    }

    /// Replaces the file and its copy; durable on return.
    pub(crate) fn replace<D: Disk>(&self, disk: &mut D, body: &[u8]) -> Result<(), WriteError> {
        let bytes = self.encode(body);
        let temporary = format!("{}{TEMPORARY_SUFFIX}", self.name);
        for name in [self.name, &self.copy_name()] {
            let written = write_new(disk, &temporary, &bytes).and_then(|()| give_name(disk, &temporary, name));
            remove_if_no_room(disk, &temporary, written)?;
            sync_names(disk)?;
        }
        Ok(())
    }
}

fn write_new<D: Disk>(disk: &mut D, name: &str, bytes: &[u8]) -> Result<(), WriteError> {
    let path = disk.describe(name);
    let mut file = disk.create(name).map_err(cannot_make_room("create", path.clone()))?;
    file.write_at(0, bytes).map_err(cannot_make_room("write", path.clone()))?;
    file.sync_data().map_err(cannot_make_room("sync", path))
}

/// Renames a synced file. The name is durable once [`sync_names`] has returned.
pub(crate) fn give_name<D: Disk>(disk: &mut D, from: &str, to: &str) -> Result<(), WriteError> {
    disk.rename(from, to).map_err(cannot_make_room("rename", disk.describe(from)))
}

/// Makes names durable. If this fails, even for a lack of space, the process must stop: it is unknown which names are.
pub(crate) fn sync_names<D: Disk>(disk: &mut D) -> Result<(), WriteError> {
    disk.sync_directory().map_err(cannot_write("sync", disk.describe("")))
}

/// Removes a file. It may be gone already, deleted by an operator or a cleanup job.
pub(crate) fn remove_file<D: Disk>(disk: &mut D, name: &str) -> io::Result<()> {
    match disk.remove(name) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

/// Removes a temporary file that could not be completed for a lack of space.
pub(crate) fn remove_if_no_room<D: Disk, T>(
    disk: &mut D,
    temporary: &str,
    made: Result<T, WriteError>,
) -> Result<T, WriteError> {
    if matches!(made, Err(WriteError::NoSpace { .. })) {
        // If it remains, the next attempt replaces it.
        let _ = disk.remove(temporary);
    }
    made
}
