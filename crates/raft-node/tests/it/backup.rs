//! Backups, restores and the recovery from a lost majority, for machines in memory and on disk.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use raft_node::{BackupError, Durable, FeatureLevels, MemberRequest, Node, NodeConfig, StartError, Typed};
use tempfile::TempDir;

use crate::cluster::n;
use crate::durable_node::{append, kilobytes, open};
use crate::machine::{List, command};
use crate::node::{TIMEOUT, single_node_config};
use crate::redb_store::{Store, write_field};
use crate::trio::start_on_socket;
use crate::trio::{Numbers, Trio, eventually};

fn numbers() -> Typed<Numbers> {
    Typed::new(Numbers::default())
}

fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    paths.filter(|path| !path.ends_with("LOCK")).map(|path| (path.clone(), std::fs::read(path).unwrap())).collect()
}

#[tokio::test]
async fn a_restored_node_has_the_state_and_its_sessions_and_grows_into_a_cluster() {
    let mut trio = Trio::start(|_| numbers());
    let (leader, follower) = trio.roles().await;
    let id = trio.handle(leader).request_id(TIMEOUT).await.unwrap();
    trio.handle(leader).call_as(id, 1, TIMEOUT).await.unwrap();
    let file = trio.path(follower, "backup");
    trio.handle(follower).backup(&file, TIMEOUT).await.unwrap();
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    trio.handle(leader).call(2, TIMEOUT).await.unwrap();
    let old = trio.handle(leader).status().await.unwrap();

    // Node 3 of the old cluster keeps running, and dials the new nodes.
    trio.stop(n(1)).await;
    trio.stop(n(2)).await;
    let new_config = |trio: &Trio<_>, id| NodeConfig { data_dir: trio.path(id, "new"), ..trio.config(id) };
    raft_node::restore::<Typed<Numbers>>(&file, &new_config(&trio, n(1))).unwrap();
    trio.start_with(new_config(&trio, n(1)), numbers());
    let first = trio.handle(n(1));
    assert_eq!(first.call_as(id, 1, TIMEOUT).await, Ok(1));
    assert_eq!(first.call(3, TIMEOUT).await, Ok(2));

    let addresses = trio.config(n(1)).cluster;
    let joining =
        NodeConfig { cluster: BTreeMap::new(), join: vec![addresses[&n(1)].clone()], ..new_config(&trio, n(2)) };
    trio.start_with(joining, numbers());
    let add = MemberRequest::Add { id: n(2), address: addresses[&n(2)].clone(), becomes_voter: true };
    assert_eq!(first.change_membership(add, TIMEOUT).await.unwrap().voters, [n(1), n(2)]);
    assert_eq!(trio.handle(n(2)).read(TIMEOUT, |typed| typed.app().0.clone()).await.unwrap(), [1, 3]);
    let new = first.status().await.unwrap();
    assert!(new.cluster != old.cluster && new.term.0 > old.term.0 + 1_000);
}

#[tokio::test]
async fn a_wrong_backup_or_directory_is_refused_before_anything_is_created() {
    let (directory, folder) = (TempDir::new().unwrap(), TempDir::new().unwrap());
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    node.handle().propose(command(7), TIMEOUT).await.unwrap();
    let (file, config) = (folder.path().join("backup"), NodeConfig::alone(folder.path().join("new")));
    let error = node.handle().backup(folder.path().join("missing/backup"), TIMEOUT).await.unwrap_err();
    assert!(error.to_string().contains("missing/backup: No such file"), "{error}");
    node.handle().backup(&file, TIMEOUT).await.unwrap();

    let occupied = single_node_config(&directory);
    assert!(matches!(raft_node::restore::<List>(&file, &occupied), Err(BackupError::NotEmpty(_))));
    assert!(matches!(raft_node::recover(directory.path(), &config, List::default()), Err(BackupError::Directory(_))));
    assert!(matches!(raft_node::restore::<Typed<Numbers>>(&file, &config), Err(BackupError::Machine(_))));
    assert!(matches!(raft_node::restore::<Durable<Store>>(&file, &config), Err(BackupError::Machine(_))));
    let intact = std::fs::read(&file).unwrap();
    for at in 0..intact.len() {
        let mut flipped = intact.clone();
        flipped[at] ^= 1;
        for broken in [&flipped[..], &intact[..at]] {
            std::fs::write(&file, broken).unwrap();
            assert!(matches!(raft_node::restore::<List>(&file, &config), Err(BackupError::Snapshot(_))), "at {at}");
        }
    }
    assert!(!config.data_dir.exists());

    // This machine needs its chunks as it has cut them.
    std::fs::write(&file, intact).unwrap();
    raft_node::restore::<List>(&file, &config).unwrap();
    let restored = Node::start(config, List::default()).unwrap();
    assert_eq!(restored.handle().read(TIMEOUT, |list| list.numbers.clone()).await.unwrap(), [7]);
}

