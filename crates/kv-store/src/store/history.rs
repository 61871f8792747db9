//! The versions of one key: the latest one in the table, and those before it in the undo log.
//!
//! Owns: the links between them, and the state of a key at each revision. Does not own: how long they are kept (`retention`).
//!
//! Each version links to the one before it, and most reads of the past want a version a few steps back. For those that go far,
//! every sixteenth version of a key is a landmark: all after it link to it too, and landmark number n links to the one at n
//! without its lowest bit. So any of a million versions is about a hundred steps away, and three hundred at most; and a write
//! visits earlier versions, which are not in the cache, only once in sixteen.

use super::block::{BlockRef, Links, Record};
use super::undo_log::{Place, UndoLog};
use super::version::{Present, Version};
use crate::model::Revision;

/// The distance of the landmarks in the versions of a key.
const LANDMARK_INTERVAL: u64 = 16;

/// How many versions are looked up at once if all are wanted.
const VERSIONS_AT_ONCE: usize = 64;

/// The links of the version that replaces one with these `links`, which `log` takes next.
pub(super) fn next_links(links: Links, log: &UndoLog) -> Links {
    let (depth, previous) = (links.depth + 1, log.next_position());
    let mut further = if links.depth.is_multiple_of(LANDMARK_INTERVAL) { previous } else { links.further };
    if depth.is_multiple_of(LANDMARK_INTERVAL) {
        let number = depth / LANDMARK_INTERVAL;
        let wanted = LANDMARK_INTERVAL * (number & (number - 1));
        let links_at = |position| Some(log.get(position)?.record().links);
        while let Some(landmark) = links_at(further).filter(|landmark| landmark.depth > wanted) {
            further = landmark.further;
        }
    }
    Links { depth, previous, further }
}

/// All versions of one key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KeyHistory<'a> {
    latest: Record<'a>,
    log: &'a UndoLog,
}

impl<'a> KeyHistory<'a> {
    pub(super) fn new(latest: BlockRef<'a>, log: &'a UndoLog) -> Self {
        Self { latest: latest.record(), log }
    }

    pub(crate) const fn key(&self) -> &'a [u8] {
        self.latest.key
    }

    /// Whether its latest version is a value.
    pub(crate) const fn exists(&self) -> bool {
        self.latest.version.became.is_some()
    }

    /// The value at `revision`; `None` if the key did not exist.
    pub(crate) fn at(&self, revision: Revision) -> Option<Present<'a>> {
        self.look_up(revision).0
    }

    /// The same, and how many versions were visited to find it: the time grows with them.
    pub(crate) fn look_up(&self, revision: Revision) -> (Option<Present<'a>>, usize) {
        let mut visited = 0;
        let found = self.search(|record| {
            visited += 1;
            record.version.mod_revision > revision
        });
        (found.and_then(|record| record.version.present()), visited)
    }

    /// The latest revision up to `until` that has changed the key, as far as its versions are retained.
    pub(crate) fn last_change(&self, until: Revision) -> Option<Revision> {
        let revision = self.search(|record| record.version.mod_revision > until)?.version.mod_revision;
        (revision > Revision(0)).then_some(revision)
    }

    /// The versions after `base` and up to `until`, oldest first, preceded by the one at `base`: all that a
    /// read at a revision in between can return.
    pub(crate) fn versions(self, base: Revision, until: Revision) -> Versions<'a> {
        let last_until = |revision| self.search(|record| record.version.mod_revision > revision);
        // For a key that was deleted at the base they begin after that; for one that did not exist yet, at its first version.
        let start = match base {
            // Nothing existed at revision 0: no need to visit all versions to find that out.
            Revision(0) => 0,
            _ => {
                last_until(base).map_or(0, |at_base| at_base.links.depth + u64::from(at_base.version.became.is_none()))
            }
        };
        let end = last_until(until).map_or(start, |last| last.links.depth + 1);
        Versions { history: self, start: start.min(end), end }
    }

    /// The latest version for which `is_later` is false. If it is true for one, it must be for all later ones.
    fn search(&self, mut is_later: impl FnMut(&Record<'a>) -> bool) -> Option<Record<'a>> {
        let mut record = self.latest;
        let mut is_known_later = false;
        // A landmark that is too early is not read again from each version after it.
        let mut too_early = 0;
        while is_known_later || is_later(&record) {
            let Links { previous, further, .. } = record.links;
            let landmark = self.earlier(further).filter(|_| further != too_early && further != previous);
            match landmark.map(BlockRef::record).filter(&mut is_later) {
                Some(landmark) => (record, is_known_later) = (landmark, true),
                None => (record, is_known_later, too_early) = (self.earlier(previous)?.record(), false, further),
            }
        }
        Some(record)
    }

    fn earlier(&self, position: u64) -> Option<BlockRef<'a>> {
        self.log.get(position)
    }
}

