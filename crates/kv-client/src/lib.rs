//! The async client library of raftd.
//!
//! ```no_run
//! # async fn example() -> Result<(), kv_client::Error> {
//! use kv_client::{Client, ClientConfig, Consistency};
//!
//! let client = Client::connect(ClientConfig::new(["127.0.0.1:7001", "127.0.0.1:7002"]))?;
//! client.set("greeting", "hello").await?;
//! let got = client.get("greeting", Consistency::Linearizable).await?;
//! assert_eq!(got.item.map(|item| item.value), Some("hello".into()));
//! # Ok(())
//! # }
//! ```
//!
//! # What a caller can rely on
//! - **Any node will do.** The client learns the leader from responses and sends its requests there first.
//! - **A deadline on everything.** An operation ends within [`ClientConfig::timeout`], whatever the servers do: also if they
//!   accept and never speak.
//! - **Exactly once.** Writes are retried, under a session, with the same bytes each time; the store applies them once
//!   (rules 7 and 8). When an error leaves open whether a write was applied, [`Error::maybe_applied`] says so.
//! - **Bounded.** At most [`MAX_IN_FLIGHT`] requests are in flight on a connection; more wait, within their deadline.
//!
//! # Modules
//! | module | decides |
//! |---|---|
//! | `operations`, `ops`, `membership`, `survey`, `users`, `recording` | what can be requested |
//! | `builders` | short ways to write it |
//! | `watch`, `keys_watch` | how changes are followed from node to node |
//! | `watch_stream` | how many watches share one reader |
//! | `cursor` | where a watch resumes |
//! | `backup` | how a whole state is read |
//! | `lock` | locks and elections, a recipe of leases and watches |
//! | `client` | drives calls over sockets |
//! | `call` | one operation: which server is tried next, and when |
//! | `attempts` | what a response means: done, failed, retry, renew; and what is in doubt |
//! | `request` | the message of an operation |
//! | `state` | what all operations of a client share |
//! | `session` | the sequence of a write, and when a session is replaced |
//! | `routing` | which server gets the next request |
//! | `cluster` | which cluster it is, and its time |
//! | `random` | how long to pause |
//! | `pool`, `connection`, `in_flight` | how requests travel |
//! | `credentials` | when a connection authenticates, and with what |
//! | `feed` | how much of a watch is buffered for its reader |
//!
//! Those from `call` to `random` do no I/O and take the time as an argument. The simulator of whole clusters runs them, too.

mod api;
mod call;
mod client;
mod compat;
mod config;
mod error;
mod net;
mod watch;

pub use api::backup::{Backup, BackupPiece};
pub use api::cluster::status::{ClusterStatus, HashReport, NodeReport};
pub use api::kv::{
    Detailed, GetResponse, Lease, Leases, Page, ScanRequest, SetOptions, TransactionResponse, WriteResponse,
};
pub use api::lock::Lock;
pub use api::txn::{LeaseDetails, OpResponse, Range};
pub use client::Client;
#[allow(deprecated, reason = "they are for earlier programs")]
pub use compat::{Got, Transacted, Written};
pub use config::{ClientConfig, MAX_IN_FLIGHT};
pub use error::{Error, ErrorKind};
pub use kv_store::api::{
    Consistency, LeaderChange, Leadership, MemberChange, Members, NodeStatus, WatchEvent, WatchTarget,
};
pub use kv_store::auth::{
    AuthStatus, Change, Directory, Keys, Password, PasswordError, Permission, RoleInfo, UserInfo,
};
pub use kv_store::auth::{ChangeError, Token};
pub use kv_store::ops::Page as OpPage;
pub use kv_store::ops::{Compare, Condition, Get, KeyChange, KeyValue, LeaseEnd, Op, OpResult, Put, PutLease, Txn};
pub use kv_store::{
    Comparison, Details, Expiry, Item, LeaseChoice, LeaseId, LeaseInfo, LevelBlocker, LevelStatus, MemberAddresses,
    NodeStatistics, Operation, OperationResult, Relation, Revision, Test, Transaction,
};
pub use kv_store::{Refusal, StateHash};
pub use net::credentials::Credentials;
pub use net::options::{Options, Tls};
#[doc(hidden)]
pub use raft_net::{host_of, socket_path};
pub use watch::keys_watch::{KeysNotice, KeysWatch};
pub use watch::resume::{Notice, Watch, WatchRequest};
pub use watch::stream::{KeysWatchRequest, StreamMessage, WatchId, WatchStream};

/// What the simulator of whole clusters drives in place of [`Client`]. Not for other programs: it may change in any release.
#[doc(hidden)]
pub mod simulation {
    pub use crate::call::handshake::{Greeting, KnownCluster};
    pub use crate::call::request::{CallRequest, When};
    pub use crate::call::state::ClientState;
    pub use crate::call::{Action, Call};
    pub use crate::error::ConnectionError;
    pub use crate::watch::cursor::Cursor;
}

/// The README's examples are compiled as tests.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
