//! `XREAD` and `XREADGROUP`, which read several streams and may wait for their next entry.

use std::time::Duration;

use bytes::Bytes;
use redis_resp::{Protocol, Reply};

use crate::args::{Args, timeout_in_milliseconds};
use crate::command::{BLOCKING, Keys, READ, WRITE, large};
use crate::db::{Db, Kind, Wait};
use crate::error::{Error, Result, SYNTAX};
use crate::response::{Builder, Response, Shape};
use crate::server::Command;
use crate::types::stream::{Consumer, Group, Id, Pending, Stream};

pub(super) const COMMANDS: &[Command] = &[
    large("xread", -4, READ | BLOCKING, Keys::Streams(1), xread),
    // The entries stay pending in the store, so they need no receipt.
    large("xreadgroup", -7, WRITE | BLOCKING, Keys::Streams(4), xreadgroup),
];

#[derive(Default)]
struct Options<'a> {
    /// The names of the group and of the consumer.
    reader: Option<(&'a Bytes, &'a Bytes)>,
    count: usize,
    blocks: bool,
    timeout: Option<Duration>,
    skips_acknowledgement: bool,
    keys: &'a [Bytes],
    ids: &'a [Bytes],
}

impl<'a> Options<'a> {
    fn parse(db: &Db, args: &mut Args<'a>, has_group: bool) -> Result<Self> {
        let needs_group = |option| {
            let refusal = || format!("The {option} option is only supported by XREADGROUP. You called XREAD instead.");
            if has_group { Ok(()) } else { Err(Error::new(refusal())) }
        };
        let mut options = Self { count: usize::MAX, ..Self::default() };
        while !args.option("streams") {
            if args.option("block") {
                (options.blocks, options.timeout) = (true, timeout(db, args)?);
            } else if args.option("count") {
                options.count = args.integer()?.try_into().ok().filter(|count| *count > 0).unwrap_or(usize::MAX);
            } else if args.len() > 2 && args.flag("group") {
                needs_group("GROUP")?;
                options.reader = Some((args.bytes()?, args.bytes()?));
            } else if args.flag("noack") {
                needs_group("NOACK")?;
                options.skips_acknowledgement = true;
            } else {
                return Err(SYNTAX);
            }
        }
        let rest = args.rest();
        (options.keys, options.ids) = rest.split_at(rest.len() / 2);
        if options.keys.len() != options.ids.len() {
            let (command, symbol) = (args.command, if has_group { '>' } else { '$' });
            return Err(Error::new(format_args!(
                "Unbalanced '{command}' list of streams: for each stream key an ID or '{symbol}' must be specified."
            )));
        }
        Ok(options)
    }
}

fn timeout(db: &Db, args: &mut Args<'_>) -> Result<Option<Duration>> {
    timeout_in_milliseconds(args.integer_or("ERR timeout is not an integer or out of range")?, db.now_ms)
}

/// The reply, which names only the streams that have something to say.
struct ByStream(Builder);

impl ByStream {
    fn add(&mut self, db: &Db, key: &Bytes, entries: Option<Response>) -> Result<()> {
        let Some(entries) = entries else { return Ok(()) };
        match db.protocol {
            Protocol::Resp2 => self.0.push(db.build(Shape::Array, [key.into(), entries])?),
            Protocol::Resp3 => self.0.extend([key.into(), entries]),
        }
    }

    fn finish(self) -> Option<Response> {
        (self.0.len() > 0).then(|| self.0.finish(Shape::Map))
    }
}

fn xread(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let Options { count, blocks, timeout, keys, ids, .. } = Options::parse(db, args, false)?;
    let position = |(key, id): (_, &Bytes)| {
        let stream = Stream::find(db, key)?;
        match &**id {
            b"$" => Ok((stream.meta.last_id, stream)),
            b"+" => {
                let before_last = stream.entries(db).next_back().and_then(|last| last.id.previous());
                Ok((before_last.unwrap_or(Id::ZERO), stream))
            }
            b">" => Err(Error::fixed(
                "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.",
            )),
            _ => Ok((Id::parse(id)?, stream)),
        }
    };
    let positions = keys.iter().zip(ids).map(position).collect::<Result<Vec<_>>>()?;
    // Redis looks each key up a second time to read it.
    for (_, Stream { collection, .. }) in &positions {
        db.note_read(&collection.key, collection.exists());
    }
    let mut found = ByStream(db.builder());
    for (id, stream) in &positions {
        found.add(db, &stream.collection.key, stream.list_after(db, *id, count))?;
    }
    if let Some(reply) = found.finish() {
        return Ok(reply);
    }
    if blocks {
        let before_ids = args.request.iter().take(args.request.len() - ids.len()).cloned();
        // `+` stays, and then means the last of the entries that have arrived.
        let resolved =
            ids.iter().zip(&positions).map(|(word, (id, _))| if word == "+" { word.clone() } else { id.text().into() });
        let request = before_ids.chain(resolved).collect();
        db.wait = Some(Wait { request: Some(request), ..Wait::new(keys, Kind::Stream, timeout) });
    }
    Ok(Reply::NullArray.into())
}

