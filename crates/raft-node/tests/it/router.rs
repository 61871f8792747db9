//! A program's router between the network and its node.

use std::net::TcpListener;
use std::pin::Pin;
use std::sync::{Arc, Barrier, Once};
use std::time::Duration;

use bytes::Bytes;
use raft_net::{ConnectError, HandshakeRefusal, Hello, PROTOCOL_VERSIONS, Role};
use raft_node::{
    Caller, ClusterTime, Incoming, LogIndex, Network, NoClients, Node, NodeConfig, RestoreError, Routed, Router, Small,
    SmallMachine,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Responds to `?` with the name of its thread, and passes on all other connections.
struct Probes;

impl Router for Probes {
    fn route(
        self: Arc<Self>,
        Incoming { mut stream, from, .. }: Incoming,
    ) -> Pin<Box<dyn Future<Output = Routed> + Send>> {
        Box::pin(async move {
            if stream.peek(1).await.unwrap() != b"?" {
                return Routed::Native(stream, Box::new(move |_| Ok(Caller::at(from))));
            }
            stream.write_all(std::thread::current().name().unwrap().as_bytes()).await.unwrap();
            Routed::Done
        })
    }
}

/// Keeps its node from starting until the test arrives at the barrier.
struct SlowStart(Once, Arc<Barrier>);

impl SmallMachine for SlowStart {
    fn apply(&mut self, _: LogIndex, _: ClusterTime, command: &Bytes) -> Bytes {
        command.clone()
    }

    fn revision(&self) -> u64 {
        self.0.call_once(|| _ = self.1.wait());
        0
    }

    fn encode(&self) -> Bytes {
        Bytes::new()
    }

    fn decode(_: &[u8]) -> Result<Self, RestoreError> {
        unreachable!("there is no snapshot")
    }
}

#[tokio::test]
async fn a_router_serves_off_the_event_loop_and_before_the_node_has_started() {
    let (folder, listener) = (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
    let (address, barrier) = (listener.local_addr().unwrap().to_string(), Arc::new(Barrier::new(2)));
    let mut network = Network::default();
    network.router = Some(Arc::new(Probes));
    network.router_listener = Some(listener);
    let (config, machine) = (NodeConfig::alone(folder.path()), Small(SlowStart(Once::new(), Arc::clone(&barrier))));
    let starting = std::thread::spawn(|| Node::start_behind(network, config, machine, NoClients));

    let hello = Hello { versions: PROTOCOL_VERSIONS, cluster: None, role: Role::Inquiry };
    let inquire = || raft_net::connect(&address, &hello, Duration::from_secs(60), 1 << 20);
    assert!(matches!(inquire().await, Err(ConnectError::Refused { refusal: HandshakeRefusal::Starting, .. })));
    let (mut probe, mut thread) = (TcpStream::connect(&address).await.unwrap(), String::new());
    probe.write_all(b"?").await.unwrap();
    probe.read_to_string(&mut thread).await.unwrap();
    assert_eq!(thread, "raft-accept");

    barrier.wait();
    let node = starting.join().unwrap().unwrap();
    assert_eq!(inquire().await.unwrap().1.id, 1);
    node.shutdown().await.unwrap();
}
