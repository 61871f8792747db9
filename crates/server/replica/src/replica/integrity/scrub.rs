//! Scrubbing: a running server slowly reads everything on its disk, again and again, and replaces what is corrupt. So
//! corruption cannot accumulate in the months between two starts.
//!
//! A corrupt snapshot is replaced by a new one. A corrupt log is replaced by an intact snapshot and the entries after it, which
//! must all be in memory. So nothing more is evicted, and a snapshot is taken of what was. Files that were deleted are
//! written again in the same way.

use std::time::Duration;

use raft_core::{Instant, LogIndex, LogPosition};
use raft_storage::internal::FileCheck;
use raft_storage::{Corruption, ScrubOutcome};

use crate::disk::jobs::DiskJob;
use crate::observe::event::NodeEvent;
use crate::replica::shared::Shared;

/// The maximum read rate.
const BYTES_PER_SECOND: u64 = 4 << 20;

/// The progress of scrubbing.
#[derive(Debug)]
pub(in crate::replica) struct Scrubbing {
    /// When the next piece is read; `None` while one is being read.
    next_at: Option<Instant>,
    /// The latest snapshot is corrupt, and a new one is being taken.
    needs_snapshot: bool,
    /// The log is corrupt, and not rewritten yet.
    is_log_corrupt: bool,
    /// The result of the last check of the directory, so that each is logged once.
    last_check: FileCheck,
}

impl Scrubbing {
    pub(in crate::replica) fn new(now: Instant, interval: Duration) -> Self {
        Self {
            next_at: Some(now.after(interval)),
            needs_snapshot: false,
            is_log_corrupt: false,
            last_check: FileCheck::Intact,
        }
    }

    pub(in crate::replica) const fn wakeup(&self) -> Option<Instant> {
        self.next_at
    }

    /// Whether to read the next piece now. Its result goes to [`Scrubbing::handle_outcome`].
    pub(in crate::replica) fn is_due(&mut self, now: Instant) -> bool {
        self.next_at.take_if(|at| now >= *at).is_some()
    }

    /// Continues at once, as another server could not use what this one has read from its disk.
    pub(in crate::replica) fn continue_now(&mut self, now: Instant) {
        self.next_at = self.next_at.map(|_| now);
    }

    /// Handles the result of a piece. Returns whether a new snapshot is needed to replace the latest.
    pub(in crate::replica) fn handle_outcome(&mut self, shared: &mut Shared, outcome: ScrubOutcome) -> bool {
        let mut pause = shared.config.scrub_interval;
        let mut is_snapshot_corrupt = false;
        match outcome {
            ScrubOutcome::Sound { bytes } => {
                pause = Duration::from_nanos(bytes.saturating_mul(1_000_000_000 / BYTES_PER_SECOND));
            }
            ScrubOutcome::Round => shared.disk_jobs.push(DiskJob::CheckSmallFiles),
            ScrubOutcome::Log(damage) => self.handle_corrupt_log(shared, damage),
            ScrubOutcome::Snapshot(damage) => {
                shared.events.push(NodeEvent::DamageFound { damage });
                (self.needs_snapshot, is_snapshot_corrupt) = (true, true);
                pause = Duration::ZERO;
            }
        }
        self.next_at = Some(shared.now.after(pause));
        is_snapshot_corrupt
    }

    /// Handles a check of the directory. Returns whether a new snapshot is needed to replace the latest.
    pub(in crate::replica) fn handle_file_check(&mut self, shared: &mut Shared, check: FileCheck) -> bool {
        let event = match &check {
            FileCheck::Inconclusive => return false,
            FileCheck::Intact => NodeEvent::FilesIntact,
            FileCheck::Forbidden(path) => NodeEvent::FilesForbidden { path: path.clone() },
            FileCheck::NoDirectory(reason) => NodeEvent::DirectoryLost { reason: reason.clone() },
            FileCheck::Restored(path) | FileCheck::Lost(path) => NodeEvent::FileLost { path: path.clone() },
        };
        let is_lost = matches!(check, FileCheck::Lost(_));
        if self.last_check != check {
            self.last_check = check;
            shared.events.push(event);
        }

        if is_lost && !self.is_log_corrupt {
            self.is_log_corrupt = true;
            self.needs_snapshot = shared.raft().is_some_and(|raft| raft.snapshot().is_some());
        }
        is_lost && self.needs_snapshot
    }

    /// Handles a new and valid snapshot.
    pub(in crate::replica) const fn handle_snapshot(&mut self) {
        self.needs_snapshot = false;
    }

    pub(in crate::replica) fn handle_corrupt_log(&mut self, shared: &mut Shared, damage: Corruption) {
        if !std::mem::replace(&mut self.is_log_corrupt, true) {
            shared.events.push(NodeEvent::DamageFound { damage });
        }
    }

    pub(in crate::replica) const fn is_log_corrupt(&self) -> bool {
        self.is_log_corrupt
    }

    /// Rewrites a corrupt log if that is possible now. Returns the index of the snapshot that it waits for, if it does.
    pub(in crate::replica) fn replace_corrupt_log(&mut self, shared: &mut Shared) -> Option<LogIndex> {
        // While the snapshot is corrupt, the old log is the only copy on disk of what it held.
        let raft = shared.raft().filter(|_| self.is_log_corrupt && !self.needs_snapshot)?;
        let (log, base) = (raft.log(), raft.snapshot().map_or(LogPosition::ORIGIN, |snapshot| snapshot.last));
        if log.last_evicted() > base.index {
            return Some(log.last_evicted());
        }
        // The snapshot may be a leader's that came later than its entries. Then the state machine still needs those.
        let applied = shared.restoring.as_ref().map_or(shared.applied, |restoring| restoring.last.index);
        if applied < base.index && !shared.is_quarantined {
            return None;
        }
        let (entries, now) = (log.range(base.index.next(), log.last_index()).cloned().collect(), shared.now);
        shared.disk_jobs.push(DiskJob::RewriteLog { base, entries });
        shared.step_with(|raft, effects| raft.discard_snapshotted(now, effects));
        self.is_log_corrupt = false;
        None
    }
}
