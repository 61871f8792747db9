//! The state machine.
//!
//! # Epochs
//! A writer executes commands on its own copy of the map, ahead of the log. Its changes are right only for the map that it has
//! seen, so nothing else may change that. A writer therefore begins an epoch and numbers its entries, and the state applies only
//! the next entry of the present epoch. One that is stale, repeated or out of order does nothing, and Raft needs to know none of
//! this.

use std::collections::VecDeque;
use std::sync::{Arc, PoisonError, Weak};

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_128;

use crate::change::{Change, apply_all};
use crate::draft::{Draft, Versions};
use crate::entry::{Entry, Part, Progress};
use crate::notes::Notes;
use crate::tree::{Garbage, Tree};

/// The nodes that each entry frees beside those that it may have replaced, so that a busy replica frees garbage too.
const SWEPT_NODES_PER_ENTRY: usize = 256;

/// So many entries take a busy node far longer than a request for a hash is in flight. Their hashes take 128 KiB.
const KEPT_HASHES: usize = 4_096;

/// The replicated map.
#[derive(Debug, Default)]
pub struct State {
    /// As of the last whole batch.
    pub(crate) tree: Tree,
    pub(crate) progress: Progress,
    pub(crate) unfinished: Option<Unfinished>,
    /// Those of the present epoch's writer, if it runs on this node. They are no part of the state.
    versions: Arc<Versions>,
    /// The hashes of the map before the latest entries, in order. They are no part of the state either.
    earlier_hashes: VecDeque<(Progress, u128)>,
    notes: Notes,
    garbage: Garbage,
    last_effort: usize,
}

/// A clone has no writer.
impl Clone for State {
    fn clone(&self) -> Self {
        Self {
            tree: self.tree.clone(),
            progress: self.progress,
            unfinished: self.unfinished.clone(),
            ..Self::default()
        }
    }
}

/// A batch whose last part is still to come.
#[derive(Clone, Debug)]
pub(crate) struct Unfinished {
    /// The map with the changes so far.
    tree: Tree,
    /// The start of a change that continues in the next part.
    rest: Vec<u8>,
    /// The changes of each part, for snapshots.
    pub(crate) parts: Vec<Bytes>,
}

impl Unfinished {
    pub(crate) fn of(tree: &Tree) -> Self {
        Self { tree: tree.clone(), rest: Vec::new(), parts: Vec::new() }
    }

    /// Applies the changes of the next part, and returns their effort.
    pub(crate) fn add(&mut self, changes: Bytes, garbage: &mut Garbage) -> usize {
        self.rest.extend_from_slice(&changes);
        self.parts.push(changes);
        let mut rest = &*self.rest;
        let effort = apply_all(&mut rest, &mut self.tree, garbage);
        self.rest.drain(..self.rest.len() - rest.len());
        effort
    }
}

impl State {
    /// The map as of the last whole batch.
    #[must_use]
    pub const fn tree(&self) -> &Tree {
        &self.tree
    }

    /// How far the state has come.
    #[must_use]
    pub const fn progress(&self) -> Progress {
        self.progress
    }

    /// Whether some parts of a batch are applied, and its last one is still to come.
    #[must_use]
    pub const fn has_unfinished_batch(&self) -> bool {
        self.unfinished.is_some()
    }

    /// The hash by which replicas compare their states; 0 before the first epoch.
    #[must_use]
    pub fn hash(&self) -> u128 {
        let progress = if self.progress.epoch == 0 { 0 } else { xxh3_128(&self.progress.encode()) };
        self.unfinished.as_ref().map_or(&self.tree, |unfinished| &unfinished.tree).hash().wrapping_add(progress)
    }

    /// The hash that the map had at `progress`; `None` unless that is the present one or a recent one.
    #[must_use]
    pub fn tree_hash_at(&self, progress: Progress) -> Option<u128> {
        if progress == self.progress {
            return Some(self.tree.hash());
        }
        let index = self.earlier_hashes.binary_search_by_key(&progress, |(at, _)| *at).ok()?;
        self.earlier_hashes.get(index).map(|(_, hash)| *hash)
    }

    /// Returns the copy for the writer that has begun `epoch`; `None` if that is over.
    #[must_use]
    pub fn draft(&self, epoch: u64) -> Option<Draft> {
        let is_at_start = self.progress == Progress { epoch, parts: 0 };
        is_at_start
            .then(|| Draft::new(self.tree.clone(), self.progress, Arc::downgrade(&self.versions), self.notes.clone()))
    }