/// Reads these latest `blocks` and those before them in turns, about `versions` in all. Each is elsewhere in memory, and a processor
/// can wait for several cache misses at once, but not if one address comes from another.
/// It also looks only a few hundred instructions ahead, so each kind of load has a short loop of its own.
pub(super) fn prefetch<'a>(mut blocks: Vec<BlockRef<'a>>, log: &'a UndoLog, versions: usize) {
    let mut places = Vec::with_capacity(blocks.len());
    let mut visited = 0;
    while !blocks.is_empty() && visited < versions {
        visited += blocks.len();
        blocks.iter().for_each(|block| block.prefetch());
        places.extend(blocks.drain(..).filter_map(|block| log.place(block.record().links.previous)));
        places.iter().for_each(|place| place.prefetch());
        blocks.extend(places.drain(..).filter_map(Place::block));
    }
}

/// Some consecutive versions of a key, by their depths.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Versions<'a> {
    history: KeyHistory<'a>,
    start: u64,
    end: u64,
}

impl<'a> Versions<'a> {
    pub(crate) const fn len(&self) -> u64 {
        self.end - self.start
    }

    /// All but the first ones, oldest first.
    pub(crate) fn skip(self, count: u64) -> impl Iterator<Item = Version<'a>> {
        let Self { history, start, end } = self;
        (start + count..end).step_by(VERSIONS_AT_ONCE).flat_map(move |begin| {
            // Each links to the one before it, so they are visited from the last one.
            let end = end.min(begin + VERSIONS_AT_ONCE as u64);
            let last = history.search(|record| record.links.depth >= end);
            let before = |record: &Record<'a>| {
                (record.links.depth > begin).then(|| history.earlier(record.links.previous))?.map(BlockRef::record)
            };
            let mut versions = Vec::with_capacity(usize::try_from(end - begin).unwrap_or(0));
            versions.extend(std::iter::successors(last, before).map(|record| record.version));
            versions.into_iter().rev()
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::model::Revision;
    use crate::store::Store;

    /// Every version of a key is found from its last one, also after a compaction; and none is many steps away.
    #[test]
    fn any_version_is_found_in_few_steps() {
        const VERSIONS: u64 = 5_000;
        let mut store = Store::default();
        for revision in 1..=3 * VERSIONS {
            store.put(&(revision % 3).to_le_bytes(), b"", None, false);
            store.finish_revision();
        }
        let check = |store: &Store, oldest: u64| {
            for wanted in (1..=VERSIONS).map(|version| 3 * version) {
                let (found, steps) = store.history(&[0; 8]).unwrap().look_up(Revision(wanted));
                assert_eq!(found.map(|found| found.mod_revision.0), Some(wanted).filter(|wanted| *wanted >= oldest));
                assert!(steps < 300, "{steps} steps to {wanted}");
            }
        };
        check(&store, 1);
        while store.oldest() <= Revision(3_000) {
            store.compact(Revision(3_001), u64::MAX);
        }
        store.sweep(usize::MAX);
        check(&store, 3_000);
    }
}
