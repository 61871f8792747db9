//! The start and the end of a connection, and the commands that need no key.

use std::sync::Arc;

use bytes::Bytes;
use redis_resp::{Protocol, Reply, parse_integer};

use super::client::name;
use crate::args::{Args, timeout_in_milliseconds};
use crate::clients::Replies;
use crate::command::{BLOCKING, IMMEDIATE, LEADER, LOCAL, NO_AUTH, NO_KEYS, SUBSCRIBER, data, server};
use crate::db::Wait;
use crate::environment::{Mode, Standing};
use crate::error::{Error, Result};
use crate::replicas::Demand;
use crate::server::{Command, Login, Server};
use crate::sessions::Edit;

pub(super) const COMMANDS: &[Command] = &[
    server("ping", -1, SUBSCRIBER | LOCAL, NO_KEYS, ping),
    data("echo", 2, LOCAL, NO_KEYS, |_, args| Ok(args.bytes()?.into())),
    server("time", 1, LOCAL, NO_KEYS, time),
    server("hello", -1, NO_AUTH | LEADER, NO_KEYS, hello),
    server("auth", -2, NO_AUTH | LEADER, NO_KEYS, auth),
    server("quit", -1, NO_AUTH | IMMEDIATE | SUBSCRIBER, NO_KEYS, quit),
    server("reset", 1, NO_AUTH | IMMEDIATE | SUBSCRIBER | LOCAL, NO_KEYS, reset),
    server("wait", 3, BLOCKING, NO_KEYS, wait),
    server("waitaof", 4, BLOCKING, NO_KEYS, waitaof),
];

/// The user of a client that names none.
const DEFAULT_USER: Bytes = Bytes::from_static(b"default");

fn ping(server: &mut Server, args: &mut Args<'_>) -> Result {
    let message = args.optional();
    args.end().map_err(|_| Error::arity(args.command))?;
    if server.db.protocol == Protocol::Resp2 && server.channels.is_subscriber(server.sender) {
        return Ok(Reply::array([Bytes::from("pong"), message.cloned().unwrap_or_default()]));
    }
    Ok(message.map_or(Reply::status("PONG"), Reply::from))
}

fn time(server: &mut Server, _: &mut Args<'_>) -> Result {
    Ok(Reply::array([server.now.as_secs().to_string(), server.now.subsec_micros().to_string()]))
}

/// Logs the client in. The first run of a request only asks for the password to be verified, and returns `false`.
fn log_in(server: &mut Server, user: &Bytes, password: &Bytes) -> Result<bool> {
    // Some libraries send the data's password to sentinels too. It grants nothing there, and could not be verified without a leader.
    if server.mode == Mode::Sentinel {
        return Ok(true);
    }
    let client = server.client();
    if let Some(verified) = client.login.take() {
        client.user = verified?;
    } else if client.user.standing() != Standing::Open {
        server.login = Some(Login { client: server.sender, user: user.clone(), password: password.clone() });
        return Ok(false);
    } else if *user != DEFAULT_USER {
        return Err(Error::fixed(Login::WRONG_PASSWORD));
    }
    Ok(true)
}

fn auth(server: &mut Server, args: &mut Args<'_>) -> Result {
    let (password, user) = (args.last()?, args.optional());
    args.end()?;
    let has_no_password = server.mode != Mode::Sentinel && server.client().user.standing() == Standing::Open;
    if user.is_none() && has_no_password {
        return Err(Error::fixed(
            "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration \
             is correct?",
        ));
    }
    log_in(server, user.unwrap_or(&DEFAULT_USER), password).map(|_| Reply::OK)
}

fn hello(server: &mut Server, args: &mut Args<'_>) -> Result {
    let protocol = match args.optional().map(|version| parse_integer(version)) {
        None => server.db.protocol,
        Some(Some(2)) => Protocol::Resp2,
        Some(Some(3)) => Protocol::Resp3,
        Some(Some(_)) => return Err(Error::fixed("NOPROTO unsupported protocol version")),
        Some(None) => return Err(Error::fixed("ERR Protocol version is not an integer or out of range")),
    };
    let (mut credentials, mut new_name) = (None, None);
    while let Some(option) = args.optional() {
        match (&*option.to_ascii_lowercase(), args.len()) {
            (b"auth", 2..) => credentials = Some((args.bytes()?, args.bytes()?)),
            (b"setname", 1..) => new_name = Some(name(args.bytes()?, "Client names")?),
            _ => return Err(Error::of_parts(&[b"ERR Syntax error in HELLO option '", option, b"'"])),
        }
    }
    if let Some((user, password)) = credentials
        && !log_in(server, user, password)?
    {
        return Ok(Reply::Null);
    }
    let client = server.client();
    if client.user.standing() == Standing::Anonymous {
        return Err(Error::fixed(
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> \
             option can be used to authenticate the client and select the RESP protocol version at the same time",
        ));
    }
    client.protocol = protocol;
    new_name.into_iter().for_each(|name| client.name = name);
    let mut fields = vec![
        ("server", "redis".into()),
        ("version", server.version().to_owned().into()),
        ("proto", Reply::Integer(if protocol == Protocol::Resp2 { 2 } else { 3 })),
        ("id", server.client().number.into()),
        ("mode", server.mode.name().into()),
    ];
    if server.mode != Mode::Sentinel {
        fields.push((
            "role",
            if super::sentinel::master_of_replica(server).is_some() { "replica" } else { "master" }.into(),
        ));
    }
    fields.push(("modules", Reply::Array(Vec::new())));
    Ok(Reply::map(fields))
}

fn quit(server: &mut Server, _: &mut Args<'_>) -> Result {
    server.is_quitting = true;
    Ok(Reply::OK)
}

fn reset(server: &mut Server, _: &mut Args<'_>) -> Result {
    server.forget(server.sender);
    server.db.database = 0;
    let client = server.client();
    (client.transaction, client.protocol, client.replies) = (None, Protocol::Resp2, Replies::On);
    (client.user, client.name) = (Arc::clone(&client.peer.user), Bytes::new());
    client.note_edit(Edit::UnsubscribedAll);
    Ok(Reply::status("RESET"))
}

fn wait(server: &mut Server, args: &mut Args<'_>) -> Result {
    let replicas = usize::try_from(args.integer()?).unwrap_or(0);
    await_replicas(server, args, Demand { replicas, reports_master: false })
}

fn waitaof(server: &mut Server, args: &mut Args<'_>) -> Result {
    if !matches!(args.integer()?, 0 | 1) {
        return Err(Error::fixed("ERR value is out of range, value must between 0 and 1"));
    }
    let replicas = args.count()?;
    await_replicas(server, args, Demand { replicas, reports_master: true })
}

/// The reply waits for the commit of the writes before it, so a demand for no more than a majority never blocks. A transaction or a
/// script cannot block, and gets the present count.
fn await_replicas(server: &mut Server, args: &mut Args<'_>, demand: Demand) -> Result {
    let timeout = parse_integer(args.bytes()?).ok_or(Error::fixed("ERR timeout is not an integer or out of range"))?;
    let timeout = timeout_in_milliseconds(timeout, server.db.now_ms)?;

    let replicas = server.replicas_of(server.sender);
    if replicas < demand.replicas {
        server.db.wait = Some(Wait::for_replicas(demand, timeout));
    }
    Ok(demand.reply(replicas))
}
