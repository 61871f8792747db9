//! The plain types, to and from those of operations.

use super::{Comparison, Item, Operation, OperationResult, Transaction, WatchEvent, WatchTarget};
use crate::model::{
    Compare, Condition, Get, KeyChange, KeyValue, Keys, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES, Op, OpResult, Put,
    PutLease, Test, Txn,
};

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

impl Txn {
    /// Its plain form, if that can express it.
    pub fn to_plain(&self) -> Option<Transaction> {
        Some(Transaction {
            comparisons: self.compares.iter().map(comparison).collect::<Option<_>>()?,
            then: self.then.iter().map(operation).collect::<Option<_>>()?,
            otherwise: self.otherwise.iter().map(operation).collect::<Option<_>>()?,
        })
    }

    /// The same, only if the result is also the same. It is not for a transaction that reads keys: the plain results do
    /// not name a key's lease, and end at 1 MiB instead of 1.5 MiB.
    pub fn to_equivalent_plain(&self) -> Option<Transaction> {
        self.to_plain().filter(|form| !form.reads() && form.longest_list() <= MAX_TRANSACTION_OPERATIONS)
    }
}

impl OperationResult {
    /// The result of an operation of [`Txn::to_equivalent_plain`]; `None` for that of a read, which it cannot have.
    pub const fn to_model(&self) -> Option<OpResult> {
        match *self {
            Self::Set => Some(OpResult::Put),
            Self::Deleted { keys, more } => Some(OpResult::Deleted { keys, more }),
            Self::Got(_) | Self::Scanned { .. } => None,
        }
    }
}

fn comparison(compare: &Compare) -> Option<Comparison> {
    let Compare { keys: Keys::Key(key), condition: Condition::Test(test) } = compare else { return None };
    let is_large = matches!(test, Test::Value(_, value) if value.len() > MAX_VALUE_BYTES);
    (!is_large).then(|| Comparison { key: key.clone(), test: test.clone() })
}

fn operation(op: &Op) -> Option<Operation> {
    match op {
        Op::Get(Get { keys: Keys::Key(key), limit: 1.., keys_only: false, count: false }) => {
            Some(Operation::Get { key: key.clone() })
        }
        Op::Get(Get { keys: Keys::Prefix(prefix), limit, keys_only, count: false }) => {
            let limit = u32::try_from(*limit).unwrap_or(u32::MAX);
            Some(Operation::Scan { prefix: prefix.clone(), limit, keys_only: *keys_only })
        }
        Op::Put(Put { key, value: Some(value), lease: PutLease::None }) if value.len() <= MAX_VALUE_BYTES => {
            Some(Operation::Set { key: key.clone(), value: value.clone() })
        }
        Op::Delete(Keys::Key(key)) => Some(Operation::Delete { key: key.clone() }),
        Op::Delete(Keys::Prefix(prefix)) => Some(Operation::DeletePrefix { prefix: prefix.clone() }),
        Op::Get(_) | Op::GetAt(..) | Op::Put(_) | Op::Delete(_) | Op::Increment { .. } | Op::Txn(_) => None,
    }
}
