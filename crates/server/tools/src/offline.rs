//! The tools for stopped nodes: `raftd log`, `replay`, `verify`, `restore` and `recover`. None changes an existing data
//! directory.

pub(crate) mod backup_file;
pub mod flags;
mod log;
mod new_cluster;
pub(crate) mod output;
mod ownership;
mod recover;
mod replay;
mod restore;
mod verify;

use std::path::Path;

use kv_service::KvMachine;
use kv_store::FEATURE_LEVEL;
use raft_core::{Entry, LogIndex, Payload};
use raft_node::StateMachine;
use raft_replica::disk::snapshot_worker::SnapshotWorker;
use raft_storage::internal::{LogStream, stream_log};
use raft_storage::{Contents, FsDisk};

use self::flags::{AllRecoverFlags, AllRestoreFlags, Tool};
pub(crate) use self::log::SubjectField;
use self::new_cluster::FirstNode;
pub use self::new_cluster::NodeSettings;
pub(crate) use self::new_cluster::summary;
use self::output::note;
pub use self::output::to_stdout;
use crate::error::ToolError;
use crate::other_machine;

/// Runs an offline tool. `load` reads a configuration file, whose format only the server knows.
pub fn run<E: From<ToolError>>(tool: &Tool, load: impl FnOnce(&Path) -> Result<NodeSettings, E>) -> Result<(), E> {
    match tool {
        Tool::Log(flags) => log::run(flags)?,
        Tool::Replay(flags) => replay::run(flags)?,
        Tool::Verify(flags) => verify::run(flags)?,
        Tool::Restore(AllRestoreFlags::Explicit(flags)) => {
            restore::run(&flags.from, &FirstNode::new(&flags.data_dir, flags.id, &flags.cluster)?)?;
        }
        Tool::Restore(AllRestoreFlags::Configured { from, config }) => {
            restore::run(from, &FirstNode::configured(config, load(config)?)?)?;
        }
        Tool::Recover(request @ AllRecoverFlags { flags, config, .. }) => {
            let node = match (config, &flags.into, flags.id, &flags.cluster) {
                (Some(config), ..) if flags.yes => Some(FirstNode::configured(config, load(config)?)?),
                (None, Some(into), Some(id), Some(cluster)) if flags.yes => Some(FirstNode::new(into, id, cluster)?),
                _ => None,
            };
            recover::run(request, node)?;
        }
    }
    Ok(())
}

/// Applies an entry as the running node did.
fn apply_entry(machine: &mut KvMachine, Entry { position, stamp, payload }: &Entry) {
    match payload {
        Payload::Command(command) => {
            // A command that the store rejects was rejected then, too, and changed nothing.
            let _ = machine.apply(position.index, *stamp, command);
        }
        Payload::Configuration(configuration) => machine.raise_feature_level(configuration.feature_level()),
        Payload::Noop => {}
    }
}

/// Opens the directory of a stopped node, unless its commands are those of a later release.
fn open_stopped(path: &Path) -> Result<FsDisk, ToolError> {
    let level = raft_storage::feature_level(FsDisk::open_read_only(path)?)?;
    // The levels of another program say nothing about raftd's.
    if level > FEATURE_LEVEL && !other_machine::is_in(path) {
        return Err(later_level(path, level));
    }
    Ok(FsDisk::open_read_only(path)?)
}

fn later_level(path: &Path, level: u32) -> ToolError {
    ToolError::directory_refused(format!(
        "{} has feature level {level}, this program supports up to {FEATURE_LEVEL}; use the release that wrote it, or a later one",
        path.display()
    ))
}

/// The data directory of a stopped node.
struct StoppedNode {
    contents: Contents,
    log: LogStream<FsDisk>,
    /// Restores the state of its snapshot.
    snapshots: SnapshotWorker<FsDisk>,
}

impl StoppedNode {
    /// Reads the directory. A torn write is reported on standard error.
    fn read(path: &Path) -> Result<Self, ToolError> {
        let disk = open_stopped(path)?;
        let (contents, log) = stream_log(disk.clone())?;
        if let Some(torn) = &contents.torn {
            note(format_args!(
                "omitting a torn write of {} bytes at offset {} of {}: a crash interrupted it, and it was never acknowledged",
                torn.size_bytes, torn.offset, torn.path
            ));
        }
        let snapshots = SnapshotWorker::new(disk, contents.identity);
        Ok(Self { contents, log, snapshots })
    }

    /// Returns the last index of the log, snapshot included; 0 if it is empty.
    fn last_index(&self) -> LogIndex {
        self.log.last().index
    }
}
