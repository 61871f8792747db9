//! The table `redis`.

use bytes::Bytes;
use redis_resp::{Protocol, Reply, format_double};

use crate::digest::Digest;
use crate::host::{Exhausted, REDIS_VERSION};
use crate::replies::{push_error, push_reply};
use crate::values::{as_number, as_text, give_boolean, give_string, number_argument, set_functions, wrap_in_table};
use crate::vm::{Error, Lua, Native, Result};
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
    ("replicate_commands", |lua| give_boolean(lua, true)),
    // These two do something only in Redis' debugger.
    ("breakpoint", |lua| give_boolean(lua, false)),
    ("debug", |_| Ok(0)),
];

const CONSTANTS: [(&str, u32); 9] = [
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

pub(super) fn fill(lua: &mut Lua<'_>, library: usize) {
    set_functions(lua, library, FUNCTIONS);
    for (name, number) in CONSTANTS {
        lua.push_number(number.into());
        lua.set_field(library, name);
    }

    lua.push_number(0x07_04_00.into());
    lua.set_field(library, "REDIS_VERSION_NUM");
    lua.push_text(REDIS_VERSION);
    lua.set_field(library, "REDIS_VERSION");
}

/// These functions throw a table, where the rest of the library throws a string.
fn throw<T>(lua: &mut Lua<'_>, text: impl AsRef<[u8]>) -> Result<T> {
    push_error(lua, text.as_ref())?;
    Err(Error::Thrown)
}

/// The arguments as a command. A number keeps all its digits, and not only the 14 of `tostring`.
fn command(lua: &mut Lua<'_>) -> Result<Vec<Bytes>> {
    let count = lua.argument_count();
    if count == 0 {
        return throw(lua, "ERR Please specify at least one argument for this redis lib call");
    }
    let bytes: usize = (1..=count).filter_map(|position| as_text(lua.argument(position))).map(<[u8]>::len).sum();
    budget::step(lua, count * size_of::<Bytes>() + bytes)?;
    budget::spend_bytes(lua, bytes)?;
    let mut command = Vec::with_capacity(count);
    for position in 1..=count {
        let value = lua.argument(position);
        command.push(match (as_text(value), as_number(value)) {
            (Some(text), _) => Bytes::copy_from_slice(text),
            (_, Some(number)) if number.is_nan() && number.is_sign_negative() => "-nan".into(),
            // Adding zero removes the sign of a negative zero.
            (_, Some(number)) => format_double(number + 0.0).into(),
            _ => return throw(lua, "ERR Lua redis lib command arguments must be strings or integers"),
        });
    }
    Ok(command)
}

fn call(lua: &mut Lua<'_>) -> Result<usize> {
    let command = command(lua)?;
    let (reply, protocol, is_exhausted) =
        run::with(|run| (run.host.call(command, run.protocol), run.protocol, run.host.is_exhausted()));
    if is_exhausted {
        return Err(lua.meter().exhaust(Exhausted::Host).into());
    }
    let is_error = matches!(reply, Reply::Error(_));
    push_reply(lua, reply, protocol)?;
    if is_error { Err(Error::Thrown) } else { Ok(1) }
}

fn protected_call(lua: &mut Lua<'_>) -> Result<usize> {
    match call(lua) {
        Err(Error::Thrown) => Ok(1),
        outcome => outcome,
    }
}

fn check_rights(lua: &mut Lua<'_>) -> Result<usize> {
    let command = command(lua)?;
    match run::with(|run| run.host.may_call(&command)) {
        Ok(is_allowed) => give_boolean(lua, is_allowed),
        Err(text) => throw(lua, text),
    }
}

const NOT_ONE_STRING: &[u8] = b"ERR wrong number or type of arguments";

fn only_string<'a>(lua: &Lua<'a>) -> Option<&'a [u8]> {
    as_text(lua.argument(1)).filter(|_| lua.argument_count() == 1)
}

fn error_reply(lua: &mut Lua<'_>) -> Result<usize> {
    let text = only_string(lua).unwrap_or(NOT_ONE_STRING);
    push_error(lua, text.strip_prefix(b"-").unwrap_or(text))?;
    Ok(1)
}

fn status_reply(lua: &mut Lua<'_>) -> Result<usize> {
    if only_string(lua).is_some() {
        lua.push_copy(1);
        wrap_in_table(lua, "ok");
    } else {
        push_error(lua, NOT_ONE_STRING)?;
    }
    Ok(1)
}

fn sha1_hex(lua: &mut Lua<'_>) -> Result<usize> {
    if lua.argument_count() != 1 {
        return throw(lua, "ERR wrong number of arguments");
    }
    let bytes = lua.coerce_to_text(1).unwrap_or_default();
    budget::spend_bytes(lua, bytes.len())?;
    give_string(lua, Digest::of(bytes).to_string())
}

fn first_integer(lua: &Lua<'_>) -> Option<i64> {
    number_argument(lua, 1).ok().map(|number| number as i64)
}

/// The message is dropped, so that no client can fill or forge the node's log.
fn log(lua: &mut Lua<'_>) -> Result<usize> {
    match first_integer(lua) {
        _ if lua.argument_count() < 2 => throw(lua, "ERR redis.log() requires two arguments or more."),
        None => throw(lua, "ERR First argument must be a number (log level)."),
        Some(0..=3) => Ok(0),
        Some(_) => throw(lua, "ERR Invalid debug level."),
    }
}

fn set_protocol(lua: &mut Lua<'_>) -> Result<usize> {
    let protocol = match first_integer(lua) {
        _ if lua.argument_count() != 1 => return throw(lua, "ERR redis.setresp() requires one argument."),
        Some(2) => Protocol::Resp2,
        Some(3) => Protocol::Resp3,
        _ => return throw(lua, "ERR RESP version must be 2 or 3."),
    };
    run::with(|run| run.protocol = protocol);
    Ok(0)
}

/// Every write is replicated, whatever the script asks for.
fn set_replication(lua: &mut Lua<'_>) -> Result<usize> {
    match first_integer(lua) {
        _ if lua.argument_count() != 1 => throw(lua, "ERR redis.set_repl() requires one argument."),
        None | Some(0..=3) => Ok(0),
        Some(_) => throw(lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."),
    }
}
