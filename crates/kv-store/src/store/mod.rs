//! The keys, their histories and the store's revision.
//!
//! Owns: the changes of a revision, the state hash, and compaction. Does not own: the meaning of a
//! command (`execute`), whether it may be applied (`session`), how much history is kept (`compaction`).
//!
//! Existing keys (`table`) and deleted ones are stored apart. So a listing never visits
//! tombstones, however many keys were deleted since the last compaction; a read of the past visits both. The earlier versions of all
//! keys are in `past`.
//!
//! # Compaction
//! [`Store::compact`] advances `oldest`, on every replica alike: earlier revisions are not readable from then on. The memory is
//! freed by [`Store::sweep`], a bounded amount per command, except for what a snapshot in progress still needs.
//! Only a snapshot sees the difference.

mod change_log;
mod event;
mod hash;
mod history;
mod key;
mod lease;
mod lease_ends;
mod past;
mod reading;
mod restored;
mod table;
mod version;
mod writing;

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use self::change_log::Changes;
pub use self::event::Event;
pub(crate) use self::hash::RecentHashes;
pub(crate) use self::history::{Current, Versions};
use self::history::{KeyHistory, Tombstone};
pub(crate) use self::key::Key;
pub(crate) use self::lease::{Lease, Leases, NS_PER_MS};
pub(crate) use self::lease_ends::LeaseEnds;
use self::past::SupersededVersions;
pub(crate) use self::reading::{key_value, share};
pub(crate) use self::restored::RestoredKeys;
use self::table::KeyTable;
pub(crate) use self::version::{Present, Value, Version, VersionRef};
use crate::model::{COMPACTED_KEYS_PER_COMMAND, Revision, StateHash, VERSION_OVERHEAD_BYTES};

/// All keys with their histories.
#[derive(Clone, Debug)]
pub(crate) struct Store {
    /// The existing keys.
    present: KeyTable,
    /// The deleted keys, until they are swept.
    removed: BTreeMap<Key, Tombstone>,
    /// How many deleted keys are still readable in the past.
    deleted_readable: usize,
    changes: Changes,
    past: SupersededVersions,
    revision: Revision,
    /// The oldest revision that can be read, or watched from.
    oldest: Revision,
    /// The cost of the changes since `oldest`, in replicated bytes.
    history_bytes: u64,
    hash: StateHash,
    recent_hashes: RecentHashes,
    leases: Leases,
    /// `None` before the first write of [`crate::ops`].
    lease_ends: Option<LeaseEnds>,
    /// The cost of the existing keys, in replicated bytes.
    live_bytes: u64,
    /// The quota for `live_bytes`.
    quota_bytes: Option<u64>,
    /// How many keys the present command has touched.
    touched_keys: usize,
    views: Views,
}

/// Counts the snapshots in progress: each holds a copy, with the oldest revision that was readable when the first of them began.
#[derive(Debug, Default)]
pub(crate) struct Views(Arc<AtomicU64>);

/// A snapshot's reference to the versions of its revision.
pub(crate) type View = Arc<AtomicU64>;

impl Views {
    fn are_open(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    fn open(&self, oldest: Revision) -> View {
        if !self.are_open() {
            self.0.store(oldest.0, Ordering::Relaxed);
        }
        Arc::clone(&self.0)
    }

    /// Whether a snapshot in progress needs what this revision replaced or deleted.
    fn need(&self, revision: Revision) -> bool {
        self.are_open() && revision.0 >= self.0.load(Ordering::Relaxed)
    }
}

impl Clone for Views {
    /// A copy of the store has its own snapshots.
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl Default for Store {
    fn default() -> Self {
        let (revision, hash) = (Revision::default(), StateHash::default());
        let hashes = RecentHashes::starting_at(revision, hash);
        Self::restoring(revision, revision, revision.next(), hashes, Leases::default(), None)
    }
}

/// Equal for every reader: what is only not swept yet makes no difference.
impl PartialEq for Store {
    fn eq(&self, other: &Self) -> bool {
        let numbers =
            |store: &Self| (store.revision, store.oldest, store.history_bytes, store.deleted_readable, store.hash);
        let live = |store: &Self| (store.live_bytes, store.quota_bytes);
        numbers(self) == numbers(other)
            && live(self) == live(other)
            && self.leases == other.leases
            && self.lease_ends == other.lease_ends
            && self.currents().eq(other.currents())
            && self.recent_hashes == other.recent_hashes
            && self.kept().eq(other.kept())
    }
}

impl Eq for Store {}

impl Store {
    /// A command begins: counts its keys from here on.
    pub(crate) const fn begin_command(&mut self) {
        self.touched_keys = 0;
    }

