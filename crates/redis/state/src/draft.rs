//! The writer's copy of the map. Each method that changes it also records the change, so the two cannot disagree.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Mutex, PoisonError, Weak};

use bytes::Bytes;

use crate::change::{Change, apply_all, effort_of};
use crate::entry::{Entry, Part, Progress};
use crate::layout::LABELS;
use crate::level::SECOND_LAYOUTS_KEY;
use crate::names::{Action, Signature, shortened};
use crate::notes::{Note, Notes, PROMISE};
use crate::tree::{Garbage, Tree};

/// The size of the changes in one entry.
const MAX_PART_BYTES: usize = 512 << 10;
/// A part ends once it has this effort, so that applying it takes a few milliseconds.
const MAX_PART_EFFORT: usize = 2_048;

/// The writer's map after each of its batches that is not applied yet, with the number of the batch's last part.
pub(crate) type Versions = Mutex<VecDeque<(u64, Tree)>>;

/// The map as the writer of an epoch sees it: with the changes that are not committed yet.
#[derive(Debug)]
pub struct Draft {
    tree: Tree,
    /// The map at the start of the open batch.
    base: Tree,
    /// Where the state will be when it has applied all sealed batches.
    sealed: Progress,
    /// Those of the open batch.
    changes: Vec<u8>,
    /// Where its parts end, unless their size ends them first.
    cuts: Vec<usize>,
    /// The cuts at which the log gets a new batch. The writer still treats them all as one.
    splits: Vec<usize>,
    /// How many pairs were deleted in this epoch.
    deleted_pairs: u64,
    /// Counts the changes that may have moved ranks.
    shape: u64,
    /// The effort since the last cut.
    effort: usize,
    /// The key of the latest label in the open batch; empty if there is none.
    label: Vec<u8>,
    versions: Weak<Versions>,
    /// Those of earlier epochs, and of the sealed batches.
    notes: Notes,
    leaves_notes: bool,
}

/// A moment in the open batch of a [`Draft`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    size_bytes: usize,
    cuts: usize,
    deleted_pairs: u64,
    effort: usize,
}

impl Draft {
    pub(crate) fn new(tree: Tree, sealed: Progress, versions: Weak<Versions>, notes: Notes) -> Self {
        Self {
            base: tree.clone(),
            tree,
            sealed,
            changes: Vec::new(),
            cuts: Vec::new(),
            splits: Vec::new(),
            deleted_pairs: 0,
            shape: 0,
            effort: 0,
            label: Vec::new(),
            versions,
            notes,
            leaves_notes: false,
        }
    }

    /// The map with all changes.
    #[must_use]
    pub const fn tree(&self) -> &Tree {
        &self.tree
    }

    /// A number that stays the same for as long as each key keeps its rank.
    #[must_use]
    pub const fn shape(&self) -> u64 {
        self.shape
    }

    /// Where the state will be when it has applied all sealed batches.
    #[must_use]
    pub const fn sealed(&self) -> Progress {
        self.sealed
    }

    /// The size of the changes in the open batch.
    #[must_use]
    pub const fn open_bytes(&self) -> usize {
        self.changes.len()
    }

    /// Whether the open batch fills half an entry. Sealing it then keeps most batches in one.
    #[must_use]
    pub const fn is_large(&self) -> bool {
        self.changes.len() >= MAX_PART_BYTES / 2 || self.effort >= MAX_PART_EFFORT / 2 || !self.cuts.is_empty()
    }

    /// Marks the map as one with the second version of the layouts.
    pub fn use_second_layouts(&mut self) {
        if self.tree.get(SECOND_LAYOUTS_KEY).is_none() {
            self.put(SECOND_LAYOUTS_KEY, &[]);
        }
    }

    /// Adds a [label](crate::names). Call it only together with a change, or else a read would cause an entry.
    pub fn label(&mut self, action: Action, database: u8, name: &[u8]) {
        let start = [LABELS, action as u8, database];
        let name = shortened(name);
        // A command that changes many elements, or a run of commands on one queue, needs only one.
        if self.label.strip_prefix(&start) == Some(name) {
            return;
        }
        self.label.clear();
        self.label.extend_from_slice(&start);
        self.label.extend_from_slice(name);
        self.cut_if_due();
        Change::Delete { key: &self.label, count: 0 }.encode(&mut self.changes);
    }

    /// Stores a pair. Returns whether the key is new.
    pub fn put(&mut self, key: &[u8], value: &[u8]) -> bool {
        let (mut change, mut is_new, mut effort) = (Change::Put { key, value }, true, effort_of(key, value));
        self.tree.put(key, value, |old| {
            (change, is_new, effort) = (Change::between(key, old, value), false, effort + effort_of(key, old) - 1);
        });
        self.record(change, effort);
        self.shape += u64::from(is_new);
        is_new
    }

    /// Deletes a pair. Returns whether there was one.
    pub fn delete(&mut self, key: &[u8]) -> bool {
        let (rank, Some(value)) = self.tree.find(key) else { return false };
        self.record(Change::Delete { key, count: 1 }, effort_of(key, value));
        self.remove(rank..rank + 1);
        true
    }

    /// Deletes the pairs that have these ranks.
    pub fn delete_ranks(&mut self, mut ranks: Range<usize>) {
        ranks.end = ranks.end.min(self.tree.len());
        let Some(key) = self.tree.pairs(ranks.clone()).next().map(|(first, _)| first.to_vec()) else { return };

        let (count, effort) = (ranks.len(), self.remove(ranks));
        self.record(Change::Delete { key: &key, count }, effort);
    }

