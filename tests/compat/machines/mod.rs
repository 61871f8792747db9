//! The data directories and backups that earlier releases of `raft-node` wrote for a user's own machine keep working.

mod ledger;
mod recorder;

use std::fs;
use std::path::{Path, PathBuf};

use raft_node::{Durable, Node, Typed};
use raftd_tests::releases;
use tempfile::TempDir;

use ledger::{Command, Ledger, LedgerFile, Machine};
use recorder::{BACKUP, Contents, IN_BACKUP, IN_DIRECTORY, Situation, config};

#[tokio::test]
async fn the_typed_machine_of_every_release_keeps_its_state_and_sessions() {
    for recording in recordings() {
        check_recording::<Typed<Ledger>>(&recording).await;
    }
}

#[tokio::test]
async fn the_durable_machine_of_every_release_resumes_at_its_mark() {
    for recording in recordings() {
        check_recording::<Durable<LedgerFile>>(&recording).await;
    }
}

#[tokio::test]
async fn the_next_release_can_be_recorded() {
    let recording = TempDir::new().unwrap();
    recorder::record(recording.path()).await;

    check_recording::<Typed<Ledger>>(recording.path()).await;
    check_recording::<Durable<LedgerFile>>(recording.path()).await;
}

/// The folders `machines`, which releases have since 0.1.4.
fn recordings() -> Vec<PathBuf> {
    let recordings = releases::recordings("machines");
    assert!(!recordings.is_empty(), "no release has recorded machines");
    recordings
}

async fn check_recording<M: Machine>(recording: &Path) {
    for situation in Situation::ALL {
        let recorded = recording.join(M::NAME).join(situation.name());

        check_opening::<M>(&recorded, situation).await;
        check_recovery::<M>(&recorded).await;
        if situation == Situation::Backup {
            check_restore::<M>(&recorded).await;
        }
    }
}

async fn check_opening<M: Machine>(recorded: &Path, situation: Situation) {
    println!("opening {}", recorded.display());
    let copy = copy_of(recorded);

    let mut files = config(copy.path()).data_dir.read_dir().unwrap();
    let has_snapshot = files.any(|file| file.unwrap().file_name().to_string_lossy().starts_with("snapshot-"));
    assert_eq!(has_snapshot, situation != Situation::Log);

    check_continues::<M>(copy.path(), &recorded.join(IN_DIRECTORY)).await;
}

async fn check_recovery<M: Machine>(recorded: &Path) {
    println!("recovering from {}", recorded.display());
    let old = copy_of(recorded);
    let new = TempDir::new().unwrap();

    raft_node::recover(config(old.path()).data_dir, &config(new.path()), M::open(old.path())).unwrap();
    check_continues::<M>(new.path(), &recorded.join(IN_DIRECTORY)).await;
}

async fn check_restore<M: Machine>(recorded: &Path) {
    println!("restoring the backup in {}", recorded.display());
    let new = TempDir::new().unwrap();

    raft_node::restore::<M>(recorded.join(BACKUP), &config(new.path())).unwrap();
    check_continues::<M>(new.path(), &recorded.join(IN_BACKUP)).await;
}

/// Checks that the node in `folder` has all that the file `contents` lists, and takes further commands.
async fn check_continues<M: Machine>(folder: &Path, contents: &Path) {
    let mut expected: Contents = serde_json::from_slice(&fs::read(contents).unwrap()).unwrap();

    // The second start finds what both versions have written.
    for _ in 0..2 {
        let node = Node::start(config(folder), M::open(folder)).unwrap();
        let handle = node.handle();

        let found = Contents::of(&handle, &[]).await;
        assert_eq!(found.ledger, expected.ledger);
        assert_eq!(found.state_hash, expected.state_hash);

        // Cluster time stops with the cluster, so the recorded sessions never expire.
        for call in &expected.calls {
            assert_eq!(M::retry(&handle, call).await, call.reply);
        }

        let mut lines = found.ledger.lines;
        lines.push(M::write(&handle, Command::Note { text: "upgraded".to_owned(), rate: None }).await);
        expected = Contents::of(&handle, &expected.calls).await;
        assert_eq!(expected.ledger.lines, lines, "only the new command is applied");
        assert!(lines.is_sorted_by_key(|line| line.index), "{lines:?}");
        assert!(lines.is_sorted_by_key(|line| line.stamp), "{lines:?}");

        node.shutdown().await.unwrap();
    }
}

fn copy_of(recorded: &Path) -> TempDir {
    let copy = TempDir::new().unwrap();
    releases::copy(recorded, copy.path());
    copy
}
