//! The nodes of the tree: how they split and merge. A node that is shared is copied before it is changed.

use std::hint::black_box;
use std::ops::Range;
use std::sync::Arc;

use super::packed::{Packed, common_bytes};
use super::separators::{MAX_CHILDREN, Separators};
use super::sums::Sums;

/// A write copies one leaf, and a leaf has a fixed cost of about 60 bytes. This balances the two. With its reference counts, a
/// full leaf takes 3 KiB, which is a size class of allocators.
const MAX_LEAF_BYTES: usize = 3_072 - 2 * size_of::<usize>();
const MAX_LEAF_PAIRS: usize = 128;
/// A copy of a leaf changes the reference count of each long pair, and each of those is a cache miss.
const MAX_LEAF_LONG_PAIRS: usize = 32;
/// Hashing so many packed pairs takes about as long as a small write.
const HASHED_PAIRS_PER_EFFORT: usize = 16;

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
    /// Of all pairs below. A leaf does not store its sums: they are rarely needed, and hashing 3 KiB is quick.
    sums: Sums,
}

impl Clone for Inner {
    fn clone(&self) -> Self {
        prefetch_owners(self.children.iter().map(|child| &child.node));
        Self { separators: self.separators.clone(), children: self.children.clone(), sums: self.sums }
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

/// A pair on its way to its leaf.
pub(super) struct Put<'a> {
    pub(super) key: &'a [u8],
    pub(super) value: &'a [u8],
    /// At first the sums of the pair. The leaf subtracts those of the pair that it replaces.
    pub(super) growth: Sums,
    /// Called with the value that the key had, if any.
    pub(super) replaced: &'a mut dyn FnMut(&[u8]),
}

/// What the removal of a range has done so far.
pub(super) struct Removal<'a> {
    /// The nodes that lay wholly within the range.
    pub(super) detached: &'a mut Vec<Node>,
    /// In units of a small write.
    pub(super) effort: usize,
}

impl Subtree {
    pub(super) fn leaf(pairs: Packed) -> Self {
        Self { len: pairs.len(), node: Node::Leaf(pairs) }
    }

    fn inner(inner: Inner) -> Self {
        Self { len: inner.children.iter().map(|child| child.len).sum(), node: Node::Inner(Arc::new(inner)) }
    }

    /// The new root above one that has split.
    pub(super) fn above(lower: Self, (separator, upper): Split, sums: Sums) -> Self {
        let mut separators = Separators::joined([]);
        separators.insert(0, &separator);
        Self::inner(Inner { separators, children: vec![lower, upper], sums })
    }

    /// The size of the pairs that have these ranks.
    pub(super) fn size_bytes_of(&self, ranks: Range<usize>) -> u64 {
        let ranks = ranks.start..ranks.end.min(self.len);
        if ranks.is_empty() {
            return 0;
        }
        match &self.node {
            Node::Leaf(pairs) => pairs.run().part(ranks).size_bytes(),
            Node::Inner(inner) if ranks.len() == self.len => inner.sums.size_bytes,
            Node::Inner(inner) => {
                let mut size_bytes = 0;
                let mut first = 0;
                for child in &inner.children {
                    size_bytes +=
                        child.size_bytes_of(ranks.start.saturating_sub(first)..ranks.end.saturating_sub(first));
                    first += child.len;
                }
                size_bytes
            }
        }
    }

    /// Stores a pair.
    pub(super) fn put(&mut self, put: &mut Put<'_>) -> Option<Split> {
        let index = match &mut self.node {
            Node::Leaf(pairs) => {
                pairs.prefetch();
                let run = pairs.run();
                let hash = put.growth.hash;
                let found = run.search(put.key);
                if let Ok(index) = found {
                    put.growth -= run.sums_at(index);
                    (put.replaced)(run.pair(index).1);
                }
                let (Ok(index) | Err(index)) = found;
                pairs.replace(index..index + usize::from(found.is_ok()), put.key, put.value, hash);
                self.len = pairs.len();
                index
            }
            Node::Inner(inner) => {
                let inner = Arc::make_mut(inner);
                let index = inner.separators.child_for(put.key);
                self.len -= inner.children[index].len;
                let split = inner.children[index].put(put);
                inner.sums += put.growth;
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

    /// Removes the pairs that have these ranks, which are some but not all. Returns their sums.
    pub(super) fn remove(&mut self, ranks: Range<usize>, removal: &mut Removal<'_>) -> Sums {
        self.len -= ranks.len();
        match &mut self.node {
            Node::Leaf(pairs) => {
                let removed = pairs.run().part(ranks.clone()).sums();
                removal.effort += ranks.len().div_ceil(HASHED_PAIRS_PER_EFFORT);
                pairs.remove(ranks);
                removed
            }
            Node::Inner(inner) => Arc::make_mut(inner).remove(ranks, removal),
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

    fn sums(&self) -> Sums {
        match self {
            Self::Leaf(pairs) => pairs.run().sums(),
            Self::Inner(inner) => inner.sums,
        }
    }

    fn fullness(&self) -> usize {
        match self {
            Self::Leaf(pairs) => {
                let by_bytes = (pairs.packed_bytes() * FULL).div_ceil(MAX_LEAF_BYTES);
                let by_pairs = pairs.len() * FULL / MAX_LEAF_PAIRS;
                let by_long_pairs = pairs.long_pairs() * FULL / MAX_LEAF_LONG_PAIRS;
                by_bytes.max(by_pairs).max(by_long_pairs)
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
                let Inner { separators, children, sums } = Arc::make_mut(inner);
                let (at, keys) = (children.len() / 2, separators.run());
                let upper = Inner {
                    separators: Separators::joined([keys.part(at..keys.len())]),
                    sums: children[at..].iter().map(|child| child.node.sums()).sum(),
                    children: children.split_off(at),
                };
                *sums -= upper.sums;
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

    /// See [`Subtree::remove`]. It descends into at most two children: those at the ends of the range.
    fn remove(&mut self, ranks: Range<usize>, removal: &mut Removal<'_>) -> Sums {
        let (first, mut start) = self.child_at(ranks.start);
        let mut index = first;
        let mut left = ranks.len();
        let mut removed = Sums::default();
        while left > 0 {
            let child = &mut self.children[index];
            let count = left.min(child.len - start);
            if count == child.len {
                removed += self.detach(index, removal);
            } else {
                removed += child.remove(start..start + count, removal);
                index += 1;
            }
            left -= count;
            start = 0;
        }
        // From the back, because a merge moves the children after it.
        (first..index).rev().for_each(|shrunk| self.rebalance(shrunk));
        self.sums -= removed;
        removed
    }

    /// Takes out the child at `index`, and returns its sums.
    fn detach(&mut self, index: usize, removal: &mut Removal<'_>) -> Sums {
        let child = self.children.remove(index).node;
        self.separators.remove(index.saturating_sub(1));
        removal.effort += match &child {
            Node::Leaf(pairs) => pairs.len().div_ceil(HASHED_PAIRS_PER_EFFORT),
            Node::Inner(_) => 1,
        };
        let sums = child.sums();
        removal.detached.push(child);
        sums
    }

    /// Merges the child at `index` with a neighbour if the two are small.
    fn rebalance(&mut self, index: usize) {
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
                lower.sums += upper.sums;
            }
            (Node::Leaf(_), Node::Inner(_)) | (Node::Inner(_), Node::Leaf(_)) => {
                unreachable!("all leaves have the same depth")
            }
        }
        self.separators.remove(index);
    }
}
