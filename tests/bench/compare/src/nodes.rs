//! A cluster for a measurement. Its processes end with this program, and dropping it removes its data.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result};
use raftd_hosts::{Host, Hosts, address};
use raftd_local::certificates::Authority;
use raftd_local::child::bound_to_us;
use raftd_local::patience::within;
use raftd_local::tools::remove_folder;
use raftd_local::{Peers, Ports, Server};
use serde_json::Value;

use crate::results::Figures;
use crate::slow_disk::SlowDisk;
use crate::system::{Programs, System, Tuning};
use crate::tools::output_of;

/// A server that was killed while it wrote a snapshot may leave its file for good.
const SNAPSHOT_PATIENCE: Duration = Duration::from_secs(10);

/// The ports of a node that has a host of its own.
const CLIENT_PORT: u16 = 7001;
const PEER_PORT: u16 = 7002;

/// A cluster of one system.
pub(crate) struct Nodes<'a> {
    programs: &'a Programs,
    folder: PathBuf,
    /// The addresses for clients.
    addresses: Vec<String>,
    peers: Peers,
    tuning: Tuning,
    /// The `--protocol` of the load generator; at first the system's own.
    pub(crate) protocol: &'static str,
    servers: Vec<Server>,
    /// One for each server, or none.
    disks: Vec<SlowDisk>,
    /// If set, node N runs on host N, and not on loopback.
    hosts: Option<Hosts>,
    /// Those of a cluster on loopback, which stay reserved while it runs.
    ports: Option<Ports>,
}

impl<'a> Nodes<'a> {
    /// Starts `count` nodes without data, and waits for a leader.
    pub(crate) fn start(programs: &'a Programs, folder: &Path, count: usize, tuning: Tuning) -> Result<Self> {
        let nodes = Self::launch(programs, folder, count, tuning)?;
        nodes.leader()?;
        Ok(nodes)
    }

    /// Likewise, without asking for the leader, which needs a cluster without TLS.
    pub(crate) fn launch(programs: &'a Programs, folder: &Path, count: usize, tuning: Tuning) -> Result<Self> {
        let ports = Ports::reserve()?;
        // Several clusters of a system can run at once.
        let folder = folder.join(format!("{}-{}", programs.system.name(), ports.address(0)));
        if tuning.has_tls() {
            Authority::new(&folder, "ca")?.issue("server")?;
        }

        let address = |id: u64| [2 * id, 2 * id + 1].map(|number| ports.address(number));
        let addresses = (0..).take(count).map(address).collect();
        let mut nodes = Self::new(programs, folder, addresses, tuning);
        nodes.ports = Some(ports);
        (1..=count).try_for_each(|id| nodes.start_node(id))?;
        Ok(nodes)
    }

    /// Starts a node without data on each of `members`, which are the hosts from 1 on. Clients must run on one of the `hosts`.
    pub(crate) fn start_on(
        programs: &'a Programs,
        folder: &Path,
        hosts: &Hosts,
        members: &[Host],
        tuning: Tuning,
    ) -> Result<Self> {
        let folder = folder.join(format!("{}-on-hosts", programs.system.name()));
        if tuning.has_tls() {
            let ips = members.iter().map(|host| (*address(*host, CLIENT_PORT).ip()).into());
            Authority::new(&folder, "ca")?.issue_for("server", ips)?;
        }
        let addresses_of = |host: &Host| [CLIENT_PORT, PEER_PORT].map(|port| address(*host, port).to_string());
        let mut nodes = Self::new(programs, folder, members.iter().map(addresses_of).collect(), tuning);
        nodes.hosts = Some(hosts.clone());
        if tuning == Tuning::ContinentOnSlowDisks {
            nodes.disks = nodes.servers.iter().map(|server| SlowDisk::new(&server.data)).collect::<Result<_>>()?;
        }

        (1..=members.len()).try_for_each(|id| nodes.start_node(id))?;
        Ok(nodes)
    }

    /// Each node has an address for clients and one for peers. Valkey uses the first for both.
    fn new(programs: &'a Programs, folder: PathBuf, addresses: Vec<[String; 2]>, tuning: Tuning) -> Self {
        let system = programs.system;
        let for_peers =
            |[client, peer]: [String; 2]| if matches!(system, System::Valkey | System::Redis) { client } else { peer };
        let peers: Peers = (1..).zip(addresses.iter().cloned().map(for_peers)).collect();
        let addresses = addresses.into_iter().map(|[client, _]| client).collect();
        let servers = peers.keys().map(|id| Server::new(system.kind(), &folder, *id)).collect();
        let protocol = system.protocol();
        Self {
            programs,
            folder,
            addresses,
            peers,
            tuning,
            protocol,
            servers,
            disks: Vec::new(),
            hosts: None,
            ports: None,
        }
    }

    /// The folder with the nodes' data and logs.
    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(crate) const fn system(&self) -> System {
        self.programs.system
    }

