//! Real nodes with the example's machine in redb.

use std::io::{Read, Write};
use std::path::Path;
use std::sync::mpsc::{Receiver, sync_channel};

use bytes::Bytes;
use raft_node::{
    Committed, Durable, DurableMachine, Handle, MachineError, Mark, Node, NodeConfig, NodeError, StartError,
};
use redb::{Database, ReadableTable};
use tempfile::TempDir;

use crate::cluster::n;
use crate::node::TIMEOUT;
use crate::redb_store::{Command, Store};
use crate::trio::{Trio, eventually};

fn store(path: impl AsRef<Path>) -> Store {
    Store::new(Database::create(path).unwrap()).unwrap()
}

pub(crate) fn open(path: impl AsRef<Path>) -> Durable<Store> {
    Durable::new(store(path))
}

fn append_command() -> Bytes {
    postcard::to_vec(&Command::Append("key".to_owned(), vec![7; 1_000].into())).unwrap().into()
}

/// Appends a kilobyte so many times, whatever becomes of the leader. Returns the size afterwards.
pub(crate) async fn append(handle: &Handle<Durable<Store>>, count: usize) -> usize {
    for _ in 0..count {
        while handle.propose(append_command(), TIMEOUT).await.is_err() {}
    }
    kilobytes(handle).await
}

pub(crate) async fn kilobytes(handle: &Handle<Durable<Store>>) -> usize {
    handle.view(TIMEOUT).await.unwrap().get("key").unwrap().map_or(0, |value| value.value().len() / 1_000)
}

fn alone(directory: &TempDir, name: &str) -> NodeConfig {
    let config = NodeConfig::alone(directory.path().join(name));
    NodeConfig { segment_size_bytes: 64 << 10, snapshot_threshold_bytes: 4_000, ..config }
}

#[tokio::test]
async fn a_machine_resumes_and_is_refused_with_a_directory_that_is_not_its_own() {
    let directory = TempDir::new().unwrap();
    let start = |raft, state| Node::start(alone(&directory, raft), open(directory.path().join(state)));
    for round in 1..=2 {
        let node = start("raft", "state").unwrap();
        assert_eq!(append(&node.handle(), 10).await, 10 * round);
        eventually(async || node.handle().status().await.unwrap().snapshot.is_some()).await;
        node.shutdown().await.unwrap();
    }
    let other = start("other raft", "other state").unwrap();
    append(&other.handle(), 1).await;
    other.shutdown().await.unwrap();

    assert!(matches!(start("raft", "other state"), Err(StartError::ForeignMachine { .. })));
    assert!(matches!(start("new raft", "state"), Err(StartError::ForeignMachine { .. })));
    assert!(matches!(start("raft", "new state"), Err(StartError::StateLost { .. })));
    assert_eq!(kilobytes(&start("raft", "state").unwrap().handle()).await, 20);
}

#[tokio::test]
async fn a_node_that_has_lost_its_machine_or_was_away_imports_the_leaders_state() {
    let mut trio = Trio::start(open);
    let other = trio.handle(n(1));
    while trio.handle(n(3)).status().await.unwrap().snapshot.is_none() {
        append(&other, 5).await;
    }
    for missed_commands in [0, 100] {
        trio.stop(n(3)).await;
        let size = append(&other, missed_commands).await;
        trio.restart(n(3), open(trio.path(n(3), "new machine")));

        let handle = trio.handle(n(3));
        eventually(async || handle.view(TIMEOUT).await.is_ok()).await;
        assert_eq!(kilobytes(&handle).await, size);
        assert!(handle.status().await.unwrap().counters.snapshots_installed > 0, "after {missed_commands} commands");
    }
}

/// Before each batch with a command, it waits for what to do.
struct Directed(Store, Receiver<fn() -> Result<(), MachineError>>);

impl DurableMachine for Directed {
    type View = <Store as DurableMachine>::View;

    fn mark(&self) -> Result<Option<Mark>, MachineError> {
        self.0.mark()
    }

    fn apply(&mut self, batch: &[(Committed, Bytes)], mark: Mark) -> Result<Vec<Bytes>, MachineError> {
        if !batch.is_empty() {
            self.1.recv()?()?;
        }
        self.0.apply(batch, mark)
    }

    fn sync(&mut self) -> Result<(), MachineError> {
        self.0.sync()
    }

    fn view(&self) -> Result<Self::View, MachineError> {
        self.0.view()
    }

    fn export(view: Self::View, to: &mut dyn Write) -> Result<(), MachineError> {
        Store::export(view, to)
    }

    fn import(&mut self, from: &mut dyn Read, mark: Mark) -> Result<(), MachineError> {
        self.0.import(from, mark)
    }
}

#[tokio::test]
async fn a_machine_may_block_and_its_failure_stops_the_node_and_loses_nothing() {
    let full: fn() -> Result<(), MachineError> = || Err("no space".into());
    for (failure, words) in [(full, "no space"), (|| panic!("a bug"), "it panicked")] {
        let directory = TempDir::new().unwrap();
        let (config, state) = (alone(&directory, "raft"), directory.path().join("state"));
        let (direct, directions) = sync_channel(1);
        let mut node = Node::start(config.clone(), Durable::new(Directed(store(&state), directions))).unwrap();
        let handle = node.handle();
        handle.wait_for_leader().await;
        let proposal = tokio::spawn(async move { handle.propose(append_command(), TIMEOUT).await });
        eventually(async || {
            node.handle().status().await.is_some_and(|status| status.commit_index > status.applied_index)
        })
        .await;

        direct.send(failure).unwrap();
        let error = node.ended().await.unwrap_err();
        assert!(matches!(error, NodeError::Machine(_)) && error.to_string().contains(words), "{error}");
        assert!(proposal.await.unwrap().unwrap_err().maybe_applied());
        assert_eq!(kilobytes(&Node::start(config, open(state)).unwrap().handle()).await, 1);
    }
}

#[tokio::test]
async fn a_view_on_any_node_has_what_another_has_acknowledged() {
    let trio = Trio::start(open);
    for round in 0..12 {
        let size = append(&trio.handle(n(round % 3 + 1)), 1).await;
        assert!(kilobytes(&trio.handle(n((round + 1) % 3 + 1))).await >= size);
    }
}
