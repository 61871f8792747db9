//! The pending entries of a group: acknowledging them, listing them, and claiming them from another consumer.

use bytes::Bytes;
use redis_resp::Reply;

use super::streams::parse_ids;
use crate::args::Args;
use crate::command::{FIRST, READ, WRITE, data, large};
use crate::db::Db;
use crate::error::{Error, Result, SYNTAX};
use crate::response::{Response, Shape};
use crate::server::Command;
use crate::types::stream::{Consumer, Group, Id, Pending, Stream};

pub(super) const COMMANDS: &[Command] = &[
    data("xack", -4, WRITE, FIRST, xack),
    large("xpending", -3, READ, FIRST, xpending),
    large("xclaim", -6, WRITE, FIRST, xclaim),
    large("xautoclaim", -6, WRITE, FIRST, xautoclaim),
];

/// `XAUTOCLAIM` looks at so many pending entries for each that it may claim.
const ATTEMPTS_PER_CLAIM: usize = 10;
const DEFAULT_CLAIMS: usize = 100;
/// Redis refuses a greater `COUNT`.
const MAX_CLAIMS: usize = i64::MAX as usize / 16;

fn find_group(db: &mut Db, key: &Bytes, name: &Bytes) -> Result<(Stream, Group)> {
    let stream = db.reading(|db| Stream::find(db, key))?;
    let group = Group::find(db, &stream, name)
        .ok_or_else(|| Error::of_parts(&[b"NOGROUP No such key '", key, b"' or consumer group '", name, b"'"]))?;
    Ok((stream, group))
}

fn xack(db: &mut Db, args: &mut Args<'_>) -> Result {
    let stream = db.reading(|db| Stream::find(db, args.bytes()?))?;
    let Some(group) = Group::find(db, &stream, args.bytes()?) else { return Ok(Reply::Integer(0)) };
    Ok(parse_ids(args.rest())?.into_iter().filter(|id| group.acknowledge(db, *id)).count().into())
}

fn xpending(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let (key, name) = (args.bytes()?, args.bytes()?);
    match args.len() {
        0 => return find_group(db, key, name).and_then(|(_, group)| summary(db, &group)),
        3..=6 => {}
        _ => return Err(SYNTAX),
    }
    let min_idle_ms = if args.flag("idle") { args.integer()? } else { 0 };
    let (start, end, count) = (args.bytes()?, args.bytes()?, args.integer()?.try_into().unwrap_or(0));
    let (first, last) = (Id::parse_start(start)?, Id::parse_end(end)?);
    let (_, group) = find_group(db, key, name)?;
    let owner = match args.optional().map(|name| group.consumer(db, name)) {
        Some(None) => return Ok(Reply::Array(Vec::new()).into()),
        owner => owner.flatten(),
    };
    let describe = |(id, pending): (Id, Pending)| {
        let (owner, idle_ms) = (group.owner(db, pending), pending.idle_ms(db.now_ms));
        Reply::Array(vec![id.into(), owner.into(), idle_ms.into(), pending.deliveries.into()])
    };
    let idle =
        group.pending(db, owner.as_ref(), first, last).filter(|(_, pending)| pending.idle_ms(db.now_ms) >= min_idle_ms);
    db.build(Shape::Array, idle.take(count).map(describe))
}

fn summary(db: &Db, group: &Group) -> Result<Response> {
    let ids = || group.pending(db, None, Id::ZERO, Id::MAX).map(|(id, _)| id);
    let share = |consumer: Consumer| {
        let count = group.pending_count(db, Some(&consumer));
        (count > 0).then(|| Reply::array([consumer.name, count.to_string().into()]))
    };
    let count = group.pending_count(db, None);
    let shares = if count == 0 {
        Reply::NullArray.into()
    } else {
        db.build(Shape::Array, group.consumers(db).filter_map(share))?
    };
    db.build(Shape::Array, [count.into(), ids().next().into(), ids().next_back().into(), shares])
}

/// The terms on which a consumer claims entries.
struct Terms {
    min_idle_ms: i64,
    delivered_ms: i64,
    /// In place of one more than before.
    deliveries: Option<u64>,
    /// Whether it also takes entries that are not pending.
    is_forced: bool,
    /// Whether it asks only for IDs, which does not count as a delivery.
    wants_ids: bool,
}

enum Outcome {
    Claimed(Response),
    /// The entry is gone, so it stops being pending too.
    Deleted,
    Left,
}

impl Terms {
    const fn new(db: &Db, min_idle_ms: i64) -> Self {
        Self { min_idle_ms, delivered_ms: db.now_ms, deliveries: None, is_forced: false, wants_ids: false }
    }

