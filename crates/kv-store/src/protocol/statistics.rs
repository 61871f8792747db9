//! The main metrics of a node, which it sends with its status: what `raftctl top` shows.
//!
//! A stable wire format, so no field is added: further ones go to the end of [`Details`](crate::Details).

use serde::{Deserialize, Serialize};

/// The main metrics of a node at one moment. Counters and histograms begin at its start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NodeStatistics {
    /// Which start of its data directory this is. Only counters of the same one can be compared.
    pub incarnation: u64,
    /// The time since its start, in milliseconds.
    pub uptime_ms: u64,
    /// Why it is not ready; `None` if it is.
    pub not_ready: Option<String>,
    /// The latencies of its clients' successful writes: the upper bound of each bucket in nanoseconds, ascending, and the count
    /// of that bucket alone. The last bound is `u64::MAX`.
    pub writes: Vec<(u64, u64)>,
    /// The same for their reads.
    pub reads: Vec<(u64, u64)>,
    /// The same for writing and syncing a batch of its log.
    pub fsyncs: Vec<(u64, u64)>,
    /// The requests that failed.
    pub failed_requests: u64,
    /// The entries that it knows to be committed and has not applied.
    pub lag_entries: u64,
    /// Connected clients.
    pub clients: u64,
    /// Open watches.
    pub watches: u64,
    /// The CPU time of its process, in milliseconds.
    pub cpu_ms: u64,
    /// The memory of its process, if the system reports it.
    pub resident_bytes: Option<u64>,
    /// The size of its data directory, if the system reports it.
    pub data_bytes: Option<u64>,
    /// The free space of that file system, likewise.
    pub available_bytes: Option<u64>,
    /// The number of keys.
    pub keys: u64,
    /// Their cost: [`KvStore::live_bytes`](crate::KvStore::live_bytes).
    pub live_bytes: u64,
    /// The quota for that; `None` if there is none.
    pub quota_bytes: Option<u64>,
    /// The cost of the history: [`KvStore::history_bytes`](crate::KvStore::history_bytes).
    pub history_bytes: u64,
    /// This node's limit for that.
    pub max_history_bytes: u64,
}

/// Where the memory of a node's process is. All sizes are in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NodeMemory {
    /// Its budget; `None` if it has none.
    pub limit_bytes: Option<u64>,
    /// The whole process; 0 if the system does not report it.
    pub resident_bytes: u64,
    /// The keys with their present values, and their index.
    pub key_bytes: u64,
    /// Their earlier versions.
    pub history_bytes: u64,
    /// The entries of the log that are in memory.
    pub log_bytes: u64,
    /// Whether the node is so close to its budget that it refuses writes that add data.
    pub is_short: bool,
}

impl NodeMemory {
    /// The rest of the process: sessions, leases, buffers, the program, and what the allocator keeps.
    #[must_use]
    pub const fn other_bytes(&self) -> u64 {
        self.resident_bytes
            .saturating_sub(self.key_bytes)
            .saturating_sub(self.history_bytes)
            .saturating_sub(self.log_bytes)
    }
}
