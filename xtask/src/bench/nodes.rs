//! A cluster for a measurement. Its processes end with this program, and dropping it removes its data.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftd_local::certificates::Authority;
use raftd_local::hosts::{Host, address};
use raftd_local::{Hosts, Ports, Process};
use rustix::process::Signal;
use serde_json::Value;

use super::results::Figures;
use super::system::{Address, Programs, System, Tuning};
use super::tools::output_of;
use crate::child::bound_to_us;

/// A server that was killed while it wrote a snapshot may leave its file for good.
const SNAPSHOT_PATIENCE: Duration = Duration::from_secs(10);

/// The ports of a node that has a host of its own.
const CLIENT_PORT: u16 = 7001;
const PEER_PORT: u16 = 7002;

/// A cluster of one system.
pub(crate) struct Nodes<'a> {
    programs: &'a Programs,
    folder: PathBuf,
    addresses: Vec<Address>,
    tuning: Tuning,
    /// The `--protocol` of the load generator; at first the system's own.
    pub(crate) protocol: &'static str,
    /// By node; `None` if it was killed.
    processes: Vec<Option<Process>>,
    /// If set, node N runs on host N, and not on loopback.
    hosts: Option<Hosts>,
    /// Those of a cluster on loopback, which stay reserved while it runs.
    ports: Option<Ports>,
}

impl<'a> Nodes<'a> {
    /// Starts `count` nodes without data, and waits for a leader.
    pub(crate) fn start(programs: &'a Programs, folder: &Path, count: usize, tuning: Tuning) -> Result<Self> {
        let ports = Ports::reserve()?;
        // Several clusters of a system can run at once.
        let folder = folder.join(format!("{}-{}", programs.system.name(), ports.address(0)));
        let address = |id: u64| Address { client: ports.address(2 * id), peer: ports.address(2 * id + 1) };
        let addresses = (0..).take(count).map(address).collect();
        let mut nodes = Self::new(programs, folder, addresses, tuning);
        nodes.ports = Some(ports);
        (1..=count).try_for_each(|id| nodes.start_node(id))?;
        nodes.leader()?;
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
        if tuning == Tuning::WorldWithTls {
            let ips = members.iter().map(|host| (*address(*host, CLIENT_PORT).ip()).into());
            Authority::new(&folder, "ca")?.issue_for("server", ips)?;
        }
        let addresses_of = |host: &Host| Address {
            client: address(*host, CLIENT_PORT).to_string(),
            peer: address(*host, PEER_PORT).to_string(),
        };
        let mut nodes = Self::new(programs, folder, members.iter().map(addresses_of).collect(), tuning);
        nodes.hosts = Some(hosts.clone());
        (1..=members.len()).try_for_each(|id| nodes.start_node(id))?;
        Ok(nodes)
    }

    fn new(programs: &'a Programs, folder: PathBuf, addresses: Vec<Address>, tuning: Tuning) -> Self {
        let processes = addresses.iter().map(|_| None).collect();
        let protocol = programs.system.protocol();
        Self { programs, folder, addresses, tuning, protocol, processes, hosts: None, ports: None }
    }

    /// The folder with the nodes' data and logs.
    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    /// What node `id` has logged, over all its starts.
    pub(crate) fn log_text(&self, id: usize) -> Result<String> {
        fs::read_to_string(self.log(id)).with_context(|| format!("cannot read the log of node {id}"))
    }

    pub(crate) const fn system(&self) -> System {
        self.programs.system
    }

    /// The loopback port on which the leader serves clients.
    pub(crate) fn leader_port(&self) -> Result<&str> {
        let address = self.addresses.get(self.leader()? - 1).context("the leader is a node")?;
        address.client.rsplit(':').next().context("an address has a port")
    }

    /// The process of a running node.
    pub(crate) fn running(&self, id: usize) -> Result<&Process> {
        self.processes.get(id - 1).and_then(Option::as_ref).context("the node is not running")
    }

