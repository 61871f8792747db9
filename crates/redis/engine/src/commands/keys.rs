//! Keys of any type, and whole databases.

use redis_resp::Reply;

use super::introspection::help;
use crate::args::Args;
use crate::command::{ALL, FIRST, FIRST_TWO, GROW, LOCAL, NO_KEYS, QUIET, READ, SECOND, SOURCES, WRITE, data, server};
use crate::db::{Class, DATABASES, Db, Kind};
use crate::error::{Error, NO_SUCH_KEY, Result, SYNTAX};
use crate::server::{Command, Server};

pub(super) const COMMANDS: &[Command] = &[
    data("del", -2, WRITE, ALL, del),
    data("unlink", -2, WRITE, ALL, del),
    data("exists", -2, READ, ALL, exists),
    data("touch", -2, READ, ALL, exists),
    data("type", 2, READ, FIRST, kind),
    data("rename", 3, WRITE, FIRST_TWO, |db, args| rename(db, args, true).map(|_| Reply::OK)),
    data("renamenx", 3, WRITE, FIRST_TWO, |db, args| rename(db, args, false).map(Reply::from)),
    data("copy", -3, GROW | SOURCES, FIRST_TWO, copy),
    data("move", 3, WRITE, FIRST, move_key),
    data("randomkey", 1, READ, NO_KEYS, randomkey),
    data("select", 2, LOCAL, NO_KEYS, select),
    data("dbsize", 1, READ, NO_KEYS, |db, _| Ok(db.key_count().into())),
    server("flushdb", -1, WRITE, NO_KEYS, |server, args| {
        flush(server, args, server.db.database..server.db.database + 1)
    }),
    server("flushall", -1, WRITE, NO_KEYS, |server, args| flush(server, args, 0..DATABASES)),
    data("swapdb", 3, WRITE, NO_KEYS, swapdb),
    data("memory|usage", -3, QUIET, SECOND, memory_usage),
    server("memory|help", 2, 0, NO_KEYS, help),
    data("object|encoding", 3, QUIET, SECOND, encoding),
    data("object|refcount", 3, QUIET, SECOND, |db, args| Ok(object(db, args)?.map(|_| 1_i64).into())),
    server("object|help", 2, 0, NO_KEYS, help),
];

const SAME_OBJECT: Error = Error::fixed("ERR source and destination objects are the same");

fn del(db: &mut Db, args: &mut Args<'_>) -> Result {
    let mut deleted = 0_usize;
    for key in args.rest() {
        if db.delete_key(key)? {
            db.notify(Class::Generic, "del", key);
            deleted += 1;
        }
    }
    Ok(deleted.into())
}

fn exists(db: &mut Db, args: &mut Args<'_>) -> Result {
    args.rest().iter().map(|key| Ok(usize::from(db.head(key)?.is_some()))).sum::<Result<usize>>().map(Reply::from)
}

fn kind(db: &mut Db, args: &mut Args<'_>) -> Result {
    Ok(Reply::status(db.head(args.bytes()?)?.map_or("none", |head| head.kind.name())))
}

/// Returns whether the key has a new name.
fn rename(db: &mut Db, args: &mut Args<'_>, replaces: bool) -> Result<bool> {
    let (from, to) = (args.bytes()?, args.bytes()?);
    let head = db.head(from)?.ok_or(NO_SUCH_KEY)?;
    if from == to || (!replaces && db.head(to)?.is_some()) {
        return Ok(false);
    }
    db.rename(from, head, to)?;
    db.notify(Class::Generic, "rename_from", from);
    db.notify(Class::Generic, "rename_to", to);
    Ok(true)
}

fn database(args: &mut Args<'_>) -> Result<u8> {
    let beyond_c = Error::fixed("ERR value is out of range, value must between -2147483648 and 2147483647");
    let index = i32::try_from(args.integer()?).map_err(|_| beyond_c)?;
    u8::try_from(index).ok().filter(|index| *index < DATABASES).ok_or(Error::fixed("ERR DB index is out of range"))
}

