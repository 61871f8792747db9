//! An ordered map of bytes: a B+ tree that is copied on write, and whose inner nodes count the pairs below them.
//!
//! A clone costs one pointer. That makes a snapshot, the writer's copy and a rollback cheap. The counts give the rank of a key
//! and the pair at a rank in logarithmic time, and with them the length of a collection and the element at an index.
//!
//! Inner nodes also know the hash and the size of the pairs below them. So a range of any length is removed by detaching whole
//! subtrees, whose memory is freed later.

#![expect(clippy::indexing_slicing, reason = "each index comes from a search in the same node")]

mod excerpt;
mod node;
mod packed;
mod separators;
mod sums;

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

pub use self::excerpt::{Excerpt, Order};
use self::node::{Node, Put, Removal, Subtree, prefetch_owners};
use self::packed::{Packed, Run, prefetch};
pub(crate) use self::sums::{PAIR_OVERHEAD_BYTES, Sums};

/// An ordered map of bytes.
#[derive(Clone)]
pub struct Tree {
    root: Subtree,
    sums: Sums,
}

impl Default for Tree {
    fn default() -> Self {
        Self { root: Subtree::leaf(Packed::default()), sums: Sums::default() }
    }
}

impl fmt::Debug for Tree {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tree").field("len", &self.len()).field("sums", &self.sums).finish()
    }
}

impl Tree {
    /// The number of pairs.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.root.len
    }

    /// Whether there is no pair.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// About how much memory the pairs take. It is equal on all replicas.
    #[must_use]
    pub const fn size_bytes(&self) -> u64 {
        self.sums.size_bytes
    }

    /// The sum of the hashes of all pairs.
    #[must_use]
    pub const fn hash(&self) -> u128 {
        self.sums.hash
    }

    /// The value of `key`.
    #[must_use]
    pub fn get(&self, key: &[u8]) -> Option<&[u8]> {
        let leaf = self.leaf_for(key, |_| {});
        leaf.prefetch();
        leaf.get(key)
    }

    /// The number of keys below `key`.
    #[must_use]
    pub fn rank(&self, key: &[u8]) -> usize {
        self.find(key).0
    }

    pub(crate) fn find(&self, key: &[u8]) -> (usize, Option<&[u8]>) {
        let mut rank = 0;
        let run = self.leaf_for(key, |passed| rank += passed.iter().map(|child| child.len).sum::<usize>()).run();
        match run.search(key) {
            Ok(index) => (rank + index, Some(run.pair(index).1)),
            Err(index) => (rank + index, None),
        }
    }

    /// The leaf in which `key` belongs. `passed` is called with the subtrees before it.
    fn leaf_for(&self, key: &[u8], mut passed: impl FnMut(&[Subtree])) -> &Packed {
        let mut node = &self.root.node;
        loop {
            match node {
                Node::Inner(inner) => {
                    let index = inner.separators.child_for(key);
                    passed(&inner.children[..index]);
                    node = &inner.children[index].node;
                }
                Node::Leaf(pairs) => return pairs,
            }
        }
    }

    /// Loads what writes of these keys touch into the processor's caches. All searches take each step together, so that they wait
    /// for their cache misses at once.
    pub(crate) fn prefetch<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) {
        let mut searches: Vec<_> = keys.map(|key| (key, &self.root.node)).collect();
        while let [(_, Node::Inner(_)), ..] = *searches {
            for (key, node) in &mut searches {
                if let Node::Inner(inner) = node {
                    *node = &inner.children[inner.separators.child_for(key)].node;
                }
            }
            prefetch_owners(searches.iter().map(|(_, node)| *node));
        }
        let leaves = searches
            .iter()
            .filter_map(|(key, node)| if let Node::Leaf(pairs) = node { Some((key, pairs)) } else { None });
        leaves.clone().for_each(|(_, pairs)| pairs.prefetch());
        let values: Vec<_> = leaves.filter_map(|(key, pairs)| pairs.get(key)).collect();
        values.into_iter().for_each(prefetch::<3>);
    }

    /// The pairs that have these ranks.
    #[must_use]
    pub fn pairs(&self, ranks: Range<usize>) -> Pairs<'_> {
        Pairs { tree: self, ranks: ranks.start..ranks.end.min(self.len()), leaf: None }
    }

    /// The ranks of the keys that begin with `prefix`.
    pub(crate) fn ranks_with(&self, prefix: &[u8]) -> Range<usize> {
        let Some(last) = prefix.iter().rposition(|byte| *byte < u8::MAX) else { return self.rank(prefix)..self.len() };
        let end = [&prefix[..last], &[prefix[last] + 1]].concat();
        self.rank(prefix)..self.rank(&end)
    }

    /// The share of [`Self::size_bytes`] that the pairs with these ranks have. It takes logarithmic time.
    pub(crate) fn size_bytes_of(&self, ranks: Range<usize>) -> u64 {
        self.root.size_bytes_of(ranks)
    }

    /// The leaf with the pair at `rank`, and the rank of its first pair.
    fn leaf_at(&self, rank: usize) -> (Run<'_>, usize) {
        let (mut node, mut within) = (&self.root.node, rank);
        loop {
            match node {
                Node::Inner(inner) => {
                    let (index, rank) = inner.child_at(within);
                    (node, within) = (&inner.children[index].node, rank);
                }
                Node::Leaf(pairs) => return (pairs.run(), rank - within),
            }
        }
    }

    /// Stores a pair. `replaced` is called with the value that the key had, if any.
    pub(crate) fn put(&mut self, key: &[u8], value: &[u8], mut replaced: impl FnMut(&[u8])) {
        let mut put = Put { key, value, growth: Sums::of(key, value), replaced: &mut replaced };
        let split = self.root.put(&mut put);
        self.sums += put.growth;
        if let Some(split) = split {
            self.root = Subtree::above(self.root.clone(), split, self.sums);
        }
    }

    /// Removes the pairs that have these ranks, and returns the effort, which is bounded however many they are.
    pub(crate) fn remove(&mut self, ranks: Range<usize>, garbage: &mut Garbage) -> usize {
        let ranks = ranks.start..ranks.end.min(self.len());
        if ranks.is_empty() {
            return 0;
        }
        if ranks.len() == self.len() {
            garbage.add(std::mem::take(self));
            return 1;
        }
        let mut removal = Removal { detached: &mut garbage.0, effort: 0 };
        self.sums -= self.root.remove(ranks, &mut removal);
        while let Node::Inner(inner) = &self.root.node
            && let [only] = &*inner.children
        {
            self.root = only.clone();
        }
        removal.effort
    }
}

