//! The pairs of one node of the tree, in order and packed into one allocation.

use std::cmp::Ordering;
use std::ops::Range;
use std::sync::Arc;

/// A longer pair lies outside its node, so that a copy of the node shares it.
const MAX_PACKED_PAIR_BYTES: usize = 768;

/// Marks a [`Slot::key`] as an index into [`Packed::long`].
const IS_LONG: u16 = 1 << 15;

/// No vector has spare capacity: most nodes are never changed again, and together they are the database.
#[derive(Clone, Debug, Default)]
pub(super) struct Packed {
    slots: Vec<Slot>,
    /// Each key, followed by its value.
    bytes: Vec<u8>,
    /// In the order of their slots.
    long: Vec<Long>,
}

#[derive(Clone, Copy, Debug)]
struct Slot {
    /// Where the pair ends in [`Packed::bytes`]. It starts where the one before it ends.
    end: u16,
    /// The length of its key, or [`IS_LONG`] and an index.
    key: u16,
}

#[derive(Clone, Debug)]
struct Long {
    bytes: Arc<Vec<u8>>,
    key_bytes: usize,
}

impl Packed {
    pub(super) const fn len(&self) -> usize {
        self.slots.len()
    }

    /// The size without the long pairs.
    pub(super) const fn packed_bytes(&self) -> usize {
        self.bytes.len()
    }

    fn start(&self, index: usize) -> usize {
        index.checked_sub(1).map_or(0, |before| self.slots[before].end.into())
    }

    #[inline]
    pub(super) fn pair(&self, index: usize) -> (&[u8], &[u8]) {
        let Slot { end, key } = self.slots[index];
        if key & IS_LONG == 0 {
            self.bytes[self.start(index)..end.into()].split_at(key.into())
        } else {
            let Long { bytes, key_bytes } = &self.long[usize::from(key & !IS_LONG)];
            bytes.split_at(*key_bytes)
        }
    }

    /// The index of `key`, or else the index at which it belongs.
    pub(super) fn search(&self, key: &[u8]) -> Result<usize, usize> {
        let (mut low, mut high) = (0, self.len());
        while low < high {
            let middle = low.midpoint(high);
            match compare(self.pair(middle).0, key) {
                Ordering::Less => low = middle + 1,
                Ordering::Equal => return Ok(middle),
                Ordering::Greater => high = middle,
            }
        }
        Err(low)
    }

    /// Replaces the pairs at `indices` with at most one.
    pub(super) fn replace(&mut self, indices: Range<usize>, new: Option<(&[u8], &[u8])>) {
        let long = new.filter(|(key, value)| key.len() + value.len() > MAX_PACKED_PAIR_BYTES);
        let (key, value) = new.filter(|_| long.is_none()).unwrap_or_default();
        let (start, old_end) = (self.start(indices.start), self.start(indices.end));
        let new_end = start + key.len() + value.len();
        self.move_tail(old_end, new_end);
        self.bytes[start..start + key.len()].copy_from_slice(key);
        self.bytes[start + key.len()..new_end].copy_from_slice(value);
        for slot in &mut self.slots[indices.end..] {
            slot.end = offset(usize::from(slot.end) - old_end + new_end);
        }

        let has_long = long.is_some() || !self.long.is_empty();
        if has_long {
            let replaced = self.long_before(indices.start)..self.long_before(indices.end);
            let long = long.map(|(key, value)| Long { bytes: Arc::new([key, value].concat()), key_bytes: key.len() });
            replace_exactly(&mut self.long, replaced, long);
        }
        let key = if long.is_some() { IS_LONG } else { offset(key.len()) };
        replace_exactly(&mut self.slots, indices, new.map(|_| Slot { end: offset(new_end), key }));
        if has_long {
            self.number_long();
        }
    }

    /// Moves the bytes from `from` on, so that they start at `to`.
    fn move_tail(&mut self, from: usize, to: usize) {
        if to > from {
            let length = self.bytes.len();
            self.bytes.reserve_exact(to - from);
            self.bytes.resize(length + to - from, 0);
            self.bytes.copy_within(from..length, to);
        } else if to < from {
            self.bytes.drain(to..from);
            self.bytes.shrink_to_fit();
        }
    }

    fn long_before(&self, index: usize) -> usize {
        self.slots[..index].iter().filter(|slot| slot.key & IS_LONG != 0).count()
    }

    fn number_long(&mut self) {
        let long = self.slots.iter_mut().filter(|slot| slot.key & IS_LONG != 0);
        long.zip(0..).for_each(|(slot, index)| slot.key = IS_LONG | index);
    }

    /// Appends the pairs of `other` at `indices`.
    pub(super) fn extend(&mut self, other: &Self, indices: Range<usize>) {
        let (start, length) = (other.start(indices.start), self.bytes.len());
        let bytes = &other.bytes[start..other.start(indices.end)];
        let long = &other.long[other.long_before(indices.start)..other.long_before(indices.end)];
        self.bytes.reserve_exact(bytes.len());
        self.bytes.extend_from_slice(bytes);
        self.long.reserve_exact(long.len());
        self.long.extend_from_slice(long);
        self.slots.reserve_exact(indices.len());
        let moved = |slot: &Slot| Slot { end: offset(usize::from(slot.end) - start + length), ..*slot };
        self.slots.extend(other.slots[indices].iter().map(moved));
        self.number_long();
    }

    /// A copy of the pairs at `indices`.
    pub(super) fn part(&self, indices: Range<usize>) -> Self {
        let mut part = Self::default();
        part.extend(self, indices);
        part
    }
}

/// Most keys are short, and for those a call of `memcmp` takes longer than the comparison.
#[inline]
fn compare(mut left: &[u8], mut right: &[u8]) -> Ordering {
    while let (Some((left_word, left_rest)), Some((right_word, right_rest))) =
        (left.split_first_chunk(), right.split_first_chunk())
    {
        if left_word != right_word {
            return u64::from_be_bytes(*left_word).cmp(&u64::from_be_bytes(*right_word));
        }
        (left, right) = (left_rest, right_rest);
    }
    left.iter().cmp(right)
}

fn offset(bytes: usize) -> u16 {
    u16::try_from(bytes).expect("a node is split long before it has 64 KiB")
}

fn replace_exactly<T>(items: &mut Vec<T>, indices: Range<usize>, new: Option<T>) {
    match new {
        Some(new) if indices.is_empty() => {
            items.reserve_exact(1);
            items.insert(indices.start, new);
        }
        Some(new) if indices.len() == 1 => items[indices.start] = new,
        Some(_) | None => {
            items.splice(indices, new);
            items.shrink_to_fit();
        }
    }
}
