//! The functions of the table `string` that take no pattern.

use lua_types::LuaValue;
use lua_vm::state::LuaState;

use super::formatter;
use crate::budget;
use crate::values::{
    Native, Result, argument_count, argument_error, error, function_argument, give_number, give_string,
    integer_argument, optional_integer, reserve_results, text_argument,
};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("byte", bytes),
    ("char", characters),
    // Bytecode cannot be loaded, so its signature is all that a script gets.
    ("dump", |lua| function_argument(lua, 1).and_then(|_| give_string(lua, b"\x1bLua"))),
    ("format", formatter::format),
    ("len", |lua| text_argument(lua, 1).and_then(|text| give_number(lua, text.len() as f64))),
    ("lower", |lua| transform(lua, <[u8]>::make_ascii_lowercase)),
    ("rep", repeat),
    ("reverse", |lua| transform(lua, <[u8]>::reverse)),
    ("sub", substring),
    ("upper", |lua| transform(lua, <[u8]>::make_ascii_uppercase)),
];

/// Turns a position that counts from the end into one that counts from 1.
pub(super) fn from_start(position: i64, length: usize) -> usize {
    if position < 0 { (length + 1).saturating_sub(position.unsigned_abs() as usize) } else { position as usize }
}

fn slice(text: &[u8], first: i64, last: i64) -> &[u8] {
    text.get(from_start(first, text.len()).max(1) - 1..from_start(last, text.len()).min(text.len())).unwrap_or_default()
}

fn bytes(lua: &mut LuaState) -> Result<usize> {
    let (text, first) = (text_argument(lua, 1)?, optional_integer(lua, 2, 1)?);
    let bytes = slice(text.as_bytes(), first, optional_integer(lua, 3, first)?);
    if !reserve_results(lua, bytes.len()) {
        return Err(error(lua, "stack overflow (string slice too long)"));
    }
    bytes.iter().for_each(|byte| lua.push(LuaValue::Float((*byte).into())));
    Ok(bytes.len())
}

fn characters(lua: &mut LuaState) -> Result<usize> {
    let bytes = (1..=argument_count(lua)).map(|position| {
        u8::try_from(integer_argument(lua, position)?).map_err(|_| argument_error(lua, position, "invalid value"))
    });
    let bytes = bytes.collect::<Result<Vec<u8>>>()?;
    give_string(lua, bytes)
}

fn transform(lua: &mut LuaState, change: fn(&mut [u8])) -> Result<usize> {
    let text = text_argument(lua, 1)?;
    budget::make_room(lua, text.len())?;
    let mut bytes = text.as_bytes().to_vec();
    change(&mut bytes);
    give_string(lua, bytes)
}

fn repeat(lua: &mut LuaState) -> Result<usize> {
    let (text, count) = (text_argument(lua, 1)?, integer_argument(lua, 2)?.max(0) as usize);
    budget::make_room(lua, text.len().saturating_mul(count))?;
    give_string(lua, if text.is_empty() { Vec::new() } else { text.as_bytes().repeat(count) })
}

fn substring(lua: &mut LuaState) -> Result<usize> {
    let text = text_argument(lua, 1)?;
    let part = slice(text.as_bytes(), integer_argument(lua, 2)?, optional_integer(lua, 3, -1)?);
    budget::make_room(lua, part.len())?;
    give_string(lua, part)
}
