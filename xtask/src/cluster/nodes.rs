//! The servers of a running cluster and their links, and each thing that can be done to them. Nothing here waits for a server.

use std::collections::BTreeMap;
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};
use raftd_local::certificates::server_flags;
use raftd_local::ports::is_free;
use raftd_local::tools::remove_folder;
use raftd_local::{Server, System};
use rustix::process::Signal;
use tokio::sync::broadcast;

use super::control::{Event, NodeReport, ProcessState};
use super::faults::{Fault, Faults};
use super::folder::Folder;
use super::formation::Formation;
use super::links::{Link, LinkChange, Links, Selection};
use super::sieve::MessageKind;

/// A front that falls further behind is disconnected.
const MAX_UNREAD_ENDS: usize = 256;

/// The nodes of a running cluster. Dropping it kills the servers.
pub(crate) struct Nodes {
    folder: Folder,
    raftd: PathBuf,
    /// One for each node of `formation`.
    nodes: BTreeMap<u64, Node>,
    pub(crate) formation: Formation,
    pub(crate) links: Links,
    pub(crate) faults: Faults,
    /// Announces the end of each server.
    pub(crate) ends: broadcast::Sender<Event>,
}

struct Node {
    server: Server,
    report: NodeReport,
    /// Whether a command has asked for the end of the process.
    is_stopping: bool,
}

impl Nodes {
    /// Opens the links and starts all servers.
    pub(crate) async fn start(folder: Folder, formation: Formation, raftd: PathBuf) -> Result<Self> {
        let links = Links::open(&formation).await?;
        let ends = broadcast::Sender::new(MAX_UNREAD_ENDS);
        let mut all = Self { folder, raftd, nodes: BTreeMap::new(), formation, links, faults: Faults::new(), ends };
        for id in all.ids() {
            all.nodes.insert(id, all.launch(id, &all.formation)?);
        }
        Ok(all)
    }

    /// Starts a server on its data. It dials its peers through the links.
    fn launch(&self, id: u64, formation: &Formation) -> Result<Node> {
        let address = formation.address(id)?.to_owned();
        let dial: Vec<String> = self.links.dialled_by(id).map(|(peer, proxy)| format!("{peer}={proxy}")).collect();
        let mut flags = vec![format!("--listen={address}"), format!("--dial={}", dial.join(","))];
        // Through the proxies, so that a cut also stops requests to join. A server that is a member already sends none.
        let peers = self.links.dialled_by(id).filter(|(peer, _)| formation.nodes.contains_key(peer));
        let join: Vec<String> = peers.map(|(_, proxy)| proxy.to_string()).collect();
        if let Some(list) = formation.cluster_list() {
            flags.push(format!("--cluster={list}"));
        } else if !join.is_empty() {
            flags.push(format!("--join={}", join.join(",")));
        }
        flags.extend(self.folder.certificates().iter().flat_map(|folder| server_flags(folder)));

        let mut server =
            Server::with_paths(System::Raftd, id, self.folder.data_directory(id), self.folder.log_file(id));
        server.start(Command::new(&self.raftd), &flags)?;
        let process = ProcessState::Running { pid: server.process()?.pid().as_raw_pid() };
        Ok(Node { server, report: NodeReport { id, address, process }, is_stopping: false })
    }

    pub(crate) fn ids(&self) -> Vec<u64> {
        self.formation.nodes.keys().copied().collect()
    }

    pub(crate) fn reports(&self) -> Vec<NodeReport> {
        self.nodes.values().map(|node| node.report.clone()).collect()
    }

    /// A node whose process is running or paused.
    fn running(&mut self, id: u64) -> Result<&mut Node> {
        self.formation.address(id)?;
        let node = self.nodes.get_mut(&id).context("each node has a server")?;
        if let ProcessState::Ended { how } = &node.report.process {
            bail!("node {id} is not running ({how}); start it with `restart {id}`");
        }
        Ok(node)
    }

    pub(crate) fn kill(&mut self, id: u64) -> Result<()> {
        self.running(id)?.is_stopping = true;
        self.faults.record(Instant::now(), id, Fault::Kill);
        self.end(id, in_words)
    }

    pub(crate) fn pause(&mut self, id: u64) -> Result<()> {
        self.signal(id, Signal::STOP, Fault::Pause, |pid| ProcessState::Paused { pid })
    }

    pub(crate) fn resume(&mut self, id: u64) -> Result<()> {
        self.signal(id, Signal::CONT, Fault::Resume, |pid| ProcessState::Running { pid })
    }

    /// Sends a signal that leads to `state`, and records `fault` if that is a change.
    fn signal(&mut self, id: u64, signal: Signal, fault: Fault, state: fn(i32) -> ProcessState) -> Result<()> {
        let at = Instant::now();
        let node = self.running(id)?;
        let process = node.server.process()?;
        process.signal(signal)?;
        let state = state(process.pid().as_raw_pid());
        if state != node.report.process {
            node.report.process = state;
            self.faults.record(at, id, fault);
        }
        Ok(())
    }

    /// Sends SIGTERM, unless the server has ended or is stopping. A paused one is resumed, since it could not react.
    pub(crate) fn request_stop(&mut self, id: u64) -> Result<()> {
        let Some(node) = self.running(id).ok().filter(|node| !node.is_stopping) else { return Ok(()) };
        let process = node.server.process()?;
        process.signal(Signal::TERM)?;
        process.signal(Signal::CONT)?;
        node.is_stopping = true;
        node.report.process = ProcessState::Running { pid: process.pid().as_raw_pid() };
        Ok(())
    }

