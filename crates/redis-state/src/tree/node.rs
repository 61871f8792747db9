//! The nodes of the tree: how they split and merge. A node that is shared is copied before it is changed.

use std::sync::Arc;

use super::packed::Packed;

/// A write after a clone copies one leaf, and a leaf has a fixed cost of about 140 bytes. This balances the two.
const MAX_LEAF_BYTES: usize = 3_072;
const MAX_LEAF_PAIRS: usize = 128;
/// Copying an inner node touches the reference count of each child.
const MAX_CHILDREN: usize = 16;

#[derive(Clone, Debug)]
pub(super) enum Node {
    Leaf(Packed),
    Inner(Inner),
}

#[derive(Clone, Debug)]
pub(super) struct Inner {
    /// The one at index `i` is above all keys of child `i`, and not above any of child `i + 1`. They have no values.
    pub(super) separators: Packed,
    pub(super) children: Vec<Subtree>,
}

#[derive(Clone, Debug)]
pub(super) struct Subtree {
    pub(super) node: Arc<Node>,
    /// The number of its pairs.
    pub(super) len: usize,
}

/// The upper part of a node that has become too large, and the key that separates it from the lower one.
pub(super) type Split = (Vec<u8>, Subtree);

impl Subtree {
    pub(super) fn of(node: Node) -> Self {
        Self { len: node.len(), node: Arc::new(node) }
    }

    /// Stores a pair. `replaced` is called with the value that the key had, if any.
    pub(super) fn put(&mut self, key: &[u8], value: &[u8], replaced: &mut dyn FnMut(&[u8])) -> Option<Split> {
        let node = Arc::make_mut(&mut self.node);
        let index = match node {
            Node::Leaf(pairs) => {
                let found = pairs.search(key).inspect(|index| replaced(pairs.pair(*index).1));
                let (Ok(index) | Err(index)) = found;
                pairs.replace(index..index + usize::from(found.is_ok()), Some((key, value)));
                index
            }
            Node::Inner(inner) => {
                let index = inner.child_for(key);
                if let Some((separator, upper)) = inner.children[index].put(key, value, replaced) {
                    inner.separators.replace(index..index, Some((&separator, &[])));
                    inner.children.insert(index + 1, upper);
                }
                index
            }
        };
        let split = (node.fullness() > FULL).then(|| node.split(index));
        self.len = node.len();
        split
    }

    /// Removes the pair at `rank` and those after it in the same leaf, at least one and at most `limit`. `removed` is called
    /// with each, and returns whether to go on.
    pub(super) fn remove(&mut self, rank: usize, limit: usize, removed: &mut dyn FnMut(&[u8], &[u8]) -> bool) {
        let node = Arc::make_mut(&mut self.node);
        match node {
            Node::Leaf(pairs) => {
                let end = pairs.len().min(rank.saturating_add(limit));
                let last = (rank..end).find(|index| {
                    let (key, value) = pairs.pair(*index);
                    !removed(key, value)
                });
                pairs.replace(rank..last.map_or(end, |last| last + 1), None);
            }
            Node::Inner(inner) => {
                let (index, rank) = inner.child_at(rank);
                inner.children[index].remove(rank, limit, removed);
                inner.rebalance(index);
            }
        }
        self.len = node.len();
    }
}

/// The [`Node::fullness`] at which nothing more fits.
const FULL: usize = 1_024;

impl Node {
    fn len(&self) -> usize {
        match self {
            Self::Leaf(pairs) => pairs.len(),
            Self::Inner(inner) => inner.children.iter().map(|child| child.len).sum(),
        }
    }

    fn fullness(&self) -> usize {
        match self {
            Self::Leaf(pairs) => {
                (pairs.packed_bytes() * FULL / MAX_LEAF_BYTES).max(pairs.len() * FULL / MAX_LEAF_PAIRS)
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
                let (last, first) = (pairs.pair(at - 1).0, pairs.pair(at).0);
                let common = last.iter().zip(first).take_while(|(left, right)| left == right).count();
                let split = (first[..=common].to_vec(), Subtree::of(Self::Leaf(pairs.part(at..len))));
                *pairs = pairs.part(0..at);
                split
            }
            Self::Inner(inner) => {
                let Inner { separators, children } = inner;
                let at = children.len() / 2;
                let upper =
                    Inner { separators: separators.part(at..separators.len()), children: children.split_off(at) };
                let separator = separators.pair(at - 1).0.to_vec();
                *separators = separators.part(0..at - 1);
                (separator, Subtree::of(Self::Inner(upper)))
            }
        }
    }

    /// Appends the next node on the same level.
    fn merge(&mut self, separator: &[u8], next: &Self) {
        match (self, next) {
            (Self::Leaf(pairs), Self::Leaf(next)) => pairs.extend(next, 0..next.len()),
            (Self::Inner(inner), Self::Inner(next)) => {
                let end = inner.separators.len();
                inner.separators.replace(end..end, Some((separator, &[])));
                inner.separators.extend(&next.separators, 0..next.separators.len());
                inner.children.extend_from_slice(&next.children);
            }
            (Self::Leaf(_), Self::Inner(_)) | (Self::Inner(_), Self::Leaf(_)) => {
                unreachable!("all leaves have the same depth")
            }
        }
    }
}

impl Inner {
    /// The index of the child in which `key` belongs.
    pub(super) fn child_for(&self, key: &[u8]) -> usize {
        self.separators.search(key).map_or_else(|index| index, |index| index + 1)
    }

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
            let separator = index.saturating_sub(1);
            return self.separators.replace(separator..self.separators.len().min(separator + 1), None);
        }
        let fullness = |index: usize| self.children[index].node.fullness();
        if fullness(index) > FULL / 4 {
            return;
        }
        // Not up to full, or the next write would split them again.
        let fits = |lower: &usize| fullness(*lower) + fullness(lower + 1) <= FULL * 3 / 4;
        if let Some(lower) = (index.saturating_sub(1)..(index + 1).min(self.separators.len())).find(fits) {
            let upper = self.children.remove(lower + 1);
            let merged = &mut self.children[lower];
            Arc::make_mut(&mut merged.node).merge(self.separators.pair(lower).0, &upper.node);
            merged.len += upper.len;
            self.separators.replace(lower..lower + 1, None);
        }
    }
}
