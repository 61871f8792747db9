//! The entry point: an open data directory, and the writes to it.

// Rustdoc lists methods in the order of their modules.
mod opening;

mod file_check;

use std::fmt;
use std::io::ErrorKind;

use raft_core::{DiskId, Entry, Incarnation, LogIndex, LogPosition, Payload, Snapshot, Write};

use self::file_check::Expected;
pub use self::file_check::FileCheck;
use self::opening::remove_left_over_files;
pub use self::opening::{LoadLimits, Recovered};
use crate::ballast::Ballast;
use crate::disk::Disk;
use crate::error::{SnapshotError, WriteError, cannot_write};
use crate::formation::{self, Formation};
use crate::hard_state::HardStateFile;
use crate::identity::Identity;
use crate::log::spares::Remover;
use crate::log::writer::{LogWriter, WriterContext};
use crate::marks::Mark;
use crate::notices::Notices;
use crate::options::RandomSource;
use crate::retention::Retention;
use crate::small_file::{TEMPORARY_SUFFIX, sync_names};
use crate::snapshot::Snapshots;
use crate::{committed_file, identity_file};

/// An open data directory.
pub struct Storage<D: Disk> {
    disk: D,
    identity: Identity,
    formation: Option<Formation>,
    hard_state: HardStateFile<D::File>,
    log: LogWriter<D::File>,
    random: RandomSource,
    ballast: Ballast,
    retention: Retention,
    expected: Expected,
    mark: Option<Mark>,
    notices: Notices,
    /// What the file `committed` says.
    recorded_commit: LogPosition,
    tags_level: Option<u32>,
    /// After a failed write the on-disk state is unknown, so every later call fails.
    has_failed: bool,
    /// What has used up the ballast, until that is reported.
    space_error: Option<String>,
}

impl<D: Disk> fmt::Debug for Storage<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Storage")
            .field("identity", &self.identity)
            .field("incarnation", &self.incarnation())
            .field("has_failed", &self.has_failed)
            .finish_non_exhaustive()
    }
}

impl<D: Disk> Storage<D> {
    /// Reuses the files of compacted segments once the directory has this feature level. Versions up to 0.1.5 cannot read such a
    /// log. Files that wait too long are removed by [`Storage::check_files`].
    pub const fn reuse_segments_from(&mut self, feature_level: u32) {
        self.tags_level = Some(feature_level);
    }

    /// Leaves the removal of compacted segments to `remover`, except on a full disk.
    pub fn remove_segments_with(&mut self, remover: Remover) {
        self.log.spares.remover = Some(remover);
    }

    /// Returns the identity of the directory.
    #[must_use]
    pub const fn identity(&self) -> Identity {
        self.identity
    }

    /// Returns how often a server has started on this directory.
    #[must_use]
    pub const fn incarnation(&self) -> Incarnation {
        self.hard_state.durable().incarnation
    }

    /// Returns the disk that the stored vote is for. Two processes may have the same node ID, so that alone names no candidate.
    #[must_use]
    pub const fn voted_disk(&self) -> Option<DiskId> {
        self.hard_state.durable().voted_disk
    }

    /// Returns the setting for how much compacted log stays on the disk.
    #[must_use]
    pub fn retention(&self) -> Retention {
        self.retention.clone()
    }

    /// Returns the cluster that this server belongs to, once it is known.
    #[must_use]
    pub const fn formation(&self) -> Option<&Formation> {
        self.formation.as_ref()
    }

    /// Returns the highest feature level of anything in this directory. Programs that do not support it must not open
    /// the directory.
    #[must_use]
    pub const fn feature_level(&self) -> u32 {
        self.hard_state.durable().feature_level
    }

    /// Whether the ballast exists. If not, the disk is full, and no new requests should be accepted until
    /// [`Storage::recreate_ballast`] succeeds.
    #[must_use]
    pub const fn has_space(&self) -> bool {
        self.ballast.is_there()
    }

