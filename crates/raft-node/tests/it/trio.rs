//! Three real nodes in this process.

use std::collections::BTreeMap;
use std::io;
use std::net::TcpListener;
use std::path::PathBuf;
use std::time::Duration;

use raft_core::NodeId;
use raft_node::errors::StartError;
use raft_node::network::Network;
use raft_node::service::NoClients;
use raft_node::{App, Committed, Handle, Node, NodeConfig, StateMachine};
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use crate::cluster::n;
use crate::node::TIMEOUT;

/// The numbers applied, in order. The reply is their count.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Numbers(pub(crate) Vec<u64>);

impl App for Numbers {
    type Command = u64;
    type Reply = usize;

    fn apply(&mut self, number: u64, _: Committed) -> usize {
        self.0.push(number);
        self.0.len()
    }
}

pub(crate) struct Trio<M: StateMachine> {
    pub(crate) nodes: BTreeMap<NodeId, Node<M>>,
    /// They stay bound while a node is stopped, so that no other test takes its port.
    sockets: BTreeMap<NodeId, TcpListener>,
    directory: TempDir,
}

impl<M: StateMachine> Trio<M> {
    /// `new_machine` is given a path for the machine's own files.
    pub(crate) fn start(new_machine: impl Fn(PathBuf) -> M) -> Self {
        let sockets = (1..=3).map(|id| (n(id), TcpListener::bind("127.0.0.1:0").unwrap())).collect();
        let mut trio = Self { nodes: BTreeMap::new(), sockets, directory: TempDir::new().unwrap() };
        (1..=3).for_each(|id| trio.restart(n(id), new_machine(trio.path(n(id), "machine"))));
        trio
    }

    pub(crate) fn path(&self, id: NodeId, name: &str) -> PathBuf {
        self.directory.path().join(format!("{id}-{name}"))
    }

    pub(crate) fn config(&self, id: NodeId) -> NodeConfig {
        let addresses: io::Result<Vec<_>> = self.sockets.values().map(TcpListener::local_addr).collect();
        let config = NodeConfig::member(id.as_u64(), &addresses.unwrap(), self.path(id, "raft")).unwrap();
        NodeConfig {
            segment_size_bytes: 64 << 10,
            snapshot_threshold_bytes: 16 << 10,
            log_tail_bytes: 1 << 10,
            state_check_interval: Duration::from_millis(200),
            ..config
        }
    }

    pub(crate) fn restart(&mut self, id: NodeId, machine: M) {
        self.start_with(self.config(id), machine);
    }

    pub(crate) fn start_with(&mut self, config: NodeConfig, machine: M) {
        self.nodes.insert(config.id, start_on_socket(self.socket(config.id), config, machine).unwrap());
    }

    pub(crate) fn socket(&self, id: NodeId) -> TcpListener {
        self.sockets[&id].try_clone().unwrap()
    }

    pub(crate) async fn stop(&mut self, id: NodeId) {
        self.nodes.remove(&id).unwrap().shutdown().await.unwrap();
    }

    pub(crate) async fn stop_all(&mut self) {
        self.nodes.values().map(Node::handle).for_each(|handle| _ = tokio::spawn(async move { handle.stop().await }));
        while let Some((_, node)) = self.nodes.pop_first() {
            node.shutdown().await.unwrap();
        }
    }

    pub(crate) fn handle(&self, id: NodeId) -> Handle<M> {
        self.nodes[&id].handle()
    }

    /// The leader and a follower, both running.
    pub(crate) async fn roles(&self) -> (NodeId, NodeId) {
        let any = self.nodes.values().next().unwrap().handle();
        let leader = tokio::time::timeout(TIMEOUT, any.wait_for_leader()).await.unwrap().unwrap();
        (leader, *self.nodes.keys().find(|id| **id != leader).unwrap())
    }
}

/// Blocks the thread of a node, like a paused process, until the result is dropped.
pub(crate) async fn freeze<M: StateMachine>(handle: Handle<M>) -> impl Sized {
    let (frozen, is_frozen) = tokio::sync::oneshot::channel();
    let (thaw, is_thawed) = std::sync::mpsc::sync_channel::<()>(1);
    tokio::spawn(async move { handle.with_service(move |_, _| _ = (frozen.send(()), is_thawed.recv())).await });
    is_frozen.await.unwrap();
    thaw
}

/// Waits until `condition` holds.
pub(crate) async fn eventually(mut condition: impl AsyncFnMut() -> bool) {
    let polling = async {
        while !condition().await {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, polling).await.expect("the condition holds in time");
}

pub(crate) fn start_on_socket<M: StateMachine>(
    socket: TcpListener,
    config: NodeConfig,
    machine: M,
) -> Result<Node<M>, StartError> {
    Node::start_behind(Network::bound(socket), config, machine, NoClients)
}