    /// The loopback port on which the leader serves clients.
    pub(crate) fn leader_port(&self) -> Result<&str> {
        let address = self.addresses.get(self.leader()? - 1).context("the leader is a node")?;
        address.rsplit(':').next().context("an address has a port")
    }

    pub(crate) fn server(&self, id: usize) -> Result<&Server> {
        self.servers.get(id - 1).context("unknown node")
    }

    /// Waits until no node has the temporary file of a snapshot, or of Valkey's rewrite.
    pub(crate) fn wait_for_snapshots(&self) {
        let is_temporary =
            |name: &str| name.starts_with("temp-") || (name.starts_with("snapshot-") && name.contains('.'));
        let is_writing = |server: &Server| {
            let mut files = fs::read_dir(&server.data).into_iter().flatten().flatten();
            files.any(|file| is_temporary(&file.file_name().to_string_lossy()))
        };
        let _ = within(SNAPSHOT_PATIENCE, || self.servers.iter().any(is_writing), |is_busy| !is_busy);
    }

    /// Waits until node `id` has every write before this call.
    pub(crate) fn wait_until_caught_up(&self, id: usize, marker: &str) -> Result<()> {
        self.at_leader(&["mark", marker])?;
        self.measure(&["until-served", "marker", marker], id)?;
        Ok(())
    }

    /// Starts a node that is not running, on its data.
    pub(crate) fn start_node(&mut self, id: usize) -> Result<()> {
        let system = self.system();
        let (server, client) = self.servers.iter_mut().zip(&self.addresses).nth(id - 1).context("unknown node")?;
        let scheme = if system == System::Etcd && self.tuning.has_tls() { "https://" } else { "" };
        let mut flags = server.system.flags(server.id, &format!("{scheme}{client}"), &self.peers);
        flags.extend(system.flags(self.tuning));

        let mut program = match self.disks.get(id - 1) {
            Some(disk) => disk.command(&self.programs.server),
            None => Command::new(&self.programs.server),
        };
        program.current_dir(&self.folder);
        if self.hosts.is_some() && self.programs.system == System::Raftd {
            flags.push("--insecure".to_owned());
        }
        match &self.hosts {
            Some(hosts) => hosts.on(Host::try_from(id)?, || server.start(program, &flags)),
            None => server.start(program, &flags),
        }
    }

    /// Limits the disk of each node, with [`Tuning::ContinentOnSlowDisks`].
    pub(crate) fn set_disk_rate(&self, bytes_per_second: u64) -> Result<()> {
        self.disks.iter().try_for_each(|disk| disk.set_rate(bytes_per_second))
    }

    /// Kills a node with SIGKILL, and waits for its end.
    pub(crate) fn kill(&mut self, id: usize) -> Result<()> {
        self.servers.get_mut(id - 1).context("unknown node")?.kill().map(drop)
    }

    /// The leader's ID; waits until there is one.
    pub(crate) fn leader(&self) -> Result<usize> {
        let answer = self.ask(&["leader"], &self.endpoints(1))?;
        let leader = answer.get("leader").and_then(Value::as_str).context("the load generator names no leader")?;
        let index = self.addresses.iter().position(|address| address == leader);
        index.map(|index| index + 1).with_context(|| format!("the leader {leader} is not in this cluster"))
    }

    /// Runs the load generator to its end; requests go to node `first` if they can choose. Returns the figures of its last line.
    pub(crate) fn measure(&self, arguments: &[&str], first: usize) -> Result<Figures> {
        Ok(Figures::of(&self.ask(arguments, &self.endpoints(first))?))
    }

    /// Likewise, with the requests going to the leader.
    pub(crate) fn at_leader(&self, arguments: &[&str]) -> Result<Figures> {
        self.measure(arguments, self.leader()?)
    }

    /// The command of the load generator, with the processes of the servers.
    pub(crate) fn loader(&self, arguments: &[&str], endpoints: &str) -> Command {
        let mut command = bound_to_us(&self.programs.loader);
        command.args(arguments).args(["--protocol", self.protocol, "--endpoints", endpoints]).stdin(Stdio::null());
        for server in &self.servers {
            if let Ok(process) = server.process() {
                command.args(["--server", &format!("{}={}", process.pid(), server.data.display())]);
            }
        }
        command
    }

    /// All client addresses, that of node `first` first.
    pub(crate) fn endpoints(&self, first: usize) -> String {
        let all = self.addresses.iter().map(String::as_str);
        let from_first: Vec<&str> = all.clone().cycle().skip(first - 1).take(all.len()).collect();
        from_first.join(",")
    }

    fn ask(&self, arguments: &[&str], endpoints: &str) -> Result<Value> {
        let text = output_of(&mut self.loader(arguments, endpoints))?;
        let last = text.lines().last().unwrap_or("null");
        serde_json::from_str(last).with_context(|| format!("the load generator printed {last}"))
    }
}

impl Drop for Nodes<'_> {
    fn drop(&mut self) {
        self.servers.clear();
        // What cannot be removed is removed by the next run.
        let _ = remove_folder(&self.folder);
    }
}
