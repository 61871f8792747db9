//! Everything that a script can call.
//!
//! The machine's own library is used only for functions that neither loop nor allocate beyond the size of their
//! arguments. The others are written here, so that they obey the budgets.

mod base;
mod bit;
mod formatter;
mod json;
mod json_decoder;
mod json_encoder;
mod matcher;
mod math;
mod message_pack;
mod patterns;
mod redis;
mod strings;
mod structs;
mod tables;

use lua_types::{LuaError, LuaType, LuaValue};
use lua_vm::state::LuaState;

pub(crate) use self::math::random_state;
use crate::readonly;
use crate::values::{
    Result, Table, argument, as_table, closure, error, field, functions, give_number, record, set_field, to_number,
    to_text, until_zero,
};

/// What is taken over from the machine's basic functions.
const ADOPTED: [&str; 3] = ["_VERSION", "rawequal", "type"];

/// The global variables, which the collector keeps for as long as the machine lives.
pub(crate) struct Globals {
    pub(crate) content: Table,
    /// What scripts see.
    pub(crate) view: LuaValue,
}

pub(crate) fn install(lua: &mut LuaState) -> Result<Globals> {
    lua_stdlib::base::open(lua)?;
    let original = as_table(lua.pop()).ok_or(LuaError::Error)?;
    let content = functions(lua, base::FUNCTIONS)?;
    // As a closure, it differs from the function that `pairs` returns, as it does in Lua 5.1.
    let next = closure(lua, base::next, &[]);
    set_field(lua, content, "next", next)?;
    for name in ADOPTED {
        let value = field(lua, original, name)?;
        set_field(lua, content, name, value)?;
    }
    let libraries: [(&[&str], Table); 8] = [
        (&["redis", "server"], redis::library(lua)?),
        (&["string"], functions(lua, &[strings::FUNCTIONS, patterns::FUNCTIONS].concat())?),
        (&["table"], functions(lua, tables::FUNCTIONS)?),
        (&["math"], math::library(lua)?),
        (&["cjson"], json::library(lua)?),
        (&["cmsgpack"], message_pack::library(lua)?),
        (&["bit"], functions(lua, bit::FUNCTIONS)?),
        (&["struct"], functions(lua, structs::FUNCTIONS)?),
    ];
    for (names, library) in libraries {
        let view = readonly::view(lua, library)?;
        names.iter().try_for_each(|name| set_field(lua, content, name, view))?;
    }
    install_string_methods(lua, content)?;

    let metatable = functions(lua, &[("__index", refuse_unknown_global)])?;
    content.set_metatable(Some(metatable));
    let shown_metatable = readonly::view(lua, metatable)?;
    let view = readonly::view_with(lua, content, shown_metatable)?;
    set_field(lua, content, "_G", view)?;
    // This roots the globals, lets `loadstring` find them, and leaves the machine's other functions out of reach.
    lua.global_mut().globals = view;
    Ok(Globals { content, view })
}

fn install_string_methods(lua: &mut LuaState, globals: Table) -> Result<()> {
    let methods = field(lua, globals, "string")?;
    let shown = record(lua, "__index", methods)?;
    let shown = readonly::view(lua, shown)?;
    let metatable = string_arithmetic(lua)?;
    set_field(lua, metatable, "__index", methods)?;
    set_field(lua, metatable, "__metatable", shown)?;
    if let Some(slot) = lua.global_mut().mt.get_mut(LuaType::String as usize) {
        *slot = Some(metatable);
    }
    Ok(())
}

/// The machine leaves arithmetic on strings of digits to their metatable.
fn string_arithmetic(lua: &mut LuaState) -> Result<Table> {
    use lua_stdlib::string_lib::{arith_add, arith_div, arith_mul, arith_pow, arith_sub, arith_unm};
    functions(
        lua,
        &[
            ("__add", arith_add),
            ("__sub", arith_sub),
            ("__mul", arith_mul),
            ("__div", arith_div),
            ("__mod", string_remainder),
            ("__pow", arith_pow),
            ("__unm", arith_unm),
        ],
    )
}

fn string_remainder(lua: &mut LuaState) -> Result<usize> {
    match (to_number(argument(lua, 1)), to_number(argument(lua, 2))) {
        (Some(left), Some(right)) => give_number(lua, left - (left / right).floor() * right),
        _ => lua_stdlib::string_lib::arith_mod(lua),
    }
}

fn refuse_unknown_global(lua: &mut LuaState) -> Result<usize> {
    let Some(name) = to_text(lua, argument(lua, 2))? else {
        return Err(error(lua, "Second argument to luaProtectedTableError must be a string or number"));
    };
    let start = b"Script attempted to access nonexistent global variable '";
    Err(error(lua, [start, until_zero(name.as_bytes()), b"'"].concat()))
}
