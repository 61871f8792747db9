//! Strings as arrays of bits. Bit 0 is the highest of the first byte, and all bits beyond the end are zero.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use redis_resp::{Reply, parse_integer};

use crate::args::{Args, integer};
use crate::command::{FIRST, GROW, Keys, READ, SOURCES, data};
use crate::db::{Class, Db, Patch, StoredString};
use crate::error::{Error, Result, SYNTAX};
use crate::limits::MAX_VALUE_BYTES;
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[
    data("getbit", 3, READ, FIRST, getbit),
    data("setbit", 4, GROW, FIRST, setbit),
    data("bitcount", -2, READ, FIRST, bitcount),
    data("bitpos", -3, READ, FIRST, bitpos),
    data("bitop", -4, GROW | SOURCES, Keys::Range(2, -1, 1), bitop),
    data("bitfield", -2, GROW, FIRST, |db, args| bitfield(db, args, true)),
    data("bitfield_ro", -2, READ, FIRST, |db, args| bitfield(db, args, false)),
];

fn bit_at(string: &[u8], offset: usize) -> bool {
    string.get(offset / 8).is_some_and(|byte| byte & 0x80 >> (offset % 8) != 0)
}

fn stored_bit_at(string: StoredString<'_>, offset: usize) -> bool {
    bit_at(&[string.byte(offset / 8)], offset % 8)
}

fn set_bit_at(string: &mut [u8], offset: usize, bit: bool) {
    if let Some(byte) = string.get_mut(offset / 8) {
        let mask = 0x80 >> (offset % 8);
        *byte = if bit { *byte | mask } else { *byte & !mask };
    }
}

/// Reads an offset in units of so many bits. It must lie within the longest string.
fn offset(text: &[u8], unit_bits: usize) -> Result<usize> {
    let offset = parse_integer(text).and_then(|units| usize::try_from(units.checked_mul(unit_bits as i64)?).ok());
    offset
        .filter(|offset| offset / 8 < MAX_VALUE_BYTES)
        .ok_or(Error::fixed("ERR bit offset is not an integer or out of range"))
}

fn getbit(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, offset) = (args.bytes()?, offset(args.bytes()?, 1)?);
    Ok(stored_bit_at(db.string(key)?.unwrap_or_default(), offset).into())
}

fn setbit(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, offset) = (args.bytes()?, offset(args.bytes()?, 1)?);
    let bit = match &**args.bytes()? {
        b"0" => false,
        b"1" => true,
        _ => return Err(Error::fixed("ERR bit is not an integer or out of range")),
    };
    let old = db.string(key)?.unwrap_or_default();
    let mut byte = [old.byte(offset / 8)];
    let old_bit = bit_at(&byte, offset % 8);
    if old_bit != bit || offset / 8 >= old.len() {
        set_bit_at(&mut byte, offset % 8, bit);
        db.patch_string(key, &[Patch { start: offset / 8, bytes: byte }])?;
        db.notify(Class::String, "setbit", key);
    }
    Ok(old_bit.into())
}

// --- ranges ------------------------------------------------------------------------------------------------------

/// Takes the optional unit of a range, and returns its size in bits.
fn unit_bits(args: &mut Args<'_>) -> Result<usize> {
    match args.keyword().as_deref() {
        None | Some("byte") => Ok(8),
        Some("bit") => Ok(1),
        Some(_) => Err(SYNTAX),
    }
}

/// The bits of the units from `first` to `last`. As with `GETRANGE`, a range that ends before the string has its first unit.
fn bits_between(string: StoredString<'_>, first: i64, last: i64, unit_bits: usize) -> Range<usize> {
    let units = (string.len() * 8 / unit_bits) as i64;
    let absolute = |index: i64| if index < 0 { (index + units).max(0) } else { index.min(units) };
    let (start, end) = (absolute(first), (absolute(last) + 1).min(units));
    if start < end { start as usize * unit_bits..end as usize * unit_bits } else { 0..0 }
}

