//! The superseded versions of all keys, in the order in which they were replaced.
//!
//! Owns: the links from each version to the one before it. Does not own: the latest version of each key (`store`), how much history
//! is kept (`compaction`).
//!
//! Versions are added at the end and compacted at the beginning, so they are one queue, and neither needs a search for a key. A key
//! points to its last version in here, and each version to the one before it. Most reads of the past want a version a few steps
//! back. For those that go far every sixteenth version of a key is a landmark: all after it point to it, too, and landmark
//! number n to the one at n without its lowest bit. So any of a million versions is about a hundred steps away, and three hundred at
//! most; and a write visits earlier versions, which are not in the cache, only once in sixteen.

use std::collections::VecDeque;
use std::hint::black_box;
use std::num::NonZeroU64;
use std::sync::Arc;

use super::version::{Version, VersionRef};
use crate::model::Revision;

/// The number of a version among all that ever were, from 1. It may be swept by now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position(NonZeroU64);

/// The earlier versions of one key.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Chain {
    /// The last version in here.
    last: Option<Position>,
    /// The last landmark.
    landmark: Option<Position>,
    /// How many versions there were.
    length: u64,
}

/// The distance of the landmarks in the versions of a key.
const LANDMARK_INTERVAL: u64 = 16;

/// A version that was replaced by a later one.
#[derive(Clone, Debug)]
pub(crate) struct SupersededVersion {
    version: Version,
    /// The revision that replaced it.
    at: Revision,
    /// The one before it of the same key.
    previous: Option<Position>,
    /// The landmark before it; of a landmark, one further back.
    further: Option<Position>,
    /// How many versions of the same key are before it.
    depth: u64,
}

/// The superseded versions of all keys.
#[derive(Clone, Debug)]
pub(crate) struct SupersededVersions {
    versions: VecDeque<SupersededVersion>,
    /// The number of the first one that is left.
    first: NonZeroU64,
    /// The memory of small values that were swept. A new value mostly has the size of an earlier one and takes its memory over: the
    /// allocator needs much longer to merge freed memory and split it again.
    spare: Vec<Arc<[u8]>>,
}

/// The most values in `spare`.
const MAX_SPARE: usize = 4_096;

/// The largest value in `spare`.
const MAX_SPARE_BYTES: usize = 1_024;

impl Default for SupersededVersions {
    fn default() -> Self {
        Self { versions: VecDeque::new(), first: NonZeroU64::MIN, spare: Vec::new() }
    }
}

impl Chain {
    /// How many versions there were before the present one.
    pub(crate) const fn length(&self) -> u64 {
        self.length
    }
}

impl SupersededVersion {
    pub(crate) fn version(&self) -> VersionRef<'_> {
        VersionRef { mod_revision: self.version.mod_revision, became: self.version.became.as_ref() }
    }

    /// The one before it of the same key.
    pub(crate) const fn previous(&self) -> Option<Position> {
        self.previous
    }

    pub(crate) const fn depth(&self) -> u64 {
        self.depth
    }
}

impl SupersededVersions {
    /// Adds a version that was replaced at revision `at`, no earlier than the one added last, to the earlier ones of its key.
    pub(crate) fn push(&mut self, version: Version, at: Revision, chain: Chain) -> Chain {
        let Chain { last: previous, landmark, length: depth } = chain;
        let number = depth / LANDMARK_INTERVAL;
        let is_landmark = depth.is_multiple_of(LANDMARK_INTERVAL);
        let mut further = landmark;
        if is_landmark {
            let wanted = LANDMARK_INTERVAL * (number & number.saturating_sub(1));
            while let Some(before) = self.get(further).filter(|before| before.depth > wanted) {
                further = before.further;
            }
        }
        let place = Some(Position(self.first.saturating_add(self.versions.len() as u64)));
        self.versions.push_back(SupersededVersion { version, at, previous, further, depth });
        Chain { last: place, landmark: if is_landmark { place } else { landmark }, length: depth + 1 }
    }

    /// The version with this number, unless it is swept.
    pub(crate) fn get(&self, place: Option<Position>) -> Option<&SupersededVersion> {
        let from_first = place?.0.get().checked_sub(self.first.get())?;
        self.versions.get(usize::try_from(from_first).ok()?)
    }

