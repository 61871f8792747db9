//! Lets the watches of quiet keys skip the revisions that have nothing for them.
//!
//! Clients resume all their watches when their node restarts, and most have missed few changes or none. If each visited every revision,
//! the time would grow with their number times the length of the history. So the changes of some thousand revisions are sorted by key,
//! once for all of them, and a watch passes such a block with a binary search.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

use kv_store::{Keys, KvStore, Revision};
use raft_core::Instant;

/// The most changes in a block. Sorting them takes about a millisecond.
const BLOCK_CHANGES: usize = 4_096;
/// A revision with more changes is in no block: it is sorted already, and a search of its own passes many changes.
const MAX_REVISION_CHANGES: usize = 256;
/// The last revisions are visited, since each write would otherwise add a tiny block.
const VISITED_REVISIONS: u64 = 32;
/// Sorting a block costs as much as several visits of it, so fewer readers do without.
const MIN_READERS: usize = 4;
/// The blocks are dropped after so long without a reader.
const KEPT_FOR: Duration = Duration::from_secs(10);

/// The blocks that watches have needed lately. They take four bytes for each change.
#[derive(Debug, Default)]
pub(super) struct ChangeIndex {
    /// By their first revision. They do not overlap.
    blocks: BTreeMap<Revision, Block>,
    /// How many watches have begun to read the history since the blocks were last dropped.
    readers: usize,
    /// `None` if it was used in this iteration.
    unused_since: Option<Instant>,
}

#[derive(Debug)]
struct Block {
    first: Revision,
    last: Revision,
    /// In the order of their keys.
    changes: Vec<Change>,
}

/// Where the history has a key.
#[derive(Clone, Copy, Debug)]
struct Change {
    /// From the first revision of its block.
    distance: u16,
    place: u16,
}

impl ChangeIndex {
    /// Notes that a watch has to read the history.
    pub(super) const fn note_reader(&mut self) {
        self.readers += 1;
        self.unused_since = None;
    }

    /// Drops the blocks that nobody needs, and those whose first changes the store may free. Must precede [`Self::skip`] whenever
    /// the store has changed.
    pub(super) fn prune(&mut self, now: Instant, store: &KvStore) {
        if self.readers == 0 {
            return;
        }

        if now >= self.unused_since.get_or_insert(now).after(KEPT_FOR) {
            *self = Self::default();
        }
        self.blocks.extract_if(..=store.oldest_retained(), |_, _| true).for_each(drop);
    }

    /// Returns a revision from `from` on, before which none has changed `keys`. It is at most the one after `last`.
    pub(super) fn skip(
        &mut self,
        keys: &Keys,
        from: Revision,
        last: Revision,
        store: &KvStore,
        changes_left: &mut usize,
    ) -> Revision {
        if self.readers < MIN_READERS || from.0 + VISITED_REVISIONS > last.0 || from <= store.oldest_retained() {
            return from;
        }
        self.unused_since = None;

        let covering = self.blocks.range(..=from).next_back().filter(|(_, block)| from <= block.last);
        let first = covering.map_or(from, |(first, _)| *first);
        let end = self.blocks.range(from.next()..).next().map_or(last, |(next, _)| next.previous());
        let block = match self.blocks.entry(first) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(place) => {
                let Some(block) = Block::of(from, end, store) else { return from };
                *changes_left = changes_left.saturating_sub(block.changes.len());
                place.insert(block)
            }
        };

        *changes_left = changes_left.saturating_sub(1);
        block.next_change(keys, from, store).unwrap_or(block.last.next())
    }
}

impl Block {
    /// As many revisions from `first` to `last` as fit; `None` if the first is too large.
    fn of(first: Revision, last: Revision, store: &KvStore) -> Option<Self> {
        let (mut changes, mut end) = (Vec::new(), None);
        for (distance, revision) in (0..BLOCK_CHANGES as u16).zip((first.0..=last.0).map(Revision)) {
            let count = store.change_count(revision);
            if count > MAX_REVISION_CHANGES || changes.len() + count > BLOCK_CHANGES {
                break;
            }
            changes.extend(store.changed_keys(revision).zip(0..).map(|(key, place)| (key, Change { distance, place })));
            end = Some(revision);
        }

        changes.sort_unstable_by_key(|(key, _)| *key);
        Some(Self { first, last: end?, changes: changes.iter().map(|(_, change)| *change).collect() })
    }

    /// Its first revision from `from` on that has changed one of `keys`.
    fn next_change(&self, keys: &Keys, from: Revision, store: &KvStore) -> Option<Revision> {
        let revision = |change: &Change| Revision(self.first.0 + u64::from(change.distance));
        let key = |change: &Change| store.changed_key(revision(change), change.place.into()).expect("it is retained");

        let (_, rest) = self.changes.split_at(self.changes.partition_point(|change| key(change) < &**keys.start()));
        if !keys.contains(key(rest.first()?)) {
            return None;
        }
        let (matching, _) = rest.split_at(rest.partition_point(|change| keys.contains(key(change))));
        matching.iter().map(revision).filter(|revision| *revision >= from).min()
    }
}
