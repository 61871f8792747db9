//! Lets only a function be the metamethod `__call`, as in Lua 5.1.
//!
//! The machine follows a chain of callable tables, and needs seconds for a cyclic one, which nothing can interrupt.
//! So it is made to look under another key, which scripts can neither make nor see. `setmetatable` copies a function
//! from `__call` to that key.

use lua_types::{GcRef, LuaString, LuaValue};
use lua_vm::state::LuaState;

use crate::values::{HIDDEN_KEY, Result, Table, field, set};

pub(crate) fn install(lua: &mut LuaState) {
    // Short strings are compared by their address, and this one is not among those that scripts share.
    let key = GcRef::new(LuaString::from_slice(HIDDEN_KEY));
    lua.external_root_value(LuaValue::Str(key));
    lua.global_mut().tmname.iter_mut().filter(|name| name.as_bytes() == b"__call").for_each(|name| *name = key);
}

/// Makes the `__call` of a metatable known to the machine.
pub(crate) fn register(lua: &mut LuaState, metatable: Table) -> Result<()> {
    let key = lua.global().tmname.iter().copied().find(|name| name.as_bytes() == HIDDEN_KEY);
    match (key, field(lua, metatable, "__call")?) {
        (Some(key), function @ LuaValue::Function(_)) => set(lua, metatable, LuaValue::Str(key), function),
        _ => Ok(()),
    }
}
