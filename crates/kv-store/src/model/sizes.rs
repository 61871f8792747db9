//! The size limits that an operator sets for one node. It checks them before a request costs anything.
//!
//! They decide nothing in the store, which has fixed limits of its own (`limits`), so nodes may differ in them.

use super::{
    Access, Accesses, KeysRef, Listing, MAX_KEY_BYTES, MAX_LARGE_OP_PARTS, MAX_LISTED_SPANS, MAX_LONG_KEY_BYTES,
    MAX_OP_PARTS, MAX_PUT_BYTES, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES, Op, Read, Survey, Write,
};

/// The limits of one node.
#[derive(Clone, Copy, Debug)]
pub struct SizeLimits {
    /// The size of a key.
    pub key_bytes: u64,
    /// The size of a value.
    pub value_bytes: u64,
    /// The size of a write as an entry of the log.
    pub request_bytes: u64,
    /// The operations in one list of a transaction.
    pub transaction_operations: usize,
}

/// The limit that a request breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SizeError {
    #[error("the key must not be empty")]
    EmptyKey,
    #[error("{what} has {size_bytes} bytes, the limit is {limit_bytes}")]
    TooLarge { what: &'static str, size_bytes: usize, limit_bytes: u64 },
    #[error("{count} {what}, the limit is {limit}")]
    TooMany { what: &'static str, count: usize, limit: usize },
}

impl SizeError {
    pub(crate) const fn check_bytes(what: &'static str, size_bytes: usize, limit_bytes: u64) -> Result<(), Self> {
        if size_bytes as u64 > limit_bytes { Err(Self::TooLarge { what, size_bytes, limit_bytes }) } else { Ok(()) }
    }

    pub(crate) const fn check_count(what: &'static str, count: usize, limit: usize) -> Result<(), Self> {
        if count > limit { Err(Self::TooMany { what, count, limit }) } else { Ok(()) }
    }
}

impl SizeLimits {
    /// Checks the keys and values of a write.
    pub(crate) fn check_accesses(&self, write: &impl Accesses) -> Result<(), SizeError> {
        write.check_each(&mut |access| match access {
            Access::Read(keys) | Access::Write(keys) => self.check_keys(keys),
            Access::Value(value) => SizeError::check_bytes("the value", value.len(), self.value_bytes),
            Access::Lease(_) | Access::Cluster => Ok(()),
        })
    }

    pub(crate) fn check_keys(&self, keys: KeysRef<'_>) -> Result<(), SizeError> {
        match keys {
            KeysRef::Key([]) => Err(SizeError::EmptyKey),
            KeysRef::Key(key) => SizeError::check_bytes("the key", key.len(), self.key_bytes),
            KeysRef::Prefix(prefix) => SizeError::check_bytes("the prefix", prefix.len(), self.key_bytes),
            // A client continues after a key by adding a zero byte.
            KeysRef::Range { from, to } => [Some(from), to]
                .into_iter()
                .flatten()
                .try_for_each(|end| SizeError::check_bytes("an end of the range", end.len(), self.key_bytes + 1)),
        }
    }

    /// Checks where a page starts. That is a key which the previous page has named.
    pub(crate) fn check_start(&self, start: Option<&[u8]>) -> Result<(), SizeError> {
        SizeError::check_bytes("the start key", start.map_or(0, <[u8]>::len), self.of_operations().key_bytes)
    }

    /// The settings cannot exceed the limits of plain commands, so their maximum stands for the higher limits of operations.
    pub(crate) fn of_operations(&self) -> Self {
        let raised = |set: u64, maximum: usize, higher: usize| if set < maximum as u64 { set } else { higher as u64 };
        Self {
            key_bytes: raised(self.key_bytes, MAX_KEY_BYTES, MAX_LONG_KEY_BYTES),
            value_bytes: raised(self.value_bytes, MAX_VALUE_BYTES, MAX_PUT_BYTES),
            ..*self
        }
    }
}

impl Write {
    pub(crate) fn check_sizes(&self, limits: &SizeLimits) -> Result<(), SizeError> {
        match self {
            Self::Op(op) | Self::Outlined(op, _) => op.check_sizes(limits),
            Self::Import(_) => limits.of_operations().check_accesses(self),
            Self::GrantLease { .. } | Self::Compact(_) | Self::Roster(_) => Ok(()),
        }
    }
}

impl Read {
    pub(crate) fn check_sizes(&self, limits: &SizeLimits) -> Result<(), SizeError> {
        match self {
            Self::Op(op) | Self::Outlined(op, _) => op.check_sizes(limits),
            Self::Past(get, _) => limits.of_operations().check_keys(get.keys.borrowed()),
            Self::List { listings, .. } => {
                let spans = listings.iter().map(|listing| listing.spans.len().max(1)).sum();
                SizeError::check_count("ranges in one request", spans, MAX_LISTED_SPANS)?;
                let limits = limits.of_operations();
                listings.iter().flat_map(Listing::keys).try_for_each(|keys| limits.check_keys(keys.borrowed()))
            }
            Self::Survey(Survey::History(history)) => limits.of_operations().check_keys(history.keys.borrowed()),
            Self::Survey(Survey::RevisionAgo(_)) => Ok(()),
            Self::Survey(Survey::Leases(ids)) => {
                SizeError::check_count("leases in one request", ids.len(), MAX_LISTED_SPANS)
            }
            Self::Lease { keys_from, id: _ } => limits.check_start(keys_from.as_deref()),
        }
    }
}

impl Op {
    fn check_sizes(&self, limits: &SizeLimits) -> Result<(), SizeError> {
        let parts = match limits.transaction_operations {
            MAX_TRANSACTION_OPERATIONS.. => MAX_LARGE_OP_PARTS,
            lowered => lowered * (MAX_OP_PARTS / MAX_TRANSACTION_OPERATIONS),
        };
        SizeError::check_count("operations and comparisons in one transaction", self.part_count(), parts)?;
        limits.of_operations().check_accesses(self)
    }
}
