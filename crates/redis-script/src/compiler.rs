//! From source text to a function. Bytecode is never loaded.

use lua_types::{GcRef, LuaClosure, LuaError, LuaLClosure, LuaProto, LuaStatus, LuaValue};
use lua_vm::api;
use lua_vm::state::LuaState;
use lua_vm::zio::ZIO;

use crate::rewriter;
use crate::values::{Result, plain_error};

/// Nothing can interrupt the parser, so this bounds its time. BullMQ's largest script has 40 kB.
const MAX_SOURCE_BYTES: usize = 1 << 20;

/// The parser's time is quadratic in the number of strings and of jumps, and it counts variables in 15 bits. Each of
/// these takes at least one word.
const MAX_WORDS: usize = 30_000;

/// At each `...` the parser goes through all the code that it has made for the function. This bounds their number times
/// the length of the source.
const MAX_RESCANNED_BYTES: usize = 100 << 20;

/// The first byte of bytecode.
const ESCAPE: u8 = 0x1b;

pub(crate) fn install(lua: &mut LuaState) {
    lua.global_mut().parser_hook = Some(parse);
}

fn parse(lua: &mut LuaState, input: &mut ZIO, name: &[u8], first: i32) -> Result<GcRef<LuaLClosure>> {
    let parsed = lua_parse::parse(lua, lua_parse::DynData::default(), input, name, first)?;
    let code = rewriter::rewrite(lua, &parsed)?;
    Ok(lua.new_lclosure(code, code.upvalues.len()))
}

/// Compiles `source`. The collector may run meanwhile, and does not know of the result.
pub(crate) fn compile(lua: &mut LuaState, source: &[u8], name: &[u8]) -> Result<GcRef<LuaLClosure>> {
    if source.len() > MAX_SOURCE_BYTES {
        return Err(plain_error(&format!("the script is longer than {MAX_SOURCE_BYTES} bytes")));
    }
    if count_words(source) > MAX_WORDS {
        return Err(plain_error(&format!("the script has more than {MAX_WORDS} words")));
    }
    if memchr::memmem::find_iter(source, b"...").count() * source.len() > MAX_RESCANNED_BYTES {
        return Err(plain_error("the script has too many '...' for its length"));
    }
    // After a space, bytecode is mere text with a syntax error.
    let mut text = Some(if source.first() == Some(&ESCAPE) { [b" ", source].concat() } else { source.to_vec() });
    let status = api::load(lua, Box::new(move |_| Ok(text.take())), Some(name), Some(b"t"))?;
    match (status, lua.pop()) {
        (LuaStatus::Ok, LuaValue::Function(LuaClosure::Lua(closure))) => Ok(closure),
        (_, message) => Err(LuaError::Syntax(message)),
    }
}

/// Counts names, numbers and whatever may start a string, also within comments and strings.
fn count_words(source: &[u8]) -> usize {
    let is_letter = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let names = source.split(|byte| !is_letter(byte)).filter(|name| !name.is_empty()).count();
    let long_strings = source.windows(2).filter(|pair| matches!(*pair, b"[[" | b"[=")).count();
    names + long_strings + memchr::memchr2_iter(b'"', b'\'', source).count() / 2
}

/// Makes a function of compiled code, which shares nothing with earlier ones and sees `globals`.
pub(crate) fn instantiate(lua: &mut LuaState, code: GcRef<LuaProto>, globals: LuaValue) -> LuaValue {
    let closure = lua.new_lclosure(code, code.upvalues.len());
    // The only variable that a whole script takes from outside is the table of globals.
    closure.upvals.iter().for_each(|variable| variable.set(lua.new_upval_closed(globals)));
    LuaValue::Function(LuaClosure::Lua(closure))
}
