//! One version of a key in memory: key, metadata and value in one block of bytes.
//!
//! The table has a block for each key, and the undo log has the blocks that were replaced. The layout never leaves the process:
//!
//! | field | present |
//! |---|---|
//! | size of the key, key, mod revision, depth and whether it is imported | always |
//! | previous, further ([`Links`]) | unless the depth is 0 |
//! | version, which is 0 in a tombstone | always |
//! | mod revision minus create revision, lease or 0 | unless it is a tombstone |
//! | origin | if it is imported |
//! | value | unless it is a tombstone |
//!
//! Numbers are varints, so all of them together take 8 to 20 bytes in most blocks.

use std::hint::black_box;
use std::num::NonZeroU64;

use bytes::Bytes;

use super::hash::KeyHash;
use super::version::{Value, ValueBytes, Version};
use crate::model::{LeaseId, Revision};

/// With more bytes of key and value a block is large. Copying and hashing more would cost more than the rest of a write.
const MAX_SMALL_BYTES: usize = 1 << 10;
/// The nine numbers of a block at their longest.
const MAX_NUMBER_BYTES: usize = 9 * 9;
/// The size of the largest small block.
pub(super) const MAX_SMALL_BLOCK_BYTES: usize = MAX_SMALL_BYTES + MAX_NUMBER_BYTES;

/// A version of a key.
#[derive(Clone, Debug)]
pub(super) enum Block {
    Small(Box<[u8]>),
    Large(Box<LargeBlock>),
}

/// A block whose value lies apart, so that results can share it, and the undo log can take it without a copy.
#[derive(Clone, Debug)]
pub(super) struct LargeBlock {
    /// The block without its value.
    head: Box<[u8]>,
    value: Bytes,
    /// Kept, so that deleting ten thousand large values does not hash them all again.
    hash: KeyHash,
}

/// A block of the table or of the undo log.
#[derive(Clone, Copy, Debug)]
pub(super) enum BlockRef<'a> {
    Small(&'a [u8]),
    Large(&'a LargeBlock),
}

/// What a block says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Record<'a> {
    pub(super) key: &'a [u8],
    pub(super) version: Version<'a>,
    pub(super) links: Links,
}

/// Where the earlier versions of a key are in the undo log (`history`). They may be swept by now.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Links {
    /// How many versions of the key are before this one.
    pub(super) depth: u64,
    /// The position of the version before it; 0 if there is none.
    pub(super) previous: u64,
    /// The position of an earlier version, for searches that go far back; 0 if there is none.
    pub(super) further: u64,
}

impl Block {
    pub(super) fn as_ref(&self) -> BlockRef<'_> {
        match self {
            Self::Small(bytes) => BlockRef::Small(bytes),
            Self::Large(large) => BlockRef::Large(large),
        }
    }

    pub(super) fn key(&self) -> &[u8] {
        self.as_ref().key()
    }

    #[inline(always)]
    pub(super) fn record(&self) -> Record<'_> {
        self.as_ref().record()
    }

    #[inline(always)]
    pub(super) fn version(&self) -> Version<'_> {
        self.record().version
    }
}

