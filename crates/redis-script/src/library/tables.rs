//! The table `table`. A few keys can give a table a length of billions, so every loop counts its steps.

use lua_types::{LuaClosure, LuaValue};
use lua_vm::api;
use lua_vm::state::LuaState;

use crate::budget;
use crate::readonly::{readable, writable};
use crate::values::{
    FIRST_CAPTURED, Native, Result, argument, argument_count, as_number, closure, entries, error, function,
    function_argument, give, give_number, give_string, integer_argument, is_nil, next_entry, optional_integer,
    replace_argument, set_item, table_argument, text_argument, to_text, type_name,
};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("concat", concatenate),
    ("foreach", for_each),
    ("foreachi", for_each_item),
    ("getn", |lua| table_argument(lua, 1).and_then(|table| give_number(lua, table.getn() as f64))),
    ("insert", insert),
    ("maxn", greatest_index),
    ("remove", remove),
    ("setn", |lua| Err(error(lua, "'setn' is obsolete"))),
    ("sort", sort),
];

fn concatenate(lua: &mut LuaState) -> Result<usize> {
    let separator = if is_nil(argument(lua, 2)) { None } else { Some(text_argument(lua, 2)?) };
    let table = table_argument(lua, 1)?;
    let (first, last) = (optional_integer(lua, 3, 1)?, optional_integer(lua, 4, table.getn() as i64)?);
    let mut result = Vec::new();
    for index in first..=last {
        let item = table.get_int(index);
        let Some(text) = to_text(lua, item)? else {
            return Err(error(
                lua,
                format!("invalid value ({}) at index {index} in table for 'concat'", type_name(item)),
            ));
        };
        budget::append(lua, &mut result, text.as_bytes())?;
        if let Some(separator) = separator.filter(|_| index < last) {
            budget::append(lua, &mut result, separator.as_bytes())?;
        }
    }
    budget::make_room(lua, result.len())?;
    give_string(lua, result)
}

/// Calls the second argument. If its result is not nil, it stays on the stack and ends the loop.
fn visit(lua: &mut LuaState, key: LuaValue, value: LuaValue) -> Result<bool> {
    budget::spend(lua, 1)?;
    [argument(lua, 2), key, value].into_iter().for_each(|value| lua.push(value));
    api::call_k(lua, 2, 1, 0, None)?;
    let result = lua.pop();
    if !is_nil(result) {
        lua.push(result);
    }
    Ok(!is_nil(result))
}

fn for_each(lua: &mut LuaState) -> Result<usize> {
    let table = readable(table_argument(lua, 1)?);
    function_argument(lua, 2)?;
    let mut previous = LuaValue::Nil;
    while let Some((key, value)) = next_entry(table, previous)? {
        // The function may delete the key, which must outlive the call.
        lua.push(key);
        if visit(lua, key, value)? {
            return Ok(1);
        }
        previous = lua.pop();
    }
    Ok(0)
}

fn for_each_item(lua: &mut LuaState) -> Result<usize> {
    let table = table_argument(lua, 1)?;
    function_argument(lua, 2)?;
    for index in 1..=table.getn() as i64 {
        if visit(lua, LuaValue::Float(index as f64), table.get_int(index))? {
            return Ok(1);
        }
    }
    Ok(0)
}

fn insert(lua: &mut LuaState) -> Result<usize> {
    let table = writable(table_argument(lua, 1)?)?;
    let end = (table.getn() as i64).saturating_add(1);
    let position = match argument_count(lua) {
        2 => end,
        3 => integer_argument(lua, 2)?,
        _ => return Err(error(lua, "wrong number of arguments to 'insert'")),
    };
    for index in (position..end).rev() {
        budget::spend(lua, 1)?;
        set_item(lua, table, index + 1, table.get_int(index))?;
    }
    set_item(lua, table, position, argument(lua, argument_count(lua)))?;
    Ok(0)
}

fn remove(lua: &mut LuaState) -> Result<usize> {
    let table = table_argument(lua, 1)?;
    let last = table.getn() as i64;
    let position = optional_integer(lua, 2, last)?;
    // This also covers a read-only table, whose length is zero.
    if !(1..=last).contains(&position) {
        return Ok(0);
    }
    let removed = table.get_int(position);
    for index in position..last {
        budget::spend(lua, 1)?;
        set_item(lua, table, index, table.get_int(index + 1))?;
    }
    set_item(lua, table, last, LuaValue::Nil)?;
    give(lua, removed)
}

fn greatest_index(lua: &mut LuaState) -> Result<usize> {
    let table = table_argument(lua, 1)?;
    budget::spend_bytes(lua, table.buffer_bytes())?;
    give_number(lua, entries(table).filter_map(|(key, _)| as_number(key)).fold(0.0, f64::max))
}

/// The machine sorts, with a comparison that is counted. The hook already counts one that is written in Lua.
fn sort(lua: &mut LuaState) -> Result<usize> {
    table_argument(lua, 1)?;
    api::set_top(lua, 2)?;
    if is_nil(argument(lua, 2)) {
        lua.pop();
        let comparison = function(lua, is_less);
        lua.push(comparison);
    } else if !matches!(function_argument(lua, 2)?, LuaValue::Function(LuaClosure::Lua(_))) {
        let comparison = closure(lua, call_counted, &[argument(lua, 2)]);
        replace_argument(lua, 2, comparison);
    }
    lua_stdlib::table_lib::sort(lua).map_err(|failure| match failure.message_bytes() {
        // The machine names no place in this one.
        Some(text @ b"invalid order function for sorting") => error(lua, text),
        _ => failure,
    })
}

fn is_less(lua: &mut LuaState) -> Result<usize> {
    budget::spend(lua, 1)?;
    let is_less = lua.less_than(&argument(lua, 1), &argument(lua, 2))?;
    give(lua, LuaValue::Bool(is_less))
}

fn call_counted(lua: &mut LuaState) -> Result<usize> {
    budget::spend(lua, 1)?;
    api::push_value(lua, FIRST_CAPTURED);
    lua.insert(1)?;
    api::call_k(lua, 2, 1, 0, None).map(|()| 1)
}
