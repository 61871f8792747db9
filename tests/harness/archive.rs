//! An archive under test, with its commands and its archivers.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use raftd_local::Process;
use rustix::process::Signal;

use crate::http::scrape;
use crate::patience::{PATIENCE, until};
use crate::{Answer, Cluster, raftd};

/// Runs `raftd archive` in the folder of a cluster. At first the archive is the directory `archive` there, without a key.
#[derive(Clone, Debug)]
pub struct Archive {
    folder: PathBuf,
    variables: Vec<(String, String)>,
}

impl Archive {
    /// The archive of `cluster`.
    pub fn of(cluster: &Cluster) -> Self {
        let archive = Self { folder: cluster.folder().to_owned(), variables: Vec::new() };
        archive.with("RAFTD_ARCHIVE", "archive").with("RAFTCTL_ENDPOINTS", &cluster.endpoints().join(","))
    }

    /// Sets a variable. The commands inherit none, so they never see the developer's credentials.
    #[must_use]
    pub fn with(mut self, name: &str, value: &str) -> Self {
        self.variables.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Uses a key that consists of this letter.
    #[must_use]
    pub fn with_key(self, letter: &str) -> Self {
        let name = format!("{letter}.key");
        fs::write(self.folder.join(&name), letter.repeat(64) + "\n").expect("the folder is writable");
        self.with("RAFTD_ARCHIVE_KEY_FILE", &name)
    }

    /// The command with these words.
    pub fn command(&self, line: &str) -> Command {
        let mut command = raftd();
        command.arg("archive").args(line.split_whitespace()).current_dir(&self.folder).stdin(Stdio::null());
        command.env_clear().envs(self.variables.iter().cloned());
        command
    }

    /// Runs a command to its end.
    pub fn run(&self, line: &str) -> Answer {
        let output = self.command(line).output().expect("raftd was built");
        Answer {
            code: output.status.code().unwrap_or(-1),
            stdout: output.stdout,
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }

    /// Returns the output of a command that must succeed.
    #[track_caller]
    pub fn done(&self, line: &str) -> String {
        let answer = self.run(line);
        assert_eq!(answer.code, 0, "{answer:?}\n{}", self.log_text());
        answer.text()
    }

    /// Checks that a command fails with this status and these words.
    #[track_caller]
    pub fn refuses(&self, line: &str, code: i32, words: &str) {
        let answer = self.run(line);
        assert!(answer.code == code && answer.stderr.contains(words), "{answer:?}");
    }

    /// Starts an archiver with these flags.
    pub fn start(&self, flags: &str) -> Process {
        let log = File::options().create(true).append(true).open(self.folder.join("archiver.log"));
        Process::start(self.command(&format!("run {flags}")).stderr(log.expect("the folder is writable")))
            .expect("raftd was built")
    }

    /// Stops an archiver, which then stores all that is committed.
    #[track_caller]
    pub fn stop(&self, mut archiver: Process) {
        archiver.signal(Signal::TERM).expect("it is our child");
        let status = archiver.wait(PATIENCE).expect("it is our child");
        assert!(status.is_some_and(|status| status.success()), "{status:?}\n{}", self.log_text());
    }

    /// What all archivers have logged.
    pub fn log_text(&self) -> String {
        fs::read_to_string(self.folder.join("archiver.log")).unwrap_or_default()
    }

    /// Waits until it can restore what the cluster has applied, and returns that index. All nodes must be running.
    #[track_caller]
    pub fn wait_for(&self, cluster: &Cluster) -> u64 {
        let highest = |name| cluster.endpoints().iter().map(|address| metric(address, name)).max().unwrap_or(0);
        let applied = highest(APPLIED).max(1);
        until(|| (highest(STORED), self.log_text()), |(stored, _)| *stored >= applied);
        applied
    }

    /// The files in `log` or `base` of its first cluster, in order.
    pub fn files(&self, kind: &str) -> Vec<PathBuf> {
        let clusters = entries(&self.folder.join("archive"));
        entries(&clusters.first().expect("it has a cluster").join(kind))
    }
}

/// The metric of a node's applied index.
pub const APPLIED: &str = "raftd_server_proposals_applied_total";
/// The metric of the index that the archive can restore.
pub const STORED: &str = "raftd_archive_stored_index";

fn metric(address: &str, name: &str) -> u64 {
    scrape(address).get(name).map_or(0, |value| *value as u64)
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<_> = folder.read_dir().expect("it exists").flatten().map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

/// The value of the first word `name=value` in `text`.
#[track_caller]
pub fn field<'a>(text: &'a str, name: &str) -> &'a str {
    let value = text.split_whitespace().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
    value.unwrap_or_else(|| panic!("no {name} in {text}"))
}
