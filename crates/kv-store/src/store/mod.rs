//! The keys, their histories and the store's revision.
//!
//! Owns: the changes of a revision, the state hash, and compaction. Does not own: the meaning of a
//! command (`execute`), whether it may be applied (`session`), how much history is kept (`compaction`).
//!
//! | file | content |
//! |---|---|
//! | `block`, `version` | one version of a key: in memory, and as its readers see it |
//! | `table`, `index`, `hints` | the latest version of each key; the tree that lists and counts them; a shortcut to single ones |
//! | `undo_log`, `history` | the versions that each revision replaced; the links between those of one key |
//! | `notes`, `event` | what watches learn of a revision |
//! | `reading`, `writing` | reads at any revision; changes, which become visible as one revision |
//! | `retention` | compaction, and freeing its memory once no snapshot or reader needs it |
//! | `lease`, `hash`, `restored` | leases; the state hash; the keys of a snapshot |

mod block;
mod event;
mod hash;
mod hints;
mod history;
mod index;
mod key;
mod lease;
mod notes;
mod reading;
mod restored;
mod retention;
mod table;
mod undo_log;
mod version;
mod writing;

use std::ops::Bound;

use bytes::Bytes;

pub use self::event::Event;
use self::hash::KeyHash;
pub(crate) use self::hash::RecentHashes;
pub(crate) use self::history::Versions;
pub(crate) use self::key::Key;
pub(crate) use self::lease::{Lease, Leases, NS_PER_MS};
pub(crate) use self::notes::{Extras, KeptBy, LeaseEnds, Notes};
pub(crate) use self::reading::{Count, Visit, key_value};
pub(crate) use self::restored::RestoredKeys;
use self::retention::Holds;
pub(crate) use self::retention::View;
pub use self::retention::{Footprint, MemoryUse};
use self::table::KeyTable;
use self::undo_log::UndoLog;
pub(crate) use self::version::{Present, Value, ValueBytes, Version};
use crate::model::{EventOrder, Keys, Revision, Roster, StateHash, VERSION_OVERHEAD_BYTES};

/// All keys with their histories.
#[derive(Clone, Debug)]
pub(crate) struct Store {
    table: KeyTable,
    log: UndoLog,
    revision: Revision,
    /// The oldest revision that can be read, or watched from.
    oldest: Revision,
    /// The cost of the changes since `oldest`, in replicated bytes.
    history_bytes: u64,
    /// The cost of the changes that this process has compacted.
    compacted_bytes: u64,
    hash: StateHash,
    recent_hashes: RecentHashes,
    leases: Leases,
    /// `None` before the first write of [`crate::ops`].
    lease_ends: Option<LeaseEnds>,
    /// The revisions that wrote out of key order.
    orders: Notes<EventOrder>,
    /// The orders up to this revision are known only to the replicas that have applied them.
    last_unreplicated_order: Revision,
    has_had_long_keys: bool,
    has_imported: bool,
    roster: Roster,
    /// The cost of the existing keys, in replicated bytes.
    live_bytes: u64,
    /// The quota for `live_bytes`.
    quota_bytes: Option<u64>,
    /// How much room was left when this process last refused a write for the quota.
    room_when_full: Option<u64>,
    /// How many keys the present slice of a command has touched.
    touched_keys: usize,
    /// How many it should touch at most.
    slice_keys: usize,
    holds: Holds,
}

impl Default for Store {
    fn default() -> Self {
        let (revision, hash) = (Revision::default(), StateHash::default());
        let hashes = RecentHashes::starting_at(revision, hash);
        Self::restoring(revision, revision, revision.next(), hashes, Leases::default(), None)
    }
}

/// Equal in what is replicated: what is only not swept yet makes no difference.
impl PartialEq for Store {
    fn eq(&self, other: &Self) -> bool {
        let numbers =
            |store: &Self| (store.revision, store.oldest, store.history_bytes, store.has_had_long_keys, store.hash);
        let live = |store: &Self| (store.live_bytes, store.quota_bytes);
        numbers(self) == numbers(other)
            && live(self) == live(other)
            && (self.has_imported, &self.roster) == (other.has_imported, &other.roster)
            && self.leases == other.leases
            && self.lease_ends() == other.lease_ends()
            && self.replicated_orders(self.oldest).eq(other.replicated_orders(other.oldest))
            && self.latest().eq(other.latest())
            && self.recent_hashes == other.recent_hashes
            && self.kept().eq(other.kept())
    }
}

impl Eq for Store {}

impl Store {
    /// A slice of a command begins, which should touch about so many keys.
    pub(crate) fn begin_slice(&mut self, keys: usize) {
        (self.touched_keys, self.slice_keys) = (0, keys.max(1));
        // The room that was made may be used up again without a refusal.
        self.room_when_full = self.room_when_full.filter(|_| self.is_full());
    }

    /// How many more keys the present slice may touch.
    pub(crate) const fn keys_left(&self) -> usize {
        self.slice_keys.saturating_sub(self.touched_keys)
    }

    /// Counts other work of the present command as so many keys.
    pub(crate) const fn charge(&mut self, keys: usize) {
        self.touched_keys += keys;
    }

    /// How many keys the last slice has changed, visited, compacted or swept.
    pub(crate) const fn touched_keys(&self) -> usize {
        self.touched_keys
    }

    /// The revision of the latest change.
    pub(crate) fn revision(&self) -> Revision {
        self.revision
    }

    /// The state hash at [`Self::revision`].
    pub(crate) fn hash(&self) -> StateHash {
        if self.open_changes() == 0 { self.hash } else { self.hash_at(self.revision).unwrap_or(self.hash) }
    }

