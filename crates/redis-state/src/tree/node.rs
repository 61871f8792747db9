//! The nodes of the tree: how they split and merge. A node that is shared is copied before it is changed.

use std::hint::black_box;
use std::sync::Arc;

use super::packed::{Packed, common_bytes};
use super::separators::{MAX_CHILDREN, Separators};

/// A write copies one leaf, and a leaf has a fixed cost of about 60 bytes. This balances the two. With its reference counts, a
/// full leaf takes 3 KiB, which is a size class of allocators.
const MAX_LEAF_BYTES: usize = 3_072 - 2 * size_of::<usize>();
const MAX_LEAF_PAIRS: usize = 128;

/// A clone shares the memory.
#[derive(Clone, Debug)]
pub(super) enum Node {
    Leaf(Packed),
    Inner(Arc<Inner>),
}

#[derive(Debug)]
pub(super) struct Inner {
    pub(super) separators: Separators,
    pub(super) children: Vec<Subtree>,
}

impl Clone for Inner {
    fn clone(&self) -> Self {
        prefetch_owners(self.children.iter().map(|child| &child.node));
        Self { separators: self.separators.clone(), children: self.children.clone() }
    }
}

/// Loads the reference counts of these nodes into the processor's caches. Plain reads wait for their cache misses together, whereas
/// each atomic change would wait for its own.
pub(super) fn prefetch_owners<'a>(nodes: impl Iterator<Item = &'a Node>) {
    black_box(nodes.fold(0, |all, node| all | node.owners()));
}

#[derive(Clone, Debug)]
pub(super) struct Subtree {
    pub(super) node: Node,
    /// The number of its pairs.
    pub(super) len: usize,
}

/// The upper part of a node that has become too large, and the key that separates it from the lower one.
pub(super) type Split = (Vec<u8>, Subtree);

impl Subtree {
    pub(super) fn leaf(pairs: Packed) -> Self {
        Self { len: pairs.len(), node: Node::Leaf(pairs) }
    }

    fn inner(inner: Inner) -> Self {
        Self { len: inner.children.iter().map(|child| child.len).sum(), node: Node::Inner(Arc::new(inner)) }
    }

    /// The new root above one that has split.
    pub(super) fn above(lower: Self, (separator, upper): Split) -> Self {
        let mut separators = Separators::joined([]);
        separators.insert(0, &separator);
        Self::inner(Inner { separators, children: vec![lower, upper] })
    }

    /// Stores a pair. `replaced` is called with the value that the key had, if any.
    pub(super) fn put(&mut self, key: &[u8], value: &[u8], replaced: &mut dyn FnMut(&[u8])) -> Option<Split> {
        let index = match &mut self.node {
            Node::Leaf(pairs) => {
                pairs.prefetch();
                let run = pairs.run();
                let found = run.search(key).inspect(|index| replaced(run.pair(*index).1));
                let (Ok(index) | Err(index)) = found;
                pairs.replace(index..index + usize::from(found.is_ok()), key, value);
                self.len = pairs.len();
                index
            }
            Node::Inner(inner) => {
                let inner = Arc::make_mut(inner);
                let index = inner.separators.child_for(key);
                self.len -= inner.children[index].len;
                let split = inner.children[index].put(key, value, replaced);
                self.len += inner.children[index].len;
                let (separator, upper) = split?;
                self.len += upper.len;
                inner.separators.insert(index, &separator);
                inner.children.insert(index + 1, upper);
                index
            }
        };
        let (separator, upper) = (self.node.fullness() > FULL).then(|| self.node.split(index))?;
        self.len -= upper.len;
        Some((separator, upper))
    }

    /// Removes the pair at `rank` and those after it in the same leaf, at least one and at most `limit`. `removed` is called
    /// with each, and returns whether to go on.
    pub(super) fn remove(&mut self, rank: usize, limit: usize, removed: &mut dyn FnMut(&[u8], &[u8]) -> bool) {
        match &mut self.node {
            Node::Leaf(pairs) => {
                let (run, end) = (pairs.run(), pairs.len().min(rank.saturating_add(limit)));
                let last = (rank..end).find(|index| {
                    let (key, value) = run.pair(*index);
                    !removed(key, value)
                });
                pairs.remove(rank..last.map_or(end, |last| last + 1));
                self.len = pairs.len();
            }
            Node::Inner(inner) => {
                let inner = Arc::make_mut(inner);
                let (index, rank) = inner.child_at(rank);
                self.len -= inner.children[index].len;
                inner.children[index].remove(rank, limit, removed);
                self.len += inner.children[index].len;
                inner.rebalance(index);
            }
        }
    }
}

