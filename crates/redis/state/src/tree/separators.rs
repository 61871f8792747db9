//! The keys between the children of an inner node, with a summary that decides most searches without reading them.
//!
//! The separators of one node are close to each other, so they share a prefix and differ soon after it. The summary has that
//! prefix, and the next eight bytes of each as a number. A search compares numbers, and reads only the keys whose number equals its own.

use std::cmp::Ordering;

use super::packed::{Packed, Run, common_bytes, compare};

/// Copying an inner node touches the reference count of each child. A node that is about to split has as many separators.
pub(super) const MAX_CHILDREN: usize = 16;
/// Separators that share more have equal numbers, and are searched like the keys of a leaf.
const MAX_PREFIX_BYTES: usize = 39;

/// The one at index `i` is above all keys of child `i`, and not above any of child `i + 1`.
#[derive(Clone, Debug)]
pub(super) struct Separators {
    /// They have no values.
    keys: Packed,
    prefix: [u8; MAX_PREFIX_BYTES],
    prefix_bytes: u8,
    /// Padded with the highest number.
    numbers: [u64; MAX_CHILDREN],
}

impl Separators {
    fn new(keys: Packed) -> Self {
        let (run, mut prefix, mut numbers) = (keys.run(), [0; MAX_PREFIX_BYTES], [u64::MAX; MAX_CHILDREN]);
        let (first, last) = run.len().checked_sub(1).map(|last| (run.key(0), run.key(last))).unwrap_or_default();
        let prefix_bytes = common_bytes(&first[..first.len().min(MAX_PREFIX_BYTES)], last);
        prefix[..prefix_bytes].copy_from_slice(&first[..prefix_bytes]);
        for (index, number) in numbers[..run.len()].iter_mut().enumerate() {
            *number = number_of(run.key(index), prefix_bytes);
        }
        Self { keys, prefix, prefix_bytes: prefix_bytes as u8, numbers }
    }

    /// The separators of these runs.
    pub(super) fn joined<const N: usize>(runs: [Run<'_>; N]) -> Self {
        Self::new(Packed::joined(runs))
    }

    pub(super) fn run(&self) -> Run<'_> {
        self.keys.run()
    }

    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn insert(&mut self, index: usize, key: &[u8]) {
        // Separators are no pairs of the map, so their hashes are never read.
        self.keys.replace(index..index, key, &[], 0);
        *self = Self::new(self.keys.clone());
    }

    /// Removes the one at `index`, if there is one.
    pub(super) fn remove(&mut self, index: usize) {
        self.keys.remove(index..self.len().min(index + 1));
        *self = Self::new(self.keys.clone());
    }

    /// The index of the child in which `key` belongs.
    #[inline]
    pub(super) fn child_for(&self, key: &[u8]) -> usize {
        let prefix = &self.prefix[..self.prefix_bytes.into()];
        let number = match compare(&key[..prefix.len().min(key.len())], prefix) {
            Ordering::Less => return 0,
            Ordering::Equal => number_of(key, prefix.len()),
            Ordering::Greater => return self.len(),
        };
        let below = self.numbers.partition_point(|other| *other < number);
        if self.numbers.get(below) != Some(&number) {
            return below;
        }
        let alike = below..self.numbers.partition_point(|other| *other <= number).min(self.len());
        below + self.run().part(alike).search(key).map_or_else(|index| index, |index| index + 1)
    }
}

/// The eight bytes after the prefix, padded with zeros. If the numbers of two keys differ, they are in the order of the keys.
#[inline]
fn number_of(key: &[u8], prefix_bytes: usize) -> u64 {
    let end = key.len().min(prefix_bytes + 8);
    let word = match key[..end].last_chunk() {
        Some(word) => u64::from_be_bytes(*word),
        None => key.iter().fold(0, |word, byte| word << 8 | u64::from(*byte)),
    };
    word.unbounded_shl(8 * (prefix_bytes + 8 - end) as u32)
}

#[cfg(test)]
mod tests {
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;
    use proptest::sample::select;

    use super::*;

    /// Runs of the bytes that pad numbers, so that numbers are often equal.
    fn ending() -> impl Strategy<Value = Vec<u8>> {
        vec((select(&[0, 7, u8::MAX][..]), 1..10_usize), 0..4)
            .prop_map(|runs| runs.into_iter().flat_map(|(byte, count)| vec![byte; count]).collect())
    }

    proptest! {
        #[test]
        fn a_key_belongs_after_all_separators_that_are_not_above_it(
            shared in 0..2 * MAX_PREFIX_BYTES,
            endings in btree_set(ending(), 0..=MAX_CHILDREN),
            others in vec((0..3_usize, ending()), 20),
        ) {
            let key = |shorter: usize, ending: Vec<u8>| [vec![7; shared.saturating_sub(shorter)], ending].concat();
            let keys: Vec<_> = endings.into_iter().map(|ending| key(0, ending)).collect();
            let mut separators = Separators::joined([]);
            keys.iter().rev().for_each(|key| separators.insert(0, key));
            for key in others.into_iter().map(|(shorter, ending)| key(shorter, ending)).chain(keys.clone()) {
                assert_eq!(separators.child_for(&key), keys.iter().filter(|other| **other <= key).count());
            }
        }
    }
}
