//! The entries of streams: adding, deleting and listing them.

use bytes::Bytes;
use redis_resp::Reply;
use redis_state::Order;

use crate::args::Args;
use crate::command::{FIRST, GROW, READ, WRITE, data, large, server};
use crate::db::{Class, Db};
use crate::error::{Error, NO_SUCH_KEY, Result, SYNTAX};
use crate::response::Response;
use crate::server::{Command, Server};
use crate::types::stream::{INVALID_ID, Id, NODE_ENTRIES, Stream, Threshold, Trim};

pub(super) const COMMANDS: &[Command] = &[
    server("xadd", -5, GROW, FIRST, xadd),
    server("xtrim", -4, WRITE, FIRST, xtrim),
    server("xdel", -3, WRITE, FIRST, xdel),
    data("xlen", 2, READ, FIRST, |db, args| Ok(Stream::find(db, args.bytes()?)?.len(db).into())),
    large("xrange", -4, READ, FIRST, |db, args| range(db, args, Order::Ascending)),
    large("xrevrange", -4, READ, FIRST, |db, args| range(db, args, Order::Descending)),
    data("xsetid", -3, GROW, FIRST, xsetid),
];

/// Without `LIMIT`, an approximate trim deletes at most so many nodes, and so many entries.
const DEFAULT_LIMIT_NODES: usize = 100;
const MAX_DEFAULT_LIMIT: usize = 1_000_000;

/// The step in which approximate trims delete.
pub(super) fn node_entries(server: &Server) -> usize {
    let tuned = server.tunings.get("stream-node-max-entries").and_then(|entries| usize::try_from(*entries).ok());
    tuned.filter(|entries| *entries > 0).unwrap_or(NODE_ENTRIES)
}

/// The options that `XADD` and `XTRIM` share.
#[derive(Default)]
struct TrimOptions {
    threshold: Option<Threshold>,
    is_approximate: bool,
    limit: Option<usize>,
}

impl TrimOptions {
    /// Takes an option with its value, if one comes next.
    fn take(&mut self, args: &mut Args<'_>) -> Result<bool> {
        let not_negative = |args: &mut Args<'_>, name| {
            usize::try_from(args.integer()?).map_err(|_| Error::new(format_args!("The {name} argument must be >= 0.")))
        };
        if args.option("limit") {
            self.limit = Some(not_negative(args, "LIMIT")?);
            return Ok(true);
        }
        let is_length = args.option("maxlen");
        if !is_length && !args.option("minid") {
            return Ok(false);
        }
        if self.threshold.is_some() {
            return Err(Error::new("syntax error, MAXLEN and MINID options at the same time are not compatible"));
        }
        self.is_approximate = !args.option("=") && args.option("~");
        self.threshold = Some(if is_length {
            Threshold::MaxLength(not_negative(args, "MAXLEN")?)
        } else {
            Threshold::MinId(Id::parse(args.bytes()?)?)
        });
        Ok(true)
    }

    fn finish(self, is_required: bool, node_entries: usize) -> Result<Option<Trim>> {
        let problem = match (self.threshold, self.limit) {
            (None, Some(1..)) => "LIMIT cannot be used without specifying a trimming strategy",
            (None, _) if is_required => "XTRIM must be called with a trimming strategy",
            (_, Some(_)) if !self.is_approximate => "LIMIT cannot be used without the special ~ option",
            (threshold, limit) => {
                let default = node_entries.saturating_mul(DEFAULT_LIMIT_NODES).min(MAX_DEFAULT_LIMIT);
                let limit = limit.map_or(default, |limit| if limit == 0 { usize::MAX } else { limit });
                return Ok(threshold.map(|threshold| Trim { threshold, limit: self.is_approximate.then_some(limit) }));
            }
        };
        Err(Error::new(format_args!("syntax error, {problem}")))
    }
}

fn trim(db: &mut Db, stream: &mut Stream, trim: Option<Trim>, node_entries: usize) -> usize {
    let count = trim.map_or(0, |trim| stream.trim(db, trim, node_entries));
    if count > 0 {
        db.notify(Class::Stream, "xtrim", &stream.collection.key);
    }
    count
}

/// How much of its ID a new entry is given.
#[derive(Clone, Copy, PartialEq, Eq)]
enum NewId {
    Automatic,
    Milliseconds(u64),
    Whole(Id),
}

impl NewId {
    fn parse(text: &[u8]) -> Result<Self> {
        match text.strip_suffix(b"-*") {
            Some(ms) if ms.contains(&b'-') => Err(INVALID_ID),
            Some(ms) => Ok(Self::Milliseconds(Id::parse(ms)?.ms())),
            None if text == b"*" => Ok(Self::Automatic),
            None => Id::parse(text).map(Self::Whole),
        }
    }

    /// An automatic ID follows the last even if the clock has gone back, or if a new leader's is behind.
    fn after(self, last_id: Id, now_ms: i64) -> Result<Id> {
        let exhausted = Error::fixed("ERR The stream has exhausted the last possible ID, unable to add more items");
        let least = last_id.next().ok_or(exhausted)?;
        let id = match self {
            Self::Automatic => Id::new(now_ms as u64, 0).max(least),
            Self::Milliseconds(ms) if ms == least.ms() => least,
            Self::Milliseconds(ms) => Id::new(ms, 0),
            Self::Whole(id) => id,
        };
        if id < least {
            return Err(Error::new("The ID specified in XADD is equal or smaller than the target stream top item"));
        }
        Ok(id)
    }
}

