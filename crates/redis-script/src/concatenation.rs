//! The check of the memory budget before each concatenation.
//!
//! The machine allocates the result of `..` unasked. One instruction can join a hundred large strings, and a few dozen
//! can double a string until the node has no memory, all before the hook is called. A hook at every instruction would
//! slow every script down, so the code of each function is rewritten to call [`check`] first. That is also the
//! only place where a NaN can be given its sign.

use lua_types::LuaValue;
use lua_vm::state::LuaState;

use crate::budget;
use crate::values::{Result, argument, as_number, as_text, to_text};

/// Shorter results are left to the hook.
const SMALL_BYTES: usize = 4096;

/// Its argument is the number of operands, which lie on the stack just below the function itself.
pub(crate) fn check(lua: &mut LuaState) -> Result<usize> {
    let count = as_number(argument(lua, 1)).unwrap_or_default() as i32;
    let end = lua.current_call_info().func;
    let bytes = (1..=count).filter_map(|back| as_text(lua.get_at(end - back))).map(|text| text.len()).sum();
    if bytes > SMALL_BYTES {
        budget::make_room(lua, bytes)?;
    }
    // The machine would write a NaN without its sign. A metamethod must still get the number.
    let operands = || (1..=count).map(|back| lua.get_at(end - back));
    if operands().filter_map(as_number).any(f64::is_nan)
        && operands().all(|operand| as_text(operand).is_some() || as_number(operand).is_some())
    {
        for back in 1..=count {
            let text = to_text(lua, lua.get_at(end - back))?;
            lua.set_at(end - back, text.map_or(LuaValue::Nil, LuaValue::Str));
        }
    }
    Ok(0)
}
