//! Transactions in the form of the first release, which servers of every release execute.

use kv_client::{Compare, Comparison, Condition, Get, Keys, Op, Operation, Put, PutLease, Transaction, Txn};

/// `None` if that form cannot express it.
pub(super) fn transaction(txn: &Txn) -> Option<Transaction> {
    Some(Transaction {
        comparisons: txn.compares.iter().map(comparison).collect::<Option<_>>()?,
        then: txn.then.iter().map(operation).collect::<Option<_>>()?,
        otherwise: txn.otherwise.iter().map(operation).collect::<Option<_>>()?,
    })
}

fn comparison(compare: &Compare) -> Option<Comparison> {
    let Compare { keys: Keys::Key(key), condition: Condition::Test(test) } = compare.clone() else { return None };
    Some(Comparison { key, test })
}

fn operation(op: &Op) -> Option<Operation> {
    Some(match op.clone() {
        Op::Get(Get { keys: Keys::Key(key), .. }) => Operation::Get { key },
        Op::Get(Get { keys: Keys::Prefix(prefix), limit, keys_only, count: false }) => {
            Operation::Scan { prefix, limit: u32::try_from(limit).unwrap_or(u32::MAX), keys_only }
        }
        Op::Put(Put { key, value: Some(value), lease: PutLease::None }) => Operation::Set { key, value },
        Op::Delete(Keys::Key(key)) => Operation::Delete { key },
        Op::Delete(Keys::Prefix(prefix)) => Operation::DeletePrefix { prefix },
        Op::Get(_) | Op::Put(_) | Op::Delete(_) | Op::Increment { .. } | Op::Txn(_) | _ => return None,
    })
}
