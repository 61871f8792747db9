//! The parts of the benchmark.

use serde::{Deserialize, Serialize};

/// A part of the benchmark, in the order of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Part {
    /// Writes
    Put,
    /// Linearizable reads
    Get,
    /// Local reads at the leader
    Local,
    /// Nine linearizable reads for each write
    Mix,
    /// How long writes stall when the leader is killed, with each system's default timeouts
    Failover,
    /// The same with equal timeouts
    FailoverEqual,
    /// Restarts, memory and a backup with a million keys
    Million,
    /// Memory at rest, after a deletion, and at its peak under load
    Memory,
    /// Writes by number of members; this and the following parts measure raftd alone
    Nodes,
    /// Writes by number of connections, each with one request in flight
    Connections,
    /// Writes by number of keys in the store
    Keys,
    /// Writes by size of the value
    Values,
    /// Writes with a dead and with a slow follower
    Followers,
}

impl Part {
    /// All parts.
    pub(crate) const ALL: [Self; 13] = [
        Self::Put,
        Self::Get,
        Self::Local,
        Self::Mix,
        Self::Failover,
        Self::FailoverEqual,
        Self::Million,
        Self::Memory,
        Self::Nodes,
        Self::Connections,
        Self::Keys,
        Self::Values,
        Self::Followers,
    ];

    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Put => "Writes",
            Self::Get => "Linearizable reads",
            Self::Local => "Local reads",
            Self::Mix => "Nine linearizable reads for each write",
            Self::Failover => "The leader is killed, default timers",
            Self::FailoverEqual => "The leader is killed, equal timers",
            Self::Memory => "Memory",
            Self::Million => "One million keys",
            Self::Nodes => "Writes by cluster size",
            Self::Connections => "Writes by number of connections",
            Self::Keys => "Writes by number of keys",
            Self::Values => "Writes by value size",
            Self::Followers => "Writes with a dead or a slow follower",
        }
    }

    /// The `--kind` of the load generator, for parts that are a load on a healthy cluster.
    pub(crate) const fn kind(self) -> Option<&'static str> {
        match self {
            Self::Put => Some("put"),
            Self::Get => Some("get"),
            Self::Local => Some("local"),
            Self::Mix => Some("mix"),
            Self::Failover
            | Self::FailoverEqual
            | Self::Million
            | Self::Memory
            | Self::Nodes
            | Self::Connections
            | Self::Keys
            | Self::Values
            | Self::Followers => None,
        }
    }

    /// The quantity that is varied.
    pub(crate) const fn varied(self) -> &'static str {
        match self {
            Self::Put | Self::Get | Self::Local | Self::Mix => "requests in flight",
            Self::Failover | Self::FailoverEqual => "kills",
            Self::Million | Self::Memory | Self::Keys => "keys",
            Self::Nodes => "members",
            Self::Connections => "connections",
            Self::Values => "bytes",
            Self::Followers => "followers",
        }
    }

    /// The file name of its chart, without the extension.
    pub(crate) const fn picture(self) -> Option<&'static str> {
        match self {
            Self::Put => Some("put"),
            Self::Get => Some("get"),
            Self::Local => Some("local"),
            Self::Mix => Some("mix"),
            Self::Nodes => Some("nodes"),
            Self::Connections => Some("connections"),
            Self::Keys => Some("keys"),
            Self::Values => Some("values"),
            Self::Failover | Self::FailoverEqual | Self::Million | Self::Memory | Self::Followers => None,
        }
    }
}