/// The pairs of a range of ranks.
#[derive(Clone, Debug)]
pub struct Pairs<'a> {
    tree: &'a Tree,
    ranks: Range<usize>,
    /// The one that was read last, with the rank of its first pair.
    leaf: Option<(Run<'a>, usize)>,
}

impl<'a> Pairs<'a> {
    fn at(&mut self, rank: usize) -> (&'a [u8], &'a [u8]) {
        let known = self.leaf.filter(|(leaf, first)| (*first..first + leaf.len()).contains(&rank));
        let (leaf, first) = *self.leaf.insert(known.unwrap_or_else(|| self.tree.leaf_at(rank)));
        leaf.pair(rank - first)
    }
}

impl<'a> Iterator for Pairs<'a> {
    type Item = (&'a [u8], &'a [u8]);

    fn next(&mut self) -> Option<Self::Item> {
        self.ranks.next().map(|rank| self.at(rank))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.ranks.size_hint()
    }
}

impl DoubleEndedIterator for Pairs<'_> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.ranks.next_back().map(|rank| self.at(rank))
    }
}

impl ExactSizeIterator for Pairs<'_> {}

/// Trees that are freed a few nodes at a time, because freeing a large one at once would delay heartbeats.
#[derive(Debug, Default)]
pub(crate) struct Garbage(Vec<Node>);

impl Garbage {
    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn add(&mut self, tree: Tree) {
        self.0.push(tree.root.node);
    }

    /// Frees about so many nodes, and returns the size of the leaves among them.
    pub(crate) fn sweep(&mut self, mut nodes: usize) -> u64 {
        /// Freeing so many bytes of long pairs counts as one node. An entry still frees far more than it can allocate.
        const LONG_BYTES_PER_NODE: usize = 256 << 10;
        let mut freed_bytes = 0;
        while nodes > 0
            && let Some(node) = self.0.pop()
        {
            match node {
                Node::Inner(inner) => {
                    let Some(inner) = Arc::into_inner(inner) else { continue };
                    prefetch_owners(inner.children.iter().map(|child| &child.node));
                    self.0.extend(inner.children.into_iter().map(|child| child.node));
                }
                Node::Leaf(pairs) if pairs.owners() == 1 => {
                    let long_bytes = pairs.unshared_long_bytes();
                    freed_bytes += (pairs.packed_bytes() + long_bytes) as u64;
                    nodes = nodes.saturating_sub(long_bytes / LONG_BYTES_PER_NODE);
                }
                Node::Leaf(_) => continue,
            }
            nodes = nodes.saturating_sub(1);
        }
        freed_bytes
    }
}
