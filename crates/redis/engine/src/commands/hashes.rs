//! Hashes. A field is an element of the collection, so fields are listed in the order of their bytes.

use bytes::Bytes;
use redis_resp::{Reply, parse_integer};

use super::scan::scan_collection;
use crate::args::Args;
use crate::command::{FIRST, GROW, READ, WRITE, data, large};
use crate::db::{Class, Collection, Db, Kind};
use crate::error::{Error, NOT_A_FLOAT, OVERFLOW, Result};
use crate::long_double::LongDouble;
use crate::response::{Form, Response, Shape};
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[
    data("hset", -4, GROW, FIRST, hset),
    data("hmset", -4, GROW, FIRST, |db, args| hset(db, args).map(|_| Reply::OK)),
    data("hsetnx", 4, GROW, FIRST, hsetnx),
    data("hincrby", 4, GROW, FIRST, hincrby),
    data("hincrbyfloat", 4, GROW, FIRST, hincrbyfloat),
    data("hdel", -3, WRITE, FIRST, hdel),
    data("hget", 3, READ, FIRST, |db, args| Ok(value(db, args)?.into())),
    data("hexists", 3, READ, FIRST, |db, args| Ok(value(db, args)?.is_some().into())),
    data("hstrlen", 3, READ, FIRST, |db, args| Ok(value(db, args)?.map_or(0, <[u8]>::len).into())),
    large("hmget", -3, READ, FIRST, hmget),
    data("hlen", 2, READ, FIRST, |db, args| {
        find(db, args).map(|hash| (db.len(&hash) - db.hidden_field_count(&hash)).into())
    }),
    large("hgetall", 2, READ, FIRST, |db, args| list(db, args, Form::MAP, |field, value| [field, value])),
    large("hkeys", 2, READ, FIRST, |db, args| list(db, args, Form::NAMES, |field, _| [field])),
    large("hvals", 2, READ, FIRST, |db, args| list(db, args, Form::VALUES, |_, value| [value])),
    large("hscan", -3, READ, FIRST, hscan),
];

fn find(db: &mut Db, args: &mut Args<'_>) -> Result<Collection> {
    db.collection(args.bytes()?, Kind::Hash)
}

fn find_to_change<'a>(db: &mut Db, key: &Bytes, fields: impl IntoIterator<Item = &'a Bytes>) -> Result<Collection> {
    let hash = db.collection(key, Kind::Hash)?;
    db.delete_hidden_fields(&hash, fields);
    Ok(hash)
}

fn value<'a>(db: &'a mut Db, args: &mut Args<'_>) -> Result<Option<&'a [u8]>> {
    let hash = find(db, args)?;
    Ok(db.field(&hash, args.bytes()?))
}

/// `items` picks from a field and its value what `form` would write.
fn list<const ITEMS: usize>(
    db: &mut Db,
    args: &mut Args<'_>,
    form: Form,
    items: impl for<'a> Fn(&'a [u8], &'a [u8]) -> [&'a [u8]; ITEMS],
) -> Result<Response> {
    let hash = find(db, args)?;
    if db.hidden_field_count(&hash) == 0 {
        return Ok(db.list_all(&hash, form));
    }

    let visible = db.pairs(&hash, 0..usize::MAX).filter(|(field, _)| !db.is_field_hidden(&hash, field));
    db.build(form.shape, visible.flat_map(|(field, value)| items(field, value)))
}

fn hset(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, pairs) = (args.bytes()?, args.pairs()?);
    let fields = pairs.iter().map(|[field, _]| field);
    let mut hash = find_to_change(db, key, fields.clone())?;

    // A new value ends the deadline of its field. An increment keeps it.
    db.persist_fields(&hash, fields);
    let added = pairs.iter().filter(|[field, value]| db.put(&mut hash, field, value)).count();
    db.notify(Class::Hash, "hset", key);
    Ok(added.into())
}

fn hsetnx(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, field, value) = (args.bytes()?, args.bytes()?, args.bytes()?);
    let mut hash = find_to_change(db, key, [field])?;
    let is_new = db.get(&hash, field).is_none();
    if is_new {
        db.put(&mut hash, field, value);
        db.notify(Class::Hash, "hset", &hash.key);
    }
    Ok(is_new.into())
}

fn hincrby(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, field, amount) = (args.bytes()?, args.bytes()?, args.integer()?);
    let mut hash = find_to_change(db, key, [field])?;
    let old = db.get(&hash, field).map_or(Some(0), parse_integer);
    let sum = old.ok_or(Error::fixed("ERR hash value is not an integer"))?.checked_add(amount).ok_or(OVERFLOW)?;
    db.put(&mut hash, field, sum.to_string().as_bytes());
    db.notify(Class::Hash, "hincrby", key);
    Ok(sum.into())
}

fn hincrbyfloat(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, field, amount) = (args.bytes()?, args.bytes()?, LongDouble::parse(args.bytes()?).ok_or(NOT_A_FLOAT)?);
    if !amount.is_finite() {
        return Err(Error::fixed("ERR value is NaN or Infinity"));
    }
    let mut hash = find_to_change(db, key, [field])?;
    let old = db.get(&hash, field).map_or(Some(LongDouble::ZERO), LongDouble::parse);
    let sum = old.ok_or(Error::fixed("ERR hash value is not a float"))?.sum_as_text(amount)?;
    db.put(&mut hash, field, sum.as_bytes());
    db.notify(Class::Hash, "hincrbyfloat", key);
    Ok(sum.into())
}

fn hdel(db: &mut Db, args: &mut Args<'_>) -> Result {
    let key = args.bytes()?;
    let fields = args.rest();
    let hash = find_to_change(db, key, fields)?;

    let deleted = db.delete_fields(&hash, fields.iter());
    if deleted > 0 {
        db.notify(Class::Hash, "hdel", &hash.key);
    }
    Ok(deleted.into())
}

fn hmget(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let hash = find(db, args)?;
    db.build(Shape::Array, args.rest().iter().map(|field| db.field(&hash, field)))
}

fn hscan(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let all = |db: &Db, hash: &Collection| 0..db.len(hash);
    scan_collection(db, args, Kind::Hash, all, |db, hash, ranks, scan, found| {
        let wanted =
            db.pairs(hash, ranks).filter(|(field, _)| scan.matches(db, field) && !db.is_field_hidden(hash, field));
        if scan.omits_values {
            found.extend(wanted.map(|(field, _)| field))
        } else {
            found.extend(wanted.flat_map(|(field, value)| [field, value]))
        }
    })
}
