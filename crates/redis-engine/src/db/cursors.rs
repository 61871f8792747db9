//! The cursors of `SCAN` and its relatives.
//!
//! A cursor must be a number, and a position in an ordered map is a key. So the number names a position in a bounded table.
//! An unknown cursor starts again from the beginning, which Redis allows: a scan may return an element twice.

use std::collections::{BTreeMap, VecDeque};

/// Several tens of thousands of scans can be in progress.
const MAX_BYTES: usize = 4 << 20;
const BYTES_PER_CURSOR: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Cursors {
    positions: BTreeMap<u64, Vec<u8>>,
    /// The oldest first.
    order: VecDeque<u64>,
    size_bytes: usize,
}

impl Cursors {
    pub(super) fn position(&self, cursor: u64) -> &[u8] {
        self.positions.get(&cursor).map_or(&[], Vec::as_slice)
    }

    /// Returns a cursor for `position`. It is random, so that one of an earlier epoch is unknown.
    pub(super) fn add(&mut self, position: Vec<u8>, random: u64) -> u64 {
        while self.size_bytes > MAX_BYTES
            && let Some(oldest) = self.order.pop_front().and_then(|oldest| self.positions.remove(&oldest))
        {
            self.size_bytes -= oldest.len() + BYTES_PER_CURSOR;
        }
        // Lua prints 14 digits of a number, and scripts pass cursors on as numbers.
        let mut cursor = (random >> 18).max(1);
        while self.positions.contains_key(&cursor) {
            cursor += 1;
        }
        self.size_bytes += position.len() + BYTES_PER_CURSOR;
        self.positions.insert(cursor, position);
        self.order.push_back(cursor);
        cursor
    }
}
