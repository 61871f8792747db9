//! The pairs of one node of the tree, in order and packed into one allocation.
//!
//! Most of the time of a search goes to cache misses. So all that it reads lies together at the start of the block:
//!
//! ```text
//! number of pairs | the Offsets of each pair, and those of the end | all keys | all values
//! ```

use std::cmp::Ordering;
use std::hint::black_box;
use std::iter::repeat_n;
use std::ops::Range;
use std::sync::Arc;

use super::sums::{PAIR_OVERHEAD_BYTES, Sums};

/// A longer pair lies outside its node, so that a copy of the node shares it.
pub(super) const MAX_PACKED_PAIR_BYTES: usize = 768;
const COUNT_BYTES: usize = 2;
const OFFSETS_BYTES: usize = 6;
const CACHE_LINE_BYTES: usize = 64;

/// A clone shares the memory. Nothing has spare capacity: most nodes are never changed again, and together they are the database.
#[derive(Clone, Debug)]
pub(super) struct Packed {
    block: Arc<[u8]>,
    /// In order; `None` if there are none.
    long: Option<Arc<Vec<Arc<Long>>>>,
}

#[derive(Debug)]
struct Long {
    bytes: Box<[u8]>,
    key_bytes: usize,
    /// Kept so that removing the pair, or moving it to another node, does not read its bytes.
    hash: u128,
}

/// What lies before a pair, in 16 bits each: the bytes of keys, the bytes of values, and the long pairs, which add no bytes. As one
/// number, all three are moved with one addition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Offsets(u64);

impl Offsets {
    const ZERO: Self = Self(0);

    fn new(keys: usize, values: usize, long: usize) -> Self {
        Self(u64::from(narrow(keys)) | u64::from(narrow(values)) << 16 | u64::from(narrow(long)) << 32)
    }

    const fn keys(self) -> usize {
        self.0 as u16 as usize
    }

    const fn values(self) -> usize {
        (self.0 >> 16) as u16 as usize
    }

    const fn long(self) -> usize {
        (self.0 >> 32) as usize
    }

    /// These offsets after a move that takes `from` to `to`.
    const fn moved(self, from: Self, to: Self) -> Self {
        Self(self.0.wrapping_add(to.0.wrapping_sub(from.0)))
    }

    const fn decode([b0, b1, b2, b3, b4, b5]: [u8; OFFSETS_BYTES]) -> Self {
        Self(u64::from_le_bytes([b0, b1, b2, b3, b4, b5, 0, 0]))
    }

    const fn encode(self) -> [u8; OFFSETS_BYTES] {
        let [bytes @ .., _, _] = self.0.to_le_bytes();
        bytes
    }
}

/// Pairs that follow each other in a node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Run<'a> {
    /// One more than there are pairs. The first need not be zero.
    offsets: &'a [[u8; OFFSETS_BYTES]],
    keys: &'a [u8],
    values: &'a [u8],
    long: &'a [Arc<Long>],
}

impl<'a> Run<'a> {
    pub(super) const fn len(&self) -> usize {
        self.offsets.len() - 1
    }

    /// The pairs at `indices`.
    #[inline]
    pub(super) fn part(self, indices: Range<usize>) -> Self {
        Self { offsets: &self.offsets[indices.start..=indices.end], ..self }
    }

    #[inline]
    const fn offsets(&self, index: usize) -> Offsets {
        Offsets::decode(self.offsets[index])
    }

