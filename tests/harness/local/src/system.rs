//! The kinds of servers, and the flags that make each a node of a cluster.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

/// Whose flags a server takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum System {
    /// raftd of any release
    Raftd,
    /// etcd, or `raftd etcd`
    Etcd,
    /// Redis or Valkey, where the first node is the primary
    Redis,
}

/// The `HOST:PORT` at which each node serves its peers, by ID.
pub type Peers = BTreeMap<u64, String>;

impl System {
    /// Adds the flags that name a node and its data directory.
    pub fn identify<'a>(self, command: &'a mut Command, id: u64, data: &Path) -> &'a mut Command {
        match self {
            Self::Raftd => command.args(["--id", &id.to_string(), "--data-dir"]).arg(data),
            Self::Etcd => command.args(["--name", &format!("n{id}"), "--data-dir"]).arg(data),
            Self::Redis => {
                // Redis does not create it, and says so if it is missing.
                let _ = std::fs::create_dir_all(data);
                command.arg("--dir").arg(data)
            }
        }
    }

    /// The flags with which node `id` forms a cluster with `peers`, and serves clients at `client`. For etcd that may be a URL.
    ///
    /// # Panics
    /// If the node is not among the peers.
    pub fn flags(self, id: u64, client: &str, peers: &Peers) -> Vec<String> {
        let peer = peers.get(&id).expect("a node is a member of its cluster");
        let list = self.list(peers);
        let line = match self {
            Self::Raftd if peer == client => format!("--listen {client} --cluster {list}"),
            Self::Raftd => format!("--listen {client} --peer-listen {peer} --cluster {list}"),
            Self::Etcd => {
                let scheme = if client.contains("://") { "" } else { "http://" };
                format!(
                    "--listen-client-urls {scheme}{client} --advertise-client-urls {scheme}{client} \
                     --listen-peer-urls http://{peer} --initial-advertise-peer-urls http://{peer} --initial-cluster {list}"
                )
            }
            Self::Redis => {
                let primary = peers.values().next().filter(|first| *first != peer);
                let replica = primary.map(|primary| format!("--replicaof {}", primary.replace(':', " ")));
                format!("--bind {} {}", client.replace(':', " --port "), replica.unwrap_or_default())
            }
        };
        line.split_whitespace().map(str::to_owned).collect()
    }

    /// The value of `--cluster`, or of etcd's `--initial-cluster`.
    pub fn list(self, peers: &Peers) -> String {
        let member =
            |(id, peer)| if self == Self::Etcd { format!("n{id}=http://{peer}") } else { format!("{id}={peer}") };
        peers.iter().map(member).collect::<Vec<_>>().join(",")
    }
}
