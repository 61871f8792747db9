//! A cluster whose nodes each have a [host](raftd_hosts) of their own, with links that a test can slow down or break.

use std::path::Path;

use raftd_hosts::{Host, Hosts, address};
use tempfile::TempDir;

use crate::ctl::Ctl;
use crate::node::Node;
use crate::programs::folder;

/// The host without a node. Node N runs on host N.
pub const CLIENTS: Host = 0;

/// The timers of `docs/operate/sites.md` for round trips of up to 100 ms.
pub const CONTINENT_TIMERS: [&str; 4] = ["--election-timeout", "1s..2s", "--heartbeat-interval", "100ms"];
/// Those for up to 300 ms.
pub const WORLD_TIMERS: [&str; 4] = ["--election-timeout", "3s..6s", "--heartbeat-interval", "300ms"];

const PORT: u16 = 7001;
/// Without users and TLS, a node serves other hosts only with these.
const OPEN: [&str; 3] = ["--insecure", "--protocols", "etcd,kv,redis"];

/// Dropping it kills the servers and removes their folder, unless the test has failed.
#[derive(Debug)]
pub struct Sites {
    nodes: Vec<Node>,
    hosts: Hosts,
    folder: TempDir,
}

impl Sites {
    /// Creates the hosts of `size` nodes and of the clients, and runs `test` on the latter. No node is running yet. On a machine that
    /// cannot have hosts, the test is reported as skipped.
    pub fn run(size: Host, test: impl FnOnce(&mut Self)) {
        // This builds the programs, for which cargo may need the real network.
        let folder = folder();
        let Some(hosts) = Hosts::new_or_skip(size + 1) else { return };
        let mut sites = Self { nodes: Vec::new(), hosts: hosts.clone(), folder };
        hosts.on(CLIENTS, || test(&mut sites));
    }

    /// The hosts, and the links between them.
    pub fn hosts(&self) -> &Hosts {
        &self.hosts
    }

    /// The folder with the nodes' data and logs.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Starts a node on its host. `flags` are those of `raftd` without `--id` and `--data-dir`.
    pub fn start_node(&mut self, id: Host, flags: &[&str]) {
        self.start_closed_node(id, &[flags, &OPEN].concat());
    }

    /// The same without `--insecure` and `--protocols`.
    pub fn start_closed_node(&mut self, id: Host, flags: &[&str]) {
        let mut node = Node::new(self.folder.path(), id.into(), flags);
        self.hosts.on(id, || node.start());
        self.nodes.push(node);
    }

    /// Adds a node that has no flags yet, and is not running.
    pub fn add_node(&mut self, id: Host) {
        self.nodes.push(Node::new(self.folder.path(), id.into(), &[]));
    }

    /// Starts a new cluster of these voters with additional flags, and waits until the first of them leads.
    ///
    /// # Panics
    /// If it does not.
    pub fn start_voters(&mut self, ids: &[Host], flags: &[&str]) {
        let members: Vec<String> = ids.iter().copied().map(member).collect();
        for &id in ids {
            self.start_node(id, &[&["--listen", &endpoint(id), "--cluster", &members.join(",")], flags].concat());
        }
        let ctl = ctl(ids).with("--timeout", "60s");
        ctl.run(&["set", "started", "1"]).done();
        ctl.transfer_leadership(ids.first().copied().map(u64::from));
    }

    /// Starts a node that joins through node 1, with additional flags.
    pub fn start_joining(&mut self, id: Host, flags: &[&str]) {
        self.start_node(id, &[&["--listen", &endpoint(id), "--join", &endpoint(1)], flags].concat());
    }

    /// A node that has been started.
    ///
    /// # Panics
    /// If the ID is unknown.
    pub fn node(&mut self, id: Host) -> &mut Node {
        let found = self.nodes.iter_mut().find(|node| node.id() == u64::from(id));
        found.unwrap_or_else(|| panic!("unknown node {id}"))
    }
}

impl Drop for Sites {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("kept the nodes' folder: {}", self.folder.path().display());
            self.folder.disable_cleanup(true);
        }
    }
}

/// The address of a node.
pub fn endpoint(id: Host) -> String {
    address(id, PORT).to_string()
}

/// The addresses of these nodes, separated by commas.
pub fn endpoints(ids: &[Host]) -> String {
    ids.iter().copied().map(endpoint).collect::<Vec<_>>().join(",")
}

/// `ID=HOST:PORT`, as for `member add`.
pub fn member(id: Host) -> String {
    format!("{id}={}", endpoint(id))
}

/// A client that knows these nodes.
pub fn ctl(ids: &[Host]) -> Ctl {
    Ctl::new(&endpoints(ids))
}
