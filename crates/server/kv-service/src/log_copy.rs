//! The applied entries of the log, for an archiver.

use kv_store::protocol::{BackupLabel, CopiedEntry, EntryContent, EntryMark, FoundLog, LogPage, LogReply, LogRequest};
use raft_core::{Entry, LogIndex, Payload, Snapshot};
use raft_node::StateMachine;
use raft_replica::replica::{EntryId, LogCopy};

use crate::context::Context;

/// What this node knows of archivers, for its metrics.
#[derive(Clone, Copy, Debug, Default)]
pub struct Archivers {
    /// How many of their requests it has served.
    pub requests: u64,
    /// The highest index that one has reported as stored.
    pub stored_index: u64,
}

impl Archivers {
    /// Serves a request whose linearizable read is ready.
    pub(crate) fn serve(&mut self, request: LogRequest, context: &mut Context<'_, '_>) -> LogReply {
        let applied = context.node.applied_index();
        self.requests += 1;
        // An archive that is ahead has another history, and must not silence the alert.
        if request.stored <= applied.0 {
            self.stored_index = self.stored_index.max(request.stored);
        }

        let found = match context.node.copy_log(request.after.map_or(applied, LogIndex)) {
            LogCopy::Entries(previous, entries) => {
                let last = entries.last().map_or(previous.position, |last| last.position);
                let machine = context.node.machine();
                let has_that_state = last.index == applied && !machine.store().is_applying();
                let state_hash = if has_that_state { machine.state_hash() } else { None };
                FoundLog::Page(LogPage {
                    previous: mark(previous),
                    entries: entries.into_iter().map(copied).collect(),
                    state_hash,
                })
            }
            LogCopy::Pending => FoundLog::Pending,
            LogCopy::Gone => FoundLog::Gone,
        };
        LogReply {
            cluster: context.node.cluster().map_or(0, |cluster| cluster.0),
            applied: applied.0,
            leader_time: context.node.leader_time(context.now).map(|time| time.0),
            found,
        }
    }
}

pub(crate) fn label(snapshot: &Snapshot) -> BackupLabel {
    let last = mark(EntryId { position: snapshot.last, stamp: snapshot.stamp });
    BackupLabel { last, feature_level: snapshot.configuration.feature_level() }
}

const fn mark(EntryId { position, stamp }: EntryId) -> EntryMark {
    EntryMark { index: position.index.0, term: position.term.0, stamp: stamp.0 }
}

fn copied(Entry { position, stamp, payload }: Entry) -> CopiedEntry {
    let content = match payload {
        Payload::Noop => EntryContent::Noop,
        Payload::Command(command) => EntryContent::Command(command),
        Payload::Configuration(configuration) => EntryContent::FeatureLevel(configuration.feature_level()),
    };
    CopiedEntry { term: position.term.0, stamp: stamp.0, content }
}
