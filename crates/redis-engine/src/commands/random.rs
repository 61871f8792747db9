//! Random elements of hashes, sets and sorted sets. They are picked by rank, so all are equally likely.

use std::collections::BTreeSet;

use bytes::Bytes;
use redis_resp::{Protocol, Reply};

use crate::args::Args;
use crate::command::{FIRST, READ, WRITE, data};
use crate::db::{Class, Collection, Db, Kind};
use crate::error::{Error, Result, SYNTAX, bounded};
use crate::limits::MAX_REPLY_BYTES;
use crate::server::Command;
use crate::types::sorted_set::SortedSet;

pub(super) const COMMANDS: &[Command] = &[
    data("hrandfield", -2, READ, FIRST, |db, args| random_elements(db, args, Kind::Hash, Some("withvalues"))),
    data("srandmember", -2, READ, FIRST, |db, args| random_elements(db, args, Kind::Set, None)),
    data("zrandmember", -2, READ, FIRST, |db, args| random_elements(db, args, Kind::SortedSet, Some("withscores"))),
    data("spop", -2, WRITE, FIRST, spop),
];

/// Up to `count` different ranks below `len`, by Floyd's algorithm.
fn distinct_ranks(db: &mut Db, len: usize, count: usize) -> BTreeSet<usize> {
    let mut ranks = BTreeSet::new();
    for highest in len.saturating_sub(count)..len {
        if !ranks.insert(db.random(highest + 1)) {
            ranks.insert(highest);
        }
    }
    ranks
}

/// A negative count allows repetition.
fn ranks(db: &mut Db, len: usize, count: i64) -> Result<Vec<usize>> {
    match count.unsigned_abs() as usize {
        amount if count >= 0 || len == 0 => Ok(distinct_ranks(db, len, amount).into_iter().collect()),
        amount if amount > MAX_REPLY_BYTES / size_of::<Reply>() => Err(Error::reply_too_large()),
        amount => Ok((0..amount).map(|_| db.random(len)).collect()),
    }
}

/// The field or member that has this rank, and if that is wanted its value or score.
fn element(db: &Db, collection: &Collection, kind: Kind, rank: usize, with_value: bool) -> Option<Reply> {
    let (name, value) = if kind == Kind::SortedSet {
        let (member, score) = SortedSet(collection.clone()).members(db, rank..rank + 1).next()?;
        (member.into(), with_value.then(|| score.into()))
    } else {
        let (field, value) = db.pairs(collection, rank..rank + 1).next()?;
        (field.into(), with_value.then(|| value.into()))
    };
    Some(match value {
        Some(value) => Reply::Array(vec![name, value]),
        None => name,
    })
}

/// `option` is the word that asks for values too.
fn random_elements(db: &mut Db, args: &mut Args<'_>, kind: Kind, option: Option<&str>) -> Result {
    let key = args.bytes()?;
    if option.is_none() && args.len() > 1 {
        return Err(SYNTAX);
    }
    let count = if args.is_empty() { None } else { Some(args.negatable_integer()?) };
    let with_values = option.is_some_and(|option| args.flag(option));
    args.end()?;
    if with_values && count.is_some_and(|count| count.abs() > i64::MAX / 2) {
        return Err(Error::fixed("ERR value is out of range"));
    }
    let collection = db.collection(key, kind)?;
    let len = if kind == Kind::SortedSet { SortedSet(collection.clone()).len(db) } else { db.len(&collection) };
    let ranks = ranks(db, len, count.unwrap_or(1))?;
    let mut elements = ranks.into_iter().filter_map(|rank| element(db, &collection, kind, rank, with_values));
    if count.is_none() {
        return Ok(elements.next().into());
    }
    let mut items = Vec::new();
    for element in bounded(elements.map(Ok))? {
        match (element, db.protocol) {
            (Reply::Array(pair), Protocol::Resp2) => items.extend(pair),
            (element, _) => items.push(element),
        }
    }
    Ok(Reply::Array(items))
}

fn spop(db: &mut Db, args: &mut Args<'_>) -> Result {
    let key = args.bytes()?;
    let count = match args.len() {
        0 => None,
        1 => Some(args.count()?),
        _ => return Err(SYNTAX),
    };
    let set = db.collection(key, Kind::Set)?;
    let len = db.len(&set);
    let ranks = distinct_ranks(db, len, count.unwrap_or(1));
    let picked = ranks.into_iter().flat_map(|rank| db.pairs(&set, rank..rank + 1));
    let mut members: Vec<_> = picked.map(|(member, _)| Bytes::copy_from_slice(member)).collect();
    if members.len() == len {
        db.delete_ranks(&set, 0..len);
    } else {
        members.iter().for_each(|member| _ = db.delete(&set, member));
    }
    if !members.is_empty() {
        db.notify(Class::Set, "spop", key);
    }
    Ok(if count.is_some() { Reply::Set(members.into_iter().map(Reply::from).collect()) } else { members.pop().into() })
}