/// Splits a range of bits into its whole bytes, and the bits before and after them.
fn split(bits: Range<usize>) -> (Range<usize>, Range<usize>, Range<usize>) {
    let start = bits.start.next_multiple_of(8).min(bits.end);
    let end = (bits.end / 8 * 8).max(start);
    (bits.start..start, start / 8..end / 8, end..bits.end)
}

fn bitcount(db: &mut Db, args: &mut Args<'_>) -> Result {
    let key = args.bytes()?;
    let (first, last) = match args.len() {
        0 => (0, -1),
        2 | 3 => (args.integer()?, args.integer()?),
        _ => return Err(SYNTAX),
    };
    let unit_bits = unit_bits(args)?;

    let Some(string) = db.string(key)? else { return Ok(Reply::Integer(0)) };
    if last < first && first < 0 {
        return Ok(Reply::Integer(0));
    }
    let (before, bytes, after) = split(bits_between(string, first, last, unit_bits));
    let in_bytes: u32 = string.pieces(bytes).map(count_ones).sum();
    let at_ends = before.chain(after).filter(|offset| stored_bit_at(string, *offset)).count();
    Ok((in_bytes as usize + at_ends).into())
}

fn count_ones(bytes: &[u8]) -> u32 {
    let (words, rest) = bytes.as_chunks();
    let in_words = words.iter().map(|word| u64::from_ne_bytes(*word).count_ones());
    in_words.chain(rest.iter().map(|byte| byte.count_ones())).sum()
}

fn bitpos(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, bit) = match (args.bytes()?, args.integer()?) {
        (key, bit @ (0 | 1)) => (key, bit == 1),
        _ => return Err(Error::fixed("ERR The bit argument must be 1 or 0.")),
    };
    if args.len() > 3 {
        return Err(SYNTAX);
    }
    let (first, last) = (args.optional().map_or(Ok(0), |first| integer(first))?, args.optional());
    let unit_bits = unit_bits(args)?;
    let last = last.map(|last| integer(last)).transpose()?;

    let Some(string) = db.string(key)? else { return Ok(Reply::Integer(if bit { -1 } else { 0 })) };
    let bits = bits_between(string, first, last.unwrap_or(-1), unit_bits);
    let (before, bytes, _) = split(bits.clone());
    let without_bit = if bit { 0 } else { u8::MAX };
    let mut skipped_bytes = 0;
    for piece in string.pieces(bytes) {
        let equal_bytes = count_leading(piece, without_bit);
        skipped_bytes += equal_bytes;
        if equal_bytes < piece.len() {
            break;
        }
    }
    let rest = before.end + skipped_bytes * 8..bits.end;
    let found = before.chain(rest).find(|offset| stored_bit_at(string, *offset) == bit);
    // A range without an end includes the zeros that follow the string.
    let beyond = (!bit && last.is_none() && !bits.is_empty()).then_some(bits.end);
    Ok(found.or(beyond).map_or(Reply::Integer(-1), Reply::from))
}

/// How many bytes at the start are `byte`.
fn count_leading(bytes: &[u8], byte: u8) -> usize {
    const STEP_BYTES: usize = 32;
    let steps = bytes.as_chunks().0.iter().take_while(|step| **step == [byte; STEP_BYTES]).count();
    let (passed, rest) = bytes.split_at(steps * STEP_BYTES);
    passed.len() + rest.iter().take_while(|other| **other == byte).count()
}

// --- BITOP -------------------------------------------------------------------------------------------------------

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operator {
    And,
    Or,
    Xor,
    Not,
}