    /// Waits until no node has the temporary file of a snapshot, or of Valkey's rewrite.
    pub(crate) fn wait_for_snapshots(&self) {
        let is_temporary =
            |name: &str| name.starts_with("temp-") || (name.starts_with("snapshot-") && name.contains('.'));
        let is_writing = |id| {
            let mut files = fs::read_dir(self.data(id)).into_iter().flatten().flatten();
            files.any(|file| is_temporary(&file.file_name().to_string_lossy()))
        };
        let begun = Instant::now();
        while (1..=self.addresses.len()).any(is_writing) && begun.elapsed() < SNAPSHOT_PATIENCE {
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Waits until node `id` has every write before this call.
    pub(crate) fn wait_until_caught_up(&self, id: usize, marker: &str) -> Result<()> {
        self.at_leader(&["mark", marker])?;
        self.measure(&["until-served", "marker", marker], id)?;
        Ok(())
    }

    /// Starts a node that is not running, on its data.
    pub(crate) fn start_node(&mut self, id: usize) -> Result<()> {
        let data = self.data(id);
        fs::create_dir_all(&data).with_context(|| format!("cannot create {}", data.display()))?;
        let log = File::options().create(true).append(true).open(self.log(id))?;
        let mut command = self.programs.serve(id, &data, &self.addresses, self.tuning)?;
        command.stdout(log.try_clone()?).stderr(log);
        let started = match &self.hosts {
            Some(hosts) => hosts.on(Host::try_from(id)?, || Process::start(&mut command)),
            None => Process::start(&mut command),
        };
        *self.process(id)? = Some(started.context("cannot start a server")?);
        Ok(())
    }

    /// Kills a node with SIGKILL, if it is running, and waits for its end.
    pub(crate) fn kill(&mut self, id: usize) -> Result<()> {
        *self.process(id)? = None;
        Ok(())
    }

    /// Sends a signal to a running node.
    pub(crate) fn signal(&self, id: usize, signal: Signal) -> Result<()> {
        self.running(id)?.signal(signal).with_context(|| format!("cannot send a signal to node {id}"))
    }

    /// The leader's ID; waits until there is one.
    pub(crate) fn leader(&self) -> Result<usize> {
        let answer = self.ask(&["leader"], &self.endpoints(1))?;
        let leader = answer.get("leader").and_then(Value::as_str).context("the load generator names no leader")?;
        let index = self.addresses.iter().position(|address| address.client == leader);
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
        for (index, process) in self.processes.iter().enumerate() {
            if let Some(process) = process {
                command.args(["--server", &format!("{}={}", process.pid(), self.data(index + 1).display())]);
            }
        }
        command
    }

    /// All client addresses, that of node `first` first.
    pub(crate) fn endpoints(&self, first: usize) -> String {
        let all = self.addresses.iter().map(|address| address.client.as_str());
        let from_first: Vec<&str> = all.clone().cycle().skip(first - 1).take(all.len()).collect();
        from_first.join(",")
    }

    fn ask(&self, arguments: &[&str], endpoints: &str) -> Result<Value> {
        let text = output_of(&mut self.loader(arguments, endpoints))?;
        let last = text.lines().last().unwrap_or("null");
        serde_json::from_str(last).with_context(|| format!("the load generator printed {last}"))
    }

    fn data(&self, id: usize) -> PathBuf {
        self.folder.join(format!("n{id}"))
    }

    fn log(&self, id: usize) -> PathBuf {
        self.folder.join(format!("n{id}.log"))
    }

    fn process(&mut self, id: usize) -> Result<&mut Option<Process>> {
        id.checked_sub(1).and_then(|index| self.processes.get_mut(index)).with_context(|| format!("unknown node {id}"))
    }
}

impl Drop for Nodes<'_> {
    fn drop(&mut self) {
        self.processes.clear();
        // What cannot be removed is removed by the next run.
        let _ = remove(&self.folder);
    }
}

/// Removes a folder with all that is in it, if it exists.
pub(crate) fn remove(folder: &Path) -> Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(error).with_context(|| format!("cannot remove {}", folder.display()))
        }
        Ok(()) | Err(_) => Ok(()),
    }
}
