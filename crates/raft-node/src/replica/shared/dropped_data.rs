//! Data of another version that a typed machine has dropped, and that the snapshot or the log on this disk still has (ADR 0073).
//!
//! If that is a mistake, it *halts the upgrade*, so that the other version can still read the data: the server takes no snapshot of
//! its own accord, and keeps the feature level from rising.

use raft_core::{Instant, LogIndex, LogPosition};

#[derive(Debug)]
pub(in crate::replica) struct DroppedData {
    /// The field that was dropped last.
    pub(in crate::replica) path: String,
    /// The cluster's level at that time.
    pub(in crate::replica) level: u32,
    /// The applied index at that time.
    pub(in crate::replica) applied: LogIndex,
    /// The latest snapshot at that time.
    pub(in crate::replica) snapshot: Option<LogPosition>,
    pub(in crate::replica) halts_upgrade: bool,
    /// When the warning is repeated, if it does.
    pub(in crate::replica) remind_at: Instant,
}

impl DroppedData {
    /// Whether there is no way back to keep open: the level has changed, or a later snapshot has replaced the data.
    pub(in crate::replica) fn is_given_up(&self, level: u32, snapshot: Option<LogPosition>) -> bool {
        let is_replaced = snapshot != self.snapshot && snapshot.is_some_and(|last| last.index >= self.applied);
        level != self.level || is_replaced
    }
}
