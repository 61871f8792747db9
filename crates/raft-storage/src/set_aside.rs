//! Keeps the files of a directory that gives up its disk ID, or some of its data. They may be the only copy of acknowledged writes.
//!
//! They go into a folder that is a data directory itself, so every tool reads it. Only an operator removes it.

use std::io;

use raft_core::LogPosition;

use crate::disk::Disk;
use crate::error::{OpenError, cannot_use, cannot_write};
use crate::log::fragment::Fragment;
use crate::log::salvage::SalvagedLog;
use crate::log::segment;
use crate::marks::{DISCARDED_NAME, Mark};
use crate::notices::Notices;
use crate::small_file::TEMPORARY_SUFFIX;
use crate::snapshot::{self, DAMAGED_SUFFIX};
use crate::{formation, hard_state, identity_file};

pub(crate) const FOLDER_PREFIX: &str = "set-aside-";

/// Each may be as large as the directory was.
const MAX_FOLDERS: usize = 3;

/// Keeps the files with these `names`, unless they hold no entry.
///
/// The folder is named after their last entry. So a repair that begins again after a crash finds it, and adds no other.
pub(crate) fn keep<D: Disk>(disk: &mut D, names: &[String], log: &SalvagedLog) -> Result<(), OpenError> {
    let stems = Vec::from_iter(names.iter().map(|name| stem(name).to_owned()));
    let last_in_log = log.fragments.iter().filter_map(Fragment::last).max().unwrap_or_default();
    link(disk, names, last_in_log.max(snapshot::covered_by(&stems)))
}

/// Gives the directory's present files second names, in a folder that is named after the entry at `last`. The directory stays as it is.
///
/// # Errors
/// If the folder cannot be made, or there are too many.
pub fn set_aside<D: Disk>(mut disk: D, last: LogPosition, notices: &Notices) -> Result<(), OpenError> {
    let names = disk.list().map_err(cannot_use("list", disk.describe("")))?;
    link(&mut disk, &names, last)?;

    notices.set_folders_set_aside(disk.folders_set_aside());
    Ok(())
}

fn link<D: Disk>(disk: &mut D, names: &[String], last: LogPosition) -> Result<(), OpenError> {
    let folder = format!("{FOLDER_PREFIX}{}-{}", last.index.0, last.term.0);
    let earlier = disk.folders_set_aside();
    if last == LogPosition::ORIGIN || earlier.contains(&folder) {
        return Ok(());
    }

    let (action, path) = ("set the former files aside in", disk.describe(&folder));
    if earlier.len() >= MAX_FOLDERS {
        let cure = format!("the directory has {MAX_FOLDERS} such folders already; move one away, or delete it");
        return Err(cannot_use(action, path)(io::Error::other(cure)));
    }

    let files = Vec::from_iter(names.iter().filter_map(|name| Some((name.as_str(), name_in_folder(name, names)?))));
    disk.set_aside(&folder, &files).map_err(cannot_write(action, path))?;
    Ok(())
}

/// `None` for a file that no tool reads.
fn name_in_folder<'a>(name: &'a str, names: &[String]) -> Option<&'a str> {
    if name == DISCARDED_NAME {
        return (!names.iter().any(|name| name == hard_state::FILE_NAME)).then_some(hard_state::FILE_NAME);
    }

    let small_files = [hard_state::FILE_NAME, identity_file::FILE.name, formation::FILE.name];
    let is_small = small_files.iter().any(|small| name.starts_with(small)) || Mark::is_file(name);
    let is_data = segment::number_in(name).is_some() || snapshot::is_snapshot(stem(name));

    (is_data || (is_small && !name.ends_with(TEMPORARY_SUFFIX))).then_some(name)
}

fn stem(name: &str) -> &str {
    name.strip_suffix(DAMAGED_SUFFIX).unwrap_or(name)
}
