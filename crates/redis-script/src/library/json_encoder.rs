//! `cjson.encode`.

use lua_types::{LuaError, LuaValue};
use lua_vm::state::LuaState;

use super::formatter::significant_digits;
use crate::budget;
use crate::readonly::readable;
use crate::run::{self, JsonSettings};
use crate::values::{Result, Table, argument, as_number, as_text, entries, error, give_string, type_name};

pub(super) fn encode(lua: &mut LuaState) -> Result<usize> {
    let value = argument(lua, 1);
    let mut encoder = Encoder { lua, settings: run::with(|run| run.json), json: Vec::new() };
    encoder.write(value, 0)?;
    let json = encoder.json;
    budget::make_room(lua, json.len())?;
    give_string(lua, json)
}

struct Encoder<'a> {
    lua: &'a mut LuaState,
    settings: JsonSettings,
    json: Vec<u8>,
}

impl Encoder<'_> {
    fn refuse(&self, kind: &str, reason: &str) -> LuaError {
        error(self.lua, format!("Cannot serialise {kind}: {reason}"))
    }

    fn put(&mut self, text: impl AsRef<[u8]>) -> Result<()> {
        budget::append(self.lua, &mut self.json, text.as_ref())
    }

    fn write(&mut self, value: LuaValue, depth: usize) -> Result<()> {
        match value {
            LuaValue::Nil | LuaValue::LightUserData(_) => self.put("null"),
            LuaValue::Bool(is_true) => self.put(if is_true { "true" } else { "false" }),
            LuaValue::Int(number) => self.write_number(number as f64),
            LuaValue::Float(number) => self.write_number(number),
            LuaValue::Str(text) => self.write_string(text.as_bytes()),
            LuaValue::Table(table) => self.write_table(readable(table), depth + 1),
            LuaValue::Function(_) | LuaValue::UserData(_) | LuaValue::Thread(_) => {
                Err(self.refuse(type_name(value), "type not supported"))
            }
        }
    }

    fn write_number(&mut self, number: f64) -> Result<()> {
        match self.settings.encode_invalid_numbers {
            _ if number.is_finite() => self.put(significant_digits(number, self.settings.precision)),
            0 => Err(self.refuse("number", "must not be NaN or Inf")),
            1 => self.put(number.to_string().to_lowercase()),
            _ => self.put("null"),
        }
    }

    fn write_string(&mut self, text: &[u8]) -> Result<()> {
        let is_escaped = |byte: &u8| byte.is_ascii_control() || matches!(byte, b'"' | b'\\' | b'/');
        self.json.push(b'"');
        for piece in text.split_inclusive(is_escaped) {
            let Some((last, plain)) = piece.split_last().filter(|(last, _)| is_escaped(last)) else {
                self.put(piece)?;
                break;
            };
            self.put(plain)?;
            match last {
                b'"' | b'\\' | b'/' => self.json.extend([b'\\', *last]),
                0x08 => self.json.extend(b"\\b"),
                0x0c => self.json.extend(b"\\f"),
                b'\t' | b'\n' | b'\r' => self.json.extend(last.escape_ascii()),
                _ => self.json.extend(format!("\\u{last:04x}").bytes()),
            }
        }
        self.json.push(b'"');
        Ok(())
    }

    /// The length of the array that a table is written as, or `None` if it is an object. An empty table is an object.
    fn array_length(&mut self, table: Table) -> Result<Option<usize>> {
        let (mut length, mut count) = (0, 0_usize);
        for (key, _) in entries(table) {
            let Some(index) = as_number(key).filter(|key| key.fract() == 0.0 && *key >= 1.0) else { return Ok(None) };
            (length, count) = (length.max(index as usize), count + 1);
        }
        let JsonSettings { sparse_convert, sparse_ratio, sparse_safe, .. } = self.settings;
        let is_sparse = sparse_ratio > 0 && length > count.saturating_mul(sparse_ratio) && length > sparse_safe;
        if is_sparse && sparse_convert == 0 {
            return Err(self.refuse("table", "excessively sparse array"));
        }
        Ok((!is_sparse && length > 0).then_some(length))
    }

    fn write_table(&mut self, table: Table, depth: usize) -> Result<()> {
        if depth > self.settings.encode_max_depth.min(JsonSettings::MAX_DEPTH) {
            return Err(error(self.lua, format!("Cannot serialise, excessive nesting ({depth})")));
        }
        if let Some(length) = self.array_length(table)? {
            for index in 1..=length {
                self.json.push(if index == 1 { b'[' } else { b',' });
                self.write(table.get_int(index as i64), depth)?;
            }
            return self.put("]");
        }
        self.json.push(b'{');
        for (index, (key, value)) in entries(table).enumerate() {
            self.json.extend((index > 0).then_some(b','));
            match (as_text(key), as_number(key)) {
                (Some(text), _) => self.write_string(text.as_bytes())?,
                (_, Some(number)) => {
                    self.json.push(b'"');
                    self.write_number(number)?;
                    self.json.push(b'"');
                }
                _ => return Err(self.refuse(type_name(key), "table key must be a number or string")),
            }
            self.json.push(b':');
            self.write(value, depth)?;
        }
        self.put("}")
    }
}
