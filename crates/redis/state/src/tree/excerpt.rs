//! A range of pairs as it was at one moment, for a reader that takes its time.
//!
//! A clone of the tree would keep everything that any writer replaces meanwhile. An excerpt has only the nodes of its range, and
//! lets go of each when it is read.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

use super::Tree;
use super::node::{Node, Subtree};
use super::packed::{MAX_PACKED_PAIR_BYTES, Packed};

/// The order in which an [`Excerpt`] is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// From the lowest key.
    Ascending,
    /// From the highest key.
    Descending,
}

/// The pairs of a range that are not read yet. It shares their memory with the tree until that changes them.
#[derive(Debug)]
pub struct Excerpt {
    /// In the order of reading, each with the ranks that are left in it. The first is a leaf, and only leaves are partial.
    nodes: VecDeque<(Node, Range<usize>)>,
    order: Order,
}

impl Excerpt {
    /// The pairs of `tree` that have these ranks. It takes logarithmic time.
    #[must_use]
    pub fn new(tree: &Tree, ranks: Range<usize>, order: Order) -> Self {
        let mut excerpt = Self { nodes: VecDeque::new(), order };
        excerpt.add(&tree.root, ranks);
        excerpt.descend();
        excerpt
    }

    fn add(&mut self, subtree: &Subtree, ranks: Range<usize>) {
        let mut ranks = ranks.start..ranks.end.min(subtree.len);
        match (&subtree.node, self.order) {
            _ if ranks.is_empty() => {}
            (Node::Inner(inner), _) if ranks.len() < subtree.len => {
                for child in &inner.children {
                    self.add(child, ranks.clone());
                    ranks = ranks.start.saturating_sub(child.len)..ranks.end.saturating_sub(child.len);
                }
            }
            (node, Order::Ascending) => self.nodes.push_back((node.clone(), ranks)),
            (node, Order::Descending) => self.nodes.push_front((node.clone(), ranks)),
        }
    }

    /// Replaces the first node with its children until it is a leaf.
    fn descend(&mut self) {
        while let Some((Node::Inner(inner), _)) = self.nodes.pop_front_if(|(node, _)| matches!(node, Node::Inner(_))) {
            let push = |child: &Subtree| self.nodes.push_front((child.node.clone(), 0..child.len));
            match self.order {
                Order::Ascending => inner.children.iter().rev().for_each(push),
                Order::Descending => inner.children.iter().for_each(push),
            }
        }
    }

    /// The next pair.
    #[must_use]
    pub fn peek(&self) -> Option<(&[u8], &[u8])> {
        let (Node::Leaf(pairs), ranks) = self.nodes.front()? else { unreachable!("the first node is a leaf") };
        let rank = if self.order == Order::Ascending { ranks.start } else { ranks.end - 1 };
        Some(pairs.run().pair(rank))
    }

    /// Passes the next pair.
    pub fn advance(&mut self) {
        let Some((_, ranks)) = self.nodes.front_mut() else { return };
        match self.order {
            Order::Ascending => ranks.start += 1,
            Order::Descending => ranks.end -= 1,
        }
        if ranks.start == ranks.end {
            self.nodes.pop_front();
            self.descend();
        }
    }

    /// Its memory without the nodes.
    #[must_use]
    pub fn own_bytes(&self) -> usize {
        self.nodes.capacity() * size_of::<(Node, Range<usize>)>()
    }

    /// The size of the pairs that these excerpts keep in memory and `tree` does not. What several keep counts once. It takes
    /// time in proportion to the result.
    pub fn retained_bytes<'a>(excerpts: impl Iterator<Item = &'a Self>, tree: &Tree) -> usize {
        let mut memory = UnsharedMemory { tree, seen: BTreeSet::new() };
        excerpts.flat_map(|excerpt| &excerpt.nodes).map(|(node, _)| memory.of_node(node)).sum()
    }
}

/// Adds up the memory that is no part of a tree.
struct UnsharedMemory<'a> {
    tree: &'a Tree,
    /// The addresses of the nodes and the long pairs that are counted.
    seen: BTreeSet<usize>,
}

