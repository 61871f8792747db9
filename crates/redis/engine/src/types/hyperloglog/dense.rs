//! The dense encoding: six bits for each register, from the lowest bit on. So four registers fill three bytes.

use super::REGISTERS;

pub(super) const SIZE_BYTES: usize = REGISTERS / 4 * 3;

pub(super) fn decode(encoded: &[u8]) -> Vec<u8> {
    encoded.as_chunks().0.iter().flat_map(|group| unpack(*group)).collect()
}

pub(super) fn encode(registers: &[u8]) -> Vec<u8> {
    registers.as_chunks().0.iter().flat_map(|four| pack(*four)).collect()
}

/// Raises a register to `value`. Returns whether it was lower.
pub(super) fn raise(encoded: &mut [u8], index: usize, value: u8) -> bool {
    let group = encoded.as_chunks_mut().0.get_mut(index / 4).expect("a dense counter has all registers");
    let mut four = unpack(*group);
    let Some(register) = four.get_mut(index % 4).filter(|register| **register < value) else { return false };
    *register = value;
    *group = pack(four);
    true
}

fn unpack([low, middle, high]: [u8; 3]) -> [u8; 4] {
    let bits = u32::from_le_bytes([low, middle, high, 0]);
    [0, 6, 12, 18].map(|shift| (bits >> shift) as u8 & 0b11_1111)
}

fn pack(four: [u8; 4]) -> [u8; 3] {
    let bits = four.into_iter().rfold(0, |bits, value| bits << 6 | u32::from(value));
    let [low, middle, high, _] = bits.to_le_bytes();
    [low, middle, high]
}
