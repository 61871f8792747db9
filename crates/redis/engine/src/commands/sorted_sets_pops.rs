//! Popping the lowest or highest members of sorted sets.
//!
//! Unlike those of lists, these blocking pops leave no receipt. Job queues use them for a signal, and keep the job elsewhere.

use std::ops::Range;

use redis_resp::Reply;
use redis_state::Order;

use crate::args::{Args, multi_pop_arguments, timeout_in_seconds};
use crate::command::{ALL_BUT_LAST, BLOCKING, FIRST, Keys, WRITE, data, large};
use crate::db::{Class, Db, Kind, Wait};
use crate::error::{Result, SYNTAX};
use crate::response::{Form, Response, Shape};
use crate::server::Command;
use crate::types::sorted_set::SortedSet;

pub(super) const COMMANDS: &[Command] = &[
    large("zpopmin", -2, WRITE, FIRST, |db, args| pop(db, args, Extreme::Min)),
    large("zpopmax", -2, WRITE, FIRST, |db, args| pop(db, args, Extreme::Max)),
    data("bzpopmin", -3, WRITE | BLOCKING, ALL_BUT_LAST, |db, args| blocking_pop(db, args, Extreme::Min)),
    data("bzpopmax", -3, WRITE | BLOCKING, ALL_BUT_LAST, |db, args| blocking_pop(db, args, Extreme::Max)),
    large("zmpop", -4, WRITE, Keys::Counted(1), |db, args| multi_pop(db, args, false)),
    large("bzmpop", -5, WRITE | BLOCKING, Keys::Counted(2), |db, args| multi_pop(db, args, true)),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Extreme {
    Min,
    Max,
}

impl Extreme {
    /// The ranks of up to `count` members at this end.
    fn ranks(self, db: &Db, set: &SortedSet, count: usize) -> Range<usize> {
        let len = set.len(db);
        if self == Self::Min { 0..count.min(len) } else { len.saturating_sub(count)..len }
    }

    fn remove(self, db: &mut Db, set: &SortedSet, ranks: Range<usize>) {
        if !ranks.is_empty() {
            set.remove_ranks(db, ranks);
            db.notify(Class::SortedSet, if self == Self::Min { "zpopmin" } else { "zpopmax" }, &set.0.key);
        }
    }

    /// Removes up to `count` members, and lists them with the most extreme first.
    fn take(self, db: &mut Db, set: &SortedSet, count: usize, form: Form) -> Response {
        let ranks = self.ranks(db, set, count);
        let order = if self == Self::Min { Order::Ascending } else { Order::Descending };
        let members = db.list(&set.0, ranks.clone(), order, form);
        self.remove(db, set, ranks);
        members
    }
}

fn pop(db: &mut Db, args: &mut Args<'_>, extreme: Extreme) -> Result<Response> {
    let key = args.bytes()?;
    let (count, form) = match args.len() {
        // A single pair is flat in both versions.
        0 => (1, SortedSet::FLAT_PAIRS),
        1 => (args.count()?, SortedSet::pairs_in(db.protocol)),
        _ => return Err(SYNTAX),
    };
    let set = SortedSet::find(db, key)?;
    Ok(extreme.take(db, &set, count, form))
}

fn blocking_pop(db: &mut Db, args: &mut Args<'_>, extreme: Extreme) -> Result {
    let (timeout, keys) = (timeout_in_seconds(args.last()?, db.now_ms)?, args.rest());
    for key in keys {
        let set = SortedSet::find(db, key)?;
        let ranks = extreme.ranks(db, &set, 1);
        let first = set.members(db, ranks.clone()).next();
        if let Some((member, score)) = first {
            let reply = Reply::Array(vec![key.into(), member.into(), score.into()]);
            extreme.remove(db, &set, ranks);
            return Ok(reply);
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

fn multi_pop(db: &mut Db, args: &mut Args<'_>, blocks: bool) -> Result<Response> {
    let (keys, extreme, count, timeout) = multi_pop_arguments(args, blocks, db.now_ms, extreme)?;
    for key in keys {
        let set = SortedSet::find(db, key)?;
        if set.0.exists() {
            // These pairs are nested in both versions.
            let members = extreme.take(db, &set, count, SortedSet::NESTED_PAIRS);
            return db.build(Shape::Array, [key.into(), members]);
        }
    }
    db.wait = blocks.then(|| Wait::new(keys, Kind::SortedSet, timeout));
    Ok(Reply::NullArray.into())
}
