//! Arguments, results and errors of functions written in Rust. Nothing here runs the collector.

use std::cell::RefCell;

use lua_types::closure::LuaCClosure;
use lua_types::{GcRef, LuaClosure, LuaError, LuaString, LuaTable, LuaValue};
use lua_vm::prelude::LuaTableRefExt;
use lua_vm::state::LuaState;
use lua_vm::{api, debug, object};

use crate::budget;

pub(crate) type Result<T> = std::result::Result<T, LuaError>;
pub(crate) type Table = GcRef<LuaTable>;
pub(crate) type Text = GcRef<LuaString>;

/// A function that Lua can call. It pushes its results and returns how many they are.
pub(crate) type Native = fn(&mut LuaState) -> Result<usize>;

/// How many arguments and results a native function may have together. Scripts probe for this limit of Redis' Lua.
const MAX_VALUES: usize = 8000;

/// The index at which a native function finds the first value that it has captured. The next ones lie below.
pub(crate) const FIRST_CAPTURED: i32 = -1_001_001;

/// The text of a key that is left out when a table is traversed.
pub(crate) const HIDDEN_KEY: &[u8] = b"\0the metamethod __call";

/// How Redis writes `cjson.null`, which is the only light userdata that a script can have.
pub(crate) const NULL_TEXT: &str = "userdata: (nil)";

/// An error that starts with the place of the call.
pub(crate) fn error(lua: &LuaState, message: impl AsRef<[u8]>) -> LuaError {
    debug::c_api_runtime(lua, message.as_ref().to_vec())
}

/// An error that names no place.
pub(crate) fn plain_error(message: &str) -> LuaError {
    LuaError::RuntimeMsg(message.as_bytes().into())
}

pub(crate) fn argument_error(lua: &mut LuaState, position: usize, message: &str) -> LuaError {
    debug::arg_error_impl(lua, position as i32, message.as_bytes())
}

pub(crate) fn type_error(lua: &mut LuaState, position: usize, expected: &str) -> LuaError {
    let found = if position > argument_count(lua) { "no value" } else { type_name(argument(lua, position)) };
    argument_error(lua, position, &format!("{expected} expected, got {found}"))
}

pub(crate) fn type_name(value: LuaValue) -> &'static str {
    match value {
        LuaValue::Nil => "nil",
        LuaValue::Bool(_) => "boolean",
        LuaValue::Int(_) | LuaValue::Float(_) => "number",
        LuaValue::Str(_) => "string",
        LuaValue::Table(_) => "table",
        LuaValue::Function(_) => "function",
        LuaValue::UserData(_) | LuaValue::LightUserData(_) => "userdata",
        LuaValue::Thread(_) => "thread",
    }
}

pub(crate) fn argument_count(lua: &LuaState) -> usize {
    api::get_top(lua) as usize
}

/// The first argument has the position 1. A missing one is nil.
pub(crate) fn argument(lua: &LuaState, position: usize) -> LuaValue {
    if position > argument_count(lua) { LuaValue::Nil } else { api::positive_index_value(lua, position as i32) }
}

pub(crate) fn replace_argument(lua: &mut LuaState, position: usize, value: LuaValue) {
    lua.set_at(lua.current_call_info().func + position as i32, value);
}

pub(crate) fn any_argument(lua: &mut LuaState, position: usize) -> Result<LuaValue> {
    if position > argument_count(lua) {
        return Err(argument_error(lua, position, "value expected"));
    }
    Ok(argument(lua, position))
}

pub(crate) fn table_argument(lua: &mut LuaState, position: usize) -> Result<Table> {
    as_table(argument(lua, position)).ok_or_else(|| type_error(lua, position, "table"))
}

pub(crate) fn function_argument(lua: &mut LuaState, position: usize) -> Result<LuaValue> {
    let value = argument(lua, position);
    if matches!(value, LuaValue::Function(_)) { Ok(value) } else { Err(type_error(lua, position, "function")) }
}

/// A number is replaced on the stack by its digits, which keeps them from the collector.
pub(crate) fn text_argument(lua: &mut LuaState, position: usize) -> Result<Text> {
    let text = to_text(lua, argument(lua, position))?.ok_or_else(|| type_error(lua, position, "string"))?;
    replace_argument(lua, position, LuaValue::Str(text));
    Ok(text)
}

pub(crate) fn number_argument(lua: &mut LuaState, position: usize) -> Result<f64> {
    to_number(argument(lua, position)).ok_or_else(|| type_error(lua, position, "number"))
}

pub(crate) fn integer_argument(lua: &mut LuaState, position: usize) -> Result<i64> {
    number_argument(lua, position).map(truncate)
}

pub(crate) fn optional_integer(lua: &mut LuaState, position: usize, default: i64) -> Result<i64> {
    if is_nil(argument(lua, position)) { Ok(default) } else { integer_argument(lua, position) }
}

