//! Notices files that are deleted or replaced under a running server.
//!
//! A write to an open file succeeds whatever has become of its name, so only a look at the directory shows that. The server's
//! memory is still right, so what is lost can be written again. Files that another server has written are never touched.
//!
//! Only names, sizes and contents count as proof. A new modification time merely makes the check read more.

use std::collections::BTreeMap;
use std::io::ErrorKind;

use raft_core::LogIndex;

use super::Storage;
use crate::disk::{Disk, DiskFile, FileStamp};
use crate::error::{OpenError, WriteError, cannot_make_room};
use crate::hard_state::{self, HardStateFile};
use crate::log::segment;
use crate::log::writer::Landmark;
use crate::small_file::sync_names;
use crate::{ballast, formation, identity_file, snapshot};

const RECREATE: &str = "recreate";

/// The result of [`Storage::check_files`]. A file that is named may be one of several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileCheck {
    /// All files are there.
    Intact,
    /// The check could not be completed.
    Inconclusive,
    /// This directory or file may no longer be opened.
    Forbidden(String),
    /// The directory was deleted, and cannot be created again, for this reason. Until it can, the disk counts as full.
    NoDirectory(String),
    /// This small file was lost, and has been written again.
    Restored(String),
    /// This file was lost, so the server must take a snapshot and rewrite its log. Every check says so until then.
    Lost(String),
}

/// What was done to files that nothing may write to.
enum Change {
    None,
    /// Some have another time or inode, which a backup program can cause as well.
    Touched,
    Resized(String),
}

/// What the directory must hold besides the files that are open.
#[derive(Debug)]
pub(super) struct Expected {
    /// The log relies on a snapshot up to here, or the server has started from one.
    snapshot: LogIndex,
    /// By segment, its last batch at the previous check. If an old copy is written over a segment, later batches still arrive in it.
    landmarks: BTreeMap<u64, Landmark>,
    /// Of the identity, the snapshots and the complete segments at the previous check. Nothing may write to those.
    stamps: BTreeMap<String, FileStamp>,
    lost: Option<String>,
}

impl Expected {
    pub(super) fn after<D: Disk>(disk: &D, snapshot: LogIndex) -> Self {
        let stamps = stamps(disk, []);
        Self { snapshot, landmarks: BTreeMap::new(), stamps, lost: None }
    }

    pub(super) fn require_snapshot(&mut self, through: LogIndex) {
        self.snapshot = self.snapshot.max(through);
    }
}

impl<D: Disk> Storage<D> {
    /// Checks that the directory still has the files that were written. It reads only a few sectors, so it can run every second.
    ///
    /// # Errors
    /// [`WriteError`], but never for a lack of space. The process must stop.
    pub fn check_files(&mut self) -> Result<FileCheck, WriteError> {
        let mut check = FileCheck::Inconclusive;
        let checked = self.growing(|storage| {
            check = storage.check_and_restore()?;
            Ok(())
        });

        match checked {
            Err(WriteError::NoSpace { action: RECREATE, source, .. }) => Ok(FileCheck::NoDirectory(source.to_string())),
            Ok(()) | Err(WriteError::NoSpace { .. }) => Ok(self.expected.lost.clone().map_or(check, FileCheck::Lost)),
            Err(error) => Err(error),
        }
    }

    /// Returns a file that the next start would miss. It changes nothing, since the server is stopping.
    pub fn lost_file(&mut self) -> Option<String> {
        let names = match self.disk.list() {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            listed => listed.ok()?,
        };

        let lost = self.lost_data(&names).map(|name| self.disk.describe(&name));
        lost.or_else(|| self.expected.lost.clone())
    }

    fn check_and_restore(&mut self) -> Result<FileCheck, WriteError> {
        self.reclaim()?;

        let listed = self.disk.open(hard_state::FILE_NAME).and_then(|_| self.disk.list());
        let names = match listed {
            Ok(names) => names,
            Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                return Ok(FileCheck::Forbidden(self.disk.describe("")));
            }
            Err(_) => return Ok(FileCheck::Inconclusive),
        };

        // An old copy of the hard state may have come with old copies of complete segments.
        let has_hard_state = self.has_hard_state()?;
        let lost = if has_hard_state { self.lost_data(&names) } else { Some(hard_state::FILE_NAME.to_owned()) };
        if let Some(name) = lost {
            self.expected.lost.get_or_insert(self.disk.describe(&name));
        }

        let is_empty = |name: &str| self.disk.stamp(name).is_some_and(|stamp| stamp.size_bytes == 0);
        let missing = self.small_files().into_iter().find(|name| !names.contains(name) || is_empty(name));
        if missing.is_some() {
            self.renew_small_files()?;
        }
        if !has_hard_state {
            self.hard_state = HardStateFile::create(&mut self.disk, self.hard_state.durable())?;
            sync_names(&mut self.disk)?;
        }
        if missing.is_some() && self.ballast.is_there() {
            self.ballast.release(&mut self.disk)?;
            self.make_ballast()?;
        }

        self.log.spares.note_check();
        self.log.remove_waste(&mut self.disk)?;

        self.record_commit();
        self.notices.set_folders_set_aside(self.disk.folders_set_aside());

