//! What the rows say about the commands: `COMMAND`, and `HELP` after a command that has subcommands.

use redis_resp::Reply;

use crate::args::Args;
use crate::command::{
    ADMIN, BLOCKING, Family, GROW, Keys, LOCAL, NO_AUTH, NO_KEYS, NO_SCRIPT, READ, WRITE, server, server_large,
};
use crate::error::{Error, Result, SYNTAX};
use crate::glob;
use crate::response::{Response, Shape};
use crate::server::{Command, Server};

pub(super) const COMMANDS: &[Command] = &[
    server_large("command", -1, LOCAL, NO_KEYS, info),
    server_large("command|info", -2, LOCAL, NO_KEYS, info),
    server("command|count", 2, LOCAL, NO_KEYS, |server, _| Ok(server.table.families.len().into())),
    server("command|list", -2, LOCAL, NO_KEYS, list),
    server("command|getkeys", -3, LOCAL, NO_KEYS, getkeys),
    server("command|help", 2, 0, NO_KEYS, help),
];

const FLAGS: [(u16, &str); 7] = [
    (WRITE, "write"),
    (READ, "readonly"),
    (GROW, "denyoom"),
    (ADMIN, "admin"),
    (NO_SCRIPT, "noscript"),
    (BLOCKING, "blocking"),
    (NO_AUTH, "no_auth"),
];

fn info(server: &mut Server, args: &mut Args<'_>) -> Result<Response> {
    if args.is_empty() {
        return server
            .db
            .build(Shape::Array, server.table.families.iter().map(|(name, family)| describe_family(name, family)));
    }
    let describe_named = |name: &[u8]| {
        let mut words = name.splitn(2, |byte| *byte == b'|');
        let family = server.table.family(words.next()?)?;
        match words.next() {
            Some(subcommand) => family.subcommands.get(&*subcommand.to_ascii_lowercase()).map(|row| describe_row(row)),
            None => Some(describe_family(&name.to_ascii_lowercase(), family)),
        }
    };
    server.db.build(Shape::Array, args.rest().iter().map(|name| describe_named(name)))
}

fn describe_family(name: &[u8], family: &Family<Server>) -> Reply {
    describe(name, family.plain, family.subcommands.values().map(|row| describe_row(row)).collect())
}

fn describe_row(row: &Command) -> Reply {
    describe(row.name.as_bytes(), Some(row), Vec::new())
}

fn describe(name: &[u8], row: Option<&Command>, subcommands: Vec<Reply>) -> Reply {
    let flags = FLAGS.iter().filter(|(flag, _)| row.is_some_and(|row| row.is(*flag))).map(|(_, name)| *name);
    let (movable, first, last, step) = match row.map_or(NO_KEYS, |row| row.keys) {
        Keys::Range(first, last, step) => (None, first, last, step),
        Keys::StoredAndCounted | Keys::Sorted => (Some("movablekeys"), 1, 1, 1),
        Keys::Counted(_) | Keys::Streams(_) => (Some("movablekeys"), 0, 0, 0),
    };
    let (arity, flags) =
        (row.map_or(-2, |row| i64::from(row.arity)), flags.chain(movable).map(Reply::status).collect());
    let described = [name.into(), arity.into(), Reply::Set(flags), first.into(), (last as i64).into(), step.into()];
    // Categories, tips and key specifications serve access lists and cluster mode, which raftd does not have.
    let unused = std::iter::repeat_n(Reply::Set(Vec::new()), 3);
    Reply::array(described.into_iter().chain(unused).chain([Reply::Array(subcommands)]))
}

fn list(server: &mut Server, args: &mut Args<'_>) -> Result {
    let pattern = if args.len() == 3 && args.flag("filterby") {
        match args.keyword().as_deref() {
            Some("pattern") => args.bytes()?.to_ascii_lowercase(),
            Some("module") => return Ok(Reply::Array(Vec::new())),
            Some("aclcat") => return Err(Error::fixed("ERR commands have no ACL categories here; filter by PATTERN")),
            _ => return Err(SYNTAX),
        }
    } else {
        args.end().map(|()| b"*".to_vec())?
    };
    let names = server.table.families.iter().flat_map(|(name, family)| {
        std::iter::once(*name).chain(family.subcommands.values().map(|row| row.name.as_bytes()))
    });
    Ok(Reply::array(names.filter(|name| glob::matches(&pattern, name, &server.db.time_limit))))
}

fn getkeys(server: &mut Server, args: &mut Args<'_>) -> Result {
    const KEYLESS: Error = Error::fixed("ERR The command has no key arguments");
    let request = args.rest();
    let command = match (server.table.find(request), request) {
        (Ok(command), _) if command.keys != NO_KEYS => command,
        (Ok(_), _) => return Err(KEYLESS),
        (Err(_), [name]) if server.table.family(name).is_some() => return Err(KEYLESS),
        (Err(_), _) => return Err(Error::fixed("ERR Invalid command specified")),
    };
    if !command.takes(request.len()) {
        return Err(Error::fixed("ERR Invalid number of arguments specified for command"));
    }
    let keys = command.keys.of(request);
    let least_keys = match command.name {
        name if name.starts_with("eval") => 0,
        // It runs without a source, but Redis describes it with one.
        "pfmerge" => 2,
        _ => 1,
    };
    if keys.len() < least_keys {
        return Err(Error::fixed("ERR Invalid arguments specified for command"));
    }
    Ok(Reply::array(keys))
}

pub(super) fn help(server: &mut Server, args: &mut Args<'_>) -> Result {
    let name = args.command.trim_end_matches("|help");
    let title = format!("{} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:", name.to_ascii_uppercase());
    let subcommands = server.table.family(name.as_bytes()).into_iter().flat_map(|family| family.subcommands.keys());
    let lines = std::iter::once(title.into_bytes()).chain(subcommands.map(|name| name.to_ascii_uppercase()));
    Ok(Reply::array(lines.map(|line| Reply::Status(line.into()))))
}
