//! The sparse encoding: runs of equal registers. Each field holds its number minus one.
//!
//! | bits | run |
//! |---|---|
//! | `00llllll` | up to 64 zeros |
//! | `01llllll llllllll` | up to 16,384 zeros |
//! | `1vvvvvll` | up to 4 registers with a value up to 32 |
//!
//! The same registers can be cut into runs in many ways. A change cuts and joins them where Redis does, so the strings stay equal.

use std::ops::Range;

use super::REGISTERS;

const MAX_SHORT_ZEROS: usize = 64;
const MAX_VALUE: u8 = 32;
const MAX_REPEATS: usize = 4;
/// After a change, so many pairs of neighbours are tried for a join, beginning with the run before it.
const JOIN_ATTEMPTS: usize = 5;

#[derive(Clone, Copy, Debug)]
struct Run {
    value: u8,
    len: usize,
}

impl Run {
    /// Reads the run that begins at a byte, and returns where it ends.
    fn at(encoded: &[u8], start: usize) -> Option<(Self, usize)> {
        let first = *encoded.get(start)?;
        let low_bits = usize::from(first & 0b11_1111);
        Some(match first >> 6 {
            0b00 => (Self { value: 0, len: low_bits + 1 }, start + 1),
            0b01 => {
                // Redis reads a zero beyond the end of a string.
                let second = encoded.get(start + 1).copied().unwrap_or(0);
                (Self { value: 0, len: (low_bits << 8 | usize::from(second)) + 1 }, encoded.len().min(start + 2))
            }
            _ => (Self { value: (first >> 2 & 0b1_1111) + 1, len: low_bits % MAX_REPEATS + 1 }, start + 1),
        })
    }

    fn encode(self) -> Vec<u8> {
        let Some(field) = self.len.checked_sub(1) else { return Vec::new() };
        match self.value {
            0 if self.len <= MAX_SHORT_ZEROS => vec![field as u8],
            0 => vec![0b0100_0000 | (field >> 8) as u8, field as u8],
            value => vec![0b1000_0000 | (value - 1) << 2 | field as u8],
        }
    }
}

pub(super) fn empty() -> Vec<u8> {
    Run { value: 0, len: REGISTERS }.encode()
}

/// Returns `None` unless the runs cover exactly all registers.
pub(super) fn decode(encoded: &[u8]) -> Option<Vec<u8>> {
    let mut registers = Vec::with_capacity(REGISTERS);
    let mut start = 0;
    while registers.len() <= REGISTERS
        && let Some((run, end)) = Run::at(encoded, start)
    {
        registers.resize(registers.len() + run.len, run.value);
        start = end;
    }
    (registers.len() == REGISTERS).then_some(registers)
}

pub(super) enum Raised {
    Yes,
    WasHighEnough,
    /// The value is too high for this encoding, or the string would be too long.
    DoesNotFit,
}

/// Raises a register to `value`; `None` if the runs end before it.
pub(super) fn raise(encoded: &mut Vec<u8>, index: usize, value: u8, max_bytes: usize) -> Option<Raised> {
    if value > MAX_VALUE {
        return Some(Raised::DoesNotFit);
    }
    let Place { run, offset, bytes, previous_start } = find(encoded, index)?;
    if run.value >= value {
        return Some(Raised::WasHighEnough);
    }
    let before = Run { len: offset, ..run };
    let after = Run { len: run.len - offset - 1, ..run };
    let parts = [before, Run { value, len: 1 }, after].map(Run::encode).concat();

    let growth_bytes = parts.len().saturating_sub(bytes.len());
    if growth_bytes > 0 && encoded.len() + growth_bytes > max_bytes {
        return Some(Raised::DoesNotFit);
    }
    encoded.splice(bytes, parts);
    join_neighbours(encoded, previous_start);
    Some(Raised::Yes)
}

/// Where a register is.
struct Place {
    run: Run,
    /// How many registers of the run come before it.
    offset: usize,
    bytes: Range<usize>,
    /// The first byte of the run before, or zero.
    previous_start: usize,
}

fn find(encoded: &[u8], index: usize) -> Option<Place> {
    let mut offset = index;
    let mut previous = 0..0;
    loop {
        let (run, end) = Run::at(encoded, previous.end)?;
        let bytes = previous.end..end;
        if offset < run.len {
            return Some(Place { run, offset, bytes, previous_start: previous.start });
        }
        offset -= run.len;
        previous = bytes;
    }
}

fn join_neighbours(encoded: &mut Vec<u8>, mut start: usize) {
    for _ in 0..JOIN_ATTEMPTS {
        let Some((left, middle)) = Run::at(encoded, start) else { return };
        let Some((right, end)) = Run::at(encoded, middle) else { return };
        let joined = Run { len: left.len + right.len, ..left };
        let can_join = left.value > 0 && left.value == right.value && joined.len <= MAX_REPEATS;
        if can_join {
            encoded.splice(start..end, joined.encode());
        } else {
            start = middle;
        }
    }
}
