//! `cjson.encode`.

use crate::budget;
use crate::numbers::significant_digits;
use crate::run::{self, JsonSettings};
use crate::values::{as_index, as_number, as_text, error, give_string, type_name};
use crate::vm::{Error, Lua, Result, Value};

pub(super) fn encode(lua: &mut Lua<'_>) -> Result<usize> {
    let mut encoder = Encoder { settings: run::with(|run| run.json), json: budget::buffer() };
    encoder.write(lua, 1, 0)?;
    give_string(lua, encoder.json)
}

fn refuse(lua: &Lua<'_>, kind: &str, reason: &str) -> Error {
    error(lua, format!("Cannot serialise {kind}: {reason}"))
}

struct Encoder {
    settings: JsonSettings,
    json: Vec<u8>,
}

impl Encoder {
    fn put(&mut self, lua: &Lua<'_>, text: impl AsRef<[u8]>) -> Result<()> {
        budget::append(lua, &mut self.json, text.as_ref())
    }

    fn write(&mut self, lua: &mut Lua<'_>, slot: usize, depth: usize) -> Result<()> {
        match lua.value(slot) {
            Value::Nil | Value::Null => self.put(lua, "null"),
            Value::Boolean(is_true) => self.put(lua, if is_true { "true" } else { "false" }),
            Value::Number(number) => self.write_number(lua, number),
            Value::Text(text) => self.write_string(lua, text),
            Value::Table => self.write_table(lua, slot, depth + 1),
            value @ (Value::Function | Value::Coroutine) => Err(refuse(lua, type_name(value), "type not supported")),
        }
    }

    fn write_number(&mut self, lua: &Lua<'_>, number: f64) -> Result<()> {
        match self.settings.encode_invalid_numbers {
            _ if number.is_finite() => self.put(lua, significant_digits(number, self.settings.precision)),
            0 => Err(refuse(lua, "number", "must not be NaN or Inf")),
            1 => self.put(lua, number.to_string().to_lowercase()),
            _ => self.put(lua, "null"),
        }
    }

    fn write_string(&mut self, lua: &Lua<'_>, text: &[u8]) -> Result<()> {
        let is_escaped = |byte: &u8| byte.is_ascii_control() || matches!(byte, b'"' | b'\\' | b'/');
        self.put(lua, "\"")?;
        for piece in text.split_inclusive(is_escaped) {
            let Some((last, plain)) = piece.split_last().filter(|(last, _)| is_escaped(last)) else {
                self.put(lua, piece)?;
                break;
            };
            self.put(lua, plain)?;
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
    fn array_length(&mut self, lua: &mut Lua<'_>, table: usize) -> Result<Option<usize>> {
        let mut length = 0;
        let mut count = 0_usize;
        let has_only_indexes = lua.all_entries(table, |lua, key, _| {
            budget::spend(lua, 1)?;
            let Some(index) = as_index(lua.value(key)) else { return Ok(false) };
            // An index beyond 31 bits overflows in Redis, so a table with timestamps as keys becomes an object.
            length = if i32::try_from(index).is_ok() { length.max(index) } else { 0 };
            count += 1;
            Ok(true)
        })?;
        if !has_only_indexes {
            return Ok(None);
        }
        let JsonSettings { sparse_convert, sparse_ratio, sparse_safe, .. } = self.settings;
        let is_sparse = sparse_ratio > 0 && length > count.saturating_mul(sparse_ratio) && length > sparse_safe;
        if is_sparse && sparse_convert == 0 {
            return Err(refuse(lua, "table", "excessively sparse array"));
        }
        Ok((!is_sparse && length > 0).then_some(length))
    }

    fn write_table(&mut self, lua: &mut Lua<'_>, table: usize, depth: usize) -> Result<()> {
        if depth > self.settings.encode_max_depth.min(JsonSettings::MAX_DEPTH) {
            return Err(error(lua, format!("Cannot serialise, excessive nesting ({depth})")));
        }
        if let Some(length) = self.array_length(lua, table)? {
            for index in 1..=length {
                self.json.push(if index == 1 { b'[' } else { b',' });
                let item = lua.push_item(table, index as i32);
                self.write(lua, item, depth)?;
                lua.pop(1);
            }
            return self.put(lua, "]");
        }
        self.json.push(b'{');
        let start = self.json.len();
        lua.all_entries(table, |lua, key, value| {
            if self.json.len() > start {
                self.json.push(b',');
            }
            let key = lua.value(key);
            match (as_text(key), as_number(key)) {
                (Some(text), _) => self.write_string(lua, text)?,
                (_, Some(number)) => {
                    self.json.push(b'"');
                    self.write_number(lua, number)?;
                    self.json.push(b'"');
                }
                _ => return Err(refuse(lua, type_name(key), "table key must be a number or string")),
            }
            self.json.push(b':');
            self.write(lua, value, depth)?;
            Ok(true)
        })?;
        self.put(lua, "}")
    }
}
