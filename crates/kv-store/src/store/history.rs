//! The versions of one key: the present value, and those before it.
//!
//! Owns: the state of a key at each revision. Does not own: which keys exist (`store`), where older versions are (`past`), how long
//! they are kept (`compaction`).

use std::cell::Cell;

use super::hash::KeyHash;
use super::past::{Chain, SupersededVersion, SupersededVersions};
use super::version::{Present, Value, Version, VersionRef};
use crate::model::Revision;

/// How many versions are looked up at once if all are wanted.
const VERSIONS_AT_ONCE: usize = 64;

/// The present value of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Current {
    pub(crate) mod_revision: Revision,
    pub(crate) value: Value,
    /// Its share of the state hash. Stored, so that deleting ten thousand large values does not hash them all again.
    pub(crate) hash: KeyHash,
}

/// An existing key.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    pub(crate) current: Current,
    /// Its earlier versions.
    pub(crate) previous: Chain,
}

/// A deleted key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Tombstone {
    /// The revision that deleted it.
    pub(crate) at: Revision,
    /// Its earlier versions.
    pub(crate) previous: Chain,
}

/// All versions of one key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KeyHistory<'a> {
    /// The latest one.
    latest: VersionRef<'a>,
    previous: Chain,
    past: &'a SupersededVersions,
}

impl Current {
    /// The first or next value of a key, with its share of the state hash.
    pub(crate) fn new(key: &[u8], mod_revision: Revision, value: Value) -> Self {
        let hash = KeyHash::of(key, &Present { mod_revision, value: &value });
        Self { mod_revision, value, hash }
    }

    pub(crate) fn present(&self) -> Present<'_> {
        Present { mod_revision: self.mod_revision, value: &self.value }
    }

    /// The same as a version.
    pub(crate) fn into_version(self) -> Version {
        Version { mod_revision: self.mod_revision, became: Some(self.value) }
    }
}

impl Record {
    pub(crate) fn history<'a>(&'a self, past: &'a SupersededVersions) -> KeyHistory<'a> {
        let latest = VersionRef { mod_revision: self.current.mod_revision, became: Some(&self.current.value) };
        KeyHistory { latest, previous: self.previous, past }
    }
}

impl Tombstone {
    pub(crate) const fn history(self, past: &SupersededVersions) -> KeyHistory<'_> {
        KeyHistory { latest: VersionRef { mod_revision: self.at, became: None }, previous: self.previous, past }
    }
}

impl<'a> KeyHistory<'a> {
    pub(crate) const fn chain(&self) -> Chain {
        self.previous
    }

    /// Whether its latest version is a value.
    pub(crate) const fn exists(&self) -> bool {
        self.latest.became.is_some()
    }

    /// The value at `revision`; `None` if the key did not exist.
    pub(crate) fn at(&self, revision: Revision) -> Option<Present<'a>> {
        self.look_up(revision).0
    }

    /// The same, and how many versions were visited to find it: the time grows with them.
    pub(crate) fn look_up(&self, revision: Revision) -> (Option<Present<'a>>, usize) {
        if self.latest.mod_revision <= revision {
            return (self.latest.present(), 1);
        }
        let versions = Cell::new(1);
        let found = self.past.search(self.previous, |replaced| {
            versions.update(|count| count + 1);
            replaced.version().mod_revision > revision
        });
        (found.and_then(|replaced| replaced.version().present()), versions.get())
    }

    /// What exactly this revision made of the key. `None` if it did not change it.
    pub(crate) fn change_at(&self, revision: Revision) -> Option<Change<'a>> {
        let version = self.last_until(revision).filter(|version| version.mod_revision == revision)?;
        Some(version.present().map_or(Change::Removed, Change::Written))
    }

    /// The last version up to `revision`.
    fn last_until(&self, revision: Revision) -> Option<VersionRef<'a>> {
        if self.latest.mod_revision <= revision {
            return Some(self.latest);
        }
        self.search(revision).map(SupersededVersion::version)
    }

    fn search(&self, revision: Revision) -> Option<&'a SupersededVersion> {
        self.past.search(self.previous, |replaced| replaced.version().mod_revision > revision)
    }

    /// The versions after `base` and up to `until`, oldest first, preceded by the one at `base`: all that a
    /// read at a revision in between can return.
    pub(crate) fn versions(self, base: Revision, until: Revision) -> Versions<'a> {
        let depth = self.previous.length();
        let last_until = |revision: Revision| {
            if self.latest.mod_revision <= revision {
                return Some((depth, self.latest));
            }
            self.search(revision).map(|replaced| (replaced.depth(), replaced.version()))
        };
        // For a key that was deleted at the base they begin after that; for one that did not exist yet, at its first version.
        let start = match base {
            // Nothing existed at revision 0: no need to visit all versions to find that out.
            Revision(0) => 0,
            _ => last_until(base).map_or(0, |(depth, version)| depth + u64::from(version.became.is_none())),
        };
        let end = last_until(until).map_or(start, |(depth, _)| depth + 1);
        Versions { history: self, depth, start: start.min(end), end }
    }
}

/// Some consecutive versions of a key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Versions<'a> {
    history: KeyHistory<'a>,
    /// The number of versions before the latest one.
    depth: u64,
    start: u64,
    end: u64,
}

impl<'a> Versions<'a> {
    pub(crate) const fn len(&self) -> u64 {
        self.end - self.start
    }

    /// All but the first ones, oldest first.
    pub(crate) fn skip(self, count: u64) -> impl Iterator<Item = VersionRef<'a>> {
        let KeyHistory { latest, previous, past } = self.history;
        let end = self.end.min(self.depth);
        let replaced = (self.start + count..end).step_by(VERSIONS_AT_ONCE).flat_map(move |begin| {
            // Each links to the one before it, so they are visited from the last one.
            let end = end.min(begin + VERSIONS_AT_ONCE as u64);
            let last = past.search(previous, |replaced| replaced.depth() >= end);
            let back = std::iter::successors(last, |replaced| past.get(replaced.previous()));
            let versions: Vec<_> = back.take_while(|replaced| replaced.depth() >= begin).collect();
            versions.into_iter().rev().map(SupersededVersion::version)
        });
        let is_latest_left = self.start + count < self.end && self.end > self.depth;
        replaced.chain(is_latest_left.then_some(latest))
    }
}

/// What a revision did to a key.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Change<'a> {
    /// It set this value.
    Written(Present<'a>),
    /// It deleted the key.
    Removed,
}