#[tokio::test]
async fn only_a_version_that_supports_its_level_recovers_a_directory() {
    let (directory, folder) = (TempDir::new().unwrap(), TempDir::new().unwrap());
    let later = || List::supporting(FeatureLevels::up_to(1));
    let node = Node::start(single_node_config(&directory), later()).unwrap();
    eventually(async || node.handle().read(TIMEOUT, |list| list.level).await == Ok(1)).await;
    node.shutdown().await.unwrap();

    let config = NodeConfig::alone(folder.path().join("new"));
    let error = raft_node::recover(directory.path(), &config, List::default()).unwrap_err();
    assert!(error.to_string().contains("the directory has level 1"), "{error}");
    assert!(!config.data_dir.exists());

    raft_node::recover(directory.path(), &config, later()).unwrap();
}

#[tokio::test]
async fn a_survivor_becomes_a_new_cluster_with_or_without_a_snapshot() {
    for count in [3, 100] {
        let mut trio = Trio::start(|_| numbers());
        for number in 0..count {
            trio.handle(n(2)).call(number, TIMEOUT).await.unwrap();
        }
        // The old members in this entry must not return.
        let remove = async || {
            let leader = trio.handle(trio.roles().await.0);
            leader.change_membership(MemberRequest::Remove { id: n(3) }, TIMEOUT).await.is_ok()
        };
        eventually(async || count == 100 || remove().await).await;
        trio.handle(n(2)).read(TIMEOUT, |_| ()).await.unwrap();
        trio.stop_all().await;

        let (old, config) = (trio.path(n(2), "raft"), NodeConfig::alone(trio.path(n(2), "new")));
        let before = contents(&old);
        let recovery = raft_node::recover(&old, &config, numbers()).unwrap();
        assert!(contents(&old) == before);
        // Of two voters, each has every acknowledged write.
        assert_eq!(recovery.may_lack_writes, count == 100);
        let node = Node::start(config, numbers()).unwrap();
        assert_eq!(node.handle().call(count, TIMEOUT).await, Ok(count as usize + 1));
        assert_eq!(
            node.handle().read(TIMEOUT, |typed| typed.app().0.clone()).await.unwrap(),
            Vec::from_iter(0..=count)
        );
    }
}

#[tokio::test]
async fn a_durable_machine_is_restored_and_recovered() {
    let mut trio = Trio::start(open);
    let at_backup = append(&trio.handle(n(1)), 30).await;
    let file = trio.path(n(1), "backup");
    trio.handle(n(1)).backup(&file, TIMEOUT).await.unwrap();
    let at_end = append(&trio.handle(n(1)), 5).await;
    trio.stop_all().await;
    let (path, config) = (|name| trio.path(n(1), name), |name| NodeConfig::alone(trio.path(n(1), name)));

    raft_node::restore::<Durable<Store>>(&file, &config("restored")).unwrap();
    assert!(matches!(Node::start(config("restored"), open(path("machine"))), Err(StartError::ForeignMachine { .. })));
    let restored = Node::start(config("restored"), open(path("restored machine"))).unwrap();
    assert_eq!(append(&restored.handle(), 1).await, at_backup + 1);
    restored.shutdown().await.unwrap();

    let foreign = raft_node::recover(path("raft"), &config("recovered"), open(path("restored machine")));
    assert!(matches!(foreign, Err(BackupError::Machine(_))));
    raft_node::recover(path("raft"), &config("recovered"), open(path("machine"))).unwrap();
    let recovered = Node::start(config("recovered"), open(path("recovered machine"))).unwrap();
    assert_eq!(kilobytes(&recovered.handle()).await, at_end);
}

