//! Lists, and the pops that wait for an element.

use bytes::Bytes;
use redis_resp::Reply;

use crate::args::{Args, indices, multi_pop_arguments, timeout_in_seconds};
use crate::command::{ALL_BUT_LAST, BLOCKING, FIRST, FIRST_TWO, GROW, Keys, READ, WRITE, data};
use crate::db::{Class, Db, End, Kind, Popped, Wait};
use crate::error::{Error, NO_SUCH_KEY, Result, SYNTAX};
use crate::limits::MAX_TRANSACTION_BYTES;
use crate::server::Command;
use crate::types::list::List;

pub(super) const COMMANDS: &[Command] = &[
    data("lpush", -3, GROW, FIRST, |db, args| push(db, args, End::Left, true)),
    data("rpush", -3, GROW, FIRST, |db, args| push(db, args, End::Right, true)),
    data("lpushx", -3, GROW, FIRST, |db, args| push(db, args, End::Left, false)),
    data("rpushx", -3, GROW, FIRST, |db, args| push(db, args, End::Right, false)),
    data("lpop", -2, WRITE, FIRST, |db, args| pop(db, args, End::Left)),
    data("rpop", -2, WRITE, FIRST, |db, args| pop(db, args, End::Right)),
    data("blpop", -3, WRITE | BLOCKING, ALL_BUT_LAST, |db, args| blocking_pop(db, args, End::Left)),
    data("brpop", -3, WRITE | BLOCKING, ALL_BUT_LAST, |db, args| blocking_pop(db, args, End::Right)),
    data("lmpop", -4, WRITE, Keys::Counted(1), |db, args| multi_pop(db, args, false)),
    data("blmpop", -5, WRITE | BLOCKING, Keys::Counted(2), |db, args| multi_pop(db, args, true)),
    // A move adds nothing, and workers must be able to empty their queues while the store is full.
    data("lmove", 5, WRITE, FIRST_TWO, |db, args| move_element(db, args, None)),
    data("blmove", 6, WRITE | BLOCKING, FIRST_TWO, |db, args| move_element(db, args, None)),
    data("rpoplpush", 3, WRITE, FIRST_TWO, |db, args| move_element(db, args, Some((End::Right, End::Left)))),
    data("brpoplpush", 4, WRITE | BLOCKING, FIRST_TWO, |db, args| {
        move_element(db, args, Some((End::Right, End::Left)))
    }),
    data("llen", 2, READ, FIRST, |db, args| Ok(List::find(db, args.bytes()?)?.len(db).into())),
    data("lrange", 4, READ, FIRST, lrange),
    data("lindex", 3, READ, FIRST, lindex),
    data("lpos", -3, READ, FIRST, lpos),
    data("lset", 4, GROW, FIRST, lset),
    data("linsert", 5, GROW, FIRST, linsert),
    data("lrem", 4, WRITE, FIRST, lrem),
    data("ltrim", 4, WRITE, FIRST, ltrim),
];

fn push(db: &mut Db, args: &mut Args<'_>, end: End, creates: bool) -> Result {
    let mut list = List::find(db, args.bytes()?)?;
    if creates || list.0.exists() {
        list.push(db, end, args.rest());
    }
    Ok(list.len(db).into())
}

fn pop(db: &mut Db, args: &mut Args<'_>, end: End) -> Result {
    let key = args.bytes()?;
    let count = match args.len() {
        0 => return Ok(List::find(db, key)?.pop(db, end, 1).pop().into()),
        1 => args.count()?,
        _ => return Err(Error::arity(args.command)),
    };
    let list = List::find(db, key)?;
    Ok(if list.0.exists() { Reply::array(list.pop(db, end, count)) } else { Reply::NullArray })
}

