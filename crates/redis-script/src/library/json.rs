//! The table `cjson` and its settings, which last until the end of the run.

use lua_types::LuaValue;
use lua_vm::state::LuaState;

use super::{json_decoder, json_encoder};
use crate::run::{self, JsonSettings};
use crate::values::{
    Native, Result, Table, argument, argument_count, argument_error, functions, give, give_number, give_string,
    integer_argument, is_nil, set_field, string, text_argument,
};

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
    ("new", |lua| library(lua).and_then(|library| give(lua, LuaValue::Table(library)))),
];

type Setting = fn(&mut JsonSettings) -> &mut usize;

pub(super) fn library(lua: &mut LuaState) -> Result<Table> {
    let library = functions(lua, FUNCTIONS)?;
    set_field(lua, library, "null", json_decoder::NULL)?;
    for (name, text) in [("_NAME", "cjson"), ("_VERSION", "2.1.0")] {
        let text = string(lua, text)?;
        set_field(lua, library, name, text)?;
    }
    Ok(library)
}

fn expect_one_argument(lua: &mut LuaState) -> Result<()> {
    if argument_count(lua) == 1 { Ok(()) } else { Err(argument_error(lua, 1, "expected 1 argument")) }
}

/// Changes a setting if there is a new value, and returns the one that is now in force.
fn update(setting: Setting, new: Option<usize>) -> usize {
    run::with(|run| {
        let value = setting(&mut run.json);
        *value = new.unwrap_or(*value);
        *value
    })
}

fn number_setting(lua: &mut LuaState, position: usize, (low, high): (i32, i32), setting: Setting) -> Result<usize> {
    let new = if is_nil(argument(lua, position)) { None } else { Some(integer_argument(lua, position)?) };
    if new.is_some_and(|new| new < low.into() || new > high.into()) {
        return Err(argument_error(lua, 1, &format!("expected integer between {low} and {high}")));
    }
    give_number(lua, update(setting, new.map(|new| new as usize)) as f64)
}

fn switch(lua: &mut LuaState, words: &[&str], setting: Setting) -> Result<usize> {
    let new = if is_nil(argument(lua, 1)) {
        None
    } else if let LuaValue::Bool(is_on) = argument(lua, 1) {
        Some(is_on.into())
    } else {
        let word = String::from_utf8_lossy(text_argument(lua, 1)?.as_bytes()).into_owned();
        let index = words.iter().position(|known| *known == word);
        Some(index.ok_or_else(|| argument_error(lua, 1, &format!("invalid option '{word}'")))?)
    };
    match update(setting, new) {
        index @ (0 | 1) => give(lua, LuaValue::Bool(index == 1)),
        _ => give_string(lua, "null"),
    }
}

fn sparse_array(lua: &mut LuaState) -> Result<usize> {
    // Missing arguments become nil, so that no result is taken for one.
    lua_vm::api::set_top(lua, 3)?;
    switch(lua, &["off", "on"], |it| &mut it.sparse_convert)?;
    number_setting(lua, 2, (0, i32::MAX), |it| &mut it.sparse_ratio)?;
    number_setting(lua, 3, (0, i32::MAX), |it| &mut it.sparse_safe)?;
    Ok(3)
}
