//! Random elements of hashes, sets and sorted sets. They are picked by rank, so all are equally likely.

use std::collections::BTreeSet;

use redis_resp::Reply;

use crate::args::Args;
use crate::command::{FIRST, READ, WRITE, large};
use crate::db::{Class, Collection, Db, Kind};
use crate::error::{Error, Result, SYNTAX};
use crate::response::{Form, Response, Shape};
use crate::server::Command;
use crate::types::sorted_set::SortedSet;

pub(super) const COMMANDS: &[Command] = &[
    large("hrandfield", -2, READ, FIRST, |db, args| random_elements(db, args, Kind::Hash, Some("withvalues"))),
    large("srandmember", -2, READ, FIRST, |db, args| random_elements(db, args, Kind::Set, None)),
    large("zrandmember", -2, READ, FIRST, |db, args| random_elements(db, args, Kind::SortedSet, Some("withscores"))),
    large("spop", -2, WRITE, FIRST, spop),
];

/// The memory for a rank in a set, and then in a vector.
const RANK_BYTES: usize = 24;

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
    let repeats = count < 0 && len > 0;
    let wanted = count.unsigned_abs() as usize;
    let amount = if repeats { wanted } else { wanted.min(len) };
    db.room.take(amount.saturating_mul(RANK_BYTES))?;
    Ok(if repeats {
        (0..amount).map(|_| db.random(len)).collect()
    } else {
        Vec::from_iter(distinct_ranks(db, len, amount))
    })
}

fn ranks_of_visible_fields(db: &mut Db, hash: &Collection, count: i64) -> Result<Vec<usize>> {
    let fields = db.pairs(hash, 0..usize::MAX).map(|(field, _)| field).enumerate();
    let visible =
        db.room.collect(fields.filter(|(_, field)| !db.is_field_hidden(hash, field)).map(|(rank, _)| rank))?;

    let picked = ranks(db, visible.len(), count)?;
    Ok(picked.into_iter().filter_map(|index| visible.get(index).copied()).collect())
}

/// The field or member that has this rank, and if that is wanted its value or score.
fn element(
    db: &Db,
    collection: &Collection,
    kind: Kind,
    rank: usize,
    with_value: bool,
) -> Option<(Reply, Option<Reply>)> {
    Some(if kind == Kind::SortedSet {
        let (member, score) = SortedSet(collection.clone()).members(db, rank..rank + 1).next()?;
        (member.into(), with_value.then(|| score.into()))
    } else {
        let (field, value) = db.pairs(collection, rank..rank + 1).next()?;
        (field.into(), with_value.then(|| value.into()))
    })
}

/// `option` is the word that asks for values too.
fn random_elements(db: &mut Db, args: &mut Args<'_>, kind: Kind, option: Option<&str>) -> Result<Response> {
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
    let ranks = if kind == Kind::Hash && db.hidden_field_count(&collection) > 0 {
        ranks_of_visible_fields(db, &collection, count.unwrap_or(1))?
    } else {
        ranks(db, len, count.unwrap_or(1))?
    };
    let mut elements = ranks.into_iter().filter_map(|rank| element(db, &collection, kind, rank, with_values));
    if count.is_none() {
        return Ok(elements.next().map(|(name, _)| name).into());
    }
    let mut items = db.builder();
    for element in elements {
        match element {
            (name, Some(value)) => items.push_pair([name, value])?,
            (name, None) => items.push(name)?,
        }
    }
    Ok(items.finish(Shape::Array))
}

fn spop(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let key = args.bytes()?;
    let count = match args.len() {
        0 => None,
        1 => Some(args.count()?),
        _ => return Err(SYNTAX),
    };
    let set = db.collection(key, Kind::Set)?;
    let len = db.len(&set);
    let members = if count.is_some_and(|count| count >= len) {
        let members = db.list_all(&set, Form::SET);
        db.delete_ranks(&set, 0..len);
        members
    } else {
        pop_some(db, &set, len, count)?
    };
    if len > 0 && count != Some(0) {
        db.notify(Class::Set, "spop", key);
    }
    Ok(members)
}

fn pop_some(db: &mut Db, set: &Collection, len: usize, count: Option<usize>) -> Result<Response> {
    let ranks = ranks(db, len, count.unwrap_or(1) as i64)?;
    let picked = || ranks.iter().flat_map(|rank| db.pairs(set, *rank..rank + 1)).map(|(member, _)| member);
    let members = if count.is_some() { db.build(Shape::Set, picked())? } else { picked().next().into() };
    let mark = db.mark();
    // From the last on, so that the other ranks stay.
    for rank in ranks.into_iter().rev() {
        db.delete_ranks(set, rank..rank + 1);
        db.check_changes(mark)?;
    }
    Ok(members)
}
