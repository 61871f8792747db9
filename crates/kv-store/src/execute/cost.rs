//! How many keys a write will visit, estimated before it is applied.
//!
//! A write of one key names it. One of a prefix visits as many keys as there are: a few of them are counted, and if there are
//! more, the estimate is the limit of one write.

use crate::model::{COMPACTED_KEYS_PER_COMMAND, Get, Keys, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, Op, Txn, Write};
use crate::store::Store;

/// The most keys to count for one command: that takes a few microseconds.
const COUNTED_KEYS: usize = 64;

/// Counts the keys of a command.
struct Counter<'a> {
    store: &'a Store,
    /// How many keys may still be counted.
    left: usize,
}

impl Write {
    /// About how many keys it will visit in this store.
    pub(crate) fn expected_keys(&self, store: &Store) -> usize {
        match self {
            Self::Op(op) => Counter { store, left: COUNTED_KEYS }.op(op),
            Self::GrantLease { .. } => 1,
            Self::Compact(_) => COMPACTED_KEYS_PER_COMMAND,
        }
    }
}

impl Counter<'_> {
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
