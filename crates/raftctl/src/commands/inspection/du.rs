//! `du`: which keys take the space.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use bytes::Bytes;
use kv_client::{Keys, Revision};
use kv_store::protocol::{AnnexCursor, AnnexListing, Direction, Wanted};
use raftd_syntax::progress::Progress;

use crate::arguments::Arguments;
use crate::commands::keys::kv::REVISION;
use crate::error::CommandError;
use crate::output::escape::escape;
use crate::output::json::{Json, bytes_field, joined, json, optional};
use crate::output::text::{Text, counted, table};
use crate::output::{Note, Report, Sink, units};
use crate::redis_data::{self, NAMESPACE, Omitted};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Spec};

pub(crate) const COMMANDS: &[Spec] = &[Spec {
    name: "du",
    usage: "[PREFIX] [--separator S] [--limit N] [--rev R]",
    summary: "show which prefixes and keys take the most space",
    words: (0, 1),
    flags: &[
        FlagSpec::valued("--separator", "S", "what ends a part of a key (default /, Redis :); '' lists single keys"),
        FlagSpec::valued("--limit", "N", "the N largest (default 20)"),
        REVISION,
    ],
    notes: "Keys are grouped by their next part after PREFIX. Sizes are those of keys and\n\
            values; the quota counts 128 bytes more for each key. No value is transferred.\n\
            Redis keys are named redis/DB/KEY, and have the size that their quota counts.",
    examples: &["du", "du user/", "du redis/0/bull:", "du --separator '' --limit 5"],
    parse: Usage::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
struct Usage {
    prefix: Bytes,
    /// `None` for the default of each keyspace.
    separator: Option<Vec<u8>>,
    limit: u64,
    revision: Option<u64>,
}

impl Usage {
    fn parse(arguments: &Arguments) -> Parsed {
        Ok(Box::new(Self {
            prefix: Bytes::copy_from_slice(arguments.word(0).unwrap_or_default()),
            separator: arguments.value("--separator").map(<[u8]>::to_vec),
            limit: arguments.number("--limit", 20, 1, 100_000)?,
            revision: arguments.revision()?,
        }))
    }

    /// Counts the keys of the key-value store. Also returns their revision.
    async fn of_store(&self, session: &Session) -> Result<(Sizes, u64), CommandError> {
        let wanted =
            Wanted { limit: u64::MAX, count: false, direction: Direction::Ascending, value_part: Wanted::NO_VALUES };
        let keys = Keys::Prefix(self.prefix.clone());
        let mut pages =
            session.client().pages(keys, self.revision.map(Revision), wanted, session.reads()).reading_ahead();
        let separator = self.separator.as_deref().unwrap_or(b"/");
        let mut tally = Tally { limit: self.limit, ..Tally::default() };
        let mut progress = Progress::begin();
        while let Some(page) = pages.next().await? {
            for listed in page {
                let size_bytes = listed.item.key.len() as u64 + u64::from(listed.value_bytes);
                tally.add(Group::of(&listed.item.key, size_bytes, self.prefix.len(), separator));
            }
            progress.update(|| format!("counted {}", counted(tally.keys, "key")));
        }
        Ok((tally.finish(), self.revision.unwrap_or(pages.revision().0)))
    }

    /// Counts the Redis keys; `None` if the server's release cannot list them.
    async fn of_redis(&self, session: &Session) -> Result<Option<Sizes>, CommandError> {
        let separator = self.separator.as_deref().unwrap_or(b":");
        let mut tally = Tally { limit: self.limit, ..Tally::default() };
        let mut progress = Progress::begin();
        let mut next = Some(AnnexCursor::default());
        while let Some(cursor) = next {
            let listing = AnnexListing { prefix: self.prefix.clone(), cursor };
            let page = session.client().redis_keys(listing, session.reads()).await?;
            for (name, size_bytes) in page.keys {
                // The database is never a group, whatever the separator is.
                let database_bytes = folder_bytes(&name, NAMESPACE.len(), b"/").unwrap_or_default();
                tally.add(Group::of(&name, size_bytes, self.prefix.len().max(database_bytes), separator));
            }
            progress.update(|| format!("counted {}", counted(tally.keys, "Redis key")));
            next = page.next;
        }
        Ok(Some(tally.finish()))
    }
}

impl Command for Usage {
    type Report = Used;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Used, CommandError> {
        let (store, revision) = self.of_store(session).await?;
        let mut redis = None;
        if !redis_state::usage::can_match(&self.prefix) {
            if store.keys == 0 {
                redis_data::note_omitted(session, sink, "du PREFIX", "try `du redis/0/PREFIX`").await;
            }
        } else if self.revision.is_some() {
            redis_data::note_no_history(session, sink, "du --rev", "those have no history").await;
        } else if let Some(sizes) = self.of_redis(session).await? {
            redis = Some(sizes).filter(|sizes| sizes.keys > 0);
        } else if let Some(note) = Omitted::in_cluster(session).await.note("du", "upgrade the servers") {
            sink.send(&Note(note));
        }
        Ok(Used { store, revision, redis })
    }
}

/// The length of `key` up to the end of its next part after `prefix_bytes`; `None` if that is its last part.
fn folder_bytes(key: &[u8], prefix_bytes: usize, separator: &[u8]) -> Option<usize> {
    let name = key.get(prefix_bytes..).filter(|_| !separator.is_empty())?;
    // A separator right after the prefix ends no part: `du` of the keys of Kubernetes would show just `/`.
    let start = if name.starts_with(separator) { separator.len() } else { 0 };
    let place = name.windows(separator.len()).skip(start).position(|part| part == separator)?;
    Some(prefix_bytes + start + place + separator.len())
}

/// A key, or the keys with a prefix. Among those of one size, the first name counts as the largest.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    size_bytes: u64,
    name: Reverse<Bytes>,
    is_folder: bool,
    keys: u64,
}

impl Group {
    /// The group in which `key` is counted, with only that key.
    fn of(key: &Bytes, size_bytes: u64, prefix_bytes: usize, separator: &[u8]) -> Self {
        let folder_bytes = folder_bytes(key, prefix_bytes, separator);
        let name = key.slice(..folder_bytes.unwrap_or(key.len()));
        Self { size_bytes, name: Reverse(name), is_folder: folder_bytes.is_some(), keys: 1 }
    }
}

/// The keys of a group follow each other, so only the current group and the largest ones are kept.
#[derive(Default)]
struct Tally {
    limit: u64,
    current: Option<Group>,
    largest: BinaryHeap<Reverse<Group>>,
    groups: u64,
    keys: u64,
    size_bytes: u64,
}

impl Tally {
    fn add(&mut self, key: Group) {
        self.keys += 1;
        self.size_bytes += key.size_bytes;
        match self.current.as_mut().filter(|current| current.name == key.name) {
            Some(current) => {
                current.keys += 1;
                current.size_bytes += key.size_bytes;
            }
            None => {
                self.close();
                self.current = Some(key);
            }
        }
    }

    fn finish(mut self) -> Sizes {
        self.close();
        let Self { largest, groups, keys, size_bytes, .. } = self;
        let largest = largest.into_sorted_vec().into_iter().map(|Reverse(group)| group).collect();
        Sizes { largest, groups, keys, size_bytes }
    }

    fn close(&mut self) {
        self.groups += u64::from(self.current.is_some());
        self.largest.extend(self.current.take().map(Reverse));
        if self.largest.len() as u64 > self.limit {
            self.largest.pop();
        }
    }
}

/// The result for one keyspace.
struct Sizes {
    /// The largest first.
    largest: Vec<Group>,
    groups: u64,
    keys: u64,
    size_bytes: u64,
}

impl Sizes {
    /// The rows of the largest groups, and one for all keys under the name `total`.
    fn rows(&self, total: &str) -> Vec<[String; 3]> {
        let row = |size_bytes, keys: u64, name| [units::size(size_bytes), keys.to_string(), name];
        let mut rows =
            Vec::from_iter(self.largest.iter().map(|group| row(group.size_bytes, group.keys, escape(&group.name.0))));
        let omitted = self.groups - self.largest.len() as u64;
        let total = if omitted > 0 { format!("({total}, with {omitted} more)") } else { format!("({total})") };
        rows.push(row(self.size_bytes, self.keys, total));
        rows
    }

    fn json(&self) -> Json {
        let item = |Group { size_bytes, name, is_folder, keys }: &Group| {
            joined([
                bytes_field(if *is_folder { "prefix" } else { "key" }, &name.0),
                json!({"keys": keys, "bytes": size_bytes}),
            ])
        };
        json!({
            "items": self.largest.iter().map(item).collect::<Vec<_>>(),
            "more": self.groups > self.largest.len() as u64, "keys": self.keys, "bytes": self.size_bytes,
        })
    }
}

struct Used {
    store: Sizes,
    revision: u64,
    /// `None` if no Redis key was counted.
    redis: Option<Sizes>,
}

impl Report for Used {
    fn text(&self, _: bool) -> Text {
        let mut rows = vec![["SIZE", "KEYS", "NAME"].map(str::to_owned)];
        if let Some(redis) = &self.redis {
            if self.store.keys > 0 {
                rows.extend(self.store.rows("key-value total"));
            }
            rows.extend(redis.rows("Redis total"));
        } else {
            rows.extend(self.store.rows("total"));
        }
        Text::out(table(&rows))
    }

    fn json(&self) -> Json {
        joined([
            json!({"ok": true, "op": "du"}),
            self.store.json(),
            json!({"revision": self.revision}),
            optional("redis", self.redis.as_ref().map(Sizes::json)),
        ])
    }
}
