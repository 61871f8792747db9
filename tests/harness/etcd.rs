//! A real etcd to compare with, and a client for both.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use etcd_api::Client;
use raftd_local::ports::Ports;
use raftd_local::process::Process;
use raftd_local::skips::has_or_skips;
use tempfile::TempDir;
use tokio::net::TcpStream;

use crate::http::post;

/// Only to fail instead of hanging.
const PATIENCE: Duration = Duration::from_secs(60);

/// A cluster of etcd. Dropping it ends it.
pub struct Etcd {
    /// The process of each member.
    members: Vec<Process>,
    ports: Ports,
    _folder: TempDir,
}

impl Etcd {
    /// Starts `size` members with additional flags, and waits until they serve. Returns `None`, and reports the test as skipped,
    /// if `program` is not installed.
    ///
    /// # Panics
    /// If it does not start.
    pub fn start_program(program: &str, size: u64, flags: &[&str]) -> Option<Self> {
        has_or_skips(program).then_some(())?;
        let (ports, folder) = (Ports::reserve().expect("there are free ports"), crate::programs::folder());
        let url = |number| format!("http://{}", ports.address(number));
        let cluster: Vec<_> = (1..=size).map(|id| format!("n{id}={}", url(size + id))).collect();
        let start = |id| {
            let (client, peer, mut command) = (url(id), url(size + id), Command::new(program));
            command.args(["--name", &format!("n{id}"), "--initial-cluster", &cluster.join(",")]);
            command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
            command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
            command.arg("--data-dir").arg(folder.path().join(format!("n{id}"))).stderr(Stdio::null());
            Process::start(command.args(flags)).expect("etcd starts")
        };
        let (etcd, began) = (Self { members: (1..=size).map(start).collect(), ports, _folder: folder }, Instant::now());
        for address in etcd.endpoints() {
            while !post(&address, "/v3/kv/range", &[], r#"{"key": "AA=="}"#).is_ok_and(|(status, _)| status == 200) {
                assert!(began.elapsed() < PATIENCE, "etcd does not serve at {address}");
                std::thread::yield_now();
            }
        }
        Some(etcd)
    }

    /// The address of each member for clients.
    pub fn endpoints(&self) -> Vec<String> {
        (1..=self.members.len() as u64).map(|id| self.ports.address(id)).collect()
    }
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
