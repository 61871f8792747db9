//! The table `bit`: operations on 32 bits, whose results have a sign.

use crate::values::{give_number, give_string, number_argument};
use crate::vm::{Lua, Native, Result};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("tobit", |lua| unary(lua, |bits| bits)),
    ("bnot", |lua| unary(lua, |bits| !bits)),
    ("bswap", |lua| unary(lua, u32::swap_bytes)),
    ("band", |lua| combine(lua, |left, right| left & right)),
    ("bor", |lua| combine(lua, |left, right| left | right)),
    ("bxor", |lua| combine(lua, |left, right| left ^ right)),
    ("lshift", |lua| shift(lua, u32::wrapping_shl)),
    ("rshift", |lua| shift(lua, u32::wrapping_shr)),
    ("arshift", |lua| shift(lua, |bits, count| bits.cast_signed().wrapping_shr(count).cast_unsigned())),
    ("rol", |lua| shift(lua, u32::rotate_left)),
    ("ror", |lua| shift(lua, u32::rotate_right)),
    ("tohex", to_hex),
];

/// Adding this rounds a number and leaves it in the lowest bits of the sum's mantissa.
const ROUNDER: f64 = (3_u64 << 51) as f64;

fn bits_argument(lua: &mut Lua<'_>, position: usize) -> Result<u32> {
    Ok((number_argument(lua, position)? + ROUNDER).to_bits() as u32)
}

fn give_bits(lua: &mut Lua<'_>, bits: u32) -> Result<usize> {
    give_number(lua, bits.cast_signed().into())
}

fn unary(lua: &mut Lua<'_>, operation: fn(u32) -> u32) -> Result<usize> {
    let bits = operation(bits_argument(lua, 1)?);
    give_bits(lua, bits)
}

fn combine(lua: &mut Lua<'_>, operation: fn(u32, u32) -> u32) -> Result<usize> {
    let mut bits = bits_argument(lua, 1)?;
    // Redis reports the last of several invalid arguments.
    for position in (2..=lua.argument_count()).rev() {
        bits = operation(bits, bits_argument(lua, position)?);
    }
    give_bits(lua, bits)
}

fn shift(lua: &mut Lua<'_>, operation: fn(u32, u32) -> u32) -> Result<usize> {
    let bits = operation(bits_argument(lua, 1)?, bits_argument(lua, 2)?);
    give_bits(lua, bits)
}

/// A negative number of digits asks for capital letters.
fn to_hex(lua: &mut Lua<'_>) -> Result<usize> {
    let bits = bits_argument(lua, 1)?;
    let count = if lua.argument_count() < 2 { 8 } else { bits_argument(lua, 2)?.cast_signed() };
    let digits = if count < 0 { format!("{bits:08X}") } else { format!("{bits:08x}") };
    give_string(lua, digits.split_at(8 - count.unsigned_abs().min(8) as usize).1)
}
