//! The cursors of `SCAN` and its relatives.
//!
//! A cursor must be a number, and a position in an ordered map is a key. So the number names a position in a bounded table.
//! An unknown cursor starts again from the beginning, which Redis allows: a scan may return an element twice.
//!
//! # Why every scan ends
//! A scan can suffer two setbacks: its position is forgotten, or other clients insert ahead of it at more than half its pace. Each
//! setback doubles the length of its steps, for which `COUNT` is only a hint. Without a setback less is left after each step, and
//! after enough of them one step covers a bounded collection. The cursor itself counts the setbacks, so that count outlasts the
//! table and the epoch.

use std::collections::BTreeMap;

/// Several tens of thousands of scans can be in progress.
const MAX_UNUSED_BYTES: usize = 4 << 20;
/// A cursor that was used is only needed by a client that repeats a step.
const MAX_USED_BYTES: usize = 2 << 20;
const BYTES_PER_CURSOR: usize = 128;

/// The cursors of scans without a setback are below this. So are all of release 0.1.2, which clients bring along in an upgrade.
const FIRST_CURSOR_WITH_SETBACKS: u64 = 1 << 46;
/// Each number of setbacks has a range of this size after that.
const CURSORS_PER_SETBACK: u64 = 1 << 40;
/// After so many, a step takes all that is left.
const MAX_SETBACKS: u64 = 26;

// Lua prints 14 digits of a number, and scripts pass cursors on as numbers.
const _: () = assert!(FIRST_CURSOR_WITH_SETBACKS + MAX_SETBACKS * CURSORS_PER_SETBACK <= 10_u64.pow(14));

/// How often a scan has fallen behind.
#[derive(Clone, Copy, Debug)]
pub(super) struct Setbacks(u64);

impl Setbacks {
    /// A cursor that no server can have returned has none.
    pub(super) fn of(cursor: u64) -> Self {
        let count = cursor.checked_sub(FIRST_CURSOR_WITH_SETBACKS).map(|above| above / CURSORS_PER_SETBACK + 1);
        Self(count.filter(|count| *count <= MAX_SETBACKS).unwrap_or(0))
    }

    pub(super) fn add_one(&mut self) {
        self.0 = MAX_SETBACKS.min(self.0 + 1);
    }

    /// The number of elements in a step for which the client has asked with `count`.
    pub(super) const fn step_len(self, count: usize) -> usize {
        if self.0 == MAX_SETBACKS { usize::MAX } else { count.saturating_mul(1 << self.0) }
    }

    const fn cursor(self, random: u64) -> u64 {
        match self.0.checked_sub(1) {
            Some(earlier) => FIRST_CURSOR_WITH_SETBACKS + earlier * CURSORS_PER_SETBACK + random % CURSORS_PER_SETBACK,
            None => random % FIRST_CURSOR_WITH_SETBACKS,
        }
    }
}

/// Where a scan continues.
#[derive(Clone, Debug)]
pub(super) struct Position {
    /// The scan has passed all elements below this.
    pub(super) from: Vec<u8>,
    /// It is a setback if more elements than this are left at the next step.
    pub(super) max_left: usize,
}

impl Position {
    const fn size_bytes(&self) -> usize {
        self.from.len() + BYTES_PER_CURSOR
    }
}

/// Used cursors have a table of their own. So a scan takes one place among the others, however many steps it makes.
#[derive(Debug, Default)]
pub(super) struct Cursors {
    unused: Table<MAX_UNUSED_BYTES>,
    used: Table<MAX_USED_BYTES>,
}

impl Cursors {
    /// Returns the position of a cursor, if it is known, and notes that the cursor was used.
    pub(super) fn resume(&mut self, cursor: u64) -> Option<Position> {
        let position = self.unused.remove(cursor).or_else(|| self.used.remove(cursor))?;
        self.used.insert(cursor, position.clone());
        Some(position)
    }

    /// Returns a cursor for `position`. It is random, so that one of an earlier epoch is unknown.
    pub(super) fn add(&mut self, position: Position, setbacks: Setbacks, mut random: u64) -> u64 {
        let is_taken = |cursor| cursor == 0 || self.unused.contains(cursor) || self.used.contains(cursor);
        while is_taken(setbacks.cursor(random)) {
            random = random.wrapping_add(1);
        }
        let cursor = setbacks.cursor(random);
        self.unused.insert(cursor, position);
        cursor
    }
}

/// Positions by their cursors. The oldest are evicted when the table is full.
#[derive(Debug, Default)]
struct Table<const MAX_BYTES: usize> {
    /// Each with its key in `by_age`.
    positions: BTreeMap<u64, (u64, Position)>,
    by_age: BTreeMap<u64, u64>,
    insertions: u64,
    size_bytes: usize,
}

impl<const MAX_BYTES: usize> Table<MAX_BYTES> {
    fn contains(&self, cursor: u64) -> bool {
        self.positions.contains_key(&cursor)
    }

    fn insert(&mut self, cursor: u64, position: Position) {
        while self.size_bytes > MAX_BYTES
            && let Some((_, &oldest)) = self.by_age.first_key_value()
        {
            self.remove(oldest);
        }
        self.insertions += 1;
        self.size_bytes += position.size_bytes();
        self.by_age.insert(self.insertions, cursor);
        self.positions.insert(cursor, (self.insertions, position));
    }

    fn remove(&mut self, cursor: u64) -> Option<Position> {
        let (insertion, position) = self.positions.remove(&cursor)?;
        self.by_age.remove(&insertion);
        self.size_bytes -= position.size_bytes();
        Some(position)
    }
}
