//! The likely row of a key, by its hash. A hint may be missing or wrong: the table checks it.
//!
//! In a large tree of keys, each step of a lookup is likely to miss the CPU cache. So a lookup tries the hints first,
//! and searches the tree only if none leads to a row with its key. That saves a quarter of the store's time per write.
//!
//! An exact hash table would be slightly faster. But it would move all entries when it grows, and need a random seed to
//! resist chosen keys, whereas the store must be a function of the log alone. A wrong hint only costs a search, so a
//! fixed hash function is enough.

use std::hint::black_box;

use xxhash_rust::xxh3::xxh3_64;

/// With more than eight million keys many have no hint. The store stops while the hints grow, 21 ms for the last time.
const MAX_BUCKETS: usize = 1 << 22;
/// The lower bits of a hint are a row. The others are bits of the key's hash, so that the rows of other keys are rarely visited.
const ROW_MASK: u32 = (1 << 26) - 1;

/// The hints of the last four keys whose hashes end in the same bits, the latest first.
type Bucket = [u32; 4];

/// A bucket for each row, or more: enough for more than 99 in 100 keys to have a hint.
#[derive(Clone, Debug)]
pub(super) struct Hints(Vec<Bucket>);

/// The hash of a key.
#[derive(Clone, Copy, Debug)]
pub(super) struct KeyPrint(u64);

impl KeyPrint {
    pub(super) fn of(key: &[u8]) -> Self {
        Self(xxh3_64(key))
    }

    /// The bits that are stored with its row.
    const fn tag(self) -> u32 {
        (self.0 >> 32) as u32 & !ROW_MASK
    }
}

impl Hints {
    pub(super) fn for_rows(rows: usize) -> Self {
        Self(vec![Bucket::default(); buckets_for(rows)])
    }

    pub(super) const fn size_bytes(&self) -> usize {
        self.0.capacity() * size_of::<Bucket>()
    }

    /// The rows that the key may be in, the most likely first.
    pub(super) fn rows(&self, key: KeyPrint) -> impl Iterator<Item = u32> {
        let hints = self.0.get(self.place(key)).copied().unwrap_or_default().into_iter();
        hints.filter(move |hint| hint & !ROW_MASK == key.tag()).map(|hint| hint & ROW_MASK)
    }

    /// Loads the key's bucket into the processor's caches.
    pub(super) fn prefetch(&self, key: KeyPrint) {
        black_box(self.0.get(self.place(key)).copied());
    }

    /// Notes the row of a key, in place of the oldest hint of its bucket.
    pub(super) fn leave(&mut self, key: KeyPrint, row: u32) {
        let place = self.place(key);
        if let Some(bucket) = self.0.get_mut(place) {
            let [first, second, third, _] = *bucket;
            *bucket = [key.tag() | row & ROW_MASK, first, second, third];
        }
    }

    /// Makes room for a table that has grown by one row.
    pub(super) fn grow_for(&mut self, rows: usize) {
        if self.0.len() < buckets_for(rows) {
            // Doubling the table adds one bit of the hash to the bucket index, so a key maps either to its old bucket
            // or to the same position in the new half. Copying the old half keeps its hint valid in both cases.
            self.0.extend_from_within(..);
        }
    }

    pub(super) fn shrink_for(&mut self, rows: usize) {
        self.0.truncate(buckets_for(rows));
        self.0.shrink_to_fit();
    }

    const fn place(&self, key: KeyPrint) -> usize {
        key.0 as usize & (self.0.len() - 1)
    }
}

/// A power of two.
fn buckets_for(rows: usize) -> usize {
    rows.next_power_of_two().min(MAX_BUCKETS)
}