    /// Returns a copy for a reader that could begin no epoch. It is current for as long as the progress stays the same.
    #[must_use]
    pub fn read_only_draft(&self) -> Draft {
        Draft::new(self.tree.clone(), self.progress, Weak::new(), Notes::default())
    }

    /// Applies an entry if it is the next one, and returns how far the state has come.
    pub fn apply(&mut self, entry: &Bytes) -> Progress {
        self.last_effort = 1;
        self.notes.follow_from(self.progress);

        match Entry::decode(entry) {
            Some(Entry::Begin) => self.begin_epoch(),
            Some(Entry::Part(part)) if self.is_next(&part) => {
                self.keep_hash();
                self.progress.parts = part.number;
                self.read_note(&part);
                self.last_effort += self.apply_part(entry, &part);
            }
            Some(Entry::Part(_)) | None => {}
        }
        self.garbage.sweep(SWEPT_NODES_PER_ENTRY + 4 * self.last_effort);
        self.progress
    }

    fn is_next(&self, part: &Part<'_>) -> bool {
        part.epoch == self.progress.epoch && part.epoch > 0 && part.number == self.progress.parts + 1
    }

    fn keep_hash(&mut self) {
        if self.earlier_hashes.len() == KEPT_HASHES {
            self.earlier_hashes.pop_front();
        }
        self.earlier_hashes.push_back((self.progress, self.tree.hash()));
    }

    fn begin_epoch(&mut self) {
        self.keep_hash();
        self.progress = Progress { epoch: self.progress.epoch + 1, parts: 0 };
        self.notes.begin_epoch(self.progress);
        self.discard_unfinished();
        let versions = std::mem::take(&mut *self.versions.lock().unwrap_or_else(PoisonError::into_inner));
        versions.into_iter().for_each(|(_, tree)| self.garbage.add(tree));
        self.versions = Arc::default();
    }

    /// A note ends in the last part of its batch, but may have begun in an earlier one.
    fn read_note(&mut self, part: &Part<'_>) {
        if !part.is_last {
            return;
        }

        let joined = self.unfinished.as_ref().map(|unfinished| [&unfinished.rest, part.changes].concat());
        let mut changes = joined.as_deref().unwrap_or(part.changes);
        if let Some(last) = std::iter::from_fn(|| Change::take(&mut changes)).last() {
            self.notes.end_batch(self.progress, last.key());
        }
    }

    /// Returns the effort.
    fn apply_part(&mut self, entry: &Bytes, part: &Part<'_>) -> usize {
        // The writer's node takes the writer's map. If it applied the changes, the two maps would soon share no memory.
        // It does so only with a last part: a map for each earlier one would pin its own copies of the leaves that have changed.
        if let Some(tree) = self.take_version(part.number) {
            self.discard_unfinished();
            self.replace_tree(tree);
            return part.changes.len() / 64;
        }
        if part.is_last && self.unfinished.is_none() {
            return apply_all(&mut &*part.changes, &mut self.tree, &mut self.garbage);
        }
        let unfinished = self.unfinished.get_or_insert_with(|| Unfinished::of(&self.tree));
        let effort = unfinished.add(entry.slice_ref(part.changes), &mut self.garbage);
        if let Some(finished) = self.unfinished.take_if(|_| part.is_last) {
            self.replace_tree(finished.tree);
        }
        effort
    }

    fn take_version(&self, last_part: u64) -> Option<Tree> {
        let mut versions = self.versions.lock().unwrap_or_else(PoisonError::into_inner);
        versions.pop_front_if(|(number, _)| *number == last_part).map(|(_, tree)| tree)
    }

    fn replace_tree(&mut self, tree: Tree) {
        self.garbage.add(std::mem::replace(&mut self.tree, tree));
    }

    fn discard_unfinished(&mut self) {
        if let Some(unfinished) = self.unfinished.take() {
            self.garbage.add(unfinished.tree);
        }
    }

    /// The cost of the entry that was applied last, in units of a small write.
    #[must_use]
    pub const fn last_effort(&self) -> usize {
        self.last_effort
    }

    /// Whether [`Self::sweep`] has memory to free.
    #[must_use]
    pub const fn has_garbage(&self) -> bool {
        !self.garbage.is_empty()
    }

    /// Frees memory for about `effort` units, and returns how many bytes.
    pub fn sweep(&mut self, effort: usize) -> u64 {
        self.garbage.sweep(effort)
    }
}
