//! The tag at the end of each sector, which names the segment that wrote it.
//!
//! ```text
//! offset  bytes  field of a sector
//!      0    504  a part of a batch, then zeros
//!    504      4  the low 32 bits of the segment's number
//!    508      4  CRC-32C of the file's key (8), the sector's offset (8) and that number (4)
//! ```
//! A sector with the valid tag of another segment has not been written since this segment began, so it serves as filler. That
//! is why the file of a compacted segment can take a new one at once. No byte of a client ever lies where the tag does.
//!
//! The *key* is the upper half of the segment's ID. It passes to the next segment in the same file, so a sector of any other
//! file has no valid tag here.

use crate::codec::put_at;
use crate::{SECTOR, SECTOR_BYTES};

/// How many bytes of a batch a sector holds.
pub(super) const CONTENT_BYTES: usize = SECTOR_BYTES - size_of::<Tag>();

type Tag = u64;

/// The tags of one segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Tags {
    key: u64,
    number: u32,
}

/// Returns the ID for the next segment in the file of the `previous` one.
pub(super) const fn inherit_key(previous: u128, random: u128) -> u128 {
    let key_bits = u128::MAX << 64;
    (previous & key_bits) | (random & !key_bits)
}

impl Tags {
    #[expect(clippy::cast_possible_truncation, reason = "a tag has only the low bits")]
    pub(super) const fn new(segment_id: u128, number: u64) -> Self {
        Self { key: (segment_id >> 64) as u64, number: number as u32 }
    }

    /// Whether this segment has written `sector`, which was read at `offset`.
    pub(super) fn is_own(self, offset: u64, sector: &[u8; SECTOR_BYTES]) -> bool {
        tag_of(sector) == self.tag(offset, self.number)
    }

    /// Whether an earlier segment has written it, or it is the filler of a new file.
    pub(super) fn is_filler(self, offset: u64, sector: &[u8; SECTOR_BYTES]) -> bool {
        self.is_earlier(offset, tag_of(sector))
    }

    /// The same, but one bit of its tag may have flipped.
    pub(super) fn resembles_filler(self, offset: u64, sector: &[u8; SECTOR_BYTES]) -> bool {
        let flips = std::iter::once(0).chain((0..Tag::BITS).map(|bit| 1 << bit));
        flips.map(|flip| tag_of(sector) ^ flip).any(|tag| self.is_earlier(offset, tag))
    }

    /// Appends the filler from `start` to `end`, both multiples of the sector size.
    pub(super) fn append_filler(self, buffer: &mut Vec<u8>, start: u64, end: u64) {
        for offset in (start..end).step_by(SECTOR_BYTES) {
            buffer.extend_from_slice(&[0; CONTENT_BYTES]);
            buffer.extend_from_slice(&self.tag(offset, self.number.wrapping_sub(1)).to_le_bytes());
        }
    }

    /// Spreads a batch that begins at `offset` over whole sectors, in place.
    pub(super) fn insert(self, batch: &mut Vec<u8>, offset: u64) {
        let sectors = batch.len().div_ceil(CONTENT_BYTES);
        batch.resize(sectors * SECTOR_BYTES, 0);

        // From the end, so that nothing is overwritten before it has moved.
        for sector in (0..sectors).rev() {
            let (from, to) = (sector * CONTENT_BYTES, sector * SECTOR_BYTES);
            batch.copy_within(from..from + CONTENT_BYTES, to);

            let tag = self.tag(offset + sector as u64 * SECTOR, self.number);
            put_at(batch, to + CONTENT_BYTES, &tag.to_le_bytes());
        }
    }

    #[expect(clippy::cast_possible_truncation, reason = "the number is the tag's lower half")]
    fn is_earlier(self, offset: u64, tag: Tag) -> bool {
        let number = tag as u32;
        number != self.number && tag == self.tag(offset, number)
    }

    fn tag(self, offset: u64, number: u32) -> Tag {
        let mut covered = [0; 20];
        put_at(&mut covered, 0, &self.key.to_le_bytes());
        put_at(&mut covered, 8, &offset.to_le_bytes());
        put_at(&mut covered, 16, &number.to_le_bytes());

        Tag::from(crc32c::crc32c(&covered)) << 32 | Tag::from(number)
    }
}

/// Returns the contents of these sectors. The last one may be incomplete.
pub(super) fn strip(sectors: &[u8]) -> Vec<u8> {
    let mut contents = Vec::with_capacity(sectors.len());
    for sector in sectors.chunks(SECTOR_BYTES) {
        contents.extend_from_slice(sector.get(..CONTENT_BYTES).unwrap_or(sector));
    }
    contents
}

fn tag_of(sector: &[u8; SECTOR_BYTES]) -> Tag {
    Tag::from_le_bytes(*sector.last_chunk().expect("a sector is longer than its tag"))
}