    /// Counts other work of the present command as so many keys.
    pub(crate) const fn charge(&mut self, keys: usize) {
        self.touched_keys += keys;
    }

    /// How many keys the last command has changed, visited, compacted or swept.
    pub(crate) const fn touched_keys(&self) -> usize {
        self.touched_keys
    }

    /// The revision of the latest change.
    pub(crate) fn revision(&self) -> Revision {
        self.revision
    }

    /// The state hash, updated at each change.
    pub(crate) fn hash(&self) -> StateHash {
        self.hash
    }

    /// The state hash at a recent revision.
    pub(crate) fn hash_at(&self, revision: Revision) -> Option<StateHash> {
        self.recent_hashes.at(revision)
    }

    /// The state hash, computed from the keys.
    pub(crate) fn recompute_hash(&self) -> StateHash {
        self.currents().fold(StateHash::default(), |sum, (key, Current { mod_revision, value, .. })| {
            sum.plus(Current::new(key.bytes(), *mod_revision, value.clone()).hash)
        })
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

    /// Compacts the oldest changes: all before `aged`, and more while the history costs more than `history_bytes`. Never the
    /// latest one, and no more than [`COMPACTED_KEYS_PER_COMMAND`] keys, or one change; the caller repeats it.
    pub(crate) fn compact(&mut self, aged: Revision, history_bytes: u64) {
        let mut keys_left = COMPACTED_KEYS_PER_COMMAND;
        while self.oldest < self.revision && (self.oldest < aged || self.history_bytes > history_bytes) {
            let keys = self.changes.keys(self.oldest);
            if keys.len() > keys_left && keys_left < COMPACTED_KEYS_PER_COMMAND {
                return;
            }
            keys_left = keys_left.saturating_sub(keys.len());
            self.touched_keys += keys.len();
            self.compact_oldest();
        }
    }

    fn compact_oldest(&mut self) {
        let keys = self.changes.keys(self.oldest);
        let cost = keys.iter().map(|key| cost(key.bytes(), 0)).sum::<u64>() + self.past.forget(self.oldest) as u64;
        self.history_bytes -= cost;
        self.deleted_readable -= self.removed_at(self.oldest).count();
        self.lease_ends.iter_mut().for_each(|ends| ends.forget(self.oldest));
        self.oldest = self.oldest.next();
    }

    /// Compacts all changes, and continues at `revision`, which changes no key.
    ///
    /// # Panics
    /// If a snapshot in progress needs the changes.
    pub(crate) fn begin_history(&mut self, revision: Revision) {
        while self.oldest <= self.revision {
            self.compact_oldest();
        }
        self.sweep(usize::MAX);
        assert_eq!(self.changes.first(), self.oldest, "a snapshot in progress needs the changes since");
        (self.revision, self.oldest) = (revision, revision);
        self.changes = Changes::starting_at(revision.next());
        self.recent_hashes = RecentHashes::starting_at(revision, self.hash);
    }

    /// The oldest change that can be read, now or later: a revision before it that is not compacted has changed no key.
    pub(crate) fn first_change(&self) -> Revision {
        self.changes.first().max(self.oldest)
    }

    /// Frees the memory of compacted changes: about `keys_left` keys of it, unless a snapshot in progress needs it.
    pub(crate) fn sweep(&mut self, mut keys_left: usize) {
        while self.changes.first() < self.oldest && keys_left > 0 && !self.views.need(self.changes.first()) {
            let revision = self.changes.first();
            let keys = self.changes.keys(revision).len();
            keys_left = keys_left.saturating_sub(keys);
            self.touched_keys += keys;
            let gone: Vec<Key> = self.removed_at(revision).cloned().collect();
            for key in gone {
                self.removed.remove(&key);
            }
            self.past.sweep(revision);
            self.changes.pop();
        }
    }

    /// The keys that `revision` deleted, and that were not created again.
    fn removed_at(&self, revision: Revision) -> impl Iterator<Item = &Key> {
        // Mostly there are none, and no lookup.
        let keys = if self.removed.is_empty() { &[] } else { self.changes.keys(revision) };
        keys.iter().filter(move |key| self.removed.get(*key).is_some_and(|tombstone| tombstone.at == revision))
    }

    /// The changes of `revision`, in key order; none if it is swept or not reached.
    pub(crate) fn changed(&self, revision: Revision) -> impl ExactSizeIterator<Item = (&Key, KeyHistory<'_>)> {
        let keys = if revision < self.oldest { &[] } else { self.changes.keys(revision) };
        keys.iter().map(|key| (key, self.history(key.bytes()).expect("a key that was changed has a history")))
    }

    pub(crate) fn history(&self, key: &[u8]) -> Option<KeyHistory<'_>> {
        let present = self.present.get(key).map(|record| record.history(&self.past));
        present.or_else(|| Some(self.removed.get(key)?.history(&self.past)))
    }

