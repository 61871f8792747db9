//! Processes of `mini-raftd`, on free ports and a real disk.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use raftd_local::child::bound_to_us;
use raftd_local::ports::Ports;
use raftd_local::process::Process;
use raftd_tests::Ctl;
use raftd_tests::patience::{PATIENCE, until};
use raftd_tests::programs::{folder, mini_raftd};
use rustix::process::Signal;
use tempfile::TempDir;

pub(super) struct Nodes {
    pub(super) ids: Vec<u64>,
    running: BTreeMap<u64, Process>,
    ports: Ports,
    folder: TempDir,
}

impl Nodes {
    /// Starts a new cluster, and waits until all its nodes are ready.
    pub(super) fn start(count: u64) -> Self {
        let ports = Ports::reserve().unwrap();
        let mut nodes = Self { ids: (1..=count).collect(), running: BTreeMap::new(), ports, folder: folder() };
        nodes.start_nodes(&nodes.ids.clone());
        nodes
    }

    pub(super) fn start_nodes(&mut self, ids: &[u64]) {
        for &id in ids {
            let log = File::options().create(true).append(true).open(self.path(&format!("n{id}.txt"))).unwrap();
            let process = Process::start(self.command_of(id).stdout(Stdio::piped()).stderr(log)).unwrap();
            self.running.insert(id, process);
        }

        for id in ids {
            let line = self.running.get_mut(id).unwrap().first_line(PATIENCE).unwrap().unwrap_or_default();
            assert!(line.starts_with(&format!("n{id} is ready")), "{line}");
        }
    }

    pub(super) fn command_of(&self, id: u64) -> Command {
        self.command(&[&id.to_string(), &self.list(&self.ids), &format!("n{id}")])
    }

    pub(super) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = bound_to_us(mini_raftd());
        command.args(arguments).current_dir(self.folder.path());
        command
    }

    /// The argument that lists these nodes.
    pub(super) fn list(&self, ids: &[u64]) -> String {
        Vec::from_iter(ids.iter().map(|&id| format!("{id}={}", self.ports.address(id)))).join(",")
    }

    pub(super) fn kill(&mut self, id: u64) {
        self.running.remove(&id).unwrap().kill().unwrap();
    }

    pub(super) fn signal(&self, id: u64, signal: Signal) {
        self.running[&id].signal(signal).unwrap();
    }

    #[cfg(target_os = "linux")]
    pub(super) fn pid(&self, id: u64) -> rustix::process::Pid {
        self.running[&id].pid()
    }

    pub(super) fn endpoints(&self, ids: &[u64]) -> Vec<String> {
        ids.iter().map(|&id| self.ports.address(id)).collect()
    }

    /// `raftctl`, which knows only these nodes at first.
    pub(super) fn ctl(&self, ids: &[u64]) -> Ctl {
        Ctl::new(&self.endpoints(ids).join(","))
    }

    pub(super) fn leader(&self) -> u64 {
        until(|| self.ctl(&self.ids).run(&["status"]).json()["leader"].as_u64(), Option::is_some).unwrap()
    }

    pub(super) fn others(&self, id: u64) -> Vec<u64> {
        self.ids.iter().copied().filter(|other| *other != id).collect()
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// What a node has printed, in all its runs.
    pub(super) fn output(&self, id: u64) -> String {
        std::fs::read_to_string(self.path(&format!("n{id}.txt"))).unwrap_or_default()
    }
}

impl Drop for Nodes {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.ids.iter().for_each(|&id| eprintln!("{}", self.output(id)));
        }
    }
}

/// Runs a node that must refuse to start, and returns its error.
#[track_caller]
pub(super) fn error_of(mut command: Command) -> String {
    let log = tempfile::NamedTempFile::new().unwrap();
    let mut process = Process::start(command.stdout(Stdio::piped()).stderr(log.reopen().unwrap())).unwrap();

    assert_eq!(process.first_line(PATIENCE).unwrap().as_deref(), Some(""), "it ends without becoming ready");
    assert_eq!(process.reap().unwrap().code(), Some(1));

    let text = std::fs::read_to_string(log.path()).unwrap();
    text.split_once("error: ").unwrap_or_else(|| panic!("{text}")).1.to_owned()
}
