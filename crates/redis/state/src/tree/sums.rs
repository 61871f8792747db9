//! The hash and the size of a set of pairs. Both are sums, so they depend on neither the order of the pairs nor the shape of the tree.

use std::iter::Sum;
use std::ops::{AddAssign, SubAssign};

use xxhash_rust::xxh3::{xxh3_64, xxh3_128_with_seed};

/// What a pair costs beside its bytes, on average.
pub(crate) const PAIR_OVERHEAD_BYTES: u64 = 16;

/// The arithmetic wraps, so this can also be the difference between two sets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Sums {
    pub(crate) hash: u128,
    pub(crate) size_bytes: u64,
}

impl Sums {
    /// The sums of one pair.
    pub(crate) fn of(key: &[u8], value: &[u8]) -> Self {
        Self::of_hashed(xxh3_128_with_seed(value, xxh3_64(key)), key.len() + value.len())
    }

    /// The sums of one pair whose hash is known.
    pub(super) const fn of_hashed(hash: u128, pair_bytes: usize) -> Self {
        Self { hash, size_bytes: pair_bytes as u64 + PAIR_OVERHEAD_BYTES }
    }
}

impl AddAssign for Sums {
    fn add_assign(&mut self, other: Self) {
        self.hash = self.hash.wrapping_add(other.hash);
        self.size_bytes = self.size_bytes.wrapping_add(other.size_bytes);
    }
}

impl SubAssign for Sums {
    fn sub_assign(&mut self, other: Self) {
        self.hash = self.hash.wrapping_sub(other.hash);
        self.size_bytes = self.size_bytes.wrapping_sub(other.size_bytes);
    }
}

impl Sum for Sums {
    fn sum<I: Iterator<Item = Self>>(parts: I) -> Self {
        let mut total = Self::default();
        parts.for_each(|part| total += part);
        total
    }
}
