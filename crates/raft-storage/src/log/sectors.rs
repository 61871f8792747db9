//! The two ways in which a segment shows which of its sectors were written.

use std::borrow::Cow;

use super::filler::Filler;
use super::tags::{self, CONTENT_BYTES, Tags};
use crate::{SECTOR, SECTOR_BYTES};

/// How the sectors of one segment hold batches and filler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sectors {
    /// A batch takes all bytes of its sectors, and filler is a pattern.
    Plain(Filler),
    /// Each sector ends with a tag, and filler is whatever an earlier segment has left.
    Tagged(Tags),
}

impl Sectors {
    /// How many bytes of a batch fit into sectors of this size.
    pub(super) const fn capacity(self, stored_bytes: u64) -> u64 {
        stored_bytes / SECTOR * self.content_bytes()
    }

    /// The size of the sectors that a batch needs.
    pub(super) const fn stored_bytes(self, batch_bytes: u64) -> u64 {
        batch_bytes.div_ceil(self.content_bytes()) * SECTOR
    }

    /// Where in its sectors a byte of a batch is.
    pub(super) const fn stored_at(self, in_batch: u64) -> u64 {
        in_batch / self.content_bytes() * SECTOR + in_batch % self.content_bytes()
    }

    const fn content_bytes(self) -> u64 {
        match self {
            Self::Plain(_) => SECTOR,
            Self::Tagged(_) => CONTENT_BYTES as u64,
        }
    }

    /// Turns a batch into the whole sectors that hold it from `offset` on.
    pub(super) fn store(self, batch: &mut Vec<u8>, offset: u64) {
        match self {
            Self::Plain(filler) => {
                let end = offset + batch.len() as u64;
                filler.append_to(batch, end, end.next_multiple_of(SECTOR));
            }
            Self::Tagged(tags) => tags.insert(batch, offset),
        }
    }

    /// Returns the batch that these sectors hold, and what follows it in them.
    pub(super) fn load(self, stored: &[u8]) -> Cow<'_, [u8]> {
        match self {
            Self::Plain(_) => Cow::Borrowed(stored),
            Self::Tagged(_) => Cow::Owned(tags::strip(stored)),
        }
    }

    /// Returns the offset of the first wrong tag in the sectors of a batch, which were read at `offset`.
    pub(super) fn wrong_tag(self, offset: u64, stored: &[u8]) -> Option<u64> {
        let Self::Tagged(tags) = self else { return None };

        let (wrong, _) = with_offsets(offset, stored).find(|(at, sector)| !tags.is_own(*at, sector))?;
        Some(wrong + CONTENT_BYTES as u64)
    }

    /// Whether all is as it was written after the last record of a batch, in the blocks that were read at `offset`.
    pub(super) fn is_padded(self, offset: u64, blocks: &[u8], batch_bytes: u64) -> bool {
        let place = |in_blocks| usize::try_from(in_blocks).unwrap_or(usize::MAX);
        let (last_byte, stored_bytes) = (self.stored_at(batch_bytes - 1), self.stored_bytes(batch_bytes));
        let rest_of_sector = blocks.get(place(last_byte + 1)..place(stored_bytes)).unwrap_or_default();
        let rest_of_block = blocks.get(place(stored_bytes)..).unwrap_or_default();

        let is_sector_padded = match self {
            Self::Plain(filler) => filler.sector(offset + stored_bytes - SECTOR).ends_with(rest_of_sector),
            Self::Tagged(_) => rest_of_sector.iter().rev().skip(SECTOR_BYTES - CONTENT_BYTES).all(|byte| *byte == 0),
        };
        is_sector_padded
            && with_offsets(offset + stored_bytes, rest_of_block).all(|(at, sector)| self.is_filler(at, sector))
    }

    /// Appends the filler from `start` to `end`, both multiples of the sector size.
    pub(super) fn append_filler(self, buffer: &mut Vec<u8>, start: u64, end: u64) {
        match self {
            Self::Plain(filler) => filler.append_to(buffer, start, end),
            Self::Tagged(tags) => tags.append_filler(buffer, start, end),
        }
    }

    /// Whether no batch of this segment has reached `sector`, which was read at `offset`.
    pub(super) fn is_filler(self, offset: u64, sector: &[u8; SECTOR_BYTES]) -> bool {
        match self {
            Self::Plain(filler) => filler.is_filler(offset, sector),
            Self::Tagged(tags) => tags.is_filler(offset, sector),
        }
    }

    /// Whether this segment may have written `sector`. Only a tag can rule that out.
    pub(super) fn may_be_written(self, offset: u64, sector: &[u8; SECTOR_BYTES]) -> bool {
        match self {
            Self::Plain(_) => true,
            Self::Tagged(tags) => tags.is_own(offset, sector),
        }
    }

    /// Whether `sector` is filler, perhaps slightly corrupt.
    pub(super) fn resembles_filler(self, offset: u64, sector: &[u8; SECTOR_BYTES]) -> bool {
        match self {
            Self::Plain(filler) => filler.resembles(offset, sector),
            Self::Tagged(tags) => tags.resembles_filler(offset, sector),
        }
    }
}

/// Returns the whole sectors of `bytes`, which were read at `offset`, each with its own offset.
fn with_offsets(offset: u64, bytes: &[u8]) -> impl Iterator<Item = (u64, &[u8; SECTOR_BYTES])> {
    let (sectors, _) = bytes.as_chunks();
    (offset..).step_by(SECTOR_BYTES).zip(sectors)
}
