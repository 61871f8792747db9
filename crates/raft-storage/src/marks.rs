//! Empty files that keep a server out of its cluster, so that a restart does not make it count again.

use crate::disk::Disk;
use crate::error::{Corruption, WriteError, cannot_write};
use crate::hard_state;
use crate::small_file::{remove_file, sync_names};

/// With this suffix, the hard state is removed with the other files that a repair has replaced.
pub(crate) const DISCARDED_NAME: &str = "hard-state.outdated.damaged";

/// Why a directory does not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// It has forgotten what its server had promised, because it was rolled back. Later it gives up its disk ID.
    Outdated,
    /// It has committed entries that the leader's log contradicts, and waits for its operator. Only release 0.1.6 writes it.
    Forked,
}

impl Mark {
    /// The graver one is first.
    const ALL: [Self; 2] = [Self::Forked, Self::Outdated];

    /// Marks the directory until it has a new disk ID.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn put_on<D: Disk>(self, mut disk: D) -> Result<(), WriteError> {
        let path = disk.describe(self.file_name());
        disk.create(self.file_name()).map_err(cannot_write("create", path))?;
        sync_names(&mut disk)
    }

    pub(crate) fn among(names: &[String]) -> Option<Self> {
        Self::ALL.into_iter().find(|mark| names.iter().any(|name| name == mark.file_name()))
    }

    pub(crate) fn is_file(name: &str) -> bool {
        Self::ALL.iter().any(|mark| name == mark.file_name())
    }

    const fn file_name(self) -> &'static str {
        match self {
            Self::Outdated => "outdated",
            Self::Forked => "forked",
        }
    }
}

/// Makes the directory a new disk at its next start.
///
/// # Errors
/// If the disk fails.
pub fn discard_identity<D: Disk>(mut disk: D) -> Result<(), WriteError> {
    let path = disk.describe(hard_state::FILE_NAME);
    disk.rename(hard_state::FILE_NAME, DISCARDED_NAME).map_err(cannot_write("rename", path))?;
    sync_names(&mut disk)
}

/// Whether [`discard_identity`] was called on the directory with these files.
pub(crate) fn is_discarded(names: &[String]) -> bool {
    names.iter().any(|name| name == DISCARDED_NAME)
}

/// Describes the mark of an outdated directory. Its files look intact, so nothing else shows what it lacks.
pub(crate) fn corruption<D: Disk>(disk: &D) -> Corruption {
    let what = "the directory was rolled back or is an old copy, so it lacks votes or entries".to_owned();
    Corruption { path: disk.describe(Mark::Outdated.file_name()), offset: 0, what }
}

pub(crate) fn remove_all<D: Disk>(disk: &mut D, names: &[String]) -> Result<(), WriteError> {
    for name in names.iter().filter(|name| Mark::is_file(name)) {
        remove_file(disk, name).map_err(cannot_write("remove", disk.describe(name)))?;
    }
    Ok(())
}
