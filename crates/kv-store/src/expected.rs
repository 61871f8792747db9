//! How many keys a command will visit, estimated before it is applied.
//!
//! A command on one key names it. One on a prefix visits as many keys as there are: a few of them are counted, and if
//! there are more the estimate is the limit of one command.

use bytes::Bytes;

use crate::auth::{Action, Attributed};
use crate::command::Command;
use crate::envelope::Envelope;
use crate::limits::MAX_KEYS_PER_COMMAND;
use crate::store::Store;
use crate::transaction::{Operation, Transaction};

/// The most keys to count for one command: that takes a few microseconds.
const COUNTED_KEYS: usize = 64;

/// A change of users or roles copies all of them. That takes about as long as visiting so many keys.
pub(crate) const AUTH_CHANGE_KEYS: usize = 1_000;

/// Counts the keys of a command.
struct Counter<'a> {
    store: &'a Store,
    /// How many keys may still be counted.
    left: usize,
}

/// About how many keys the command in `entry` will visit; 1 for what is no command of a client.
pub(crate) fn expected_keys(store: &Store, entry: &Bytes) -> usize {
    let envelope = match Attributed::decode(entry) {
        None => Envelope::decode(entry),
        Some(Ok(Attributed { action: Action::Write(envelope), .. })) => Ok(envelope),
        Some(_) => return AUTH_CHANGE_KEYS,
    };
    let Ok(Envelope { command, .. }) = envelope else { return 1 };
    let mut counter = Counter { store, left: COUNTED_KEYS };
    match &command {
        Command::Set { .. }
        | Command::SetLeased { .. }
        | Command::CompareAndSwap { .. }
        | Command::Delete { .. }
        | Command::Increment { .. }
        | Command::GrantLease { .. }
        | Command::KeepAlive { .. } => 1,
        Command::RevokeLease { id } => {
            store.leases().get(*id).map_or(1, |lease| lease.keys.len().min(MAX_KEYS_PER_COMMAND))
        }
        Command::DeletePrefix { prefix } => counter.keys(prefix, MAX_KEYS_PER_COMMAND),
        Command::Transact(transaction) => counter.transaction(transaction),
    }
}

impl Counter<'_> {
    fn transaction(&mut self, transaction: &Transaction) -> usize {
        let Transaction { comparisons, then, otherwise } = transaction;
        let mut list = |operations: &[Operation]| operations.iter().map(|one| self.operation(one)).sum::<usize>();
        comparisons.len() + list(then).max(list(otherwise))
    }

    fn operation(&mut self, operation: &Operation) -> usize {
        match operation {
            Operation::Get { .. } | Operation::Set { .. } | Operation::Delete { .. } => 1,
            Operation::DeletePrefix { prefix } => self.keys(prefix, MAX_KEYS_PER_COMMAND),
            Operation::Scan { prefix, limit, .. } => self.keys(prefix, usize::try_from(*limit).unwrap_or(usize::MAX)),
        }
    }

    /// How many keys have `prefix`, at most `limit`.
    fn keys(&mut self, prefix: &[u8], limit: usize) -> usize {
        let counted = self.store.range(prefix, prefix).take(self.left.min(limit)).count();
        let is_whole = counted < self.left || counted == limit;
        self.left -= counted;
        if is_whole { counted } else { limit.min(MAX_KEYS_PER_COMMAND).min(self.store.len()) }
    }
}
