//! The conversions between replies and Lua's values.

use bytes::Bytes;
use lua_types::LuaValue;
use lua_vm::state::LuaState;
use redis_resp::{Protocol, Reply, format_double};

use crate::budget;
use crate::values::{
    Result, Table, as_number, as_table, as_text, entries, field, is_nil, record, set, set_field, set_item, string,
    truncate, until_zero,
};

/// A reply is encoded and dropped by recursion, also on threads with small stacks.
const MAX_DEPTH: usize = 200;

/// The table that stands for an error. A text of one word gets the code `ERR`.
pub(crate) fn error_table(lua: &mut LuaState, text: &[u8]) -> Result<Table> {
    let text = until_zero(text);
    let (code, mut message) = memchr::memchr(b' ', text).map_or((&b"ERR "[..], text), |space| text.split_at(space + 1));
    while let [b'\r' | b'\n', rest @ ..] | [rest @ .., b'\r' | b'\n'] = message {
        message = rest;
    }
    let text = string(lua, [code, message].concat())?;
    record(lua, "err", text)
}

/// The value that a script gets for the reply of a command, when it speaks `protocol`.
pub(crate) fn to_value(lua: &mut LuaState, reply: &Reply, protocol: Protocol) -> Result<LuaValue> {
    use Protocol::{Resp2, Resp3};
    budget::step(lua, 0)?;
    let (name, value) = match (reply, protocol) {
        (Reply::Integer(number), _) => return Ok(LuaValue::Float(*number as f64)),
        (Reply::Bulk(bytes), _) | (Reply::BigNumber(bytes) | Reply::Verbatim(_, bytes), Resp2) => {
            return string(lua, bytes);
        }
        (Reply::Null | Reply::NullArray, Resp2) => return Ok(LuaValue::Bool(false)),
        (Reply::Null | Reply::NullArray, Resp3) => return Ok(LuaValue::Nil),
        (Reply::Boolean(is_true), Resp2) => return Ok(LuaValue::Float(u8::from(*is_true).into())),
        (Reply::Boolean(is_true), Resp3) => return Ok(LuaValue::Bool(*is_true)),
        (Reply::Double(number), Resp2) => return string(lua, format_double(*number)),
        (Reply::Array(items) | Reply::Push(items), _) | (Reply::Set(items), Resp2) => {
            return to_list(lua, items.len(), items.iter(), protocol);
        }
        (Reply::Map(pairs), Resp2) => {
            return to_list(lua, pairs.len() * 2, pairs.iter().flat_map(|(key, value)| [key, value]), protocol);
        }
        (Reply::Error(text), _) => {
            let table = error_table(lua, text)?;
            set_field(lua, table, "ignore_error_stats_update", LuaValue::Bool(true))?;
            return Ok(LuaValue::Table(table));
        }
        (Reply::Status(text), _) => ("ok", string(lua, text)?),
        (Reply::Double(number), Resp3) => ("double", LuaValue::Float(*number)),
        (Reply::BigNumber(digits), Resp3) => ("big_number", string(lua, digits)?),
        (Reply::Map(pairs), Resp3) => ("map", to_map(lua, pairs.iter().map(|(key, value)| (key, value)))?),
        (Reply::Set(items), Resp3) => ("set", to_map(lua, items.iter().map(|item| (item, &Reply::Boolean(true))))?),
        (Reply::Verbatim(format, text), Resp3) => {
            let (format, text) = (string(lua, format)?, string(lua, text)?);
            let table = record(lua, "string", text)?;
            set_field(lua, table, "format", format)?;
            ("verbatim_string", LuaValue::Table(table))
        }
    };
    record(lua, name, value).map(LuaValue::Table)
}

fn to_list<'a>(
    lua: &mut LuaState,
    length: usize,
    items: impl Iterator<Item = &'a Reply>,
    protocol: Protocol,
) -> Result<LuaValue> {
    budget::step(lua, length * size_of::<LuaValue>())?;
    let table = lua.new_table_with_sizes(length as u32, 0)?;
    for (index, item) in (1..).zip(items) {
        let value = to_value(lua, item, protocol)?;
        set_item(lua, table, index, value)?;
    }
    Ok(LuaValue::Table(table))
}

fn to_map<'a>(lua: &mut LuaState, pairs: impl Iterator<Item = (&'a Reply, &'a Reply)>) -> Result<LuaValue> {
    let table = lua.new_table();
    for (key, value) in pairs {
        let (key, value) = (to_value(lua, key, Protocol::Resp3)?, to_value(lua, value, Protocol::Resp3)?);
        set(lua, table, key, value)?;
    }
    Ok(LuaValue::Table(table))
}

