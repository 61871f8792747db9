//! Completes the few errors that the machine raises without their place, or in the words of a later Lua.

use lua_vm::state::LuaState;

use crate::values::{Result, argument, as_text, error, give, replace_argument, string};

/// A message handler. It replaces its argument too, so that another handler can start with it.
pub(crate) fn complete(lua: &mut LuaState) -> Result<usize> {
    if let Some(message) = as_text(argument(lua, 1)).and_then(|text| rename_userdata(text.as_bytes())) {
        let message = string(lua, message)?;
        replace_argument(lua, 1, message);
    }
    let text = as_text(argument(lua, 1));
    if let Some(message) = text.as_ref().and_then(|text| wording(text.as_bytes())) {
        // This names a place only if Lua code has failed and not a native function, which is what Lua does.
        let placed = error(lua, message);
        let placed = string(lua, placed.message_bytes().unwrap_or(message))?;
        replace_argument(lua, 1, placed);
    }
    give(lua, argument(lua, 1))
}

/// Lua 5.1 calls `cjson.null` a userdata, without saying which kind.
fn rename_userdata(message: &[u8]) -> Option<String> {
    let has = |words: &[u8]| memchr::memmem::find(message, words).is_some();
    let message = (has(b"light userdata") && has(b"attempt to ")).then_some(message)?;
    Some(str::from_utf8(message).ok()?.replace("light userdata", "userdata"))
}

fn wording(message: &[u8]) -> Option<&[u8]> {
    match message {
        b"table index is nil" | b"table index is NaN" => Some(message),
        b"'__index' chain too long; possible loop" => Some(b"loop in gettable"),
        b"'__newindex' chain too long; possible loop" => Some(b"loop in settable"),
        _ => message.starts_with(b"attempt to index a ").then_some(message),
    }
}
