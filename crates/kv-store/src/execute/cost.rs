//! How many keys a write will visit, estimated before it is applied.
//!
//! A write of one key names it, and the index counts the keys of a range. The estimate for one range has an upper limit: the leader
//! holds back the commands behind too much work, and a lease's renewal must not wait outside the log for one large deletion.

use crate::model::{COMPACTED_KEYS_PER_COMMAND, Get, Keys, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, Op, Txn, Write};
use crate::store::Store;

/// The most ranges to count for one command: that takes a few microseconds. Further ones are taken to be large.
const COUNTED_RANGES: usize = 16;

/// Counts the keys of a command.
struct Counter<'a> {
    store: &'a Store,
    /// How many ranges may still be counted.
    left: usize,
    /// Whether the command runs its reads itself.
    reads: bool,
}

impl Write {
    /// About how many keys it will visit in this store.
    pub(crate) fn expected_keys(&self, store: &Store) -> usize {
        match self {
            Self::Op(op) => Counter { store, left: COUNTED_RANGES, reads: true }.op(op),
            Self::Outlined(op, _) => Counter { store, left: COUNTED_RANGES, reads: false }.op(op),
            Self::GrantLease { .. } | Self::Roster(_) => 1,
            Self::Import(import) => import.keys.len() + import.leases.len(),
            Self::Compact(_) => COMPACTED_KEYS_PER_COMMAND,
        }
    }
}

impl Counter<'_> {
    fn op(&mut self, op: &Op) -> usize {
        match op {
            Op::Put(_) | Op::Increment { .. } => 1,
            Op::Get(_) | Op::GetAt(..) if !self.reads => 1,
            Op::GetAt(..) => MAX_KEYS_PER_COMMAND,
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
        let Some(left) = self.left.checked_sub(1) else { return limit.min(self.store.len()) };
        self.left = left;
        limit.min(self.store.count_latest(keys))
    }
}
