//! Turns what a driver has stored back into the state with which a server starts (§3.8, §5.1).

use crate::config::Restored;
use crate::entry::Snapshot;
use crate::write::Write;

impl Restored {
    /// Applies a write as a disk does. A driver that stores each [`Write`] replays them in their order at its start.
    ///
    /// Entries that the snapshot already includes are skipped. [`crate::Raft::new`] checks the result.
    pub fn replay(&mut self, write: Write) {
        if let Some(hard_state) = write.hard_state {
            self.hard_state = hard_state;
        }

        if let Some(base) = write.restart_after {
            self.entries.clear();
            // A later snapshot may have been added before this write was replayed.
            if base.index > self.base.index {
                self.base = base;
            }
        }

        if let Some(from) = write.truncate_from {
            let kept = self.entries.partition_point(|entry| entry.position.index < from);
            self.entries.truncate(kept);
        }

        let base = self.base.index;
        self.entries.extend(write.entries.into_iter().filter(|entry| entry.position.index > base));
    }

    /// Adds a durable snapshot, the server's own or a leader's, and discards the entries that it includes. One that is
    /// older than the present snapshot changes nothing.
    ///
    /// Call it after the writes that came before the snapshot. A driver that does not know their order replays all writes
    /// first.
    pub fn add_snapshot(&mut self, snapshot: Snapshot) {
        let last = snapshot.last;
        let is_outdated = self.snapshot.as_ref().is_some_and(|present| last.index <= present.last.index);
        if is_outdated || last.index < self.base.index {
            return;
        }

        // A log without the last included entry conflicts with the snapshot, or ends before it (Figure 5.3).
        let is_continued = self.base == last || self.entries.iter().any(|entry| entry.position == last);
        self.entries.retain(|entry| is_continued && entry.position.index > last.index);

        self.base = last;
        self.snapshot = Some(snapshot);
    }
}
