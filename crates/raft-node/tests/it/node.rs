//! The life of a `Node` with threads, sockets and files: start, recovery, shutdown, failure.

use std::assert_matches;
use std::collections::BTreeMap;
use std::net::TcpListener;
use std::time::Duration;

use raft_core::NodeId;
use raft_node::{Failure, Handle, Node, NodeConfig, NodeError, Service, StartError};
use tempfile::TempDir;

use crate::cluster::n;
use crate::machine::{List, command, length_in};
use crate::trio::start_on_socket;
use crate::trio::{Trio, eventually, freeze};

/// Long enough that only a hanging test reaches it.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) fn single_node_config(directory: &TempDir) -> NodeConfig {
    let mut config = NodeConfig::new(n(1), directory.path(), "127.0.0.1:0");
    config.cluster = [(n(1), "127.0.0.1:1".to_owned())].into();
    config.segment_size_bytes = 64 << 10;
    config
}

pub(crate) async fn leader_of<S: Service<List>>(handle: &Handle<List, S>) -> NodeId {
    handle.wait_for_leader().await.expect("the node is running")
}

/// Retries until the command is applied, as there may be an election.
async fn applied<S: Service<List>>(handle: &Handle<List, S>, number: u64) -> u64 {
    loop {
        leader_of(handle).await;
        match handle.propose(command(number), TIMEOUT).await {
            Ok(reply) => return length_in(&reply),
            Err(failure) => assert!(!matches!(failure, Failure::Stopping | Failure::Timeout), "{failure}"),
        }
    }
}

async fn numbers<S: Service<List>>(handle: &Handle<List, S>) -> Vec<u64> {
    loop {
        leader_of(handle).await;
        if let Ok(numbers) = handle.read(TIMEOUT, |list| list.numbers.clone()).await {
            return numbers;
        }
    }
}

#[tokio::test]
async fn single_node_recovers_acknowledged_commands() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    let handle = node.handle();
    assert_eq!(leader_of(&handle).await, n(1));
    assert_eq!(applied(&handle, 7).await, 1);
    assert_eq!(applied(&handle, 8).await, 2);
    assert_eq!(numbers(&handle).await, [7, 8]);
    let before = handle.status().await.unwrap();
    assert!(before.cluster.is_some() && before.commit_index == before.applied_index);
    node.shutdown().await.unwrap();
    assert!(handle.status().await.is_none());
    assert_eq!(handle.propose(command(9), TIMEOUT).await, Err(Failure::Stopping));
    assert_eq!(handle.read(TIMEOUT, |_| ()).await, Err(Failure::Stopping));

    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    assert_eq!(numbers(&node.handle()).await, [7, 8]);
    let after = node.handle().status().await.unwrap();
    assert_eq!(after.cluster, before.cluster);
    assert!(after.term > before.term);
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn three_nodes_serve_requests_and_survive_the_loss_of_the_leader() {
    let directories = [(); 3].map(|()| TempDir::new().unwrap());
    // The list must contain the ports before any node listens.
    let reserved = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let address = |place: usize| reserved[place].local_addr().unwrap().to_string();
    let cluster: BTreeMap<NodeId, String> = (0..3).map(|place| (n(place as u64 + 1), address(place))).collect();
    drop(reserved);
    let start = |(id, directory): (u64, &TempDir)| {
        let mut config = NodeConfig::new(n(id), directory.path(), cluster[&n(id)].clone());
        config.cluster = cluster.clone();
        (n(id), Node::start(config, List::default()).unwrap())
    };
    let mut nodes: BTreeMap<NodeId, Node<List>> = (1..).zip(&directories).map(start).collect();
    for (number, node) in (1..).zip(nodes.values()) {
        assert_eq!(applied(&node.handle(), number).await, number);
    }
    for node in nodes.values() {
        assert_eq!(numbers(&node.handle()).await, [1, 2, 3]);
    }

    for to in nodes.keys().copied() {
        let leadership = nodes[&n(1)].handle().transfer(Some(to), TIMEOUT).await.unwrap();
        assert_eq!(leadership.leader, to);
    }
    let leader = leader_of(&nodes[&n(1)].handle()).await;
    nodes.remove(&leader).unwrap().shutdown().await.unwrap();
    let survivor = nodes.values().next().unwrap().handle();
    loop {
        // A command in progress when the leader stopped may or may not be applied, so it is repeated.
        let failure = match survivor.propose(command(4), TIMEOUT).await {
            Ok(_) => break,
            Err(failure) => failure,
        };
        assert_ne!(failure, Failure::Timeout);
        leader_of(&survivor).await;
    }
    for node in nodes.values() {
        assert!(numbers(&node.handle()).await.starts_with(&[1, 2, 3, 4]));
    }
    for (_, node) in nodes {
        node.shutdown().await.unwrap();
    }
}

