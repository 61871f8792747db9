//! The order of the keys: a B+ tree of row numbers, whose inner nodes know how many existing keys each child has.
//!
//! Each key also has the revision that last created or deleted it, and each child the newest of those below it. So a listing
//! passes over keys that were deleted long ago, and a count of the past visits only the keys that have come or gone since.

use std::ops::Bound;
use std::slice;

use super::block::Block;
use super::key::Key;
use crate::model::{Direction, Revision};

/// The most entries of a leaf, and the most children of an inner node.
const MAX_WIDTH: usize = 64;

/// The rows of a table in the order of their keys. Leaves do not repeat the keys, so each search is given the rows.
#[derive(Clone, Debug)]
pub(super) struct Index(Node);

/// One key of an [`Index`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) row: u32,
    /// Whether its latest version is a value.
    pub(super) exists: bool,
    /// That has been so at least since this revision.
    pub(super) since: Revision,
}

/// Which entries a walk visits.
#[derive(Clone, Copy, Debug)]
pub(super) enum Wanted {
    /// The keys that may have existed at this revision or at a later one.
    ExistingSince(Revision),
    /// The keys that were created or deleted after this revision.
    NewerThan(Revision),
}

#[derive(Clone, Debug)]
enum Node {
    Leaf(Vec<Entry>),
    Inner(Vec<Child>),
}

/// A node, and what its parent knows of it. It is never empty.
#[derive(Clone, Debug)]
struct Child {
    /// None of its keys is below this one, and all keys of the children before it are.
    first: Key,
    /// How many of its keys exist.
    existing: usize,
    /// None of its keys was created or deleted later.
    newest: Revision,
    node: Node,
}

impl Index {
    /// Builds it from entries in key order, which takes much less time than inserting them.
    pub(super) fn from_sorted(rows: &[Block], entries: impl Iterator<Item = Entry>) -> Self {
        let mut level = grouped(rows, entries, Node::Leaf);
        while level.len() > 1 {
            level = grouped(rows, level.into_iter(), Node::Inner);
        }
        Self(level.pop().map_or(Node::Leaf(Vec::new()), |root| root.node))
    }

    /// The row of a key.
    pub(super) fn find(&self, rows: &[Block], key: &[u8]) -> Option<u32> {
        let mut node = &self.0;
        loop {
            match node {
                Node::Inner(children) => node = &children.get(child_for(children, key))?.node,
                Node::Leaf(entries) => return Some(entries.get(search(rows, entries, key).ok()?)?.row),
            }
        }
    }

    /// Adds a key, which it does not have.
    pub(super) fn insert(&mut self, rows: &[Block], entry: Entry) {
        if let Some(right) = self.0.insert(rows, entry.key(rows), entry) {
            let left = std::mem::replace(&mut self.0, Node::Leaf(Vec::new()));
            self.0 = Node::Inner(vec![Child::of(rows, left), Child::of(rows, right)]);
        }
    }

    /// Changes the entry of a key, which it has.
    pub(super) fn update(&mut self, rows: &[Block], key: &[u8], change: impl FnOnce(Entry) -> Entry) {
        self.0.update(rows, key, change);
    }

    /// Removes a key, which it has.
    pub(super) fn remove(&mut self, rows: &[Block], key: &[u8]) {
        self.0.remove(rows, key);
        while let Node::Inner(children) = &mut self.0
            && children.len() <= 1
        {
            self.0 = children.pop().map_or(Node::Leaf(Vec::new()), |only| only.node);
        }
    }

    /// How many keys exist.
    pub(super) fn existing(&self) -> usize {
        self.0.existing()
    }

    /// How many keys exist in `[from, to)`. Takes logarithmic time.
    pub(super) fn count(&self, rows: &[Block], from: &[u8], to: Option<&[u8]>) -> usize {
        let below_end = to.map_or_else(|| self.existing(), |to| self.0.count_below(rows, to));
        below_end.saturating_sub(self.0.count_below(rows, from))
    }

    /// The wanted entries from `start` on, in this direction. Nodes without any are not visited.
    pub(super) fn iter<'a>(
        &'a self,
        rows: &[Block],
        start: Bound<&[u8]>,
        direction: Direction,
        wanted: Wanted,
    ) -> Entries<'a> {
        let (mut node, mut parents) = (&self.0, Vec::new());
        loop {
            match node {
                Node::Inner(children) => {
                    let place = match (start, direction) {
                        (Bound::Included(key) | Bound::Excluded(key), _) => child_for(children, key),
                        (Bound::Unbounded, Direction::Ascending) => 0,
                        (Bound::Unbounded, Direction::Descending) => children.len() - 1,
                    };
                    let (before, rest) = children.split_at(place);
                    let (child, after) = rest.split_first().expect("an inner node has children");
                    parents.push(if direction == Direction::Ascending { after } else { before }.iter());
                    node = &child.node;
                }
                Node::Leaf(leaf) => {
                    return Entries {
                        parents,
                        leaf: from_start(rows, leaf, start, direction).iter(),
                        direction,
                        wanted,
                    };
                }
            }
        }
    }
}