/// Pops from the first list that exists, and leaves what a receipt needs.
fn pop_first<'a>(db: &'a mut Db, keys: &[Bytes], end: End, count: usize) -> Result<Option<&'a Popped>> {
    for key in keys {
        let elements = List::find(db, key)?.pop(db, end, count);
        if !elements.is_empty() {
            // An empty list is deleted only at the end of the command.
            let deadline_ms = db.head(key)?.and_then(|head| head.deadline_ms);
            return Ok(Some(db.popped.insert(Popped { key: key.clone(), end, elements, deadline_ms })));
        }
    }
    Ok(None)
}

fn blocking_pop(db: &mut Db, args: &mut Args<'_>, end: End) -> Result {
    let (timeout, keys) = (timeout_in_seconds(args.last()?, db.now_ms)?, args.rest());
    if let Some(Popped { key, elements, .. }) = pop_first(db, keys, end, 1)? {
        return Ok(Reply::array(std::iter::once(key).chain(elements)));
    }
    db.wait = Some(Wait::new(keys, Kind::List, timeout));
    Ok(Reply::NullArray)
}

fn multi_pop(db: &mut Db, args: &mut Args<'_>, blocks: bool) -> Result {
    let (keys, end, count, timeout) = multi_pop_arguments(args, blocks, db.now_ms, end)?;
    if let Some(Popped { key, elements, .. }) = pop_first(db, keys, end, count)? {
        // The receipt of a blocking pop is a change like any other.
        if blocks && elements.iter().map(|element| element.len() + 4).sum::<usize>() > MAX_TRANSACTION_BYTES {
            return Err(Error::new(format_args!(
                "the elements exceed {} MiB; lower COUNT",
                MAX_TRANSACTION_BYTES >> 20
            )));
        }
        return Ok(Reply::Array(vec![key.into(), Reply::array(elements)]));
    }
    db.wait = blocks.then(|| Wait::new(keys, Kind::List, timeout));
    Ok(Reply::NullArray)
}

fn end(args: &mut Args<'_>) -> Result<End> {
    match args.keyword().as_deref() {
        Some("left") => Ok(End::Left),
        Some("right") => Ok(End::Right),
        _ => Err(SYNTAX),
    }
}

/// The element stays in the store, so it needs no receipt.
fn move_element(db: &mut Db, args: &mut Args<'_>, ends: Option<(End, End)>) -> Result {
    let (from, to) = (args.bytes()?, args.bytes()?);
    let (from_end, to_end) = ends.map_or_else(|| Ok((end(args)?, end(args)?)), Ok)?;
    let timeout = args.optional().map(|timeout| timeout_in_seconds(timeout, db.now_ms)).transpose()?;
    let source = List::find(db, from)?;
    let mut elements = source.elements(db, 0..usize::MAX);
    let element =
        if from_end == End::Left { elements.next() } else { elements.next_back() }.map(Bytes::copy_from_slice);
    drop(elements);
    let Some(element) = element else {
        db.wait = timeout.map(|timeout| Wait::new(std::slice::from_ref(from), Kind::List, timeout));
        return Ok(Reply::Null);
    };
    // The push comes first, because Redis notifies in that order.
    List::find(db, to)?.push(db, to_end, [&element]);
    source.pop(db, from_end, 1);
    Ok(element.into())
}

fn lrange(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, first, last) = (args.bytes()?, args.integer()?, args.integer()?);
    let list = List::find(db, key)?;
    Ok(Reply::array(list.elements(db, indices(first, last, list.len(db)))))
}

fn lindex(db: &mut Db, args: &mut Args<'_>) -> Result {
    let list = List::find(db, args.bytes()?)?;
    if !list.0.exists() {
        return Ok(Reply::Null);
    }
    let index = args.integer()?;
    Ok(list.elements(db, indices(index, index, list.len(db))).next().into())
}

/// The indices at which the list has `element`, from its head or from its tail, among so many elements.
fn find<'a>(
    db: &'a Db,
    list: &List,
    element: &'a [u8],
    from: End,
    among: usize,
) -> impl Iterator<Item = usize> + use<'a> {
    let mut all = list.elements(db, 0..usize::MAX).enumerate();
    let in_order = std::iter::from_fn(move || if from == End::Left { all.next() } else { all.next_back() });
    in_order.take(among).filter(move |(_, other)| *other == element).map(|(index, _)| index)
}

