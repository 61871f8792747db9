//! Reads for people and their tools: what has changed and when, and what is about to expire. A stable wire format.

use serde::{Deserialize, Serialize};

use super::{ImportedLease, KeyChange, Keys, LeaseId, Revision};

/// A read that returns no page of keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Survey {
    /// Returns a page of changes, the latest revision first.
    History(History),
    /// Returns the revision that was the latest so many milliseconds of cluster time ago.
    RevisionAgo(u64),
    /// Returns how long these leases have left.
    Leases(Vec<LeaseId>),
}

/// What is left of a listing of changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// Whose changes.
    pub keys: Keys,
    /// Where the listing starts.
    pub start: HistoryPlace,
    /// The most changes.
    pub limit: u64,
}

/// A place among the changes of some keys. Those of one revision are in key order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HistoryPlace {
    /// The revision; one in the future stands for the latest.
    pub revision: Revision,
    /// How many of its changes come before the place.
    pub skipped: usize,
}

/// The result of a [`Survey`] of the same name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Surveyed {
    /// The page.
    History(HistoryPage),
    /// The revision, which may be compacted; `None` if the store does not know the times that far back.
    RevisionAgo(Option<Revision>),
    /// Each lease, unless it has ended.
    Leases(Vec<Option<ImportedLease>>),
}

/// Some changes. A page may be empty although more follow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryPage {
    /// The changes. Those of a single key end with the write of its oldest retained value, even if that revision is compacted.
    pub changes: Vec<AgedChange>,
    /// Where the listing continues.
    pub next: Option<HistoryPlace>,
    /// The oldest revision that is not compacted.
    pub oldest: Revision,
}

/// A change, and when it was made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgedChange {
    /// The change, without the previous value.
    pub change: KeyChange,
    /// Its age in milliseconds of cluster time, if the store knows it. It may be too high by a second or a few percent.
    pub age_ms: Option<u64>,
}

impl HistoryPlace {
    /// The latest change.
    pub const LATEST: Self = Self::at(Revision(u64::MAX));

    /// The first change of `revision`.
    pub const fn at(revision: Revision) -> Self {
        Self { revision, skipped: 0 }
    }
}

impl Surveyed {
    /// Reads the payload of a response.
    pub fn from_payload(payload: &[u8]) -> Option<Self> {
        postcard::from_bytes(payload).ok()
    }
}