#[tokio::test]
async fn start_fails_with_the_reason() {
    let directory = TempDir::new().unwrap();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut config = single_node_config(&directory);
    config.listen = taken.local_addr().unwrap().to_string();
    let refused = Node::start(config, List::default()).unwrap_err();
    assert!(matches!(refused, StartError::Listen { .. }), "{refused}");
    assert!(refused.to_string().contains("is another server running there?"));
    // An address from a range for documentation, which no machine has (RFC 5737).
    let mut config = single_node_config(&directory);
    config.listen = "192.0.2.1:7001".to_owned();
    let refused = Node::start(config, List::default()).unwrap_err().to_string();
    assert!(refused.ends_with("it is not an address of this machine"), "{refused}");

    let mut config = single_node_config(&directory);
    config.cluster.clear();
    assert!(matches!(Node::start(config, List::default()), Err(StartError::NoCluster)));
    let mut config = single_node_config(&directory);
    config.cluster = [(n(2), "127.0.0.1:1".to_owned())].into();
    assert!(matches!(Node::start(config, List::default()), Err(StartError::NotInCluster { id: 1 })));
    let mut config = single_node_config(&directory);
    config.election_timeout_max = config.election_timeout_min;
    assert!(matches!(Node::start(config, List::default()), Err(StartError::Protocol(_))));

    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    assert!(
        matches!(Node::start(single_node_config(&directory), List::default()), Err(StartError::Storage(_))),
        "it is in use"
    );
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn waiting_for_a_leader_or_an_event_ends_when_the_node_stops() {
    let directory = TempDir::new().unwrap();
    let mut config = single_node_config(&directory);
    config.cluster.insert(n(2), "127.0.0.1:1".to_owned());
    let node = Node::start(config, List::default()).unwrap();
    let handle = node.handle();
    let mut events = handle.events();
    let (leader, stopped) = tokio::join!(handle.wait_for_leader(), node.shutdown());
    stopped.unwrap();
    assert_eq!(leader, None);
    while events.recv().await.is_ok() {}
    assert!(handle.events().recv().await.is_err());
}

#[tokio::test]
async fn dropped_node_stops() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    let handle = node.handle();
    applied(&handle, 1).await;
    drop(node);
    while handle.status().await.is_some() {}
    // The directory is unlocked when the disk thread has ended.
    let node = loop {
        match Node::start(single_node_config(&directory), List::default()) {
            Ok(node) => break node,
            Err(error) => assert!(matches!(error, StartError::Storage(_)), "{error}"),
        }
    };
    assert_eq!(numbers(&node.handle()).await, [1]);
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn stopping_node_answers_requests_of_its_handles() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    let handle = node.handle();
    leader_of(&handle).await;
    let ask = |number| {
        let handle = handle.clone();
        tokio::spawn(async move { (number, handle.propose(command(number), TIMEOUT).await) })
    };
    let asked: Vec<_> = (0..200).map(ask).collect();
    tokio::task::yield_now().await;
    node.shutdown().await.unwrap();
    let mut acknowledged = Vec::new();
    for task in asked {
        match task.await.unwrap() {
            (number, Ok(reply)) => acknowledged.push((length_in(&reply), number)),
            (_, Err(failure)) => assert_eq!(failure, Failure::Stopping),
        }
    }
    acknowledged.sort_unstable();
    let acknowledged: Vec<u64> = acknowledged.into_iter().map(|(_, number)| number).collect();
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    assert_eq!(numbers(&node.handle()).await, acknowledged, "exactly the acknowledged commands");
    node.shutdown().await.unwrap();
}

#[tokio::test]
async fn failed_disk_stops_the_node() {
    let directory = TempDir::new().unwrap();
    let mut node = Node::start(single_node_config(&directory), List::default()).unwrap();
    let handle = node.handle();
    applied(&handle, 1).await;
    // The fourth segment cannot be created.
    std::fs::create_dir(directory.path().join("log-00000000000000000004.tmp")).unwrap();
    let mut number = 2;
    let mut padded = vec![0; 8 << 10];
    let failure = loop {
        padded[..8].copy_from_slice(&command(number));
        match handle.propose(padded.clone().into(), TIMEOUT).await {
            Ok(_) => number += 1,
            Err(failure) => break failure,
        }
        assert!(number < 100, "800 KiB in a segment of 64");
    };
    assert!(failure.maybe_applied() || failure == Failure::Stopping, "{failure}");
    let ended = node.ended().await;
    assert_matches!(ended, Err(NodeError::Disk(_)));
    assert_eq!(handle.propose(command(0), TIMEOUT).await, Err(Failure::Stopping), "nothing more is acknowledged");
}

/// As the tests of a program do, one after the other.
#[tokio::test]
async fn a_dropped_cluster_leaves_its_addresses_to_the_next() {
    let mut old = Trio::start(|_| List::default());
    let (leader, _) = old.roles().await;

    // It has not noticed anything when the next cluster starts, and then dials the others to transfer its leadership.
    let frozen = freeze(old.handle(leader)).await;
    let old_leader = old.handle(leader);
    old.nodes.clear();

    // The test keeps the sockets open. Closing them would discard the connections that wait there.
    for socket in (1..=3).map(|id| old.socket(n(id))) {
        socket.set_nonblocking(true).unwrap();
        while socket.accept().is_ok() {}
    }

    let directory = TempDir::new().unwrap();
    let start = |id| {
        let config = NodeConfig { data_dir: directory.path().join(format!("{id}")), ..old.config(n(id)) };
        start_on_socket(old.socket(n(id)), config, List::default()).unwrap()
    };
    let (early, late): (Vec<u64>, Vec<u64>) = (1..=3).partition(|id| n(*id) != leader);
    let mut nodes: Vec<_> = early.into_iter().map(start).collect();

    drop(frozen);
    eventually(async || old_leader.status().await.is_none()).await;
    nodes.extend(late.into_iter().map(start));

    for node in &nodes {
        node.handle().propose(command(1), TIMEOUT).await.unwrap();
    }
}

#[tokio::test]
async fn the_port_of_a_dropped_node_is_free_at_once() {
    let directory = TempDir::new().unwrap();
    let node = Node::start(single_node_config(&directory), List::default()).unwrap();
    let address = node.address();

    let _frozen = freeze(node.handle()).await;
    drop(node);
    TcpListener::bind(address).unwrap();
}
