//! `SLOWLOG` and `MONITOR`, and what else monitoring agents ask beside `INFO`.

use redis_resp::{Reply, parse_integer};

use super::introspection::help;
use crate::activity::SlowEntry;
use crate::args::Args;
use crate::command::{ADMIN, AUDITED, NO_KEYS, NO_SCRIPT, data, server, server_large};
use crate::db::Db;
use crate::error::{Error, Result};
use crate::response::{Output, Response, Shape};
use crate::server::{Command, Server};

pub(super) const COMMANDS: &[Command] = &[
    server_large("monitor", 1, ADMIN | AUDITED, NO_KEYS, monitor),
    server_large("slowlog|get", -2, ADMIN, NO_KEYS, slowlog_get),
    server("slowlog|len", 2, ADMIN, NO_KEYS, |server, _| Ok(server.activity.slow_log.entries.len().into())),
    server("slowlog|reset", 2, ADMIN | AUDITED, NO_KEYS, slowlog_reset),
    server("slowlog|help", 2, 0, NO_KEYS, help),
    // These are the replies of a Redis with `latency-monitor-threshold 0`, `latency-tracking no` and no modules.
    data("latency|latest", 2, NO_SCRIPT, NO_KEYS, empty),
    data("latency|history", 3, NO_SCRIPT, NO_KEYS, empty),
    data("latency|histogram", -2, NO_SCRIPT, NO_KEYS, |_, _| Ok(Reply::Map(Vec::new()))),
    data("latency|reset", -2, NO_SCRIPT, NO_KEYS, |_, _| Ok(Reply::Integer(0))),
    server("latency|help", 2, 0, NO_KEYS, help),
    data("module|list", 2, NO_SCRIPT, NO_KEYS, empty),
    server("module|help", 2, 0, NO_KEYS, help),
];

fn monitor(server: &mut Server, _: &mut Args<'_>) -> Result<Response> {
    if server.client().last_command == "exec" {
        return Err(Error::fixed("ERR MONITOR isn't allowed for DENY BLOCKING client"));
    }
    // Redis does not answer a second `MONITOR`.
    let is_new = server.monitors.clients.insert(server.sender);
    Ok(if is_new { Reply::OK.into() } else { Response::Encoded(Output::default()) })
}

fn slowlog_get(server: &mut Server, args: &mut Args<'_>) -> Result<Response> {
    let count = match args.rest() {
        [] => 10,
        [count] => match parse_integer(count) {
            Some(-1) => usize::MAX,
            Some(count @ 0..) => count as usize,
            _ => return Err(Error::fixed("ERR count should be greater than or equal to -1")),
        },
        _ => return Err(args.bad_options()),
    };
    server.db.build(Shape::Array, server.activity.slow_log.entries.iter().take(count).map(describe))
}

fn describe(entry: &SlowEntry) -> Reply {
    Reply::Array(vec![
        entry.id.into(),
        entry.since_1970.as_secs().into(),
        (entry.took.as_micros() as u64).into(),
        Reply::array(&entry.words),
        entry.address.to_string().into(),
        entry.client_name.clone().into(),
    ])
}

fn slowlog_reset(server: &mut Server, _: &mut Args<'_>) -> Result {
    server.activity.slow_log.entries.clear();
    Ok(Reply::OK)
}

fn empty(_: &mut Db, _: &mut Args<'_>) -> Result {
    Ok(Reply::Array(Vec::new()))
}
