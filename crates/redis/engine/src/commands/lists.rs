//! Lists, and the pops that wait for an element.

use bytes::Bytes;
use redis_resp::Reply;
use redis_state::Order;

use crate::args::{Args, indices, multi_pop_arguments, timeout_in_seconds};
use crate::command::{ALL_BUT_LAST, BLOCKING, FIRST, FIRST_TWO, GROW, Keys, READ, WRITE, data, large};
use crate::db::{Class, Db, End, Kind, Popped, Wait};
use crate::error::{Error, NO_SUCH_KEY, Result, SYNTAX};
use crate::limits::MAX_TRANSACTION_BYTES;
use crate::response::{Form, Response, Shape};
use crate::server::Command;
use crate::types::list::List;

pub(super) const COMMANDS: &[Command] = &[
    data("lpush", -3, GROW, FIRST, |db, args| push(db, args, End::Left, true)),
    data("rpush", -3, GROW, FIRST, |db, args| push(db, args, End::Right, true)),
    data("lpushx", -3, GROW, FIRST, |db, args| push(db, args, End::Left, false)),
    data("rpushx", -3, GROW, FIRST, |db, args| push(db, args, End::Right, false)),
    large("lpop", -2, WRITE, FIRST, |db, args| pop(db, args, End::Left)),
    large("rpop", -2, WRITE, FIRST, |db, args| pop(db, args, End::Right)),
    data("blpop", -3, WRITE | BLOCKING, ALL_BUT_LAST, |db, args| blocking_pop(db, args, End::Left)),
    data("brpop", -3, WRITE | BLOCKING, ALL_BUT_LAST, |db, args| blocking_pop(db, args, End::Right)),
    large("lmpop", -4, WRITE, Keys::Counted(1), |db, args| multi_pop(db, args, false)),
    large("blmpop", -5, WRITE | BLOCKING, Keys::Counted(2), |db, args| multi_pop(db, args, true)),
    // A move adds nothing, and workers must be able to empty their queues while the store is full.
    data("lmove", 5, WRITE, FIRST_TWO, |db, args| move_element(db, args, None)),
    data("blmove", 6, WRITE | BLOCKING, FIRST_TWO, |db, args| move_element(db, args, None)),
    data("rpoplpush", 3, WRITE, FIRST_TWO, |db, args| move_element(db, args, Some((End::Right, End::Left)))),
    data("brpoplpush", 4, WRITE | BLOCKING, FIRST_TWO, |db, args| {
        move_element(db, args, Some((End::Right, End::Left)))
    }),
    data("llen", 2, READ, FIRST, |db, args| Ok(List::find(db, args.bytes()?)?.len(db).into())),
    large("lrange", 4, READ, FIRST, lrange),
    data("lindex", 3, READ, FIRST, lindex),
    large("lpos", -3, READ, FIRST, lpos),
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

fn pop(db: &mut Db, args: &mut Args<'_>, end: End) -> Result<Response> {
    let key = args.bytes()?;
    let count = match args.len() {
        0 => return Ok(List::find(db, key)?.pop(db, end, 1).pop().into()),
        1 => args.count()?,
        _ => return Err(Error::arity(args.command)),
    };
    let list = List::find(db, key)?;
    Ok(if list.0.exists() { list.pop_listed(db, end, count) } else { Reply::NullArray.into() })
}

fn first_existing(db: &mut Db, keys: &[Bytes]) -> Result<Option<List>> {
    for key in keys {
        let list = List::find(db, key)?;
        if list.0.exists() {
            return Ok(Some(list));
        }
    }
    Ok(None)
}

/// Pops from a list, and leaves what a receipt needs.
fn pop_for_receipt(db: &mut Db, list: List, end: End, count: usize) -> Result<&Popped> {
    let elements = list.pop(db, end, count);
    // An empty list is deleted only at the end of the command.
    let deadline_ms = db.head(&list.0.key)?.and_then(|head| head.deadline_ms);
    Ok(db.popped.insert(Popped { key: list.0.key, end, elements, deadline_ms }))
}

fn blocking_pop(db: &mut Db, args: &mut Args<'_>, end: End) -> Result {
    let (timeout, keys) = (timeout_in_seconds(args.last()?, db.now_ms)?, args.rest());
    let Some(list) = first_existing(db, keys)? else {
        db.wait = Some(Wait::new(keys, Kind::List, timeout));
        return Ok(Reply::NullArray);
    };
    let Popped { key, elements, .. } = pop_for_receipt(db, list, end, 1)?;
    Ok(Reply::array(std::iter::once(key).chain(elements)))
}

fn multi_pop(db: &mut Db, args: &mut Args<'_>, blocks: bool) -> Result<Response> {
    let (keys, end, count, timeout) = multi_pop_arguments(args, blocks, db.now_ms, end)?;
    let Some(list) = first_existing(db, keys)? else {
        db.wait = blocks.then(|| Wait::new(keys, Kind::List, timeout));
        return Ok(Reply::NullArray.into());
    };
    let key = Response::from(&list.0.key);
    let elements = if blocks {
        check_receipt(db, &list, end, count)?;
        let mut elements = db.builder();
        elements.extend(pop_for_receipt(db, list, end, count)?.elements.iter().map(|element| &**element))?;
        elements.finish(Shape::Array)
    } else {
        list.pop_listed(db, end, count)
    };
    db.build(Shape::Array, [key, elements])
}

/// The receipt of a blocking pop is a change like any other.
fn check_receipt(db: &Db, list: &List, end: End, count: usize) -> Result<()> {
    /// The elements are copied for the receipt, into it, into the map and into the log.
    const COPIES: usize = 4;
    let elements = list.elements(db, list.outermost(db, end, count));
    let handle_bytes = elements.len() * size_of::<Bytes>();
    let size_bytes: usize = elements.map(|element| element.len() + 4).sum();
    if size_bytes > MAX_TRANSACTION_BYTES {
        let error = Error::new(format_args!("the elements exceed {} MiB; lower COUNT", MAX_TRANSACTION_BYTES >> 20));
        return Err(db.room.fail(error));
    }
    db.room.take(handle_bytes + COPIES * size_bytes)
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

fn lrange(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let (key, first, last) = (args.bytes()?, args.integer()?, args.integer()?);
    let list = List::find(db, key)?;
    Ok(db.list(&list.0, indices(first, last, list.len(db)), Order::Ascending, Form::VALUES))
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

fn lpos(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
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
    match count {
        Some(count) => db.build(Shape::Array, found.take(zero_means_all(count))),
        None => Ok(found.next().into()),
    }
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
    let (key, count, element) = (args.bytes()?, args.negatable_integer()?, args.bytes()?);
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
