//! Several real servers that form one cluster.

use std::path::Path;

use raftd_local::{Ports, System};
use serde_json::Value;
use tempfile::TempDir;

use crate::ctl::Ctl;
use crate::node::Node;
use crate::patience::until;
use crate::programs::folder;

/// A cluster. Dropping it kills the servers and removes their folder, unless the test has failed.
#[derive(Debug)]
pub struct Cluster {
    nodes: Vec<Node>,
    list: String,
    ports: Ports,
    /// The ports of former addresses, reserved so that no other server listens there.
    former: Vec<Ports>,
    folder: TempDir,
}

impl Cluster {
    /// Starts nodes 1 to `size` and waits for a leader.
    ///
    /// # Panics
    /// If there is none.
    pub fn start(size: u64) -> Self {
        Self::start_with(size, &[])
    }

    /// As [`Cluster::start`], with additional flags for each node.
    ///
    /// # Panics
    /// As [`Cluster::start`].
    pub fn start_with(size: u64, flags: &[&str]) -> Self {
        let mut cluster = Self::new(size, flags);
        cluster.start_all();
        cluster.leader();
        cluster
    }

    /// A cluster whose nodes are not running yet.
    pub fn new(size: u64, flags: &[&str]) -> Self {
        let (ports, folder) = (reserve_ports(), folder());
        let list = System::Raftd.list(&ports.peers(1..=size, 0));
        let nodes = (1..=size).map(|id| Node::new(folder.path(), id, &[])).collect();
        let mut cluster = Self { nodes, list, ports, former: Vec::new(), folder };
        cluster.set_flags(flags);
        cluster
    }

    /// Sets the additional flags of each node, for its next start.
    pub fn set_flags(&mut self, flags: &[impl AsRef<str>]) {
        for node in &mut self.nodes {
            let address = self.ports.address(node.id());
            let all =
                ["--listen", &address, "--cluster", &self.list].into_iter().chain(flags.iter().map(AsRef::as_ref));
            node.set_flags(&all.collect::<Vec<_>>());
        }
    }

    /// Gives all nodes new addresses. They must not be running.
    pub fn move_all(&mut self) {
        self.former.push(std::mem::replace(&mut self.ports, reserve_ports()));
        self.list = System::Raftd.list(&self.ports.peers(self.ids(), 0));
        self.set_flags(&[""; 0]);
    }

    /// Starts all nodes that are not running.
    ///
    /// # Panics
    /// If one does not start.
    pub fn start_all(&mut self) {
        for node in &mut self.nodes {
            if !node.is_running() {
                node.start();
            }
        }
    }

    /// Adds a node that joins through nodes 1 and 2. It is not started.
    pub fn add_joining_node(&mut self, id: u64) -> &mut Node {
        let (address, seeds) = (self.ports.address(id), [1, 2].map(|seed| self.ports.address(seed)).join(","));
        self.add_node(id, &["--listen", &address, "--join", &seeds])
    }

    /// Adds a node with its own flags. It is not started.
    pub fn add_node(&mut self, id: u64, flags: &[&str]) -> &mut Node {
        self.nodes.push(Node::new(self.folder.path(), id, flags));
        self.node(id)
    }

    /// `ID=HOST:PORT`, as for `member add`.
    pub fn member(&self, id: u64) -> String {
        format!("{id}={}", self.ports.address(id))
    }

    /// Removes a stopped node from this list.
    pub fn forget(&mut self, id: u64) {
        self.nodes.retain(|node| node.id() != id);
    }

    /// Kills all nodes with SIGKILL at the same time.
    ///
    /// # Panics
    /// If one is not running.
    pub fn kill_all(&mut self) {
        self.nodes.iter().for_each(|node| node.signal(rustix::process::Signal::KILL));
        for node in &mut self.nodes {
            node.wait();
        }
    }

    /// The node IDs.
    pub fn ids(&self) -> Vec<u64> {
        self.nodes.iter().map(Node::id).collect()
    }

    /// A node.
    ///
    /// # Panics
    /// If the ID is unknown.
    pub fn node(&mut self, id: u64) -> &mut Node {
        self.nodes.iter_mut().find(|node| node.id() == id).unwrap_or_else(|| panic!("unknown node {id}"))
    }

    /// The log of a node so far; empty if the ID is unknown.
    #[must_use]
    pub fn log_of(&self, id: u64) -> String {
        self.nodes.iter().filter(|node| node.id() == id).map(Node::log_text).collect()
    }

    /// The value of `--cluster`.
    pub fn list(&self) -> &str {
        &self.list
    }

    /// The address of a node, also of one that does not exist.
    pub fn address(&self, id: u64) -> String {
        self.ports.address(id)
    }

    /// The folder with the nodes' data and logs.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The addresses of all nodes.
    pub fn endpoints(&self) -> Vec<String> {
        self.nodes.iter().map(|node| self.ports.address(node.id())).collect()
    }

    /// A client that knows all nodes.
    pub fn ctl(&self) -> Ctl {
        Ctl::new(&self.endpoints().join(","))
    }

    /// A client that knows one node.
    pub fn ctl_of(&self, id: u64) -> Ctl {
        Ctl::new(&self.ports.address(id))
    }

    /// Waits for a leader.
    ///
    /// # Panics
    /// If there is none after far more time than an election takes.
    pub fn leader(&self) -> u64 {
        let ctl = self.ctl();
        // A linearizable read waits until a leader has confirmed its leadership (§6.4).
        let ask = || (ctl.run(&["get", "is-there-a-leader"]), ctl.run(&["status"]).json());
        let leader_in = |status: &Value| status.get("leader")?.as_u64();
        let (_, status) = until(ask, |(read, status)| read.code <= 1 && leader_in(status).is_some());
        leader_in(&status).expect("there is a leader")
    }

    /// Waits until every node is at the highest feature level. Before that, the writes of the HTTP and etcd APIs wait.
    pub fn wait_for_feature_level(&self) {
        for node in &self.nodes {
            node.wait_for_log(&format!("feature level {}", kv_store::FEATURE_LEVEL));
        }
    }

    /// Waits until all nodes have the same state. Returns its hash.
    ///
    /// # Panics
    /// If the states stay different.
    pub fn common_hash(&self) -> String {
        let ask = || {
            // A linearizable read through a node waits until that node has caught up.
            for id in self.ids() {
                self.ctl_of(id).run(&["get", "is-there-a-leader"]);
            }
            self.ctl().run(&["hash"]).json()
        };
        let common = |answer: &Value| {
            let hashes = answer.get("hashes")?.as_object()?;
            let are_equal = hashes.len() == self.nodes.len() && answer.get("equal")? == true;
            hashes.values().next()?.as_str().filter(|_| are_equal).map(str::to_owned)
        };
        common(&until(ask, |answer| common(answer).is_some())).expect("the states are equal")
    }
}

fn reserve_ports() -> Ports {
    Ports::reserve().expect("ports are free")
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("kept the nodes' folder: {}", self.folder.path().display());
            self.folder.disable_cleanup(true);
        }
    }
}
