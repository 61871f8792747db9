//! The global functions that differ from Lua's own.

use crate::values::{
    error, give_boolean, give_number, may_return, option_error, optional_integer, optional_text, push_error_text,
    table_argument, text_argument, type_error,
};
use crate::vm::{Error, Lua, Native, Result, Value};
use crate::{budget, compiler};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("collectgarbage", collect_garbage),
    ("load", load),
    ("loadstring", load_string),
    ("pcall", protected_call),
    ("unpack", unpack),
];

/// The collector's settings outlive a script, so attempts to change them do nothing.
fn collect_garbage(lua: &mut Lua<'_>) -> Result<usize> {
    let option = optional_text(lua, 1, b"collect")?;
    optional_integer(lua, 2, 0)?;
    match option {
        b"collect" => budget::collect(lua).and_then(|()| give_number(lua, 0.0)),
        b"count" => give_number(lua, lua.meter().heap_bytes() as f64 / 1024.0),
        b"step" => give_boolean(lua, true),
        b"stop" | b"restart" => give_number(lua, 0.0),
        b"setpause" | b"setstepmul" => give_number(lua, 200.0),
        other => Err(option_error(lua, other)),
    }
}

/// The whole source is read first, so that no Lua code runs in the middle of the parser (CVE-2025-49844).
fn load(lua: &mut Lua<'_>) -> Result<usize> {
    let name = optional_text(lua, 2, b"=(load)")?;
    if lua.argument(1) != Value::Function {
        return Err(type_error(lua, 1, "function"));
    }
    let mut source = Vec::new();
    loop {
        let piece = lua.push_copy(1);
        if let Err(error) = lua.meter().holding(source.len(), || lua.call(0, None)) {
            return give_failure(lua, error);
        }
        // This is the piece if the reader has returned nothing.
        lua.push_nil();
        match lua.coerce_to_text(piece) {
            Some(text) if !text.is_empty() => budget::append(lua, &mut source, text)?,
            None if lua.value(piece) != Value::Nil => {
                return give_failure(lua, error(lua, "reader function must return a string"));
            }
            _ => return give_compiled(lua, &source, name),
        }
        lua.pop(lua.top() - lua.argument_count());
    }
}

fn load_string(lua: &mut Lua<'_>) -> Result<usize> {
    let source = text_argument(lua, 1)?;
    let name = optional_text(lua, 2, source)?;
    give_compiled(lua, source, name)
}

fn give_compiled(lua: &mut Lua<'_>, source: &[u8], name: &[u8]) -> Result<usize> {
    budget::spend(lua, source.len())?;
    match compiler::compile(lua, source, name) {
        Ok(()) => Ok(1),
        Err(error) => give_failure(lua, error),
    }
}

/// Returns nil and a caught error, unless a budget is used up.
fn give_failure(lua: &mut Lua<'_>, error: Error) -> Result<usize> {
    let thrown = match error {
        Error::Message(text) => lua.push_text(text),
        Error::Thrown | Error::Handled => lua.top(),
        Error::Exhausted => return Err(error),
    };
    lua.push_nil();
    lua.push_copy(thrown);
    Ok(2)
}

/// Scripts from before Redis 7 expect a failed command to throw a string, so its table is replaced by its text.
fn protected_call(lua: &mut Lua<'_>) -> Result<usize> {
    let count = lua.argument_count();
    budget::make_room(lua, 0)?;
    budget::spend(lua, count)?;
    lua.push_boolean(true);
    for position in 1..=count {
        lua.push_copy(position);
    }
    // Without an argument this calls the `true`, as Redis does.
    match lua.call(count.saturating_sub(1), None) {
        Ok(()) => return Ok(lua.top() - count),
        Err(Error::Handled) => {}
        Err(error) => return Err(error),
    }
    let mut thrown = lua.top();
    if lua.value(thrown) == Value::Table {
        let text = push_error_text(lua, thrown)?;
        if matches!(lua.value(text), Value::Text(_) | Value::Number(_)) {
            thrown = text;
        }
    }
    lua.push_boolean(false);
    lua.push_copy(thrown);
    Ok(2)
}

/// Lua's own function lets the number of results overflow (CVE-2025-46817).
fn unpack(lua: &mut Lua<'_>) -> Result<usize> {
    let table = table_argument(lua, 1)?;
    let first = optional_integer(lua, 2, 1)? as i32;
    let last = optional_integer(lua, 3, lua.length(table).into())? as i32;
    if first > last {
        return Ok(0);
    }
    let count = (last.abs_diff(first) as usize).saturating_add(1);
    if !may_return(lua, count) {
        return Err(error(lua, "too many results to unpack"));
    }
    budget::spend(lua, count)?;
    lua.push_items(table, first..=last);
    Ok(count)
}