    #[inline]
    pub(super) fn key(&self, index: usize) -> &'a [u8] {
        let (start, end) = (self.offsets(index), self.offsets(index + 1));
        if start.long() == end.long() { &self.keys[start.keys()..end.keys()] } else { self.pair(index).0 }
    }

    pub(super) fn pair(&self, index: usize) -> (&'a [u8], &'a [u8]) {
        match self.part(index..index + 1).contents() {
            (_, _, [long]) => long.bytes.split_at(long.key_bytes),
            (key, value, _) => (key, value),
        }
    }

    /// The sums of the pair at `index`.
    #[inline]
    pub(super) fn sums_at(&self, index: usize) -> Sums {
        match self.part(index..index + 1).contents() {
            (_, _, [long]) => Sums::of_hashed(long.hash, long.bytes.len()),
            (key, value, _) => Sums::of(key, value),
        }
    }

    /// The sums of all pairs.
    pub(super) fn sums(&self) -> Sums {
        (0..self.len()).map(|index| self.sums_at(index)).sum()
    }

    /// The size in [`Self::sums`], without the time for hashing.
    pub(super) fn size_bytes(&self) -> u64 {
        let (keys, values, long) = self.contents();
        let long_bytes: usize = long.iter().map(|pair| pair.bytes.len()).sum();
        (keys.len() + values.len() + long_bytes) as u64 + self.len() as u64 * PAIR_OVERHEAD_BYTES
    }

    /// The packed keys, the packed values, and the long pairs.
    #[inline]
    fn contents(&self) -> (&'a [u8], &'a [u8], &'a [Arc<Long>]) {
        let (start, end) = (self.offsets(0), self.offsets(self.len()));
        (
            &self.keys[start.keys()..end.keys()],
            &self.values[start.values()..end.values()],
            &self.long[start.long()..end.long()],
        )
    }

    /// The index of `key`, or else the index at which it belongs.
    #[inline]
    pub(super) fn search(&self, key: &[u8]) -> Result<usize, usize> {
        let (mut low, mut high) = (0, self.len());
        while low < high {
            let middle = low.midpoint(high);
            match compare(self.key(middle), key) {
                Ordering::Less => low = middle + 1,
                Ordering::Equal => return Ok(middle),
                Ordering::Greater => high = middle,
            }
        }
        Err(low)
    }
}

impl Default for Packed {
    fn default() -> Self {
        Self::joined([])
    }
}

impl Packed {
    /// A node with the pairs of these runs.
    pub(super) fn joined<const N: usize>(runs: [Run<'_>; N]) -> Self {
        let (len, contents) = (runs.iter().map(Run::len).sum::<usize>(), runs.map(|run| run.contents()));
        let (keys, values) = (contents.map(|(keys, _, _)| keys), contents.map(|(_, values, _)| values));
        let pairs_bytes = narrow(keys.iter().chain(&values).map(|bytes| bytes.len()).sum());
        let (offsets_bytes, mut end) = ((len + 1) * OFFSETS_BYTES, Offsets::ZERO);
        let mut block: Arc<[u8]> = repeat_n(0, COUNT_BYTES + offsets_bytes + usize::from(pairs_bytes)).collect();

        let mut rest = Arc::make_mut(&mut block);
        let mut take = |bytes: usize| rest.split_off_mut(..bytes).expect("the block has room for all");
        take(COUNT_BYTES).copy_from_slice(&narrow(len).to_le_bytes());
        take(OFFSETS_BYTES).copy_from_slice(&end.encode());
        for run in runs {
            let (from, to, (ends, _)) = (run.offsets(0), end, take(run.len() * OFFSETS_BYTES).as_chunks_mut());
            ends.copy_from_slice(&run.offsets[1..]);
            if from != to {
                ends.iter_mut().for_each(|end| *end = Offsets::decode(*end).moved(from, to).encode());
            }
            end = run.offsets(run.len()).moved(from, to);
        }
        keys.iter().chain(&values).for_each(|bytes| take(bytes.len()).copy_from_slice(bytes));
        Self { block, long: (end.long() > 0).then(|| Arc::new(contents.map(|(_, _, long)| long).concat())) }
    }

    /// All pairs.
    #[inline]
    pub(super) fn run(&self) -> Run<'_> {
        let (offsets, rest) = self.block[COUNT_BYTES..].split_at((self.len() + 1) * OFFSETS_BYTES);
        let (offsets, _) = offsets.as_chunks();
        let (keys, values) = rest.split_at(Offsets::decode(offsets[self.len()]).keys());
        Run { offsets, keys, values, long: self.long.as_deref().map_or(&[], Vec::as_slice) }
    }

    #[inline]
    pub(super) fn len(&self) -> usize {
        u16::from_le_bytes([self.block[0], self.block[1]]).into()
    }

    /// The value of `key`.
    pub(super) fn get(&self, key: &[u8]) -> Option<&[u8]> {
        let run = self.run();
        run.search(key).ok().map(|index| run.pair(index).1)
    }

