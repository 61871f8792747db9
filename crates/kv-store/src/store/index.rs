//! An ordered map of keys that can count: a B+ tree whose inner nodes know how many keys each child has.
//!
//! Each key also has the revision since which it is in the map, and each child the newest of those below it. So the keys that
//! came after some revision are found without visiting the others, which makes a count of the past nearly as quick as one of the
//! present.

use std::borrow::Borrow;
use std::ops::Bound;
use std::slice;

use super::key::Key;
use crate::model::{Direction, Revision};

/// The most entries of a leaf, and the most children of an inner node.
const MAX_WIDTH: usize = 64;

/// Keys in order, each with a value.
#[derive(Clone, Debug)]
pub(crate) struct Index<V> {
    root: Node<V>,
    len: usize,
}

/// One key of an [`Index`].
#[derive(Clone, Debug)]
pub(crate) struct Entry<V> {
    pub(crate) key: Key,
    /// The key has been in the index at least since this revision.
    pub(crate) since: Revision,
    pub(crate) value: V,
}

#[derive(Clone, Debug)]
enum Node<V> {
    Leaf(Vec<Entry<V>>),
    Inner(Vec<Child<V>>),
}

/// A node, and what its parent knows of it. It is never empty.
#[derive(Clone, Debug)]
struct Child<V> {
    /// None of its keys is below this one, and all keys of the children before it are.
    first: Key,
    len: usize,
    /// None of its keys came later.
    newest: Revision,
    node: Node<V>,
}

impl<V> Default for Index<V> {
    fn default() -> Self {
        Self { root: Node::Leaf(Vec::new()), len: 0 }
    }
}

impl<V> Index<V> {
    /// Builds it from entries in key order, which takes much less time than inserting them.
    pub(crate) fn from_sorted(entries: impl ExactSizeIterator<Item = Entry<V>>) -> Self {
        let len = entries.len();
        let mut level = grouped(entries, Node::Leaf);
        while level.len() > 1 {
            level = grouped(level.into_iter(), Node::Inner);
        }
        level.pop().map_or_else(Self::default, |root| Self { root: root.node, len })
    }

    pub(crate) fn get(&self, key: &[u8]) -> Option<&Entry<V>> {
        let mut node = &self.root;
        loop {
            match node {
                Node::Inner(children) => node = &children.get(child_for(children, key))?.node,
                Node::Leaf(entries) => return entries.get(search(entries, key).ok()?),
            }
        }
    }

    pub(crate) fn value_mut(&mut self, key: &Key) -> Option<&mut V> {
        let mut node = &mut self.root;
        loop {
            match node {
                Node::Inner(children) => {
                    let place = child_for(children, key);
                    node = &mut children.get_mut(place)?.node;
                }
                Node::Leaf(entries) => {
                    let place = search(entries, key).ok()?;
                    return entries.get_mut(place).map(|entry| &mut entry.value);
                }
            }
        }
    }

    /// Adds a key.
    ///
    /// # Panics
    /// If the index has it already.
    pub(crate) fn insert(&mut self, entry: Entry<V>) {
        self.len += 1;
        if let Some(right) = self.root.insert(entry) {
            let left = std::mem::replace(&mut self.root, Node::Leaf(Vec::new()));
            self.root = Node::Inner(vec![Child::of(left), Child::of(right)]);
        }
    }

    pub(crate) fn remove(&mut self, key: &Key) -> Option<Entry<V>> {
        let removed = self.root.remove(key)?;
        self.len -= 1;
        while let Node::Inner(children) = &mut self.root
            && children.len() <= 1
        {
            self.root = children.pop().map_or(Node::Leaf(Vec::new()), |only| only.node);
        }
        Some(removed)
    }

    /// How many keys are in `[from, to)`. Takes logarithmic time.
    pub(crate) fn count(&self, from: &[u8], to: Option<&[u8]>) -> usize {
        to.map_or(self.len, |to| self.root.count_below(to)).saturating_sub(self.root.count_below(from))
    }

    /// The entries from `start` on, in this direction.
    pub(crate) fn iter<'a>(&'a self, start: Bound<&[u8]>, direction: Direction) -> Entries<'a, V> {
        let mut entries = Entries { parents: Vec::new(), leaf: [].iter(), direction, not_before: Revision(0) };
        let mut node = &self.root;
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
                    entries.parents.push(if direction == Direction::Ascending { after } else { before }.iter());
                    node = &child.node;
                }
                Node::Leaf(leaf) => return Entries { leaf: from_start(leaf, start, direction).iter(), ..entries },
            }
        }
    }
}

/// Some entries of an [`Index`], in order.
pub(crate) struct Entries<'a, V> {
    /// For each inner node on the path to the leaf, the children that are left.
    parents: Vec<slice::Iter<'a, Child<V>>>,
    leaf: slice::Iter<'a, Entry<V>>,
    direction: Direction,
    not_before: Revision,
}

impl<V> Entries<'_, V> {
    /// Only those that came after `revision`. Nodes without any are not visited.
    pub(crate) fn newer_than(self, revision: Revision) -> Self {
        Self { not_before: revision.next(), ..self }
    }
}

impl<'a, V> Iterator for Entries<'a, V> {
    type Item = &'a Entry<V>;

    fn next(&mut self) -> Option<Self::Item> {
        let (direction, not_before) = (self.direction, self.not_before);
        loop {
            if let Some(entry) = find(&mut self.leaf, direction, |entry| entry.since >= not_before) {
                return Some(entry);
            }
            match find(self.parents.last_mut()?, direction, |child| child.newest >= not_before) {
                Some(Child { node: Node::Leaf(entries), .. }) => self.leaf = entries.iter(),
                Some(Child { node: Node::Inner(children), .. }) => self.parents.push(children.iter()),
                None => drop(self.parents.pop()),
            }
        }
    }
}

