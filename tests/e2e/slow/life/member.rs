//! One machine: its addresses, its flags, its disk and its process.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use raftd_local::Process;
use raftd_local::ports::Ports;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::{http, raftd};
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flags {
    Native,
    Etcd,
}

/// The members that a machine's flags name, itself included: the slot of each, and its address for peers.
pub(super) type List = Vec<(u64, String)>;

pub(super) struct Member {
    flags: Flags,
    pub(super) slot: u64,
    pub(super) clients: String,
    pub(super) peers: String,
    pub(super) data: PathBuf,
    pub(super) list: List,
    /// Whether its flags say to join the listed members, rather than to form a cluster with them.
    pub(super) joins: bool,
    process: Option<Process>,
}

impl Member {
    pub(super) fn new(flags: Flags, slot: u64, ports: &Ports, folder: &Path) -> Self {
        let peers = ports.address(if flags == Flags::Etcd { 10 + slot } else { slot });
        let list = vec![(slot, peers.clone())];
        let data = folder.join(format!("m{slot}"));
        Self { flags, slot, clients: ports.address(slot), peers, data, list, joins: false, process: None }
    }

    /// Gives it another address of the loopback network.
    pub(super) fn move_to(&mut self, host: u8) {
        for address in [&mut self.clients, &mut self.peers] {
            *address = format!("127.0.0.{host}:{}", address.rsplit(':').next().unwrap());
        }
    }

    fn arguments(&self) -> String {
        let Self { slot, clients, peers, .. } = self;
        let joined = |item: fn(&(u64, String)) -> String| self.list.iter().map(item).collect::<Vec<_>>().join(",");
        if self.flags == Flags::Etcd {
            let list = joined(|(slot, address)| format!("m{slot}=http://{address}"));
            let state = if self.joins { "existing" } else { "new" };
            return format!(
                "etcd --name m{slot} --listen-client-urls http://{clients} --advertise-client-urls http://{clients} \
                 --listen-peer-urls http://{peers} --initial-advertise-peer-urls http://{peers} --initial-cluster {list} \
                 --initial-cluster-state {state} --heartbeat-interval 50 --election-timeout 500"
            );
        }
        let others: Vec<&str> = self.list.iter().filter(|(other, _)| other != slot).map(|(_, at)| &**at).collect();
        let cluster = if self.joins {
            format!("--join {}", others.join(","))
        } else {
            format!("--cluster {}", joined(|(slot, address)| format!("{slot}={address}")))
        };
        format!("--id {slot} --listen {clients} {cluster} --heartbeat-interval 50ms --election-timeout 500ms..1s")
    }

    pub(super) fn start(&mut self) {
        let log = File::options().create(true).append(true).open(self.log()).unwrap();
        let mut command = raftd();
        command.args(self.arguments().split_whitespace()).arg("--data-dir").arg(&self.data);
        let mut process = Process::start(command.stdout(Stdio::piped()).stderr(log)).unwrap();

        let line = process.first_line(PATIENCE).unwrap();
        assert!(line.is_some_and(|line| line.starts_with("ready")), "{}", self.arguments());
        self.process = Some(process);
    }

    pub(super) fn kill(&mut self) {
        self.process = None;
    }

    pub(super) fn lose_disk(&mut self) {
        self.kill();
        std::fs::remove_dir_all(&self.data).unwrap();
    }

    pub(super) fn wait_for_its_exit(&mut self) {
        let status = self.process.take().unwrap().wait(PATIENCE).unwrap();
        assert!(status.is_some_and(|status| status.success()), "{status:?}");
    }

    /// Repeats a call of etcd's API until it succeeds.
    pub(super) fn call(&self, path: &str, request: &Value) -> Value {
        let call = || http::post(&self.clients, &format!("/v3/{path}"), &[], &request.to_string());
        let (_, body) = until(call, |response| matches!(response, Ok((200, _)))).unwrap();
        serde_json::from_str(&body).unwrap()
    }

    pub(super) fn id(&self) -> u64 {
        let status = self.call("maintenance/status", &json!({}));
        status["header"]["member_id"].as_str().unwrap().parse().unwrap()
    }

    fn log(&self) -> PathBuf {
        self.data.with_extension("log")
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = raftd_local::log::last_lines(&self.log(), 30).unwrap_or_default();
            println!("--- {}\n{log}", self.arguments());
        }
    }
}
