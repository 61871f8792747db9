//! The keys that each revision changed: what watches follow, and compaction removes.

use std::collections::VecDeque;

use super::key::Key;
use super::past::give_back_room;
use crate::model::Revision;

/// The keys of consecutive revisions.
#[derive(Clone, Debug)]
pub(crate) struct Changes {
    /// The revision of the first entry.
    first: Revision,
    /// How many keys of that revision are swept. A large one is swept in several steps.
    swept_keys: usize,
    by_revision: VecDeque<Changed>,
}

/// What one revision changed.
#[derive(Clone, Debug)]
struct Changed {
    keys: ChangedKeys,
    /// Its share of the history's cost. Stored, so that compacting it takes no longer for a million keys than for one.
    cost: u64,
}

/// In key order. Mostly it is one.
#[derive(Clone, Debug)]
enum ChangedKeys {
    One(Key),
    Many(Box<[Key]>),
}

impl ChangedKeys {
    /// Takes all of `keys`. After a single one they keep their memory for the next revision.
    fn take(keys: &mut Vec<Key>) -> Self {
        let is_one = keys.len() == 1;
        keys.pop_if(|_| is_one).map_or_else(|| Self::Many(std::mem::take(keys).into()), Self::One)
    }

    fn as_slice(&self) -> &[Key] {
        match self {
            Self::One(key) => std::slice::from_ref(key),
            Self::Many(keys) => keys,
        }
    }
}

impl Changes {
    /// No changes yet; the first one will be that of `first`, which is not 0.
    pub(crate) const fn starting_at(first: Revision) -> Self {
        Self { first, swept_keys: 0, by_revision: VecDeque::new() }
    }

    /// The changes of a snapshot at `last`, in key order, each with its cost. `None` if there is a revision that changed no key.
    pub(crate) fn restored(first: Revision, last: Revision, mut changed: Vec<(Revision, Key, u64)>) -> Option<Self> {
        // The sort is stable: the keys of one revision stay in order.
        changed.sort_by_cached_key(|(revision, _, _)| *revision);
        let (mut changes, mut changed, mut keys) =
            (Self::starting_at(first), changed.into_iter().peekable(), Vec::new());
        for revision in (first.0..=last.0).map(Revision) {
            let mut cost = 0;
            while let Some((_, key, of_key)) = changed.next_if(|(at, _, _)| *at == revision) {
                keys.push(key);
                cost += of_key;
            }
            if keys.is_empty() {
                return None;
            }
            changes.push(&mut keys, cost);
        }
        changed.peek().is_none().then_some(changes)
    }

    /// Takes the keys of the next revision, which are in order.
    pub(crate) fn push(&mut self, keys: &mut Vec<Key>, cost: u64) {
        self.by_revision.push_back(Changed { keys: ChangedKeys::take(keys), cost });
    }

    /// The first revision there is, though perhaps not all of it.
    pub(crate) const fn first(&self) -> Revision {
        self.first
    }

    /// The first revision of which nothing is swept.
    pub(crate) fn first_whole(&self) -> Revision {
        if self.swept_keys == 0 { self.first } else { self.first.next() }
    }

    /// The keys that `revision` changed, in order; none if it is swept or still to come.
    pub(crate) fn keys(&self, revision: Revision) -> &[Key] {
        self.get(revision).map_or(&[], |changed| changed.keys.as_slice())
    }

    /// The cost of those changes.
    pub(crate) fn cost(&self, revision: Revision) -> u64 {
        self.get(revision).map_or(0, |changed| changed.cost)
    }

    fn get(&self, revision: Revision) -> Option<&Changed> {
        let place = usize::try_from(revision.0.checked_sub(self.first.0)?).ok()?;
        self.by_revision.get(place).filter(|_| revision >= self.first_whole())
    }

    /// Removes the next key of the first revision, and with its last key that revision.
    pub(crate) fn pop_key(&mut self) -> Option<Key> {
        let keys = match &mut self.by_revision.front_mut()?.keys {
            ChangedKeys::One(key) => std::slice::from_mut(key),
            ChangedKeys::Many(keys) => keys,
        };
        let key = std::mem::replace(keys.get_mut(self.swept_keys)?, Key::EMPTY);
        self.swept_keys += 1;
        if self.swept_keys == keys.len() {
            self.by_revision.pop_front();
            (self.first, self.swept_keys) = (self.first.next(), 0);
            give_back_room(&mut self.by_revision);
        }
        Some(key)
    }
}
