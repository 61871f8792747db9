//! The types of the first release, to and from those of operations.

use super::op::{Compare, Get, Op, Put, Txn};
use super::result::{KeyChange, KeyValue};
use crate::api::{WatchEvent, WatchTarget};
use crate::keys::Keys;
use crate::query::Item;
use crate::transaction::{Comparison, Operation, Transaction};

impl From<Transaction> for Txn {
    fn from(Transaction { comparisons, then, otherwise }: Transaction) -> Self {
        let compare = |Comparison { key, test }| Compare::new(Keys::Key(key), test);
        let ops = |operations: Vec<Operation>| operations.into_iter().map(Op::from).collect();
        Self { compares: comparisons.into_iter().map(compare).collect(), then: ops(then), otherwise: ops(otherwise) }
    }
}

impl From<Operation> for Op {
    fn from(operation: Operation) -> Self {
        match operation {
            Operation::Get { key } => Self::Get(Get::all(Keys::Key(key))),
            Operation::Set { key, value } => Self::Put(Put::new(key, value)),
            Operation::Delete { key } => Self::Delete(Keys::Key(key)),
            Operation::DeletePrefix { prefix } => Self::Delete(Keys::Prefix(prefix)),
            Operation::Scan { prefix, limit, keys_only } => {
                Self::Get(Get { keys: Keys::Prefix(prefix), limit: limit.into(), keys_only, count: false })
            }
        }
    }
}

impl From<WatchTarget> for Keys {
    fn from(target: WatchTarget) -> Self {
        match target {
            WatchTarget::Key(key) => Self::Key(key),
            WatchTarget::Prefix(prefix) => Self::Prefix(prefix),
        }
    }
}

impl From<KeyValue> for Item {
    fn from(KeyValue { key, value, create_revision, mod_revision, version, lease: _ }: KeyValue) -> Self {
        Self { key, value, create_revision, mod_revision, version }
    }
}

impl From<KeyChange> for WatchEvent {
    fn from(KeyChange { key, revision, current, previous, lease_end: _, last }: KeyChange) -> Self {
        let value = |item: KeyValue| item.value;
        Self { key, revision, value: current.map(value), previous: previous.map(value), last }
    }
}