    fn claim(&self, db: &mut Db, stream: &Stream, group: &mut Group, consumer: &Consumer, id: Id) -> Outcome {
        let Some(entry) = stream.entry(db, id) else {
            group.acknowledge(db, id);
            return Outcome::Deleted;
        };
        let earlier = match group.pending_at(db, id) {
            Some(old) if old.idle_ms(db.now_ms) >= self.min_idle_ms => old.deliveries,
            None if self.is_forced => 1,
            _ => return Outcome::Left,
        };
        let reply = if self.wants_ids { id.into() } else { entry.into() };
        let deliveries = self.deliveries.unwrap_or(earlier.wrapping_add((!self.wants_ids).into()));
        group.assign(db, id, Pending { consumer: consumer.state.number, delivered_ms: self.delivered_ms, deliveries });
        Outcome::Claimed(reply)
    }
}

fn xclaim(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let ((stream, mut group), name) = (find_group(db, args.bytes()?, args.bytes()?)?, args.bytes()?);
    let mut terms = Terms::new(db, args.integer_or("ERR Invalid min-idle-time argument for XCLAIM")?);
    let (mut ids, mut last_id) = (Vec::new(), Id::ZERO);
    while let Some(id) = args.clone().optional().and_then(|text| Id::parse(text).ok()) {
        args.optional();
        ids.push(id);
    }
    while !args.is_empty() {
        if args.flag("force") {
            terms.is_forced = true;
        } else if args.flag("justid") {
            terms.wants_ids = true;
        } else if args.option("idle") {
            terms.delivered_ms =
                db.now_ms.saturating_sub(args.integer_or("ERR Invalid IDLE option argument for XCLAIM")?);
        } else if args.option("time") {
            terms.delivered_ms = args.integer_or("ERR Invalid TIME option argument for XCLAIM")?;
        } else if args.option("retrycount") {
            terms.deliveries = args.integer_or("ERR Invalid RETRYCOUNT option argument for XCLAIM")?.try_into().ok();
        } else if args.option("lastid") {
            last_id = Id::parse(args.bytes()?)?;
        } else {
            return Err(Error::of_parts(&[b"ERR Unrecognized XCLAIM option '", args.bytes()?, b"'"]));
        }
    }
    // The client may have computed the time with its own clock, so one that cannot be right is no error.
    if !(0..=db.now_ms).contains(&terms.delivered_ms) {
        terms.delivered_ms = db.now_ms;
    }
    if last_id > group.state.last_id {
        group.state.last_id = last_id;
        group.save(db);
    }
    let consumer = group.consumer_or_new(db, name);
    let mut claimed = db.builder();
    for id in ids {
        if let Outcome::Claimed(entry) = terms.claim(db, &stream, &mut group, &consumer, id) {
            claimed.push(entry)?;
        }
    }
    group.note_seen(db, &consumer, claimed.len() > 0);
    Ok(claimed.finish(Shape::Array))
}

fn xautoclaim(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    const BAD_COUNT: Error = Error::fixed("ERR COUNT must be > 0");
    let (key, group, name) = (args.bytes()?, args.bytes()?, args.bytes()?);
    // Redis looks the key up first, but reports what is wrong with it last.
    let found = find_group(db, key, group);
    let mut terms = Terms::new(db, args.integer_or("ERR Invalid min-idle-time argument for XAUTOCLAIM")?);
    let (first, mut count) = (Id::parse_start(args.bytes()?)?, DEFAULT_CLAIMS);
    while !args.is_empty() {
        if args.option("count") {
            count = Some(args.at_least(1, BAD_COUNT)?).filter(|count| *count <= MAX_CLAIMS).ok_or(BAD_COUNT)?;
        } else if args.flag("justid") {
            terms.wants_ids = true;
        } else {
            return Err(SYNTAX);
        }
    }
    let (stream, mut group) = found?;
    let consumer = group.consumer_or_new(db, name);
    let pending_from = |db: &Db, group: &Group, first| group.pending(db, None, first, Id::MAX).next().map(|(id, _)| id);
    let mut next = pending_from(db, &group, first);
    let mut claimed = db.builder();
    let mut deleted = db.builder();
    for _ in 0..count * ATTEMPTS_PER_CLAIM {
        let Some(id) = next.filter(|_| claimed.len() + deleted.len() < count) else { break };
        match terms.claim(db, &stream, &mut group, &consumer, id) {
            Outcome::Claimed(reply) => claimed.push(reply)?,
            Outcome::Deleted => deleted.push(id)?,
            Outcome::Left => {}
        }
        next = id.next().and_then(|first| pending_from(db, &group, first));
    }
    group.note_seen(db, &consumer, claimed.len() > 0);
    db.build(
        Shape::Array,
        [next.unwrap_or(Id::ZERO).into(), claimed.finish(Shape::Array), deleted.finish(Shape::Array)],
    )
}
