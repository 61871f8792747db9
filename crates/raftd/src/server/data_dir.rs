//! Whose data a directory holds, before a node is started on it.

use std::path::Path;

use raft_core::NodeId;
use raft_storage::{FsDisk, OpenError};

use crate::exit::RunError;

fn owner(directory: &Path) -> Result<Option<NodeId>, OpenError> {
    raft_storage::owner(FsDisk::open_read_only(directory)?)
}

/// The ID in a data directory. `None` also if it cannot be read, which a start then reports.
pub(crate) fn stored_id(directory: &Path) -> Option<NodeId> {
    owner(directory).ok().flatten()
}

/// Refuses to form an empty cluster beside etcd's files: to the clients of a swapped binary, all keys would be gone.
pub(crate) fn refuse_data_of_etcd(directory: &Path) -> Result<(), RunError> {
    let has_etcd = ["member/snap", "member/wal"].iter().any(|part| directory.join(part).is_dir());
    if !has_etcd || !matches!(owner(directory), Ok(None)) {
        return Ok(());
    }
    Err(RunError::directory_refused(format!(
        "{} holds the data of etcd, which raftd does not read; start etcd on it again, start raftd on an empty directory \
         and other ports, and copy the keys with `raftctl import etcd` (docs/operate/kubernetes.md), or give `raftd restore` a file of `etcdctl snapshot save`",
        directory.display()
    )))
}