    /// Takes the error after which [`Storage::has_space`] became `false`. Its cause may be a quota or a limit of the process, not the disk.
    pub const fn take_space_error(&mut self) -> Option<String> {
        self.space_error.take()
    }

    /// Creates the ballast again, if there is space for it. Returns whether it exists.
    ///
    /// # Errors
    /// [`WriteError`], but never for a lack of space. The process must stop.
    pub fn recreate_ballast(&mut self) -> Result<bool, WriteError> {
        if !self.ballast.is_there() {
            self.guarded(Self::make_ballast)?;
        }
        Ok(self.ballast.is_there())
    }

    fn make_ballast(&mut self) -> Result<(), WriteError> {
        self.ballast.make(&mut self.disk)?;
        if !self.ballast.is_there() && self.log.remove_retired(&mut self.disk)? {
            self.ballast.make(&mut self.disk)?;
        }
        Ok(())
    }

    /// Replaces the formation; durable on return.
    ///
    /// # Errors
    /// [`WriteError::NoSpace`]: the earlier one is unchanged. Any other: the process must stop.
    pub fn write_formation(&mut self, formation: Formation) -> Result<(), WriteError> {
        self.growing(|storage| {
            storage.hard_state.raise_feature_level(formation.configuration.feature_level())?;
            formation::write(&mut storage.disk, storage.identity, &formation)
        })?;
        self.formation = Some(formation);
        Ok(())
    }

    /// Persists `writes`; durable on return. In this order:
    /// 1. the feature level, if an entry or a snapshot raises it;
    /// 2. the last hard state, if it changed, with one `fdatasync`;
    /// 3. truncations and entries, as one batch with one `fdatasync`. Writes that exceed [`crate::MAX_BATCH_BYTES`] or
    ///    a segment take several batches; after a crash the first ones may be durable.
    ///
    /// # Errors
    /// [`WriteError::NoSpace`]: some of the log's changes are not written. The call must be retried with the same
    /// writes first, before any others. Any other: the process must stop, and the next start determines what is
    /// durable.
    ///
    /// # Panics
    /// If the entries do not follow the end of the log, which is a bug in the protocol.
    pub fn append(&mut self, writes: &[Write]) -> Result<(), WriteError> {
        self.append_with_vote(writes, None)
    }

    /// Like [`Storage::append`], for a caller that knows which disk the vote in the last hard state is for. Without it,
    /// the vote counts for no candidate after a restart.
    ///
    /// # Errors
    /// Like [`Storage::append`].
    pub fn append_with_vote(&mut self, writes: &[Write], voted_disk: Option<DiskId>) -> Result<(), WriteError> {
        for base in writes.iter().filter_map(|write| write.restart_after) {
            self.expected.require_snapshot(base.index);
        }

        self.growing(|storage| {
            // Before anything that older programs cannot read.
            storage.raise_feature_level_for(writes)?;
            if let Some(hard_state) = writes.iter().rev().find_map(|write| write.hard_state) {
                let had_floor = storage.hard_state.durable().hard_state.floor.is_some();
                storage.hard_state.write(hard_state, hard_state.voted_for.and(voted_disk))?;
                if had_floor && hard_state.floor.is_none() {
                    storage.remove_salvaged_files()?;
                }
            }
            let (log, context) = storage.log_and_context();
            log.append(context, writes)
        })
    }

    fn raise_feature_level_for(&mut self, writes: &[Write]) -> Result<(), WriteError> {
        let levels = writes.iter().flat_map(|write| &write.entries).map(|entry| match &entry.payload {
            Payload::Configuration(configuration) => configuration.feature_level(),
            Payload::Noop | Payload::Command(_) => 0,
        });
        let mut level = levels.max().unwrap_or(0);

        if writes.iter().any(|write| write.restart_after.is_some()) {
            // The log continues after the latest snapshot, or after the one that was the latest when the write was
            // issued.
            let latest = Snapshots::new(&mut self.disk, self.identity).newest();
            level = level.max(level_of_snapshot(latest.map_err(unreadable)?.as_ref()));
        }

        self.hard_state.raise_feature_level(level)
    }

