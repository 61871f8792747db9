//! Snapshots (§5): the whole state at one log index as a stream of bytes, taken in pieces while commands are applied.
//!
//! Owns: the content and layout of a snapshot, and its validation. Does not own: when one is taken, where
//! its bytes are stored, and the terms and configuration that belong to it (those are the server's).
//!
//! # Why the view is stable
//! A snapshot is that of one revision R, with a history since another one. While it is in progress, none of its versions is removed,
//! others are only added, and these have revisions above R: so the versions up to R are the same whenever they
//! are read, in whatever order the keys are visited, and it does not matter that a deleted key has moved to another map since.
//! Keys are visited in order, so they may be created and deleted meanwhile. All that does change in place (sessions, leases, times,
//! hashes) is small and is captured when the snapshot begins. What is compacted meanwhile is unreadable at
//! once, but its memory is freed only afterwards: the cursor holds a view of the store.
//!
//! # The stream
//! It depends on the state alone: two equal stores, and a store and the one restored from it, give the same bytes,
//! however they are split. `layout` has the items one by one:
//!
//! | item | how many |
//! |---|---|
//! | the `preface`, with a checksum of its own | 1 if a revision in the history wrote out of key order |
//! | block of the `annex` | any number, and mostly none |
//! | head: version, index, time, revision, hash, limits, counts, the recent hashes, users and roles | 1 |
//! | session, followed by its kept replies | as the head counts |
//! | lease | as the head counts |
//! | key, followed by its versions | as the head counts |
//! | checksum: XXH3-128 of all bytes between the preface and it | 1 |
//!
//! # Validation
//! Each item is checked against those before it, and no memory is allocated for announced numbers alone; at the
//! end the checksum must be that of the bytes, and the state hash of the restored keys that of the head.

mod annex;
mod checked_keys;
mod contents;
mod fields;
mod layout;
mod notes;
mod preface;
mod restore;
mod take;

use crate::encoding::Unreadable;
use crate::model::{LeaseId, Limits, StateHash};

pub use contents::{SnapshotReader, SnapshotRest};
pub use preface::preface_bytes;
pub use restore::{RestoringStore, SnapshotCheck, SnapshotSummary};
pub use take::SnapshotCursor;

/// The latest version: of a store that has a roster or has imported keys, which takes feature level 4.
/// This crate reads the versions before it, too, and writes the oldest that can hold the state: so programs of
/// earlier releases can check and restore most backups of today.
pub const SNAPSHOT_VERSION: u8 = 6;

/// Of a store that has had a key longer than 4 KiB, which takes feature level 4.
const LONG_KEYS_VERSION: u8 = 5;

/// Of a store that has applied an operation, which takes feature level 3.
const OPS_VERSION: u8 = 4;

/// With users and roles, which take feature level 2.
const AUTH_VERSION: u8 = 3;

/// The oldest revision has changed no key, which takes feature level 1.
const IDLE_VERSION: u8 = 2;

/// Each revision except 0 has changed a key.
const FIRST_VERSION: u8 = 1;

/// Why bytes are not a snapshot of this store. After any of these the restoration has failed: start again with
/// [`RestoringStore::new`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SnapshotError {
    /// A later version, or not a snapshot.
    #[error(
        "the snapshot has version {found}, this server reads versions up to {SNAPSHOT_VERSION}; upgrade this server, or take the \
         snapshot from one of its own version, if these bytes are a snapshot at all"
    )]
    UnknownVersion {
        /// The version.
        found: u8,
    },
    /// Its replies would differ from those of the other nodes.
    #[error("the snapshot has {found:?}, this server has {ours:?}; give all nodes the same limits")]
    OtherLimits {
        /// Those of the snapshot.
        found: Limits,
        /// Those given to [`RestoringStore::new`].
        ours: Limits,
    },
    /// An item that no store can have written.
    #[error("the snapshot is corrupt at offset {offset}: {what}; discard it and fetch it again, or from another node")]
    Damaged {
        /// The offset of the item.
        offset: u64,
        /// What is wrong with it.
        what: Damage,
    },
    /// Each item is possible, but these are not the bytes that were written.
    #[error("the snapshot's checksum is not that of its bytes; discard it and fetch it again, or from another node")]
    WrongChecksum,
    /// The bytes are those that were written, but not their keys' sum: the state was corrupt in memory.
    #[error(
        "the snapshot's keys have state hash {recomputed}, its head has {recorded}: the state of the node that took it is \
         corrupt; discard it and take one from another node"
    )]
    WrongStateHash {
        /// The hash of the restored keys.
        recomputed: StateHash,
        /// The one in the head.
        recorded: StateHash,
    },
    /// There must be more.
    #[error("the snapshot ends after {size_bytes} bytes, before its checksum; push the rest, or fetch it again")]
    Incomplete {
        /// How many bytes there are.
        size_bytes: u64,
    },
    /// Something follows the checksum.
    #[error("{size_bytes} bytes follow the snapshot's checksum; discard it and fetch it again, or from another node")]
    TrailingBytes {
        /// How many bytes, in the last piece.
        size_bytes: usize,
    },
}

