//! The systems that are compared: how each is found and started.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use raftd_local::cargo::Built;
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

/// How the servers' settings differ from their defaults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tuning {
    Default,
    /// An election timeout of 200 to 400 ms and a heartbeat interval of 20 ms, for all systems.
    EqualTimers,
    /// raftd serves the reads of Redis clients under its lease.
    RedisLeaseReads,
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

    /// Its name on the page.
    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Raftd | Self::Etcd => self.name(),
            Self::Valkey => "Valkey",
        }
    }

    /// The `--protocol` of the load generator.
    pub(crate) const fn protocol(self) -> &'static str {
        match self {
            Self::Raftd => "native",
            Self::Etcd => "etcd",
            Self::Valkey => "redis-waitaof",
        }
    }

    /// Whether it is measured in `part`. Valkey has no linearizable reads and no failover of its own, and etcd's data is not in
    /// its memory.
    pub(crate) const fn has(self, part: Part) -> bool {
        match part {
            Part::Put | Part::Local | Part::Million => true,
            Part::Get | Part::Mix | Part::EtcdApi | Part::Failover | Part::FailoverEqual => {
                !matches!(self, Self::Valkey)
            }
            Part::Redis | Part::RedisReplicated | Part::RedisMemory | Part::Lua | Part::Memory => {
                !matches!(self, Self::Etcd)
            }
            Part::Nodes | Part::Connections | Part::Keys | Part::Values | Part::Followers => {
                matches!(self, Self::Raftd)
            }
        }
    }

    /// Its programs: ours are among `built`, and the others on the `PATH`.
    pub(crate) fn programs(self, built: &Built) -> Result<Programs> {
        let server = match self {
            Self::Raftd => built.find("raftd")?,
            Self::Etcd => PathBuf::from("etcd"),
            Self::Valkey => PathBuf::from("valkey-server"),
        };
        Ok(Programs { system: self, version: version_of(&server)?, server, loader: built.find("raftd-load")? })
    }
}

impl Programs {
    /// The command that starts node `id`, counted from 1, on the data in `folder`.
    pub(crate) fn serve(&self, id: usize, folder: &Path, nodes: &[Address], tuning: Tuning) -> Result<Command> {
        let own = id.checked_sub(1).and_then(|index| nodes.get(index)).context("unknown node")?;
        let list = |node: &dyn Fn(usize, &Address) -> String| {
            nodes.iter().enumerate().map(|(index, address)| node(index + 1, address)).collect::<Vec<_>>().join(",")
        };
        let mut command = bound_to_us(&self.server);
        match self.system {
            System::Raftd => {
                command.args(["--id", &id.to_string(), "--listen", &own.client, "--peer-listen", &own.peer]);
                command.args(["--cluster", &list(&|id, address| format!("{id}={}", address.peer))]);
                if tuning == Tuning::EqualTimers {
                    command.args(["--election-timeout", "200ms..400ms", "--heartbeat-interval", "20ms"]);
                }
                if tuning == Tuning::RedisLeaseReads {
                    command.args(["--read-lease", "100ms", "--redis-lease-reads"]);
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
                if tuning == Tuning::EqualTimers {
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

/// The number in the first line of `--version`.
fn version_of(program: &Path) -> Result<String> {
    let output = Command::new(program).arg("--version").stderr(Stdio::null()).output();
    let output = output.with_context(|| format!("cannot run {}", program.display()))?;
    let text = String::from_utf8_lossy(&output.stdout);
    let mut words = text.lines().next().unwrap_or_default().split([' ', '=']);
    let number = words.find(|word| word.starts_with(|first: char| first.is_ascii_digit()));
    number.map(str::to_owned).with_context(|| format!("{} prints no version", program.display()))
}