    /// How many keys have a readable history: the existing ones, and deleted ones that are not compacted.
    pub(crate) fn history_count(&self) -> usize {
        self.present.len() + self.deleted_readable
    }

    /// All keys with a history, deleted ones too, from `start` on, in order.
    pub(crate) fn histories<'a>(
        &'a self,
        start: Bound<&[u8]>,
    ) -> impl Iterator<Item = (&'a Key, KeyHistory<'a>)> + use<'a> {
        let range = (start, Bound::Unbounded);
        let mut present = self.present.range(start).peekable();
        let mut removed = self.removed.range::<[u8], _>(range).peekable();
        std::iter::from_fn(move || {
            let is_there = present.peek().is_some_and(|(there, _)| removed.peek().is_none_or(|(gone, _)| there < gone));
            if is_there {
                present.next().map(|(key, record)| (key, record.history(&self.past)))
            } else {
                removed.next().map(|(key, tombstone)| (key, tombstone.history(&self.past)))
            }
        })
    }

    /// Loads the histories of the next `keys` from `key` on into the processor's caches, or the last `versions` of them: to load them
    /// together takes a quarter of the time.
    pub(crate) fn prefetch_histories(&self, key: &Key, keys: usize, versions: usize) {
        let histories = self.histories(Bound::Included(key.bytes())).take(keys);
        self.past.prefetch(histories.map(|(_, history)| history.chain()), versions);
    }

    /// Likewise loads what a write of each of these keys touches.
    pub(crate) fn prefetch_keys<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) {
        let count = self.present.prefetch(keys);
        self.past.prefetch_spare(count);
    }

    /// All versions that can be read.
    fn kept(&self) -> impl Iterator<Item = (&Key, VersionRef<'_>)> {
        self.histories(Bound::Unbounded).flat_map(|(key, history)| {
            history.versions(self.base(), self.revision).skip(0).map(move |version| (key, version))
        })
    }

    /// The existing keys with their present values.
    fn currents(&self) -> impl Iterator<Item = (&Key, &Current)> {
        self.present.range(Bound::Unbounded).map(|(key, record)| (key, &record.current))
    }

    /// Keeps the present versions until the view is dropped.
    pub(crate) fn open_view(&self) -> View {
        self.views.open(self.oldest)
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

    /// The same if `key` is deleted: 0 or less.
    pub(crate) fn shrinkage(&self, key: &[u8]) -> i64 {
        self.value(key).map_or(0, |value| -live_bytes(key, value.bytes.len()).cast_signed())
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
            present: KeyTable::default(),
            removed: BTreeMap::new(),
            deleted_readable: 0,
            changes: Changes::starting_at(first_change),
            past: SupersededVersions::default(),
            revision,
            oldest,
            history_bytes: 0,
            hash: StateHash::default(),
            recent_hashes,
            leases,
            lease_ends: None,
            live_bytes: 0,
            quota_bytes,
            touched_keys: 0,
            views: Views::default(),
        }
    }

    /// Adds a key of a snapshot to the state hash and the costs. The keys themselves are added all at once
    /// ([`Self::restore`]).
    pub(crate) fn restore_key(&mut self, key: &Key, current: &Current) {
        self.hash = self.hash.plus(current.hash);
        self.live_bytes += live_bytes(key.bytes(), current.value.bytes.len());
        self.leases.move_key(key, None, current.value.lease);
    }

    /// Adds a key to the hash only. Returns whether it exists.
    pub(crate) fn check_key(&mut self, current: Option<&Current>) -> bool {
        self.hash = current.map_or(self.hash, |current| self.hash.plus(current.hash));
        current.is_some()
    }
}

/// The cost of a change while it is kept: itself, and the value it replaced.
fn cost(key: &[u8], replaced_bytes: usize) -> u64 {
    (VERSION_OVERHEAD_BYTES + key.len() + replaced_bytes) as u64
}

/// The cost of an existing key.
const fn live_bytes(key: &[u8], value_bytes: usize) -> u64 {
    (VERSION_OVERHEAD_BYTES + key.len() + value_bytes) as u64
}
