//! Mistakes and ordinary choices in a user's state machine cost neither data nor the node.

use std::cell::Cell;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use raft_core::{ClusterTime, LogIndex, NodeId};
use raft_net::{Encrypting, Encryption, Stream};
use raft_node::testing::Host;
use raft_node::testing::rig::{Probe, Program, Rig};
use raft_node::{
    Network, NoClients, Node, NodeConfig, NodeEvent, RestoreError, Small, SmallMachine, StartError, StateMachine,
    Status,
};
use raft_replica::replica;
use raft_storage::{Disk, MemDisk};
use tempfile::TempDir;

use crate::cluster::{Cluster, Step, WithLists, applied_at, n};
use crate::machine::{List, command};
use crate::node::{TIMEOUT, leader_of, single_node_config};

/// Counts commands. Its snapshot has one chunk for each.
#[derive(Default)]
struct Tally {
    count: u64,
    /// While it is set, the second half of a snapshot cannot be read.
    is_broken: Arc<AtomicBool>,
}

impl StateMachine for Tally {
    /// How many chunks are left.
    type Snapshot = u64;
    type Reply = Bytes;

    fn apply(&mut self, _: LogIndex, _: ClusterTime, _: &Bytes) -> Bytes {
        self.count += 1;
        Bytes::new()
    }

    fn revision(&self) -> u64 {
        self.count
    }

    fn begin_snapshot(&mut self) -> u64 {
        self.count
    }

    fn snapshot_chunk(&mut self, left: &mut u64, _: usize) -> Option<Bytes> {
        *left = left.checked_sub(1)?;
        Some("|".into())
    }

    fn try_snapshot_chunk(&mut self, left: &mut u64, budget_bytes: usize) -> io::Result<Option<Bytes>> {
        if self.is_broken.load(Ordering::SeqCst) && *left <= self.count / 2 {
            return Err(io::Error::other("bad sector"));
        }
        Ok(self.snapshot_chunk(left, budget_bytes))
    }

    fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError> {
        Ok(Self { count: chunks.map(|chunk| chunk.len() as u64).sum(), ..Self::default() })
    }
}

#[tokio::test]
async fn a_machine_that_has_applied_the_log_is_refused() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    node.handle().propose(command(7), TIMEOUT).await.unwrap();
    let kept = node.handle().read(TIMEOUT, List::clone).await.unwrap();
    node.shutdown().await.unwrap();

    let Err(error) = Node::start(single_node_config(&directory), kept) else { panic!("it has started") };
    assert!(matches!(error, StartError::MachineNotEmpty { .. }), "{error}");
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    assert_eq!(node.handle().read(TIMEOUT, |list| list.numbers.clone()).await, Ok(vec![7]));
}

/// The flag of its machines.
struct Tallies(Arc<AtomicBool>);

impl Program for Tallies {
    type Machine = Tally;
    type Service = Probe;

    fn launch(&mut self, _: NodeId, _: &Host) -> (Tally, Probe) {
        (Tally { is_broken: Arc::clone(&self.0), ..Tally::default() }, Probe::default())
    }
}

#[test]
fn a_snapshot_that_cannot_be_read_is_taken_again() {
    let mut rig = Rig::of(Tallies(Arc::new(AtomicBool::new(true))), 1, 1);
    rig.config.snapshot_threshold_bytes = 4_000;
    rig.start_all();
    rig.settle();
    for _ in 0..10 {
        rig.request(n(1), 0, replica::Request::Propose(vec![0; 1_000].into()), rig.now.after(TIMEOUT));
    }
    rig.run_for(Duration::from_secs(30));
    let has_failed =
        |event: &NodeEvent| matches!(event, NodeEvent::SnapshotNotTaken { reason } if reason.contains("bad sector"));
    assert!(rig.server(n(1)).events.iter().any(has_failed));
    assert_eq!(rig.replica(n(1)).status().snapshot, None, "half of a snapshot was accepted");

    rig.program.0.store(false, Ordering::SeqCst);
    assert!(rig.run_until(|rig| rig.replica(n(1)).status().snapshot.is_some()));
    rig.crash(n(1));
    rig.start(n(1));
    assert_eq!(rig.replica(n(1)).machine().count, 10);
}

/// Two milliseconds pass between any two readings, as if each command took that long.
fn slow_stopwatch() -> Instant {
    thread_local! {
        static NOW: Cell<Instant> = Cell::new(Instant::now());
    }
    NOW.replace(NOW.get() + Duration::from_millis(2))
}

/// Heartbeats are sent between two iterations.
#[test]
fn slow_commands_end_an_iteration_early() {
    let mut cluster = Cluster::stopped(1, 1);
    cluster.program.stopwatch = Some(slow_stopwatch);
    cluster.start_all();
    cluster.settle();

    let requests: Vec<_> = (0..30).map(|_| cluster.propose_unflushed(n(1), TIMEOUT)).collect();
    cluster.flush(n(1));
    cluster.run(Step::DiskJobs(n(1)));
    cluster.run(Step::DiskReport(n(1)));
    assert_eq!(cluster.replica(n(1)).machine().numbers.len(), 3);

    assert_eq!(applied_at(&cluster.wait_for_answer(requests[29])), 30);
}

