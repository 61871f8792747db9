//! Whose data a directory holds. raftd must not start empty on the directory of another program: to the clients of a
//! swapped binary or image, all data would be gone.

use std::path::Path;

use raft_storage::{FsDisk, OpenError};

use crate::config::etcd::Stored;
use crate::exit::RunError;

/// A program whose users may start raftd in its place.
struct Foreign {
    name: &'static str,
    /// Its files and folders in a data directory.
    files: &'static [&'static str],
    /// How its data gets into raftd.
    advice: &'static str,
}

const FOREIGN: [Foreign; 3] = [
    Foreign {
        name: "etcd",
        files: &["member/snap", "member/wal"],
        advice: "copy the keys with `raftctl import etcd` (docs/operate/kubernetes.md), or give `raftd restore` a file of \
                 `etcdctl snapshot save`",
    },
    Foreign {
        name: "Redis",
        files: &["dump.rdb", "appendonlydir", "appendonly.aof"],
        advice: "copy the data with `raftctl import redis`",
    },
    Foreign {
        name: "Consul",
        files: &["raft/raft.db", "raft/wal"],
        advice: "pipe `consul kv export` into `raftctl import file -`",
    },
];

/// What a data directory says about its node. `None` also if it cannot be read, which a start then reports.
pub(crate) fn stored(directory: &Path) -> Option<Stored> {
    let disk = FsDisk::open_read_only(directory).ok()?;
    let id = raft_storage::owner(disk.clone()).ok()??;
    Some(Stored { id, is_formed: raft_storage::is_formed(disk).ok()? })
}

fn is_new(directory: &Path) -> Result<bool, OpenError> {
    Ok(raft_storage::owner(FsDisk::open_read_only(directory)?)?.is_none())
}

/// Refuses to form an empty cluster beside the files of another program, and to start on those of another state machine.
pub(crate) fn refuse_foreign_data(directory: &Path) -> Result<(), RunError> {
    for Foreign { name, files, advice } in FOREIGN {
        let found: Vec<&str> = files.iter().copied().filter(|file| directory.join(file).exists()).collect();
        if !found.is_empty() && is_new(directory).unwrap_or(false) {
            return Err(RunError::directory_refused(format!(
                "{} holds the data of {name}, which raftd does not read ({}); start {name} on it again, start raftd on an empty \
                 directory and other ports, and {advice}",
                directory.display(),
                found.join(", ")
            )));
        }
    }

    Ok(raftd_tools::other_machine::refuse(directory)?)
}
