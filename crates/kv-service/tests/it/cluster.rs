//! A cluster in which jobs and messages take no time.

use std::time::Duration;

use bytes::Bytes;
use kv_service::{ClientService, KvMachine, ServiceLimits};
use kv_store::api::{Request, RequestBody};
use kv_store::{ClientId, Command, Principal, SessionHeader, Stamp};
use raft_core::{ClusterId, Configuration, Instant, Member, NodeId};
use raft_net::{Frame, FrameKind};
use raft_node::{
    Actions, ConnectionId, DiskQueue, NodeConfig, NodeEvent, PeerIdentity, PeerMessage, Randomness, RecoveredServer,
    Server, SnapshotJob, SnapshotWorker,
};
use raft_storage::{Formation, LogReader, MemDisk, Options, Storage};

pub(crate) struct Node {
    pub(crate) server: Server<KvMachine, ClientService>,
    pub(crate) storage: Storage<MemDisk>,
    pub(crate) queue: DiskQueue,
    pub(crate) disk: MemDisk,
    config: NodeConfig,
    snapshots: SnapshotWorker<MemDisk>,
    snapshot_jobs: Vec<SnapshotJob<KvMachine>>,
    /// What it has sent to its clients.
    pub(crate) frames: Vec<(ConnectionId, Frame)>,
    pub(crate) events: Vec<NodeEvent>,
    pub(crate) is_isolated: bool,
    /// Whether a restore waits.
    pub(crate) holds_restore: bool,
}

pub(crate) struct Cluster {
    pub(crate) nodes: Vec<Node>,
    pub(crate) now: Instant,
    requests: u64,
}

fn numbers(mut last: u128) -> impl FnMut() -> u128 + Send {
    move || {
        last += 1;
        last
    }
}

impl Node {
    /// A watch waits after each frame until the test reports it as written.
    fn start(config: NodeConfig, disk: MemDisk) -> Self {
        let seed = config.id.as_u64();
        let randomness = Randomness { seed, ids: Box::new(numbers(u128::from(seed) << 32)) };
        let service = ClientService::new(ServiceLimits { unwritten_bytes: 1, ..ServiceLimits::default() });
        let RecoveredServer { storage, server, snapshots, .. } =
            Server::recover_with_log_on_disk(&config, disk.clone(), randomness, KvMachine::new(), service).unwrap();
        Self {
            server,
            queue: DiskQueue::new(&storage),
            storage,
            disk,
            config,
            snapshots,
            snapshot_jobs: Vec::new(),
            frames: Vec::new(),
            events: Vec::new(),
            is_isolated: false,
            holds_restore: false,
        }
    }

    /// Another process on a copy of its disk.
    pub(crate) fn restarted(&self) -> Self {
        Self::start(self.config.clone(), self.disk.copy_after_crash())
    }

    fn identity(&self) -> PeerIdentity {
        PeerIdentity { id: self.config.id, disk: self.storage.identity().disk, incarnation: self.storage.incarnation() }
    }

    /// Executes its actions until there are none, and returns its messages.
    pub(crate) fn settle(&mut self, now: Instant) -> Vec<(NodeId, PeerMessage)> {
        let mut sent = Vec::new();
        loop {
            let Actions { messages, jobs, snapshot_jobs, replies, events, .. } = self.server.flush(now);
            sent.extend(messages);
            self.frames.extend(replies.frames);
            self.events.extend(events);
            self.snapshot_jobs.extend(snapshot_jobs);
            let is_held = self.holds_restore && self.server.replica().is_restoring();
            let snapshot_jobs = if is_held { Vec::new() } else { std::mem::take(&mut self.snapshot_jobs) };
            let reads = self.server.replica_mut().take_log_reads();
            if jobs.is_empty() && snapshot_jobs.is_empty() && reads.is_empty() {
                return sent;
            }
            for done in self.queue.run_jobs(&mut self.storage, jobs).unwrap() {
                self.server.handle_disk(now, done);
            }
            for done in snapshot_jobs.into_iter().filter_map(|job| self.snapshots.work(job).unwrap()) {
                self.server.handle_snapshot(now, done);
            }
            let mut reader = LogReader::new(self.disk.clone(), self.storage.identity());
            reads.into_iter().for_each(|read| self.server.replica_mut().handle_log_read(now, read.run(&mut reader)));
        }
    }
}

