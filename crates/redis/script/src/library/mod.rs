//! Everything that a script can call.
//!
//! Lua's own functions are kept where `vm/hooks.h` and the allocator bound their work. The others are replaced here,
//! and the libraries that Redis adds are written here.

mod base;
mod bit;
mod json;
mod json_decoder;
mod json_encoder;
mod matcher;
mod math;
mod message_pack;
mod os;
mod patterns;
mod redis;
mod strings;
mod structs;
mod tables;

pub(crate) use self::math::random_state;
use crate::values::{as_name, error, set_functions, text_argument, wrap_in_table};
use crate::vm::{Lua, Result, Value};

/// Lua's basic functions that reach files, the environments of other scripts, or finalizers.
const REMOVED: [&str; 6] = ["dofile", "getfenv", "loadfile", "newproxy", "print", "setfenv"];

/// Adds the entries of a library to the table in a slot.
type Fill = fn(&mut Lua<'_>, usize);

const LIBRARIES: [(&str, Fill); 10] = [
    ("bit", |lua, library| set_functions(lua, library, bit::FUNCTIONS)),
    ("cjson", json::fill),
    ("cmsgpack", message_pack::fill),
    ("coroutine", |_, _| {}),
    ("math", |lua, library| set_functions(lua, library, math::FUNCTIONS)),
    ("os", |lua, library| set_functions(lua, library, os::FUNCTIONS)),
    ("redis", redis::fill),
    ("string", fill_string),
    ("struct", |lua, library| set_functions(lua, library, structs::FUNCTIONS)),
    ("table", |lua, library| set_functions(lua, library, tables::FUNCTIONS)),
];

/// Completes the globals, and makes every table read-only that a script can reach from them.
pub(crate) fn install(lua: &mut Lua<'_>) {
    let globals = lua.push_globals();
    for name in REMOVED {
        lua.push_nil();
        lua.set_field(globals, name);
    }
    set_functions(lua, globals, base::FUNCTIONS);

    for (name, fill) in LIBRARIES {
        let original = lua.push_field(globals, name);
        let library = if lua.value(original) == Value::Table { original } else { lua.push_table(0) };
        fill(lua, library);
        lua.freeze(library);
        lua.set_field(globals, name);
    }
    lua.push_field(globals, "redis");
    lua.set_field(globals, "server");

    let any_string = lua.push_text("");
    lua.push_field(globals, "string");
    set_fallback(lua, any_string);

    lua.push_function(refuse_unknown_global);
    set_fallback(lua, globals);
    lua.freeze(globals);
}

fn fill_string(lua: &mut Lua<'_>, library: usize) {
    set_functions(lua, library, strings::FUNCTIONS);
    set_functions(lua, library, patterns::FUNCTIONS);
    lua.push_field(library, "gmatch");
    lua.set_field(library, "gfind");
}

/// Pops the `__index` for a new, read-only metatable of the value in `slot`.
fn set_fallback(lua: &mut Lua<'_>, slot: usize) {
    let metatable = wrap_in_table(lua, "__index");
    lua.freeze(metatable);
    lua.set_metatable(slot);
}

fn refuse_unknown_global(lua: &mut Lua<'_>) -> Result<usize> {
    let Ok(name) = text_argument(lua, 2) else {
        return Err(error(lua, "Second argument to luaProtectedTableError must be a string or number"));
    };
    let start = b"Script attempted to access nonexistent global variable '";
    Err(error(lua, [start, as_name(name), b"'"].concat()))
}