impl<V> Child<V> {
    fn of(node: Node<V>) -> Self {
        let (first, len, newest) = match &node {
            Node::Leaf(entries) => {
                (entries.first().map(|entry| &entry.key), entries.len(), entries.iter().map(|entry| entry.since).max())
            }
            Node::Inner(children) => (
                children.first().map(|child| &child.first),
                children.iter().map(|child| child.len).sum(),
                children.iter().map(|child| child.newest).max(),
            ),
        };
        let (first, newest) = first.cloned().zip(newest).expect("a child is never empty");
        Self { first, len, newest, node }
    }

    /// Takes over the keys of the next child.
    fn absorb(&mut self, next: Self) {
        (self.len, self.newest) = (self.len + next.len, self.newest.max(next.newest));
        match (&mut self.node, next.node) {
            (Node::Leaf(entries), Node::Leaf(more)) => entries.extend(more),
            (Node::Inner(children), Node::Inner(more)) => children.extend(more),
            (Node::Leaf(_), Node::Inner(_)) | (Node::Inner(_), Node::Leaf(_)) => {
                unreachable!("all leaves are equally deep")
            }
        }
    }
}

impl<V> Node<V> {
    const fn width(&self) -> usize {
        match self {
            Self::Leaf(entries) => entries.len(),
            Self::Inner(children) => children.len(),
        }
    }

    /// Returns the upper part of the node if it was full, and had to split.
    fn insert(&mut self, entry: Entry<V>) -> Option<Self> {
        let children = match self {
            Self::Leaf(entries) => {
                let place = search(entries, &entry.key).expect_err("a key is inserted once");
                return insert_or_split(entries, place, entry).map(Self::Leaf);
            }
            Self::Inner(children) => children,
        };
        let place = child_for(children, &entry.key);
        let child = children.get_mut(place).expect("an inner node has children");
        if place == 0 && entry.key < child.first {
            child.first = entry.key.clone();
        }
        (child.len, child.newest) = (child.len + 1, child.newest.max(entry.since));
        let upper = Child::of(child.node.insert(entry)?);
        child.len -= upper.len;
        insert_or_split(children, place + 1, upper).map(Self::Inner)
    }

    fn remove(&mut self, key: &Key) -> Option<Entry<V>> {
        let children = match self {
            Self::Leaf(entries) => return Some(entries.remove(search(entries, key).ok()?)),
            Self::Inner(children) => children,
        };
        let place = child_for(children, key);
        let child = children.get_mut(place)?;
        let removed = child.node.remove(key)?;
        child.len -= 1;
        if child.len == 0 {
            children.remove(place);
        } else if child.node.width() <= MAX_WIDTH / 4 {
            merge_if_narrow(children, place);
            merge_if_narrow(children, place.saturating_sub(1));
        }
        Some(removed)
    }

    fn count_below(&self, key: &[u8]) -> usize {
        match self {
            Self::Leaf(entries) => entries.partition_point(|entry| entry.key.bytes() < key),
            Self::Inner(children) => {
                let (before, rest) = children.split_at(child_for(children, key));
                let within = rest.first().map_or(0, |child| child.node.count_below(key));
                before.iter().map(|child| child.len).sum::<usize>() + within
            }
        }
    }
}

/// The place of the child that has `key`, or would have it.
fn child_for<V, Q: Ord + ?Sized>(children: &[Child<V>], key: &Q) -> usize
where
    Key: Borrow<Q>,
{
    children.partition_point(|child| child.first.borrow() <= key).saturating_sub(1)
}

fn search<V, Q: Ord + ?Sized>(entries: &[Entry<V>], key: &Q) -> Result<usize, usize>
where
    Key: Borrow<Q>,
{
    entries.binary_search_by(|entry| entry.key.borrow().cmp(key))
}

/// The entries of a leaf that a walk from `start` on visits.
fn from_start<'a, V>(leaf: &'a [Entry<V>], start: Bound<&[u8]>, direction: Direction) -> &'a [Entry<V>] {
    let is_ascending = direction == Direction::Ascending;
    let (lower, upper) = leaf.split_at(match (start, is_ascending) {
        (Bound::Unbounded, _) => return leaf,
        (Bound::Included(key), true) | (Bound::Excluded(key), false) => {
            leaf.partition_point(|entry| entry.key.bytes() < key)
        }
        (Bound::Excluded(key), true) | (Bound::Included(key), false) => {
            leaf.partition_point(|entry| entry.key.bytes() <= key)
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
    let mut upper = items.split_off(border);
    match place.checked_sub(border) {
        Some(place) => upper.insert(place, item),
        None => items.insert(place, item),
    }
    Some(upper)
}

/// Merges the child at `place` with the next one, if together they fill no more than half a node.
fn merge_if_narrow<V>(children: &mut Vec<Child<V>>, place: usize) {
    if let Some([one, next]) = children.get(place..place + 2)
        && one.node.width() + next.node.width() <= MAX_WIDTH / 2
    {
        let next = children.remove(place + 1);
        children.get_mut(place).expect("it was found above").absorb(next);
    }
}

/// Full nodes of `items`, in order.
fn grouped<T, V>(mut items: impl Iterator<Item = T>, node: fn(Vec<T>) -> Node<V>) -> Vec<Child<V>> {
    let groups = std::iter::repeat_with(|| items.by_ref().take(MAX_WIDTH).collect::<Vec<_>>());
    groups.take_while(|group| !group.is_empty()).map(node).map(Child::of).collect()
}

#[cfg(test)]
mod tests;
