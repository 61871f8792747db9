//! The global functions that differ from the machine's own.

use lua_types::{LuaError, LuaTable, LuaValue};
use lua_vm::api;
use lua_vm::debug::{self, LuaDebug};
use lua_vm::state::LuaState;

use crate::readonly::{is_view, readable, writable};
use crate::values::{
    FIRST_CAPTURED, NULL_TEXT, Native, Result, any_argument, argument, argument_count, argument_error, as_number,
    as_table, as_text, closure, error, field, function, function_argument, give, give_all, give_number, give_string,
    integer_argument, is_nil, is_true, next_entry, optional_integer, plain_error, replace_argument, reserve_results,
    set, set_field, string, table_argument, text_argument, to_number, to_text, trim_number, until_zero,
};
use crate::{budget, callable, compiler, errors};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("assert", assert),
    ("collectgarbage", collect_garbage),
    ("error", throw),
    ("gcinfo", heap_kilobytes),
    ("getmetatable", get_metatable),
    ("ipairs", indexed_pairs),
    ("load", load),
    ("loadstring", load_string),
    ("pairs", pairs),
    ("pcall", protected_call),
    ("rawget", raw_get),
    ("rawset", raw_set),
    ("select", select),
    ("setmetatable", set_metatable),
    ("tonumber", convert_to_number),
    ("tostring", convert_to_string),
    ("unpack", unpack),
    ("xpcall", handled_call),
];

/// Asks a call for all its results.
const ALL_RESULTS: i32 = -1;

fn assert(lua: &mut LuaState) -> Result<usize> {
    if is_true(any_argument(lua, 1)?) {
        return Ok(argument_count(lua));
    }
    let message = if is_nil(argument(lua, 2)) { None } else { Some(text_argument(lua, 2)?) };
    Err(error(lua, message.as_ref().map_or(&b"assertion failed!"[..], |message| until_zero(message.as_bytes()))))
}

/// The second argument says how many calls back the place is that a text starts with.
fn throw(lua: &mut LuaState) -> Result<usize> {
    let (thrown, level) = (argument(lua, 1), optional_integer(lua, 2, 1)? as i32);
    let Some(text) = to_text(lua, thrown)?.filter(|_| level > 0) else { return Err(LuaError::from_value(thrown)) };
    let (mut place, mut message) = (LuaDebug::default(), Vec::new());
    if debug::get_stack(lua, level, &mut place) && debug::get_info(lua, b"Sl", &mut place) && place.currentline > 0 {
        message.extend_from_slice(until_zero(&place.short_src));
        message.extend_from_slice(format!(":{}: ", place.currentline).as_bytes());
    }
    message.extend_from_slice(text.as_bytes());
    Err(LuaError::from_value(string(lua, message)?))
}

/// The collector's settings outlive a script, so attempts to change them do nothing.
fn collect_garbage(lua: &mut LuaState) -> Result<usize> {
    let option = if is_nil(argument(lua, 1)) { None } else { Some(text_argument(lua, 1)?) };
    match option.as_ref().map_or(&b"collect"[..], |option| option.as_bytes()) {
        b"collect" => budget::collect(lua).and_then(|()| give_number(lua, 0.0)),
        b"count" => {
            let heap_bytes = lua.global().total_bytes();
            give_number(lua, heap_bytes as f64 / 1024.0)
        }
        b"step" => give(lua, LuaValue::Bool(true)),
        b"stop" | b"restart" => give_number(lua, 0.0),
        b"setpause" | b"setstepmul" => give_number(lua, 200.0),
        other => Err(argument_error(lua, 1, &format!("invalid option '{}'", String::from_utf8_lossy(other)))),
    }
}

fn heap_kilobytes(lua: &mut LuaState) -> Result<usize> {
    let heap_bytes = lua.global().total_bytes();
    give_number(lua, (heap_bytes / 1024) as f64)
}

fn load(lua: &mut LuaState) -> Result<usize> {
    let reader = function_argument(lua, 1)?;
    let mut source = Vec::new();
    loop {
        lua.push(reader);
        if let Err(error) = budget::holding(source.len(), || lua.protected_call(0, 1, 0)) {
            return give_failure(lua, LuaValue::Nil, error);
        }
        let piece = lua.pop();
        match to_text(lua, piece)? {
            Some(piece) if !piece.is_empty() => budget::append(lua, &mut source, piece.as_bytes())?,
            None if !is_nil(piece) => {
                return give_failure(lua, LuaValue::Nil, error(lua, "reader function must return a string"));
            }
            _ => return give_compiled(lua, &source, b"=(load)"),
        }
    }
}

