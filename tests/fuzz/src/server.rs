//! A server as it ships, without sockets: its disk is in memory, and its time goes on when it is told to.

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

use kv_service::{ClientService, KvMachine, ServiceLimits};
use raft_core::{ClusterId, Configuration, DiskId, Incarnation, Instant, Member, NodeId};
use raft_net::{Frame, LinkKind};
use raft_node::{
    Actions, ConnectionId, DiskQueue, NodeConfig, PeerIdentity, PeerMessage, Randomness, RecoveredServer, Server,
    SnapshotWorker,
};
use raft_storage::{Formation, MemDisk, Options, Storage};

use crate::numbers::ids;

/// So small that a few writes bring a snapshot.
const SNAPSHOT_THRESHOLD_BYTES: u64 = 512;
const SEGMENT_BYTES: u64 = 4 << 10;
/// Nothing that a server does of itself takes so many turns.
const MAX_TURNS: usize = 1_000;

pub(crate) struct LoneServer {
    server: Server<KvMachine, ClientService>,
    storage: Storage<MemDisk>,
    queue: DiskQueue,
    snapshots: SnapshotWorker<MemDisk>,
    now: Instant,
    /// Whether it has stopped, as a server does that cannot restore a snapshot.
    has_stopped: bool,
}

/// What a server has sent.
#[derive(Default)]
pub(crate) struct Sent {
    pub(crate) messages: Vec<(NodeId, PeerMessage)>,
    pub(crate) replies: Vec<(ConnectionId, Frame)>,
    pub(crate) closed: Vec<ConnectionId>,
}

pub(crate) fn node(id: u64) -> NodeId {
    NodeId::new(id).expect("ids begin at 1")
}

/// Who server `id` says it is.
pub(crate) fn identity(id: u64) -> PeerIdentity {
    PeerIdentity { id: node(id), disk: DiskId(ids(id)()), incarnation: Incarnation(2) }
}

fn options(id: u64) -> Options {
    Options { node: node(id), segment_size_bytes: SEGMENT_BYTES, random: Box::new(ids(id)) }
}

fn address(id: u64) -> String {
    format!("host{id}:7001")
}

/// The disk of server `id`, which has formed a cluster with the others and has done nothing else.
pub(crate) fn formed_disk(id: u64, members: u64) -> MemDisk {
    let disk = MemDisk::new();
    let (mut storage, _) = Storage::open(disk.clone(), options(id)).expect("an empty disk can be opened");
    let member = |id| (node(id), Member { disk: identity(id).disk, address: address(id) });
    let configuration = Configuration::of_voters((1..=members).map(member).collect::<BTreeMap<_, _>>());
    let formation = Formation { cluster: ClusterId(7), configuration, formed: true };
    storage.write_formation(formation).expect("the disk works");
    disk
}

impl LoneServer {
    /// Server `id` of a cluster of `members`: 1 or 3.
    pub(crate) fn start(id: u64, members: u64) -> Self {
        static DISKS: OnceLock<BTreeMap<(u64, u64), MemDisk>> = OnceLock::new();
        let disks = DISKS.get_or_init(|| {
            let all = [(1, 1), (1, 3), (2, 3), (3, 3)];
            all.into_iter().map(|(id, members)| ((id, members), formed_disk(id, members))).collect()
        });
        let disk = disks.get(&(id, members)).expect("one of these clusters").copy();
        let mut config = NodeConfig::new(node(id), "", address(id));
        config.segment_size_bytes = SEGMENT_BYTES;
        config.snapshot_threshold_bytes = SNAPSHOT_THRESHOLD_BYTES;
        config.log_tail_bytes = 0;
        config.snapshot_chunk_bytes = 1 << 10;
        let randomness = Randomness { seed: id, ids: Box::new(ids(100 + id)) };
        let service = ClientService::new(ServiceLimits::default());
        let recovered = Server::recover(&config, disk, randomness, KvMachine::new(), service);
        let RecoveredServer { storage, snapshots, server, .. } = recovered.expect("the disk is in order");
        let queue = DiskQueue::new(&storage);
        let mut started = Self { server, storage, queue, snapshots, now: Instant(0), has_stopped: false };
        started.settle();
        started
    }

    pub(crate) fn is_leader(&self) -> bool {
        let raft = self.server.replica().raft();
        raft.is_some_and(|raft| raft.role() == raft_core::RoleName::Leader)
    }

    /// How far its store has come.
    #[cfg(test)]
    pub(crate) fn revision(&self) -> u64 {
        self.server.replica().machine().store().revision().0
    }

    #[cfg(test)]
    pub(crate) fn has_snapshot(&self) -> bool {
        self.server.replica().raft().is_some_and(|raft| raft.snapshot().is_some())
    }

    /// Time goes on until it has something to do.
    pub(crate) fn wait(&mut self) -> Sent {
        let now = self.server.next_wakeup().max(self.now);
        self.wait_until(now)
    }

    pub(crate) fn wait_for(&mut self, time: Duration) -> Sent {
        self.wait_until(self.now.after(time))
    }

    fn wait_until(&mut self, now: Instant) -> Sent {
        self.now = now;
        self.server.tick(now, &mut ids(1_000));
        self.settle()
    }

    pub(crate) fn hear(&mut self, from: PeerIdentity, message: PeerMessage) -> Sent {
        self.server.handle_peer(self.now, from, message, &mut ids(1_000));
        self.settle()
    }

    /// What it has sent to `peer` of late may be lost.
    pub(crate) fn lose_links(&mut self, peer: NodeId) {
        for link in [LinkKind::Control, LinkKind::Bulk] {
            self.server.handle_link_lost(self.now, peer, link);
        }
    }

    pub(crate) fn ask(&mut self, connection: ConnectionId, frame: Frame) -> Sent {
        self.server.handle_frame(self.now, connection, frame);
        self.settle()
    }

    pub(crate) fn leave(&mut self, connection: ConnectionId) -> Sent {
        self.server.handle_left(connection);
        self.settle()
    }

    /// Does what it wants done, until that is nothing.
    ///
    /// # Panics
    /// If that has no end.
    fn settle(&mut self) -> Sent {
        let mut sent = Sent::default();
        for _ in 0..MAX_TURNS {
            let Actions { messages, jobs, snapshot_jobs, replies, .. } = self.server.flush(self.now);
            if self.has_stopped || (messages.is_empty() && jobs.is_empty() && snapshot_jobs.is_empty()) {
                sent.replies.extend(replies.frames);
                sent.closed.extend(replies.closed.into_iter().map(|(connection, _)| connection));
                return sent;
            }
            sent.messages.extend(messages);
            sent.replies.extend(replies.frames);
            sent.closed.extend(replies.closed.into_iter().map(|(connection, _)| connection));
            for done in self.queue.run_jobs(&mut self.storage, jobs).expect("the disk works") {
                self.server.handle_disk(self.now, done);
            }
            for job in snapshot_jobs {
                match self.snapshots.work(job) {
                    Ok(done) => done.into_iter().for_each(|done| self.server.handle_snapshot(self.now, done)),
                    Err(_) => self.has_stopped = true,
                }
            }
        }
        panic!("a server that is told nothing goes on and on");
    }
}