/// The [`Node::fullness`] at which nothing more fits.
const FULL: usize = 1_024;

impl Node {
    /// How many trees and nodes share this one.
    fn owners(&self) -> usize {
        match self {
            Self::Leaf(pairs) => pairs.owners(),
            Self::Inner(inner) => Arc::strong_count(inner),
        }
    }

    fn fullness(&self) -> usize {
        match self {
            Self::Leaf(pairs) => {
                (pairs.packed_bytes() * FULL).div_ceil(MAX_LEAF_BYTES).max(pairs.len() * FULL / MAX_LEAF_PAIRS)
            }
            Self::Inner(inner) => inner.children.len() * FULL / MAX_CHILDREN,
        }
    }

    /// Splits the node, which was changed at `index`.
    fn split(&mut self, index: usize) -> Split {
        match self {
            Self::Leaf(pairs) => {
                // A list grows at one end, and the leaves behind that end should stay full.
                let len = pairs.len();
                let at = if index == 0 || index + 1 == len { index.max(1) } else { len / 2 };
                let (last, first) = (pairs.run().key(at - 1), pairs.run().key(at));
                let split = (first[..=common_bytes(last, first)].to_vec(), Subtree::leaf(pairs.part(at..len)));
                *pairs = pairs.part(0..at);
                split
            }
            Self::Inner(inner) => {
                let Inner { separators, children } = Arc::make_mut(inner);
                let (at, keys) = (children.len() / 2, separators.run());
                let upper = Inner {
                    separators: Separators::joined([keys.part(at..keys.len())]),
                    children: children.split_off(at),
                };
                let separator = keys.key(at - 1).to_vec();
                *separators = Separators::joined([keys.part(0..at - 1)]);
                children.shrink_to_fit();
                (separator, Subtree::inner(upper))
            }
        }
    }
}

impl Inner {
    /// The index of the child that has the pair at `rank`, and its rank there.
    pub(super) fn child_at(&self, mut rank: usize) -> (usize, usize) {
        let mut index = 0;
        while rank >= self.children[index].len {
            (index, rank) = (index + 1, rank - self.children[index].len);
        }
        (index, rank)
    }

    /// Drops the child at `index` if it is empty, and merges it with a neighbour if the two are small.
    fn rebalance(&mut self, index: usize) {
        if self.children[index].len == 0 {
            self.children.remove(index);
            return self.separators.remove(index.saturating_sub(1));
        }
        let fullness = |index: usize| self.children[index].node.fullness();
        if fullness(index) > FULL / 4 {
            return;
        }
        // Not up to full, or the next write would split them again.
        let fits = |lower: &usize| fullness(*lower) + fullness(lower + 1) <= FULL * 3 / 4;
        if let Some(lower) = (index.saturating_sub(1)..(index + 1).min(self.separators.len())).find(fits) {
            self.merge(lower);
        }
    }

    /// Appends the next child to the one at `index`.
    fn merge(&mut self, index: usize) {
        let upper = self.children.remove(index + 1);
        let lower = &mut self.children[index];
        lower.len += upper.len;
        match (&mut lower.node, &upper.node) {
            (Node::Leaf(lower), Node::Leaf(upper)) => *lower = Packed::joined([lower.run(), upper.run()]),
            (Node::Inner(lower), Node::Inner(upper)) => {
                let (lower, between) = (Arc::make_mut(lower), self.separators.run().part(index..index + 1));
                lower.separators = Separators::joined([lower.separators.run(), between, upper.separators.run()]);
                lower.children.extend_from_slice(&upper.children);
            }
            (Node::Leaf(_), Node::Inner(_)) | (Node::Inner(_), Node::Leaf(_)) => {
                unreachable!("all leaves have the same depth")
            }
        }
        self.separators.remove(index);
    }
}
