//! Arguments, results and errors of functions written in Rust.

use crate::budget;
use crate::numbers::truncate;
use crate::vm::{Error, Lua, Native, Result, Value};

/// How many arguments and results a native function may have together. Scripts probe for this limit of Redis' Lua.
const MAX_VALUES: usize = 8000;

/// An error that starts with the place of the call.
#[cold]
pub(crate) fn error(lua: &Lua<'_>, message: impl AsRef<[u8]>) -> Error {
    let mut place = Vec::new();
    if let Some(caller) = lua.frame(1).filter(|caller| caller.line > 0) {
        place = caller.short_source;
        place.extend_from_slice(format!(":{}: ", caller.line).as_bytes());
    }
    Error::Message([&place, message.as_ref()].concat().into())
}

#[cold]
pub(crate) fn argument_error(lua: &Lua<'_>, position: usize, message: &str) -> Error {
    let (name, is_method) = lua.frame(0).map_or((&b"?"[..], false), |frame| (frame.name, frame.is_method));
    let name = String::from_utf8_lossy(name);
    if is_method && position == 1 {
        return error(lua, format!("calling '{name}' on bad self ({message})"));
    }
    let position = position as i64 - i64::from(is_method);
    error(lua, format!("bad argument #{position} to '{name}' ({message})"))
}

#[cold]
pub(crate) fn type_error(lua: &Lua<'_>, position: usize, expected: &str) -> Error {
    let found = if position > lua.argument_count() { "no value" } else { type_name(lua.argument(position)) };
    argument_error(lua, position, &format!("{expected} expected, got {found}"))
}

/// The error for a first argument that is none of the words that a function knows.
pub(crate) fn option_error(lua: &Lua<'_>, word: &[u8]) -> Error {
    argument_error(lua, 1, &format!("invalid option '{}'", String::from_utf8_lossy(as_name(word))))
}

/// The part of a name that errors quote. Its copies are not counted, so its length is bounded.
pub(crate) fn as_name(text: &[u8]) -> &[u8] {
    const MAX_NAME_BYTES: usize = 1 << 20;
    until_zero(text.get(..MAX_NAME_BYTES).unwrap_or(text))
}

pub(crate) fn type_name(value: Value<'_>) -> &'static str {
    match value {
        Value::Nil => "nil",
        Value::Boolean(_) => "boolean",
        Value::Number(_) => "number",
        Value::Text(_) => "string",
        Value::Table => "table",
        Value::Function => "function",
        Value::Coroutine => "thread",
        Value::Null => "userdata",
    }
}

/// Returns the slot of the table.
pub(crate) fn table_argument(lua: &Lua<'_>, position: usize) -> Result<usize> {
    if lua.argument(position) == Value::Table { Ok(position) } else { Err(type_error(lua, position, "table")) }
}

#[inline]
pub(crate) fn text_argument<'a>(lua: &Lua<'a>, position: usize) -> Result<&'a [u8]> {
    let mut value = lua.argument(position);
    if let Value::Number(_) = value {
        lua.coerce_to_text(position);
        value = lua.argument(position);
    }
    as_text(value).ok_or_else(|| type_error(lua, position, "string"))
}

pub(crate) fn optional_text<'a>(lua: &Lua<'a>, position: usize, default: &'a [u8]) -> Result<&'a [u8]> {
    if lua.argument(position) == Value::Nil { Ok(default) } else { text_argument(lua, position) }
}

#[inline]
pub(crate) fn number_argument(lua: &Lua<'_>, position: usize) -> Result<f64> {
    let number = if position > lua.argument_count() { None } else { lua.coerce_to_number(position) };
    number.ok_or_else(|| type_error(lua, position, "number"))
}

pub(crate) fn integer_argument(lua: &Lua<'_>, position: usize) -> Result<i64> {
    number_argument(lua, position).map(truncate)
}

pub(crate) fn optional_integer(lua: &Lua<'_>, position: usize, default: i64) -> Result<i64> {
    if lua.argument(position) == Value::Nil { Ok(default) } else { integer_argument(lua, position) }
}

pub(crate) fn is_true(value: Value<'_>) -> bool {
    !matches!(value, Value::Nil | Value::Boolean(false))
}

pub(crate) fn as_text(value: Value<'_>) -> Option<&[u8]> {
    if let Value::Text(text) = value { Some(text) } else { None }
}

pub(crate) fn as_number(value: Value<'_>) -> Option<f64> {
    if let Value::Number(number) = value { Some(number) } else { None }
}

/// The position in an array that a key stands for.
pub(crate) fn as_index(key: Value<'_>) -> Option<usize> {
    let number = as_number(key)?;
    let is_whole = number >= usize::MAX as f64 || number as usize as f64 == number;
    (is_whole && number >= 1.0).then_some(number as usize)
}

/// The bytes before the first zero, which is all that Redis sees of some strings.
pub(crate) fn until_zero(bytes: &[u8]) -> &[u8] {
    memchr::memchr(0, bytes).map_or(bytes, |end| bytes.split_at(end).0)
}

/// Pushes a string of any length, if there is room.
#[inline]
pub(crate) fn push_string(lua: &mut Lua<'_>, bytes: impl AsRef<[u8]>) -> Result<usize> {
    budget::make_room(lua, bytes.as_ref().len())?;
    Ok(lua.push_text(bytes))
}

/// Pushes a table for `length` items. It gets the size that it reaches in Redis, which adds them one by one: once a
/// script has removed an item, the result of `#` depends on that size.
pub(crate) fn push_array(lua: &mut Lua<'_>, length: usize) -> Result<usize> {
    const ITEM_BYTES: usize = 16;
    let capacity = if length == 0 { 0 } else { length.next_power_of_two() };
    budget::make_room(lua, capacity * ITEM_BYTES)?;
    Ok(lua.push_table(capacity))
}

/// Pushes the field `err` of a table that was thrown. It may come from a metatable.
pub(crate) fn push_error_text(lua: &mut Lua<'_>, table: usize) -> Result<usize> {
    let text = lua.push_copy(table);
    lua.push_text("err");
    lua.apply(1)?;
    Ok(text)
}

/// Replaces the value on top of the stack by a table that has it as its only field, and returns the slot.
pub(crate) fn wrap_in_table(lua: &mut Lua<'_>, name: &str) -> usize {
    let slot = lua.top();
    let table = lua.push_table(0);
    lua.push_copy(slot);
    lua.set_field(table, name);
    lua.replace(slot);
    slot
}

pub(crate) fn set_functions(lua: &mut Lua<'_>, table: usize, natives: &[(&str, Native)]) {
    for (name, native) in natives {
        lua.push_function(*native);
        lua.set_field(table, name);
    }
}

/// Whether the running function may have `count` results.
pub(crate) fn may_return(lua: &Lua<'_>, count: usize) -> bool {
    lua.argument_count().saturating_add(count) <= MAX_VALUES
}

/// Ends a function with one result, as do the following ones.
pub(crate) fn give_nil(lua: &mut Lua<'_>) -> Result<usize> {
    lua.push_nil();
    Ok(1)
}

pub(crate) fn give_boolean(lua: &mut Lua<'_>, is_true: bool) -> Result<usize> {
    lua.push_boolean(is_true);
    Ok(1)
}

#[inline]
pub(crate) fn give_number(lua: &mut Lua<'_>, number: f64) -> Result<usize> {
    lua.push_number(number);
    Ok(1)
}

pub(crate) fn give_string(lua: &mut Lua<'_>, bytes: impl AsRef<[u8]>) -> Result<usize> {
    push_string(lua, bytes)?;
    Ok(1)
}