    /// Replaces a corrupt log by a new one, written from memory, and removes the old files. `base` is the last entry of
    /// the latest snapshot on this disk, `entries` is all that follows.
    ///
    /// # Errors
    /// [`WriteError::NoSpace`]: nothing was changed. Any other: the process must stop.
    pub fn rewrite_log(&mut self, base: LogPosition, entries: &[Entry]) -> Result<(), WriteError> {
        self.growing(|storage| {
            let (log, context) = storage.log_and_context();
            log.rewrite(context, base, entries)
        })?;
        self.expected = Expected::after(&self.disk, base.index);

        if self.hard_state.durable().hard_state.floor.is_some() {
            // Other servers may miss entries of an earlier log.
            return Ok(());
        }
        self.guarded(Self::remove_salvaged_files)
    }

    /// Checks identity, formation and hard state on disk, and rewrites those that are not intact.
    ///
    /// # Errors
    /// [`WriteError`]. Unless it is [`WriteError::NoSpace`], the process must stop.
    pub fn check_small_files(&mut self) -> Result<(), WriteError> {
        self.growing(Self::renew_small_files)
    }

    /// The mark that the directory had when it was opened.
    pub const fn mark(&self) -> Option<Mark> {
        self.mark
    }

    /// Returns what it shares with its server.
    pub fn notices(&self) -> Notices {
        self.notices.clone()
    }

    /// Writes down the latest entry that the server has reported as committed.
    pub fn record_commit(&mut self) {
        let committed = self.notices.committed();
        let is_due = committed != self.recorded_commit;

        if is_due && committed_file::write(&mut self.disk, self.identity, committed).is_ok() {
            self.recorded_commit = committed;
        }
    }

    fn renew_small_files(&mut self) -> Result<(), WriteError> {
        identity_file::renew(&mut self.disk, self.identity)?;
        if let Some(formation) = &self.formation {
            formation::renew(&mut self.disk, self.identity, formation)?;
        }
        self.hard_state.renew()
    }

    /// Removes what a repair has set aside: the entries are in the log again, or not needed.
    fn remove_salvaged_files(&mut self) -> Result<(), WriteError> {
        let path = self.disk.describe("");
        let mut names = self.disk.list().map_err(cannot_write("list", path))?;
        // Another thread may be writing a snapshot under such a name.
        names.retain(|name| !name.ends_with(TEMPORARY_SUFFIX));
        remove_left_over_files(&mut self.disk, &names, self.log.first_segment(), false)?;
        sync_names(&mut self.disk)
    }

    /// Removes the segments without an entry after `through`. A snapshot on this disk must cover all entries up to
    /// there.
    ///
    /// # Errors
    /// [`WriteError`]. The process must stop.
    pub fn compact(&mut self, through: LogIndex) -> Result<(), WriteError> {
        let kept_bytes = if self.has_space() { self.retention.size_bytes() } else { 0 };
        self.expected.require_snapshot(through);
        self.guarded(|storage| {
            storage.log.compact(through);
            storage.log.retire_compacted(&mut storage.disk, kept_bytes)?;

            if storage.has_space() {
                storage.log.remove_waste(&mut storage.disk)
            } else {
                storage.log.remove_retired(&mut storage.disk).map(drop)
            }
        })
    }

    /// Records that the log continues after `base`, the last entry of the latest snapshot.
    fn restart_log(&mut self, base: LogPosition) -> Result<(), WriteError> {
        self.guarded(|storage| {
            let (log, context) = storage.log_and_context();
            log.restart(context, base)
        })
    }