impl UnsharedMemory<'_> {
    fn of_node(&mut self, node: &Node) -> usize {
        if !self.seen.insert(address(node)) || self.is_in_tree(node) {
            return 0;
        }
        match node {
            Node::Inner(inner) => inner.children.iter().map(|child| self.of_node(&child.node)).sum(),
            Node::Leaf(pairs) => pairs.packed_bytes() + self.of_long_pairs(pairs),
        }
    }

    /// The copy of a leaf shares the long pairs that have not changed.
    fn of_long_pairs(&mut self, pairs: &Packed) -> usize {
        let run = pairs.run();
        (0..run.len())
            .map(|index| run.pair(index))
            .filter(|(key, value)| key.len() + value.len() > MAX_PACKED_PAIR_BYTES)
            .filter(|(key, value)| self.tree.get(key).is_none_or(|present| !std::ptr::eq(present, *value)))
            .filter(|(key, _)| self.seen.insert(key.as_ptr().addr()))
            .map(|(key, value)| key.len() + value.len())
            .sum()
    }

    /// If the tree has the node, then on the way to the node's first key.
    fn is_in_tree(&self, node: &Node) -> bool {
        let key = first_key(node);
        let mut path = std::iter::successors(Some(&self.tree.root.node), |above| match above {
            Node::Inner(inner) => Some(&inner.children[inner.separators.child_for(key)].node),
            Node::Leaf(_) => None,
        });
        path.any(|passed| address(passed) == address(node))
    }
}

fn first_key(node: &Node) -> &[u8] {
    match node {
        Node::Inner(inner) => first_key(&inner.children[0].node),
        Node::Leaf(pairs) => pairs.run().key(0),
    }
}

fn address(node: &Node) -> usize {
    match node {
        Node::Inner(inner) => std::sync::Arc::as_ptr(inner).addr(),
        Node::Leaf(pairs) => pairs.address(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn tree_of(pairs: u16, value_bytes: usize) -> Tree {
        let mut tree = Tree::default();
        (0..pairs).for_each(|key| tree.put(&key.to_be_bytes(), &vec![key as u8; value_bytes], |_| {}));
        tree
    }

    #[test]
    fn an_excerpt_reads_as_its_range_did() {
        let tree = tree_of(6_000, 700);
        proptest!(|(start in 0..6_100_usize, end in 0..6_100_usize, is_descending: bool)| {
            let mut expected: Vec<_> = tree.pairs(start..end).collect();
            if is_descending {
                expected.reverse();
            }
            let order = if is_descending { Order::Descending } else { Order::Ascending };
            let mut excerpt = Excerpt::new(&tree, start..end, order);
            for pair in expected {
                assert_eq!(excerpt.peek(), Some(pair));
                excerpt.advance();
            }
            assert_eq!(excerpt.peek(), None);
        });
    }

    #[test]
    fn excerpts_retain_only_what_has_changed_in_their_range_and_is_not_read() {
        for value_bytes in [500, 5_000] {
            let mut tree = tree_of(4_000, value_bytes);
            let mut excerpts = [(); 3].map(|()| Excerpt::new(&tree, 1_000..3_000, Order::Ascending));
            let retained_pairs =
                |excerpts: &[Excerpt], tree: &Tree| Excerpt::retained_bytes(excerpts.iter(), tree) / value_bytes;
            tree.remove(3_200..4_000, &mut Default::default());
            assert_eq!(retained_pairs(&excerpts, &tree), 0);
            tree.put(&2_000_u16.to_be_bytes(), b"", |_| {});
            assert!((1..8).contains(&retained_pairs(&excerpts, &tree)));
            tree = Tree::default();
            assert!((2_000..2_300).contains(&retained_pairs(&excerpts, &tree)));
            excerpts.iter_mut().for_each(|excerpt| (0..1_500).for_each(|_| excerpt.advance()));
            assert!((500..800).contains(&retained_pairs(&excerpts, &tree)));
        }
    }
}
