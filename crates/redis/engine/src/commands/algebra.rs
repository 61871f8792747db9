//! Unions, intersections and differences of sets and of sorted sets. A set counts as a sorted set whose scores are all 1.

use std::collections::btree_map::{BTreeMap, Entry};

use bytes::Bytes;
use redis_resp::parse_double;

use self::Operation::{Difference, Intersection, Union};
use super::sorted_sets::store;
use crate::args::Args;
use crate::command::{ALL, GROW, Keys, READ, SOURCES, data, large};
use crate::db::{Collection, Db, Kind};
use crate::error::{Error, Result, SYNTAX};
use crate::response::{Response, Shape};
use crate::server::Command;
use crate::types::sorted_set::SortedSet;

pub(super) const COMMANDS: &[Command] = &[
    large("sunion", -2, READ, ALL, |db, args| list_sets(db, args, Union)),
    large("sinter", -2, READ, ALL, |db, args| list_sets(db, args, Intersection)),
    large("sdiff", -2, READ, ALL, |db, args| list_sets(db, args, Difference)),
    data("sunionstore", -3, GROW | SOURCES, ALL, |db, args| store_sets(db, args, Union)),
    data("sinterstore", -3, GROW | SOURCES, ALL, |db, args| store_sets(db, args, Intersection)),
    data("sdiffstore", -3, GROW | SOURCES, ALL, |db, args| store_sets(db, args, Difference)),
    data("sintercard", -3, READ, Keys::Counted(1), sintercard),
    large("zunion", -3, READ, Keys::Counted(1), |db, args| list_sorted(db, args, Union)),
    large("zinter", -3, READ, Keys::Counted(1), |db, args| list_sorted(db, args, Intersection)),
    large("zdiff", -3, READ, Keys::Counted(1), |db, args| list_sorted(db, args, Difference)),
    data("zunionstore", -4, GROW | SOURCES, Keys::StoredAndCounted, |db, args| store_sorted(db, args, Union)),
    data("zinterstore", -4, GROW | SOURCES, Keys::StoredAndCounted, |db, args| store_sorted(db, args, Intersection)),
    data("zdiffstore", -4, GROW | SOURCES, Keys::StoredAndCounted, |db, args| store_sorted(db, args, Difference)),
    data("zintercard", -3, READ, Keys::Counted(1), zintercard),
];

/// Different members, with their scores.
type Members<'a> = Vec<(&'a [u8], f64)>;

/// The memory for a member of a result: in a map whose nodes are half full, and then in a vector.
const MEMBER_BYTES: usize = 3 * size_of::<(&[u8], f64)>();

#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    Union,
    Intersection,
    Difference,
}

/// How the scores that a member has in several operands become one.
#[derive(Clone, Copy)]
enum Aggregate {
    Sum,
    Min,
    Max,
}

impl Aggregate {
    fn of(self, so_far: f64, next: f64) -> f64 {
        match self {
            Self::Sum => zero_if_nan(so_far + next),
            Self::Min if next < so_far => next,
            Self::Max if next > so_far => next,
            Self::Min | Self::Max => so_far,
        }
    }
}

/// Infinity times zero, and the sum of the two infinities, count as zero.
const fn zero_if_nan(score: f64) -> f64 {
    if score.is_nan() { 0.0 } else { score }
}

enum Source {
    Set(Collection),
    Sorted(SortedSet),
}

struct Operand {
    source: Source,
    len: usize,
    weight: f64,
}

impl Operand {
    fn set(db: &mut Db, key: &Bytes) -> Result<Self> {
        db.collection(key, Kind::Set).map(|set| Self { len: db.len(&set), source: Source::Set(set), weight: 1.0 })
    }

    fn sorted_or_set(db: &mut Db, key: &Bytes) -> Result<Self> {
        if db.kind_of(key) == Some(Kind::Set) {
            return Self::set(db, key);
        }
        SortedSet::find(db, key).map(|set| Self { len: set.len(db), source: Source::Sorted(set), weight: 1.0 })
    }

