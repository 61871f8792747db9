//! Where and how a part was measured: figures of different machines do not compare.

use std::collections::BTreeMap;
use std::process::Command;

use anyhow::Result;
use raftd_local::cargo::{target_directory, workspace_root};
use serde::{Deserialize, Serialize};

use crate::system::Programs;

/// Machine, versions and command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Setting {
    /// Processor, cores and memory.
    pub(crate) machine: String,
    pub(crate) kernel: String,
    pub(crate) file_system: String,
    /// The commit of this repository, with a `+` if there are uncommitted changes.
    pub(crate) commit: String,
    /// By system.
    pub(crate) versions: BTreeMap<String, String>,
    pub(crate) command: String,
    /// When the run began, which tells two runs of one command apart.
    #[serde(default)]
    pub(crate) begun: String,
    /// How raftd was built, if that is known.
    #[serde(default)]
    pub(crate) build: Option<String>,
}

impl Setting {
    /// Describes this machine and these programs.
    pub(crate) fn of_this_run(programs: &[Programs], command: String, build: Option<String>) -> Result<Self> {
        let processor = line_of("/proc/cpuinfo", "model name").unwrap_or_else(|| "unknown processor".to_owned());
        let memory_kib: u64 = line_of("/proc/meminfo", "MemTotal")
            .and_then(|text| text.split_whitespace().next()?.parse().ok())
            .unwrap_or(0);
        let cores = std::thread::available_parallelism()?;

        let folder = target_directory()?;
        let folder = folder.to_string_lossy();

        let changed =
            !output_of("git", &["status", "--porcelain", "--", "crates", "tests/bench", "tests/harness"]).is_empty();
        let commit = output_of("git", &["rev-parse", "--short", "HEAD"]);

        Ok(Self {
            machine: format!("{cores} cores of {processor}, {} GiB", memory_kib.div_ceil(1 << 20)),
            kernel: output_of("uname", &["-sr"]),
            file_system: output_of("df", &["--output=fstype", &folder]).lines().last().unwrap_or_default().to_owned(),
            commit: if changed { commit + "+" } else { commit },
            versions: programs.iter().map(|each| (each.system.title().to_owned(), each.version.clone())).collect(),
            command,
            begun: output_of("date", &["-u", "+%F %T UTC"]),
            build,
        })
    }

    pub(crate) fn describe_build(&self) -> String {
        match &self.build {
            Some(method) => format!("raftd was {method}."),
            None => "How raftd was built is not recorded.".to_owned(),
        }
    }
}

/// What a program prints; empty if it cannot be run.
fn output_of(program: &str, arguments: &[&str]) -> String {
    let output = Command::new(program).args(arguments).current_dir(workspace_root()).output();
    output.map_or_else(|_| String::new(), |output| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// The text after the colon in the first line that starts with `name`.
fn line_of(path: &str, name: &str) -> Option<String> {
    let text = std::fs::read_to_string(path).ok()?;
    let line = text.lines().find(|line| line.starts_with(name))?;
    Some(line.split_once(':')?.1.trim().to_owned())
}