fn bitop(db: &mut Db, args: &mut Args<'_>) -> Result {
    let operator = match args.keyword().as_deref() {
        Some("and") => Operator::And,
        Some("or") => Operator::Or,
        Some("xor") => Operator::Xor,
        Some("not") if args.len() == 2 => Operator::Not,
        Some("not") => return Err(Error::fixed("ERR BITOP NOT must be called with a single source key.")),
        _ => return Err(SYNTAX),
    };
    // Each source is read once, however often it is named, so the work is bounded by the size of the data.
    let (destination, mut is_odd, mut size_bytes) = (args.bytes()?, BTreeMap::<_, bool>::new(), 0);
    for key in args.rest() {
        size_bytes = size_bytes.max(db.read_string(key)?.map_or(0, StoredString::len));
        *is_odd.entry(key).or_default() ^= true;
    }
    let mut result = vec![if matches!(operator, Operator::And | Operator::Not) { u8::MAX } else { 0 }; size_bytes];
    for (key, is_odd) in is_odd {
        let source = db.string(key)?.unwrap_or_default();
        if operator == Operator::And {
            result.truncate(source.len());
        }

        let mut rest = &mut *result;
        for piece in source.pieces(0..rest.len()) {
            let pairs = rest.split_off_mut(..piece.len()).unwrap_or_default().iter_mut().zip(piece);
            match operator {
                Operator::And => pairs.for_each(|(byte, other)| *byte &= other),
                Operator::Or => pairs.for_each(|(byte, other)| *byte |= other),
                Operator::Xor | Operator::Not if is_odd => pairs.for_each(|(byte, other)| *byte ^= other),
                Operator::Xor | Operator::Not => {}
            }
        }
    }
    result.resize(size_bytes, 0);
    if size_bytes > 0 {
        db.set_string(destination, &result, None)?;
        db.notify(Class::String, "set", destination);
    } else if db.delete_key(destination)? {
        db.notify(Class::Generic, "del", destination);
    }
    Ok(size_bytes.into())
}

// --- BITFIELD ----------------------------------------------------------------------------------------------------

/// An integer within a string. Its methods take the string from the field's first byte on.
struct Field {
    first_byte: usize,
    /// Counted from that byte.
    bits: Range<usize>,
    is_signed: bool,
}

#[derive(Clone, Copy)]
enum Overflow {
    Wrap,
    Saturate,
    Fail,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    Get,
    Set(i64),
    Increment(i64),
}

impl Field {
    fn take(args: &mut Args<'_>) -> Result<Self> {
        let (is_signed, width) = match args.bytes()?.split_first().map(|(sign, width)| (sign, parse_integer(width))) {
            Some((b'i', Some(width @ 1..=64))) => (true, width as usize),
            Some((b'u', Some(width @ 1..=63))) => (false, width as usize),
            _ => {
                return Err(Error::fixed(
                    "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.",
                ));
            }
        };
        let text = args.bytes()?;
        let start = text.strip_prefix(b"#").map_or_else(|| offset(text, 1), |index| offset(index, width))?;
        Ok(Self { first_byte: start / 8, bits: start % 8..start % 8 + width, is_signed })
    }

    const fn bytes(&self) -> Range<usize> {
        self.first_byte..self.first_byte + self.bits.end.div_ceil(8)
    }

    fn values(&self) -> RangeInclusive<i128> {
        let count = 1 << self.bits.len();
        if self.is_signed { -count / 2..=count / 2 - 1 } else { 0..=count - 1 }
    }

    fn wrap(&self, value: i128) -> i64 {
        let least = *self.values().start();
        ((value - least).rem_euclid(1 << self.bits.len()) + least) as i64
    }

    fn get(&self, string: &[u8]) -> i64 {
        self.wrap(self.bits.clone().fold(0, |value, offset| value << 1 | i128::from(bit_at(string, offset))))
    }

    /// Stores what `overflow` makes of `value`, and returns that.
    fn set(&self, string: &mut [u8], value: i128, overflow: Overflow) -> Option<i64> {
        let values = self.values();
        let value = match overflow {
            Overflow::Wrap => self.wrap(value),
            Overflow::Saturate => value.clamp(*values.start(), *values.end()) as i64,
            Overflow::Fail => values.contains(&value).then_some(value as i64)?,
        };
        self.bits
            .clone()
            .rev()
            .zip(0..)
            .for_each(|(offset, shift)| set_bit_at(string, offset, value >> shift & 1 == 1));
        Some(value)
    }
}

