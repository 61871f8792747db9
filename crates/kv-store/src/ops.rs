//! Operations: the general form of reads and writes, from feature level 3 on.
//!
//! An [`Op`] works on a key, a prefix or a range, and a transaction is an operation like any other. A
//! [`Transaction`](crate::Transaction) in the plain form is converted to one, and runs in the same code.
//!
//! ```
//! use kv_store::ops::{Compare, Get, Op, Put, PutLease, Txn};
//! use kv_store::{Keys, Test};
//!
//! // Takes a lock for ten seconds, or reads its holder.
//! let lock = Keys::Key("lock".into());
//! let take = Op::Txn(Txn {
//!     compares: vec![Compare::new(lock.clone(), Test::Absent)],
//!     then: vec![Op::Put(Put { lease: PutLease::Own { ttl_ms: 10_000 }, ..Put::new("lock", "me") })],
//!     otherwise: vec![Op::Get(Get::all(lock))],
//! });
//! assert_eq!(take.validate(), Ok(()));
//! ```
//!
//! All are wire and disk formats: variants are only ever appended.
//!
//! # The first write
//! It changes two things for good. An empty store moves to revision 1, as in etcd, whose clients take 0 for "none". And
//! snapshots get version 4, which holds what only operations can make: their results, values over 1 MiB, and why leases ended.

pub use crate::model::{
    Compare, Condition, Get, KeyChange, KeyValue, LeaseEnd, LeasePage, MAX_OP_DEPTH, MAX_OP_PARTS, MAX_OP_TTL_MS,
    MAX_PUT_BYTES, OPS_LEVEL, Op, OpResult, Page, Put, PutLease, Read, Txn, Write,
};
pub use crate::protocol::{OpRequest, WatchPush};
