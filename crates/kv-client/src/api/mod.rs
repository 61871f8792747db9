//! The public calls, one file per topic. Each turns its arguments into a request, and the response into a result.
//!
//! A call sends the plain form of its request (a `Command` or a `Query`) wherever that has the same result, because
//! every server executes it at every feature level. Anything else is sent as an operation of [`kv_store::ops`].
//!
//! | module | calls |
//! |---|---|
//! | `kv` | get, set, delete, compare-and-swap, increment |
//! | `range` | reading many keys page by page; compacting the history |
//! | `survey` | the history of keys with its times; the state of many leases |
//! | `txn` | transactions and single operations |
//! | `lease`, `lock` | leases; locks and elections, which are built on leases and watches |
//! | `cluster/` | members, leadership, status, state hashes and protocol events |
//! | `users`, `backup` | users and roles; backups |
//! | `send` | sending a read or a write, for all of the above |

// Rustdoc lists the methods of `Client` in the order of their modules.
pub(crate) mod kv;
pub(crate) mod range;
pub(crate) mod txn;

pub(crate) mod lease;
pub(crate) mod lock;

pub(crate) mod backup;
pub(crate) mod cluster;
mod kept_lease;
pub(crate) mod pages;
mod read_ahead;
pub(crate) mod run;
mod send;
mod survey;
mod users;

use kv_store::{Details, Revision};

#[cfg(doc)]
use crate::client::Client;

/// The result of a write, with the store's revision after it (the current one if it changed nothing).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteResponse<T> {
    /// What the write did.
    pub result: T,
    /// The revision after it.
    pub revision: Revision,
}

/// A result with its details: see [`Client::get_with_expiry`], [`Client::members_with_addresses`] and
/// [`Client::status_with_feature_level`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Detailed<T> {
    /// The result.
    pub found: T,
    /// Its details; `None` from mini-raftd.
    pub details: Option<Details>,
}
