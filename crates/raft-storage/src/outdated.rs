//! A directory that has forgotten what its server had promised, because it was rolled back (rule 18).
//!
//! It gets the empty file `outdated` at once, so that a restart does not make it count again. Later it gives up its disk ID.

use crate::disk::Disk;
use crate::error::{Corruption, WriteError, cannot_write};
use crate::hard_state;
use crate::small_file::{remove_file, sync_names};

const FILE_NAME: &str = "outdated";
/// With this suffix, the hard state is removed with the other files that a repair sets aside.
pub(crate) const RENOUNCED_NAME: &str = "hard-state.outdated.damaged";

/// Marks the directory until it has a new disk ID.
///
/// # Errors
/// If the disk fails.
pub fn mark_outdated<D: Disk>(mut disk: D) -> Result<(), WriteError> {
    let path = disk.describe(FILE_NAME);
    disk.create(FILE_NAME).map_err(cannot_write("create", path))?;
    sync_names(&mut disk)
}

/// Makes the directory a new disk at its next start.
///
/// # Errors
/// If the disk fails.
pub fn renounce_identity<D: Disk>(mut disk: D) -> Result<(), WriteError> {
    let path = disk.describe(hard_state::FILE_NAME);
    disk.rename(hard_state::FILE_NAME, RENOUNCED_NAME).map_err(cannot_write("rename", path))?;
    sync_names(&mut disk)
}

pub(crate) fn is_marked(names: &[String]) -> bool {
    names.iter().any(|name| name == FILE_NAME)
}

/// Describes the mark. The files of such a directory look intact, so nothing else shows what it lacks.
pub(crate) fn corruption<D: Disk>(disk: &D) -> Corruption {
    let what = "the directory was rolled back or is an old copy, so it lacks votes or entries".to_owned();
    Corruption { path: disk.describe(FILE_NAME), offset: 0, what }
}

pub(crate) fn unmark<D: Disk>(disk: &mut D) -> Result<(), WriteError> {
    let path = disk.describe(FILE_NAME);
    remove_file(disk, FILE_NAME).map_err(cannot_write("remove", path))
}