fn copy(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (from, to, mut target, mut replaces) = (args.bytes()?, args.bytes()?, db.database, false);
    while let Some(word) = args.keyword() {
        match &*word {
            "replace" => replaces = true,
            "db" => target = database(args)?,
            _ => return Err(SYNTAX),
        }
    }
    if from == to && target == db.database {
        return Err(SAME_OBJECT);
    }
    let Some(head) = db.reading(|db| db.head(from))? else { return Ok(false.into()) };
    if !replaces && db.in_database(target, |db| db.head(to))?.is_some() {
        return Ok(false.into());
    }
    db.copy(from, head, target, to)?;
    db.in_database(target, |db| db.notify(Class::Generic, "copy_to", to));
    Ok(true.into())
}

fn move_key(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, target) = (args.bytes()?, database(args)?);
    if target == db.database {
        return Err(SAME_OBJECT);
    }
    let Some(head) = db.head(key)? else { return Ok(false.into()) };
    if db.in_database(target, |db| db.head(key))?.is_some() {
        return Ok(false.into());
    }
    db.copy(key, head, target, key)?;
    db.delete_key(key)?;
    db.notify(Class::Generic, "move_from", key);
    db.in_database(target, |db| db.notify(Class::Generic, "move_to", key));
    Ok(true.into())
}

fn randomkey(db: &mut Db, _: &mut Args<'_>) -> Result {
    let count = db.key_count();
    let start = db.random(count.max(1));
    // What the first search deletes does not change the ranks below it.
    Ok([start..count, 0..start].into_iter().find_map(|ranks| db.keys(ranks, 1, |_, _| true).pop()).into())
}

fn select(db: &mut Db, args: &mut Args<'_>) -> Result {
    db.database = database(args)?;
    Ok(Reply::OK)
}

/// Memory is always freed in the background, whatever the options.
fn flush(server: &mut Server, args: &mut Args<'_>, mut databases: std::ops::Range<u8>) -> Result {
    let is_synchronous = args.flag("sync") || !args.flag("async");
    args.end()?;

    server.db.outdate_caches();
    databases.try_for_each(|database| server.db.in_database(database, Db::flush))?;

    // Redis delays this reply until the memory is free, so the sender's own invalidation arrives before it.
    let is_whole_request = server.client().last_command == args.command;
    if is_synchronous && is_whole_request {
        server.invalidate(None);
    }
    Ok(Reply::OK)
}

fn swapdb(db: &mut Db, args: &mut Args<'_>) -> Result {
    let mut index = |which| {
        let index = args.integer().ok().and_then(|index| i32::try_from(index).ok());
        index.ok_or_else(|| Error::new(format_args!("invalid {which} DB index")))
    };
    let known =
        [index("first")?, index("second")?].map(|index| u8::try_from(index).ok().filter(|index| *index < DATABASES));
    let [Some(first), Some(second)] = known else { return Err(Error::fixed("ERR DB index is out of range")) };
    db.swap(first, second).map(|()| Reply::OK)
}

fn memory_usage(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, mut samples) = (args.bytes()?, 5);
    while args.flag("samples") {
        samples = usize::try_from(args.integer()?).map_err(|_| SYNTAX)?;
    }
    args.end()?;
    let samples = if samples == 0 { usize::MAX } else { samples };
    Ok(db.head(key)?.map(|head| db.size_bytes(key, head, samples)).into())
}

/// `OBJECT` counts as a read, although it publishes no miss.
fn object(db: &mut Db, args: &mut Args<'_>) -> Result<Option<Kind>> {
    let head = db.head(args.bytes()?)?;
    db.count_read(head.is_some());
    Ok(head.map(|head| head.kind))
}

/// Each type has one layout. It gets the name of Redis' encoding for large values, whose costs are most like it.
fn encoding(db: &mut Db, args: &mut Args<'_>) -> Result {
    let name = |kind| match kind {
        Kind::String => "raw",
        Kind::List => "quicklist",
        Kind::Hash | Kind::Set => "hashtable",
        Kind::SortedSet => "skiplist",
        Kind::Stream => "stream",
    };
    Ok(object(db, args)?.map(name).into())
}
