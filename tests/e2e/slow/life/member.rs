//! One machine: its addresses, its flags, its disk and its process.

use std::path::Path;

use raftd_local::{Peers, Ports, System};
use raftd_tests::patience::until;
use raftd_tests::{Node, http};
use serde_json::{Value, json};

pub(super) struct Member {
    flags: System,
    pub(super) slot: u64,
    pub(super) clients: String,
    pub(super) peers: String,
    /// The members that its flags name, itself included, by slot.
    pub(super) list: Peers,
    /// Whether its flags say to join the listed members, rather than to form a cluster with them.
    pub(super) joins: bool,
    pub(super) node: Node,
}

impl Member {
    pub(super) fn new(flags: System, slot: u64, ports: &Ports, folder: &Path) -> Self {
        let list = ports.peers([slot], if flags == System::Etcd { 10 } else { 0 });
        let node = Node::of(flags, folder, slot);
        Self { flags, slot, clients: ports.address(slot), peers: list[&slot].clone(), list, joins: false, node }
    }

    /// Gives it another address of the loopback network.
    pub(super) fn move_to(&mut self, host: u8) {
        for address in [&mut self.clients, &mut self.peers] {
            *address = format!("127.0.0.{host}:{}", address.rsplit(':').next().unwrap());
        }
    }

    pub(super) fn start(&mut self) {
        let mut line = self.flags.flags(self.slot, &self.clients, &self.list).join(" ");
        if self.flags == System::Etcd {
            let state = if self.joins { "existing" } else { "new" };
            line += &format!(" --initial-cluster-state {state} --heartbeat-interval 50 --election-timeout 500");
        } else {
            if self.joins {
                let others: Vec<&str> = self.list.values().map(String::as_str).filter(|at| *at != self.peers).collect();
                line = format!("--listen {} --join {}", self.clients, others.join(","));
            }
            line += " --heartbeat-interval 50ms --election-timeout 500ms..1s";
        }
        self.node.set_flags(&line.split(' ').collect::<Vec<_>>());
        self.node.start();
    }

    pub(super) fn lose_disk(&mut self) {
        if self.node.is_running() {
            self.node.kill();
        }
        std::fs::remove_dir_all(self.node.data()).unwrap();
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
}