const fn zero_means_all(count: usize) -> usize {
    if count == 0 { usize::MAX } else { count }
}

/// Takes an integer that has a positive counterpart, as the end to start from and a distance.
fn direction_and_amount(args: &mut Args<'_>) -> Result<(End, usize)> {
    let amount = args.negatable_integer()?;
    Ok((if amount < 0 { End::Right } else { End::Left }, amount.unsigned_abs() as usize))
}

fn lpos(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, element) = (args.bytes()?, args.bytes()?);
    let (mut from, mut rank, mut count, mut among) = (End::Left, 1, None, 0);
    while let Some(word) = args.keyword() {
        match &*word {
            "rank" => (from, rank) = direction_and_amount(args)?,
            "count" => count = Some(args.at_least(0, Error::fixed("ERR COUNT can't be negative"))?),
            "maxlen" => among = args.at_least(0, Error::fixed("ERR MAXLEN can't be negative"))?,
            _ => return Err(SYNTAX),
        }
        if rank == 0 {
            return Err(Error::fixed(
                "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start \
                 from the end of the list",
            ));
        }
    }
    let list = List::find(db, key)?;
    let mut found = find(db, &list, element, from, zero_means_all(among)).skip(rank - 1);
    Ok(match count {
        Some(count) => Reply::array(found.take(zero_means_all(count))),
        None => found.next().into(),
    })
}

fn lset(db: &mut Db, args: &mut Args<'_>) -> Result {
    let mut list = Some(List::find(db, args.bytes()?)?).filter(|list| list.0.exists()).ok_or(NO_SUCH_KEY)?;
    let index = args.integer()?;
    let index = indices(index, index, list.len(db)).next().ok_or(Error::fixed("ERR index out of range"))?;
    list.set(db, index, args.bytes()?);
    db.notify(Class::List, "lset", &list.0.key);
    Ok(Reply::OK)
}

fn linsert(db: &mut Db, args: &mut Args<'_>) -> Result {
    let key = args.bytes()?;
    let offset = match args.keyword().as_deref() {
        Some("before") => 0,
        Some("after") => 1,
        _ => return Err(SYNTAX),
    };
    let (mut list, pivot, element) = (List::find(db, key)?, args.bytes()?, args.bytes()?);
    let Some(index) = find(db, &list, pivot, End::Left, usize::MAX).next() else {
        return Ok(Reply::Integer(if list.0.exists() { -1 } else { 0 }));
    };
    list.insert(db, index + offset, element);
    db.notify(Class::List, "linsert", key);
    Ok(list.len(db).into())
}

fn lrem(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, count, element) = (args.bytes()?, args.integer()?, args.bytes()?);
    let (list, from) = (List::find(db, key)?, if count < 0 { End::Right } else { End::Left });
    let count = zero_means_all(count.unsigned_abs() as usize);
    let mut found: Vec<_> = find(db, &list, element, from, usize::MAX).take(count).collect();
    // From the tail on, so that the other indices stay.
    found.sort_unstable();
    found.iter().rev().for_each(|index| db.delete_ranks(&list.0, *index..index + 1));
    if !found.is_empty() {
        db.notify(Class::List, "lrem", key);
    }
    Ok(found.len().into())
}

fn ltrim(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, first, last) = (args.bytes()?, args.integer()?, args.integer()?);
    let list = List::find(db, key)?;
    if list.0.exists() {
        let kept = indices(first, last, list.len(db));
        db.delete_ranks(&list.0, kept.end..usize::MAX);
        db.delete_ranks(&list.0, 0..kept.start);
        db.touch(key);
        db.notify(Class::List, "ltrim", key);
    }
    Ok(Reply::OK)
}
