//! One node of the cluster and its process.

use std::fs::{self, File};
use std::os::fd::{AsFd, BorrowedFd};
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail};
use raftd_local::Process;
use raftd_local::certificates::server_flags;
use rustix::process::Signal;

use super::control::ProcessState;
use super::folder::Folder;
use super::formation::Formation;
use super::links::Links;
use crate::child::bound_to_us;

/// After SIGTERM a server transfers leadership, drains its requests and syncs; one that takes longer is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// A node, running or not.
pub(crate) struct Server {
    id: u64,
    address: String,
    running: Option<Running>,
    /// How the last process ended, in words.
    last_end: String,
}

struct Running {
    process: Process,
    is_paused: bool,
    /// Whether a command asked for its end.
    end_requested: bool,
    /// When it is killed, if it was asked to stop.
    stop_deadline: Option<Instant>,
}

/// How a server's process ended.
pub(crate) struct End {
    /// In words.
    pub(crate) how: String,
    /// Whether a command asked for it.
    pub(crate) requested: bool,
}

impl Server {
    /// A node that is not running yet.
    pub(crate) fn new(id: u64, address: String) -> Self {
        Self { id, address, running: None, last_end: "not started".to_owned() }
    }

    pub(crate) fn id(&self) -> u64 {
        self.id
    }

    pub(crate) fn address(&self) -> &str {
        &self.address
    }

    pub(crate) fn state(&self) -> ProcessState {
        match &self.running {
            None => ProcessState::Ended { how: self.last_end.clone() },
            Some(Running { process, is_paused: true, .. }) => ProcessState::Paused { pid: process.pid().as_raw_pid() },
            Some(Running { process, .. }) => ProcessState::Running { pid: process.pid().as_raw_pid() },
        }
    }

    /// Whether it is running or paused.
    pub(crate) fn has_process(&self) -> bool {
        self.running.is_some()
    }

    /// Readable when the process has ended; `None` if there is none.
    pub(crate) fn end_source(&self) -> Option<BorrowedFd<'_>> {
        self.running.as_ref().map(|running| running.process.as_fd())
    }

    /// Starts the server on its data. It dials its peers through `links`.
    ///
    /// # Errors
    /// If it is running, or its process cannot be started. Errors of the server itself go to its log.
    pub(crate) fn start(&mut self, folder: &Folder, formation: &Formation, links: &Links, raftd: &Path) -> Result<()> {
        if self.running.is_some() {
            bail!("node {} is running", self.id);
        }
        let mut command = self.command(folder, formation, links, raftd)?;
        let process = Process::start(&mut command).with_context(|| format!("cannot start node {}", self.id))?;
        self.running = Some(Running { process, is_paused: false, end_requested: false, stop_deadline: None });
        Ok(())
    }

    fn command(&self, folder: &Folder, formation: &Formation, links: &Links, raftd: &Path) -> Result<Command> {
        let data = folder.data_directory(self.id);
        fs::create_dir_all(&data).with_context(|| format!("cannot create {}", data.display()))?;
        let path = folder.log_file(self.id);
        let log = File::options().create(true).append(true).open(&path);
        let log = log.with_context(|| format!("cannot open {}", path.display()))?;
        let mut command = bound_to_us(raftd);
        command.arg("--id").arg(self.id.to_string()).arg("--data-dir").arg(data);
        let dial: Vec<String> = links.dialled_by(self.id).map(|(peer, proxy)| format!("{peer}={proxy}")).collect();
        command.arg("--listen").arg(&self.address).arg("--dial").arg(dial.join(","));
        // Through the proxies, so that a cut also stops requests to join. A server that is a member already sends none.
        let peers = links.dialled_by(self.id).filter(|(peer, _)| formation.nodes.contains_key(peer));
        let join: Vec<String> = peers.map(|(_, proxy)| proxy.to_string()).collect();
        if let Some(list) = formation.cluster_list() {
            command.arg("--cluster").arg(list);
        } else if !join.is_empty() {
            command.arg("--join").arg(join.join(","));
        }
        command.args(folder.certificates().iter().flat_map(|folder| server_flags(folder)));
        command.stdin(Stdio::null()).stdout(log.try_clone().context("out of file descriptors")?).stderr(log);
        Ok(command)
    }

    /// Kills the process.
    ///
    /// # Errors
    /// If there is none.
    pub(crate) fn kill(&mut self) -> Result<End> {
        self.running()?.end_requested = true;
        self.take_end()
    }

    /// Pauses the process.
    ///
    /// # Errors
    /// If there is none.
    pub(crate) fn pause(&mut self) -> Result<()> {
        let running = self.running()?;
        running.process.signal(Signal::STOP)?;
        running.is_paused = true;
        Ok(())
    }

    /// Resumes a paused process.
    ///
    /// # Errors
    /// If there is none.
    pub(crate) fn resume(&mut self) -> Result<()> {
        let running = self.running()?;
        running.process.signal(Signal::CONT)?;
        running.is_paused = false;
        Ok(())
    }

    /// Sends SIGTERM to the process, if there is one. A paused one is resumed, since it could not react.
    pub(crate) fn request_stop(&mut self) {
        if let Some(running) = &mut self.running {
            running.end_requested = true;
            running.stop_deadline.get_or_insert(Instant::now() + STOP_TIMEOUT);
            // Fails only if the process has ended.
            let _ = running.process.signal(Signal::TERM).and_then(|()| running.process.signal(Signal::CONT));
            running.is_paused = false;
        }
    }

    /// When the process is to be killed; `None` unless it was asked to stop.
    pub(crate) fn stop_deadline(&self) -> Option<Instant> {
        self.running.as_ref()?.stop_deadline
    }

    /// Waits for the end of a process that was asked to stop, and kills it at its deadline.
    ///
    /// # Errors
    /// If the system cannot wait for it.
    pub(crate) fn finish_stop(&mut self) -> Result<()> {
        let Some(Running { process, stop_deadline: Some(deadline), .. }) = &mut self.running else { return Ok(()) };
        let left = deadline.saturating_duration_since(Instant::now());
        if process.wait(left).context("cannot wait for a server")?.is_none() {
            eprintln!("node {} did not stop in time: killing it", self.id);
        }
        self.take_end().map(drop)
    }

    /// Takes the process, which is killed unless it has ended, and returns how it ended.
    ///
    /// # Errors
    /// If there is none.
    pub(crate) fn take_end(&mut self) -> Result<End> {
        let id = self.id;
        let mut running = self.running.take().ok_or_else(|| anyhow!("node {id} is not running"))?;
        let status = running.process.kill().with_context(|| format!("cannot wait for node {id}"))?;
        self.last_end = in_words(status);
        Ok(End { how: self.last_end.clone(), requested: running.end_requested })
    }

    fn running(&mut self) -> Result<&mut Running> {
        let (id, how) = (self.id, &self.last_end);
        self.running.as_mut().ok_or_else(|| anyhow!("node {id} is not running ({how}); start it with `restart {id}`"))
    }
}

/// How a process ended. The exit codes are those of `raftd`.
fn in_words(status: ExitStatus) -> String {
    use std::os::unix::process::ExitStatusExt;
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
