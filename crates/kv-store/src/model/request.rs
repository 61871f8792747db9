//! What a client can ask of the store. Wire and disk formats: variants are only ever appended.

use bytes::Bytes;
use serde::Serialize;

use super::{
    ANY_SIZE_LEVEL, At, Get, Import, Keys, LeaseId, Listing, OPS_LEVEL, Op, PinId, Revision, RosterChange, Span, Survey,
};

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
    /// Compacts the history before this revision. Its effect is [`Deleted`](crate::Effect::Deleted), and counts revisions.
    /// Below feature level 4 it compacts a bounded part, and the client repeats it while the effect says `more`.
    Compact(Revision),
    /// Runs an operation without its reads, and returns an [`Outline`](super::Outline). The node that takes it pins the
    /// revision before it, so that the client can read from the history.
    Outlined(Op, PinId),
    /// Writes keys and leases of another store. Its effect is [`Set`](crate::Effect::Set).
    Import(Box<Import>),
    /// Changes the roster. Its effect is [`Set`](crate::Effect::Set), and says whether that was possible.
    Roster(Box<RosterChange>),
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
    /// The same as [`Write::Outlined`] for an operation that only reads.
    Outlined(Op, PinId),
    /// Reads the next page of each listing, as far as they fit into one response ([`Listed`](super::Listed)).
    List {
        /// What to read.
        listings: Vec<Listing>,
        /// The pin of the revisions that they read.
        pin: PinId,
        /// Whether the reader needs it even if this response completes all listings.
        keeps_pin: bool,
    },
    /// Reads the history, or many leases ([`Surveyed`](super::Surveyed)).
    Survey(Survey),
}

impl Write {
    /// The feature level from which it can be applied.
    pub(crate) fn level(&self) -> u32 {
        match self {
            Self::Op(op) => op.level(),
            Self::GrantLease { .. } | Self::Compact(_) => OPS_LEVEL,
            Self::Outlined(..) | Self::Import(_) | Self::Roster(_) => ANY_SIZE_LEVEL,
        }
    }

    /// Whether its results may be large, as they return what is in the store.
    pub(crate) fn returns_keys(&self) -> bool {
        match self {
            Self::Op(op) => op.returns_keys(),
            Self::GrantLease { .. } | Self::Compact(_) | Self::Outlined(..) | Self::Import(_) | Self::Roster(_) => {
                false
            }
        }
    }

    /// Whether it may write a value or grant a lease.
    pub(crate) fn adds_data(&self) -> bool {
        match self {
            Self::Op(op) | Self::Outlined(op, _) => op.adds_data(),
            Self::GrantLease { .. } => true,
            Self::Import(import) => import.keys.values().any(Option::is_some),
            Self::Compact(_) | Self::Roster(_) => false,
        }
    }

    /// Its pin, and the oldest past revision that its client will read.
    pub(crate) fn pin(&self) -> Option<(PinId, Option<Revision>)> {
        match self {
            Self::Outlined(op, pin) => Some((*pin, op.oldest_revision())),
            Self::Op(_) | Self::GrantLease { .. } | Self::Compact(_) | Self::Import(_) | Self::Roster(_) => None,
        }
    }
}

impl Read {
    /// Whether it visits one key at most, whatever is in the store.
    pub(crate) fn is_short(&self) -> bool {
        match self {
            Self::Op(op) => matches!(op, Op::Get(Get { keys: Keys::Key(_), .. })),
            Self::List { listings, .. } => {
                listings.len() <= 1
                    && listings.iter().all(|listing| matches!(*listing.spans, [Span::Stored(Keys::Key(_), _)]))
            }
            Self::Past(..) | Self::Lease { .. } | Self::Outlined(..) | Self::Survey(_) => false,
        }
    }

    /// Its pin, and the oldest past revision that its client will read.
    pub(crate) fn pin(&self) -> Option<(PinId, Option<Revision>)> {
        match self {
            Self::Outlined(op, pin) => Some((*pin, op.oldest_revision())),
            Self::List { listings, pin, .. } => {
                Some((*pin, listings.iter().flat_map(Listing::moments).filter_map(At::revision).min()))
            }
            Self::Op(_) | Self::Past(..) | Self::Lease { .. } | Self::Survey(_) => None,
        }
    }

    /// If it only continues what was begun, the revision that a node must have reached to serve it without asking the leader.
    pub(crate) fn continues_at(&self) -> Option<Revision> {
        let Self::List { listings, .. } = self else { return None };
        listings.iter().flat_map(Listing::moments).try_fold(Revision(0), |latest, at| match at {
            At::Pinned(revision) => Some(latest.max(revision)),
            At::Now | At::Named(_) => None,
        })
    }
}
