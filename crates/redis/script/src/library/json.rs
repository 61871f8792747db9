//! The table `cjson` and its settings, which last until the end of the run.

use super::{json_decoder, json_encoder};
use crate::run::{self, JsonSettings};
use crate::values::{
    argument_error, give_boolean, give_number, give_string, integer_argument, option_error, set_functions,
    text_argument,
};
use crate::vm::{Lua, Native, Result, Value};

const FUNCTIONS: &[(&str, Native)] = &[
    ("encode", |lua| expect_one_argument(lua).and_then(|()| json_encoder::encode(lua))),
    ("decode", |lua| expect_one_argument(lua).and_then(|()| json_decoder::decode(lua))),
    ("encode_sparse_array", sparse_array),
    ("encode_max_depth", |lua| number_setting(lua, 1, (1, i32::MAX), |it| &mut it.encode_max_depth)),
    ("decode_max_depth", |lua| number_setting(lua, 1, (1, i32::MAX), |it| &mut it.decode_max_depth)),
    ("encode_number_precision", |lua| number_setting(lua, 1, (1, 14), |it| &mut it.precision)),
    ("encode_keep_buffer", |lua| switch(lua, &["off", "on"], |it| &mut it.keep_buffer)),
    ("encode_invalid_numbers", |lua| switch(lua, &["off", "on", "null"], |it| &mut it.encode_invalid_numbers)),
    ("decode_invalid_numbers", |lua| switch(lua, &["off", "on"], |it| &mut it.decode_invalid_numbers)),
    ("new", new_library),
];

type Setting = fn(&mut JsonSettings) -> &mut usize;

pub(super) fn fill(lua: &mut Lua<'_>, library: usize) {
    set_functions(lua, library, FUNCTIONS);
    lua.push_null();
    lua.set_field(library, "null");
    for (name, text) in [("_NAME", "cjson"), ("_VERSION", "2.1.0")] {
        lua.push_text(text);
        lua.set_field(library, name);
    }
}

fn new_library(lua: &mut Lua<'_>) -> Result<usize> {
    let library = lua.push_table(0);
    fill(lua, library);
    Ok(1)
}

fn expect_one_argument(lua: &mut Lua<'_>) -> Result<()> {
    if lua.argument_count() == 1 { Ok(()) } else { Err(argument_error(lua, 1, "expected 1 argument")) }
}

/// Changes a setting if there is a new value, and returns the one that is now in force.
fn update(setting: Setting, new: Option<usize>) -> usize {
    run::with(|run| {
        let value = setting(&mut run.json);
        *value = new.unwrap_or(*value);
        *value
    })
}

fn number_setting(lua: &mut Lua<'_>, position: usize, (low, high): (i32, i32), setting: Setting) -> Result<usize> {
    let new = if lua.argument(position) == Value::Nil { None } else { Some(integer_argument(lua, position)?) };
    if new.is_some_and(|new| new < low.into() || new > high.into()) {
        return Err(argument_error(lua, 1, &format!("expected integer between {low} and {high}")));
    }
    give_number(lua, update(setting, new.map(|new| new as usize)) as f64)
}

fn switch(lua: &mut Lua<'_>, words: &[&str], setting: Setting) -> Result<usize> {
    let new = if lua.argument(1) == Value::Nil {
        None
    } else if let Value::Boolean(is_on) = lua.argument(1) {
        Some(is_on.into())
    } else {
        let word = text_argument(lua, 1)?;
        let index = words.iter().position(|known| known.as_bytes() == word);
        Some(index.ok_or_else(|| option_error(lua, word))?)
    };
    match update(setting, new) {
        index @ (0 | 1) => give_boolean(lua, index == 1),
        _ => give_string(lua, "null"),
    }
}

fn sparse_array(lua: &mut Lua<'_>) -> Result<usize> {
    switch(lua, &["off", "on"], |it| &mut it.sparse_convert)?;
    number_setting(lua, 2, (0, i32::MAX), |it| &mut it.sparse_ratio)?;
    number_setting(lua, 3, (0, i32::MAX), |it| &mut it.sparse_safe)?;
    Ok(3)
}
