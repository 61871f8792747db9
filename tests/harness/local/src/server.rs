//! The launcher of real nodes, for local clusters, benchmarks and tests.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::child::bind_to_us;
use crate::patience::PATIENCE;
use crate::process::Process;
use crate::system::System;

/// A node, running or not. Its process ends when it is dropped, and when this program is killed.
#[derive(Debug)]
pub struct Server {
    /// Whose flags it takes.
    pub system: System,
    /// Its number in the cluster.
    pub id: u64,
    /// Its data directory.
    pub data: PathBuf,
    /// The file with its output, over all its starts.
    pub log: PathBuf,
    process: Option<Process>,
}

impl Server {
    /// A node that is not running yet. Its data goes to `nID` in `folder`, and its log to `nID.log`.
    pub fn new(system: System, folder: &Path, id: u64) -> Self {
        Self::with_paths(system, id, folder.join(format!("n{id}")), folder.join(format!("n{id}.log")))
    }

    /// Likewise, with other paths.
    pub fn with_paths(system: System, id: u64, data: PathBuf, log: PathBuf) -> Self {
        Self { system, id, data, log, process: None }
    }

    /// Starts `program` as this node, on its data.
    pub fn start(&mut self, program: Command, flags: &[impl AsRef<OsStr>]) -> Result<()> {
        self.spawn(program, flags, self.open_log()?.into()).map(drop)
    }

    /// Likewise, and waits for the `ready` line of raftd. The line is empty if the server has ended instead.
    pub fn start_and_wait(&mut self, program: Command, flags: &[impl AsRef<OsStr>]) -> Result<String> {
        let line = self.spawn(program, flags, Stdio::piped())?.first_line(PATIENCE)?;
        line.with_context(|| format!("node {} is not ready after {PATIENCE:?}", self.id))
    }

    fn spawn(&mut self, mut program: Command, flags: &[impl AsRef<OsStr>], stdout: Stdio) -> Result<&mut Process> {
        ensure!(self.process.is_none(), "node {} is running", self.id);
        self.system.identify(&mut program, self.id, &self.data).args(flags);
        bind_to_us(&mut program).stdin(Stdio::null()).stdout(stdout).stderr(self.open_log()?);
        let process = Process::start(&mut program).with_context(|| format!("cannot start node {}", self.id))?;
        Ok(self.process.insert(process))
    }

    fn open_log(&self) -> Result<File> {
        let folder = fs::create_dir_all(self.log.with_file_name(""));
        let file = folder.and_then(|()| File::options().create(true).append(true).open(&self.log));
        file.with_context(|| format!("cannot open {}", self.log.display()))
    }

    /// Its process, from the start until [`Server::wait`] or [`Server::kill`].
    pub fn process(&self) -> Result<&Process> {
        self.process.as_ref().with_context(|| format!("node {} is not running", self.id))
    }

    /// Whether it has a process that has not ended.
    pub fn is_running(&mut self) -> bool {
        self.process.as_mut().is_some_and(|process| matches!(process.wait(Duration::ZERO), Ok(None)))
    }

    /// Waits for the end of its process, and returns how it ended.
    pub fn wait(&mut self) -> Result<ExitStatus> {
        self.take_process()?.wait(PATIENCE)?.with_context(|| format!("node {} does not end", self.id))
    }

    /// Kills its process with SIGKILL, unless it has ended already, and returns how it ended.
    pub fn kill(&mut self) -> Result<ExitStatus> {
        Ok(self.take_process()?.kill()?)
    }

    fn take_process(&mut self) -> Result<Process> {
        self.process.take().with_context(|| format!("node {} is not running", self.id))
    }

    /// What it has logged, over all its starts.
    pub fn log_text(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }
}