impl<'a> BlockRef<'a> {
    fn fields(self) -> Fields<'a> {
        match self {
            Self::Small(bytes) => Fields(bytes),
            Self::Large(large) => Fields(&large.head),
        }
    }

    pub(super) fn key(self) -> &'a [u8] {
        self.fields().key()
    }

    // Most callers need only a few fields, and the others are not decoded once this is inlined.
    #[inline(always)]
    pub(super) fn record(self) -> Record<'a> {
        let mut fields = self.fields();
        let (key, mod_revision, depth) = (fields.key(), fields.number(), fields.number());
        let (depth, is_imported) = (depth >> 1, depth & 1 == 1);
        let (previous, further) = if depth == 0 { (0, 0) } else { (fields.number(), fields.number()) };
        let became = match fields.number() {
            0 => None,
            version => Some(Value {
                version,
                create_revision: Revision(mod_revision.wrapping_sub(fields.number())),
                lease: NonZeroU64::new(fields.number()).map(LeaseId),
                origin: Revision(if is_imported { fields.number() } else { 0 }),
                bytes: match self {
                    Self::Small(_) => ValueBytes::Plain(fields.0),
                    Self::Large(large) => ValueBytes::Shared(&large.value),
                },
            }),
        };
        let version = Version { mod_revision: Revision(mod_revision), became };
        Record { key, version, links: Links { depth, previous, further } }
    }

    /// Its share of the state hash. `record` is what this block says.
    pub(super) fn hash(self, record: &Record<'_>) -> KeyHash {
        match self {
            Self::Small(_) => KeyHash::of(record.key, record.version),
            Self::Large(large) => large.hash,
        }
    }

    /// How much memory it takes.
    pub(super) fn size_bytes(self) -> usize {
        match self {
            Self::Small(bytes) => bytes.len(),
            Self::Large(large) => size_of::<LargeBlock>() + large.head.len() + large.value.len(),
        }
    }

    /// Reads the first, middle and last byte, which loads a typical block into the processor's caches.
    pub(super) fn prefetch(self) {
        let Fields(bytes) = self.fields();
        black_box([bytes.first(), bytes.get(bytes.len() / 2), bytes.last()].map(Option::<&u8>::copied));
    }
}

impl<'a> Record<'a> {
    /// A version without links to earlier ones.
    pub(super) fn unlinked(key: &'a [u8], version: Version<'a>) -> Self {
        Self { key, version, links: Links::default() }
    }

    pub(super) fn is_small(&self) -> bool {
        self.key.len() + self.version.value_bytes() <= MAX_SMALL_BYTES
    }

    /// Allocates its block. `buffer` is scratch space.
    pub(super) fn to_block(self, buffer: &mut Vec<u8>) -> Block {
        if self.is_small() { Block::Small(self.encode(buffer).into()) } else { Block::Large(self.to_large_block()) }
    }

    /// Allocates its block, which is not small.
    pub(super) fn to_large_block(self) -> Box<LargeBlock> {
        // Scratch space is kept, so it must not grow to the size of a long key.
        let head = self.encode(&mut Vec::new()).into();
        let value = self.version.became.map(|value| value.bytes.to_bytes()).unwrap_or_default();
        Box::new(LargeBlock { head, value, hash: KeyHash::of(self.key, self.version) })
    }

    /// Returns the bytes of a small block, or the head of a large one.
    pub(super) fn encode<'b>(&self, buffer: &'b mut Vec<u8>) -> &'b [u8] {
        let Self { key, version: Version { mod_revision, became }, links } = *self;
        buffer.clear();
        put_number(buffer, key.len() as u64);
        buffer.extend_from_slice(key);
        put_number(buffer, mod_revision.0);
        put_number(buffer, links.depth << 1 | u64::from(became.is_some_and(|value| value.is_imported())));
        if links.depth > 0 {
            put_number(buffer, links.previous);
            put_number(buffer, links.further);
        }
        put_number(buffer, became.map_or(0, |value| value.version));
        if let Some(value) = became {
            put_number(buffer, mod_revision.0 - value.create_revision.0);
            put_number(buffer, value.lease.map_or(0, |lease| lease.0.get()));
            if value.is_imported() {
                put_number(buffer, value.origin.0);
            }
            if self.is_small() {
                buffer.extend_from_slice(&value.bytes);
            }
        }
        buffer
    }
}

/// The most bits that a number of up to eight bytes has.
const MAX_SHORT_BITS: u32 = 56;

