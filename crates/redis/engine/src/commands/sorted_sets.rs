//! Sorted sets: adding, removing and finding single members. See also `sorted_sets_ranges`, `sorted_sets_pops`, `algebra` and
//! `random`.

use bytes::Bytes;
use redis_resp::{Reply, format_double, parse_double};

use super::scan::{MAX_WHOLE_ELEMENTS, scan_collection};
use crate::args::Args;
use crate::command::{FIRST, GROW, READ, WRITE, data, large};
use crate::db::{Class, Collection, Db, Kind};
use crate::error::{Error, NOT_A_FLOAT, Result, SYNTAX};
use crate::response::{Response, Shape};
use crate::server::Command;
use crate::types::sorted_set::SortedSet;

pub(super) const COMMANDS: &[Command] = &[
    data("zadd", -4, GROW, FIRST, |db, args| add(db, args, Options::default())),
    data("zincrby", 4, GROW, FIRST, |db, args| add(db, args, Options { increments: true, ..Options::default() })),
    data("zrem", -3, WRITE, FIRST, zrem),
    data("zcard", 2, READ, FIRST, |db, args| Ok(SortedSet::find(db, args.bytes()?)?.len(db).into())),
    data("zscore", 3, READ, FIRST, |db, args| Ok(SortedSet::find(db, args.bytes()?)?.score(db, args.bytes()?).into())),
    large("zmscore", -3, READ, FIRST, zmscore),
    data("zrank", -3, READ, FIRST, |db, args| rank(db, args, false)),
    data("zrevrank", -3, READ, FIRST, |db, args| rank(db, args, true)),
    large("zscan", -3, READ, FIRST, zscan),
];

/// Stores a set or a sorted set in place of whatever `key` has, and replies with its size. All members differ.
pub(super) fn store<'a>(
    db: &mut Db,
    key: &Bytes,
    kind: Kind,
    members: impl ExactSizeIterator<Item = (&'a [u8], f64)>,
    event: &'static str,
) -> Result {
    let count = members.len();
    if count == 0 {
        if db.delete_key(key)? {
            db.notify(Class::Generic, "del", key);
        }
        return Ok(Reply::Integer(0));
    }
    let (mark, mut set) = (db.mark(), SortedSet(db.replace_with_collection(key, kind)?));
    for (member, score) in members {
        if kind == Kind::Set {
            db.put(&mut set.0, member, &[]);
        } else {
            set.put(db, member, None, score);
        }
        db.check_changes(mark)?;
    }
    db.notify(if kind == Kind::Set { Class::Set } else { Class::SortedSet }, event, key);
    Ok(count.into())
}

/// The options of `ZADD`.
#[derive(Default)]
struct Options {
    only_new: bool,
    only_existing: bool,
    only_higher: bool,
    only_lower: bool,
    counts_changed: bool,
    increments: bool,
}

impl Options {
    /// Takes the options, and the scores and members after them.
    fn parse<'a>(&mut self, args: &mut Args<'a>) -> Result<Vec<(f64, &'a Bytes)>> {
        loop {
            *match args.clone().keyword().as_deref() {
                Some("nx") => &mut self.only_new,
                Some("xx") => &mut self.only_existing,
                Some("gt") => &mut self.only_higher,
                Some("lt") => &mut self.only_lower,
                Some("ch") => &mut self.counts_changed,
                Some("incr") => &mut self.increments,
                _ => break,
            } = true;
            args.optional();
        }
        let pairs = args.pairs().ok().filter(|pairs| !pairs.is_empty()).ok_or(SYNTAX)?;
        if self.only_new && self.only_existing {
            return Err(Error::fixed("ERR XX and NX options at the same time are not compatible"));
        }
        if u8::from(self.only_new) + u8::from(self.only_higher) + u8::from(self.only_lower) > 1 {
            return Err(Error::fixed("ERR GT, LT, and/or NX options at the same time are not compatible"));
        }
        if self.increments && pairs.len() > 1 {
            return Err(Error::fixed("ERR INCR option supports a single increment-element pair"));
        }
        pairs.iter().map(|[score, member]| Ok((parse_double(score).ok_or(NOT_A_FLOAT)?, member))).collect()
    }

    /// The score that a member gets, unless an option forbids it.
    fn new_score(&self, old: Option<f64>, given: f64) -> Result<Option<f64>> {
        let Some(old) = old else { return Ok((!self.only_existing).then_some(given)) };
        let new = if self.increments { old + given } else { given };
        if self.only_new || (self.only_higher && new <= old) || (self.only_lower && new >= old) {
            return Ok(None);
        }
        if new.is_nan() { Err(Error::fixed("ERR resulting score is not a number (NaN)")) } else { Ok(Some(new)) }
    }
}

fn add(db: &mut Db, args: &mut Args<'_>, mut options: Options) -> Result {
    let (key, pairs) = (args.bytes()?, options.parse(args)?);
    let mut set = SortedSet::find(db, key)?;
    let (mut added, mut changed, mut new) = (0_usize, 0_usize, None);
    for (given, member) in pairs {
        let old = set.score(db, member);
        new = options.new_score(old, given)?;
        if let Some(score) = new.filter(|_| new != old) {
            set.put(db, member, old, score);
            added += usize::from(old.is_none());
            changed += 1;
        }
    }
    if changed > 0 {
        db.notify(Class::SortedSet, if options.increments { "zincr" } else { "zadd" }, key);
    }
    let count = if options.counts_changed { changed } else { added };
    Ok(if options.increments { new.into() } else { count.into() })
}

fn zrem(db: &mut Db, args: &mut Args<'_>) -> Result {
    let set = SortedSet::find(db, args.bytes()?)?;
    let removed = args.rest().iter().filter(|member| set.remove(db, member)).count();
    if removed > 0 {
        db.notify(Class::SortedSet, "zrem", &set.0.key);
    }
    Ok(removed.into())
}

fn zmscore(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let set = SortedSet::find(db, args.bytes()?)?;
    db.build(Shape::Array, args.rest().iter().map(|member| set.score(db, member)))
}

fn rank(db: &mut Db, args: &mut Args<'_>, is_reversed: bool) -> Result {
    let (key, member) = (args.bytes()?, args.bytes()?);
    if args.len() > 1 {
        return Err(Error::arity(args.command));
    }
    let with_score = args.flag("withscore");
    args.end()?;
    let set = SortedSet::find(db, key)?;
    let Some(score) = set.score(db, member) else { return Ok(if with_score { Reply::NullArray } else { Reply::Null }) };
    let rank = set.rank(db, member, score);
    let rank = Reply::from(if is_reversed { set.len(db) - 1 - rank } else { rank });
    Ok(if with_score { Reply::Array(vec![rank, score.into()]) } else { rank })
}

fn zscan(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    // A small set comes in one step, and then in its order, as in Redis.
    let section = |db: &Db, set: &Collection| match SortedSet(set.clone()).index(db) {
        index if index.len() <= MAX_WHOLE_ELEMENTS => 0..index.len(),
        index => index,
    };
    scan_collection(db, args, Kind::SortedSet, section, |db, set, ranks, scan, found| {
        let set = SortedSet(set.clone());
        let wanted = set.resolve(db, ranks).filter(|(member, _)| scan.matches(db, member));
        found.extend(wanted.flat_map(|(member, score)| [Reply::from(member), format_double(score).into()]))
    })
}