        Ok(missing.map_or(FileCheck::Intact, |name| FileCheck::Restored(self.disk.describe(&name))))
    }

    pub(super) fn reclaim(&mut self) -> Result<(), WriteError> {
        match self.disk.reclaim() {
            Ok(()) => Ok(()),
            Err(error) if error.kind() == ErrorKind::StorageFull => {
                Err(cannot_make_room(RECREATE, self.disk.describe(""))(error))
            }
            Err(error) => Err(self.replaced(&error.to_string())),
        }
    }

    fn has_hard_state(&mut self) -> Result<bool, WriteError> {
        let written = self.hard_state.durable();

        match hard_state::read(&mut self.disk) {
            Ok(Some(found)) if found.identity != written.identity => {
                Err(self.replaced("it has the files of another disk"))
            }
            Ok(Some(found)) if found.incarnation > written.incarnation => {
                Err(self.replaced("another process has started on it, perhaps through a second mount"))
            }
            Ok(found) => Ok(found == Some(written)),
            Err(error) => Ok(!matches!(error, OpenError::Damaged { .. })),
        }
    }

    /// Returns the name of a segment or a snapshot that a start would miss.
    fn lost_data(&mut self, names: &[String]) -> Option<String> {
        let needed: Vec<u64> = self.log.needed_segments().collect();
        if let Some(missing) =
            needed.iter().map(|number| segment::file_name(*number)).find(|name| !names.contains(name))
        {
            return Some(missing);
        }

        let landmarks = match self.change_of_files(&needed, names) {
            Change::Resized(name) => return Some(name),
            Change::Touched => self.take_landmarks(&needed, true),
            Change::None => self.take_landmarks(&needed, false),
        };
        if let Some(missing) = landmarks.into_iter().find(|landmark| lacks(&mut self.disk, *landmark)) {
            return Some(segment::file_name(missing.segment));
        }

        // A listing can miss both snapshots while another thread replaces one by the next.
        let lacks_snapshot = |names: &[String]| snapshot::covered_by(names).index < self.expected.snapshot;
        let is_lost = lacks_snapshot(names) && self.disk.list().is_ok_and(|names| lacks_snapshot(&names));
        is_lost.then(|| "snapshot-*".to_owned())
    }

    /// Returns the batches to look for: the last one at the previous check and the last one now, or else all that are known.
    fn take_landmarks(&mut self, segments: &[u64], wants_all: bool) -> Vec<Landmark> {
        let known = &mut self.expected.landmarks;
        let new = &mut self.log.landmarks;

        let mut wanted: Vec<Landmark> = if wants_all {
            known.values().chain(&*new).copied().collect()
        } else {
            known.values().next_back().into_iter().chain(new.back()).copied().collect()
        };
        wanted.retain(|landmark| segments.contains(&landmark.segment));

        known.extend(new.drain(..).map(|landmark| (landmark.segment, landmark)));
        known.retain(|segment, _| segments.contains(segment));
        wanted
    }

    /// Compares the complete files with what they were at the previous check.
    fn change_of_files(&mut self, segments: &[u64], names: &[String]) -> Change {
        let complete = segments.iter().rev().skip(1).map(|number| segment::file_name(*number));
        let snapshots = names.iter().filter(|name| snapshot::is_snapshot(name)).cloned();
        let current = stamps(&self.disk, complete.chain(snapshots));
        let previous = std::mem::replace(&mut self.expected.stamps, current);

        let mut change = Change::None;
        for (name, before) in previous {
            let Some(now) = self.expected.stamps.get(&name).filter(|now| **now != before) else { continue };

            // A server may write a snapshot or its identity again, as a new file. Only inode numbers show the difference.
            let may_be_new_file = now.inode != before.inode || now.inode == 0;
            let is_renewed = segment::number_in(&name).is_none() && may_be_new_file;
            if now.size_bytes != before.size_bytes && !is_renewed {
                return Change::Resized(name);
            }
            change = Change::Touched;
        }
        change
    }

    fn small_files(&self) -> Vec<String> {
        let mut names = vec![identity_file::FILE.name.to_owned(), identity_file::FILE.copy_name()];
        if self.formation.is_some() {
            names.extend([formation::FILE.name.to_owned(), formation::FILE.copy_name()]);
        }
        if self.ballast.is_there() {
            names.push(ballast::FILE_NAME.to_owned());
        }
        names
    }

    fn replaced(&self, what: &str) -> WriteError {
        WriteError::Replaced { path: self.disk.describe(""), what: what.to_owned() }
    }
}

/// Returns the stamps of these files and of the identity. A copy of the directory that is younger than the previous check has
/// both landmarks, and lacks only batches between them. Then the identity alone suggests that files were written over.
fn stamps<D: Disk>(disk: &D, names: impl IntoIterator<Item = String>) -> BTreeMap<String, FileStamp> {
    let names = names.into_iter().chain([identity_file::FILE.name.to_owned()]);
    names.filter_map(|name| disk.stamp(&name).map(|stamp| (name, stamp))).collect()
}

/// Whether the file with the name of a segment is known to lack a batch that was written to that segment.
fn lacks<D: Disk>(disk: &mut D, Landmark { segment, offset, bytes }: Landmark) -> bool {
    let Ok(Some(file)) = disk.open(&segment::file_name(segment)) else { return false };

    let mut found = bytes;
    match file.read_at(offset, &mut found) {
        Ok(()) => found != bytes,
        Err(error) => error.kind() == ErrorKind::UnexpectedEof,
    }
}