/// Some entries of an [`Index`], in order.
pub(super) struct Entries<'a> {
    /// For each inner node on the path to the leaf, the children that are left.
    parents: Vec<slice::Iter<'a, Child>>,
    leaf: slice::Iter<'a, Entry>,
    direction: Direction,
    wanted: Wanted,
}

impl Iterator for Entries<'_> {
    type Item = Entry;

    fn next(&mut self) -> Option<Entry> {
        let (direction, wanted) = (self.direction, self.wanted);
        loop {
            if let Some(entry) = find(&mut self.leaf, direction, |entry| wanted.includes(entry.exists, entry.since)) {
                return Some(*entry);
            }
            match find(self.parents.last_mut()?, direction, |child| wanted.includes(child.existing > 0, child.newest)) {
                Some(Child { node: Node::Leaf(entries), .. }) => self.leaf = entries.iter(),
                Some(Child { node: Node::Inner(children), .. }) => self.parents.push(children.iter()),
                None => drop(self.parents.pop()),
            }
        }
    }
}

impl Wanted {
    fn includes(self, exists: bool, since: Revision) -> bool {
        match self {
            Self::ExistingSince(revision) => exists || since > revision,
            Self::NewerThan(revision) => since > revision,
        }
    }
}

impl Entry {
    fn key<'r>(&self, rows: &'r [Block]) -> &'r [u8] {
        rows.get(self.row as usize).expect("each entry has a row").key()
    }
}

impl Child {
    fn of(rows: &[Block], node: Node) -> Self {
        let (first, newest) = match &node {
            Node::Leaf(entries) => {
                (entries.first().map(|entry| entry.key(rows).into()), entries.iter().map(|entry| entry.since).max())
            }
            Node::Inner(children) => {
                (children.first().map(|child| child.first.clone()), children.iter().map(|child| child.newest).max())
            }
        };
        let (first, newest) = first.zip(newest).expect("a child is never empty");
        Self { first, existing: node.existing(), newest, node }
    }

    fn add(&mut self, entry: Entry) {
        (self.existing, self.newest) = (self.existing + usize::from(entry.exists), self.newest.max(entry.since));
    }

    /// Takes over the keys of the next child.
    fn absorb(&mut self, next: Self) {
        (self.existing, self.newest) = (self.existing + next.existing, self.newest.max(next.newest));
        match (&mut self.node, next.node) {
            (Node::Leaf(entries), Node::Leaf(more)) => entries.extend(more),
            (Node::Inner(children), Node::Inner(more)) => children.extend(more),
            (Node::Leaf(_), Node::Inner(_)) | (Node::Inner(_), Node::Leaf(_)) => {
                unreachable!("all leaves are equally deep")
            }
        }
    }
}

impl Node {
    const fn width(&self) -> usize {
        match self {
            Self::Leaf(entries) => entries.len(),
            Self::Inner(children) => children.len(),
        }
    }

    fn existing(&self) -> usize {
        match self {
            Self::Leaf(entries) => entries.iter().filter(|entry| entry.exists).count(),
            Self::Inner(children) => children.iter().map(|child| child.existing).sum(),
        }
    }

    /// Returns the upper part of the node if it was full, and had to split.
    fn insert(&mut self, rows: &[Block], key: &[u8], entry: Entry) -> Option<Self> {
        let children = match self {
            Self::Leaf(entries) => {
                let place = search(rows, entries, key).expect_err("a key is inserted once");
                return insert_or_split(entries, place, entry).map(Self::Leaf);
            }
            Self::Inner(children) => children,
        };
        let place = child_for(children, key);
        let child = children.get_mut(place).expect("an inner node has children");
        if place == 0 && key < child.first.bytes() {
            child.first = key.into();
        }
        child.add(entry);
        let upper = Child::of(rows, child.node.insert(rows, key, entry)?);
        child.existing -= upper.existing;
        insert_or_split(children, place + 1, upper).map(Self::Inner)
    }

