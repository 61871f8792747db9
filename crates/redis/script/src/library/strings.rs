//! The functions of the table `string` that build a string byte by byte in Lua's own library, which takes three
//! times the memory of the result.

use crate::budget;
use crate::values::{give_string, integer_argument, text_argument};
use crate::vm::{Lua, Native, Result};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("lower", |lua| transform(lua, <[u8]>::make_ascii_lowercase)),
    ("rep", repeat),
    ("reverse", |lua| transform(lua, <[u8]>::reverse)),
    ("upper", |lua| transform(lua, <[u8]>::make_ascii_uppercase)),
];

fn transform(lua: &mut Lua<'_>, change: fn(&mut [u8])) -> Result<usize> {
    let text = text_argument(lua, 1)?;
    budget::make_room(lua, text.len())?;
    let mut bytes = text.to_vec();
    change(&mut bytes);
    give_string(lua, bytes)
}

fn repeat(lua: &mut Lua<'_>) -> Result<usize> {
    let text = text_argument(lua, 1)?;
    let count = (integer_argument(lua, 2)? as i32).max(0) as usize;
    budget::make_room(lua, text.len().saturating_mul(count))?;
    give_string(lua, if text.is_empty() { Vec::new() } else { text.repeat(count) })
}
