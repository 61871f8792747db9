//! One server under test.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Write;
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use raftd_local::Process;
use raftd_local::log::last_lines;
use raftd_local::wait::wait_readable;
use rustix::fs::inotify::{self, CreateFlags, WatchFlags};
use rustix::process::{Resource, Rlimit, Signal, WaitId, WaitIdOptions, getrlimit, prlimit, waitid};

use crate::programs::programs;
use crate::stalled::Stalled;

/// A server that neither gets ready nor ends within this time is broken. Recovery takes a fraction of it in every test.
const PATIENCE: Duration = Duration::from_secs(60);

/// A node: its data directory, its flags, and its process while it runs.
#[derive(Debug)]
pub struct Node {
    id: u64,
    data: PathBuf,
    log: PathBuf,
    flags: Vec<String>,
    /// A program with its arguments that runs the server; usually none.
    runner: Vec<String>,
    /// The server of another release; `None` for that of this tree.
    program: Option<PathBuf>,
    process: Option<Process>,
    /// Where it listened when it was last ready.
    address: String,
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
    /// A node that is not running yet. Its data goes to `nID` in `folder`, its log to `nID.log`. `flags` are those of `raftd`
    /// without `--id` and `--data-dir`.
    pub fn new(folder: &Path, id: u64, flags: &[&str]) -> Self {
        Self {
            id,
            data: folder.join(format!("n{id}")),
            log: folder.join(format!("n{id}.log")),
            flags: flags.iter().map(|flag| (*flag).to_owned()).collect(),
            runner: Vec::new(),
            program: None,
            process: None,
            address: String::new(),
        }
    }

    /// The node ID.
    pub fn id(&self) -> u64 {
        self.id
    }

    /// The data directory.
    pub fn data(&self) -> &Path {
        &self.data
    }

    /// The listen address in its last `ready` line.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Sets the flags of its next start.
    pub fn set_flags(&mut self, flags: &[&str]) {
        self.flags = flags.iter().map(|flag| (*flag).to_owned()).collect();
    }

    /// Sets the program, with its arguments, that runs the server from its next start on; an empty list for none. The server must
    /// stay our child.
    pub fn run_under(&mut self, runner: &[&str]) {
        self.runner = runner.iter().map(|word| (*word).to_owned()).collect();
    }

    /// Sets the server of another release for its next start.
    pub fn set_program(&mut self, raftd: &Path) {
        self.program = Some(raftd.to_owned());
    }

    /// Starts the server and waits until it is ready or has ended.
    ///
    /// # Panics
    /// If it is running, cannot be executed, does neither, or prints something else than the `ready` line.
    pub fn try_start(&mut self) -> Started {
        assert!(self.process.is_none(), "node {} is running", self.id);
        let log = File::options().create(true).append(true).open(&self.log).expect("the test's folder is writable");
        let mut command = command(&self.runner, self.program.as_deref());
        command.arg("--id").arg(self.id.to_string()).arg("--data-dir").arg(&self.data).args(&self.flags);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(log);
        let mut process = Process::start(&mut command).expect("raftd was built and can be executed");
        let line = process.first_line(PATIENCE).expect("standard output is piped");
        self.process = Some(process);
        match line {
            Some(line) if line.is_empty() => Started::Ended(self.wait()),
            Some(line) => {
                let address = line.strip_prefix(&format!("ready id={} listen=", self.id));
                self.address = address.unwrap_or_else(|| panic!("{line:?}\n{}", self.log_text())).to_owned();
                Started::Ready
            }
            None => panic!("node {} is not ready after {PATIENCE:?}\n{}", self.id, self.log_text()),
        }
    }

    /// Starts the server and waits until it is ready.
    ///
    /// # Panics
    /// As [`Node::try_start`], and if it ends.
    pub fn start(&mut self) {
        if let Started::Ended(status) = self.try_start() {
            panic!("node {} ended at its start: {status}\n{}", self.id, self.log_text());
        }
    }

    /// Whether the server is running.
    pub fn is_running(&mut self) -> bool {
        self.process.as_mut().is_some_and(|process| matches!(process.wait(Duration::ZERO), Ok(None)))
    }

    /// Kills the server with SIGKILL and waits for its end.
    ///
    /// # Panics
    /// If it is not running.
    pub fn kill(&mut self) {
        self.signal(Signal::KILL);
        self.wait();
    }

    /// Sends SIGTERM and waits for the end.
    ///
    /// # Panics
    /// If it is not running, or does not end.
    pub fn terminate(&mut self) -> ExitStatus {
        self.signal(Signal::TERM);
        self.wait()
    }

    /// Pauses the server.
    ///
    /// # Panics
    /// If it is not running.
    pub fn pause(&self) {
        self.signal(Signal::STOP);
        // On a busy machine its threads continue until one of them has taken the signal.
        let stopped = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        waitid(WaitId::Pid(self.process().pid()), stopped).unwrap_or_else(|error| panic!("node {}: {error}", self.id));
    }

