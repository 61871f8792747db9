//! What a client can ask of the store. Wire and disk formats (rule 11): variants are only ever appended.

use bytes::Bytes;
use serde::Serialize;

use super::{Get, Keys, LeaseId, OPS_LEVEL, Op, Revision};

/// A change of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub enum Write {
    /// Runs an operation. Its effect is [`Transacted`](crate::Effect::Transacted), without the results.
    Op(Op),
    /// Grants a lease.
    GrantLease {
        /// Its ID; `None`: the store chooses one below 2^63.
        id: Option<LeaseId>,
        /// Its TTL in milliseconds, 1 to [`MAX_OP_TTL_MS`](super::MAX_OP_TTL_MS).
        ttl_ms: u64,
    },
    /// Compacts the history before this revision, a bounded part of it. Its effect is [`Deleted`](crate::Effect::Deleted),
    /// and counts revisions; the client repeats it while that says `more`.
    Compact(Revision),
}

/// A read of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub enum Read {
    /// Runs an operation that [only reads](Op::only_reads).
    Op(Op),
    /// Reads keys as they were at a revision.
    Past(Get, Revision),
    /// Reads a lease.
    Lease {
        /// The lease.
        id: LeaseId,
        /// Also its keys, from this one on.
        keys_from: Option<Bytes>,
    },
}
impl Write {
    /// The feature level from which it can be applied.
    pub(crate) fn level(&self) -> u32 {
        match self {
            Self::Op(op) => op.level(),
            Self::GrantLease { .. } | Self::Compact(_) => OPS_LEVEL,
        }
    }

    /// Whether its results may be large, as they return what is in the store.
    pub(crate) fn returns_keys(&self) -> bool {
        match self {
            Self::Op(op) => op.returns_keys(),
            Self::GrantLease { .. } | Self::Compact(_) => false,
        }
    }
}

impl Read {
    /// Whether it visits one key at most, whatever is in the store.
    pub(crate) const fn is_short(&self) -> bool {
        match self {
            Self::Op(op) => matches!(op, Op::Get(Get { keys: Keys::Key(_), .. })),
            Self::Past(..) | Self::Lease { .. } => false,
        }
    }
}
