//! An archiver beside each server. It begins at the start of the log, is slow enough to need the disk, and often starts over.

use raft_core::LogIndex;
use raft_replica::replica::{EntryId, LogCopy};

use super::World;
use crate::checkers::Violation;
use crate::coverage::Count;
use crate::node::Process;

impl World {
    pub(crate) fn copy_log(&mut self, process: &mut Process) {
        if self.scenario.settings.kept_log_bytes == 0 || !self.random.chance(5) {
            return;
        }
        let after = process.archived;
        let applied = process.server.replica().applied_index();
        let anywhere = LogIndex(self.random.between(1, applied.0));
        let (previous, entries) = match process.server.access().copy_log(after) {
            LogCopy::Entries(previous, entries) => (previous, entries),
            LogCopy::Pending => return,
            LogCopy::Gone => {
                process.archived = anywhere;
                return;
            }
        };
        let last = entries.last().map_or(after, |last| last.position.index);
        process.archived = if self.random.chance(300) { anywhere } else { last };
        let is_compacted = process.server.replica().raft().is_some_and(|raft| after < raft.log().base().index);
        self.coverage.add(Count::KeptLogCopied, is_compacted.into());

        let mut committed = self.checkers.ledger.entries().iter().skip_while(|entry| entry.position.index < after);
        let continues =
            committed.next().map(|entry| EntryId { position: entry.position, stamp: entry.stamp }) == Some(previous);
        if !continues || last > applied || !committed.take(entries.len()).eq(&entries) {
            let what = format!("{} has copied other entries after index {after}, up to {last}", process.identity.id);
            self.require(Err(Violation::new("A copy of the log has the committed entries", what)));
        }
    }
}
