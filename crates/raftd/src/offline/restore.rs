//! `raftd restore`: creates a new cluster from a backup, or from a snapshot of etcd.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use bytes::Bytes;
use etcd_api::snapshot;
use kv_service::KvMachine;
use kv_store::KvStore;
use raft_core::LogIndex;
use raft_node::{RestoreError, StateMachine};

use super::flags::RestoreFlags;
use super::new_cluster::{FirstNode, summary};
use super::output::{Progress, to_stdout};
use crate::exit::RunError;

const READ_BYTES: usize = 1 << 20;
/// Enough to recognize the format.
const START_BYTES: u64 = 32;

/// Runs `raftd restore`. The whole backup is verified before anything is created.
pub(super) fn run(flags: &RestoreFlags) -> Result<(), RunError> {
    let node = FirstNode::new(&flags.data_dir, flags.id, &flags.cluster)?;
    let mut machine = read(&flags.from)?;
    let index = LogIndex(machine.store().applied_index());
    let cluster = node.create(&mut machine, index)?;
    to_stdout(|output| write!(output, "restored cluster={cluster} {}\n{}", summary(&machine), node.next_steps()))
}

fn read(path: &Path) -> Result<KvMachine, RunError> {
    let shown = path.display();
    let unreadable = |error| RunError::failed_at(format!("cannot read {shown}"), error);
    let refused = |error: RestoreError| {
        RunError::damaged(format!("{shown} is not a valid backup: {error}; nothing was created. Use another backup"))
    };
    let mut file = File::open(path).map_err(unreadable)?;
    let mut start = Vec::new();
    file.by_ref().take(START_BYTES).read_to_end(&mut start).map_err(unreadable)?;
    if snapshot::is_snapshot(&start) {
        return read_of_etcd(path, &file).map(KvMachine::of);
    }
    let mut file = start.as_slice().chain(file);
    let (mut buffer, mut read_bytes, mut failure) = (vec![0; READ_BYTES], 0, None);
    let mut progress = Progress::begin();
    let restored = KvMachine::restore(&mut std::iter::from_fn(|| {
        let count = file.read(&mut buffer).map_err(|error| failure = Some(error)).ok().filter(|count| *count > 0)?;
        read_bytes += count as u64;
        progress.report(format_args!("reading {shown}: {} MiB", read_bytes >> 20));
        buffer.get(..count).map(Bytes::copy_from_slice)
    }));
    failure.map_or_else(|| restored.map_err(refused), |error| Err(unreadable(error)))
}

fn read_of_etcd(path: &Path, file: &File) -> Result<KvStore, RunError> {
    let shown = path.display();
    if !file.metadata().is_ok_and(|metadata| metadata.is_file()) {
        return Err(RunError::Usage(format!(
            "{shown} is a snapshot of etcd, which cannot be read from a pipe; pass a file"
        )));
    }
    etcd_gateway::snapshot::restore(file).map_err(|error| match error {
        snapshot::SnapshotError::Io(error) => RunError::failed_at(format!("cannot read {shown}"), error),
        snapshot::SnapshotError::Invalid(reason) => RunError::damaged(format!(
            "{shown} cannot be restored as a snapshot of etcd: {reason}; nothing was created. Use another snapshot"
        )),
    })
}
