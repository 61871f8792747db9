//! What a service meets sooner or later: a panic, a subscriber, a large reply, a backup of a faulty state.

use std::time::Duration;

use bytes::Bytes;
use raft_node::testing::Cluster;
use raft_node::{
    App, BackupError, ClusterTime, Committed, LogIndex, Node, NodeConfig, NodeEvent, RestoreError, Small, SmallMachine,
    Typed,
};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use crate::cluster::n;
use crate::node::{TIMEOUT, single_node_config};
use crate::trio::{Numbers, Trio};

#[derive(Default, Serialize, Deserialize)]
struct Users<const IS_FIXED: bool> {
    /// A mistake: without a default, an empty list cannot be decoded.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    names: Vec<String>,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Add(String),
    Remove(usize),
}

impl<const IS_FIXED: bool> App for Users<IS_FIXED> {
    type Command = Command;
    type Reply = ();

    fn apply(&mut self, command: Command, _: Committed) {
        match command {
            Command::Add(name) => self.names.push(name),
            Command::Remove(place) if IS_FIXED && place >= self.names.len() => {}
            Command::Remove(place) => drop(self.names.remove(place)),
        }
    }
}

#[tokio::test]
async fn a_command_that_panics_is_named_and_a_corrected_program_continues() {
    let directory = TempDir::new().unwrap();
    let mut node = Node::start(single_node_config(&directory), Typed::<Users<false>>::default()).unwrap();
    node.handle().call(Command::Add("a".to_owned()), TIMEOUT).await.unwrap();
    let index = node.handle().status().await.unwrap().applied_index.next();
    assert!(node.handle().call(Command::Remove(9), TIMEOUT).await.unwrap_err().maybe_applied());

    let error = node.ended().await.unwrap_err().to_string();
    assert!(error.contains(&format!("the command `Remove` at index {index} has caused a panic")), "{error}");
    assert_eq!(node.shutdown().await.unwrap_err().to_string(), error);

    let mut fixed = Node::start(single_node_config(&directory), Typed::<Users<true>>::default()).unwrap();
    assert_eq!(fixed.handle().read(TIMEOUT, |typed| typed.app().names.len()).await, Ok(1));
    fixed.handle().stop().await;
    fixed.ended().await.unwrap();
    fixed.shutdown().await.unwrap();
}

#[tokio::test]
async fn a_backup_fails_for_as_long_as_it_could_not_be_restored() {
    let directory = TempDir::new().unwrap();
    let path = |name| directory.path().join(name);
    let node = Node::start(NodeConfig::alone(path("old")), Typed::<Users<true>>::default()).unwrap();

    let error = node.handle().backup(path("backup"), TIMEOUT).await.unwrap_err();
    assert!(matches!(error, BackupError::Machine(_)) && error.to_string().contains("field `names`"), "{error}");
    assert!(!path("backup").exists());

    node.handle().call(Command::Add("a".to_owned()), TIMEOUT).await.unwrap();
    node.handle().backup(path("backup"), TIMEOUT).await.unwrap();
    raft_node::restore::<Typed<Users<true>>>(path("backup"), &NodeConfig::alone(path("new"))).unwrap();
}

#[tokio::test]
async fn a_subscriber_at_a_follower_sees_the_changes_until_the_node_ends() {
    let mut trio = Trio::start(|_| Typed::new(Numbers::default()));
    let (leader, follower) = trio.roles().await;
    let mut applied = trio.handle(follower).applied();

    trio.handle(leader).call(7, TIMEOUT).await.unwrap();
    trio.handle(leader).read(TIMEOUT, |_| ()).await.unwrap();
    let index = trio.handle(leader).status().await.unwrap().applied_index;
    tokio::time::timeout(TIMEOUT, applied.wait_for(|applied| *applied >= index)).await.unwrap().unwrap();
    let local = trio.handle(follower).with_service(|_, replica| replica.machine().app().0.clone()).await;
    assert_eq!(local, Some(vec![7]));

    trio.stop(follower).await;
    assert!(applied.has_changed().is_err());
}

/// Repeats a command a million times in its reply, and cannot decode its state.
struct Parrot;

impl SmallMachine for Parrot {
    fn apply(&mut self, _: LogIndex, _: ClusterTime, command: &Bytes) -> Bytes {
        command.repeat(1_000_000).into()
    }

    fn revision(&self) -> u64 {
        0
    }

    fn encode(&self) -> Bytes {
        "state".into()
    }

    fn decode(_: &[u8]) -> Result<Self, RestoreError> {
        Err(RestoreError::unreadable("no"))
    }
}

#[test]
fn a_follower_returns_a_reply_that_is_larger_than_a_frame() {
    let mut cluster = Cluster::new(1, 3, |_| Small(Parrot));
    let follower = n(cluster.wait_for_leader().unwrap().as_u64() % 3 + 1);
    cluster.run_for(Duration::from_millis(100));

    let reply = cluster.propose(follower, "eleven byte".into()).unwrap();
    assert!(reply == "eleven byte".repeat(1_000_000));
}

#[tokio::test]
async fn the_snapshot_of_a_small_machine_is_read_back_too() {
    let directory = TempDir::new().unwrap();
    let config = NodeConfig { snapshot_threshold_bytes: 5_000, ..single_node_config(&directory) };
    let node = Node::start(config.clone(), Small(Parrot)).unwrap();
    let mut events = node.handle().events();
    for _ in 0..20 {
        node.handle().propose(Bytes::new(), TIMEOUT).await.unwrap();
    }

    let is_result = |event| matches!(event, NodeEvent::SnapshotTaken { .. } | NodeEvent::SnapshotNotTaken { .. });
    while !is_result(events.recv().await.unwrap()) {}
    node.shutdown().await.unwrap();
    assert!(Node::start(config, Small(Parrot)).is_ok());
}

/// The recipe of the guide.
#[tokio::test]
async fn a_local_read_needs_no_majority() {
    let mut trio = Trio::start(|_| Typed::new(Numbers::default()));
    let handle = trio.handle(n(1));
    handle.call(7, TIMEOUT).await.unwrap();
    handle.read(TIMEOUT, |_| ()).await.unwrap();
    trio.stop(n(2)).await;
    trio.stop(n(3)).await;

    let numbers = handle.with_service(|_, replica| {
        let is_usable = !replica.is_quarantined() && !replica.is_restoring();
        is_usable.then(|| replica.machine().app().0.clone())
    });
    assert_eq!(numbers.await.flatten(), Some(vec![7]));
}