fn xadd(server: &mut Server, args: &mut Args<'_>) -> Result {
    let (node_entries, db) = (node_entries(server), &mut server.db);
    let (key, mut options, mut creates) = (args.bytes()?, TrimOptions::default(), true);
    let id = loop {
        if args.flag("nomkstream") {
            creates = false;
        } else if !options.take(args)? {
            break args.optional().map(|id| NewId::parse(id)).transpose()?;
        }
    };
    let (wanted_trim, fields) = (options.finish(false, node_entries)?, args.pairs()?.as_flattened());
    let id = id.filter(|_| !fields.is_empty()).ok_or_else(|| Error::arity(args.command))?;
    if id == NewId::Whole(Id::ZERO) {
        return Err(Error::fixed("ERR The ID specified in XADD must be greater than 0-0"));
    }
    let mut stream = Stream::find(db, key)?;
    if !creates && !stream.collection.exists() {
        return Ok(Reply::Null);
    }
    let id = id.after(stream.meta.last_id, db.now_ms)?;
    stream.add(db, id, fields);
    db.wake(key);
    db.notify(Class::Stream, "xadd", key);
    trim(db, &mut stream, wanted_trim, node_entries);
    Ok(id.into())
}

fn xtrim(server: &mut Server, args: &mut Args<'_>) -> Result {
    let (node_entries, db) = (node_entries(server), &mut server.db);
    let (key, mut options) = (args.bytes()?, TrimOptions::default());
    while options.take(args)? {}
    args.end()?;
    let (wanted_trim, mut stream) = (options.finish(true, node_entries)?, Stream::find(db, key)?);
    Ok(trim(db, &mut stream, wanted_trim, node_entries).into())
}

pub(super) fn parse_ids(texts: &[Bytes]) -> Result<Vec<Id>> {
    texts.iter().map(|text| Id::parse(text)).collect()
}

fn xdel(server: &mut Server, args: &mut Args<'_>) -> Result {
    let (node_entries, db, key) = (node_entries(server), &mut server.db, args.bytes()?);
    let Some(mut stream) = Stream::existing(db, key)? else { return Ok(Reply::Integer(0)) };
    let count = parse_ids(args.rest())?.into_iter().filter(|id| stream.delete(db, *id, node_entries)).count();
    if count > 0 {
        db.notify(Class::Stream, "xdel", key);
    }
    Ok(count.into())
}

fn range(db: &mut Db, args: &mut Args<'_>, order: Order) -> Result<Response> {
    let (key, from, to) = (args.bytes()?, args.bytes()?, args.bytes()?);
    let (start, end) = if order == Order::Descending { (to, from) } else { (from, to) };
    let (first, last, mut count) = (Id::parse_start(start)?, Id::parse_end(end)?, usize::MAX);
    while args.option("count") {
        count = args.integer()?.try_into().unwrap_or(0);
    }
    args.end()?;
    let stream = Stream::find(db, key)?;
    if count == 0 && stream.collection.exists() {
        return Ok(Reply::NullArray.into());
    }
    Ok(stream.list(db, first..=last, order, count))
}

fn xsetid(db: &mut Db, args: &mut Args<'_>) -> Result {
    let (key, id) = (args.bytes()?, Id::parse(args.bytes()?)?);
    let check = |least: Id, name: &str| {
        if id < least {
            Err(Error::new(format_args!("The ID specified in XSETID is smaller than {name}")))
        } else {
            Ok(())
        }
    };
    let (mut entries_added, mut max_deleted_id) = (None, Id::ZERO);
    while !args.is_empty() {
        if args.option("entriesadded") {
            let count = Some(args.integer()?).filter(|count| *count >= 0);
            entries_added = Some(count.ok_or(Error::fixed("ERR entries_added must be positive"))?);
        } else if args.option("maxdeletedid") {
            max_deleted_id = Id::parse(args.bytes()?)?;
            check(max_deleted_id, "the provided max_deleted_entry_id")?;
        } else {
            return Err(SYNTAX);
        }
    }
    let mut stream = Stream::existing(db, key)?.ok_or(NO_SUCH_KEY)?;
    check(stream.meta.max_deleted_id, "current max_deleted_entry_id")?;
    check(stream.entries(db).next_back().map_or(Id::ZERO, |entry| entry.id), "the target stream top item")?;
    if entries_added.is_some_and(|count| count < stream.len(db) as i64) {
        return Err(Error::fixed("ERR The entries_added specified in XSETID is smaller than the target stream length"));
    }
    (stream.meta.last_id, stream.meta.entries_added) = (id, entries_added.unwrap_or(stream.meta.entries_added));
    if max_deleted_id != Id::ZERO {
        stream.meta.max_deleted_id = max_deleted_id;
    }
    stream.save(db);
    db.notify(Class::Stream, "xsetid", key);
    Ok(Reply::OK)
}
