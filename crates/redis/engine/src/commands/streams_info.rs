//! `XINFO`: descriptions of a stream, its groups and their consumers.

use redis_resp::Reply;
use redis_state::Order;

use super::introspection::help;
use super::streams::node_entries;
use super::streams_groups::group_of;
use crate::args::{Args, integer};
use crate::command::{NO_KEYS, READ, SECOND, large, server, server_large};
use crate::db::Db;
use crate::error::{NO_SUCH_KEY, Result};
use crate::response::{Response, Shape};
use crate::server::{Command, Server};
use crate::types::stream::{Consumer, Group, Id, Pending, Stream};

pub(super) const COMMANDS: &[Command] = &[
    server_large("xinfo|stream", -3, READ, SECOND, stream),
    large("xinfo|groups", 3, READ, SECOND, groups),
    large("xinfo|consumers", 4, READ, SECOND, consumers),
    server("xinfo|help", 2, 0, NO_KEYS, help),
];

/// Without `COUNT`, a full description has so many items in each list of entries.
const DEFAULT_COUNT: usize = 10;

fn take_stream(db: &mut Db, args: &mut Args<'_>) -> Result<Stream> {
    Stream::existing(db, args.bytes()?)?.ok_or(NO_SUCH_KEY)
}

fn stream(server: &mut Server, args: &mut Args<'_>) -> Result<Response> {
    let (node_entries, db) = (node_entries(server), &mut server.db);
    let stream = take_stream(db, args)?;
    let full_count = match args.rest() {
        [] => None,
        [full] if full.eq_ignore_ascii_case(b"full") => Some(DEFAULT_COUNT),
        [full, word, count] if full.eq_ignore_ascii_case(b"full") && word.eq_ignore_ascii_case(b"count") => {
            Some(match integer(count)? {
                0 => usize::MAX,
                count => count.try_into().unwrap_or(DEFAULT_COUNT),
            })
        }
        _ => return Err(args.bad_options()),
    };
    let (first, nodes) = (stream.entries(db).next(), stream.nodes(db, node_entries));
    let mut fields: Vec<(_, Response)> = vec![
        ("length", stream.len(db).into()),
        // There is no radix tree, but client libraries expect numbers here.
        ("radix-tree-keys", nodes.into()),
        ("radix-tree-nodes", (nodes + 1).into()),
        ("last-generated-id", stream.meta.last_id.into()),
        ("max-deleted-entry-id", stream.meta.max_deleted_id.into()),
        ("entries-added", stream.meta.entries_added.into()),
        ("recorded-first-entry-id", first.map_or(Id::ZERO, |entry| entry.id).into()),
    ];
    if let Some(count) = full_count {
        let groups = array(db, Group::all(db, &stream).map(|group| full_group(db, &stream, &group, count)))?;
        fields.extend([("entries", stream.list(db, Id::ZERO..=Id::MAX, Order::Ascending, count)), ("groups", groups)]);
    } else {
        fields.extend([
            ("groups", Group::all(db, &stream).len().into()),
            ("first-entry", first.map_or(Reply::Null.into(), Response::from)),
            ("last-entry", stream.entries(db).next_back().map_or(Reply::Null.into(), Response::from)),
        ]);
    }
    map(db, fields)
}

fn array(db: &Db, mut items: impl Iterator<Item = Result<Response>>) -> Result<Response> {
    let mut array = db.builder();
    items.try_for_each(|item| array.push(item?))?;
    Ok(array.finish(Shape::Array))
}

fn map(db: &Db, fields: impl IntoIterator<Item = (&'static str, Response)>) -> Result<Response> {
    db.build(Shape::Map, fields.into_iter().flat_map(|(name, value)| [name.into(), value]))
}

fn progress(db: &Db, stream: &Stream, group: &Group) -> [(&'static str, Response); 3] {
    let (last_id, entries_read) = (group.state.last_id, group.state.entries_read);
    let lag = stream.history(db).lag(&group.state);
    [("last-delivered-id", last_id.into()), ("entries-read", entries_read.into()), ("lag", lag.into())]
}

fn full_group(db: &Db, stream: &Stream, group: &Group, count: usize) -> Result<Response> {
    let describe = |(id, pending): (Id, Pending)| {
        let owner = group.owner(db, pending);
        Reply::Array(vec![id.into(), owner.into(), pending.delivered_ms.into(), pending.deliveries.into()])
    };
    let pending = db.build(Shape::Array, group.pending(db, None, Id::ZERO, Id::MAX).take(count).map(describe))?;
    let mut fields = vec![("name", Response::from(&group.name))];
    fields.extend(progress(db, stream, group));
    fields.extend([
        ("pel-count", group.pending_count(db, None).into()),
        ("pending", pending),
        ("consumers", array(db, group.consumers(db).map(|consumer| full_consumer(db, group, &consumer, count)))?),
    ]);
    map(db, fields)
}

fn full_consumer(db: &Db, group: &Group, consumer: &Consumer, count: usize) -> Result<Response> {
    let describe = |(id, pending): (Id, Pending)| {
        Reply::Array(vec![id.into(), pending.delivered_ms.into(), pending.deliveries.into()])
    };
    map(
        db,
        [
            ("name", Response::from(&consumer.name)),
            ("seen-time", group.seen_ms(db, consumer).into()),
            ("active-time", consumer.state.active_ms.unwrap_or(-1).into()),
            ("pel-count", group.pending_count(db, Some(consumer)).into()),
            (
                "pending",
                db.build(Shape::Array, group.pending(db, Some(consumer), Id::ZERO, Id::MAX).take(count).map(describe))?,
            ),
        ],
    )
}

fn groups(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let stream = take_stream(db, args)?;
    array(
        db,
        Group::all(db, &stream).map(|group| {
            let sizes = [
                ("name", Response::from(&group.name)),
                ("consumers", group.consumers(db).len().into()),
                ("pending", group.pending_count(db, None).into()),
            ];
            map(db, sizes.into_iter().chain(progress(db, &stream, &group)))
        }),
    )
}

fn consumers(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let stream = take_stream(db, args)?;
    let group = group_of(db, &stream, args.bytes()?)?;
    let since = |time_ms: i64| (db.now_ms - time_ms).max(0);
    array(
        db,
        group.consumers(db).map(|consumer| {
            map(
                db,
                [
                    ("name", Response::from(&consumer.name)),
                    ("pending", group.pending_count(db, Some(&consumer)).into()),
                    ("idle", since(group.seen_ms(db, &consumer)).into()),
                    ("inactive", consumer.state.active_ms.map_or(-1, since).into()),
                ],
            )
        }),
    )
}
