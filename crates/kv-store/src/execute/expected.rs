//! How many keys a command will visit, estimated before it is applied.
//!
//! A command on one key names it. One on a prefix visits as many keys as there are: a few of them are counted, and if
//! there are more the estimate is the limit of one command.

use bytes::Bytes;

use crate::model::{COMPACTED_KEYS_PER_COMMAND, Get, Keys, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, Op, Txn, Write};
use crate::protocol::{Action, Attributed, Envelope, OpEnvelope, only_key};
use crate::store::Store;
use crate::v1::Command;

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
    if only_key(entry).is_some() {
        return 1;
    }
    let mut counter = Counter { store, left: COUNTED_KEYS };
    let envelope = match Attributed::decode(entry) {
        None => match OpEnvelope::decode(entry) {
            Some(envelope) => return envelope.map_or(1, |envelope| counter.write(&envelope.write)),
            None => Envelope::decode(entry),
        },
        Some(Ok(Attributed { action: Action::Write(envelope), .. })) => Ok(envelope),
        Some(Ok(Attributed { action: Action::Op(envelope), .. })) => return counter.write(&envelope.write),
        Some(_) => return AUTH_CHANGE_KEYS,
    };
    let Ok(Envelope { command, .. }) = envelope else { return 1 };
    match command {
        Command::Set { .. }
        | Command::SetLeased { .. }
        | Command::CompareAndSwap { .. }
        | Command::Delete { .. }
        | Command::Increment { .. }
        | Command::GrantLease { .. }
        | Command::KeepAlive { .. } => 1,
        Command::RevokeLease { id } => {
            store.leases().get(id).map_or(1, |lease| lease.keys.len().min(MAX_KEYS_PER_COMMAND))
        }
        Command::DeletePrefix { prefix } => counter.op(&Op::Delete(Keys::Prefix(prefix))),
        Command::Transact(transaction) => counter.op(&Op::Txn(transaction.into())),
    }
}

impl Counter<'_> {
    fn write(&mut self, write: &Write) -> usize {
        match write {
            Write::Op(op) => self.op(op),
            Write::GrantLease { .. } => 1,
            Write::Compact(_) => COMPACTED_KEYS_PER_COMMAND,
        }
    }

    fn op(&mut self, op: &Op) -> usize {
        match op {
            Op::Put(_) | Op::Increment { .. } => 1,
            Op::Delete(keys) => self.keys(keys, MAX_KEYS_PER_COMMAND),
            Op::Get(Get { keys, count: true, .. }) => self.keys(keys, MAX_KEYS_LOOKED_AT),
            Op::Get(Get { keys, limit, .. }) => {
                self.keys(keys, usize::try_from(*limit).unwrap_or(usize::MAX).min(MAX_KEYS_PER_COMMAND))
            }
            Op::Txn(Txn { compares, then, otherwise }) => {
                let compared: usize = compares.iter().map(|compare| self.keys(&compare.keys, MAX_KEYS_LOOKED_AT)).sum();
                let mut list = |ops: &[Op]| ops.iter().map(|op| self.op(op)).sum::<usize>();
                compared + list(then).max(list(otherwise))
            }
        }
    }

    /// How many of `keys` exist, at most `limit`.
    fn keys(&mut self, keys: &Keys, limit: usize) -> usize {
        if matches!(keys, Keys::Key(_)) {
            return 1;
        }
        let counted = self.store.within(keys).take(self.left.min(limit)).count();
        let is_whole = counted < self.left || counted == limit;
        self.left -= counted;
        if is_whole { counted } else { limit.min(self.store.len()) }
    }
}