/// Writes seven bits per byte, like a common varint, but the size comes first: as so many trailing zeros of the first byte as
/// further bytes follow. So a number is read in one step, whatever its size. After a zero byte come all 64 bits.
#[inline(always)]
fn put_number(buffer: &mut Vec<u8>, number: u64) {
    match u8::try_from(number) {
        Ok(small @ ..0x80) => buffer.push(small << 1 | 1),
        _ => put_long_number(buffer, number),
    }
}

fn put_long_number(buffer: &mut Vec<u8>, number: u64) {
    if number >> MAX_SHORT_BITS != 0 {
        buffer.push(0);
        return buffer.extend_from_slice(&number.to_le_bytes());
    }
    let further = number.ilog2() / 7;
    let end = buffer.len() + 1 + further as usize;
    buffer.extend_from_slice(&((number << 1 | 1) << further).to_le_bytes());
    buffer.truncate(end);
}

/// The rest of a block. It was written by this process, so it is not validated.
struct Fields<'a>(&'a [u8]);

impl<'a> Fields<'a> {
    #[inline]
    fn number(&mut self) -> u64 {
        // Most have one byte.
        if let [first, ref rest @ ..] = *self.0
            && first & 1 == 1
        {
            self.0 = rest;
            return u64::from(first >> 1);
        }

        let word = self.word();
        let size_bytes = word.trailing_zeros() + 1;
        let (size_bytes, number) = match size_bytes {
            ..=8 => (size_bytes as usize, word << (64 - 8 * size_bytes) >> (64 - 7 * size_bytes)),
            _ => (9, Self(self.0.get(1..).unwrap_or_default()).word()),
        };
        self.0 = self.0.get(size_bytes..).unwrap_or_default();
        number
    }

    /// The next eight bytes, with zeros for those after the end.
    #[inline]
    fn word(&self) -> u64 {
        match self.0.first_chunk() {
            Some(bytes) => u64::from_le_bytes(*bytes),
            None => self.0.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte)),
        }
    }

    #[inline]
    fn key(&mut self) -> &'a [u8] {
        let size_bytes = usize::try_from(self.number()).unwrap_or(usize::MAX);
        self.0.split_off(..size_bytes).expect("a block has its key")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_says_what_was_written_at_every_size_of_its_numbers_and_bytes() {
        let filler = vec![7; 2 * MAX_SMALL_BYTES];
        let numbers =
            [1, 0x7f, 0x80, 0x3fff, 0x4000, 1 << 32, (1 << MAX_SHORT_BITS) - 1, 1 << MAX_SHORT_BITS, u64::MAX];
        let sizes = [(1, 0), (128, 128), (1, MAX_SMALL_BYTES - 1), (1, MAX_SMALL_BYTES), (2 * MAX_SMALL_BYTES, 0)];
        for (number, (key_bytes, value_bytes)) in numbers.into_iter().flat_map(|n| sizes.map(|size| (n, size))) {
            let (bytes, lease) = (ValueBytes::Plain(&filler[..value_bytes]), NonZeroU64::new(number - 1).map(LeaseId));
            let value =
                Value { bytes, create_revision: Revision(1), version: number, lease, origin: Revision(number - 1) };
            let linked = Links { depth: number.div_ceil(2).min(u64::MAX >> 1), previous: number, further: number - 1 };
            for (became, links) in [(Some(value), linked), (Some(value), Links::default()), (None, linked)] {
                let version = Version { mod_revision: Revision(number), became };
                let record = Record { key: &filler[..key_bytes], version, links };
                let block = record.to_block(&mut Vec::new());
                assert_eq!((block.record(), block.key()), (record, record.key));
                assert_eq!(block.as_ref().hash(&record), KeyHash::of(record.key, version));
                assert!(!record.is_small() || block.as_ref().size_bytes() <= MAX_SMALL_BLOCK_BYTES);
            }
        }
    }

    #[test]
    fn a_key_takes_two_words_in_the_table() {
        assert_eq!(size_of::<Block>(), 2 * size_of::<usize>());
    }
}
