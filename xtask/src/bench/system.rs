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
    /// The timers of `docs/operate/sites.md` for round trips of up to 100 ms, for all systems.
    Continent,
    /// Those for up to 300 ms.
    World,
    /// The same, and clients need TLS. The certificate is `server.pem`, beside the folders of the nodes.
    WorldWithTls,
    /// The same timers, and snapshots are taken early, so that a node that has missed some megabytes needs one.
    WorldWithSnapshots,
    /// Early snapshots with the default timers.
    Snapshots,
}

impl Tuning {
    /// The minimum election timeout and the heartbeat interval in ms, unless they are each system's default. Both systems wait for up
    /// to twice that timeout.
    const fn timers_ms(self) -> Option<(u64, u64)> {
        match self {
            Self::Default | Self::RedisLeaseReads | Self::Snapshots => None,
            Self::EqualTimers => Some((200, 20)),
            Self::Continent => Some((1_000, 100)),
            Self::World | Self::WorldWithTls | Self::WorldWithSnapshots => Some((3_000, 300)),
        }
    }

    const fn has_early_snapshots(self) -> bool {
        matches!(self, Self::WorldWithSnapshots | Self::Snapshots)
    }
}

/// The programs of one system.
#[derive(Clone, Debug)]
pub(crate) struct Programs {
    pub(crate) system: System,
    pub(crate) server: PathBuf,
    /// Its own command-line client.
    pub(crate) client: PathBuf,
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
            Part::Get | Part::Mix | Part::EtcdApi | Part::Failover | Part::FailoverEqual | Part::RoundTrips => {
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
        let (server, client) = match self {
            Self::Raftd => (built.find("raftd")?, built.find("raftctl")?),
            Self::Etcd => ("etcd".into(), "etcdctl".into()),
            Self::Valkey => ("valkey-server".into(), "valkey-cli".into()),
        };
        Ok(Programs { system: self, version: version_of(&server)?, server, client, loader: built.find("raftd-load")? })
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
                // Without users, these are the default only on loopback.
                command.args(["--protocols", "view,etcd,kv,redis"]);
                if let Some((election, heartbeat)) = tuning.timers_ms() {
                    command.arg(format!("--election-timeout={election}ms..{}ms", 2 * election));
                    command.arg(format!("--heartbeat-interval={heartbeat}ms"));
                }
                if tuning.has_early_snapshots() {
                    command.args(["--snapshot-threshold", "2MiB"]);
                }
                if tuning == Tuning::RedisLeaseReads {
                    command.args(["--read-lease", "100ms", "--redis-lease-reads"]);
                }
            }
            System::Etcd => {
                let scheme = if tuning == Tuning::WorldWithTls { "https" } else { "http" };
                let (client, peer) = (format!("{scheme}://{}", own.client), format!("http://{}", own.peer));
                // Only its log shows that it has received a snapshot.
                let log_level = if tuning.has_early_snapshots() { "info" } else { "error" };
                command.args(["--name", &format!("n{id}"), "--log-level", log_level, "--logger", "zap"]);
                command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
                command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
                command.args(["--initial-cluster", &list(&|id, address| format!("n{id}=http://{}", address.peer))]);
                // A long run exceeds the default of 2 GiB.
                command.args(["--quota-backend-bytes", "8589934592"]);
                if let Some((election, heartbeat)) = tuning.timers_ms() {
                    command
                        .args([format!("--election-timeout={election}"), format!("--heartbeat-interval={heartbeat}")]);
                }
                if tuning.has_early_snapshots() {
                    command.args(["--snapshot-count", "1000"]);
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
        if tuning == Tuning::WorldWithTls {
            command.arg("--cert-file").arg(folder.with_file_name("server.pem"));
            command.arg("--key-file").arg(folder.with_file_name("server-key.pem"));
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
