//! Snapshots (§5): they bound the log, and bring a follower up to date whose next entry the leader has discarded.
//!
//! `WholeSnapshots` of `raft-core` carries them between the servers.

use raft_core::Input;

use crate::{Result, Server};

/// So little that a short experiment sees a snapshot. With a larger store, the log grows to the size of the last snapshot (§5.1.2).
const MIN_LOG_BYTES: usize = 256 << 10;
/// So much of the log stays in memory after a snapshot, for a follower that is only slightly behind.
pub(crate) const LOG_TAIL_BYTES: usize = 64 << 10;

impl Server {
    pub(crate) fn take_snapshot_if_due(&mut self) -> Result<()> {
        let is_due = self.disk.log_bytes > MIN_LOG_BYTES.max(self.disk.snapshot.len());
        if is_due
            && self.applied > self.disk.state.base.index
            && let Some(snapshot) = self.raft.describe_snapshot(self.applied)
        {
            self.disk.compact(snapshot.clone(), self.store.snapshot())?;
            self.snapshots.offer(&snapshot, &self.disk.snapshot);
            self.step(Input::SnapshotTaken(snapshot))?;
        }
        Ok(())
    }

    /// Replaces the state machine by the snapshot on the disk, if there is one.
    pub(crate) fn restore_snapshot(&mut self) -> Result<()> {
        if let Some(snapshot) = &self.disk.state.snapshot {
            self.store
                .restore(&self.disk.snapshot)
                .map_err(|error| self.disk.failed("restore the snapshot in", error))?;
            self.applied = snapshot.last.index;
            self.snapshots.offer(snapshot, &self.disk.snapshot);
            self.log(format!("restored the snapshot at {}", snapshot.last));
        }
        Ok(())
    }
}
