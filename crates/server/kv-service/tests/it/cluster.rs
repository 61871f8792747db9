//! The test cluster of `raft-node`, with the store and its service.

use bytes::Bytes;
use kv_service::{ClientService, KvMachine, ServiceLimits, ServiceSettings};
use kv_store::api::{Request, RequestBody};
use kv_store::{ClientId, Command, Principal, SessionHeader, Stamp};
use raft_core::NodeId;
use raft_net::{Frame, FrameKind};
use raft_node::testing::Host;
use raft_node::testing::rig::{Program, Rig};
use raft_node::{ConnectionId, NodeConfig};
use raft_replica::server::event::{ClientEvent, Event};

pub(crate) type Cluster = Rig<Database>;

/// The only node of a cluster of one.
pub(crate) const FIRST: NodeId = NodeId::new(1).unwrap();

pub(crate) struct Database {
    requests: u64,
}

impl Program for Database {
    type Machine = KvMachine;
    type Service = ClientService;

    /// A watch waits after each frame until the test reports it as written.
    fn launch(&mut self, _: NodeId, _: &Host) -> (KvMachine, ClientService) {
        let limits = ServiceLimits { unwritten_bytes: 1, ..ServiceLimits::default() };
        (KvMachine::new(), ClientService::new(ServiceSettings { limits, ..ServiceSettings::default() }))
    }
}

/// A cluster of `size` voters, with a leader.
pub(crate) fn formed(size: u64, configure: impl FnOnce(NodeConfig) -> NodeConfig) -> Cluster {
    let mut cluster = Rig::of(Database { requests: 0 }, size, 1);
    cluster.config = configure(NodeConfig { segment_size_bytes: 1 << 20, ..NodeConfig::alone("") });
    cluster.start_all();
    cluster.settle();
    cluster
}

/// Gives a node a request, and does not flush it.
pub(crate) fn send(cluster: &mut Cluster, to: NodeId, connection: ConnectionId, body: RequestBody, payload: Bytes) {
    cluster.program.requests += 1;
    let (request, now) = (Request { id: cluster.program.requests, timeout_ms: 60_000, body }, cluster.now);
    let frame = Frame::new(FrameKind::Request, &request, payload);
    cluster.running_mut(to).server.step(now, Event::Client(connection, ClientEvent::Frame(frame)));
}

/// Increments the key `k` so many times, each in a revision of its own.
pub(crate) fn write(cluster: &mut Cluster, leader: NodeId, count: u64) {
    for _ in 0..count {
        apply(cluster, leader, &Command::Increment { key: "k".into(), by: 1 });
    }
}

/// Writes a command that changes a key.
pub(crate) fn apply(cluster: &mut Cluster, leader: NodeId, command: &Command) {
    let before = revision(cluster, leader);
    let session = SessionHeader::only(ClientId(cluster.program.requests), Stamp(0), Stamp(u64::MAX));
    send(cluster, leader, ConnectionId(0), RequestBody::Write, session.seal(&Principal::nobody(), command));
    cluster.flush(leader);
    assert!(cluster.run_until(|cluster| revision(cluster, leader) > before));
}

pub(crate) fn revision(cluster: &Cluster, id: NodeId) -> u64 {
    cluster.replica(id).machine().store().revision().0
}