fn find_group(db: &mut Db, key: &Bytes, name: &Bytes) -> Result<(Stream, Group)> {
    let stream = db.reading(|db| Stream::find(db, key))?;
    let group = Group::find(db, &stream, name).ok_or_else(|| {
        let context = b"' in XREADGROUP with GROUP option";
        Error::of_parts(&[b"NOGROUP No such key '", key, b"' or consumer group '", name, context])
    })?;
    Ok((stream, group))
}

fn xreadgroup(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let options = Options::parse(db, args, true)?;
    let (group, consumer) = options.reader.ok_or(Error::fixed("ERR Missing GROUP option for XREADGROUP"))?;
    // All is checked before anything is changed, because a rollback is dear. `None` asks for new entries.
    let position = |(key, id): (_, &Bytes)| {
        find_group(db, key, group)?;
        match &**id {
            b">" => Ok(None),
            b"$" | b"+" => Err(Error::new(format_args!(
                "The {0} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by \
                 specifying a proper ID, or use the > ID to get new messages. The {0} ID would just return an empty result set.",
                id.escape_ascii()
            ))),
            _ => Ok(Id::parse(id)?.next()),
        }
    };
    let positions = options.keys.iter().zip(options.ids).map(position).collect::<Result<Vec<_>>>()?;
    let mut found = ByStream(db.builder());
    for (key, position) in options.keys.iter().zip(positions) {
        // A request may name a stream twice, so its group is read again each time.
        let (stream, mut group) = find_group(db, key, group)?;
        let consumer = group.consumer_or_new(db, consumer);
        let entries = match position {
            Some(first) => Some(deliver_again(db, &stream, &mut group, &consumer, first, options.count)?),
            None => deliver_new(db, &stream, &mut group, &consumer, &options)?,
        };
        found.add(db, key, entries)?;
    }
    if let Some(reply) = found.finish() {
        return Ok(reply);
    }
    if options.blocks {
        db.wait = Some(Wait { wakes_on_removal: true, ..Wait::new(options.keys, Kind::Stream, options.timeout) });
    }
    Ok(Reply::NullArray.into())
}

fn deliver_new(
    db: &mut Db,
    stream: &Stream,
    group: &mut Group,
    consumer: &Consumer,
    options: &Options<'_>,
) -> Result<Option<Response>> {
    let entries = stream.list_after(db, group.state.last_id, options.count);
    let ids = db.room.collect(stream.after(db, group.state.last_id).take(options.count).map(|entry| entry.id))?;
    if !ids.is_empty() {
        let history = stream.history(db);
        ids.iter().for_each(|id| history.advance(&mut group.state, *id));
        group.save(db);
    }
    let is_active = !ids.is_empty() && !options.skips_acknowledgement;
    if is_active {
        let pending = Pending { consumer: consumer.state.number, delivered_ms: db.now_ms, deliveries: 1 };
        let mark = db.mark();
        for id in ids {
            group.assign(db, id, pending);
            db.check_changes(mark)?;
        }
    }
    group.note_seen(db, consumer, is_active);
    Ok(entries)
}

/// Delivers the consumer's own pending entries from `first` on. Of one that was deleted, only the ID is left.
fn deliver_again(
    db: &mut Db,
    stream: &Stream,
    group: &mut Group,
    consumer: &Consumer,
    first: Id,
    count: usize,
) -> Result<Response> {
    group.note_seen(db, consumer, false);
    let own = db.room.collect(group.pending(db, Some(consumer), first, Id::MAX).take(count))?;
    let mut entries = db.builder();
    for (id, old) in own {
        let Some(entry) = stream.entry(db, id) else {
            entries.push(Reply::Array(vec![id.into(), Reply::NullArray]))?;
            continue;
        };
        entries.push(entry)?;
        group.assign(db, id, Pending { delivered_ms: db.now_ms, deliveries: old.deliveries.wrapping_add(1), ..old });
    }
    Ok(entries.finish(Shape::Array))
}