    /// Returns the effort. Dropping the garbage at once frees only what the open batch has added: the state shares all the rest.
    fn remove(&mut self, ranks: Range<usize>) -> usize {
        self.deleted_pairs += ranks.len() as u64;
        self.shape += 1;
        self.tree.remove(ranks, &mut Garbage::default())
    }

    fn record(&mut self, change: Change<'_>, effort: usize) {
        self.cut_if_due();
        change.encode(&mut self.changes);
        self.effort += effort;
    }

    fn cut_if_due(&mut self) {
        if self.effort >= MAX_PART_EFFORT {
            self.cuts.push(self.changes.len());
            self.effort = 0;
        }
    }

    /// The present moment, which is valid until the batch is sealed.
    #[must_use]
    pub const fn mark(&self) -> Mark {
        Mark {
            size_bytes: self.changes.len(),
            cuts: self.cuts.len(),
            deleted_pairs: self.deleted_pairs,
            effort: self.effort,
        }
    }

    /// The size of the changes since `mark`.
    #[must_use]
    pub const fn bytes_since(&self, mark: Mark) -> usize {
        self.changes.len() - mark.size_bytes
    }

    /// How many pairs were deleted since `mark`.
    #[must_use]
    pub const fn deleted_since(&self, mark: Mark) -> u64 {
        self.deleted_pairs - mark.deleted_pairs
    }

    /// Makes the changes since `mark` a batch of their own, with a signature. So a replay of the log can stop right before them,
    /// and an undo can tell them from those of other clients.
    ///
    /// `mark` must lie between two requests, and nothing before the present moment can be undone afterwards.
    pub fn sign(&mut self, mark: Mark, signature: &Signature<'_>) {
        let start = mark.size_bytes;
        let mut labels = Vec::new();
        if start > 0 && self.leaves_notes {
            Change::Delete { key: &PROMISE, count: 0 }.encode(&mut labels);
        }
        let split = start + labels.len();
        Change::Delete { key: &signature.key(), count: 0 }.encode(&mut labels);

        self.cuts
            .iter_mut()
            .skip(mark.cuts)
            .for_each(|cut| *cut += if *cut > start { labels.len() } else { split - start });
        self.changes.splice(start..start, labels);
        if start > 0 {
            self.cuts.insert(mark.cuts, split);
            self.splits.push(split);
        }

        self.promise_note();
        self.cuts.push(self.changes.len());
        self.splits.push(self.changes.len());
        self.label.clear();
        self.effort = 0;
    }

    /// Undoes the changes since `mark`. If there are any, it repeats those of the batch before it.
    pub fn roll_back(&mut self, mark: Mark) {
        if mark != self.mark() {
            self.changes.truncate(mark.size_bytes);
            self.cuts.truncate(mark.cuts);
            self.deleted_pairs = mark.deleted_pairs;
            self.shape += 1;
            self.label.clear();
            (self.tree, self.effort) = (self.base.clone(), mark.effort);
            apply_all(&mut &*self.changes, &mut self.tree, &mut Garbage::default());
        }
    }

    /// The notes of earlier epochs, and of the sealed batches.
    #[must_use]
    pub const fn notes(&self) -> &Notes {
        &self.notes
    }

    /// Declares that each batch will get a note.
    pub const fn leave_notes(&mut self) {
        self.leaves_notes = true;
    }

    /// Announces a note, if batches get one. That makes an entry even if nothing else changes.
    pub fn promise_note(&mut self) {
        if self.leaves_notes {
            Change::Delete { key: &PROMISE, count: 0 }.encode(&mut self.changes);
        }
    }

    /// Like [`Self::seal`], with a note if batches get one.
    pub fn seal_with(&mut self, note: &Note) -> Vec<Bytes> {
        if !self.leaves_notes {
            return self.seal();
        }

        // It changes nothing, so it may join a signed batch.
        if self.splits.pop_if(|split| *split == self.changes.len()).is_some() {
            self.cuts.pop();
        }
        let key = note.key();
        Change::Delete { key: &key, count: 0 }.encode(&mut self.changes);

        let entries = self.seal();
        self.notes.end_batch(self.sealed, &key);
        entries
    }

    /// Ends the open batch, and returns its entries: none if it has no changes.
    pub fn seal(&mut self) -> Vec<Bytes> {
        let mut entries = Vec::new();
        let mut start = 0;
        let mut is_first = true;
        for cut in self.cuts.drain(..).chain([self.changes.len()]) {
            for changes in self.changes.get(start..cut).unwrap_or_default().chunks(MAX_PART_BYTES) {
                start += changes.len();
                self.sealed.parts += 1;
                let Progress { epoch, parts: number } = self.sealed;
                let is_last = start == self.changes.len() || self.splits.contains(&start);
                entries.push(Entry::Part(Part { epoch, number, is_first, is_last, changes }).encode());
                is_first = is_last;
            }
        }
        if !entries.is_empty() {
            self.label.clear();
            self.splits.clear();
            self.changes.clear();
            self.changes.shrink_to(MAX_PART_BYTES);
            (self.base, self.effort) = (self.tree.clone(), 0);
            if let Some(versions) = self.versions.upgrade() {
                let version = (self.sealed.parts, self.tree.clone());
                versions.lock().unwrap_or_else(PoisonError::into_inner).push_back(version);
            }
        }
        entries
    }
}
