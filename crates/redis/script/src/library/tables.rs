//! `table.concat`. Lua's own function needs three times the memory of its result.

use crate::budget;
use crate::values::{error, give_string, optional_integer, optional_text, table_argument, type_name};
use crate::vm::{Lua, Native, Result};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[("concat", concatenate)];

fn concatenate(lua: &mut Lua<'_>) -> Result<usize> {
    let separator = optional_text(lua, 2, b"")?;
    let table = table_argument(lua, 1)?;
    let first = optional_integer(lua, 3, 1)? as i32;
    let last = optional_integer(lua, 4, lua.length(table).into())? as i32;
    let mut result = budget::buffer();
    for index in first..=last {
        let item = lua.push_item(table, index);
        let Some(text) = lua.coerce_to_text(item) else {
            let kind = type_name(lua.value(item));
            return Err(error(lua, format!("invalid value ({kind}) at index {index} in table for 'concat'")));
        };
        budget::append(lua, &mut result, text)?;
        if index < last && !separator.is_empty() {
            budget::append(lua, &mut result, separator)?;
        }
        lua.pop(1);
    }
    give_string(lua, result)
}