fn load_string(lua: &mut LuaState) -> Result<usize> {
    let source = text_argument(lua, 1)?;
    give_compiled(lua, source.as_bytes(), source.as_bytes())
}

/// The second argument, if there is one, names the code in errors.
fn give_compiled(lua: &mut LuaState, source: &[u8], default_name: &[u8]) -> Result<usize> {
    let name = if is_nil(argument(lua, 2)) { None } else { Some(text_argument(lua, 2)?) };
    budget::make_room(lua, source.len())?;
    budget::spend(lua, source.len())?;
    match compiler::compile(lua, source, name.as_ref().map_or(default_name, |name| name.as_bytes())) {
        Ok(closure) => {
            let globals = lua.global().globals;
            let function = compiler::instantiate(lua, closure.proto, globals);
            give(lua, function)
        }
        Err(error) => give_failure(lua, LuaValue::Nil, error),
    }
}

/// Returns a caught error after `flag`, unless a budget is used up.
fn give_failure(lua: &mut LuaState, flag: LuaValue, error: LuaError) -> Result<usize> {
    let count = give_all(lua, &[flag, error.into_value()])?;
    // The text of the error may be a copy of a large string.
    budget::make_room(lua, 0).map(|()| count)
}

/// Scripts from before Redis 7 expect a failed command to throw a string, so its table is replaced by its text.
fn protected_call(lua: &mut LuaState) -> Result<usize> {
    let handler = function(lua, errors::complete);
    lua.push(handler);
    lua.insert(1)?;
    if argument_count(lua) == 1 {
        // Without an argument, Redis calls the `true` that it has prepared as the first result.
        return give_failure(lua, LuaValue::Bool(false), plain_error("attempt to call a boolean value"));
    }
    let Err(error) = lua.protected_call(argument_count(lua) as i32 - 2, ALL_RESULTS, 1) else {
        replace_argument(lua, 1, LuaValue::Bool(true));
        return Ok(argument_count(lua));
    };
    let mut thrown = error.into_value();
    if let Some(table) = as_table(thrown) {
        let text = field(lua, table, "err")?;
        if as_text(text).is_some() || as_number(text).is_some() {
            thrown = text;
        }
    }
    give_failure(lua, LuaValue::Bool(false), LuaError::Runtime(thrown))
}

fn handled_call(lua: &mut LuaState) -> Result<usize> {
    let handler = any_argument(lua, 2)?;
    // Anything but a function, even a callable table, fails once there is an error to handle.
    let handler = if matches!(handler, LuaValue::Function(_)) { handler } else { LuaValue::Nil };
    let handler = closure(lua, complete_and_handle, &[handler]);
    replace_argument(lua, 2, handler);
    api::set_top(lua, 2)?;
    lua.push(LuaValue::Bool(true));
    lua.push(argument(lua, 1));
    match lua.protected_call(0, ALL_RESULTS, 2) {
        Ok(()) => Ok(argument_count(lua) - 2),
        Err(error) => give_failure(lua, LuaValue::Bool(false), error),
    }
}

fn complete_and_handle(lua: &mut LuaState) -> Result<usize> {
    api::push_value(lua, FIRST_CAPTURED);
    errors::complete(lua)?;
    api::call_k(lua, 1, 1, 0, None).map(|()| 1)
}

pub(super) fn next(lua: &mut LuaState) -> Result<usize> {
    match next_entry(readable(table_argument(lua, 1)?), argument(lua, 2))? {
        Some((key, value)) => give_all(lua, &[key, value]),
        None => give(lua, LuaValue::Nil),
    }
}

fn pairs(lua: &mut LuaState) -> Result<usize> {
    let results = [function(lua, next), LuaValue::Table(table_argument(lua, 1)?), LuaValue::Nil];
    give_all(lua, &results)
}

fn indexed_pairs(lua: &mut LuaState) -> Result<usize> {
    let results = [function(lua, next_item), LuaValue::Table(table_argument(lua, 1)?), LuaValue::Float(0.0)];
    give_all(lua, &results)
}

fn next_item(lua: &mut LuaState) -> Result<usize> {
    let index = integer_argument(lua, 2)?.saturating_add(1);
    let item = table_argument(lua, 1)?.get_int(index);
    if is_nil(item) { Ok(0) } else { give_all(lua, &[LuaValue::Float(index as f64), item]) }
}

fn select(lua: &mut LuaState) -> Result<usize> {
    let count = argument_count(lua) as i64;
    if as_text(argument(lua, 1)).is_some_and(|text| text.as_bytes().starts_with(b"#")) {
        return give_number(lua, (count - 1) as f64);
    }
    let index = integer_argument(lua, 1)?;
    let first = if index < 0 { count + index } else { index.min(count) };
    if first < 1 { Err(argument_error(lua, 1, "index out of range")) } else { Ok((count - first) as usize) }
}