impl Cluster {
    /// A cluster of `size` voters, with a leader.
    pub(crate) fn formed(size: u64, configure: impl Fn(NodeConfig) -> NodeConfig) -> Self {
        let open = |id: NodeId| {
            let (disk, random) = (MemDisk::new(), Box::new(numbers(u128::from(id.as_u64()) << 16)));
            (id, Storage::open(disk.clone(), Options { random, ..Options::new(id) }).unwrap().0, disk)
        };
        let disks: Vec<_> = (1..=size).filter_map(NodeId::new).map(open).collect();
        let member = |id: NodeId, disk| (id, Member { disk, address: format!("a:{id}") });
        let configuration = Configuration::of_voters(disks.iter().map(|(id, of, _)| member(*id, of.identity().disk)));
        let formation = Formation { cluster: ClusterId(7), configuration, formed: true };
        let start = |(id, mut storage, disk): (NodeId, Storage<MemDisk>, MemDisk)| {
            storage.write_formation(formation.clone()).unwrap();
            drop(storage);
            Node::start(configure(NodeConfig::new(id, "", format!("a:{id}"))), disk)
        };
        Self::of(disks.into_iter().map(start).collect())
    }

    /// Links the nodes, and waits for a leader.
    pub(crate) fn of(mut nodes: Vec<Node>) -> Self {
        for process in nodes.iter().map(Node::identity).collect::<Vec<_>>() {
            let others = nodes.iter_mut().filter(|node| node.config.id != process.id);
            others.for_each(|node| node.server.replica_mut().note_link(process));
        }
        let mut cluster = Self { nodes, now: Instant(0), requests: 0 };
        cluster.run_until(|cluster| cluster.leader().is_some());
        cluster
    }

    pub(crate) fn leader(&self) -> Option<usize> {
        self.nodes.iter().position(|node| node.server.replica().status().leader == Some(node.config.id))
    }

    /// Lets a millisecond pass.
    pub(crate) fn step(&mut self) {
        self.now = self.now.after(Duration::from_millis(1));
        for place in 0..self.nodes.len() {
            let node = &mut self.nodes[place];
            node.server.tick(self.now, &mut numbers(1_000));
            let (from, is_isolated) = (node.identity(), node.is_isolated);
            for (to, message) in node.settle(self.now).into_iter().filter(|_| !is_isolated) {
                for node in self.nodes.iter_mut().filter(|node| node.config.id == to && !node.is_isolated) {
                    node.server.handle_peer(self.now, from, message.clone(), &mut numbers(2_000));
                }
            }
        }
    }

    pub(crate) fn run_until(&mut self, condition: impl Fn(&Self) -> bool) {
        let until = self.now.after(Duration::from_secs(60));
        while !condition(self) {
            assert!(self.now < until, "it does not happen");
            self.step();
        }
    }

    pub(crate) fn send(&mut self, node: usize, connection: ConnectionId, body: RequestBody, payload: Bytes) {
        self.requests += 1;
        let request = Request { id: self.requests, timeout_ms: 60_000, body };
        self.nodes[node].server.handle_frame(self.now, connection, Frame::new(FrameKind::Request, &request, payload));
    }

    /// Increments the key `k` so many times, each in a revision of its own.
    pub(crate) fn write(&mut self, count: u64) {
        for _ in 0..count {
            self.apply(&Command::Increment { key: "k".into(), by: 1 });
        }
    }

    /// Writes a command that changes a key.
    pub(crate) fn apply(&mut self, command: &Command) {
        let leader = self.leader().unwrap();
        let before = self.revision(leader);
        let session = SessionHeader::only(ClientId(self.requests), Stamp(0), Stamp(u64::MAX));
        self.send(leader, ConnectionId(0), RequestBody::Write, session.seal(&Principal::nobody(), command));
        self.run_until(|cluster| cluster.revision(leader) > before);
    }

    pub(crate) fn revision(&self, node: usize) -> u64 {
        self.nodes[node].server.replica().machine().store().revision().0
    }
}
