//! The annex of a snapshot: blocks of bytes before its head, for a state machine that has more state than the store.
//!
//! The store does not look into them. Its checksum covers them and its readers skip them, so one file is a backup of the whole
//! machine, and every tool for backups of the store takes it.

use std::panic::{RefUnwindSafe, UnwindSafe};

use bytes::Bytes;

use super::Damage;
use super::fields::{Stop, array, bounded, content};
use crate::encoding::Reader;

/// The first byte of a block. A head begins with its version, so an earlier release asks to be upgraded.
const MARKER: u8 = 0x80;
const MAX_BLOCK_BYTES: usize = 256 << 20;

/// Returns the next block, of about so many bytes, or `None` after the last.
pub(super) type Blocks = Box<dyn FnMut(usize) -> Option<Vec<u8>> + Send + Sync + UnwindSafe + RefUnwindSafe>;

/// An annex that is being written.
pub(super) struct Annex {
    pub(super) blocks: Blocks,
    /// What is left of the last block.
    pub(super) rest: Bytes,
}

impl Annex {
    pub(super) fn next_piece(&mut self, budget_bytes: usize) -> Option<Bytes> {
        if self.rest.is_empty() {
            let block = (self.blocks)(budget_bytes)?;
            assert!(block.len() <= MAX_BLOCK_BYTES, "a block of {} bytes could not be read back", block.len());
            self.rest = [&[MARKER][..], &(block.len() as u32).to_le_bytes(), &block].concat().into();
        }
        // A block ends a little beyond its budget, which is not worth a piece of its own.
        let size_bytes = if self.rest.len() / 2 <= budget_bytes { self.rest.len() } else { budget_bytes };
        Some(self.rest.split_to(size_bytes))
    }
}

/// Reads a block, if one comes next.
pub(super) fn take_block<'a>(reader: &mut Reader<'a>) -> Result<Option<&'a [u8]>, Stop> {
    let Some(rest) = reader.rest.strip_prefix(&[MARKER]) else { return Ok(None) };
    reader.rest = rest;
    let size_bytes = u32::from_le_bytes(array(reader)?);
    content(reader, bounded(size_bytes, MAX_BLOCK_BYTES).ok_or(Damage::AnnexSize { size_bytes })?).map(Some)
}
