//! The systems that are compared: how each is found and started.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use raftd_local::cargo::Built;
use serde::{Deserialize, Serialize};

use crate::part::Part;

/// A system that is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum System {
    /// Always measured, so it cannot be chosen.
    #[value(skip)]
    Raftd,
    Etcd,
    Valkey,
    Redis,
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
    /// The same, and each node has a disk of its own whose rate can be limited.
    ContinentOnSlowDisks,
    /// Those for up to 300 ms.
    World,
    /// The same, and clients need TLS. The certificate is `server.pem`, beside the folders of the nodes.
    WorldWithTls,
    /// The same timers, and snapshots are taken early, so that a node that has missed some megabytes needs one.
    WorldWithSnapshots,
    /// Early snapshots with the default timers.
    Snapshots,
    /// TLS for clients with the default timers.
    Tls,
}

impl Tuning {
    /// The minimum election timeout and the heartbeat interval in ms, unless they are each system's default. Both systems wait for up
    /// to twice that timeout.
    const fn timers_ms(self) -> Option<(u64, u64)> {
        match self {
            Self::Default | Self::RedisLeaseReads | Self::Snapshots | Self::Tls => None,
            Self::EqualTimers => Some((200, 20)),
            Self::Continent | Self::ContinentOnSlowDisks => Some((1_000, 100)),
            Self::World | Self::WorldWithTls | Self::WorldWithSnapshots => Some((3_000, 300)),
        }
    }

    pub(crate) const fn has_tls(self) -> bool {
        matches!(self, Self::WorldWithTls | Self::Tls)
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

impl System {
    /// In the order of the page.
    pub(crate) const ALL: [Self; 4] = [Self::Raftd, Self::Etcd, Self::Valkey, Self::Redis];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Raftd => "raftd",
            Self::Etcd => "etcd",
            Self::Valkey => "valkey",
            Self::Redis => "redis",
        }
    }

    /// Its name on the page.
    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Raftd | Self::Etcd => self.name(),
            Self::Valkey => "Valkey",
            Self::Redis => "Redis",
        }
    }

    /// The `--protocol` of the load generator.
    pub(crate) const fn protocol(self) -> &'static str {
        match self {
            Self::Raftd => "native",
            Self::Etcd => "etcd",
            Self::Valkey => "redis-waitaof",
            Self::Redis => "redis",
        }
    }

    /// Whether it is measured in `part`. Valkey has no linearizable reads and no failover of its own, and etcd's data is not in
    /// its memory. Redis is the measure only of what its commands should cost.
    pub(crate) const fn has(self, part: Part) -> bool {
        match part {
            Part::Features => !matches!(self, Self::Valkey),
            _ if matches!(self, Self::Redis) => false,
            Part::Put | Part::LargeValues | Part::Local | Part::Million => true,
            Part::Get
            | Part::Mix
            | Part::EtcdApi
            | Part::Failover
            | Part::FailoverEqual
            | Part::RoundTrips
            | Part::Overload => !matches!(self, Self::Valkey),
            Part::Redis | Part::RedisReplicated | Part::RedisMemory | Part::Lua | Part::Memory => {
                !matches!(self, Self::Etcd)
            }
            Part::OverloadProtocols
            | Part::Reconnect
            | Part::Nodes
            | Part::Connections
            | Part::Keys
            | Part::Values
            | Part::Followers => {
                matches!(self, Self::Raftd)
            }
        }
    }

    /// Its programs: ours are among `built`, and the others on the `PATH`.
    pub(crate) fn programs(self, built: &Built, loader: &Path) -> Result<Programs> {
        let (server, client) = match self {
            Self::Raftd => (built.find("raftd")?, built.find("raftctl")?),
            Self::Etcd => ("etcd".into(), "etcdctl".into()),
            Self::Valkey => ("valkey-server".into(), "valkey-cli".into()),
            Self::Redis => ("redis-server".into(), "redis-cli".into()),
        };
        Ok(Programs { system: self, version: version_of(&server)?, server, client, loader: loader.to_owned() })
    }

    /// Whose flags it takes.
    pub(crate) const fn kind(self) -> raftd_local::System {
        match self {
            Self::Raftd => raftd_local::System::Raftd,
            Self::Etcd => raftd_local::System::Etcd,
            Self::Valkey | Self::Redis => raftd_local::System::Redis,
        }
    }

    /// The flags of each node, apart from its addresses.
    pub(crate) fn flags(self, tuning: Tuning) -> Vec<String> {
        let mut flags = Vec::new();
        let mut add = |flag: &str, value: &str| flags.extend([flag.to_owned(), value.to_owned()]);
        match self {
            Self::Raftd => {
                // Without users, these are the default only on loopback.
                add("--protocols", "view,etcd,kv,redis");
                if let Some((election, heartbeat)) = tuning.timers_ms() {
                    add("--election-timeout", &format!("{election}ms..{}ms", 2 * election));
                    add("--heartbeat-interval", &format!("{heartbeat}ms"));
                }
                if tuning.has_early_snapshots() {
                    add("--snapshot-threshold", "2MiB");
                }
            }
            Self::Etcd => {
                // Only its log shows that it has received a snapshot.
                add("--log-level", if tuning.has_early_snapshots() { "info" } else { "error" });
                add("--logger", "zap");
                // A long run exceeds the default of 2 GiB.
                add("--quota-backend-bytes", "8589934592");
                if let Some((election, heartbeat)) = tuning.timers_ms() {
                    add("--election-timeout", &election.to_string());
                    add("--heartbeat-interval", &heartbeat.to_string());
                }
                if tuning.has_early_snapshots() {
                    add("--snapshot-count", "1000");
                }
            }
            Self::Valkey | Self::Redis => {
                add("--save", "");
                add("--appendonly", "yes");
                add("--appendfsync", "always");
                // The replicas begin at once, and are not dropped when they fall behind.
                add("--repl-diskless-sync-delay", "0");
                add("--client-output-buffer-limit", "replica 0 0 0");
            }
        }
        if tuning.has_tls() {
            add("--cert-file", "server.pem");
            add("--key-file", "server-key.pem");
        }
        if self == Self::Raftd && tuning == Tuning::RedisLeaseReads {
            flags.extend(["--read-lease=100ms", "--redis-lease-reads"].map(str::to_owned));
        }
        flags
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
