//! `raftd restore`: creates a new cluster from a backup, or from a snapshot of etcd.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use etcd_api::snapshot;
use kv_store::{KvStore, Limits, RestoringStore};
use raft_core::LogIndex;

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
    let mut store = read(&flags.from)?;
    let index = LogIndex(store.applied_index());
    let cluster = node.create(&mut store, index)?;
    to_stdout(|output| write!(output, "restored cluster={cluster} {}\n{}", summary(&store), node.next_steps()))
}

fn read(path: &Path) -> Result<KvStore, RunError> {
    let shown = path.display();
    let unreadable = |error| RunError::failed_at(format!("cannot read {shown}"), error);
    let refused = |error: kv_store::SnapshotError| {
        RunError::damaged(format!("{shown} is not a valid backup: {error}; nothing was created. Use another backup"))
    };
    let mut file = File::open(path).map_err(unreadable)?;
    let mut start = Vec::new();
    file.by_ref().take(START_BYTES).read_to_end(&mut start).map_err(unreadable)?;
    if snapshot::is_snapshot(&start) {
        return read_of_etcd(path, &file);
    }
    let mut file = start.as_slice().chain(file);
    let mut restoring = RestoringStore::new(Limits::default());
    let (mut buffer, mut read_bytes) = (vec![0; READ_BYTES], 0);
    let mut progress = Progress::begin();
    loop {
        let count = file.read(&mut buffer).map_err(unreadable)?;
        if count == 0 {
            return restoring.finish().map_err(refused);
        }
        restoring.push(buffer.get(..count).unwrap_or_default()).map_err(refused)?;
        read_bytes += count as u64;
        progress.report(format_args!("reading {shown}: {} MiB", read_bytes >> 20));
    }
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
