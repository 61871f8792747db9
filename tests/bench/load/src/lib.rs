//! The load generator of the benches: the same load for every key-value system that is compared.
//!
//! Each protocol implements [`Target`]. The program prints a line of JSON, which `cargo xtask bench` reads.
//!
//! | module | does |
//! |---|---|
//! | `command` | the command line |
//! | `closed_loop` | measures throughput and latency with a fixed number of requests in flight |
//! | `open_loop` | measures what becomes of writes that are sent at a fixed rate |
//! | `features` | measures what a server spends on each of its features |
//! | `reconnect` | measures many clients that log in at once |
//! | `usage` | reads the CPU time, disk writes and memory of the servers |
//! | `snapshots` | counts a server's snapshots, so that a window can span whole cycles |
//! | `moments` | measures single events: a failover, a restart, a backup |
//! | [`floor`] | measures the lower bound of a replicated durable write on this machine |
//! | `training` | runs clusters under a mixed load, for the profile that guides the packaged build |
//! | `raftd`, `etcd`, `redis`, `http` | implement [`Target`] for each protocol |

mod closed_loop;
mod command;
mod etcd;
mod features;
pub mod floor;
mod http;
mod moments;
mod open_loop;
mod raftd;
mod reconnect;
mod redis;
mod snapshots;
mod training;
mod usage;

use std::future::Future;
use std::time::Duration;

use anyhow::{Result, bail};
use bytes::Bytes;

pub use command::main;
pub use raftd::Raftd;
pub use training::Training;

/// How long [`Target::put_with_deadline`] waits.
pub const DEADLINE: Duration = Duration::from_secs(5);

/// What a client knows of its write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It was acknowledged.
    Applied,
    /// It has failed, and is certainly not applied.
    Refused,
    /// It has failed, but may be applied.
    Unknown,
}

/// The answer to the renewal of a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Renewal {
    /// The lease has its full TTL again.
    Renewed,
    /// The lease is gone.
    Expired,
}

/// The consistency of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Read {
    /// Linearizable.
    Linearizable,
    /// The state of the node that is asked, possibly stale.
    Local,
}

/// A connection of one system's client. Clones share it.
pub trait Target: Clone + Send + Sync + 'static {
    /// The protocol's name.
    const NAME: &'static str;

    /// Opens a connection. Requests go to the first endpoint, except those of [`Target::put_with_retries`].
    fn connect(endpoints: &[String]) -> impl Future<Output = Result<Self>> + Send;

    /// Writes a key.
    fn put(&self, key: Bytes, value: Bytes) -> impl Future<Output = Result<()>> + Send;

    /// Writes at most 100 keys in one transaction.
    fn put_all(&self, pairs: Vec<(Bytes, Bytes)>) -> impl Future<Output = Result<()>> + Send;

    /// Writes a key in a transaction with one comparison, which holds.
    fn compare_and_put(&self, _key: Bytes, _value: Bytes) -> impl Future<Output = Result<()>> + Send {
        async { bail!("this load needs --protocol etcd") }
    }

    /// Writes a key that has a thousand watches, and waits until each has its event.
    fn put_watched(&self, _value: Bytes) -> impl Future<Output = Result<()>> + Send {
        async { bail!("this load needs --protocol etcd") }
    }

    /// Writes a key that is watched at the second endpoint, and waits for its event.
    fn put_watched_elsewhere(&self, _value: Bytes) -> impl Future<Output = Result<()>> + Send {
        async { bail!("this load needs --protocol etcd") }
    }

    /// Sends a request that reads and writes nothing.
    fn ping(&self) -> impl Future<Output = Result<()>> + Send {
        async { bail!("this load needs --protocol redis") }
    }

    /// Writes a key eight times in a transaction, and waits for the reply to each command.
    fn put_in_multi(&self, _key: Bytes, _value: Bytes) -> impl Future<Output = Result<()>> + Send {
        async { bail!("this load needs --protocol redis") }
    }

    /// Writes a key, and gives up after [`DEADLINE`] at the latest.
    fn put_with_deadline(&self, key: Bytes, value: Bytes) -> impl Future<Output = Outcome> + Send;

    /// Grants a lease, and returns its ID. For Redis that is a lock: a key that expires.
    fn grant_lease(&self, ttl: Duration) -> impl Future<Output = Result<u64>> + Send;

    /// Renews a lease.
    fn renew_lease(&self, id: u64) -> impl Future<Output = Result<Renewal>> + Send;

    /// The current term.
    fn term(&self) -> impl Future<Output = Result<u64>> + Send;

    /// Reads a key.
    fn get(&self, key: Bytes, read: Read) -> impl Future<Output = Result<Option<Bytes>>> + Send;

    /// Writes a key through the current leader, and retries until the write is acknowledged.
    fn put_with_retries(&self, key: Bytes, value: Bytes) -> impl Future<Output = Result<()>> + Send;

    /// The endpoint of the leader; `None` if there is none.
    fn leader(endpoints: &[String]) -> impl Future<Output = Result<Option<String>>> + Send;

    /// Makes a backup. Returns its size in bytes.
    fn back_up(&self) -> impl Future<Output = Result<u64>> + Send;

    /// Deletes all keys.
    fn delete_all(&self) -> impl Future<Output = Result<()>> + Send;

    /// Compacts all of the history.
    fn compact(&self) -> impl Future<Output = Result<()>> + Send;
}