    /// Returns the entry before and after the change.
    fn update(&mut self, rows: &[Block], key: &[u8], change: impl FnOnce(Entry) -> Entry) -> (Entry, Entry) {
        match self {
            Self::Leaf(entries) => {
                let entry = search(rows, entries, key).ok().and_then(|place| entries.get_mut(place));
                let entry = entry.expect("each row is in the index");
                (std::mem::replace(entry, change(*entry)), *entry)
            }
            Self::Inner(children) => {
                let place = child_for(children, key);
                let child = children.get_mut(place).expect("an inner node has children");
                let (before, after) = child.node.update(rows, key, change);
                child.existing -= usize::from(before.exists);
                child.add(after);
                (before, after)
            }
        }
    }

    fn remove(&mut self, rows: &[Block], key: &[u8]) -> Entry {
        let children = match self {
            Self::Leaf(entries) => {
                return entries.remove(search(rows, entries, key).expect("each row is in the index"));
            }
            Self::Inner(children) => children,
        };
        let place = child_for(children, key);
        let child = children.get_mut(place).expect("an inner node has children");
        let removed = child.node.remove(rows, key);
        child.existing -= usize::from(removed.exists);
        if child.node.width() == 0 {
            children.remove(place);
        } else if child.node.width() <= MAX_WIDTH / 4 {
            merge_if_narrow(children, place);
            merge_if_narrow(children, place.saturating_sub(1));
        }
        removed
    }

    fn count_below(&self, rows: &[Block], key: &[u8]) -> usize {
        match self {
            Self::Leaf(entries) => {
                let below = entries.partition_point(|entry| entry.key(rows) < key);
                entries.iter().take(below).filter(|entry| entry.exists).count()
            }
            Self::Inner(children) => {
                let (before, rest) = children.split_at(child_for(children, key));
                let within = rest.first().map_or(0, |child| child.node.count_below(rows, key));
                before.iter().map(|child| child.existing).sum::<usize>() + within
            }
        }
    }
}

/// The place of the child that has `key`, or would have it.
fn child_for(children: &[Child], key: &[u8]) -> usize {
    children.partition_point(|child| child.first.bytes() <= key).saturating_sub(1)
}

fn search(rows: &[Block], entries: &[Entry], key: &[u8]) -> Result<usize, usize> {
    entries.binary_search_by(|entry| entry.key(rows).cmp(key))
}

/// The entries of a leaf that a walk from `start` on visits.
fn from_start<'a>(rows: &[Block], leaf: &'a [Entry], start: Bound<&[u8]>, direction: Direction) -> &'a [Entry] {
    let is_ascending = direction == Direction::Ascending;
    let (lower, upper) = leaf.split_at(match (start, is_ascending) {
        (Bound::Unbounded, _) => return leaf,
        (Bound::Included(key), true) | (Bound::Excluded(key), false) => {
            leaf.partition_point(|entry| entry.key(rows) < key)
        }
        (Bound::Excluded(key), true) | (Bound::Included(key), false) => {
            leaf.partition_point(|entry| entry.key(rows) <= key)
        }
    });
    if is_ascending { upper } else { lower }
}

fn find<'a, T>(items: &mut slice::Iter<'a, T>, direction: Direction, is_wanted: impl Fn(&&T) -> bool) -> Option<&'a T> {
    match direction {
        Direction::Ascending => items.find(is_wanted),
        Direction::Descending => items.rfind(is_wanted),
    }
}

/// Inserts an item into a node. Returns the upper part of one that was full.
fn insert_or_split<T>(items: &mut Vec<T>, place: usize, item: T) -> Option<Vec<T>> {
    if items.len() < MAX_WIDTH {
        items.insert(place, item);
        return None;
    }
    // Keys often come in ascending order, and would leave every node half empty.
    let border = if place == MAX_WIDTH { MAX_WIDTH / 8 * 7 } else { MAX_WIDTH / 2 };
    let mut upper = Vec::with_capacity(MAX_WIDTH);
    upper.extend(items.drain(border..));
    match place.checked_sub(border) {
        Some(place) => upper.insert(place, item),
        None => items.insert(place, item),
    }
    Some(upper)
}

/// Merges the child at `place` with the next one, if together they fill no more than half a node.
fn merge_if_narrow(children: &mut Vec<Child>, place: usize) {
    if let Some([one, next]) = children.get(place..place + 2)
        && one.node.width() + next.node.width() <= MAX_WIDTH / 2
    {
        let next = children.remove(place + 1);
        children.get_mut(place).expect("it was found above").absorb(next);
    }
}

/// Full nodes of `items`, in order.
fn grouped<T>(rows: &[Block], mut items: impl Iterator<Item = T>, node: fn(Vec<T>) -> Node) -> Vec<Child> {
    let groups = std::iter::repeat_with(|| items.by_ref().take(MAX_WIDTH).collect::<Vec<_>>());
    groups.take_while(|group| !group.is_empty()).map(|group| Child::of(rows, node(group))).collect()
}

#[cfg(test)]
mod tests;
