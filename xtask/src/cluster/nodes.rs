//! The servers of a running cluster and their links, and each thing that can be done to them. Nothing here waits for a server, except
//! [`Nodes::stop_all`].

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use raftd_local::ports::is_free;

use super::control::NodeReport;
use super::faults::{Fault, FaultEvent, Faults};
use super::folder::Folder;
use super::formation::Formation;
use super::links::{Link, LinkChange, Links, Selection};
use super::server::{End, Server};
use super::sieve::MessageKind;

/// The nodes of a running cluster. Dropping it kills the servers.
pub(crate) struct Nodes {
    folder: Folder,
    formation: Formation,
    raftd: PathBuf,
    /// One for each node of `formation`.
    servers: BTreeMap<u64, Server>,
    links: Links,
    faults: Faults,
}

impl Nodes {
    /// Opens the links and starts all servers.
    ///
    /// # Errors
    /// If a link cannot be opened, or a process cannot be started.
    pub(crate) fn start(folder: Folder, formation: Formation, raftd: PathBuf) -> Result<Self> {
        let links = Links::open(&formation)?;
        let mut servers = BTreeMap::new();
        for (&id, address) in &formation.nodes {
            let mut server = Server::new(id, address.clone());
            server.start(&folder, &formation, &links, &raftd)?;
            servers.insert(id, server);
        }
        Ok(Self { folder, formation, raftd, servers, links, faults: Faults::new() })
    }

    pub(crate) fn formation(&self) -> &Formation {
        &self.formation
    }

    pub(crate) fn links(&self) -> &Links {
        &self.links
    }

    pub(crate) fn servers(&self) -> impl Iterator<Item = &Server> {
        self.servers.values()
    }

    pub(crate) fn faults(&self) -> Vec<FaultEvent> {
        self.faults.events()
    }

    pub(crate) fn reports(&self) -> Vec<NodeReport> {
        let report = |server: &Server| NodeReport {
            id: server.id(),
            address: server.address().to_owned(),
            process: server.state(),
        };
        self.servers().map(report).collect()
    }

    /// The server of a node.
    ///
    /// # Errors
    /// If the node is unknown.
    pub(crate) fn server(&mut self, id: u64) -> Result<&mut Server> {
        self.formation.address(id)?;
        self.servers.get_mut(&id).context("each node has a server")
    }

    /// Kills a server.
    ///
    /// # Errors
    /// If it is unknown or not running.
    pub(crate) fn kill(&mut self, id: u64) -> Result<End> {
        self.inject(id, Fault::Kill, Server::kill)
    }

    /// Pauses a server.
    ///
    /// # Errors
    /// If it is unknown or not running.
    pub(crate) fn pause(&mut self, id: u64) -> Result<()> {
        self.inject(id, Fault::Pause, Server::pause)
    }

    /// Resumes a server.
    ///
    /// # Errors
    /// If it is unknown or not running.
    pub(crate) fn resume(&mut self, id: u64) -> Result<()> {
        self.inject(id, Fault::Resume, Server::resume)
    }

    /// Does something to a server, and records `fault` if that changed its state.
    fn inject<T>(&mut self, id: u64, fault: Fault, action: impl FnOnce(&mut Server) -> Result<T>) -> Result<T> {
        let server = self.server(id)?;
        let (before, at) = (server.state(), Instant::now());
        let result = action(server)?;
        if server.state() != before {
            self.faults.record(at, id, fault);
        }
        Ok(result)
    }

    /// Takes the process of a server that has ended, or has not stopped in time.
    ///
    /// # Errors
    /// If there is none.
    pub(crate) fn take_end(&mut self, id: u64) -> Result<End> {
        let end = self.server(id)?.take_end()?;
        if !end.requested {
            self.faults.record(Instant::now(), id, Fault::Kill);
        }
        Ok(end)
    }

    /// Starts a server that has ended, on its data.
    ///
    /// # Errors
    /// If it is unknown or running, or its process cannot be started.
    pub(crate) fn start_again(&mut self, id: u64) -> Result<()> {
        let at = Instant::now();
        let server = self.servers.get_mut(&id).with_context(|| format!("node {id} was removed"))?;
        server.start(&self.folder, &self.formation, &self.links, &self.raftd)?;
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

    /// Starts a new server, which requests to join. Returns its ID.
    ///
    /// # Errors
    /// If the cluster is full, or the server cannot be started; then nothing is changed.
    pub(crate) fn add(&mut self) -> Result<u64> {
        let mut formation = self.formation.clone();
        let id = formation.add(is_free)?;
        let mut server = Server::new(id, formation.address(id)?.to_owned());
        server.start(&self.folder, &formation, &self.links, &self.raftd)?;
        self.folder.keep(&formation)?;
        self.formation = formation;
        self.servers.insert(id, server);
        Ok(id)
    }

    /// Notes that an added node is a voter.
    ///
    /// # Errors
    /// If the cluster's file cannot be written.
    pub(crate) fn note_voter(&mut self, id: u64) -> Result<()> {
        self.formation.note_voter(id);
        self.folder.keep(&self.formation)
    }

    /// Kills a node that is no member any more, and deletes its data, so that its ID can be used again.
    ///
    /// # Errors
    /// If its data cannot be deleted, or the cluster's file cannot be written.
    pub(crate) fn remove(&mut self, id: u64) -> Result<()> {
        self.change_links(Some(&Selection::Around(id)), LinkChange::Heal)?;
        let server = self.server(id)?;
        if server.has_process() {
            server.kill()?;
        }
        self.folder.remove_data(id)?;
        self.servers.remove(&id);
        self.formation.remove(id);
        self.folder.keep(&self.formation)
    }

    /// Stops all servers at the same time, and waits for that.
    ///
    /// # Errors
    /// If the system cannot wait for one.
    pub(crate) fn stop_all(&mut self) -> Result<()> {
        self.servers.values_mut().for_each(Server::request_stop);
        self.servers.values_mut().try_for_each(Server::finish_stop)
    }
}
