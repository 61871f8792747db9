//! Listing, counting, storing and removing ranges of sorted sets. Each kind of range is first turned into ranks.

use std::ops::Range;

use bytes::Bytes;
use redis_resp::parse_double;
use redis_state::Order;

use super::sorted_sets::store;
use crate::args::{Args, indices, integer};
use crate::command::{FIRST, FIRST_TWO, GROW, READ, SOURCES, WRITE, data, large};
use crate::db::{Class, Db, Kind};
use crate::error::{Error, Result, SYNTAX};
use crate::response::Response;
use crate::server::Command;
use crate::types::sorted_set::{SortedSet, split_order_key};

pub(super) const COMMANDS: &[Command] = &[
    large("zrange", -4, READ, FIRST, |db, args| list(db, args, None, None)),
    large("zrevrange", -4, READ, FIRST, |db, args| list(db, args, Some(By::Rank), Some(true))),
    large("zrangebyscore", -4, READ, FIRST, |db, args| list(db, args, Some(By::Score), Some(false))),
    large("zrevrangebyscore", -4, READ, FIRST, |db, args| list(db, args, Some(By::Score), Some(true))),
    large("zrangebylex", -4, READ, FIRST, |db, args| list(db, args, Some(By::Member), Some(false))),
    large("zrevrangebylex", -4, READ, FIRST, |db, args| list(db, args, Some(By::Member), Some(true))),
    data("zrangestore", -5, GROW | SOURCES, FIRST_TWO, zrangestore),
    data("zcount", 4, READ, FIRST, |db, args| Ok(find(db, args, By::Score)?.1.len().into())),
    data("zlexcount", 4, READ, FIRST, |db, args| Ok(find(db, args, By::Member)?.1.len().into())),
    data("zremrangebyrank", 4, WRITE, FIRST, |db, args| remove(db, args, By::Rank)),
    data("zremrangebyscore", 4, WRITE, FIRST, |db, args| remove(db, args, By::Score)),
    data("zremrangebylex", 4, WRITE, FIRST, |db, args| remove(db, args, By::Member)),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum By {
    Rank,
    Score,
    Member,
}

/// One end of a range: a place between two members.
#[derive(Clone, Copy)]
enum Cut<'a> {
    Start,
    End,
    Score { score: f64, is_after: bool },
    Member { member: &'a [u8], is_after: bool },
}

impl<'a> Cut<'a> {
    fn of_score(text: &[u8], is_upper: bool) -> Result<Self> {
        let (number, is_after) = text.strip_prefix(b"(").map_or((text, is_upper), |number| (number, !is_upper));
        let score = parse_bound(number).ok_or(Error::fixed("ERR min or max is not a float"))?;
        Ok(Self::Score { score, is_after })
    }

    const fn of_member(text: &'a [u8], is_upper: bool) -> Result<Self> {
        match text {
            [b'-'] | [b'-', 0, ..] => Ok(Self::Start),
            [b'+'] | [b'+', 0, ..] => Ok(Self::End),
            [b'[', member @ ..] => Ok(Self::Member { member, is_after: is_upper }),
            [b'(', member @ ..] => Ok(Self::Member { member, is_after: !is_upper }),
            _ => Err(Error::fixed("ERR min or max not valid string range item")),
        }
    }

    fn rank(self, db: &Db, set: &SortedSet) -> usize {
        match self {
            Self::Start => 0,
            Self::End => set.len(db),
            Self::Score { score, is_after } => set.count_below_score(db, score, is_after),
            Self::Member { member, is_after } => set.count_below_member(db, member, is_after),
        }
    }
}

/// Redis is less strict with a bound than with a score. It may be empty, begin with space, end at a zero byte, or overflow.
fn parse_bound(text: &[u8]) -> Option<f64> {
    let text = str::from_utf8(text.split(|byte| *byte == 0).next()?).ok()?;
    if text.is_empty() {
        return Some(0.0);
    }
    let text = text.trim_start_matches([' ', '\t', '\n', '\x0b', '\x0c', '\r']);
    parse_double(text.as_bytes()).or_else(|| text.parse().ok().filter(|bound: &f64| !bound.is_nan()))
}

/// Finds a sorted set, and the ranks from `min` to `max`. A malformed range is reported before a wrong type.
fn locate(db: &mut Db, key: &Bytes, by: By, min: &[u8], max: &[u8]) -> Result<(SortedSet, Range<usize>)> {
    let (lower, upper) = match by {
        By::Score => (Cut::of_score(min, false)?, Cut::of_score(max, true)?),
        By::Member => (Cut::of_member(min, false)?, Cut::of_member(max, true)?),
        By::Rank => {
            let (first, last, set) = (integer(min)?, integer(max)?, SortedSet::find(db, key)?);
            let ranks = indices(first, last, set.len(db));
            return Ok((set, ranks));
        }
    };
    let set = SortedSet::find(db, key)?;
    let (start, end) = (lower.rank(db, &set), upper.rank(db, &set));
    Ok((set, start..end.max(start)))
}

fn find(db: &mut Db, args: &mut Args<'_>, by: By) -> Result<(SortedSet, Range<usize>)> {
    locate(db, args.bytes()?, by, args.bytes()?, args.bytes()?)
}

fn remove(db: &mut Db, args: &mut Args<'_>, by: By) -> Result {
    let (set, ranks) = find(db, args, by)?;
    if !ranks.is_empty() {
        set.remove_ranks(db, ranks.clone());
        db.notify(Class::SortedSet, args.command, &set.0.key);
    }
    Ok(ranks.len().into())
}

/// What `ZRANGE` or one of its relatives has selected.
struct Selection {
    set: SortedSet,
    ranks: Range<usize>,
    is_reversed: bool,
    with_scores: bool,
}

/// `by` and `is_reversed` are given if the name of the command settles them, and are otherwise options.
fn select(
    db: &mut Db,
    args: &mut Args<'_>,
    mut by: Option<By>,
    mut is_reversed: Option<bool>,
    lists: bool,
) -> Result<Selection> {
    let (key, from, to) = (args.bytes()?, args.bytes()?, args.bytes()?);
    let (mut with_scores, mut offset, mut count) = (false, 0, -1);
    while let Some(word) = args.keyword() {
        match &*word {
            "withscores" if lists => with_scores = true,
            "limit" if args.len() >= 2 => (offset, count) = (args.integer()?, args.integer()?),
            "rev" if is_reversed.is_none() => is_reversed = Some(true),
            "byscore" if by.is_none() => by = Some(By::Score),
            "bylex" if by.is_none() => by = Some(By::Member),
            _ => return Err(SYNTAX),
        }
    }
    let (by, is_reversed) = (by.unwrap_or(By::Rank), is_reversed.unwrap_or(false));
    if by == By::Rank && count != -1 {
        return Err(Error::new("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"));
    }
    if by == By::Member && with_scores {
        return Err(Error::new("syntax error, WITHSCORES not supported in combination with BYLEX"));
    }
    let (min, max) = if is_reversed && by != By::Rank { (to, from) } else { (from, to) };
    let (set, found) = locate(db, key, by, min, max)?;
    let (all, part) = if by == By::Rank {
        (0..set.len(db), found)
    } else {
        // A negative offset skips all members, and a negative count takes all.
        let at_most = |amount: i64, limit: usize| usize::try_from(amount).map_or(limit, |amount| amount.min(limit));
        let skipped = at_most(offset, found.len());
        (found.clone(), skipped..skipped + at_most(count, found.len() - skipped))
    };
    let ranks = if is_reversed {
        all.end - part.end..all.end - part.start
    } else {
        all.start + part.start..all.start + part.end
    };
    Ok(Selection { set, ranks, is_reversed, with_scores })
}

fn list(db: &mut Db, args: &mut Args<'_>, by: Option<By>, is_reversed: Option<bool>) -> Result<Response> {
    let Selection { set, ranks, is_reversed, with_scores } = select(db, args, by, is_reversed, true)?;
    let order = if is_reversed { Order::Descending } else { Order::Ascending };
    let form = if with_scores { SortedSet::pairs_in(db.protocol) } else { SortedSet::MEMBERS };
    Ok(db.list(&set.0, ranks, order, form))
}

fn zrangestore(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (destination, Selection { set, ranks, .. }) =
        (args.bytes()?, db.reading(|db| select(db, args, None, None, false))?);
    let source = db.version(&set.0, ranks);
    let members = source.pairs().map(|(element, _)| split_order_key(element));
    store(db, destination, Kind::SortedSet, members, args.command)
}
