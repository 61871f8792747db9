//! The parts of the benchmark.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

/// A part of the benchmark, in the order of the page and of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Part {
    /// Writes
    Put,
    /// Sustained writes of 16 KB, which the disk limits
    LargeValues,
    /// Linearizable reads
    Get,
    /// Local reads at the leader
    Local,
    /// Nine linearizable reads for each write
    Mix,
    /// raftd through its etcd API, beside etcd
    EtcdApi,
    /// Redis clients, beside one Valkey that syncs each write
    Redis,
    /// Their writes, beside a Valkey that syncs on two of three nodes
    RedisReplicated,
    /// The memory that their data takes
    RedisMemory,
    /// The CPU time of Lua scripts
    Lua,
    /// How long writes stall when the leader is killed, with each system's default timeouts
    Failover,
    /// The same with equal timeouts
    FailoverEqual,
    /// Restarts, memory and a backup with a million keys
    Million,
    /// Memory at rest, after a deletion, and at its peak under load
    Memory,
    /// CPU time and memory for each feature, beside one etcd and one Redis
    Features,
    /// Round trips of requests and transfers on hosts that are far apart; needs root
    RoundTrips,
    /// Writes at a fixed rate, up to ten times what a narrow link or a slow disk can carry; needs root
    Overload,
    /// The same for raftd's clients in each protocol, and modest clients beside a greedy one; needs root
    OverloadProtocols,
    /// A thousand clients connect to raftd at once, with TLS and passwords
    Reconnect,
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
    /// Its name for `--only`, which is also that of its chart.
    pub(crate) fn name(self) -> String {
        self.to_possible_value().expect("no part is hidden").get_name().to_owned()
    }

    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Put => "Writes",
            Self::LargeValues => "Writes of 16 KB",
            Self::Get => "Linearizable reads",
            Self::Local => "Local reads",
            Self::Mix => "Nine linearizable reads for each write",
            Self::EtcdApi => "The etcd API",
            Self::Redis => "Redis clients",
            Self::RedisReplicated => "Redis clients, beside a replicated Valkey",
            Self::RedisMemory => "Memory of Redis data",
            Self::Lua => "Lua scripts",
            Self::Failover => "The leader is killed, default timers",
            Self::FailoverEqual => "The leader is killed, equal timers",
            Self::Memory => "Memory",
            Self::Million => "One million keys",
            Self::Features => "Each feature",
            Self::RoundTrips => "Round trips between distant sites",
            Self::Overload => "Overload",
            Self::OverloadProtocols => "Overload in each protocol",
            Self::Reconnect => "A thousand clients reconnect",
            Self::Nodes => "Writes by cluster size",
            Self::Connections => "Writes by number of connections",
            Self::Keys => "Writes by number of keys",
            Self::Values => "Writes by value size",
            Self::Followers => "Writes with a dead or a slow follower",
        }
    }
}
