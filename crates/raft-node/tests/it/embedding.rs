//! Three nodes embedded in one program, on ports that the system chose, and with requests that wait for elections.

use std::collections::BTreeMap;
use std::net::TcpListener;
use std::sync::mpsc::sync_channel;
use std::time::Duration;

use raft_core::NodeId;
use raft_node::{Node, NodeConfig, StartError};
use tempfile::TempDir;

use crate::cluster::n;
use crate::machine::{List, command, length_in};
use crate::trio::start_on_socket;

/// Long enough that only a hanging test reaches it.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Starts three nodes on sockets that are bound before the first node starts.
fn three(directory: &TempDir) -> BTreeMap<NodeId, Node<List>> {
    let sockets: BTreeMap<_, _> = (1..=3).map(|id| (n(id), TcpListener::bind("127.0.0.1:0").unwrap())).collect();
    let members: BTreeMap<_, _> =
        sockets.iter().map(|(id, socket)| (*id, socket.local_addr().unwrap().to_string())).collect();
    let start = |(id, socket): (NodeId, TcpListener)| {
        let mut config = NodeConfig::new(id, directory.path().join(id.to_string()), "ignored");
        config.cluster = members.clone();
        (id, start_on_socket(socket, config, List::default()).unwrap())
    };
    sockets.into_iter().map(start).collect()
}

#[tokio::test]
async fn requests_wait_for_the_first_leader() {
    let directory = TempDir::new().unwrap();
    let nodes = three(&directory);
    for (length, node) in (1..).zip(nodes.values()) {
        let reply = node.handle().propose(command(length), TIMEOUT).await.unwrap();
        assert_eq!(length_in(&reply), length);
        assert_eq!(node.handle().read(TIMEOUT, |list| list.numbers.len() as u64).await, Ok(length));
    }
    for node in nodes.into_values() {
        node.shutdown().await.unwrap();
    }
}

/// The other nodes still know it as the leader until an election timeout has elapsed.
#[tokio::test]
async fn wait_for_leader_does_not_return_a_silent_leader() {
    let directory = TempDir::new().unwrap();
    let nodes = three(&directory);
    let silent = nodes[&n(1)].handle().wait_for_leader().await.unwrap();
    let ((stop, stopped), (go_on, goes_on)) = (sync_channel(1), sync_channel::<()>(1));
    let leader = nodes[&silent].handle();
    // A read runs on the node's thread and blocks it.
    let pause = tokio::spawn(async move {
        let read = leader.read(TIMEOUT, move |_| {
            stop.send(()).unwrap();
            let _ = goes_on.recv();
        });
        read.await
    });
    tokio::task::spawn_blocking(move || stopped.recv().unwrap()).await.unwrap();
    let survivor = nodes.iter().find(|(id, _)| **id != silent).unwrap().1.handle();
    assert_ne!(survivor.wait_for_leader().await, Some(silent));
    survivor.propose(command(1), TIMEOUT).await.unwrap();
    drop(go_on);
    pause.await.unwrap().unwrap();
    for node in nodes.into_values() {
        node.shutdown().await.unwrap();
    }
}

#[tokio::test]
async fn single_node_needs_no_fixed_port() {
    let directory = TempDir::new().unwrap();
    for length in 1..=2 {
        let node = Node::start(NodeConfig::alone(directory.path()), List::default()).unwrap();
        assert_ne!(node.address().port(), 0);
        let reply = node.handle().propose(command(length), TIMEOUT).await.unwrap();
        assert_eq!(length_in(&reply), length);
        node.shutdown().await.unwrap();
    }
}

#[test]
fn other_member_with_port_0_is_rejected() {
    let directory = TempDir::new().unwrap();
    let mut config = NodeConfig::alone(directory.path());
    config.cluster.insert(n(2), "127.0.0.1:0".to_owned());
    let refused = Node::start(config, List::default()).unwrap_err();
    assert!(matches!(refused, StartError::PortUnknown { id: 2 }), "{refused}");
}
