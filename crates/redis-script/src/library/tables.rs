//! The table `table`. A few keys can give a table a length of billions, so every loop counts its steps.

use lua_types::LuaValue;
use lua_vm::api;
use lua_vm::state::LuaState;

use crate::budget;
use crate::readonly::{readable, writable};
use crate::values::{
    Native, Result, Table, argument, argument_count, as_number, entries, error, function_argument, give, give_number,
    give_string, integer_argument, is_nil, is_true, next_entry, optional_integer, replace_argument, set_item,
    table_argument, text_argument, to_text, type_name,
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

const INVALID_ORDER: &str = "invalid order function for sorting";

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

/// The quicksort of Lua 5.1, step by step, because the order of equal items and the errors depend on its steps.
fn sort(lua: &mut LuaState) -> Result<usize> {
    let table = table_argument(lua, 1)?;
    if !is_nil(argument(lua, 2)) {
        function_argument(lua, 2)?;
    }
    // The third place keeps the pivot from the collector.
    api::set_top(lua, 3)?;
    sort_range(lua, table, 1, table.getn() as i64).map(|()| 0)
}

fn sort_range(lua: &mut LuaState, table: Table, mut low: i64, mut high: i64) -> Result<()> {
    while low < high {
        order(lua, table, low, high)?;
        let middle = low.midpoint(high);
        if high - low > 1 && !order(lua, table, low, middle)? {
            order(lua, table, middle, high)?;
        }
        if high - low <= 2 {
            break;
        }
        let pivot = partition(lua, table, low, high)?;
        // Only the smaller part is sorted by recursion, which bounds the depth.
        if pivot - low < high - pivot {
            sort_range(lua, table, low, pivot - 1)?;
            low = pivot + 1;
        } else {
            sort_range(lua, table, pivot + 1, high)?;
            high = pivot - 1;
        }
    }
    Ok(())
}

/// Returns where the middle item ends up. An invalid comparison sees an item beyond the range before it is refused.
fn partition(lua: &mut LuaState, table: Table, low: i64, high: i64) -> Result<i64> {
    let pivot = table.get_int(low.midpoint(high));
    replace_argument(lua, 3, pivot);
    swap(lua, table, low.midpoint(high), high - 1)?;
    let (mut left, mut right) = (low, high - 1);
    loop {
        left += 1;
        while is_less(lua, table.get_int(left), pivot)? {
            if left > high {
                return Err(error(lua, INVALID_ORDER));
            }
            left += 1;
        }
        right -= 1;
        while is_less(lua, pivot, table.get_int(right))? {
            if right < low {
                return Err(error(lua, INVALID_ORDER));
            }
            right -= 1;
        }
        if right < left {
            return swap(lua, table, high - 1, left).map(|()| left);
        }
        swap(lua, table, left, right)?;
    }
}

/// Puts two items in order, and returns whether they had to be swapped.
fn order(lua: &mut LuaState, table: Table, first: i64, second: i64) -> Result<bool> {
    let is_reversed = is_less(lua, table.get_int(second), table.get_int(first))?;
    if is_reversed {
        swap(lua, table, first, second)?;
    }
    Ok(is_reversed)
}

fn swap(lua: &mut LuaState, table: Table, first: i64, second: i64) -> Result<()> {
    let item = table.get_int(first);
    set_item(lua, table, first, table.get_int(second))?;
    set_item(lua, table, second, item)
}

/// Compares with the second argument of `sort`, if there is one.
fn is_less(lua: &mut LuaState, left: LuaValue, right: LuaValue) -> Result<bool> {
    budget::spend(lua, 1)?;
    if is_nil(argument(lua, 2)) {
        return lua.less_than(&left, &right);
    }
    [argument(lua, 2), left, right].into_iter().for_each(|value| lua.push(value));
    api::call_k(lua, 2, 1, 0, None)?;
    Ok(is_true(lua.pop()))
}