    /// The state hash at a recent revision.
    pub(crate) fn hash_at(&self, revision: Revision) -> Option<StateHash> {
        self.recent_hashes.at(revision)
    }

    /// The state hash, computed from the keys.
    pub(crate) fn recompute_hash(&self) -> StateHash {
        self.latest().fold(StateHash::default(), |sum, (key, version)| sum.plus(KeyHash::of(key, version)))
    }

    /// The hashes of the latest revisions.
    pub(crate) fn recent_hashes(&self) -> &RecentHashes {
        &self.recent_hashes
    }

    // --- history -------------------------------------------------------------------------------------------------

    /// The oldest revision that can be read, or watched from.
    pub(crate) const fn oldest(&self) -> Revision {
        self.oldest
    }

    /// The revision before the oldest: the value of each key there is still available as the previous one.
    pub(crate) const fn base(&self) -> Revision {
        self.oldest.previous()
    }

    /// The cost of the history.
    pub(crate) const fn history_bytes(&self) -> u64 {
        self.history_bytes
    }

    /// Loads what a write of each of these keys touches into the processor's caches.
    pub(crate) fn prefetch_keys<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) {
        self.table.prefetch(keys);
    }

    /// All versions that can be read.
    fn kept(&self) -> impl Iterator<Item = (&[u8], Version<'_>)> {
        self.histories(Bound::Unbounded, self.base()).flat_map(|history| {
            history.versions(self.base(), self.revision).skip(0).map(move |version| (history.key(), version))
        })
    }

    /// The existing keys with their latest values, which may be of an open revision.
    fn latest(&self) -> impl Iterator<Item = (&[u8], Version<'_>)> {
        let records = self.latest_rows(&Keys::Prefix(Bytes::new())).map(|row| self.table.row(row).record());
        records.map(|record| (record.key, record.version))
    }

    // --- leases and the quota ------------------------------------------------------------------------------------

    /// All leases.
    pub(crate) const fn leases(&self) -> &Leases {
        &self.leases
    }

    /// The same, to grant a lease or to keep it alive. Only changes attach its keys.
    pub(crate) const fn leases_mut(&mut self) -> &mut Leases {
        &mut self.leases
    }

    /// The cost of the existing keys: each one, its value, and [`VERSION_OVERHEAD_BYTES`].
    pub(crate) const fn live_bytes(&self) -> u64 {
        self.live_bytes
    }

    /// The quota for that.
    pub(crate) const fn quota_bytes(&self) -> Option<u64> {
        self.quota_bytes
    }

    /// Sets the quota.
    pub(crate) const fn set_quota(&mut self, quota_bytes: Option<u64>) {
        self.quota_bytes = quota_bytes;
    }

    fn room_bytes(&self) -> Option<u64> {
        self.quota_bytes.map(|quota_bytes| quota_bytes.saturating_sub(self.live_bytes))
    }

    /// A write was refused for the quota.
    pub(crate) fn note_full(&mut self) {
        self.room_when_full = self.room_bytes();
    }

    /// Whether that is still so.
    pub(crate) fn is_full(&self) -> bool {
        self.room_bytes().zip(self.room_when_full).is_some_and(|(now, then)| now <= then)
    }

    /// Whether there is room for `key` with a value of this size, whatever it has now.
    pub(crate) fn has_room_for(&self, key: &[u8], value_bytes: usize) -> bool {
        self.quota_bytes.is_none_or(|quota_bytes| self.live_bytes + live_bytes(key, value_bytes) <= quota_bytes)
    }

    /// How much the cost grows if `key` gets a value of this size.
    pub(crate) fn growth(&self, key: &[u8], value_bytes: usize) -> i64 {
        let new = live_bytes(key, value_bytes);
        let old = self.value(key).map_or(0, |value| live_bytes(key, value.bytes.len()));
        new.cast_signed() - old.cast_signed()
    }

    // --- the roster ----------------------------------------------------------------------------------------------

    pub(crate) const fn roster(&self) -> &Roster {
        &self.roster
    }

    pub(crate) const fn roster_mut(&mut self) -> &mut Roster {
        &mut self.roster
    }

    // --- restoring a snapshot ------------------------------------------------------------------------------------

    /// A store at `revision`, with a history since `oldest` and changes since `first_change`, without keys: they follow by
    /// [`Self::restore`], and the hash with them. Its leases have no keys yet.
    pub(crate) fn restoring(
        revision: Revision,
        oldest: Revision,
        first_change: Revision,
        recent_hashes: RecentHashes,
        leases: Leases,
        quota_bytes: Option<u64>,
    ) -> Self {
        Self {
            table: KeyTable::default(),
            log: UndoLog::starting_at(first_change),
            revision,
            oldest,
            history_bytes: 0,
            compacted_bytes: 0,
            hash: StateHash::default(),
            recent_hashes,
            leases,
            lease_ends: None,
            orders: Notes::default(),
            last_unreplicated_order: Revision(0),
            has_had_long_keys: false,
            has_imported: false,
            roster: Roster::default(),
            room_when_full: None,
            live_bytes: 0,
            quota_bytes,
            touched_keys: 0,
            slice_keys: usize::MAX,
            holds: Holds::default(),
        }
    }
}

/// The cost of a change while it is kept: itself, and the value it replaced.
fn cost(key: &[u8], replaced_bytes: usize) -> u64 {
    (VERSION_OVERHEAD_BYTES + key.len() + replaced_bytes) as u64
}

/// The cost of an existing key.
pub(crate) const fn live_bytes(key: &[u8], value_bytes: usize) -> u64 {
    (VERSION_OVERHEAD_BYTES + key.len() + value_bytes) as u64
}
