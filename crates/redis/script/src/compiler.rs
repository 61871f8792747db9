//! From source text to a function. Bytecode is never loaded.

use std::ffi::CString;

use crate::values::as_name;
use crate::vm::{Error, Lua, Result};

/// Nothing can interrupt the parser, so this bounds its time. BullMQ's largest script has 40 kB.
const MAX_SOURCE_BYTES: usize = 1 << 20;

/// The parser's time is quadratic in the number of jumps, and of constants whose hashes collide. Each of these takes at
/// least one word.
const MAX_WORDS: usize = 30_000;

/// Pushes the function for `source`, or else the error.
pub(crate) fn compile(lua: &mut Lua<'_>, source: &[u8], name: &[u8]) -> Result<()> {
    if source.len() > MAX_SOURCE_BYTES {
        lua.push_text(format!("the script is longer than {MAX_SOURCE_BYTES} bytes"));
        return Err(Error::Thrown);
    }
    if source.len() > MAX_WORDS && count_words(source) > MAX_WORDS {
        lua.push_text(format!("the script has more than {MAX_WORDS} words"));
        return Err(Error::Thrown);
    }
    let name = CString::new(as_name(name)).expect("a name ends before its first zero byte");
    lua.load(source, &name)
}

/// Counts names, numbers and whatever may start a string, also within comments and strings.
fn count_words(source: &[u8]) -> usize {
    let is_letter = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let names = source.split(|byte| !is_letter(byte)).filter(|name| !name.is_empty()).count();
    let long_strings = source.windows(2).filter(|pair| matches!(*pair, b"[[" | b"[=")).count();
    names + long_strings + memchr::memchr2_iter(b'"', b'\'', source).count() / 2
}
