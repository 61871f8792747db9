//! The async client library of raftd.
//!
//! ```no_run
//! # async fn example() -> Result<(), kv_client::Error> {
//! use kv_client::{Client, Consistency};
//!
//! let client = Client::builder(["127.0.0.1:7001", "127.0.0.1:7002"]).build()?;
//! client.set("greeting", "hello").await?;
//! let got = client.get("greeting", Consistency::Linearizable).await?;
//! assert_eq!(got.item.map(|item| item.value), Some("hello".into()));
//! # Ok(())
//! # }
//! ```
//!
//! | to | use |
//! |---|---|
//! | configure a client | [`Client::builder`] |
//! | read and write keys | [`Client::get`], [`Client::set`], [`Client::delete`], [`Client::range`] |
//! | run a transaction | [`Client::txn`] |
//! | watch keys | [`Client::watch_keys`] |
//! | let keys expire | [`SetOptions`], [`Client::grant_lease`] |
//! | take a lock, or elect a leader | [`Client::lock`] |
//!
//! # What a caller can rely on
//! - **Any node will do.** The client learns the leader's address from responses and sends its requests there first.
//!   Linearizable reads go to a node that is much nearer, if it knows one.
//! - **Every operation has a deadline.** It ends within the [timeout](ClientBuilder::timeout), even if the servers accept
//!   connections and never respond.
//! - **A silent node is noticed.** A connection that is quiet for three seconds sends a probe, and is closed if nothing comes for
//!   four more. Its watches resume at another node.
//! - **Writes are applied exactly once.** A retry sends the same bytes within the same session, and the store deduplicates
//!   it. If an error leaves open whether a write was applied, [`Error::maybe_applied`] says so.
//! - **Memory is bounded.** At most [`MAX_IN_FLIGHT`] requests are in flight on a connection. Further requests wait, until
//!   their deadline. A write waits for half of its timeout, and then fails as overloaded.
//!
//! # Modules
//! Each module uses only those below it.
//!
//! | module | responsible for |
//! |---|---|
//! | `api/` | the public calls: keys, transactions, leases, locks, the cluster, users and backups |
//! | `watch/` | watches, and the loop that resumes them at another node |
//! | `builder`, `client` | creating a client; driving its calls over sockets |
//! | `net/` | connections, TLS and logins |
//! | `call/` | retries, sessions and routing, without I/O or a clock, so that the simulator runs the same code |
//! | `config`, `error` | timeouts and limits; errors |

mod api;
mod builder;
mod call;
mod client;
mod config;
mod error;
mod net;
mod watch;

pub use api::backup::{Backup, BackupPiece};
pub use api::cluster::status::{ClusterStatus, HashReport, NodeReport};
pub use api::kv::{GetResponse, SetOptions};
pub use api::lease::{Lease, LeaseDetails, Leases};
pub use api::lock::Lock;
pub use api::range::{Page, Range, ScanRequest};
pub use api::txn::{OpResponse, TransactionResponse, TxnResponse};
pub use api::{Detailed, WriteResponse};
pub use builder::ClientBuilder;
pub use client::Client;
pub use config::{ClientConfig, MAX_IN_FLIGHT};
pub use error::{Error, ErrorKind};
pub use net::credentials::Credentials;
pub use net::tls::Tls;
pub use watch::keys_watch::KeysWatch;
pub use watch::request::{KeysNotice, KeysWatchRequest};
pub use watch::stream::{StreamMessage, WatchId, WatchStream};

// The types of the store that appear in calls, so that a program needs no other crate.
pub use kv_store::api::{Consistency, LeaderChange, Leadership, MemberChange, Members, NodeStatus};
pub use kv_store::auth::{
    AuthStatus, Change, ChangeError, Directory, Password, PasswordError, Permission, RoleInfo, Token, UserInfo,
};
pub use kv_store::ops::{
    Compare, Condition, Get, KeyChange, KeyValue, LeaseEnd, Op, OpResult, Page as OpPage, Put, PutLease, Txn,
};
pub use kv_store::{Comparison, Operation, OperationResult, Transaction};
pub use kv_store::{
    Details, Expiry, Item, Keys, LeaseChoice, LeaseId, LeaseInfo, LevelBlocker, LevelStatus, MemberAddresses,
    NodeMemory, NodeStatistics, Refusal, Relation, Revision, StateHash, Test,
};

/// What only raftd's own crates need. It may change in any release.
pub mod internal {
    pub use crate::api::cluster::{
        log_copy::LogReader,
        redis_data::RedisHashes,
        status::{NodeCondition, Overview},
    };
    pub use crate::api::pages::Pages;
    pub use crate::api::run::Ran;
    pub use crate::call::handshake::{Greeting, KnownCluster};
    pub use crate::call::request::{CallRequest, When};
    pub use crate::call::state::ClientState;
    pub use crate::call::{Action, Call};
    pub use crate::error::ConnectionError;
    pub use crate::watch::cursor::Cursor;
    pub use crate::watch::stream::Relayed;
    pub use raft_net::{host_of, socket_path};
}

/// The README's examples are compiled as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
