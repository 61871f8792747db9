//! `XGROUP`: creating, moving and deleting groups and their consumers.

use bytes::Bytes;
use redis_resp::Reply;

use super::introspection::help;
use crate::args::Args;
use crate::command::{GROW, NO_KEYS, SECOND, WRITE, data, server};
use crate::db::{Class, Db};
use crate::error::{Error, Result};
use crate::server::Command;
use crate::types::stream::{Group, Id, Stream};

pub(super) const COMMANDS: &[Command] = &[
    data("xgroup|create", -5, GROW, SECOND, create),
    data("xgroup|setid", -5, WRITE, SECOND, setid),
    data("xgroup|destroy", 4, WRITE, SECOND, destroy),
    data("xgroup|createconsumer", 5, GROW, SECOND, createconsumer),
    data("xgroup|delconsumer", 5, WRITE, SECOND, delconsumer),
    server("xgroup|help", 2, 0, NO_KEYS, help),
];

const NO_STREAM: Error = Error::fixed(
    "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to \
     create an empty stream automatically.",
);

/// Finds a group, with the error of `XGROUP` and `XINFO`.
pub(super) fn group_of(db: &Db, stream: &Stream, name: &Bytes) -> Result<Group> {
    Group::find(db, stream, name).ok_or_else(|| {
        Error::of_parts(&[b"NOGROUP No such consumer group '", name, b"' for key name '", &stream.collection.key, b"'"])
    })
}

fn existing_stream(db: &mut Db, key: &Bytes) -> Result<Stream> {
    Stream::existing(db, key)?.ok_or(NO_STREAM)
}

/// Takes the option `ENTRIESREAD`, which must come next.
fn take_entries_read(args: &mut Args<'_>) -> Result<Option<i64>> {
    if !args.option("entriesread") {
        return Err(args.bad_options());
    }
    match args.integer()? {
        ..-1 => Err(Error::fixed("ERR value for ENTRIESREAD must be positive or -1")),
        -1 => Ok(None),
        count => Ok(Some(count)),
    }
}

fn create(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, name, id) = (args.bytes()?, args.bytes()?, args.bytes()?);
    let (option_words, mut creates_stream, mut entries_read) = (args.len(), false, None);
    while !args.is_empty() {
        if args.flag("mkstream") {
            creates_stream = true;
        } else {
            entries_read = take_entries_read(args)?;
        }
    }
    let mut stream = if creates_stream { Stream::find(db, key)? } else { existing_stream(db, key)? };
    if option_words > 3 {
        return Err(args.bad_options());
    }
    let last_id = if id == "$" { stream.meta.last_id } else { Id::parse(id)? };
    if Group::find(db, &stream, name).is_some() {
        return Err(Error::fixed("BUSYGROUP Consumer Group name already exists"));
    }
    Group::create(db, &mut stream, name, last_id, entries_read);
    db.notify(Class::Stream, "xgroup-create", key);
    Ok(Reply::OK)
}

fn setid(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, name, id) = (args.bytes()?, args.bytes()?, args.bytes()?);
    let (option_words, mut entries_read) = (args.len(), None);
    while !args.is_empty() {
        entries_read = take_entries_read(args)?;
    }
    let stream = existing_stream(db, key)?;
    let mut group = group_of(db, &stream, name)?;
    if option_words > 2 {
        return Err(args.bad_options());
    }
    group.state.last_id = if id == "$" { stream.meta.last_id } else { Id::parse_bound(id, 0)? };
    group.state.entries_read = entries_read;
    group.save(db);
    db.notify(Class::Stream, "xgroup-setid", key);
    Ok(Reply::OK)
}

fn destroy(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, name) = (args.bytes()?, args.bytes()?);
    let stream = existing_stream(db, key)?;
    let Some(group) = Group::find(db, &stream, name) else { return Ok(false.into()) };
    group.destroy(db);
    db.notify(Class::Stream, "xgroup-destroy", key);
    // Its consumers would wait forever.
    db.wake(key);
    Ok(true.into())
}

fn createconsumer(db: &mut Db, args: &mut Args<'_>) -> Result {
    let stream = existing_stream(db, args.bytes()?)?;
    let (mut group, name) = (group_of(db, &stream, args.bytes()?)?, args.bytes()?);
    let is_new = group.consumer(db, name).is_none();
    group.consumer_or_new(db, name);
    Ok(is_new.into())
}

fn delconsumer(db: &mut Db, args: &mut Args<'_>) -> Result {
    let stream = existing_stream(db, args.bytes()?)?;
    let group = group_of(db, &stream, args.bytes()?)?;
    let Some(consumer) = group.consumer(db, args.bytes()?) else { return Ok(Reply::Integer(0)) };
    let count = group.delete_consumer(db, &consumer);
    db.notify(Class::Stream, "xgroup-delconsumer", &stream.collection.key);
    Ok(count.into())
}
