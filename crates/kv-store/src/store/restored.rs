//! The keys of a snapshot, on their way into a store (rule 9).
//!
//! Owns: what can only be built once all keys are there: the queue of earlier versions, and the changes of each revision. Does
//! not own: reading and validating the stream (`snapshot`).

use super::change_log::Changes;
use super::history::{Current, Record, Tombstone};
use super::index::{Entry, Index};
use super::key::Key;
use super::past::Chain;
use super::table::KeyTable;
use super::version::Version;
use super::{Store, cost};
use crate::model::Revision;

/// The complete keys so far, in order.
#[derive(Debug)]
pub(crate) struct RestoredKeys {
    oldest: Revision,
    present: Vec<(Key, Record)>,
    removed: Vec<(Key, Tombstone)>,
    /// Their earlier versions, key by key.
    earlier: Vec<Earlier>,
    /// The changes since the oldest revision, key by key, each with its cost.
    changed: Vec<(Revision, Key, u64)>,
}

#[derive(Debug)]
struct Earlier {
    key: Number,
    version: Version,
    replaced_at: Revision,
}

/// The number of an existing key, or of a deleted one.
#[derive(Clone, Copy, Debug)]
enum Number {
    Present(usize),
    Removed(usize),
}

impl RestoredKeys {
    /// No keys yet, of a store that can be read from `oldest` on.
    pub(crate) const fn since(oldest: Revision) -> Self {
        Self { oldest, present: Vec::new(), removed: Vec::new(), earlier: Vec::new(), changed: Vec::new() }
    }

    /// Adds the next key: its earlier versions, oldest first, and its value since `mod_revision`; `None` if it was deleted.
    pub(crate) fn push(&mut self, key: Key, earlier: Vec<Version>, mod_revision: Revision, current: Option<Current>) {
        let number = match &current {
            Some(_) => Number::Present(self.present.len()),
            None => Number::Removed(self.removed.len()),
        };
        let mut replaced_at = mod_revision;
        for version in earlier.into_iter().rev() {
            self.note_change(replaced_at, &key, version.became.as_ref().map_or(0, |value| value.bytes.len()));
            let before = version.mod_revision;
            self.earlier.push(Earlier { key: number, version, replaced_at });
            replaced_at = before;
        }
        self.note_change(replaced_at, &key, 0);
        match current {
            Some(current) => self.present.push((key, Record { current, previous: Chain::default() })),
            None => self.removed.push((key, Tombstone { at: mod_revision, previous: Chain::default() })),
        }
    }

    fn note_change(&mut self, revision: Revision, key: &Key, replaced_bytes: usize) {
        if revision >= self.oldest {
            self.changed.push((revision, key.clone(), cost(key.bytes(), replaced_bytes)));
        }
    }
}

impl Store {
    /// Adds all keys of a snapshot at once. `false` if there is a revision that changed none.
    pub(crate) fn restore(&mut self, keys: RestoredKeys) -> bool {
        let RestoredKeys { mut present, mut removed, mut earlier, changed, .. } = keys;
        // The sort is stable: the keys that one revision changed stay in order.
        earlier.sort_by_cached_key(|one| one.replaced_at);
        self.past.reserve(earlier.len());
        for Earlier { key, version, replaced_at } in earlier {
            let previous = match key {
                Number::Present(number) => present.get_mut(number).map(|(_, record)| &mut record.previous),
                Number::Removed(number) => removed.get_mut(number).map(|(_, tombstone)| &mut tombstone.previous),
            };
            let previous = previous.expect("the key was counted when it came");
            *previous = self.past.push(version, replaced_at, *previous);
        }
        self.history_bytes = changed.iter().map(|(_, _, cost)| cost).sum();
        let entry = |(key, Tombstone { at, previous })| Entry { key, since: at, value: previous };
        (self.present, self.removed) =
            (KeyTable::from_sorted(present), Index::from_sorted(removed.into_iter().map(entry)));
        let changes = Changes::restored(self.changes.first(), self.revision, changed);
        changes.map(|changes| self.changes = changes).is_some()
    }
}
