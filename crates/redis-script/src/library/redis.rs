//! The table `redis`.

use bytes::Bytes;
use lua_types::{LuaError, LuaValue};
use lua_vm::state::LuaState;
use redis_resp::{Protocol, Reply, format_double};

use crate::digest::Digest;
use crate::host::Exhausted;
use crate::replies::{error_table, to_value};
use crate::values::{
    Native, Result, Table, Text, argument, argument_count, as_number, as_text, functions, give, give_string, record,
    set_field, string, to_number, to_text,
};
use crate::{budget, run};

const FUNCTIONS: &[(&str, Native)] = &[
    ("call", call),
    ("pcall", protected_call),
    ("acl_check_cmd", check_rights),
    ("error_reply", error_reply),
    ("status_reply", status_reply),
    ("sha1hex", sha1_hex),
    ("log", log),
    ("setresp", set_protocol),
    ("set_repl", set_replication),
    ("replicate_commands", |lua| give(lua, LuaValue::Bool(true))),
    // These two do something only in Redis' debugger.
    ("breakpoint", |lua| give(lua, LuaValue::Bool(false))),
    ("debug", |_| Ok(0)),
];

const VERSION: &str = "7.2.4";

const CONSTANTS: [(&str, u32); 10] = [
    ("REDIS_VERSION_NUM", 0x07_02_04),
    ("LOG_DEBUG", 0),
    ("LOG_VERBOSE", 1),
    ("LOG_NOTICE", 2),
    ("LOG_WARNING", 3),
    ("REPL_NONE", 0),
    ("REPL_AOF", 1),
    ("REPL_SLAVE", 2),
    ("REPL_REPLICA", 2),
    ("REPL_ALL", 3),
];

pub(super) fn library(lua: &mut LuaState) -> Result<Table> {
    let library = functions(lua, FUNCTIONS)?;
    for (name, number) in CONSTANTS {
        set_field(lua, library, name, LuaValue::Float(number.into()))?;
    }
    let version = string(lua, VERSION)?;
    set_field(lua, library, "REDIS_VERSION", version)?;
    Ok(library)
}

/// These functions throw a table, where the rest of the library throws a string.
fn throw<T>(lua: &mut LuaState, text: impl AsRef<[u8]>) -> Result<T> {
    Err(LuaError::Runtime(LuaValue::Table(error_table(lua, text.as_ref())?)))
}

/// The arguments as a command. A number keeps all its digits, and not only the 14 of `tostring`.
fn command(lua: &mut LuaState) -> Result<Vec<Bytes>> {
    let count = argument_count(lua);
    if count == 0 {
        return throw(lua, "ERR Please specify at least one argument for this redis lib call");
    }
    let bytes = (1..=count).filter_map(|position| as_text(argument(lua, position))).map(|text| text.len()).sum();
    budget::step(lua, bytes)?;
    budget::spend_bytes(lua, bytes)?;
    let mut command = Vec::with_capacity(count);
    for position in 1..=count {
        let value = argument(lua, position);
        command.push(match (as_text(value), as_number(value)) {
            (Some(text), _) => Bytes::copy_from_slice(text.as_bytes()),
            (_, Some(number)) if number.is_nan() && number.is_sign_negative() => "-nan".into(),
            // Adding zero removes the sign of a negative zero.
            (_, Some(number)) => format_double(number + 0.0).into(),
            _ => return throw(lua, "ERR Lua redis lib command arguments must be strings or integers"),
        });
    }
    Ok(command)
}

fn call(lua: &mut LuaState) -> Result<usize> {
    let command = command(lua)?;
    let (reply, protocol, is_exhausted) =
        run::with(|run| (run.host.call(command, run.protocol), run.protocol, run.host.is_exhausted()));
    if is_exhausted {
        return Err(budget::exhaust(lua, Exhausted::Host));
    }
    budget::make_room(lua, 0)?;
    let value = to_value(lua, &reply, protocol)?;
    if matches!(reply, Reply::Error(_)) { Err(LuaError::Runtime(value)) } else { give(lua, value) }
}

fn protected_call(lua: &mut LuaState) -> Result<usize> {
    match call(lua) {
        Err(LuaError::Runtime(table @ LuaValue::Table(_))) => give(lua, table),
        outcome => outcome,
    }
}

fn check_rights(lua: &mut LuaState) -> Result<usize> {
    let command = command(lua)?;
    match run::with(|run| run.host.may_call(&command)) {
        Ok(is_allowed) => give(lua, LuaValue::Bool(is_allowed)),
        Err(text) => throw(lua, text),
    }
}

const NOT_ONE_STRING: &[u8] = b"ERR wrong number or type of arguments";

fn only_string(lua: &LuaState) -> Option<Text> {
    as_text(argument(lua, 1)).filter(|_| argument_count(lua) == 1)
}

fn error_reply(lua: &mut LuaState) -> Result<usize> {
    let text = only_string(lua);
    let text = text.as_ref().map_or(NOT_ONE_STRING, |text| text.as_bytes());
    budget::make_room(lua, text.len())?;
    let table = error_table(lua, text.strip_prefix(b"-").unwrap_or(text))?;
    give(lua, LuaValue::Table(table))
}

fn status_reply(lua: &mut LuaState) -> Result<usize> {
    let table = match only_string(lua) {
        Some(text) => record(lua, "ok", LuaValue::Str(text))?,
        None => error_table(lua, NOT_ONE_STRING)?,
    };
    give(lua, LuaValue::Table(table))
}

fn sha1_hex(lua: &mut LuaState) -> Result<usize> {
    if argument_count(lua) != 1 {
        return throw(lua, "ERR wrong number of arguments");
    }
    let text = to_text(lua, argument(lua, 1))?;
    let bytes = text.as_ref().map_or(&[][..], |text| text.as_bytes());
    budget::spend_bytes(lua, bytes.len())?;
    give_string(lua, Digest::of(bytes).to_string())
}

fn first_integer(lua: &LuaState) -> Option<i64> {
    to_number(argument(lua, 1)).map(|number| number as i64)
}

/// The message is dropped, so that no client can fill or forge the node's log.
fn log(lua: &mut LuaState) -> Result<usize> {
    match first_integer(lua) {
        _ if argument_count(lua) < 2 => throw(lua, "ERR redis.log() requires two arguments or more."),
        None => throw(lua, "ERR First argument must be a number (log level)."),
        Some(0..=3) => Ok(0),
        Some(_) => throw(lua, "ERR Invalid debug level."),
    }
}

fn set_protocol(lua: &mut LuaState) -> Result<usize> {
    let protocol = match first_integer(lua) {
        _ if argument_count(lua) != 1 => return throw(lua, "ERR redis.setresp() requires one argument."),
        Some(2) => Protocol::Resp2,
        Some(3) => Protocol::Resp3,
        _ => return throw(lua, "ERR RESP version must be 2 or 3."),
    };
    run::with(|run| run.protocol = protocol);
    Ok(0)
}

/// Every write is replicated, whatever the script asks for.
fn set_replication(lua: &mut LuaState) -> Result<usize> {
    match first_integer(lua) {
        _ if argument_count(lua) != 1 => throw(lua, "ERR redis.set_repl() requires one argument."),
        None | Some(0..=3) => Ok(0),
        Some(_) => throw(lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."),
    }
}
