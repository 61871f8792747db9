//! Writes data directories and backups of both machines, each with the state that it holds.

use std::fs;
use std::path::Path;

use bytes::Bytes;
use raft_node::{Durable, Handle, Node, NodeConfig, Typed};
use serde::{Deserialize, Serialize};

use super::ledger::{Call, Command, DATABASE, Ledger, LedgerFile, Machine, TIMEOUT};

/// The backup in the folder of [`Situation::Backup`].
pub(super) const BACKUP: &str = "monday.backup";
/// The [`Contents`] of that backup.
pub(super) const IN_BACKUP: &str = "in-backup.json";
/// The [`Contents`] of a data directory.
pub(super) const IN_DIRECTORY: &str = "in-directory.json";

/// What precedes the last entries of a data directory.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Situation {
    /// All earlier entries.
    Log,
    /// A snapshot that the node has taken automatically. That of a durable machine is a checkpoint, without data.
    Snapshot,
    /// The snapshot of a backup. That of a durable machine is an export.
    Backup,
}

impl Situation {
    pub(super) const ALL: [Self; 3] = [Self::Log, Self::Snapshot, Self::Backup];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Snapshot => "snapshot",
            Self::Backup => "backup",
        }
    }
}

/// What later versions must find.
#[derive(Serialize, Deserialize)]
pub(super) struct Contents {
    pub(super) ledger: Ledger,
    /// The nodes of two versions compare it during an upgrade.
    pub(super) state_hash: Option<u128>,
    pub(super) calls: Vec<Call>,
}

impl Contents {
    pub(super) async fn of<M: Machine>(handle: &Handle<M>, calls: &[Call]) -> Self {
        let ledger = M::read(handle).await;
        let state_hash = handle.read(TIMEOUT, M::state_hash).await.unwrap();
        Self { ledger, state_hash, calls: calls.to_vec() }
    }

    fn save(&self, path: &Path) {
        fs::write(path, serde_json::to_string(self).unwrap() + "\n").unwrap();
    }
}

/// A single node in `folder`. It has the smallest segments, to keep the data small.
pub(super) fn config(folder: &Path) -> NodeConfig {
    NodeConfig { segment_size_bytes: 4 << 10, ..NodeConfig::alone(folder.join("n1")) }
}

/// Writes `MACHINE/SITUATION` in `folder`, for each machine and situation.
pub(super) async fn record(folder: &Path) {
    for situation in Situation::ALL {
        record_situation::<Typed<Ledger>>(folder, situation).await;
        record_situation::<Durable<LedgerFile>>(folder, situation).await;
    }
}

async fn record_situation<M: Machine>(folder: &Path, situation: Situation) {
    let folder = folder.join(M::NAME).join(situation.name());
    fs::create_dir_all(&folder).unwrap();
    let mut calls = write_beginning::<M>(&folder, situation).await;

    // The second run takes no snapshot, so its commands and sessions are only in the log.
    let node = Node::start(config(&folder), M::open(&folder)).unwrap();
    let handle = node.handle();
    M::write(&handle, Command::Audit).await;
    let earlier_database = fs::read(folder.join(DATABASE)).ok();

    write_one_of_each(&handle).await;
    calls.extend(M::call_with_id(&handle).await);
    Contents::of(&handle, &calls).await.save(&folder.join(IN_DIRECTORY));
    node.shutdown().await.unwrap();

    // As after a power failure, the database lacks its last transactions: a later version must resume at its mark.
    if let Some(database) = earlier_database {
        fs::write(folder.join(DATABASE), database).unwrap();
    }
}

/// Runs a new node until it is in `situation`. Returns the calls that can be retried.
async fn write_beginning<M: Machine>(folder: &Path, situation: Situation) -> Vec<Call> {
    let mut config = config(folder);
    if situation == Situation::Snapshot {
        config.snapshot_threshold_bytes = 1 << 10;
    }
    let node = Node::start(config, M::open(folder)).unwrap();
    let handle = node.handle();

    let calls = Vec::from_iter(M::call_with_id(&handle).await);
    let written = write_one_of_each(&handle).await;

    match situation {
        Situation::Log => {}
        Situation::Snapshot => {
            while handle.status().await.unwrap().snapshot.is_none_or(|last| last.index.0 < written) {
                write_one_of_each(&handle).await;
            }
        }
        Situation::Backup => {
            handle.backup(folder.join(BACKUP), TIMEOUT).await.unwrap();
            Contents::of(&handle, &calls).await.save(&folder.join(IN_BACKUP));
        }
    }

    node.shutdown().await.unwrap();
    calls
}

/// Returns the index of the last command.
async fn write_one_of_each<M: Machine>(handle: &Handle<M>) -> u64 {
    M::write(handle, Command::Attach(Bytes::from_static(b"\x00\xff"))).await;
    M::write(handle, Command::Deposit("zoë".to_owned(), -5_000_000_000)).await;
    M::write(handle, Command::Note { text: "interest".to_owned(), rate: Some(0.25) }).await;
    M::write(handle, Command::Audit).await.index
}
