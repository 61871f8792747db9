//! The conversions between replies and Lua's values.

use bytes::Bytes;
use redis_resp::{Protocol, Reply, format_double};

use crate::budget;
use crate::numbers::truncate;
use crate::values::{push_array, push_string, until_zero, wrap_in_table};
use crate::vm::{Lua, Result, Value};

/// A reply is encoded and dropped by recursion, also on threads with small stacks.
const MAX_DEPTH: usize = 200;

/// Pushes the table that stands for an error. A text of one word gets the code `ERR`.
pub(crate) fn push_error(lua: &mut Lua<'_>, text: &[u8]) -> Result<usize> {
    budget::make_room(lua, text.len())?;
    budget::spend_bytes(lua, text.len())?;
    let text = until_zero(text);
    let (code, mut message) = memchr::memchr(b' ', text).map_or((&b"ERR "[..], text), |space| text.split_at(space + 1));
    while let [b'\r' | b'\n', rest @ ..] | [rest @ .., b'\r' | b'\n'] = message {
        message = rest;
    }
    lua.push_text([code, message].concat());
    Ok(wrap_in_table(lua, "err"))
}

/// Pushes the value that a script gets for the reply of a command, when it speaks `protocol`. Each part of the reply
/// is freed as soon as it is converted.
pub(crate) fn push_reply(lua: &mut Lua<'_>, reply: Reply, protocol: Protocol) -> Result<usize> {
    use Protocol::{Resp2, Resp3};
    budget::step(lua, 0)?;
    Ok(match (reply, protocol) {
        (Reply::Integer(number), _) => lua.push_number(number as f64),
        (Reply::Bulk(bytes), _) | (Reply::BigNumber(bytes) | Reply::Verbatim(_, bytes), Resp2) => {
            push_string(lua, bytes)?
        }
        (Reply::Null | Reply::NullArray, Resp2) => lua.push_boolean(false),
        (Reply::Null | Reply::NullArray, Resp3) => lua.push_nil(),
        (Reply::Boolean(is_true), Resp2) => lua.push_number(u8::from(is_true).into()),
        (Reply::Boolean(is_true), Resp3) => lua.push_boolean(is_true),
        (Reply::Double(number), Resp2) => lua.push_text(format_double(number)),
        (Reply::Array(items) | Reply::Push(items), _) | (Reply::Set(items), Resp2) => {
            push_list(lua, items.len(), items.into_iter(), protocol)?
        }
        (Reply::Map(pairs), Resp2) => {
            push_list(lua, pairs.len() * 2, pairs.into_iter().flat_map(|(key, value)| [key, value]), protocol)?
        }
        (Reply::Error(text), _) => {
            let table = push_error(lua, &text)?;
            lua.push_boolean(true);
            lua.set_field(table, "ignore_error_stats_update");
            table
        }
        (Reply::Status(text), _) => {
            push_string(lua, text)?;
            wrap_in_table(lua, "ok")
        }
        (Reply::Double(number), Resp3) => {
            lua.push_number(number);
            wrap_in_table(lua, "double")
        }
        (Reply::BigNumber(digits), Resp3) => {
            push_string(lua, digits)?;
            wrap_in_table(lua, "big_number")
        }
        (Reply::Map(pairs), Resp3) => {
            push_map(lua, pairs.into_iter())?;
            wrap_in_table(lua, "map")
        }
        (Reply::Set(items), Resp3) => {
            push_map(lua, items.into_iter().map(|item| (item, Reply::Boolean(true))))?;
            wrap_in_table(lua, "set")
        }
        (Reply::Verbatim(format, text), Resp3) => {
            push_string(lua, text)?;
            let table = wrap_in_table(lua, "string");
            lua.push_text(format);
            lua.set_field(table, "format");
            wrap_in_table(lua, "verbatim_string")
        }
    })
}

fn push_list(
    lua: &mut Lua<'_>,
    length: usize,
    items: impl Iterator<Item = Reply>,
    protocol: Protocol,
) -> Result<usize> {
    // In RESP3 an item can be nil, and then the shape of the table is not known in advance.
    let table = push_array(lua, if protocol == Protocol::Resp2 { length } else { 0 })?;
    for (index, item) in (1..).zip(items) {
        push_reply(lua, item, protocol)?;
        lua.set_item(table, index);
    }
    Ok(table)
}

fn push_map(lua: &mut Lua<'_>, pairs: impl Iterator<Item = (Reply, Reply)>) -> Result<()> {
    let table = lua.push_table(0);
    for (key, value) in pairs {
        push_reply(lua, key, Protocol::Resp3)?;
        push_reply(lua, value, Protocol::Resp3)?;
        lua.set(table)?;
    }
    Ok(())
}

/// The reply for the result of a script that spoke `protocol` at its end. No metatable is asked.
pub(crate) fn to_reply(lua: &mut Lua<'_>, slot: usize, protocol: Protocol) -> Result<Reply> {
    ReplyBuilder { protocol, size_bytes: 0 }.build(lua, slot, 0)
}