/// Cuts off the fraction. What is out of range becomes the lowest integer, as it does in Redis on x86.
pub(crate) fn truncate(number: f64) -> i64 {
    if number.abs() < -(i64::MIN as f64) { number as i64 } else { i64::MIN }
}

pub(crate) fn is_nil(value: LuaValue) -> bool {
    matches!(value, LuaValue::Nil)
}

pub(crate) fn is_true(value: LuaValue) -> bool {
    !matches!(value, LuaValue::Nil | LuaValue::Bool(false))
}

pub(crate) fn as_table(value: LuaValue) -> Option<Table> {
    if let LuaValue::Table(table) = value { Some(table) } else { None }
}

pub(crate) fn as_text(value: LuaValue) -> Option<Text> {
    if let LuaValue::Str(text) = value { Some(text) } else { None }
}

/// Lua 5.1 has one type of number, but the machine keeps some, such as the keys of tables, as integers.
pub(crate) fn as_number(value: LuaValue) -> Option<f64> {
    if let LuaValue::Float(number) = value {
        Some(number)
    } else if let LuaValue::Int(number) = value {
        Some(number as f64)
    } else {
        None
    }
}

/// A number, or the number that a string spells.
pub(crate) fn to_number(value: LuaValue) -> Option<f64> {
    let Some(text) = as_text(value) else { return as_number(value) };
    let text = trim_number(text.as_bytes());
    read_number(text).filter(|(_, length)| *length == text.len()).map(|(number, _)| number)
}

/// The part of a string that must spell a number. C stops at a zero byte, and takes a vertical tab for a space.
pub(crate) fn trim_number(text: &[u8]) -> &[u8] {
    let is_visible = |byte: &u8| !matches!(byte, b' ' | b'\t'..=b'\r');
    let text = until_zero(text);
    let ends = text.iter().position(is_visible).zip(text.iter().rposition(is_visible));
    ends.and_then(|(first, last)| text.get(first..=last)).unwrap_or_default()
}

/// Reads the longest number that `text` starts with, as C's `strtod` does, and returns it with its length.
pub(crate) fn read_number(text: &[u8]) -> Option<(f64, usize)> {
    let rest = |at: usize| text.get(at..).unwrap_or_default();
    let has = |at: usize, word: &[u8]| rest(at).get(..word.len()).is_some_and(|it| it.eq_ignore_ascii_case(word));
    let skip_sign = |at: usize| at + usize::from(has(at, b"+") || has(at, b"-"));
    let skip_digits =
        |at: usize, radix| at + rest(at).iter().take_while(|byte| char::from(**byte).is_digit(radix)).count();
    let start = skip_sign(0);
    let sign = if has(0, b"-") { -1.0 } else { 1.0 };
    if has(start, b"inf") {
        return Some((f64::INFINITY.copysign(sign), start + if has(start, b"infinity") { 8 } else { 3 }));
    }
    if has(start, b"nan") {
        let name = rest(start + 4).iter().take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b'_').count();
        let is_named = has(start + 3, b"(") && has(start + 4 + name, b")");
        return Some((f64::NAN.copysign(sign), if is_named { start + 5 + name } else { start + 3 }));
    }
    let first_digit = start + if has(start, b"0x.") { 3 } else { 2 };
    let is_hexadecimal = has(start, b"0x") && skip_digits(first_digit, 16) > first_digit;
    let (first, radix, mark) = if is_hexadecimal { (start + 2, 16, b"p") } else { (start, 10, b"e") };
    let whole = skip_digits(first, radix);
    let mantissa = if has(whole, b".") { skip_digits(whole + 1, radix) } else { whole };
    let exponent = skip_sign(mantissa + 1);
    let end = skip_digits(exponent, 10);
    let end = if has(mantissa, mark) && end > exponent { end } else { mantissa };
    if !is_hexadecimal {
        return Some((str::from_utf8(text.get(..end)?).ok()?.parse().ok()?, end));
    }
    // Commands refuse a number that is out of range, where Lua takes zero or infinity.
    let is_tiny = has(mantissa, b"p-") || redis_resp::parse_double(text.get(..mantissa)?) == Some(0.0);
    let limit = if is_tiny { 0.0 } else { f64::INFINITY };
    Some((redis_resp::parse_double(text.get(..end)?).unwrap_or(sign * limit), end))
}

/// A string, or the digits of a number.
pub(crate) fn to_text(lua: &mut LuaState, value: LuaValue) -> Result<Option<Text>> {
    match as_number(value) {
        // The machine leaves out the sign, which `0/0` has on x86.
        Some(number) if number.is_nan() && number.is_sign_negative() => lua.intern_str(b"-nan").map(Some),
        Some(number) => object::num_to_string(lua, &LuaValue::Float(number)).map(Some),
        None => Ok(as_text(value)),
    }
}

