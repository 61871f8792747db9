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
//! The names in the modules can also be imported from the crate's root.

// Each module uses only those below it.
//
// | module | responsible for |
// |---|---|
// | `api/` | the public calls: keys, transactions, leases, locks, the cluster, users and backups |
// | `watch/` | watches, and the loop that resumes them at another node |
// | `builder`, `client` | creating a client; driving its calls over sockets |
// | `net/` | connections, TLS and logins |
// | `call/` | retries, sessions and routing, without I/O or a clock, so that the simulator runs the same code |
// | `config`, `error` | timeouts and limits; errors |

// Rustdoc lists the methods of `Client` in the order of their modules.
mod builder;

mod api;
mod call;
mod client;
mod config;
mod error;
mod net;
mod watch;

pub use api::kv::SetOptions;
pub use api::lease::Lease;
pub use api::lock::Lock;
pub use builder::ClientBuilder;
pub use client::Client;
pub use error::{Error, ErrorKind};
pub use kv_store::api::Consistency;
pub use kv_store::{Compare, Keys, Op, Revision, Txn};
pub use net::credentials::Credentials;
pub use net::tls::Tls;

// Hidden so that the first page lists each name once, under its topic.
#[doc(hidden)]
pub use self::{cluster::*, keys::*, transactions::*, users::*, watches::*};

/// The members and the status of a cluster, and its backups.
pub mod cluster {
    pub use kv_store::api::{LeaderChange, Leadership, MemberChange, Members, NodeStatus};
    pub use kv_store::{Details, LevelBlocker, LevelStatus, MemberAddresses, NodeMemory, NodeStatistics, StateHash};

    pub use crate::api::Detailed;
    pub use crate::api::backup::{Backup, BackupPiece};
    pub use crate::api::cluster::status::{ClusterStatus, HashReport, NodeReport};
    pub use crate::config::{ClientConfig, MAX_IN_FLIGHT};
}

/// What reads, writes and leases return.
pub mod keys {
    pub use kv_store::{Expiry, Item, KeyValue, LeaseChoice, LeaseId, LeaseInfo, Refusal};

    pub use crate::api::WriteResponse;
    pub use crate::api::kv::GetResponse;
    pub use crate::api::lease::{LeaseDetails, Leases};
    pub use crate::api::range::{Page, Range, ScanRequest};
}

/// The parts and the results of a [`Txn`].
pub mod transactions {
    pub use kv_store::ops::{Condition, Get, OpResult, Page as OpPage, Put, PutLease};
    pub use kv_store::{Comparison, Operation, OperationResult, Relation, Test, Transaction};

    pub use crate::api::txn::{OpResponse, TransactionResponse, TxnResponse};
}

/// Users, roles and their permissions.
pub mod users {
    pub use kv_store::auth::{
        AuthStatus, Change, ChangeError, Directory, Password, PasswordError, Permission, RoleInfo, Token, UserInfo,
    };
}

/// Watches, and the changes that they deliver.
pub mod watches {
    pub use kv_store::ops::{KeyChange, LeaseEnd};

    pub use crate::watch::keys_watch::KeysWatch;
    pub use crate::watch::request::{KeysNotice, KeysWatchRequest};
    pub use crate::watch::stream::{StreamMessage, WatchId, WatchStream};
}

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