    /// The latest version of a key for which `is_later` is false. If it is true for one, it must be for all later ones.
    pub(crate) fn search(
        &self,
        chain: Chain,
        is_later: impl Fn(&SupersededVersion) -> bool,
    ) -> Option<&SupersededVersion> {
        let mut version = self.get(chain.last)?;
        while is_later(version) {
            let further = self.get(version.further).filter(|further| is_later(further));
            version = further.or_else(|| self.get(version.previous))?;
        }
        Some(version)
    }

    /// Reads the versions of several keys, at most `versions`, in turns. Each is elsewhere in memory, and a processor can wait
    /// for several cache misses at once, but not if one address comes from another.
    pub(crate) fn prefetch(&self, chains: impl Iterator<Item = Chain>, versions: usize) {
        let mut places: Vec<_> = chains.map(|chain| chain.last).collect();
        let mut visited = 0;
        while !places.is_empty() && visited < versions {
            visited += places.len();
            places.retain_mut(|place| {
                let Some(replaced) = self.get(*place) else { return false };
                replaced.version.became.iter().for_each(|value| touch(&value.bytes));
                *place = replaced.previous;
                true
            });
        }
    }

    /// Likewise reads the memory that the next `count` values will take over.
    pub(crate) fn prefetch_spare(&self, count: usize) {
        for spare in self.spare.iter().rev().take(count) {
            black_box(Arc::strong_count(spare));
            touch(spare);
        }
    }

    /// Removes the first version, if it was replaced no later than `revision`.
    pub(crate) fn sweep_one(&mut self, revision: Revision) {
        if let Some(replaced) = self.versions.pop_front_if(|replaced| replaced.at <= revision) {
            self.first = self.first.saturating_add(1);
            let value = replaced.version.became.filter(|value| value.bytes.len() <= MAX_SPARE_BYTES);
            self.spare.extend(value.map(|value| value.bytes).filter(|_| self.spare.len() < MAX_SPARE));
            give_back_room(&mut self.versions);
        }
    }

    /// A copy of a value, in the memory of a swept one if that has the same size.
    pub(crate) fn copy(&mut self, value: &[u8]) -> Arc<[u8]> {
        if let Some(mut spare) = self.spare.pop()
            && let Some(room) = Arc::get_mut(&mut spare).filter(|room| room.len() == value.len())
        {
            room.copy_from_slice(value);
            return spare;
        }
        value.into()
    }

    /// Allocates memory for so many versions.
    pub(crate) fn reserve(&mut self, versions: usize) {
        self.versions.reserve(versions);
    }
}

/// Reads the first, middle and last byte: each cache line of a small value.
fn touch(bytes: &[u8]) {
    black_box([bytes.first(), bytes.get(bytes.len() / 2), bytes.last()].map(Option::<&u8>::copied));
}

/// The capacity that is never given back.
const LEAST_ROOM: usize = 4_096;

/// Gives back unused capacity after a burst.
pub(crate) fn give_back_room<T>(queue: &mut VecDeque<T>) {
    if queue.capacity() > LEAST_ROOM && queue.len() < queue.capacity() / 4 {
        queue.shrink_to(queue.capacity() / 2);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every version of a key is found from its last one, also after a compaction; and none is many steps away.
    #[test]
    fn any_version_is_found_in_few_steps() {
        const VERSIONS: u64 = 5_000;
        let mut past = SupersededVersions::default();
        let mut last = [Chain::default(); 3];
        for revision in 1..=3 * VERSIONS {
            let key = &mut last[(revision % 3) as usize];
            let version = Version { mod_revision: Revision(revision), became: None };
            *key = past.push(version, Revision(revision + 3), *key);
        }
        let check = |past: &SupersededVersions, oldest: u64| {
            for wanted in 1..=VERSIONS {
                let steps = std::cell::Cell::new(0);
                let is_later = |replaced: &SupersededVersion| {
                    steps.set(steps.get() + 1);
                    replaced.version.mod_revision > Revision(3 * wanted)
                };
                let found = past.search(last[0], is_later).map(|found| found.version.mod_revision.0);
                assert_eq!(found, Some(3 * wanted).filter(|revision| *revision >= oldest));
                assert!(steps.get() < 300, "{} steps to {wanted}", steps.get());
            }
        };
        check(&past, 1);
        (0..3 * VERSIONS).for_each(|_| past.sweep_one(Revision(3_000)));
        check(&past, 2_998);
    }
}
