//! The table `cmsgpack`: MessagePack without its binary and extension types.

use crate::budget;
use crate::numbers::truncate;
use crate::values::{
    argument_error, as_index, error, give_string, integer_argument, may_return, optional_integer, push_string,
    set_functions, text_argument,
};
use crate::vm::{Lua, Native, Result, Value};

const FUNCTIONS: &[(&str, Native)] = &[
    ("pack", pack),
    ("unpack", |lua| unpack(lua, 0, 0)),
    ("unpack_one", |lua| optional_integer(lua, 2, 0).and_then(|offset| unpack(lua, 1, offset))),
    ("unpack_limit", |lua| {
        let limit = integer_argument(lua, 2)?;
        let offset = optional_integer(lua, 3, 0)?;
        unpack(lua, limit, offset)
    }),
];

/// Deeper tables are packed as nil, which also ends a cycle.
const MAX_PACKED_DEPTH: usize = 16;

/// The stack must hold this depth.
const MAX_UNPACKED_DEPTH: usize = 1000;

const NIL: u8 = 0xc0;

pub(super) fn fill(lua: &mut Lua<'_>, library: usize) {
    set_functions(lua, library, FUNCTIONS);
    for (name, text) in [
        ("_NAME", "cmsgpack"),
        ("_VERSION", "lua-cmsgpack 0.4.0"),
        ("_COPYRIGHT", "Copyright (C) 2012, Salvatore Sanfilippo"),
        ("_DESCRIPTION", "MessagePack C implementation for Lua"),
    ] {
        lua.push_text(text);
        lua.set_field(library, name);
    }
}

fn pack(lua: &mut Lua<'_>) -> Result<usize> {
    if lua.argument_count() == 0 {
        return Err(argument_error(lua, 0, "MessagePack pack needs input."));
    }
    let mut out = budget::buffer();
    for position in 1..=lua.argument_count() {
        write(lua, position, 0, &mut out)?;
    }
    give_string(lua, out)
}

fn write(lua: &mut Lua<'_>, slot: usize, depth: usize, out: &mut Vec<u8>) -> Result<()> {
    match lua.value(slot) {
        Value::Boolean(is_true) => out.push(0xc2 + u8::from(is_true)),
        Value::Number(number) => write_number(number, out),
        Value::Text(text) => {
            match text.len() as u64 {
                length @ ..32 => out.push(0xa0 + length as u8),
                length @ ..0x100 => write_tagged(0xd9, length, 1, out),
                length => write_long_length(0xda, length, out),
            }
            budget::append(lua, out, text)?;
        }
        Value::Table if depth < MAX_PACKED_DEPTH => write_table(lua, slot, depth + 1, out)?,
        Value::Nil | Value::Table | Value::Function | Value::Coroutine | Value::Null => out.push(NIL),
    }
    budget::step(lua, out.len())
}

fn write_tagged(tag: u8, bits: u64, width_bytes: usize, out: &mut Vec<u8>) {
    out.push(tag);
    out.extend_from_slice(bits.to_be_bytes().split_at(8 - width_bytes).1);
}

/// `tag` announces a length of two bytes, and the next tag one of four.
fn write_long_length(tag: u8, length: u64, out: &mut Vec<u8>) {
    if length <= 0xffff { write_tagged(tag, length, 2, out) } else { write_tagged(tag + 1, length, 4, out) }
}

fn write_number(number: f64, out: &mut Vec<u8>) {
    let integer = truncate(number);
    if integer as f64 != number {
        return match number as f32 {
            single if f64::from(single) == number => write_tagged(0xca, single.to_bits().into(), 4, out),
            _ => write_tagged(0xcb, number.to_bits(), 8, out),
        };
    }
    let (tag, width_bytes) = match integer {
        -32..0x80 => return out.push(integer as u8),
        0x80..0x100 => (0xcc, 1),
        0x100..0x1_0000 => (0xcd, 2),
        0x1_0000..0x1_0000_0000 => (0xce, 4),
        0x1_0000_0000.. => (0xcf, 8),
        -0x80..-32 => (0xd0, 1),
        -0x8000..-0x80 => (0xd1, 2),
        -0x8000_0000..-0x8000 => (0xd2, 4),
        _ => (0xd3, 8),
    };
    write_tagged(tag, integer.cast_unsigned(), width_bytes, out);
}

