//! An ordered key-value store in memory, with transactions, expiry, history and snapshots. It does no I/O and reads no clock, so
//! a log can replicate it.
//!
//! ```
//! use kv_store::{Compare, Op, Store, Txn};
//!
//! let mut store = Store::new();
//! let first = store.put("color", "green")?;
//!
//! let is_green = Compare::value_is("color", "green");
//! store.txn(Txn::if_all([is_green]).then([Op::set("color", "blue")]))?;
//!
//! assert_eq!(store.get("color").unwrap(), "blue");
//! assert_eq!(store.get_at("color", first)?.unwrap(), "green");
//! # Ok::<(), kv_store::Refusal>(())
//! ```
//!
//! | to | use |
//! |---|---|
//! | keep keys in your program | [`Store`] |
//! | replicate it through a log of your own | [`Op::encode`], [`Op::decode`] and [`Store::run`] |
//! | write a server for `raftctl` and `kv-client`, whose retries must be applied once | [`replicated`] and [`api`] |

pub mod api;
pub mod auth;
mod compaction;
mod encoding;
mod execute;
mod front;
mod machine;
mod model;
pub mod ops;
mod plain;
pub mod protocol;
pub mod replicated;
mod session;
mod snapshot;
mod store;

pub use front::{Store, Transacted};
pub use model::{Compare, KeyChange, KeyValue, Keys, Op, OpResult, Refusal, Revision, Txn};
// Hidden so that the first page has only what a `Store` needs. Rustdoc lists these names in their modules.
#[doc(hidden)]
pub use self::{replicated::limits::*, replicated::*};
pub use snapshot::SnapshotError;

/// The README's example is compiled and run as a test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
