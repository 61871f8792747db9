//! The types of the first release, to and from those of operations.

use super::{Comparison, Item, Operation, Transaction, WatchEvent, WatchTarget};
use crate::model::{Compare, Get, KeyChange, KeyValue, Keys, Op, Put, Txn};

impl From<Transaction> for Txn {
    fn from(Transaction { comparisons, then, otherwise }: Transaction) -> Self {
        let ops = |operations: Vec<Operation>| operations.into_iter().map(Op::from).collect();
        Self {
            compares: comparisons.into_iter().map(Compare::from).collect(),
            then: ops(then),
            otherwise: ops(otherwise),
        }
    }
}

impl From<Comparison> for Compare {
    fn from(Comparison { key, test }: Comparison) -> Self {
        Self::new(Keys::Key(key), test)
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