#[tokio::test]
async fn a_panic_in_a_read_reaches_only_its_caller() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    let handle = node.handle();
    leader_of(&handle).await;

    let reader = tokio::spawn(async move { handle.read(TIMEOUT, |list| list.numbers[0]).await });
    assert!(reader.await.unwrap_err().is_panic());
    node.handle().propose(command(7), TIMEOUT).await.unwrap();
}

thread_local! {
    /// The version of the program that is started next. A node restores its snapshot on the thread that starts it.
    static VERSION: Cell<u8> = const { Cell::new(1) };
}

/// Counts commands, and takes the snapshots of other versions for corrupt.
struct Versioned {
    version: u8,
    count: u8,
}

impl SmallMachine for Versioned {
    fn apply(&mut self, _: LogIndex, _: ClusterTime, _: &Bytes) -> Bytes {
        self.count += 1;
        Bytes::new()
    }

    fn revision(&self) -> u64 {
        self.count.into()
    }

    fn encode(&self) -> Bytes {
        vec![self.version, self.count].into()
    }

    fn decode(state: &[u8]) -> Result<Self, RestoreError> {
        match *state {
            [version, count] if version == VERSION.get() => Ok(Self { version, count }),
            _ => Err(RestoreError { reason: "missing field".to_owned(), is_damage: true }),
        }
    }
}

#[tokio::test]
async fn a_wrong_upgrade_can_be_rolled_back_although_it_set_the_snapshot_aside() {
    for commands_after_snapshot in [0, 3] {
        let directory = TempDir::new().unwrap();
        let start = |version, snapshot_threshold_bytes| {
            VERSION.set(version);
            let config = single_node_config(&directory);
            let config = NodeConfig { snapshot_threshold_bytes, log_tail_bytes: 0, ..config };
            Node::start(config, Small(Versioned { version, count: 0 })).unwrap()
        };
        let node = start(1, 1);
        for _ in 0..20 {
            node.handle().propose(vec![0; 20_000].into(), TIMEOUT).await.unwrap();
        }
        let is_covered = |status: Status| status.snapshot.is_some_and(|last| last.index == status.applied_index);
        while !is_covered(node.handle().status().await.unwrap()) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        node.shutdown().await.unwrap();
        if commands_after_snapshot > 0 {
            let node = start(1, u64::MAX);
            for _ in 0..commands_after_snapshot {
                node.handle().propose(Bytes::new(), TIMEOUT).await.unwrap();
            }
            node.shutdown().await.unwrap();
        }

        for _ in 0..2 {
            let upgraded = start(2, u64::MAX);
            assert!(upgraded.handle().status().await.unwrap().floor.is_some(), "it has lost its state");
            upgraded.shutdown().await.unwrap();
        }
        let node = start(1, u64::MAX);
        assert_eq!(node.handle().read(TIMEOUT, |machine| machine.0.count).await, Ok(20 + commands_after_snapshot));
    }
}

/// An interrupted write of a part of a block may destroy the rest of it.
#[test]
fn batches_share_no_block_at_feature_level_0() {
    let mut cluster = Cluster::stopped(1, 1);
    cluster.server(n(1)).disk = MemDisk::with_blocks();
    cluster.config.segment_size_bytes = 1 << 20;
    cluster.start_all();
    cluster.settle();
    for number in 0..4 {
        cluster.propose_with(n(1), TIMEOUT, |_| format!("command {number}").into());
        cluster.flush(n(1));
        cluster.run(Step::DiskJobs(n(1)));
    }

    assert_eq!(cluster.replica(n(1)).feature_level(), 0);
    let disk = &cluster.server(n(1)).disk;
    let segment = disk.list().unwrap().into_iter().filter(|name| name.starts_with("log-")).max().unwrap();
    let log = disk.contents(&segment).unwrap();
    let blocks_with_commands = log.chunks(4_096).filter(|block| block.windows(7).any(|bytes| bytes == b"command"));
    assert_eq!(blocks_with_commands.count(), 4);
}

/// Dials, and cannot accept.
#[derive(Debug)]
struct Dialling;

impl Encryption for Dialling {
    fn connect(&self, stream: Stream, _: &str) -> Encrypting {
        Box::pin(async { Ok(stream) })
    }
}

#[test]
fn an_encryption_that_no_peer_could_accept_is_refused() {
    let directory = TempDir::new().unwrap();
    let start = |network| Node::start_behind(network, single_node_config(&directory), List::default(), NoClients);
    assert!(matches!(start(Network::encrypted(Dialling)), Err(StartError::CannotAcceptPeers)));

    let mut behind_proxy = Network::encrypted(Dialling);
    behind_proxy.is_behind_proxy = true;
    start(behind_proxy).unwrap();
}