    /// Resumes a paused server.
    ///
    /// # Panics
    /// If it is not running.
    pub fn resume(&self) {
        self.signal(Signal::CONT);
    }

    /// Sends a signal.
    ///
    /// # Panics
    /// If it is not running.
    pub fn signal(&self, signal: Signal) {
        self.process().signal(signal).unwrap_or_else(|error| panic!("node {}: {error}", self.id));
    }

    /// Waits for the end of the server.
    ///
    /// # Panics
    /// If it is not running, or does not end.
    pub fn wait(&mut self) -> ExitStatus {
        let mut process = self.process.take().unwrap_or_else(|| panic!("node {} is not running", self.id));
        let status = process.wait(PATIENCE).expect("the server is our child");
        status.unwrap_or_else(|| panic!("node {} does not end\n{}", self.id, self.log_text()))
    }

    /// The memory that the server uses, in bytes (`VmRSS`).
    ///
    /// # Panics
    /// If it is not running.
    pub fn resident_bytes(&self) -> u64 {
        self.memory_bytes("VmRSS:")
    }

    /// The most memory that the server has used since its start, in bytes (`VmHWM`).
    ///
    /// # Panics
    /// If it is not running.
    pub fn peak_resident_bytes(&self) -> u64 {
        self.memory_bytes("VmHWM:")
    }

    fn memory_bytes(&self, label: &str) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.process().pid()));
        let status = status.expect("Linux has /proc");
        let line = status.lines().find_map(|line| line.strip_prefix(label)).expect("a running process has memory");
        let kib: u64 = line.trim().trim_end_matches("kB").trim().parse().expect("memory is a number of kB");
        kib * 1024
    }

    /// The ID of its process.
    ///
    /// # Panics
    /// If it is not running.
    pub fn pid(&self) -> rustix::process::Pid {
        self.process().pid()
    }

    /// Sets how many files the server may open (`RLIMIT_NOFILE`); those that are open stay open. Returns the previous limit.
    ///
    /// # Panics
    /// If it is not running.
    pub fn limit_open_files(&self, limit: Option<u64>) -> Option<u64> {
        let Rlimit { maximum, .. } = getrlimit(Resource::Nofile);
        let before = prlimit(Some(self.process().pid()), Resource::Nofile, Rlimit { current: limit, maximum });
        before.expect("a process may limit its children").current
    }

    /// Stalls the server's disk: stops the only thread that writes to it. `None`, and a skipped test, if the
    /// system does not allow that.
    ///
    /// # Panics
    /// If it is not running, or has no such thread.
    pub fn stall_disk(&self) -> Option<Stalled> {
        Stalled::stop(self.process().pid(), "raft-disk")
    }

    /// Stops the thread of the server's event loop, like [`Node::stall_disk`].
    pub fn stall_event_loop(&self) -> Option<Stalled> {
        Stalled::stop(self.process().pid(), "raft-node")
    }

    /// What the server logged, over all its starts.
    pub fn log_text(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// Waits until the log contains `text`.
    ///
    /// # Panics
    /// If it does not.
    #[track_caller]
    pub fn wait_for_log(&self, text: &str) {
        let changes = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK).expect("Linux has inotify");
        inotify::add_watch(&changes, &self.log, WatchFlags::MODIFY).expect("the log exists");
        let deadline = Instant::now() + PATIENCE;
        while !self.log_text().contains(text) {
            let left = deadline.checked_duration_since(Instant::now());
            assert!(left.is_some(), "node {} does not log {text:?}", self.id);
            wait_readable(&[changes.as_fd()], left).expect("the descriptor is open");
            let _ = rustix::io::read(&changes, &mut [0; 4096]);
        }
    }

    fn process(&self) -> &Process {
        self.process.as_ref().unwrap_or_else(|| panic!("node {} is not running", self.id))
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // Before the log is read, so that it is complete.
        self.process = None;
        if std::thread::panicking() {
            let _ = writeln!(
                std::io::stderr(),
                "--- {}\n{}",
                self.log.display(),
                last_lines(&self.log, 60).unwrap_or_default()
            );
        }
    }
}

/// A `raftd` command without flags, and without the environment variables that `raftd` reads.
pub fn raftd() -> Command {
    command(&[], None)
}

fn command(runner: &[String], program: Option<&Path>) -> Command {
    let raftd = program.unwrap_or_else(|| &programs().raftd).as_os_str();
    let mut words = runner.iter().map(OsStr::new).chain([raftd]);
    let mut command = Command::new(words.next().unwrap_or(raftd));
    command.args(words);
    for (name, _) in std::env::vars_os() {
        if name.to_str().is_some_and(|name| name.starts_with("RAFTD_")) {
            command.env_remove(name);
        }
    }
    command
}