/// The text of an error or a status, which has no line breaks.
pub(crate) fn one_line(mut text: Vec<u8>) -> Bytes {
    for byte in text.iter_mut().filter(|byte| matches!(byte, b'\r' | b'\n')) {
        *byte = b' ';
    }
    text.into()
}

/// An error with a script's own text, which loses the line breaks at its end.
pub(crate) fn error_reply(mut text: Vec<u8>) -> Reply {
    while matches!(text.last(), Some(b'\r' | b'\n')) {
        text.pop();
    }
    Reply::Error(one_line(text))
}

fn cut_at_zero(mut text: Vec<u8>) -> Vec<u8> {
    text.truncate(until_zero(&text).len());
    text
}

struct ReplyBuilder {
    protocol: Protocol,
    /// A value is copied as often as it occurs, so a reply can be far larger than the tables that it is made from.
    size_bytes: usize,
}

impl ReplyBuilder {
    fn grow(&mut self, lua: &Lua<'_>, bytes: usize) -> Result<()> {
        self.size_bytes += bytes;
        budget::step(lua, self.size_bytes)
    }

    fn build(&mut self, lua: &mut Lua<'_>, slot: usize, depth: usize) -> Result<Reply> {
        self.grow(lua, size_of::<Reply>())?;
        Ok(match lua.value(slot) {
            Value::Text(text) => {
                self.grow(lua, text.len())?;
                text.into()
            }
            Value::Number(number) => Reply::Integer(truncate(number)),
            Value::Boolean(is_true) if self.protocol == Protocol::Resp3 => Reply::Boolean(is_true),
            Value::Boolean(true) => Reply::Integer(1),
            Value::Table if depth == MAX_DEPTH => Reply::Error("ERR reached lua stack limit".into()),
            Value::Table => {
                let top = lua.top();
                let reply = match self.build_scalar(lua, slot)? {
                    Some(reply) => reply,
                    None => self.build_collection(lua, slot, depth + 1)?,
                };
                lua.pop(lua.top() - top);
                reply
            }
            Value::Nil | Value::Boolean(false) | Value::Function | Value::Coroutine | Value::Null => Reply::Null,
        })
    }

    fn text_field(&mut self, lua: &mut Lua<'_>, table: usize, name: &str) -> Result<Option<Vec<u8>>> {
        let field = lua.push_field(table, name);
        let Value::Text(text) = lua.value(field) else { return Ok(None) };
        self.grow(lua, text.len())?;
        Ok(Some(text.to_vec()))
    }

    fn build_scalar(&mut self, lua: &mut Lua<'_>, table: usize) -> Result<Option<Reply>> {
        if let Some(text) = self.text_field(lua, table, "err")? {
            return Ok(Some(error_reply(cut_at_zero(text))));
        }
        if let Some(text) = self.text_field(lua, table, "ok")? {
            return Ok(Some(Reply::Status(one_line(cut_at_zero(text)))));
        }
        let double = lua.push_field(table, "double");
        if let Value::Number(number) = lua.value(double) {
            return Ok(Some(Reply::Double(number)));
        }
        if let Some(digits) = self.text_field(lua, table, "big_number")? {
            return Ok(Some(Reply::BigNumber(one_line(digits))));
        }
        if let Some(verbatim) = table_field(lua, table, "verbatim_string")
            && let Some(format) = self.text_field(lua, verbatim, "format")?
            && let Some(text) = self.text_field(lua, verbatim, "string")?
        {
            let format = std::array::from_fn(|index| until_zero(&format).get(index).copied().unwrap_or(b' '));
            return Ok(Some(Reply::Verbatim(format, text.into())));
        }
        Ok(None)
    }

    /// Spare capacity is not counted, so every vector gives it back.
    fn build_collection(&mut self, lua: &mut Lua<'_>, table: usize, depth: usize) -> Result<Reply> {
        if let Some(map) = table_field(lua, table, "map") {
            let mut pairs = Vec::new();
            lua.all_entries(map, |lua, key, value| {
                pairs.push((self.build(lua, key, depth)?, self.build(lua, value, depth)?));
                Ok(true)
            })?;
            pairs.shrink_to_fit();
            return Ok(Reply::Map(pairs));
        }
        let mut items = Vec::new();
        if let Some(set) = table_field(lua, table, "set") {
            lua.all_entries(set, |lua, key, _| {
                items.push(self.build(lua, key, depth)?);
                Ok(true)
            })?;
            items.shrink_to_fit();
            return Ok(Reply::Set(items));
        }
        for index in 1.. {
            let item = lua.push_item(table, index);
            if lua.value(item) == Value::Nil {
                break;
            }
            items.push(self.build(lua, item, depth)?);
            lua.pop(1);
        }
        items.shrink_to_fit();
        Ok(Reply::Array(items))
    }
}

/// Pushes a field, and returns its slot if it is a table.
fn table_field(lua: &mut Lua<'_>, table: usize, name: &str) -> Option<usize> {
    let field = lua.push_field(table, name);
    (lua.value(field) == Value::Table).then_some(field)
}
