//! The systems that are compared: how each is built and started.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};
use raftd_local::cargo::{build, build_programs, cargo, target_directory, workspace_root};
use serde::{Deserialize, Serialize};

use super::part::Part;
use crate::child::bound_to_us;

/// A system that is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum System {
    /// Always measured, so it cannot be chosen.
    #[value(skip)]
    Raftd,
    Etcd,
    Valkey,
}

/// The election timeout and the heartbeat interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timers {
    /// The defaults of each system.
    Default,
    /// 200 to 400 ms, and 20 ms, for all systems.
    Equal,
}

/// The programs of one system.
#[derive(Clone, Debug)]
pub(crate) struct Programs {
    pub(crate) system: System,
    pub(crate) server: PathBuf,
    pub(crate) loader: PathBuf,
    pub(crate) version: String,
}

/// The addresses of one node.
#[derive(Clone, Debug)]
pub(crate) struct Address {
    pub(crate) client: String,
    pub(crate) peer: String,
}

/// The programs that etcd needs, and their Debian packages.
const NEEDED_FOR_ETCD: [(&str, &str); 2] = [("etcd", "etcd-server"), ("protoc", "protobuf-compiler")];

impl System {
    /// In the order of the page.
    pub(crate) const ALL: [Self; 3] = [Self::Raftd, Self::Etcd, Self::Valkey];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Raftd => "raftd",
            Self::Etcd => "etcd",
            Self::Valkey => "valkey",
        }
    }

    /// Whether it is measured in `part`. Valkey has no linearizable reads and no failover of its own, and etcd's data is not in
    /// its memory.
    pub(crate) const fn has(self, part: Part) -> bool {
        match part {
            Part::Put | Part::Local | Part::Million => true,
            Part::Get | Part::Mix | Part::Failover | Part::FailoverEqual => !matches!(self, Self::Valkey),
            Part::Memory => !matches!(self, Self::Etcd),
            Part::Nodes | Part::Connections | Part::Keys | Part::Values | Part::Followers => {
                matches!(self, Self::Raftd)
            }
        }
    }

    /// The programs that are not installed, and how to install them; `None` if there are none.
    pub(crate) fn missing(self) -> Option<String> {
        let needed: &[(&str, &str)] = match self {
            Self::Raftd => &[],
            Self::Etcd => &NEEDED_FOR_ETCD,
            Self::Valkey => &[("valkey-server", "valkey-server")],
        };
        let absent = |program: &str| version_of(Path::new(program)).is_err();
        let missing: Vec<&(&str, &str)> = needed.iter().filter(|(program, _)| absent(program)).collect();
        let names: Vec<&str> = missing.iter().map(|(program, _)| *program).collect();
        let packages: Vec<&str> = missing.iter().map(|(_, package)| *package).collect();
        let remedy = format!("{} not found; on Debian: apt install {}", names.join(" and "), packages.join(" "));
        (!missing.is_empty()).then_some(remedy)
    }

    /// Builds the programs of the system.
    pub(crate) fn build(self) -> Result<Programs> {
        let (server, loader) = match self {
            Self::Raftd => {
                let built = build_programs(&["raftd", "raftd-load"], true)?;
                (built.find("raftd")?, built.find("raftd-load")?)
            }
            Self::Etcd => {
                let mut command = cargo();
                command.args(["build", "--release", "--target-dir"]).arg(target_directory()?.join("load-etcd"));
                command.current_dir(workspace_root().join("tests/bench/load/etcd"));
                (PathBuf::from("etcd"), build(&mut command)?.find("raftd-load-etcd")?)
            }
            Self::Valkey => {
                let built = build_programs(&["raftd", "raftd-load"], true)?;
                (PathBuf::from("valkey-server"), built.find("raftd-load-valkey")?)
            }
        };
        Ok(Programs { system: self, version: version_of(&server)?, server, loader })
    }
}

impl Programs {
    /// The command that starts node `id`, counted from 1, on the data in `folder`.
    pub(crate) fn serve(&self, id: usize, folder: &Path, nodes: &[Address], timers: Timers) -> Result<Command> {
        let own = id.checked_sub(1).and_then(|index| nodes.get(index)).context("unknown node")?;
        let list = |node: &dyn Fn(usize, &Address) -> String| {
            nodes.iter().enumerate().map(|(index, address)| node(index + 1, address)).collect::<Vec<_>>().join(",")
        };
        let mut command = bound_to_us(&self.server);
        match self.system {
            System::Raftd => {
                command.args(["--id", &id.to_string(), "--listen", &own.client, "--peer-listen", &own.peer]);
                command.args(["--cluster", &list(&|id, address| format!("{id}={}", address.peer))]);
                if timers == Timers::Equal {
                    command.args(["--election-timeout", "200ms..400ms", "--heartbeat-interval", "20ms"]);
                }
            }
            System::Etcd => {
                let (client, peer) = (format!("http://{}", own.client), format!("http://{}", own.peer));
                command.args(["--name", &format!("n{id}"), "--log-level", "error", "--logger", "zap"]);
                command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
                command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
                command.args(["--initial-cluster", &list(&|id, address| format!("n{id}=http://{}", address.peer))]);
                // A long run exceeds the default of 2 GiB.
                command.args(["--quota-backend-bytes", "8589934592"]);
                if timers == Timers::Equal {
                    command.args(["--election-timeout", "200", "--heartbeat-interval", "20"]);
                }
            }
            System::Valkey => {
                let (host, port) = own.client.rsplit_once(':').context("an address has a port")?;
                command.args([
                    "--bind",
                    host,
                    "--port",
                    port,
                    "--save",
                    "",
                    "--appendonly",
                    "yes",
                    "--appendfsync",
                    "always",
                ]);
                // The first node is the primary. Its replicas begin at once, and are not dropped when they fall behind.
                command.args(["--repl-diskless-sync-delay", "0", "--client-output-buffer-limit", "replica 0 0 0"]);
                let primary = nodes.first().filter(|_| id > 1).and_then(|primary| primary.client.rsplit_once(':'));
                command.args(primary.into_iter().flat_map(|(host, port)| ["--replicaof", host, port]));
            }
        }
        command
            .arg(if self.system == System::Valkey { "--dir" } else { "--data-dir" })
            .arg(folder)
            .stdin(Stdio::null());
        Ok(command)
    }
}

/// The first line of `--version`.
fn version_of(program: &Path) -> Result<String> {
    let output = Command::new(program).arg("--version").stderr(Stdio::null()).output();
    let output = output.with_context(|| format!("cannot run {}", program.display()))?;
    match String::from_utf8_lossy(&output.stdout).lines().next() {
        Some(line) if output.status.success() => Ok(line.to_owned()),
        Some(_) | None => bail!("{} prints no version", program.display()),
    }
}