fn write_table(lua: &mut Lua<'_>, table: usize, depth: usize, out: &mut Vec<u8>) -> Result<()> {
    let mut count = 0;
    let mut greatest_index = Some(0);
    lua.all_entries(table, |lua, key, _| {
        budget::spend(lua, 1)?;
        count += 1;
        greatest_index = greatest_index.and_then(|greatest| Some(as_index(lua.value(key))?.max(greatest)));
        Ok(true)
    })?;
    let is_array = greatest_index == Some(count as usize);
    let (short_tag, long_tag) = if is_array { (0x90, 0xdc) } else { (0x80, 0xde) };
    if count < 16 {
        out.push(short_tag + count as u8);
    } else {
        write_long_length(long_tag, count, out);
    }
    if is_array {
        for index in 1..=count as i32 {
            let item = lua.push_item(table, index);
            write(lua, item, depth, out)?;
            lua.pop(1);
        }
    } else {
        lua.all_entries(table, |lua, key, value| {
            write(lua, key, depth, out)?;
            write(lua, value, depth, out)?;
            Ok(true)
        })?;
    }
    Ok(())
}

/// With a limit or an offset, the first result is the offset of the next value, or -1 at the end.
fn unpack(lua: &mut Lua<'_>, limit: i64, offset: i64) -> Result<usize> {
    let input = text_argument(lua, 1)?;
    let length = input.len();
    if offset < 0 || limit < 0 {
        return Err(error(lua, format!("Invalid request to unpack with offset of {offset} and limit of {length}.")));
    }
    let Some(rest) = input.get(offset as usize..) else {
        return Err(error(lua, format!("Start offset {offset} greater than input length {length}.")));
    };
    let wants_all = limit == 0 && offset == 0;
    let next_offset = lua.push_nil();
    let mut reader = Reader { lua, rest };
    let mut count = 0;
    while !reader.rest.is_empty() && (wants_all || count < limit as usize) {
        reader.read(0)?;
        count += 1;
        if !may_return(reader.lua, count + 1) {
            let reason = "too many return values at once; use unpack_one or unpack_limit instead.";
            return Err(error(lua, format!("stack overflow ({reason})")));
        }
    }
    if wants_all {
        return Ok(count);
    }
    let next = if reader.rest.is_empty() { -1.0 } else { (length - reader.rest.len()) as f64 };
    lua.push_number(next);
    lua.replace(next_offset);
    Ok(count + 1)
}

/// It pushes each value that it reads, and returns the slot.
struct Reader<'a, 'lua> {
    lua: &'a mut Lua<'lua>,
    rest: &'a [u8],
}

impl<'a> Reader<'a, '_> {
    fn take(&mut self, length: u64) -> Result<&'a [u8]> {
        self.rest.split_off(..length as usize).ok_or_else(|| error(self.lua, "Missing bytes in input."))
    }

    fn read_bits(&mut self, width_bytes: u64) -> Result<u64> {
        Ok(self.take(width_bytes)?.iter().fold(0, |bits, byte| bits << 8 | u64::from(*byte)))
    }

    fn read(&mut self, depth: usize) -> Result<usize> {
        budget::step(self.lua, 0)?;
        if depth > MAX_UNPACKED_DEPTH {
            return Err(error(self.lua, "stack overflow (in function mp_decode_to_lua_array)"));
        }
        let tag = self.read_bits(1)? as u8;
        let length = match tag {
            0x80..0xa0 => u64::from(tag & 0x0f),
            0xa0..0xc0 => u64::from(tag & 0x1f),
            0xd9 => self.read_bits(1)?,
            0xda | 0xdc | 0xde => self.read_bits(2)?,
            0xdb | 0xdd | 0xdf => self.read_bits(4)?,
            _ => return self.read_scalar(tag),
        };
        if matches!(tag, 0xa0..0xc0 | 0xd9..=0xdb) {
            return self.take(length).and_then(|bytes| push_string(self.lua, bytes));
        }
        let table = self.lua.push_table(0);
        for index in 1..=length {
            self.read(depth + 1)?;
            if matches!(tag, 0x90..0xa0 | 0xdc | 0xdd) {
                self.lua.set_item(table, index as i32);
            } else {
                self.read(depth + 1)?;
                self.lua.set(table)?;
            }
        }
        Ok(table)
    }

    fn read_scalar(&mut self, tag: u8) -> Result<usize> {
        let number = match tag {
            NIL => return Ok(self.lua.push_nil()),
            0xc2 | 0xc3 => return Ok(self.lua.push_boolean(tag == 0xc3)),
            ..0x80 | 0xe0.. => tag.cast_signed().into(),
            0xca => f32::from_bits(self.read_bits(4)? as u32).into(),
            0xcb => f64::from_bits(self.read_bits(8)?),
            // Redis, too, takes the highest of 64 bits for a sign.
            0xcc..=0xcf => self.read_bits(1 << (tag - 0xcc))?.cast_signed() as f64,
            0xd0..=0xd3 => {
                let width_bytes = 1 << (tag - 0xd0);
                let unused_bits = 64 - 8 * width_bytes;
                ((self.read_bits(width_bytes)? << unused_bits).cast_signed() >> unused_bits) as f64
            }
            _ => return Err(error(self.lua, "Bad data format in input.")),
        };
        Ok(self.lua.push_number(number))
    }
}
