//! Tables that no script can change.
//!
//! The machine has no such thing, so a script gets a view: an empty table whose hidden metatable reads from the real
//! one and refuses to write. Functions that bypass metatables must go through [`readable`] or [`writable`].

use lua_types::{LuaTable, LuaValue};
use lua_vm::state::LuaState;

use crate::values::{Result, Table, as_table, error, functions, plain_error, set, set_field};

const REFUSAL: &str = "Attempt to modify a readonly table";

/// The key of the real table in the metatable of a view. No script can make this value.
const CONTENT: LuaValue = LuaValue::LightUserData(std::ptr::dangling_mut());

/// A view of `content`, for which `getmetatable` returns `shown_metatable`.
pub(crate) fn view_with(lua: &mut LuaState, content: Table, shown_metatable: LuaValue) -> Result<LuaValue> {
    let metatable = functions(lua, &[("__newindex", |lua| Err(error(lua, REFUSAL)))])?;
    set_field(lua, metatable, "__index", LuaValue::Table(content))?;
    set_field(lua, metatable, "__metatable", shown_metatable)?;
    set(lua, metatable, CONTENT, LuaValue::Table(content))?;
    let view = lua.new_table();
    view.set_metatable(Some(metatable));
    Ok(LuaValue::Table(view))
}

pub(crate) fn view(lua: &mut LuaState, content: Table) -> Result<LuaValue> {
    view_with(lua, content, LuaValue::Nil)
}

fn content(table: Table) -> Option<Table> {
    as_table(LuaTable::get(&*table.metatable()?, &CONTENT))
}

pub(crate) fn is_view(table: Table) -> bool {
    content(table).is_some()
}

/// The table that has the entries of `table`. It must not be given to the script.
pub(crate) fn readable(table: Table) -> Table {
    content(table).unwrap_or(table)
}

/// Fails for a view.
pub(crate) fn writable(table: Table) -> Result<Table> {
    if is_view(table) { Err(plain_error(REFUSAL)) } else { Ok(table) }
}