    /// The members, with their weighted scores. They end early if the time is up.
    fn members<'a>(&self, db: &'a Db) -> impl Iterator<Item = (&'a [u8], f64)> + use<'a> {
        let weight = self.weight;
        let all: Box<dyn Iterator<Item = _>> = match &self.source {
            Source::Set(set) => Box::new(db.pairs(set, 0..self.len).map(move |(member, _)| (member, weight))),
            Source::Sorted(set) => {
                Box::new(set.members(db, 0..self.len).map(move |(member, score)| (member, zero_if_nan(score * weight))))
            }
        };
        all.take_while(|(member, _)| has_time_for(db, member))
    }

    /// The weighted score of a member, which may be NaN; `None` if the time is up.
    fn score(&self, db: &Db, member: &[u8]) -> Option<f64> {
        match &self.source {
            _ if !has_time_for(db, member) => None,
            Source::Set(set) => db.get(set, member).map(|_| self.weight),
            Source::Sorted(set) => set.score(db, member).map(|score| score * self.weight),
        }
    }
}

/// A request can name a large set a million times.
fn has_time_for(db: &Db, member: &[u8]) -> bool {
    const STEPS_PER_SEARCH: usize = 256;
    db.time_limit.allows(STEPS_PER_SEARCH + member.len())
}

fn union<'a>(db: &'a Db, operands: &mut [Operand], aggregate: Aggregate) -> Result<Members<'a>> {
    // Redis adds in this order, and the rounding of a sum depends on it.
    operands.sort_by_key(|operand| operand.len);
    let mut result = BTreeMap::new();
    for (member, score) in operands.iter().flat_map(|operand| operand.members(db)) {
        match result.entry(member) {
            Entry::Occupied(mut so_far) => _ = so_far.insert(aggregate.of(*so_far.get(), score)),
            Entry::Vacant(new) => {
                db.room.take(MEMBER_BYTES)?;
                new.insert(score);
            }
        }
    }
    Ok(result.into_iter().collect())
}

/// Looks for the members of the smallest operand in the others.
fn intersection<'a>(
    db: &'a Db,
    operands: &mut [Operand],
    aggregate: Aggregate,
) -> impl Iterator<Item = (&'a [u8], f64)> {
    operands.sort_by_key(|operand| operand.len);
    operands.split_first().into_iter().flat_map(move |(smallest, others)| {
        smallest.members(db).filter_map(move |(member, score)| {
            let add = |so_far, other: &Operand| Some(aggregate.of(so_far, other.score(db, member)?));
            Some((member, others.iter().try_fold(score, add)?))
        })
    })
}

fn difference<'a>(db: &'a Db, operands: &[Operand]) -> Result<Members<'a>> {
    db.room.take(operands.first().map_or(0, |first| first.len * MEMBER_BYTES))?;
    let mut result: BTreeMap<_, _> = operands.iter().take(1).flat_map(|first| first.members(db)).collect();
    for other in operands.iter().skip(1).take_while(|_| !db.time_limit.is_exceeded()) {
        if other.len < result.len() {
            other.members(db).for_each(|(member, _)| _ = result.remove(member));
        } else {
            result.retain(|member, _| other.score(db, member).is_none());
        }
    }
    Ok(result.into_iter().collect())
}

/// The result, in no particular order.
fn combine<'a>(
    db: &'a Db,
    operation: Operation,
    operands: &mut [Operand],
    aggregate: Aggregate,
) -> Result<Members<'a>> {
    match operation {
        Union => union(db, operands, aggregate),
        Difference => difference(db, operands),
        Intersection => db.room.collect(intersection(db, operands, aggregate)),
    }
}

/// A result that is copied out of the map, so that it can be stored there.
struct Copied {
    bytes: Vec<u8>,
    lengths_and_scores: Vec<(usize, f64)>,
}

impl Copied {
    fn of(db: &Db, members: Members<'_>) -> Result<Self> {
        let size_bytes = members.iter().map(|(member, _)| member.len()).sum();
        db.room.take(size_bytes)?;
        let mut bytes = Vec::with_capacity(size_bytes);
        members.iter().for_each(|(member, _)| bytes.extend_from_slice(member));
        let lengths_and_scores = members.into_iter().map(|(member, score)| (member.len(), score)).collect();
        Ok(Self { bytes, lengths_and_scores })
    }

    fn members(&self) -> impl ExactSizeIterator<Item = (&[u8], f64)> {
        let mut rest = &*self.bytes;
        self.lengths_and_scores
            .iter()
            .map(move |(length, score)| (rest.split_off(..*length).unwrap_or_default(), *score))
    }
}

/// Takes the options of a command that counts an intersection, and returns how far it counts.
fn limit(args: &mut Args<'_>) -> Result<usize> {
    let mut limit = 0;
    while args.flag("limit") {
        limit = args.at_least(0, Error::fixed("ERR LIMIT can't be negative"))?;
    }
    args.end().map(|()| if limit == 0 { usize::MAX } else { limit })
}

