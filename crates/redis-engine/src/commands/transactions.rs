//! `MULTI` and `WATCH`. The commands of a transaction are in one batch, so they are committed together or not at all.

use bytes::Bytes;
use redis_resp::Reply;

use crate::args::Args;
use crate::clients::Transaction;
use crate::command::{ALL, IMMEDIATE, NO_KEYS, NO_SCRIPT, server};
use crate::db::Key;
use crate::error::{Error, Result, bounded};
use crate::server::{Command, Server};

pub(super) const COMMANDS: &[Command] = &[
    server("multi", 1, IMMEDIATE, NO_KEYS, multi),
    server("exec", 1, IMMEDIATE, NO_KEYS, exec),
    server("discard", 1, IMMEDIATE, NO_KEYS, discard),
    server("watch", -2, IMMEDIATE, ALL, watch),
    server("unwatch", 1, NO_SCRIPT, NO_KEYS, unwatch),
];

fn multi(server: &mut Server, _: &mut Args<'_>) -> Result {
    let transaction = &mut server.client().transaction;
    if transaction.is_some() {
        return Err(Error::fixed("ERR MULTI calls can not be nested"));
    }
    *transaction = Some(Transaction::default());
    Ok(Reply::OK)
}

fn exec(server: &mut Server, _: &mut Args<'_>) -> Result {
    let transaction = server.client().transaction.take().ok_or(Error::fixed("ERR EXEC without MULTI"))?;
    let Server { db, watches, sender, .. } = server;
    let is_outdated =
        watches.is_outdated(*sender, |key| db.in_database(key.database, |db| db.kind_of(&key.name).is_some()));
    watches.remove(*sender);
    if transaction.has_failed {
        return Err(Error::fixed("EXECABORT Transaction discarded because of previous errors."));
    }
    let commands = transaction.requests.iter().map(|request| server.table.find(request)).collect::<Result<Vec<_>>>()?;
    let checked = commands.iter().try_for_each(|command| server.check_room(command));
    checked.map_err(|Error(reason)| Error::of_parts(&[b"EXECABORT Transaction discarded because of: ", &reason]))?;
    if is_outdated {
        return Ok(Reply::NullArray);
    }
    let mark = server.db.mark();
    let run = |(command, request): (&'static Command, &Vec<Bytes>)| {
        server.db.time_limit.read_clock();
        server.db.check_changes(mark)?;
        // The user may have lost a right since the command was queued.
        let reply =
            server.check_rights(command, request).map_or_else(Reply::from, |()| server.call_nested(command, request));
        let no_login = Error::fixed("ERR a password cannot be verified inside MULTI; log in first");
        let reply = server.login.take().map_or(reply, |_| no_login.into());
        server.counters.note_reply(&reply);
        Ok(reply)
    };
    bounded(commands.into_iter().zip(&transaction.requests).map(run)).map(Reply::Array)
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