#[tokio::test]
async fn terms_rise_from_restore_to_restore_whichever_backup_is_used() {
    let folder = TempDir::new().unwrap();
    let backup = |number: usize| folder.path().join(format!("backup-{number}"));
    let mut terms = Vec::new();

    for (number, from) in [None, Some(0), Some(0), Some(2), Some(2), Some(0)].into_iter().enumerate() {
        let config = NodeConfig::alone(folder.path().join(number.to_string()));
        if let Some(from) = from {
            raft_node::restore::<Typed<Numbers>>(backup(from), &config).unwrap();
        }

        let node = Node::start(config, numbers()).unwrap();
        node.handle().backup(backup(number), TIMEOUT).await.unwrap();
        terms.push(node.handle().status().await.unwrap().term.0);
        node.shutdown().await.unwrap();
    }

    // JSON's numbers are exact up to there.
    terms.push(1 << 53);
    assert!(terms.is_sorted_by(|earlier, later| earlier < later), "{terms:?}");
}

#[tokio::test]
async fn an_app_moves_to_a_durable_machine() {
    let mut trio = Trio::start(|_| numbers());
    trio.handle(n(1)).call(3_000, TIMEOUT).await.unwrap();
    let file = trio.path(n(1), "backup");
    trio.handle(n(1)).backup(&file, TIMEOUT).await.unwrap();
    trio.stop_all().await;

    let config = |id| NodeConfig { data_dir: trio.path(n(id), "new"), ..trio.config(n(id)) };
    let export = |numbers: Numbers, to: &mut dyn std::io::Write| {
        write_field(to, b"key")?;
        Ok(write_field(to, &vec![7; numbers.0[0] as usize])?)
    };
    raft_node::backup::restore_as_durable(&file, &config(1), export).unwrap();

    let start = |config: NodeConfig| {
        let machine = open(trio.path(config.id, "machine"));
        start_on_socket(trio.socket(config.id), config, machine).unwrap()
    };
    let first = start(config(1));
    assert_eq!(append(&first.handle(), 1).await, 4);

    let second = start(NodeConfig { cluster: BTreeMap::new(), join: vec![first.address().to_string()], ..config(2) });
    let add = MemberRequest::Add { id: n(2), address: second.address().to_string(), becomes_voter: true };
    first.handle().change_membership(add, TIMEOUT).await.unwrap();
    assert_eq!(kilobytes(&second.handle()).await, 4);
}

#[tokio::test]
async fn the_log_of_an_app_is_kept_from_a_durable_machine_and_can_be_backed_up_again_and_again() {
    let folder = TempDir::new().unwrap();
    let config = NodeConfig::alone(folder.path().join("data"));
    let node = Node::start(config.clone(), numbers()).unwrap();
    node.handle().call(1, TIMEOUT).await.unwrap();
    node.shutdown().await.unwrap();

    let error = Node::start(config.clone(), open(folder.path().join("machine"))).unwrap_err();
    assert!(error.to_string().contains("restore_as_durable"), "{error}");

    // Two snapshots are kept for 30 s each, which the third backup must not wait for.
    let node = Node::start(config, numbers()).unwrap();
    for count in 2..6 {
        assert_eq!(node.handle().call(1, TIMEOUT).await, Ok(count));
        node.handle().backup(folder.path().join("backup"), std::time::Duration::from_secs(20)).await.unwrap();
    }
}
