//! `du`: which keys take the space.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use bytes::Bytes;
use kv_client::{Keys, Revision};
use kv_store::protocol::{Direction, Wanted};

use super::kv::REVISION;
use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::output::escape::escape;
use crate::output::json::{Json, bytes_field, joined, json};
use crate::output::progress::Progress;
use crate::output::text::{Text, counted, table};
use crate::output::{Report, Sink, units};
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Spec};

pub(super) const COMMANDS: &[Spec] = &[Spec {
    name: "du",
    usage: "[PREFIX] [--separator S] [--limit N] [--rev R]",
    summary: "show which prefixes and keys take the most space",
    words: (0, 1),
    flags: &[
        FlagSpec::valued("--separator", "S", "what ends a part of a key (default /); '' lists single keys"),
        FlagSpec::valued("--limit", "N", "the N largest (default 20)"),
        REVISION,
    ],
    notes: "Keys are grouped by their next part after PREFIX. Sizes are those of keys and\n\
            values; the quota counts 128 bytes more for each key. No value is transferred.",
    examples: &["du", "du user/", "du --separator '' --limit 5"],
    parse: Usage::parse,
    ..Spec::DEFAULT
}];

#[derive(Debug)]
struct Usage {
    prefix: Bytes,
    separator: Vec<u8>,
    limit: u64,
    revision: Option<u64>,
}

impl Usage {
    fn parse(arguments: &Arguments) -> Parsed {
        Ok(Box::new(Self {
            prefix: Bytes::copy_from_slice(arguments.word(0).unwrap_or_default()),
            separator: arguments.value("--separator").unwrap_or(b"/").to_vec(),
            limit: arguments.number("--limit", 20, 1, 100_000)?,
            revision: arguments.revision()?,
        }))
    }

    /// The prefix under which `key` is counted, unless it stands alone.
    fn folder_of(&self, key: &Bytes) -> Option<Bytes> {
        let name = key.get(self.prefix.len()..).filter(|_| !self.separator.is_empty())?;
        // A separator right after the prefix ends no part: `du` of the keys of Kubernetes would show just `/`.
        let start = if name.starts_with(&self.separator) { self.separator.len() } else { 0 };
        let place = name.windows(self.separator.len()).skip(start).position(|part| part == self.separator)?;
        Some(key.slice(..self.prefix.len() + start + place + self.separator.len()))
    }
}

impl Command for Usage {
    type Report = Sizes;

    async fn run(&self, session: &Session, _: &mut dyn Sink) -> Result<Sizes, CommandError> {
        let wanted =
            Wanted { limit: u64::MAX, count: false, direction: Direction::Ascending, value_part: Wanted::NO_VALUES };
        let mut pages = session.client().pages(
            Keys::Prefix(self.prefix.clone()),
            self.revision.map(Revision),
            wanted,
            session.reads(),
        );
        let (mut tally, mut progress) = (Tally { limit: self.limit, ..Tally::default() }, Progress::new());
        while let Some(page) = pages.next().await? {
            for listed in page {
                let (folder, size_bytes) =
                    (self.folder_of(&listed.item.key), listed.item.key.len() as u64 + u64::from(listed.value_bytes));
                tally.add(Group {
                    size_bytes,
                    is_folder: folder.is_some(),
                    name: Reverse(folder.unwrap_or(listed.item.key)),
                    keys: 1,
                });
            }
            progress.update(|| format!("counted {}", counted(tally.keys, "key")));
        }
        tally.close();
        let Tally { largest, groups, keys, size_bytes, .. } = tally;
        let largest = largest.into_sorted_vec().into_iter().map(|Reverse(group)| group).collect();
        Ok(Sizes { largest, groups, keys, size_bytes, revision: self.revision.unwrap_or(pages.revision().0) })
    }
}

/// A key, or the keys with a prefix. Among those of one size, the first name counts as the largest.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    size_bytes: u64,
    name: Reverse<Bytes>,
    is_folder: bool,
    keys: u64,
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
        (self.keys, self.size_bytes) = (self.keys + 1, self.size_bytes + key.size_bytes);
        match self.current.as_mut().filter(|current| current.name == key.name) {
            Some(current) => {
                (current.keys, current.size_bytes) = (current.keys + 1, current.size_bytes + key.size_bytes)
            }
            None => {
                self.close();
                self.current = Some(key);
            }
        }
    }

    fn close(&mut self) {
        self.groups += u64::from(self.current.is_some());
        self.largest.extend(self.current.take().map(Reverse));
        if self.largest.len() as u64 > self.limit {
            self.largest.pop();
        }
    }
}

struct Sizes {
    /// The largest first.
    largest: Vec<Group>,
    groups: u64,
    keys: u64,
    size_bytes: u64,
    revision: u64,
}

impl Report for Sizes {
    fn text(&self, _: bool) -> Text {
        let row = |size_bytes, keys: u64, name| [units::size(size_bytes), keys.to_string(), name];
        let mut rows = vec![["SIZE", "KEYS", "NAME"].map(str::to_owned)];
        rows.extend(self.largest.iter().map(|group| row(group.size_bytes, group.keys, escape(&group.name.0))));
        let omitted = self.groups - self.largest.len() as u64;
        let total = if omitted > 0 { format!("(total, with {omitted} more)") } else { "(total)".to_owned() };
        rows.push(row(self.size_bytes, self.keys, total));
        Text::out(table(&rows))
    }

    fn json(&self) -> Json {
        let item = |Group { size_bytes, name, is_folder, keys }: &Group| {
            joined([
                bytes_field(if *is_folder { "prefix" } else { "key" }, &name.0),
                json!({"keys": keys, "bytes": size_bytes}),
            ])
        };
        json!({
            "ok": true, "op": "du", "items": self.largest.iter().map(item).collect::<Vec<_>>(),
            "more": self.groups > self.largest.len() as u64, "keys": self.keys, "bytes": self.size_bytes, "revision": self.revision,
        })
    }
}
