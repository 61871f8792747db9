//! Keys and leases that come from another store, and keep their metadata. A stable wire and disk format.
//!
//! Clients keep revisions across a move, but the history relies on each change having the revision at which it was applied. So
//! an imported key also has an *origin*, its revision at the source, until its next write. Reads, comparisons and the state
//! hash use the origin, while events and everything that orders versions use the real revision.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{
    LeaseId, MAX_LONG_KEY_BYTES, MAX_OP_PARTS, MAX_OP_TTL_MS, MAX_PUT_BYTES, Part, Refusal, Revision, check_key,
    check_size,
};

/// The highest revision of another store: counting on from it does not overflow.
const MAX_SOURCE_REVISION: Revision = Revision(1 << 62);

/// A part of an import. It is applied as one revision.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Import {
    /// The revision of the other store. Unless this store is beyond it, it first compacts its history and continues
    /// [`NEW_HISTORY_DISTANCE`](super::NEW_HISTORY_DISTANCE) above it.
    pub source_revision: Revision,
    /// Leases to create or to change.
    pub leases: BTreeMap<LeaseId, ImportedLease>,
    /// Keys to write; `None` deletes one.
    pub keys: BTreeMap<Bytes, Option<ImportedValue>>,
}

/// A value with the metadata that it has in the other store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedValue {
    /// The value.
    pub bytes: Bytes,
    /// The revision that created the key.
    pub create_revision: Revision,
    /// The revision that last changed it.
    pub mod_revision: Revision,
    /// How often it was written.
    pub version: u64,
    /// Its lease, which must exist here or be a part of the same import.
    pub lease: Option<LeaseId>,
}

/// A lease of the other store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedLease {
    /// The TTL that a renewal restores.
    pub ttl_ms: u64,
    /// How long it has left, which may be more than its TTL.
    pub left_ms: u64,
    /// Whether it is the TTL of a single key, and ends with that.
    pub is_of_key: bool,
}

impl Import {
    /// Checks what does not depend on the store.
    ///
    /// # Errors
    /// If every store would refuse it.
    pub fn validate(&self) -> Result<(), Refusal> {
        if self.keys.len().max(self.leases.len()) > MAX_OP_PARTS {
            return Err(Refusal::TooManyParts);
        }
        if self.leases.values().any(|lease| lease.ttl_ms == 0 || lease.ttl_ms.max(lease.left_ms) > MAX_OP_TTL_MS) {
            return Err(Refusal::TtlOutOfRange);
        }
        if self.source_revision > MAX_SOURCE_REVISION {
            return Err(Refusal::ImpossibleRevisions);
        }
        self.keys.iter().try_for_each(|(key, value)| {
            check_key(key, MAX_LONG_KEY_BYTES)?;
            value.iter().try_for_each(|value| value.validate(self.source_revision))
        })
    }
}

impl ImportedValue {
    fn validate(&self, source_revision: Revision) -> Result<(), Refusal> {
        check_size(Part::Value, self.bytes.len(), MAX_PUT_BYTES)?;
        let is_possible = is_possible(self.create_revision, self.mod_revision, self.version);
        if is_possible && self.mod_revision <= source_revision { Ok(()) } else { Err(Refusal::ImpossibleRevisions) }
    }
}

/// Whether a key can have these numbers, whatever was before it: each version takes a revision.
pub(crate) fn is_possible(create_revision: Revision, mod_revision: Revision, version: u64) -> bool {
    let Some(since_creation) = mod_revision.0.checked_sub(create_revision.0) else { return false };
    let later_versions = version.wrapping_sub(1);
    create_revision > Revision(0) && later_versions <= since_creation && (later_versions == 0) == (since_creation == 0)
}
