//! The contents of a segment without tags, where no batch has been written yet.
//!
//! Each sector's filler comes from a generator that never changes (PCG XSL-RR 128/64). Its state is the segment's
//! random ID and its stream the sector's number. The ID never leaves the log, so no client can imitate filler, and the
//! filler of one sector is wrong in every other.

use rand_core::Rng;
use rand_pcg::Pcg64;

use super::batch::BATCH_HEADER_BYTES;
use crate::{SECTOR, SECTOR_BYTES};

/// The filler of one segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Filler {
    segment_id: u128,
}

impl Filler {
    pub(crate) const fn new(segment_id: u128) -> Self {
        Self { segment_id }
    }

    /// The filler of the sector at `offset`, a multiple of the sector size.
    pub(crate) fn sector(self, offset: u64) -> [u8; SECTOR_BYTES] {
        assert_eq!(offset % SECTOR, 0, "filler belongs to whole sectors");
        let mut generator = Pcg64::new(self.segment_id, u128::from(offset / SECTOR));
        let mut sector = [0; SECTOR_BYTES];
        let (words, _) = sector.as_chunks_mut();
        for word in words {
            *word = generator.next_u64().to_le_bytes();
        }
        sector
    }

    /// Appends the filler from `start` to `end`, a multiple of the sector size.
    pub(crate) fn append_to(self, buffer: &mut Vec<u8>, start: u64, end: u64) {
        let size_bytes = usize::try_from(end - start).expect("filler fits memory");
        buffer.reserve(size_bytes.next_multiple_of(SECTOR_BYTES));
        let mut sector_at = start / SECTOR * SECTOR;
        let mut before = usize::try_from(start - sector_at).expect("less than a sector");
        while sector_at < end {
            buffer.extend_from_slice(self.sector(sector_at).get(before..).unwrap_or_default());
            (sector_at, before) = (sector_at + SECTOR, 0);
        }
    }

    /// Whether `bytes`, read at `offset`, are filler in which a part is corrupt. A small batch leaves most of its
    /// sector unchanged, but its header never matches half of the filler.
    pub(crate) fn resembles(self, offset: u64, bytes: &[u8; SECTOR_BYTES]) -> bool {
        let filler = self.sector(offset);
        let agree = |count: usize| {
            let same = bytes.iter().zip(&filler).take(count).filter(|(byte, expected)| byte == expected);
            same.count() >= count / 2
        };
        agree(BATCH_HEADER_BYTES) && agree(SECTOR_BYTES)
    }

    /// Whether `bytes`, read at `offset`, are a whole sector of filler.
    pub(crate) fn is_filler(self, offset: u64, bytes: &[u8]) -> bool {
        bytes == self.sector(offset)
    }
}
