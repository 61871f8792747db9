//! Operations, and their limits.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{
    ANY_SIZE_LEVEL, FEATURE_LEVEL, Keys, LeaseId, MAX_KEY_BYTES, MAX_LARGE_OP_DEPTH, MAX_LARGE_OP_PARTS,
    MAX_LONG_KEY_BYTES, MAX_OP_DEPTH, MAX_OP_PARTS, MAX_PUT_BYTES, OPS_LEVEL, Part, Refusal, Revision,
};

/// One operation. All its changes are one revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub enum Op {
    /// Reads keys.
    Get(Get),
    /// Writes a key.
    Put(Put),
    /// Deletes keys. Below feature level 4 it deletes the first [`crate::MAX_KEYS_PER_COMMAND`] of them.
    Delete(Keys),
    /// Adds to a decimal integer, as [`crate::Command::Increment`] does.
    Increment {
        /// The key.
        key: Bytes,
        /// What to add, negative to subtract.
        by: i64,
    },
    /// Compares keys, then runs one of two lists of operations.
    Txn(Txn),
    /// Reads keys as they were at a revision before the transaction. It needs feature level 4.
    GetAt(Get, Revision),
}

/// A read of keys, in order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Get {
    /// The keys.
    pub keys: Keys,
    /// The most keys to return.
    pub limit: u64,
    /// Omit the values.
    pub keys_only: bool,
    /// Count the keys beyond the limit: [`Page::counted`](super::Page::counted).
    pub count: bool,
}

/// A write of one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Put {
    /// The key.
    pub key: Bytes,
    /// Its new value, of at most [`MAX_PUT_BYTES`]. `None` keeps the value of the key, which must exist.
    /// Below feature level 4, all values of one operation, kept ones included, may have 16 MiB.
    pub value: Option<Bytes>,
    /// Its new lease.
    pub lease: PutLease,
}

/// The lease of a key after a [`Put`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PutLease {
    /// None, even if it had one.
    None,
    /// The one it has, if any. The key must exist.
    Keep,
    /// A granted one.
    Granted(LeaseId),
    /// Its own.
    Own {
        /// The TTL in milliseconds.
        ttl_ms: u64,
    },
}

/// The lease that a key is attached to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseChoice {
    /// A granted one.
    Granted(LeaseId),
    /// Its own, which expires after so many milliseconds; 1 to [`crate::MAX_TTL_MS`].
    Own {
        /// The TTL.
        ttl_ms: u64,
    },
}

/// If all `compares` hold, `then` runs, else `otherwise`.
///
/// Operations see the effects of those before them. Comparisons do not: also nested ones see the store as it was before
/// the outermost transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Txn {
    /// The conditions. An empty list holds.
    pub compares: Vec<Compare>,
    /// The operations if they hold, in order.
    pub then: Vec<Op>,
    /// The operations if they do not, in order.
    pub otherwise: Vec<Op>,
}

/// A condition on each existing one of some keys. If none exists, it is that on an absent key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compare {
    /// The keys. Below feature level 4 at most [`crate::MAX_KEYS_LOOKED_AT`] of them may exist, fewer if a value over 4 KiB is
    /// compared.
    pub keys: Keys,
    /// The condition.
    pub condition: Condition,
}

/// A condition on a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Condition {
    /// On its existence, value, version or revisions.
    Test(Test),
    /// On its lease. No lease is below every other.
    Lease(Relation, Option<LeaseId>),
}

/// A condition on a key. The version and the revisions of an absent key are 0. It has no value, thus none that is equal to,
/// below or above another one; so its value is unequal to every other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Test {
    /// Its value, compared byte by byte.
    Value(Relation, Bytes),
    /// How often it was written since it was created.
    Version(Relation, u64),
    /// The revision that created it.
    CreateRevision(Relation, Revision),
    /// The revision that last changed it.
    ModRevision(Relation, Revision),
    /// The key exists.
    Present,
    /// The key does not exist.
    Absent,
}

/// A relation between the key's side and the given one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Relation {
    /// `==`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
}

impl Get {
    /// Reads all of `keys`, with their values.
    pub const fn all(keys: Keys) -> Self {
        Self { keys, limit: u64::MAX, keys_only: false, count: false }
    }
}

impl Put {
    /// Sets `key` to `value`, without a lease.
    pub fn new(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self { key: key.into(), value: Some(value.into()), lease: PutLease::None }
    }
}

impl Compare {
    /// `test` holds of `keys`.
    pub const fn new(keys: Keys, test: Test) -> Self {
        Self { keys, condition: Condition::Test(test) }
    }
}

