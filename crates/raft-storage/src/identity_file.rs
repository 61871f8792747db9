//! The file `identity`, which says whose directory this is.
//!
//! It is created last, so its presence means that the directory is initialised. Body: node ID (8 bytes), disk ID (16
//! bytes).

use crate::codec::Fields;
use crate::disk::Disk;
use crate::error::{OpenError, WriteError, corrupt};
use crate::identity::Identity;
use crate::small_file::SmallFile;

pub(crate) const FILE: SmallFile = SmallFile { name: "identity", magic: *b"raftd-id", version: 1 };

/// Returns the directory's identity; `None` if it has none yet.
pub(crate) fn read<D: Disk>(disk: &mut D) -> Result<Option<Identity>, OpenError> {
    let Some(body) = FILE.read(disk)? else { return Ok(None) };
    let mut fields = Fields::new(&body);
    match Identity::take(&mut fields) {
        Some(identity) if fields.is_empty() => Ok(Some(identity)),
        Some(_) | None => Err(corrupt(disk.describe(FILE.name), 16, "the identity is invalid")),
    }
}

/// Rewrites the file or its copy if either is no longer intact.
pub(crate) fn renew<D: Disk>(disk: &mut D, identity: Identity) -> Result<(), WriteError> {
    if FILE.is_intact(disk, &identity.encode()) { Ok(()) } else { write(disk, identity) }
}

pub(crate) fn write<D: Disk>(disk: &mut D, identity: Identity) -> Result<(), WriteError> {
    FILE.replace(disk, &identity.encode())
}