fn take_operations(args: &mut Args<'_>) -> Result<Vec<(Field, Operation, Overflow)>> {
    let (mut operations, mut overflow) = (Vec::new(), Overflow::Wrap);
    while let Some(word) = args.keyword() {
        match (&*word, args.len()) {
            ("get", 2..) => operations.push((Field::take(args)?, Operation::Get, overflow)),
            ("set", 3..) => operations.push((Field::take(args)?, Operation::Set(args.integer()?), overflow)),
            ("incrby", 3..) => operations.push((Field::take(args)?, Operation::Increment(args.integer()?), overflow)),
            ("overflow", 1..) => {
                overflow = match args.keyword().as_deref() {
                    Some("wrap") => Overflow::Wrap,
                    Some("sat") => Overflow::Saturate,
                    Some("fail") => Overflow::Fail,
                    _ => return Err(Error::fixed("ERR Invalid OVERFLOW type specified")),
                };
            }
            _ => return Err(SYNTAX),
        }
    }
    Ok(operations)
}

/// Copies the parts of a string in which these fields lie, in order, as if it had grown to `len`.
fn copy_parts<'a>(
    string: StoredString<'_>,
    len: usize,
    fields: impl Iterator<Item = &'a Field>,
) -> Vec<Patch<Vec<u8>>> {
    /// Fields that are this close share a part, so that a chunk is not rewritten for each of them.
    const MAX_GAP_BYTES: usize = 1_024;
    let mut ranges: Vec<_> = fields.map(Field::bytes).filter(|bytes| bytes.start < len).collect();
    ranges.sort_unstable_by_key(|bytes| bytes.start);
    ranges.dedup_by(|next, kept| {
        let is_close = next.start <= kept.end + MAX_GAP_BYTES;
        if is_close {
            kept.end = kept.end.max(next.end);
        }
        is_close
    });
    let copy = |Range { start, end }| Patch { start, bytes: string.read_padded(start..len.min(end)) };
    ranges.into_iter().map(copy).collect()
}

/// The copied bytes from `start` on; `None` beyond the end of the string.
fn part_from(parts: &mut [Patch<Vec<u8>>], start: usize) -> Option<&mut [u8]> {
    let index = parts.partition_point(|part| part.start <= start).checked_sub(1)?;
    let part = parts.get_mut(index)?;
    part.bytes.get_mut(start - part.start..)
}

fn bitfield(db: &mut Db, args: &mut Args<'_>, may_write: bool) -> Result {
    let (key, operations) = (args.bytes()?, take_operations(args)?);
    let writes = operations.iter().filter(|(_, operation, _)| *operation != Operation::Get);
    let Some(end) = writes.map(|(field, ..)| field.bytes().end).max() else {
        let string = db.read_string(key)?.unwrap_or_default();
        return Ok(Reply::array(operations.iter().map(|(field, ..)| field.get(&string.read(field.bytes())))));
    };
    if !may_write {
        return Err(Error::fixed("ERR BITFIELD_RO only supports the GET subcommand"));
    }
    let old = db.string(key)?.unwrap_or_default();
    let mut parts = copy_parts(old, end.max(old.len()), operations.iter().map(|(field, ..)| field));
    let has_grown = end > old.len();
    let mut has_changed = false;
    let reply = Reply::array(operations.into_iter().map(|(field, operation, overflow)| {
        let bytes = part_from(&mut parts, field.first_byte).unwrap_or_default();
        let old = field.get(bytes);
        let wanted = match operation {
            Operation::Get => return Some(old),
            Operation::Set(value) if field.is_signed => value.into(),
            // Redis takes a negative value for a very large one.
            Operation::Set(value) => value.cast_unsigned().into(),
            Operation::Increment(amount) => i128::from(old) + i128::from(amount),
        };
        let new = field.set(bytes, wanted, overflow)?;
        has_changed |= has_grown || new != old;
        Some(if matches!(operation, Operation::Set(_)) { old } else { new })
    }));
    if has_changed {
        db.patch_string(key, &parts)?;
        db.notify(Class::String, "setbit", key);
    } else if has_grown {
        // All writes have failed. The string has grown all the same, but Redis does not count that as a change.
        db.unwatched(|db| db.patch_string(key, &parts))?;
    }
    Ok(reply)
}
