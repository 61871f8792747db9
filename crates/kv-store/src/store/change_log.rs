//! The keys that each revision changed: what watches follow, and compaction removes.

use std::collections::VecDeque;

use super::key::Key;
use super::past::give_back_room;
use crate::model::Revision;

/// The keys of consecutive revisions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Changes {
    /// The revision of the first entry.
    first: Revision,
    by_revision: VecDeque<ChangedKeys>,
}

/// The keys that one revision changed, in order. Mostly it is one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ChangedKeys {
    None,
    One(Key),
    Many(Vec<Key>),
}

impl ChangedKeys {
    /// Adds a key.
    ///
    /// # Panics
    /// If it is not above those before it.
    pub(crate) fn push(&mut self, key: Key) {
        assert!(
            self.keys().last().is_none_or(|last| *last < key),
            "a revision changes each of its keys once, in order"
        );
        *self = match std::mem::replace(self, Self::None) {
            Self::None => Self::One(key),
            Self::One(first) => Self::Many(vec![first, key]),
            Self::Many(mut keys) => {
                keys.push(key);
                Self::Many(keys)
            }
        };
    }

    /// There will be no more keys.
    fn shrink(&mut self) {
        if let Self::Many(keys) = self {
            keys.shrink_to_fit();
        }
    }

    fn keys(&self) -> &[Key] {
        match self {
            Self::None => &[],
            Self::One(key) => std::slice::from_ref(key),
            Self::Many(keys) => keys,
        }
    }
}

impl Changes {
    /// No changes yet; the first one will be that of `first`, which is not 0.
    pub(crate) const fn starting_at(first: Revision) -> Self {
        Self { first, by_revision: VecDeque::new() }
    }

    /// The changes of a snapshot at `last`, key by key, in order. `None` if there is a revision that changed no key.
    pub(crate) fn restored(first: Revision, last: Revision, changed: Vec<(Revision, Key)>) -> Option<Self> {
        // Memory is allocated only for keys that are there.
        let place = |revision: Revision| usize::try_from(revision.0.checked_sub(first.0)?).ok();
        let count = place(last.next()).filter(|count| *count <= changed.len())?;
        let mut by_revision = vec![ChangedKeys::None; count];
        for (revision, key) in changed {
            by_revision.get_mut(place(revision)?)?.push(key);
        }
        by_revision.iter_mut().for_each(ChangedKeys::shrink);
        (!by_revision.contains(&ChangedKeys::None)).then(|| Self { first, by_revision: by_revision.into() })
    }

    /// Adds the keys of the next revision.
    ///
    /// # Panics
    /// If there are none.
    pub(crate) fn push(&mut self, mut keys: ChangedKeys) {
        assert!(keys != ChangedKeys::None, "a revision changes something");
        keys.shrink();
        self.by_revision.push_back(keys);
    }

    /// The first revision there is.
    pub(crate) const fn first(&self) -> Revision {
        self.first
    }

    /// The keys that `revision` changed, in order; none if it is swept or still to come.
    pub(crate) fn keys(&self, revision: Revision) -> &[Key] {
        let place = revision.0.checked_sub(self.first.0).and_then(|place| usize::try_from(place).ok());
        place.and_then(|place| self.by_revision.get(place)).map_or(&[], ChangedKeys::keys)
    }

    /// Removes the first revision; the caller no longer needs [`Self::keys`] of it.
    pub(crate) fn pop(&mut self) {
        if self.by_revision.pop_front().is_some() {
            self.first = self.first.next();
        }
        give_back_room(&mut self.by_revision);
    }
}