    /// Appends an empty batch to prove the last one durable, unless it is proved already, and fills the segment ahead.
    /// Call it when there is time, and before the process ends. A lack of space is ignored.
    ///
    /// # Errors
    /// [`WriteError`]. The process must stop.
    pub fn mark_idle(&mut self) -> Result<(), WriteError> {
        let marked = self.growing(|storage| {
            let (log, context) = storage.log_and_context();
            log.mark_idle(context)
        });
        if matches!(marked, Err(WriteError::NoSpace { .. })) { Ok(()) } else { marked }
    }

    /// Like [`Storage::mark_idle`], for the end of the process. It also cuts compacted data off the last segment, whose new size
    /// shows a copying tool that it has changed. Freeing those blocks would stall the writes of a running server.
    ///
    /// # Errors
    /// As [`Storage::mark_idle`].
    pub fn mark_stopped(&mut self) -> Result<(), WriteError> {
        self.mark_idle()?;
        // On a full disk, another program could take the space that the next start needs.
        if !self.has_space() {
            return Ok(());
        }

        let cut = self.guarded(|storage| storage.log.cut_old_tail());
        if matches!(cut, Err(WriteError::NoSpace { .. })) { Ok(()) } else { cut }
    }

    fn log_and_context(&mut self) -> (&mut LogWriter<D::File>, WriterContext<'_, D>) {
        let Self { disk, random, hard_state, log, tags_level, ballast, .. } = self;
        (log, WriterContext { disk, random, hard_state, tags_level: *tags_level, has_ballast: ballast.is_there() })
    }

    /// Makes a change that may need more disk space. If there is none, frees some and tries again.
    fn growing(&mut self, mut change: impl FnMut(&mut Self) -> Result<(), WriteError>) -> Result<(), WriteError> {
        self.guarded(|storage| {
            loop {
                match change(storage) {
                    Err(error @ WriteError::NoSpace { .. }) => {
                        let had_space = storage.has_space();
                        if !storage.free_space()? {
                            return Err(error);
                        }
                        if had_space && !storage.has_space() {
                            storage.space_error = Some(error.to_string());
                        }
                    }
                    // The new file was deleted before it had its name, so nothing has changed.
                    Err(WriteError::Io { action: "rename", source, .. }) if source.kind() == ErrorKind::NotFound => {}
                    outcome => return outcome,
                }
            }
        })
    }

    /// Frees what is missed least: spares, else the compacted segments that are kept, else the ballast. Returns whether there was any.
    fn free_space(&mut self) -> Result<bool, WriteError> {
        if self.log.remove_retired(&mut self.disk)? {
            return Ok(true);
        }

        if self.log.has_compacted() {
            self.log.retire_compacted(&mut self.disk, 0)?;
            self.log.remove_retired(&mut self.disk)?;
            return Ok(true);
        }

        let has_ballast = self.ballast.is_there();
        if has_ballast {
            self.ballast.release(&mut self.disk)?;
        }
        Ok(has_ballast)
    }

    /// Makes a change, unless an earlier one has failed.
    fn guarded(&mut self, change: impl FnOnce(&mut Self) -> Result<(), WriteError>) -> Result<(), WriteError> {
        if self.has_failed {
            return Err(WriteError::Stopped);
        }
        // Set first, so that a panic in between counts as a failure too.
        self.has_failed = true;
        let changed = change(self);
        self.has_failed = !matches!(changed, Ok(()) | Err(WriteError::NoSpace { .. }));

        // A directory that is no longer in its place explains the failure better.
        if self.has_failed
            && let Err(replaced @ WriteError::Replaced { .. }) = self.reclaim()
        {
            return Err(replaced);
        }
        changed
    }
}

fn level_of_snapshot(snapshot: Option<&Snapshot>) -> u32 {
    snapshot.map_or(0, |snapshot| snapshot.configuration.feature_level())
}

/// The error for a latest snapshot that cannot be read.
fn unreadable(error: SnapshotError) -> WriteError {
    let path = String::from("the latest snapshot");
    WriteError::Io { path, action: "read", source: std::io::Error::other(error) }
}