// --- sets --------------------------------------------------------------------------------------------------------

fn sets(db: &mut Db, keys: &[Bytes]) -> Result<Vec<Operand>> {
    db.reading(|db| keys.iter().map(|key| Operand::set(db, key)).collect())
}

fn list_sets(db: &mut Db, args: &mut Args<'_>, operation: Operation) -> Result<Response> {
    let mut operands = sets(db, args.rest())?;
    let members = combine(db, operation, &mut operands, Aggregate::Sum)?;
    db.build(Shape::Set, members.into_iter().map(|(member, _)| member))
}

fn store_sets(db: &mut Db, args: &mut Args<'_>, operation: Operation) -> Result {
    let destination = args.bytes()?;
    let mut operands = sets(db, args.rest())?;
    let result = Copied::of(db, combine(db, operation, &mut operands, Aggregate::Sum)?)?;
    store(db, destination, Kind::Set, result.members(), args.command)
}

fn sintercard(db: &mut Db, args: &mut Args<'_>) -> Result {
    let too_few = Error::fixed("ERR Number of keys can't be greater than number of args");
    let keys = args.counted_keys().map_err(|error| if error == SYNTAX { too_few } else { error })?;
    let (limit, mut operands) = (limit(args)?, sets(db, keys)?);
    Ok(intersection(db, &mut operands, Aggregate::Sum).take(limit).count().into())
}

// --- sorted sets -------------------------------------------------------------------------------------------------

fn sorted_sets(db: &mut Db, args: &mut Args<'_>) -> Result<Vec<Operand>> {
    if args.clone().integer()? < 1 {
        return Err(Error::new(format_args!("at least 1 input key is needed for '{}' command", args.command)));
    }
    db.reading(|db| args.counted_keys()?.iter().map(|key| Operand::sorted_or_set(db, key)).collect())
}

/// Returns the result in order, and whether its scores were asked for.
fn combine_sorted<'a>(
    db: &'a Db,
    mut operands: Vec<Operand>,
    args: &mut Args<'_>,
    operation: Operation,
    lists: bool,
) -> Result<(Members<'a>, bool)> {
    let mut aggregate = Aggregate::Sum;
    let mut with_scores = false;
    while let Some(word) = args.keyword() {
        match &*word {
            "weights" if operation != Difference && args.len() >= operands.len() => {
                for operand in &mut operands {
                    operand.weight =
                        parse_double(args.bytes()?).ok_or(Error::fixed("ERR weight value is not a float"))?;
                }
            }
            "aggregate" if operation != Difference => {
                aggregate = match args.keyword().as_deref() {
                    Some("sum") => Aggregate::Sum,
                    Some("min") => Aggregate::Min,
                    Some("max") => Aggregate::Max,
                    _ => return Err(SYNTAX),
                }
            }
            "withscores" if lists => with_scores = true,
            _ => return Err(SYNTAX),
        }
    }
    let mut members = combine(db, operation, &mut operands, aggregate)?;
    // Adding zero turns -0 into 0, so that the two are equal.
    members
        .sort_unstable_by(|left, right| (left.1 + 0.0).total_cmp(&(right.1 + 0.0)).then_with(|| left.0.cmp(right.0)));
    Ok((members, with_scores))
}

fn list_sorted(db: &mut Db, args: &mut Args<'_>, operation: Operation) -> Result<Response> {
    let operands = sorted_sets(db, args)?;
    let (members, with_scores) = combine_sorted(db, operands, args, operation, true)?;
    let mut items = db.builder();
    for (member, score) in members {
        if with_scores {
            items.push_pair([member.into(), score.into()])?;
        } else {
            items.push(member)?;
        }
    }
    Ok(items.finish(Shape::Array))
}

fn store_sorted(db: &mut Db, args: &mut Args<'_>, operation: Operation) -> Result {
    let destination = args.bytes()?;
    let operands = sorted_sets(db, args)?;
    let (members, _) = combine_sorted(db, operands, args, operation, false)?;
    let result = Copied::of(db, members)?;
    store(db, destination, Kind::SortedSet, result.members(), args.command)
}

fn zintercard(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (mut operands, limit) = (sorted_sets(db, args)?, limit(args)?);
    Ok(intersection(db, &mut operands, Aggregate::Sum).take(limit).count().into())
}
