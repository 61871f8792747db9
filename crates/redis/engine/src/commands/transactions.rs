//! `MULTI` and `WATCH`. The commands of a transaction are in one batch, so they are committed together or not at all.

use bytes::Bytes;
use redis_resp::Reply;

use crate::args::Args;
use crate::clients::Transaction;
use crate::command::{ALL, IMMEDIATE, LEADER, LOCAL, NO_KEYS, NO_SCRIPT, server, server_large};
use crate::db::Key;
use crate::dependency::Dependency;
use crate::error::{Error, Result};
use crate::response::{Response, Shape};
use crate::server::{Command, Server};

pub(super) const COMMANDS: &[Command] = &[
    server("multi", 1, IMMEDIATE | LOCAL, NO_KEYS, multi),
    server_large("exec", 1, IMMEDIATE | LEADER, NO_KEYS, exec),
    server("discard", 1, IMMEDIATE | LOCAL, NO_KEYS, discard),
    server("watch", -2, IMMEDIATE, ALL, watch),
    server("unwatch", 1, NO_SCRIPT | LOCAL, NO_KEYS, unwatch),
];

fn multi(server: &mut Server, _: &mut Args<'_>) -> Result {
    let client = server.client();
    if client.transaction.is_some() {
        return Err(Error::fixed("ERR MULTI calls can not be nested"));
    }
    client.transaction = Some(Transaction { queued_from: Some(client.incoming.request_end), ..Transaction::default() });
    Ok(Reply::OK)
}

fn exec(server: &mut Server, _: &mut Args<'_>) -> Result<Response> {
    let transaction = server.client().transaction.take().ok_or(Error::fixed("ERR EXEC without MULTI"))?;
    let mark = server.db.mark();
    let result = run(server, &transaction);
    let must_wait = result.as_ref().is_ok_and(|replies| server.shortage_for(replies, mark).is_some());
    if must_wait && can_repeat(server, &transaction) {
        // It is about to be undone and postponed, so its keys stay watched.
        server.client().transaction = Some(transaction);
    } else {
        server.watches.remove(server.sender);
        server.activity.running.queued = transaction.requests;
    }
    result
}

/// Whether a rollback undoes all that a transaction does. Commands that act on connections have no keys, and no script may call them.
fn can_repeat(server: &Server, transaction: &Transaction) -> bool {
    let acts_on_connections = |command: &Command| command.is(NO_SCRIPT) && command.keys == NO_KEYS;
    !transaction.requests.iter().any(|request| server.table.find(request).is_ok_and(acts_on_connections))
}

fn run(server: &mut Server, transaction: &Transaction) -> Result<Response> {
    if transaction.has_failed {
        return Err(Error::fixed("EXECABORT Transaction discarded because of previous errors."));
    }
    let commands = transaction.requests.iter().map(|request| server.table.find(request)).collect::<Result<Vec<_>>>()?;
    let checked = commands.iter().try_for_each(|command| server.check_room(command));
    checked.map_err(|Error(reason)| Error::of_parts(&[b"EXECABORT Transaction discarded because of: ", &reason]))?;
    let Server { db, watches, sender, .. } = server;
    if watches.is_outdated(*sender, |key| db.in_database(key.database, |db| db.kind_of(&key.name).is_some())) {
        // The reply reveals a write to a key that this request has not looked up.
        server.depend_on(Dependency::Everything);
        return Ok(Reply::NullArray.into());
    }
    let mark = server.db.mark();
    let mut replies = server.db.builder();
    for (command, request) in commands.into_iter().zip(&transaction.requests) {
        server.db.time_limit.read_clock();
        server.db.check_changes(mark)?;
        // The user may have lost a right since the command was queued.
        let reply = server
            .check_rights(command, request)
            .inspect_err(|error| server.audit_refusal(command, request, error))
            .map_or_else(Response::from, |()| server.call_nested(command, request));
        let no_login = Error::fixed("ERR a password cannot be verified inside MULTI; log in first");
        let reply = server.login.take().map_or(reply, |_| no_login.into());
        server.counters.note_reply(&reply);
        server.db.protocol = server.client().protocol;
        replies.protocol = server.db.protocol;
        replies.push(reply)?;
    }
    server.db.check_changes(mark)?;
    Ok(replies.finish(Shape::Array))
}

fn discard(server: &mut Server, args: &mut Args<'_>) -> Result {
    server.client().transaction.take().ok_or(Error::fixed("ERR DISCARD without MULTI"))?;
    unwatch(server, args)
}

fn watch(server: &mut Server, args: &mut Args<'_>) -> Result {
    if server.client().transaction.is_some() {
        return Err(Error::fixed("ERR WATCH inside MULTI is not allowed"));
    }
    for name in args.rest() {
        let key = Key { database: server.db.database, name: Bytes::copy_from_slice(name) };
        server.watches.watch(server.sender, key, server.db.kind_of(name).is_some());
    }
    Ok(Reply::OK)
}

fn unwatch(server: &mut Server, _: &mut Args<'_>) -> Result {
    server.watches.remove(server.sender);
    Ok(Reply::OK)
}