/// The bytes before the first zero, which is all that Redis sees of some strings.
pub(crate) fn until_zero(bytes: &[u8]) -> &[u8] {
    bytes.split(|byte| *byte == 0).next().unwrap_or_default()
}

pub(crate) fn string(lua: &mut LuaState, bytes: impl AsRef<[u8]>) -> Result<LuaValue> {
    budget::expect_string(lua, bytes.as_ref().len());
    lua.intern_str(bytes.as_ref()).map(LuaValue::Str)
}

pub(crate) fn function(lua: &mut LuaState, native: Native) -> LuaValue {
    LuaValue::Function(LuaClosure::LightC(lua.register_c_function(native, true)))
}

/// A function that finds `captured` from [`FIRST_CAPTURED`] on. The machine's own constructor adds an entry to its list
/// of native functions each time, which is neither counted nor ever freed.
pub(crate) fn closure(lua: &mut LuaState, native: Native, captured: &[LuaValue]) -> LuaValue {
    let func = lua.register_c_function(native, true);
    let closure = GcRef::new(LuaCClosure { func, upvalues: RefCell::new(captured.to_vec()) });
    closure.account_buffer(closure.buffer_bytes() as isize);
    LuaValue::Function(LuaClosure::C(closure))
}

/// Writes to a table without asking its metatable.
pub(crate) fn set(lua: &mut LuaState, table: Table, key: LuaValue, value: LuaValue) -> Result<()> {
    lua.gc_table_barrier_back(&table, &key);
    lua.gc_table_barrier_back(&table, &value);
    LuaTableRefExt::raw_set(&table, lua, key, value)
}

pub(crate) fn set_item(lua: &mut LuaState, table: Table, index: i64, value: LuaValue) -> Result<()> {
    set(lua, table, LuaValue::Int(index), value)
}

pub(crate) fn set_field(lua: &mut LuaState, table: Table, name: &str, value: LuaValue) -> Result<()> {
    let key = string(lua, name)?;
    set(lua, table, key, value)
}

/// Reads from a table without asking its metatable.
pub(crate) fn field(lua: &mut LuaState, table: Table, name: &str) -> Result<LuaValue> {
    Ok(LuaTable::get(&table, &string(lua, name)?))
}

/// A new table with one field.
pub(crate) fn record(lua: &mut LuaState, name: &str, value: LuaValue) -> Result<Table> {
    let table = lua.new_table();
    set_field(lua, table, name, value)?;
    Ok(table)
}

/// A new table of functions.
pub(crate) fn functions(lua: &mut LuaState, natives: &[(&str, Native)]) -> Result<Table> {
    let table = lua.new_table();
    for (name, native) in natives {
        let value = function(lua, *native);
        set_field(lua, table, name, value)?;
    }
    Ok(table)
}

/// The keys of a table with their values, in the order of `next`.
pub(crate) fn entries(table: Table) -> impl Iterator<Item = (LuaValue, LuaValue)> {
    let after = move |key| next_entry(table, key).ok().flatten();
    std::iter::successors(after(LuaValue::Nil), move |(key, _)| after(*key))
}

/// The entry after that of `key`, or the first one for nil.
pub(crate) fn next_entry(table: Table, mut key: LuaValue) -> Result<Option<(LuaValue, LuaValue)>> {
    // The table keeps a whole number as an integer, and finds its place only in that form.
    if let LuaValue::Float(number) = key
        && number as i64 as f64 == number
    {
        key = LuaValue::Int(number as i64);
    }
    loop {
        match table.try_next_pair(&key)? {
            Some((hidden @ LuaValue::Str(text), _)) if text.as_bytes() == HIDDEN_KEY => key = hidden,
            // The machine would compute with an integer as Lua 5.4 does.
            Some((LuaValue::Int(index), value)) => return Ok(Some((LuaValue::Float(index as f64), value))),
            entry => return Ok(entry),
        }
    }
}

/// Makes room on the stack for `count` more results, if a function may have that many.
pub(crate) fn reserve_results(lua: &mut LuaState, count: usize) -> bool {
    argument_count(lua).saturating_add(count) <= MAX_VALUES && api::check_stack(lua, count as i32)
}

/// Ends a function with one result.
pub(crate) fn give(lua: &mut LuaState, value: LuaValue) -> Result<usize> {
    lua.push(value);
    Ok(1)
}

pub(crate) fn give_number(lua: &mut LuaState, number: f64) -> Result<usize> {
    give(lua, LuaValue::Float(number))
}

pub(crate) fn give_string(lua: &mut LuaState, bytes: impl AsRef<[u8]>) -> Result<usize> {
    let value = string(lua, bytes)?;
    give(lua, value)
}

/// Ends a function with a few results.
pub(crate) fn give_all(lua: &mut LuaState, values: &[LuaValue]) -> Result<usize> {
    values.iter().for_each(|value| lua.push(*value));
    Ok(values.len())
}