    /// The size without the long pairs.
    pub(super) fn packed_bytes(&self) -> usize {
        self.block.len()
    }

    /// The number of pairs that lie outside the node.
    pub(super) fn long_pairs(&self) -> usize {
        self.long.as_ref().map_or(0, |long| long.len())
    }

    /// The size of the long pairs that no other node has.
    pub(super) fn unshared_long_bytes(&self) -> usize {
        let Some(long) = &self.long else { return 0 };
        long.iter().filter(|pair| Arc::strong_count(pair) == 1).map(|pair| pair.bytes.len()).sum()
    }

    /// Equal for the clones that share the memory.
    pub(super) fn address(&self) -> usize {
        self.block.as_ptr().addr()
    }

    /// How many clones share the memory.
    pub(super) fn owners(&self) -> usize {
        Arc::strong_count(&self.block)
    }

    /// Loads about what a search reads into the processor's caches. A search would wait for one line after the other.
    #[inline]
    pub(super) fn prefetch(&self) {
        prefetch::<8>(&self.block);
    }

    /// Replaces the pairs at `indices` with one, which has this hash.
    pub(super) fn replace(&mut self, indices: Range<usize>, key: &[u8], value: &[u8], hash: u128) {
        let run = self.run();
        let (old_key, old_value, old_long) = run.part(indices.clone()).contents();
        if indices.len() == 1 && old_long.is_empty() && old_value.len() == value.len() && old_key == key {
            let start = self.block.len() - run.values.len() + run.offsets(indices.start).values();
            return Arc::make_mut(&mut self.block)[start..start + value.len()].copy_from_slice(value);
        }
        let long = (key.len() + value.len() > MAX_PACKED_PAIR_BYTES)
            .then(|| Arc::new(Long { bytes: [key, value].concat().into(), key_bytes: key.len(), hash }));
        let (keys, values) = if long.is_some() { Default::default() } else { (key, value) };
        let offsets = &[Offsets::ZERO, Offsets::new(keys.len(), values.len(), long.iter().len())].map(Offsets::encode);
        let new = Run { offsets, keys, values, long: long.as_slice() };
        *self = Self::joined([run.part(0..indices.start), new, run.part(indices.end..run.len())]);
    }

    /// Removes the pairs at `indices`.
    pub(super) fn remove(&mut self, indices: Range<usize>) {
        let run = self.run();
        *self = Self::joined([run.part(0..indices.start), run.part(indices.end..run.len())]);
    }

    /// A copy of the pairs at `indices`.
    pub(super) fn part(&self, indices: Range<usize>) -> Self {
        Self::joined([self.run().part(indices)])
    }
}

/// Loads the first cache lines of `bytes`. It has no branch that the processor could mispredict, so that goes on without waiting.
#[inline]
pub(super) fn prefetch<const LINES: usize>(bytes: &[u8]) {
    if let Some(last) = bytes.len().checked_sub(1) {
        black_box((0..LINES).fold(0, |all, line| all ^ bytes[last.min(line * CACHE_LINE_BYTES)]));
    }
}

/// Most keys are short, and for those a call of `memcmp` takes longer than the comparison.
#[inline]
pub(super) fn compare(left: &[u8], right: &[u8]) -> Ordering {
    let shorter = left.len().min(right.len());
    let (left_start, right_start) = (&left[..shorter], &right[..shorter]);
    let (Some(left_last), Some(right_last)) = (left_start.last_chunk(), right_start.last_chunk()) else {
        return left.iter().cmp(right);
    };
    // The last words may overlap those before them, which are equal if it comes to that.
    let mut words = left_start.as_chunks().0.iter().zip(right_start.as_chunks().0);
    let (left_word, right_word) = words.find(|(left, right)| left != right).unwrap_or((left_last, right_last));
    (u64::from_be_bytes(*left_word), left.len()).cmp(&(u64::from_be_bytes(*right_word), right.len()))
}

/// The length of the prefix that both have.
pub(super) fn common_bytes(left: &[u8], right: &[u8]) -> usize {
    left.iter().zip(right).take_while(|(left, right)| left == right).count()
}

fn narrow(number: usize) -> u16 {
    u16::try_from(number).expect("a node is split long before it has 64 KiB")
}