/// The reply for the result of a script that spoke `protocol` at its end. No metatable is asked.
pub(crate) fn to_reply(lua: &mut LuaState, value: LuaValue, protocol: Protocol) -> Result<Reply> {
    ReplyBuilder { lua, protocol, size_bytes: 0 }.build(value, 0)
}

/// The text of an error or a status, which has no line breaks.
pub(crate) fn one_line(text: &[u8]) -> Bytes {
    text.iter().map(|byte| if matches!(byte, b'\r' | b'\n') { b' ' } else { *byte }).collect()
}

struct ReplyBuilder<'a> {
    lua: &'a mut LuaState,
    protocol: Protocol,
    /// A value is copied as often as it occurs, so a reply can be far larger than the tables that it is made from.
    size_bytes: usize,
}

impl ReplyBuilder<'_> {
    fn grow(&mut self, bytes: usize) -> Result<()> {
        self.size_bytes += bytes;
        budget::step(self.lua, self.size_bytes)
    }

    fn build(&mut self, value: LuaValue, depth: usize) -> Result<Reply> {
        self.grow(size_of::<Reply>())?;
        Ok(match value {
            LuaValue::Str(text) => {
                self.grow(text.len())?;
                text.as_bytes().into()
            }
            LuaValue::Int(number) => Reply::Integer(number),
            LuaValue::Float(number) => Reply::Integer(truncate(number)),
            LuaValue::Bool(is_true) if self.protocol == Protocol::Resp3 => Reply::Boolean(is_true),
            LuaValue::Bool(true) => Reply::Integer(1),
            LuaValue::Table(_) if depth == MAX_DEPTH => Reply::Error("ERR reached lua stack limit".into()),
            LuaValue::Table(table) => match self.build_scalar(table)? {
                Some(reply) => reply,
                None => self.build_collection(table, depth + 1)?,
            },
            LuaValue::Nil
            | LuaValue::Bool(false)
            | LuaValue::Function(_)
            | LuaValue::UserData(_)
            | LuaValue::LightUserData(_)
            | LuaValue::Thread(_) => Reply::Null,
        })
    }

    fn text_field(&mut self, table: Table, name: &str) -> Result<Option<Vec<u8>>> {
        let Some(text) = as_text(field(self.lua, table, name)?) else { return Ok(None) };
        self.grow(text.len())?;
        Ok(Some(text.as_bytes().to_vec()))
    }

    fn build_scalar(&mut self, table: Table) -> Result<Option<Reply>> {
        if let Some(text) = self.text_field(table, "err")? {
            return Ok(Some(error_reply(until_zero(&text))));
        }
        if let Some(text) = self.text_field(table, "ok")? {
            return Ok(Some(Reply::Status(one_line(until_zero(&text)))));
        }
        if let Some(number) = as_number(field(self.lua, table, "double")?) {
            return Ok(Some(Reply::Double(number)));
        }
        if let Some(digits) = self.text_field(table, "big_number")? {
            return Ok(Some(Reply::BigNumber(one_line(&digits))));
        }
        if let Some(verbatim) = as_table(field(self.lua, table, "verbatim_string")?)
            && let Some(format) = self.text_field(verbatim, "format")?
            && let Some(text) = self.text_field(verbatim, "string")?
        {
            let format = std::array::from_fn(|index| until_zero(&format).get(index).copied().unwrap_or(b' '));
            return Ok(Some(Reply::Verbatim(format, text.into())));
        }
        Ok(None)
    }

    fn build_collection(&mut self, table: Table, depth: usize) -> Result<Reply> {
        if let Some(map) = as_table(field(self.lua, table, "map")?) {
            let pairs = entries(map).map(|(key, value)| Ok((self.build(key, depth)?, self.build(value, depth)?)));
            return pairs.collect::<Result<_>>().map(Reply::Map);
        }
        if let Some(set) = as_table(field(self.lua, table, "set")?) {
            return entries(set).map(|(key, _)| self.build(key, depth)).collect::<Result<_>>().map(Reply::Set);
        }
        let items = (1..).map(|index| table.get_int(index)).take_while(|item| !is_nil(*item));
        items.map(|item| self.build(item, depth)).collect::<Result<_>>().map(Reply::Array)
    }
}

/// An error with a script's own text, which loses the line breaks at its end.
pub(crate) fn error_reply(mut text: &[u8]) -> Reply {
    while let [rest @ .., b'\r' | b'\n'] = text {
        text = rest;
    }
    Reply::Error(one_line(text))
}
