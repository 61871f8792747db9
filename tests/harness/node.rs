//! One server under test. The methods panic where a [`Server`] fails, as it does if a process is needed and not running.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

use raftd_local::log::last_lines;
use raftd_local::{Server, System, usage};
use rustix::process::{Pid, Resource, Rlimit, Signal, WaitId, WaitIdOptions, getrlimit, prlimit, waitid};

use crate::patience::until;
use crate::programs::{command_under, programs};
use crate::stalled::Stalled;

/// A server, and how it is started next. It prints its log if the test fails.
#[derive(Debug)]
pub struct Node {
    server: Server,
    flags: Vec<String>,
    /// A program with its arguments that runs the server; usually none.
    runner: Vec<String>,
    /// `None` for the `raftd` of this tree.
    program: Option<PathBuf>,
    /// The ID and the address in its last `ready` line.
    ready: (u64, String),
}

/// The outcome of a start.
#[derive(Debug)]
pub enum Started {
    /// The server is ready.
    Ready,
    /// The server ended instead.
    Ended(ExitStatus),
}

impl Node {
    /// A node that is not running yet, and will work in `folder`. `flags` are those of `raftd` without `--id` and `--data-dir`.
    pub fn new(folder: &Path, id: u64, flags: &[&str]) -> Self {
        Self::of(System::Raftd, folder, id).with(flags)
    }

    /// Likewise for any system, and without flags. Unless it gets another program, a node of [`System::Etcd`] runs `raftd etcd`.
    pub fn of(system: System, folder: &Path, id: u64) -> Self {
        let server = Server::new(system, folder, id);
        Self { server, flags: Vec::new(), runner: Vec::new(), program: None, ready: (id, String::new()) }
    }

    /// Adds flags.
    #[must_use]
    pub fn with(mut self, flags: &[impl ToString]) -> Self {
        self.flags.extend(flags.iter().map(ToString::to_string));
        self
    }

    /// The node ID. With etcd's flags, it is known after the first start.
    pub fn id(&self) -> u64 {
        self.ready.0
    }

    /// The data directory.
    pub fn data(&self) -> &Path {
        &self.server.data
    }

    /// The listen address in its last `ready` line.
    pub fn address(&self) -> &str {
        &self.ready.1
    }

    /// Sets the flags of its next start.
    pub fn set_flags(&mut self, flags: &[impl ToString]) {
        self.flags = flags.iter().map(ToString::to_string).collect();
    }

    /// Sets the program, with its arguments, that runs the server from its next start on; an empty list for none. The server must
    /// stay our child.
    pub fn run_under(&mut self, runner: &[&str]) {
        self.runner = runner.iter().map(|word| (*word).to_owned()).collect();
    }

    /// Sets the server of another release or system for its next start.
    pub fn set_program(&mut self, program: impl Into<PathBuf>) {
        self.program = Some(program.into());
    }

    fn command(&self) -> Command {
        let mut command = command_under(&self.runner, self.program.as_ref().unwrap_or_else(|| &programs().raftd));
        let imitates_etcd = self.server.system == System::Etcd && self.program.is_none();
        command.args(imitates_etcd.then_some("etcd")).current_dir(self.server.log.with_file_name(""));
        command
    }

    /// Starts a server that prints no `ready` line.
    pub fn spawn(&mut self) {
        self.server.start(self.command(), &self.flags).expect("the server starts");
    }

    /// Starts the server and waits until it is ready or has ended. Its first output must be the `ready` line.
    pub fn try_start(&mut self) -> Started {
        let line = self.server.start_and_wait(self.command(), &self.flags).expect("the server starts");
        if line.is_empty() {
            return Started::Ended(self.wait());
        }
        let (id, address) = line.strip_prefix("ready id=").and_then(|rest| rest.split_once(" listen=")).expect(&line);
        self.ready = (id.parse().expect(&line), address.to_owned());
        assert!(self.id() == self.server.id || self.server.system == System::Etcd, "{line}");
        Started::Ready
    }

    /// Starts the server and waits until it is ready.
    pub fn start(&mut self) {
        if let Started::Ended(status) = self.try_start() {
            panic!("node {} ended at its start: {status}", self.id());
        }
    }

    /// Whether the server is running.
    pub fn is_running(&mut self) -> bool {
        self.server.is_running()
    }

    /// Kills the server with SIGKILL and waits for its end.
    pub fn kill(&mut self) {
        self.server.kill().expect("the server is running");
    }

    /// Sends SIGTERM and waits for the end.
    pub fn terminate(&mut self) -> ExitStatus {
        self.signal(Signal::TERM);
        self.wait()
    }

    /// Pauses the server.
    pub fn pause(&self) {
        self.signal(Signal::STOP);
        // On a busy machine its threads continue until one of them has taken the signal.
        let stopped = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        waitid(WaitId::Pid(self.pid()), stopped).expect("the server is our child");
    }

    /// Resumes a paused server.
    pub fn resume(&self) {
        self.signal(Signal::CONT);
    }

    /// Sends a signal.
    pub fn signal(&self, signal: Signal) {
        self.server.process().and_then(|process| Ok(process.signal(signal)?)).expect("the server is running");
    }

    /// Waits for the end of the server.
    pub fn wait(&mut self) -> ExitStatus {
        self.server.wait().expect("the server ends")
    }

    /// The memory that the server uses.
    pub fn resident_bytes(&self) -> u64 {
        usage::resident_bytes(self.pid()).expect("the server is running")
    }

    /// The most memory that the server has used since its start.
    pub fn peak_resident_bytes(&self) -> u64 {
        usage::peak_resident_bytes(self.pid()).expect("the server is running")
    }

    /// The ID of its process.
    pub fn pid(&self) -> Pid {
        self.server.process().expect("the server is running").pid()
    }

    /// Sets how many files the server may open (`RLIMIT_NOFILE`); those that are open stay open. Returns the previous limit.
    pub fn limit_open_files(&self, limit: Option<u64>) -> Option<u64> {
        let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
        let before = prlimit(Some(self.pid()), Resource::Nofile, Rlimit { current: limit, maximum });
        before.expect("a process may limit its children").current
    }

    /// Stalls the server's disk: stops the only thread that writes to it. `None`, and a skipped test, if the
    /// system does not allow that.
    pub fn stall_disk(&self) -> Option<Stalled> {
        Stalled::stop(self.pid(), "raft-disk")
    }

    /// Stops the thread of the server's event loop, like [`Node::stall_disk`].
    pub fn stall_event_loop(&self) -> Option<Stalled> {
        Stalled::stop(self.pid(), "raft-node")
    }

    /// What the server logged, over all its starts.
    pub fn log_text(&self) -> String {
        self.server.log_text()
    }

    /// Waits until the log contains `text`.
    #[track_caller]
    pub fn wait_for_log(&self, text: &str) {
        until(|| self.log_text(), |log| log.contains(text));
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // Before the log is read, so that it is complete.
        let _ = self.server.kill();
        if std::thread::panicking() {
            let log = last_lines(&self.server.log, 60).unwrap_or_default();
            let _ = writeln!(std::io::stderr(), "--- {}: {}\n{log}", self.server.log.display(), self.flags.join(" "));
        }
    }
}

/// A `raftd` command without flags, and without the environment variables that `raftd` reads.
pub fn raftd() -> Command {
    command_under(&[""; 0], &programs().raftd)
}
