//! Popping the lowest or highest members of sorted sets.
//!
//! Unlike those of lists, these blocking pops leave no receipt. Job queues use them for a signal, and keep the job elsewhere.

use bytes::Bytes;
use redis_resp::{Protocol, Reply};

use super::sorted_sets::Members;
use crate::args::{Args, multi_pop_arguments, timeout_in_seconds};
use crate::command::{ALL_BUT_LAST, BLOCKING, FIRST, Keys, WRITE, data};
use crate::db::{Class, Db, Kind, Wait};
use crate::error::{Result, SYNTAX};
use crate::server::Command;
use crate::types::sorted_set::SortedSet;

pub(super) const COMMANDS: &[Command] = &[
    data("zpopmin", -2, WRITE, FIRST, |db, args| pop(db, args, Extreme::Min)),
    data("zpopmax", -2, WRITE, FIRST, |db, args| pop(db, args, Extreme::Max)),
    data("bzpopmin", -3, WRITE | BLOCKING, ALL_BUT_LAST, |db, args| blocking_pop(db, args, Extreme::Min)),
    data("bzpopmax", -3, WRITE | BLOCKING, ALL_BUT_LAST, |db, args| blocking_pop(db, args, Extreme::Max)),
    data("zmpop", -4, WRITE, Keys::Counted(1), |db, args| multi_pop(db, args, false)),
    data("bzmpop", -5, WRITE | BLOCKING, Keys::Counted(2), |db, args| multi_pop(db, args, true)),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Extreme {
    Min,
    Max,
}

/// Removes up to `count` members, and returns them with the most extreme first.
fn take(db: &mut Db, key: &Bytes, extreme: Extreme, count: usize) -> Result<Members> {
    let set = SortedSet::find(db, key)?;
    let len = set.len(db);
    let ranks = if extreme == Extreme::Min { 0..count.min(len) } else { len.saturating_sub(count)..len };
    let copy = |(member, score)| (Bytes::copy_from_slice(member), score);
    let mut members: Members = set.members(db, ranks.clone()).map(copy).collect();
    if extreme == Extreme::Max {
        members.reverse();
    }
    if !members.is_empty() {
        set.remove_ranks(db, ranks);
        db.notify(Class::SortedSet, if extreme == Extreme::Min { "zpopmin" } else { "zpopmax" }, key);
    }
    Ok(members)
}

fn pop(db: &mut Db, args: &mut Args<'_>, extreme: Extreme) -> Result {
    let key = args.bytes()?;
    let (count, shape) = match args.len() {
        // A single pair is flat in both versions.
        0 => (1, Protocol::Resp2),
        1 => (args.count()?, db.protocol),
        _ => return Err(SYNTAX),
    };
    Ok(Reply::pairs(shape, take(db, key, extreme, count)?))
}

fn blocking_pop(db: &mut Db, args: &mut Args<'_>, extreme: Extreme) -> Result {
    let (timeout, keys) = (timeout_in_seconds(args.last()?, db.now_ms)?, args.rest());
    for key in keys {
        if let Some((member, score)) = take(db, key, extreme, 1)?.pop() {
            return Ok(Reply::Array(vec![key.into(), member.into(), score.into()]));
        }
    }
    db.wait = Some(Wait::new(keys, Kind::SortedSet, timeout));
    Ok(Reply::NullArray)
}

fn extreme(args: &mut Args<'_>) -> Result<Extreme> {
    match args.keyword().as_deref() {
        Some("min") => Ok(Extreme::Min),
        Some("max") => Ok(Extreme::Max),
        _ => Err(SYNTAX),
    }
}

fn multi_pop(db: &mut Db, args: &mut Args<'_>, blocks: bool) -> Result {
    let (keys, extreme, count, timeout) = multi_pop_arguments(args, blocks, db.now_ms, extreme)?;
    for key in keys {
        let members = take(db, key, extreme, count)?;
        if !members.is_empty() {
            // These pairs are nested in both versions.
            return Ok(Reply::Array(vec![key.into(), Reply::pairs(Protocol::Resp3, members)]));
        }
    }
    db.wait = blocks.then(|| Wait::new(keys, Kind::SortedSet, timeout));
    Ok(Reply::NullArray)
}