impl SnapshotError {
    /// Whether the state was corrupt in memory: no version of this crate writes such a snapshot, and still the bytes are those that were
    /// written.
    #[must_use]
    pub const fn is_of_memory(&self) -> bool {
        let Self::Damaged { what, .. } = self else {
            return matches!(self, Self::WrongStateHash { .. } | Self::WrongChecksum);
        };
        matches!(
            what,
            Damage::KeyOrder
                | Damage::ClientOrder
                | Damage::VersionOrder { .. }
                | Damage::MissingVersions { .. }
                | Damage::NoSuchLease { .. }
        )
    }
}

/// What is wrong with an item of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Damage {
    /// A number beyond what any store reaches.
    #[error("a counter has the impossible value {count}")]
    Count {
        /// The number.
        count: u64,
    },
    /// None, more than are kept, or more than there were revisions; or the last one is not the state's.
    #[error("the {count} recent hashes do not lead up to the state's")]
    RecentHashes {
        /// The announced number.
        count: u32,
    },
    /// More than the limits allow.
    #[error("it announces {count} sessions")]
    SessionCount {
        /// The announced number.
        count: u64,
    },
    /// Clients are in order, each once.
    #[error("the clients of the sessions are out of order")]
    ClientOrder,
    /// Every session outlives its birth by the window.
    #[error("a session expires before its window ends")]
    SessionWindow,
    /// More than the limits allow.
    #[error("a session announces {count} kept replies")]
    ReplyCount {
        /// The announced number.
        count: u64,
    },
    /// Longer than any reply.
    #[error("a kept reply has {size_bytes} bytes")]
    ReplySize {
        /// Its size.
        size_bytes: u32,
    },
    /// It is truncated, or a variant this server does not know.
    #[error("a kept reply cannot be read ({0})")]
    Reply(Unreadable),
    /// Sequences increase, none below the lowest unanswered one; and a reply has one encoding.
    #[error("the kept reply to request {sequence} is out of order, or not in its shortest encoding")]
    ReplyOrder {
        /// The request's sequence number.
        sequence: u64,
    },
    /// Empty, or over the limit.
    #[error("a key has {size_bytes} bytes")]
    KeySize {
        /// Its size.
        size_bytes: u16,
    },
    /// Keys are in order, each once.
    #[error("the keys are out of order")]
    KeyOrder,
    /// None, or more than there were revisions.
    #[error("a key announces {count} versions")]
    VersionCount {
        /// The announced number.
        count: u64,
    },
    /// Neither a value nor a tombstone.
    #[error("a version has the unknown kind {found}")]
    VersionKind {
        /// The kind.
        found: u8,
    },
    /// Over the limit.
    #[error("a value has {size_bytes} bytes")]
    ValueSize {
        /// Its size.
        size_bytes: u32,
    },
    /// Above the snapshot's revision, not above the version before, or not continuing it.
    #[error("the version of revision {revision} does not follow from those before it")]
    VersionOrder {
        /// Its revision.
        revision: u64,
    },
    /// Each revision has changed a key, except one that began a history.
    #[error("not every revision up to {revision} has a version")]
    MissingVersions {
        /// The snapshot's revision.
        revision: u64,
    },
    /// Above the snapshot's revision.
    #[error("the oldest revision, {oldest}, is in the future")]
    Oldest {
        /// The revision.
        oldest: u64,
    },
    /// Too many, or not increasing.
    #[error("the {count} time marks are too many, or out of order")]
    Marks {
        /// The announced number.
        count: u32,
    },
    /// More than the limits allow, or than were granted.
    #[error("it announces {count} leases")]
    LeaseCount {
        /// The announced number.
        count: u64,
    },
    /// IDs increase and are not 0, and a lease is of one kind or the other.
    #[error("the lease {id:016x} is out of order or of an unknown kind")]
    Lease {
        /// Its ID.
        id: u64,
    },
    /// A key is attached to a lease that does not exist.
    #[error("a key has the unknown lease {id}")]
    NoSuchLease {
        /// Its ID.
        id: LeaseId,
    },
    /// They are too large, cannot be read, or contradict each other.
    #[error("the users and roles are invalid")]
    Auth,
    /// They are out of order, outside the history, or of an unknown kind.
    #[error("the ends of leases are invalid")]
    LeaseEnds,
    /// The roster cannot be read.
    #[error("the roster of the members cannot be read")]
    Roster,
    /// Over the limit.
    #[error("a block before the head has {size_bytes} bytes")]
    AnnexSize {
        /// Its size.
        size_bytes: u32,
    },
    /// They do not fit the changes of their revisions.
    #[error("the orders of the events are invalid")]
    EventOrders,
}
