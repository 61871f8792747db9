//! Recognises the data directory of a program that runs its own state machine on `raft-node`. Its files have the format of
//! raftd's, and only the commands and the state in them differ.

use std::path::Path;

use kv_service::KvMachine;
use kv_store::protocol::LogEntry;
use raft_core::{Entry, LogIndex, Payload};
use raft_node::StateMachine;
use raft_storage::internal::stream_log;
use raft_storage::{FsDisk, Snapshots};

use crate::error::ToolError;
use crate::marker;

/// So many commands are looked at. Some of another program may happen to look like raftd's, but hardly most.
const SAMPLE_COMMANDS: usize = 64;

/// `false` also if the directory cannot be read, which its next user reports.
pub(crate) fn is_in(directory: &Path) -> bool {
    // The first releases of raftd left no marker.
    let disk = FsDisk::open_read_only(directory).ok().filter(|_| !marker::is_in(directory));
    let verdict = disk.and_then(|disk| by_log(&disk).or_else(|| by_snapshot(&disk)).or_else(|| by_remains(&disk)));
    verdict.unwrap_or(false)
}

/// Keeps raftd from treating the data of another program as its own.
///
/// # Errors
/// If the directory is of such a program.
pub fn refuse(directory: &Path) -> Result<(), ToolError> {
    if !is_in(directory) {
        return Ok(());
    }

    Err(ToolError::directory_refused(format!(
        "{} holds the state machine of another program on `raft-node`, and was not changed; only `raftd verify` and `raftd log` \
         read it. That program can recover it with `raft_node::recover`",
        directory.display()
    )))
}

fn by_log(disk: &FsDisk) -> Option<bool> {
    let (_, mut log) = stream_log(disk.clone()).ok()?;
    by_commands(log.entries(LogIndex(1)..=LogIndex(u64::MAX)).map_while(Result::ok))
}

fn by_snapshot(disk: &FsDisk) -> Option<bool> {
    let (found, _) = raft_storage::internal::survey_from(disk.clone(), LogIndex(u64::MAX)).ok()?;
    let mut reader = Snapshots::new(disk.clone(), found.identity).open_data(*found.snapshots.last()?).ok()?;

    reader.with_chunks(|chunks| KvMachine::check(chunks).is_err()).ok()
}

fn by_remains(disk: &FsDisk) -> Option<bool> {
    let found = raft_storage::survey(disk.clone()).ok()?;
    by_commands(found.stretches.into_iter().flat_map(|fragment| fragment.entries))
}

fn by_commands(entries: impl Iterator<Item = Entry>) -> Option<bool> {
    let commands = entries.filter_map(|entry| match entry.payload {
        Payload::Command(command) => Some(command),
        Payload::Noop | Payload::Configuration(_) => None,
    });
    let (ours, others): (Vec<_>, Vec<_>) = commands
        .take(SAMPLE_COMMANDS)
        .partition(|command| LogEntry::decode(command).is_ok() || redis_state::Entry::decode(command).is_some());

    (ours.len() != others.len()).then_some(others.len() > ours.len())
}