impl Op {
    /// Itself and all operations in it, of both branches, in order.
    pub fn parts(&self) -> impl Iterator<Item = &Self> {
        let (mut first, mut rest) = (Some(self), Vec::new());
        std::iter::from_fn(move || {
            let op = first.take().or_else(|| rest.pop())?;
            if let Self::Txn(Txn { then, otherwise, .. }) = op {
                rest.extend(then.iter().chain(otherwise).rev());
            }
            Some(op)
        })
    }

    /// Its own comparisons, without those of the operations in it.
    pub fn compares(&self) -> &[Compare] {
        if let Self::Txn(txn) = self { &txn.compares } else { &[] }
    }

    /// The number of its operations and comparisons, nested ones included.
    pub fn part_count(&self) -> usize {
        self.parts().map(|op| 1 + op.compares().len()).sum()
    }

    /// Whether it changes nothing, whatever is in the store.
    pub fn only_reads(&self) -> bool {
        self.parts().all(|op| match op {
            Self::Get(_) | Self::GetAt(..) | Self::Txn(_) => true,
            Self::Put(_) | Self::Delete(_) | Self::Increment { .. } => false,
        })
    }

    /// Whether its results may be large, as they return what is in the store.
    pub fn returns_keys(&self) -> bool {
        self.parts().any(|op| match op {
            Self::Get(_) | Self::GetAt(..) => true,
            Self::Put(_) | Self::Delete(_) | Self::Increment { .. } | Self::Txn(_) => false,
        })
    }

    /// The feature level from which it can be applied.
    pub(crate) fn level(&self) -> u32 {
        let own = |op: &Self| match op {
            Self::Get(_) | Self::Put(_) | Self::Delete(_) | Self::Increment { .. } | Self::Txn(_) => OPS_LEVEL,
            Self::GetAt(..) => ANY_SIZE_LEVEL,
        };
        let is_large = self.part_count() > MAX_OP_PARTS || self.is_deeper_than(MAX_OP_DEPTH);
        self.parts().map(own).fold(if is_large { ANY_SIZE_LEVEL } else { 0 }, u32::max)
    }

    /// Whether it may write a value.
    pub(crate) fn adds_data(&self) -> bool {
        self.parts().any(|op| match op {
            Self::Put(_) | Self::Increment { .. } => true,
            Self::Get(_) | Self::GetAt(..) | Self::Delete(_) | Self::Txn(_) => false,
        })
    }

    /// The oldest past revision that it may read.
    pub(crate) fn oldest_revision(&self) -> Option<Revision> {
        self.parts().filter_map(|op| if let Self::GetAt(_, revision) = op { Some(*revision) } else { None }).min()
    }

    /// Checks the limits that hold in every store.
    ///
    /// # Errors
    /// If every store would refuse it.
    pub fn validate(&self) -> Result<(), Refusal> {
        self.validate_at(FEATURE_LEVEL)
    }

    /// The same for a store at this feature level.
    pub(crate) fn validate_at(&self, level: u32) -> Result<(), Refusal> {
        if self.part_count() > MAX_LARGE_OP_PARTS || self.is_deeper_than(MAX_LARGE_OP_DEPTH) {
            return Err(Refusal::TooManyParts);
        }
        let key_bytes = if level >= ANY_SIZE_LEVEL { MAX_LONG_KEY_BYTES } else { MAX_KEY_BYTES };
        // Any prefix or range is valid, though it may have no key.
        let check_keys = |keys: &Keys| if let Keys::Key(key) = keys { check_key(key, key_bytes) } else { Ok(()) };
        self.parts().try_for_each(|op| match op {
            Self::Get(Get { keys, .. }) | Self::GetAt(Get { keys, .. }, _) | Self::Delete(keys) => check_keys(keys),
            Self::Put(Put { key, value, .. }) => {
                check_key(key, key_bytes)?;
                check_size(Part::Value, value.as_ref().map_or(0, Bytes::len), MAX_PUT_BYTES)
            }
            Self::Increment { key, .. } => check_key(key, key_bytes),
            Self::Txn(txn) => txn.compares.iter().try_for_each(|compare| check_keys(&compare.keys)),
        })
    }

    fn is_deeper_than(&self, depth: usize) -> bool {
        let Self::Txn(Txn { then, otherwise, .. }) = self else { return false };
        depth.checked_sub(1).is_none_or(|depth| then.iter().chain(otherwise).any(|op| op.is_deeper_than(depth)))
    }
}

pub(crate) fn check_key(key: &[u8], limit_bytes: usize) -> Result<(), Refusal> {
    if key.is_empty() {
        return Err(Refusal::EmptyKey);
    }
    check_size(Part::Key, key.len(), limit_bytes)
}

pub(crate) fn check_size(what: Part, size_bytes: usize, limit_bytes: usize) -> Result<(), Refusal> {
    if size_bytes > limit_bytes {
        return Err(Refusal::TooLarge { what, size_bytes: size_bytes as u64, limit_bytes: limit_bytes as u64 });
    }
    Ok(())
}
