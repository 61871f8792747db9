//! Plain transactions: they run as operations, within the limits of that release.

use super::dispatch::{check_key, check_value};
use super::{Effect, Item, Operation, OperationResult, Transaction};
use crate::model::{MAX_TRANSACTION_OPERATIONS, OpResult, Page, Refusal};

impl Transaction {
    /// Whether each part is within the store's limits.
    pub(super) fn check(&self) -> Result<(), Refusal> {
        let Self { comparisons, then, otherwise } = self;
        let longest = self.longest_list();
        if longest > MAX_TRANSACTION_OPERATIONS {
            return Err(Refusal::TooManyOperations { operations: longest as u64 });
        }
        comparisons.iter().try_for_each(|comparison| check_key(&comparison.key))?;
        then.iter().chain(otherwise).try_for_each(Operation::check)
    }

    /// Its effect, from the results of the operation that it was converted to.
    pub(super) fn effect(&self, results: Vec<OpResult>) -> Effect {
        let mut results = results.into_iter();
        let succeeded = results.next() == Some(OpResult::Txn { succeeded: true });
        let operations = if succeeded { &self.then } else { &self.otherwise };
        let results = operations.iter().zip(results).map(|(operation, result)| operation.result(result));
        Effect::Transacted { succeeded, results: results.collect() }
    }
}

impl Operation {
    fn check(&self) -> Result<(), Refusal> {
        match self {
            Self::Get { key } | Self::Delete { key } => check_key(key),
            Self::Set { key, value } => {
                check_key(key)?;
                check_value(value)
            }
            Self::DeletePrefix { prefix: _ } | Self::Scan { prefix: _, limit: _, keys_only: _ } => Ok(()),
        }
    }

    fn result(&self, result: OpResult) -> OperationResult {
        match (self, result) {
            (Self::Get { .. }, OpResult::Got(mut page)) => OperationResult::Got(page.items.pop().map(Item::from)),
            (_, OpResult::Got(Page { items, next, .. })) => {
                OperationResult::Scanned { items: items.into_iter().map(Item::from).collect(), next }
            }
            (_, OpResult::Deleted { keys, more }) => OperationResult::Deleted { keys, more },
            (_, OpResult::Put) => OperationResult::Set,
            (_, OpResult::Incremented(_) | OpResult::Txn { .. } | OpResult::Lease(_)) => {
                unreachable!("no plain operation has such a result")
            }
        }
    }
}
