//! The deadlines of hash fields. Each command replies with one number for each field that it names.

use std::collections::BTreeSet;

use bytes::Bytes;

use super::expiry::{Time, invalid_time};
use crate::args::Args;
use crate::command::{FIRST, GROW, READ, WRITE, large};
use crate::db::{Class, Db, Kind};
use crate::error::{Error, Result};
use crate::response::{Response, Shape};
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[
    large("hexpire", -6, GROW, FIRST, |db, args| expire(db, args, Time::SECONDS)),
    large("hpexpire", -6, GROW, FIRST, |db, args| expire(db, args, Time::MILLISECONDS)),
    large("hexpireat", -6, GROW, FIRST, |db, args| expire(db, args, Time::UNIX_SECONDS)),
    large("hpexpireat", -6, GROW, FIRST, |db, args| expire(db, args, Time::UNIX_MILLISECONDS)),
    large("httl", -5, READ, FIRST, |db, args| ttl(db, args, Time::SECONDS)),
    large("hpttl", -5, READ, FIRST, |db, args| ttl(db, args, Time::MILLISECONDS)),
    large("hexpiretime", -5, READ, FIRST, |db, args| ttl(db, args, Time::UNIX_SECONDS)),
    large("hpexpiretime", -5, READ, FIRST, |db, args| ttl(db, args, Time::UNIX_MILLISECONDS)),
    large("hpersist", -5, WRITE, FIRST, persist),
];

const NO_FIELD: i64 = -2;
const NO_DEADLINE: i64 = -1;
const CONDITION_FAILED: i64 = 0;
const CHANGED: i64 = 1;
const DELETED: i64 = 2;

/// The latest deadline that Redis takes for a field, in the year 4199.
const MAX_DEADLINE_MS: i64 = (1 << 46) - 1;

const BAD_COUNT: Error = Error::fixed("ERR Number of fields must be a positive integer");

/// Which fields get a new deadline.
#[derive(Clone, Copy)]
enum Condition {
    Always,
    HasNone,
    HasOne,
    IsLater,
    IsEarlier,
}

impl Condition {
    fn parse(args: &mut Args<'_>) -> Self {
        let named = [("nx", Self::HasNone), ("xx", Self::HasOne), ("gt", Self::IsLater), ("lt", Self::IsEarlier)];
        named.into_iter().find(|(word, _)| args.flag(word)).map_or(Self::Always, |(_, condition)| condition)
    }

    /// A field without a deadline counts as having the latest.
    fn allows(self, old_ms: Option<i64>, new_ms: i64) -> bool {
        match self {
            Self::Always => true,
            Self::HasNone => old_ms.is_none(),
            Self::HasOne => old_ms.is_some(),
            Self::IsLater => old_ms.is_some_and(|old_ms| new_ms > old_ms),
            Self::IsEarlier => old_ms.is_none_or(|old_ms| new_ms < old_ms),
        }
    }
}

/// Takes the word `FIELDS`, a count, and so many fields.
fn fields<'a>(args: &mut Args<'a>, bad_count: Error) -> Result<&'a [Bytes]> {
    if !args.flag("fields") {
        return Err(Error::fixed("ERR Mandatory argument FIELDS is missing or not at the right position"));
    }
    if args.at_least(1, bad_count)? != args.len() {
        return Err(Error::fixed("ERR The `numfields` parameter must match the number of arguments"));
    }
    Ok(args.rest())
}

fn deadline_ms(db: &Db, args: &mut Args<'_>, time: Time) -> Result<i64> {
    let amount = args.integer()?;
    if amount < 0 {
        return Err(Error::fixed("ERR invalid expire time, must be >= 0"));
    }
    time.deadline_ms(db, amount).filter(|deadline_ms| *deadline_ms <= MAX_DEADLINE_MS).ok_or_else(|| invalid_time(args))
}

fn expire(db: &mut Db, args: &mut Args<'_>, time: Time) -> Result<Response> {
    let hash = db.collection(args.bytes()?, Kind::Hash)?;
    let deadline_ms = deadline_ms(db, args, time)?;
    let condition = Condition::parse(args);
    let fields = fields(args, Error::fixed("ERR Parameter `numFields` should be greater than 0"))?;
    let has_passed = deadline_ms <= db.now_ms;

    let mut chosen = BTreeSet::new();
    let mut results = db.builder();
    for field in fields {
        // A field that is named twice finds what its first mention has done.
        let is_repeated = chosen.contains(field);
        let old_ms = if is_repeated { Some(deadline_ms) } else { db.field_deadline_ms(&hash, field) };
        if db.field(&hash, field).is_none() || (is_repeated && has_passed) {
            results.push(NO_FIELD)?;
        } else if condition.allows(old_ms, deadline_ms) {
            chosen.insert(field);
            results.push(if has_passed { DELETED } else { CHANGED })?;
        } else {
            results.push(CONDITION_FAILED)?;
        }
    }

    if chosen.is_empty() {
        return Ok(results.finish(Shape::Array));
    }
    if has_passed {
        db.expired_fields += db.delete_fields(&hash, chosen.iter().copied()) as u64;
        db.notify(Class::Hash, "hdel", &hash.key);
    } else {
        db.set_field_deadlines(&hash, chosen, deadline_ms);
        db.notify(Class::Hash, "hexpire", &hash.key);
    }
    Ok(results.finish(Shape::Array))
}

fn ttl(db: &mut Db, args: &mut Args<'_>, time: Time) -> Result<Response> {
    let hash = db.collection(args.bytes()?, Kind::Hash)?;
    let fields = fields(args, BAD_COUNT)?;

    let result = |field: &Bytes| match db.field_deadline_ms(&hash, field) {
        // In its last millisecond, a small hash of Redis still returns the value of a field, but no longer its time.
        Some(deadline_ms) if deadline_ms > db.now_ms => time.rounded_up(db, deadline_ms),
        None if db.get(&hash, field).is_some() => NO_DEADLINE,
        Some(_) | None => NO_FIELD,
    };
    db.build(Shape::Array, fields.iter().map(result))
}

fn persist(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let hash = db.collection(args.bytes()?, Kind::Hash)?;
    let fields = fields(args, BAD_COUNT)?;

    let mut chosen = BTreeSet::new();
    let mut results = db.builder();
    for field in fields {
        if db.field(&hash, field).is_none() {
            results.push(NO_FIELD)?;
        } else if db.field_deadline_ms(&hash, field).is_some() && chosen.insert(field) {
            results.push(CHANGED)?;
        } else {
            results.push(NO_DEADLINE)?;
        }
    }

    if !chosen.is_empty() {
        db.persist_fields(&hash, chosen);
        db.notify(Class::Hash, "hpersist", &hash.key);
    }
    Ok(results.finish(Shape::Array))
}
