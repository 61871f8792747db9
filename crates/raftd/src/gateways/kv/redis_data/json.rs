//! The responses, which `page/redis.js` reads.

use std::time::Duration;

use redis_engine::inspect::{Cell, Contents, Excerpt, Item, Listing, Summary};
use serde_json::Value;

use crate::gateways::kv::fields::Fields;

pub(super) fn listing(Listing { items, next }: &Listing) -> Fields {
    Fields::default()
        .with("items", Value::from_iter(items.iter().map(item)))
        .with_bytes("next", next.as_ref().map(|cursor| &*cursor.from))
        .with("skip", next.as_ref().map(|cursor| cursor.skip))
}

/// The page compares the times in the cells with `now`, since the browser's clock may differ.
pub(super) fn contents(key: &Summary, contents: &Contents, now: Duration) -> Fields {
    let rows = contents.rows.iter().map(|row| Value::from_iter(row.iter().map(cell)));
    summary(key)
        .with("rows", Value::from_iter(rows))
        .with("start", contents.start)
        .with("end", contents.end)
        .with("total", contents.total)
        .with("now_ms", now.as_millis() as u64)
}

fn item(item: &Item) -> Fields {
    match item {
        Item::Folder(prefix, keys) => Fields::default().with_bytes("prefix", Some(prefix)).with("keys", *keys),
        Item::Key(name, key) => summary(key).with_bytes("key", Some(&name.bytes)).with("key_bytes", name.size_bytes),
    }
}

fn summary(key: &Summary) -> Fields {
    Fields::default()
        .with("type", key.kind)
        .with("length", key.length)
        .with("size_bytes", key.size_bytes)
        .with("ttl_ms", key.ttl_ms)
}

fn cell(cell: &Cell) -> Value {
    match cell {
        Cell::Data(data) => excerpt(data).into(),
        Cell::Text(text) => text.as_str().into(),
        Cell::Time(time_ms) => Fields::default().with("time_ms", *time_ms).into(),
        Cell::Fields { pairs, has_more } => {
            let pairs = pairs.iter().map(|pair| Value::from_iter(pair.iter().map(excerpt)));
            Fields::default().with("fields", Value::from_iter(pairs)).with("more", *has_more).into()
        }
    }
}

fn excerpt(excerpt: &Excerpt) -> Fields {
    Fields::default().with_bytes("data", Some(&excerpt.bytes)).with("size_bytes", excerpt.size_bytes)
}