fn raw_get(lua: &mut LuaState) -> Result<usize> {
    let (table, key) = (readable(table_argument(lua, 1)?), any_argument(lua, 2)?);
    give(lua, LuaTable::get(&table, &key))
}

fn raw_set(lua: &mut LuaState) -> Result<usize> {
    let (table, key, value) = (table_argument(lua, 1)?, any_argument(lua, 2)?, any_argument(lua, 3)?);
    set(lua, writable(table)?, key, value)?;
    give(lua, LuaValue::Table(table))
}

fn get_metatable(lua: &mut LuaState) -> Result<usize> {
    let value = any_argument(lua, 1)?;
    let metatable = if api::get_metatable(lua, 1) { as_table(lua.pop()) } else { None };
    let Some(metatable) = metatable else { return give(lua, LuaValue::Nil) };
    let shown = field(lua, metatable, "__metatable")?;
    // The metatable of a view stays hidden even if there is none to show in its place.
    let is_hidden = !is_nil(shown) || as_table(value).is_some_and(is_view);
    give(lua, if is_hidden { shown } else { LuaValue::Table(metatable) })
}

fn set_metatable(lua: &mut LuaState) -> Result<usize> {
    let (table, new) = (table_argument(lua, 1)?, argument(lua, 2));
    if argument_count(lua) < 2 || !matches!(new, LuaValue::Nil | LuaValue::Table(_)) {
        return Err(argument_error(lua, 2, "nil or table expected"));
    }
    if let Some(old) = writable(table)?.metatable()
        && !is_nil(field(lua, old, "__metatable")?)
    {
        return Err(error(lua, "cannot change a protected metatable"));
    }
    api::set_top(lua, 2)?;
    let Some(new) = as_table(new) else { return lua.set_metatable(1).map(|()| 1) };
    callable::register(lua, new)?;
    // No table becomes weak, because a chain of weak keys keeps the collector busy for a quadratic time that nothing
    // can interrupt. The mode is read only when the metatable is set, so it is hidden for that moment.
    let mode = field(lua, new, "__mode")?;
    if is_nil(mode) {
        return lua.set_metatable(1).map(|()| 1);
    }
    set_field(lua, new, "__mode", LuaValue::Bool(false))?;
    lua.set_metatable(1)?;
    set_field(lua, new, "__mode", mode).map(|()| 1)
}

fn convert_to_number(lua: &mut LuaState) -> Result<usize> {
    let (value, radix) = (any_argument(lua, 1)?, optional_integer(lua, 2, 10)?);
    if radix == 10 {
        return give(lua, to_number(value).map_or(LuaValue::Nil, LuaValue::Float));
    }
    let text = text_argument(lua, 1)?;
    if !(2..=36).contains(&radix) {
        return Err(argument_error(lua, 2, "base out of range"));
    }
    let digits = trim_number(text.as_bytes());
    let (is_negative, digits) = match digits {
        [sign @ (b'-' | b'+'), rest @ ..] => (*sign == b'-', rest),
        _ => (false, digits),
    };
    let digits = if let (16, [b'0', b'x' | b'X', rest @ ..]) = (radix, digits) { rest } else { digits };
    let number = digits.iter().try_fold(0_u64, |sum, digit| {
        Some(sum.saturating_mul(radix as u64).saturating_add(char::from(*digit).to_digit(radix as u32)?.into()))
    });
    let number = number.filter(|_| !digits.is_empty()).map(|it| if is_negative { it.wrapping_neg() } else { it });
    give(lua, number.map_or(LuaValue::Nil, |number| LuaValue::Float(number as f64)))
}

fn convert_to_string(lua: &mut LuaState) -> Result<usize> {
    let value = any_argument(lua, 1)?;
    match to_text(lua, value)? {
        Some(text) => give(lua, LuaValue::Str(text)),
        None if matches!(value, LuaValue::LightUserData(_)) => give_string(lua, NULL_TEXT),
        None => lua.to_display_string(1).map(|_| 1),
    }
}

fn unpack(lua: &mut LuaState) -> Result<usize> {
    let table = table_argument(lua, 1)?;
    let (first, last) = (optional_integer(lua, 2, 1)?, optional_integer(lua, 3, table.getn() as i64)?);
    if first > last {
        return Ok(0);
    }
    let count = (last.abs_diff(first) as usize).saturating_add(1);
    if !reserve_results(lua, count) {
        return Err(error(lua, "too many results to unpack"));
    }
    budget::spend(lua, count)?;
    (first..=last).for_each(|index| lua.push(table.get_int(index)));
    Ok(count)
}
