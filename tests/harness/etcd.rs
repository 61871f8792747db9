//! A real etcd to compare with, and a client for both.

use std::path::Path;

use etcd_api::Client;
use raftd_local::skips::has_or_skips;
use raftd_local::{Peers, Ports, System};
use tempfile::TempDir;
use tokio::net::TcpStream;

use crate::http::post;
use crate::node::Node;
use crate::patience::until;

/// An etcd that is a cluster of its own. Dropping it ends it.
pub struct Etcd {
    _node: Node,
    ports: Ports,
    _folder: TempDir,
}

impl Etcd {
    /// Starts it with additional flags, and waits until it serves. Returns `None`, and reports the test as skipped, if `program` is
    /// not installed.
    pub fn start(program: &str, flags: &[&str]) -> Option<Self> {
        has_or_skips(program).then_some(())?;
        let (ports, folder) = (Ports::reserve().expect("there are free ports"), crate::programs::folder());
        let node = spawn_member(program, folder.path(), &ports.address(1), &ports.peers([1], 10), flags);
        let read = || post(&ports.address(1), "/v3/kv/range", &[], r#"{"key": "AA=="}"#);
        until(read, |response| matches!(response, Ok((200, _)))).expect("it serves");
        Some(Self { _node: node, ports, _folder: folder })
    }

    /// Its address for clients.
    pub fn address(&self) -> String {
        self.ports.address(1)
    }
}

/// Starts the last of `peers` as a real etcd, and does not wait for it.
pub fn spawn_member(program: &str, folder: &Path, client: &str, peers: &Peers, flags: &[&str]) -> Node {
    let id = *peers.keys().next_back().expect("a cluster has a member");
    let mut node = Node::of(System::Etcd, folder, id).with(&System::Etcd.flags(id, client, peers)).with(flags);
    node.set_program(program);
    node.spawn();
    node
}

/// A gRPC client of the server at `address`.
///
/// # Panics
/// If it is not reachable.
pub async fn connect(address: &str) -> Client {
    let stream = TcpStream::connect(address).await.expect("the server listens");
    stream.set_nodelay(true).expect("the socket is open");
    Client::over(stream, address, false).await.expect("the server speaks HTTP/2")
}
