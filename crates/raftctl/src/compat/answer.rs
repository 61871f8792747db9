//! What a command answers. `json` and [`text`](crate::text) are its two forms.

use kv_client::{LeaseId, LeaseInfo, Members};

use crate::failure::Exit;
pub use crate::json::json_line;

/// The answer to a command.
#[derive(Clone, Debug, PartialEq)]
pub enum Answer {
    /// `get`
    Get {
        /// The requested key.
        key: Vec<u8>,
        /// Its value, if it exists.
        found: Option<Value>,
        /// The revision of the read.
        revision: u64,
        /// Whether only the raw value is to be printed.
        raw: bool,
    },
    /// `set`
    Set {
        /// `false` if the key exists and the write was `--if-absent`.
        set: bool,
        /// The revision after it.
        revision: u64,
    },
    /// `del`
    Deleted {
        /// How many keys were deleted.
        deleted: u64,
        /// The revision after it.
        revision: u64,
    },
    /// `cas`
    Swapped {
        /// Whether the value was the expected one, and was replaced.
        swapped: bool,
        /// The revision after it.
        revision: u64,
    },
    /// `incr`
    Incremented {
        /// The new value.
        value: i64,
        /// The revision after it.
        revision: u64,
    },
    /// `scan`
    Scanned(Page),
    /// `txn`
    Transacted {
        /// Whether the conditions held.
        succeeded: bool,
        /// The results of the operations, in order.
        results: Vec<Step>,
        /// The revision after it.
        revision: u64,
    },
    /// The first line of `watch`.
    Watching {
        /// The revision of the store when the watch began.
        revision: u64,
    },
    /// A further line of `watch`.
    Event(Event),
    /// A command ended successfully, and its answers are already written.
    Told,
    /// `lease grant`, `lease keep-alive`
    Leased {
        /// The lease.
        id: LeaseId,
        /// The time until it expires, in milliseconds.
        ttl_ms: u64,
        /// The store's revision.
        revision: u64,
    },
    /// `lease revoke`
    Revoked {
        /// The lease.
        id: LeaseId,
        /// How many keys were deleted.
        deleted: u64,
        /// The revision after it.
        revision: u64,
    },
    /// `lease list`
    Leases {
        /// By ID.
        leases: Vec<LeaseInfo>,
        /// The revision of the read.
        revision: u64,
    },
    /// `status`
    Status(Status),
    /// `leader`
    Leader {
        /// The ID of the leader.
        leader: u64,
        /// Its term.
        term: u64,
    },
    /// `member`
    Members(Members),
    /// `hash`
    Hashes(Hashes),
    /// `backup`
    BackedUp {
        /// The file.
        file: String,
        /// The revision of the state in it.
        revision: u64,
        /// Its size in bytes.
        bytes: u64,
    },
    /// `bench`
    Bench(Measured),
    /// `help`
    Help(String),
}

/// A value and its metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Value {
    /// The bytes.
    pub value: Vec<u8>,
    /// The revision that created the key.
    pub create_revision: u64,
    /// The revision that last changed it.
    pub mod_revision: u64,
    /// The number of writes since it was created, that one included.
    pub version: u64,
}

/// The result of one operation of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// `get`
    Get {
        /// The requested key.
        key: Vec<u8>,
        /// Its value, if it exists.
        found: Option<Value>,
    },
    /// `set`
    Set,
    /// `del`
    Deleted {
        /// How many keys were deleted.
        deleted: u64,
        /// Whether keys with the prefix remain: a transaction deletes a limited number.
        more: bool,
    },
    /// `scan`
    Scanned {
        /// The keys, in order.
        items: Vec<Entry>,
        /// The first key that was left out, if any.
        next: Option<Vec<u8>>,
    },
}

/// An event of `watch`: one changed key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The key.
    pub key: Vec<u8>,
    /// The new value; `None` if the key was deleted.
    pub value: Option<Vec<u8>>,
    /// The previous value, if requested and there was one.
    pub previous: Option<Vec<u8>>,
    /// The revision.
    pub revision: u64,
    /// Whether it is the last event of its revision.
    pub last: bool,
}

/// A page of `scan`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    /// The keys, in order.
    pub items: Vec<Entry>,
    /// The first key of the next page, if any.
    pub next: Option<Vec<u8>>,
    /// The revision of the read.
    pub revision: u64,
}

/// One key of a page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The key.
    pub key: Vec<u8>,
    /// Its value; `None` with `--keys`.
    pub value: Option<Vec<u8>>,
    /// The revision that last changed it.
    pub mod_revision: u64,
}

/// The answer of `status`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The cluster ID, once the cluster is formed.
    pub cluster: Option<String>,
    /// The leader, if there is one.
    pub leader: Option<u64>,
    /// The highest term seen.
    pub term: u64,
    /// The last change of leader: the term, and the reason for the election.
    pub last_change: Option<(u64, String)>,
    /// Every member, by ID.
    pub nodes: Vec<Node>,
}

/// One member in `status`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// The node ID.
    pub id: u64,
    /// Its address for clients, if known.
    pub address: Option<String>,
    /// Its state; `None` if it is unreachable.
    pub state: Option<NodeState>,
}

/// The state of a reachable member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeState {
    /// Its role.
    pub role: String,
    /// Its term.
    pub term: u64,
    /// Its commit index.
    pub commit_index: u64,
    /// The index of the last applied entry.
    pub applied_index: u64,
    /// The revision of its store.
    pub revision: u64,
}

/// The answer of `hash`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hashes {
    /// The revision at which the hashes were computed.
    pub revision: u64,
    /// By node ID: 32 hexadecimal digits, or `None` if the member did not answer in time.
    pub hashes: Vec<(u64, Option<String>)>,
    /// Whether all members answered with the same hash.
    pub equal: bool,
}

/// The answer of `bench`.
#[derive(Clone, Debug, PartialEq)]
pub struct Measured {
    /// Successful operations per second.
    pub ops_per_s: f64,
    /// The median latency, in microseconds.
    pub p50_us: u64,
    /// The 90th percentile.
    pub p90_us: u64,
    /// The 99th percentile.
    pub p99_us: u64,
    /// The 99.9th percentile.
    pub p999_us: u64,
    /// The maximum.
    pub max_us: u64,
    /// Failed operations.
    pub errors: u64,
    /// The first error. Not part of the JSON form.
    pub first_error: Option<String>,
}

/// What a write of `bench` waits for until it is acknowledged.
pub(crate) const DURABILITY: &str = "fdatasync on a majority";

impl Answer {
    /// The exit code of a command that ends with this answer.
    #[must_use]
    pub const fn exit(&self) -> Exit {
        let is_negative = matches!(
            self,
            Self::Get { found: None, .. }
                | Self::Set { set: false, .. }
                | Self::Deleted { deleted: 0, .. }
                | Self::Swapped { swapped: false, .. }
                | Self::Transacted { succeeded: false, .. }
                | Self::Hashes(Hashes { equal: false, .. })
        );
        if is_negative { Exit::NEGATIVE } else { Exit::DONE }
    }
}
