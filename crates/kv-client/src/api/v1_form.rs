//! Transactions in the form of the first release, which every server executes at every feature level.
//!
//! A transaction is sent in that form only if the result is the same. That excludes transactions that read keys, because the
//! first release's results do not name a key's lease and end at 1 MiB instead of 1.5 MiB.

use kv_store::ops::{Compare, Condition, Op, OpResult, Put, PutLease, Txn};
use kv_store::{
    Command, Comparison, Effect, Keys, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES, Operation, OperationResult,
    Transaction,
};

use super::WriteResponse;
use crate::client::Client;
use crate::error::Error;

impl Client {
    /// Runs a transaction in the first release's form. Returns whether its comparisons held, and its results.
    pub(crate) async fn send_v1_txn(
        &self,
        transaction: Transaction,
    ) -> Result<WriteResponse<(bool, Vec<OperationResult>)>, Error> {
        self.write_for(Command::Transact(transaction), |effect| {
            if let Effect::Transacted { succeeded, results } = effect { Ok((succeeded, results)) } else { Err(effect) }
        })
        .await
    }
}

/// Returns the first release's form of `txn`, if it has one with the same result.
pub(super) fn transaction(txn: &Txn) -> Option<Transaction> {
    let Txn { compares, then, otherwise } = txn;
    Some(Transaction {
        comparisons: list(compares, comparison)?,
        then: list(then, operation)?,
        otherwise: list(otherwise, operation)?,
    })
}

/// Converts a result of such a transaction. Returns `None` for the result of a read, which it cannot have.
pub(super) fn op_result(result: &OperationResult) -> Option<OpResult> {
    match *result {
        OperationResult::Set => Some(OpResult::Put),
        OperationResult::Deleted { keys, more } => Some(OpResult::Deleted { keys, more }),
        OperationResult::Got(_) | OperationResult::Scanned { .. } => None,
    }
}

fn list<T, V>(parts: &[T], convert: fn(&T) -> Option<V>) -> Option<Vec<V>> {
    if parts.len() > MAX_TRANSACTION_OPERATIONS { None } else { parts.iter().map(convert).collect() }
}

fn comparison(compare: &Compare) -> Option<Comparison> {
    let Compare { keys: Keys::Key(key), condition: Condition::Test(test) } = compare else { return None };
    Some(Comparison { key: key.clone(), test: test.clone() })
}

fn operation(op: &Op) -> Option<Operation> {
    match op {
        Op::Put(Put { key, value: Some(value), lease: PutLease::None }) if value.len() <= MAX_VALUE_BYTES => {
            Some(Operation::Set { key: key.clone(), value: value.clone() })
        }
        Op::Delete(Keys::Key(key)) => Some(Operation::Delete { key: key.clone() }),
        Op::Delete(Keys::Prefix(prefix)) => Some(Operation::DeletePrefix { prefix: prefix.clone() }),
        // The first release is frozen, so no operation that is added later has a form in it.
        Op::Get(_) | Op::Put(_) | Op::Delete(_) | Op::Increment { .. } | Op::Txn(_) | _ => None,
    }
}