    pub(crate) fn is_stopping(&self, id: u64) -> bool {
        self.nodes.get(&id).is_some_and(|node| node.is_stopping)
    }

    /// Announces the servers that have ended.
    pub(crate) fn reap(&mut self) -> Result<()> {
        for id in self.ids() {
            if self.running(id).is_ok_and(|node| !node.server.is_running()) {
                self.end(id, in_words)?;
            }
        }
        Ok(())
    }

    /// Kills a server unless it has ended, and announces its end.
    fn end(&mut self, id: u64, describe: fn(ExitStatus) -> String) -> Result<()> {
        let node = self.running(id)?;
        let how = describe(node.server.kill()?);
        node.report.process = ProcessState::Ended { how: how.clone() };
        let requested = std::mem::take(&mut node.is_stopping);
        if !requested {
            self.faults.record(Instant::now(), id, Fault::Kill);
        }
        // It fails if no front is listening.
        let _ = self.ends.send(Event { id, how, requested });
        Ok(())
    }

    /// Starts a server that has ended, on its data.
    pub(crate) fn start_again(&mut self, id: u64) -> Result<()> {
        ensure!(self.running(id).is_err(), "node {id} is running");
        let at = Instant::now();
        self.nodes.insert(id, self.launch(id, &self.formation)?);
        self.faults.record(at, id, Fault::Restart);
        Ok(())
    }

    /// Changes the selected links, or all, at once.
    ///
    /// # Errors
    /// If the selection is invalid; then nothing is changed.
    pub(crate) fn change_links(&mut self, selection: Option<&Selection>, change: LinkChange) -> Result<()> {
        let links = Selection::resolve(selection, &self.formation)?;
        let at = Instant::now();
        for link in self.links.change(&links, change)? {
            let fault = match change {
                LinkChange::Cut => Fault::Cut { peer: link.to },
                LinkChange::Heal => Fault::Heal { peer: link.to },
                LinkChange::Delay { ms } => Fault::Delay { peer: link.to, ms },
            };
            self.faults.record(at, link.from, fault);
        }
        Ok(())
    }

    /// Makes a link drop its next message of a kind.
    ///
    /// # Errors
    /// If the link is unknown or encrypted.
    pub(crate) fn drop_next(&self, link: Link, message: MessageKind) -> Result<()> {
        Selection::resolve(Some(&Selection::OneWay(link)), &self.formation)?;
        ensure!(
            self.folder.certificates().is_none(),
            "TLS hides single messages from the proxies; cut the link instead"
        );
        self.links.drop_next(link, message);
        Ok(())
    }

    /// Records the messages that the proxies have dropped.
    pub(crate) fn record_drops(&mut self) {
        for (Link { from, to: peer }, (message, at)) in self.links.take_dropped() {
            let fault = match message {
                MessageKind::Heartbeat => Fault::DropHeartbeat { peer },
                MessageKind::Append => Fault::DropAppend { peer },
                MessageKind::Ack => Fault::DropAck { peer },
            };
            self.faults.record(at, from, fault);
        }
    }

    /// Starts a new server, which requests to join. Returns its ID. If that fails, nothing is changed.
    pub(crate) fn add(&mut self) -> Result<u64> {
        let mut formation = self.formation.clone();
        let id = formation.add(is_free)?;
        let node = self.launch(id, &formation)?;
        self.folder.keep(&formation)?;
        self.formation = formation;
        self.nodes.insert(id, node);
        Ok(id)
    }

    /// Notes that an added node is a voter.
    pub(crate) fn note_voter(&mut self, id: u64) -> Result<()> {
        self.formation.note_voter(id);
        self.folder.keep(&self.formation)
    }

    /// Kills a node that is no member any more, and deletes its data, so that its ID can be used again.
    pub(crate) fn remove(&mut self, id: u64) -> Result<()> {
        self.change_links(Some(&Selection::Around(id)), LinkChange::Heal)?;
        if let Ok(node) = self.running(id) {
            node.is_stopping = true;
            self.end(id, |_| "removed".to_owned())?;
        }
        remove_folder(&self.folder.data_directory(id))?;
        self.nodes.remove(&id);
        self.formation.remove(id);
        self.folder.keep(&self.formation)
    }
}

/// How a process ended. The exit codes are those of `raftd`.
fn in_words(status: ExitStatus) -> String {
    match (status.code(), status.signal()) {
        (Some(0), _) => "stopped".to_owned(),
        (Some(1), _) => "exit code 1: failed at run time".to_owned(),
        (Some(2), _) => "exit code 2: invalid flags or configuration".to_owned(),
        (Some(3), _) => {
            "exit code 3: the data directory is locked, belongs to another node, or has another version".to_owned()
        }
        (Some(4), _) => "exit code 4: unrecoverable corruption in the data directory".to_owned(),
        (Some(code), _) => format!("exit code {code}"),
        (None, Some(9)) => "killed by SIGKILL".to_owned(),
        (None, Some(signal)) => format!("killed by signal {signal}"),
        (None, None) => status.to_string(),
    }
}
