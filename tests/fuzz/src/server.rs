//! One server of the library's test cluster. The input of the fuzzer stands in for its peers and clients.

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

use kv_service::{ClientService, KvMachine, ServiceSettings};
use raft_core::{ClusterId, Configuration, DiskId, Incarnation, Instant, Member, NodeId};
use raft_net::{Frame, LinkKind};
use raft_node::testing::Host;
use raft_node::testing::rig::{Program, ReplicaOf, Rig, ServerOf};
use raft_node::{ConnectionId, NodeConfig, NodeError};
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica::PeerEvent;
use raft_replica::replica::PeerIdentity;
use raft_replica::replica::work::Work;
use raft_replica::server::event::{ClientEvent, Event};
use raft_storage::{Formation, MemDisk, Options, Storage};

use crate::numbers::ids;

/// So small that a few writes bring a snapshot.
const SNAPSHOT_THRESHOLD_BYTES: u64 = 512;
const SEGMENT_BYTES: u64 = 4 << 10;

pub(crate) struct LoneServer {
    id: NodeId,
    rig: Rig<Sent>,
}

/// What a server has sent.
#[derive(Default)]
pub(crate) struct Sent {
    pub(crate) messages: Vec<(NodeId, PeerMessage)>,
    pub(crate) replies: Vec<(ConnectionId, Frame)>,
    pub(crate) closed: Vec<ConnectionId>,
}

impl Program for Sent {
    type Machine = KvMachine;
    type Service = ClientService;

    fn launch(&mut self, _: NodeId, _: &Host) -> (KvMachine, ClientService) {
        (KvMachine::new(), ClientService::new(ServiceSettings::default()))
    }

    fn handle_work(&mut self, _: Instant, _: &mut ServerOf<Self>, work: &Work<KvMachine>) {
        self.messages.extend_from_slice(&work.messages);
        self.replies.extend_from_slice(&work.replies.frames);
        self.closed.extend(work.replies.closed.iter().map(|(connection, _)| connection));
    }

    /// A server may stop for a snapshot that it cannot restore.
    fn handle_failure(&mut self, _: NodeId, error: NodeError) {
        assert!(matches!(error, NodeError::Restore(_)), "{error}");
    }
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
        let id = node(id);
        let mut rig = Rig::of(Sent::default(), 0, 1);
        rig.config = NodeConfig {
            segment_size_bytes: SEGMENT_BYTES,
            snapshot_threshold_bytes: SNAPSHOT_THRESHOLD_BYTES,
            log_tail_bytes: 0,
            snapshot_chunk_bytes: 1 << 10,
            ..NodeConfig::alone("")
        };
        rig.played = (1..=members).map(node).collect();
        rig.add_joining_node(id, &[]);
        rig.server(id).disk = disk;
        rig.start(id);
        rig.drain();
        Self { id, rig }
    }

    pub(crate) fn replica(&self) -> &ReplicaOf<Sent> {
        self.rig.replica(self.id)
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.replica().leader() == Some(self.id)
    }

    /// Lets time pass until the server has something to do.
    pub(crate) fn wait(&mut self) -> Sent {
        self.act(|rig, _, _| rig.pass_time_to(Instant(u64::MAX)))
    }

    pub(crate) fn wait_for(&mut self, time: Duration) -> Sent {
        self.rig.now = self.rig.now.after(time);
        self.act(|rig, _, now| rig.pass_time_to(now))
    }

    pub(crate) fn hear(&mut self, from: PeerIdentity, message: PeerMessage) -> Sent {
        self.act(|rig, id, _| rig.give(id, PeerEvent::Message { from, message }))
    }

    /// What it has recently sent to `peer` may be lost.
    pub(crate) fn lose_links(&mut self, peer: NodeId) {
        for link in [LinkKind::Control, LinkKind::Bulk] {
            self.rig.give(self.id, PeerEvent::LinkDown { peer, link });
        }
    }

    pub(crate) fn ask(&mut self, connection: ConnectionId, frame: Frame) -> Sent {
        self.act(|rig, id, _| rig.give(id, Event::Client(connection, ClientEvent::Frame(frame))))
    }

    pub(crate) fn leave(&mut self, connection: ConnectionId) -> Sent {
        self.act(|rig, id, _| rig.give(id, Event::Client(connection, ClientEvent::Left)))
    }

    /// Gives the server an input, unless it has stopped, and runs all that follows from it.
    fn act(&mut self, input: impl FnOnce(&mut Rig<Sent>, NodeId, Instant)) -> Sent {
        if self.rig.is_running(self.id) {
            let now = self.rig.now;
            input(&mut self.rig, self.id, now);
            self.rig.flush(self.id);
            self.rig.drain();
        }
        std::mem::take(&mut self.rig.program)
    }
}
