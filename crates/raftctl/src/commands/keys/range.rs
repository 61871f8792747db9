//! The commands on many keys: `scan`, `count` and `del`. This file also defines how all commands spell a range.

pub(crate) mod confirm_delete;

use bytes::Bytes;
use kv_client::{Expiry, Get, Item, KeyValue, Keys, LeaseId, Revision, ScanRequest};

use super::kv::REVISION;
use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::hints;
use crate::output::expiry::{expiry_fields, expiry_text};
use crate::output::json::{Json, bytes_field, joined, json, optional_bytes};
use crate::output::text::{Text, listed};
use crate::output::{Form, Report, Sink};
use crate::redis_data;
use crate::session::Session;
use crate::spec::{Command, FlagSpec, Parsed, Spec};
use crate::words::{printable, quote};

pub(crate) const PREFIX: FlagSpec = FlagSpec::valued("--prefix", "P", "the keys that begin with P");
pub(crate) const FROM_KEY: FlagSpec = FlagSpec::valued("--from-key", "KEY", "the keys from KEY on, inclusive");
pub(crate) const TO_KEY: FlagSpec = FlagSpec::valued("--to-key", "END", "the keys before END, exclusive");
pub(crate) const ALL: FlagSpec = FlagSpec::switch("--all", "all keys");

/// The short spellings of the bounds. `watch` cannot have the first one, because its `--from` is a revision.
pub(crate) const SHORT_BOUNDS: &[(&str, FlagSpec)] = &[("--from", FROM_KEY), ("--to", TO_KEY)];

/// The default `--limit` of a `scan` on a terminal.
const SCREEN_LIMIT: u32 = 1_000;

const DELETE_USAGE: &str = "KEY | --prefix P | --from-key KEY [--to-key END] | --all";

pub(crate) const COMMANDS: &[Spec] = &[
    Spec {
        name: "scan",
        aliases: &["ls"],
        usage: "[PREFIX] [--from-key KEY] [--to-key END] [--limit N] [--rev R] [--keys]",
        summary: "list keys and their values, in order",
        words: (0, 1),
        flags: &[
            PREFIX,
            FROM_KEY,
            TO_KEY,
            FlagSpec::valued("--limit", "N", "at most N keys (default: all; 1,000 on a terminal)"),
            FlagSpec::switch("--keys", "print only the keys"),
            REVISION,
        ],
        unlisted_flags: SHORT_BOUNDS,
        notes: "`scan P` is short for `scan --prefix P`, and --from for --from-key.\n\
                On a terminal, long values are cut; `get` shows one whole.\n\
                All keys are from one revision. If a limit leaves keys out, `next` is the first of\n\
                them. To go on from there in the same state, pass the answer's `revision` as --rev.",
        examples: &["scan", "scan config/", "scan --keys --limit 10", "scan user/ --from-key user/500 --rev 12"],
        parse: Scan::parse,
        ..Spec::DEFAULT
    },
    Spec {
        name: "count",
        usage: "[PREFIX] [--from-key KEY] [--to-key END] [--rev R]",
        summary: "count keys",
        words: (0, 1),
        flags: &[PREFIX, FROM_KEY, TO_KEY, REVISION],
        unlisted_flags: SHORT_BOUNDS,
        notes: "`count P` is short for `count --prefix P`.",
        examples: &["count", "count user/", "count --from-key a --to-key n --rev 12"],
        parse: Count::parse,
        ..Spec::DEFAULT
    },
    Spec {
        name: "del",
        aliases: &["rm"],
        usage: DELETE_USAGE,
        summary: "delete a key, the keys with a prefix or in a range, or all keys",
        words: (0, 1),
        flags: &[PREFIX, FROM_KEY, TO_KEY, ALL],
        unlisted_flags: SHORT_BOUNDS,
        notes: "Exit code 1 if nothing was deleted.\n\
                All keys are deleted in one revision (below feature level 4: 10,000 at a time).\n\
                An empty P or KEY is refused, because it may be a variable that is not set.",
        examples: &["del config/color", "del --prefix session/", "del --from-key log/2024 --to-key log/2026"],
        writes: true,
        parse: Delete::parse,
    },
];

// --- selecting keys --------------------------------------------------------------------------------------------------

/// Whether it ends a part of a key, as in `config/dev` or `user:7`.
pub(crate) const fn is_separator(byte: &u8) -> bool {
    matches!(byte, b'/' | b':')
}

/// The keys that `KEY`, `--prefix P` or `--from-key KEY [--to-key END]` selects, exactly as written. Returns `None` unless
/// just one of the three is given.
pub(crate) fn selection(key: Option<&[u8]>, arguments: &Arguments) -> Option<Keys> {
    let flag = |flag: FlagSpec| arguments.value(flag.name).map(Bytes::copy_from_slice);
    match (key, flag(PREFIX), flag(FROM_KEY), flag(TO_KEY)) {
        (Some(key), None, None, None) => Some(Keys::Key(Bytes::copy_from_slice(key))),
        (None, Some(prefix), None, None) => Some(Keys::Prefix(prefix)),
        (None, None, Some(from), to) => Some(Keys::Range { from, to }),
        _ => None,
    }
}

/// The [`selection`] of a command whose only positional argument is the key. An empty key or range is an error.
pub(crate) fn checked_selection(arguments: &Arguments) -> Result<Option<Keys>, String> {
    let keys = selection(arguments.word(0), arguments);
    if let Some(Keys::Key(_)) = keys {
        arguments.key()?;
    }
    if let Some(Keys::Range { from, to }) = &keys {
        return keys_within(b"", Some(from), to.as_deref()).map(Some);
    }
    Ok(keys)
}

/// The [`checked_selection`] of a command that changes keys, or all keys if it has only `--all`.
pub(crate) fn selection_to_change(arguments: &Arguments) -> Result<Option<Keys>, String> {
    if arguments.has(ALL.name) {
        return Ok(all_keys(arguments.word(0), arguments));
    }
    checked_selection(arguments)?.map(with_named_start).transpose()
}

/// What `--all` selects; `None` if it stands beside another selection.
pub(crate) fn all_keys(key: Option<&[u8]>, arguments: &Arguments) -> Option<Keys> {
    let has_range = [PREFIX, FROM_KEY, TO_KEY].iter().any(|flag| arguments.has(flag.name));
    (key.is_none() && !has_range).then(|| Keys::Prefix(Bytes::new()))
}

/// Refuses keys that have an empty start, as `--prefix "$APP"` has while APP is unset. Every command that deletes, overwrites or
/// grants a range of keys calls this.
pub(crate) fn with_named_start(keys: Keys) -> Result<Keys, String> {
    if !keys.start().is_empty() {
        return Ok(keys);
    }
    Err(match keys.end() {
        None => "an empty prefix or start matches every key; write --all if you mean that".to_owned(),
        Some(_) => {
            r"the start of the range is empty; name its first key (in a script, $'\x00' is the lowest)".to_owned()
        }
    })
}

/// The keys that begin with `prefix` and lie between the bounds.
pub(super) fn keys_within(prefix: &[u8], from: Option<&[u8]>, to: Option<&[u8]>) -> Result<Keys, String> {
    let from = from.unwrap_or_default();
    if let Some(to) = to.filter(|to| *to <= from) {
        return Err(format!("the range is empty: its end {} must sort after its start", printable(to)));
    }
    let ends = [Keys::Prefix(Bytes::copy_from_slice(prefix)).end(), to.map(Bytes::copy_from_slice)];
    Ok(Keys::range(Bytes::copy_from_slice(from.max(prefix)), ends.into_iter().flatten().min()))
}

/// The prefix of `scan` or `count`, which may be given with or without its flag.
fn prefix(arguments: &Arguments) -> Result<&[u8], String> {
    match (arguments.word(0), arguments.value(PREFIX.name)) {
        (Some(_), Some(_)) => Err("pass either PREFIX or --prefix, not both".to_owned()),
        (word, flag) => Ok(word.or(flag).unwrap_or_default()),
    }
}

// --- scan ------------------------------------------------------------------------------------------------------------

#[derive(Clone, Debug)]
pub(crate) struct Scan {
    pub(crate) prefix: Vec<u8>,
    pub(crate) from: Option<Vec<u8>>,
    pub(crate) to: Option<Vec<u8>>,
    pub(crate) limit: Option<u32>,
    pub(crate) keys_only: bool,
    pub(crate) revision: Option<u64>,
}

impl Scan {
    fn parse(arguments: &Arguments) -> Parsed {
        let limit = arguments.optional_number("--limit", 1, u32::MAX.into())?;
        let scan = Self {
            prefix: prefix(arguments)?.to_vec(),
            from: arguments.value(FROM_KEY.name).map(<[u8]>::to_vec),
            to: arguments.value(TO_KEY.name).map(<[u8]>::to_vec),
            limit: limit.map(|limit| u32::try_from(limit).unwrap_or(u32::MAX)),
            keys_only: arguments.has("--keys"),
            revision: arguments.revision()?,
        };
        scan.keys()?;
        Ok(Box::new(scan))
    }

    fn keys(&self) -> Result<Keys, String> {
        keys_within(&self.prefix, self.from.as_deref(), self.to.as_deref())
    }

    /// Reads in the plain form, which takes one round trip. Returns `None` if that cannot give the whole answer: it has
    /// no end bound, and the servers end its page at a limit of their own.
    async fn read_at_once(&self, session: &Session, limit: u32) -> Result<Option<Scanned>, CommandError> {
        if self.to.is_some() {
            return Ok(None);
        }

        let request = ScanRequest {
            prefix: self.prefix.clone().into(),
            from: self.from.clone().map(Bytes::from),
            limit,
            keys_only: self.keys_only,
            consistency: session.reads(),
            revision: self.revision.map(Revision),
        };
        let (page, details) = match self.revision {
            // The history has no expiries.
            Some(_) => (session.client().scan(request).await?, None),
            None => session.client().scan_with_expiries(request).await.map(|page| (page.found, page.details))?,
        };
        if page.next.is_some() && page.items.len() < limit as usize {
            return Ok(None);
        }

        let items = page.items.into_iter().map(|item| Entry::of(item, self.keys_only)).collect();
        let page = Page { items, next: page.next.map(Into::into), revision: page.revision.0 };
        Ok(Some(Scanned { page, expiries: details.unwrap_or_default().expiries }))
    }

    /// Reads any number of keys at one revision. Text goes to `sink` page by page, and only the last page is returned.
    async fn read_pages(&self, session: &Session, limit: u32, sink: &mut dyn Sink) -> Result<Scanned, CommandError> {
        // One key more is read, to learn where the rest starts.
        let keys = self.keys().map_err(CommandError::usage)?;
        let get = Get { keys, limit: u64::from(limit) + 1, keys_only: self.keys_only, count: false };
        let mut range = session.client().range(get, self.revision.map(Revision), session.reads()).await?;

        let revision = self.revision.unwrap_or(range.revision().0);
        let mut scanned = Scanned { page: Page { items: Vec::new(), next: None, revision }, expiries: Vec::new() };
        while let Some(mut items) = range.next().await? {
            let beyond = items.pop_if(|_| range.count() > limit.into());

            // The JSON form is one line, so it waits for all keys.
            if sink.form() == Form::Text && !items.is_empty() {
                if !sink.send(&scanned) {
                    break;
                }
                scanned.page.items.clear();
                scanned.expiries.clear();
            }

            // The history has no expiries.
            if self.revision.is_none() {
                scanned.expiries.extend(expiries(&items, session).await?);
            }
            scanned.page.items.extend(items.into_iter().map(|item| Entry::of(item.into(), self.keys_only)));
            if let Some(beyond) = beyond {
                scanned.page.next = Some(beyond.key.into());
            }
        }
        Ok(scanned)
    }
}

/// The expiry of each item. One whose lease has ended since it was read has no time left.
async fn expiries(items: &[KeyValue], session: &Session) -> Result<Vec<Option<Expiry>>, CommandError> {
    let ids: Vec<LeaseId> = items.iter().filter_map(|item| item.lease).collect();
    let mut states = session.client().lease_states(&ids, session.reads()).await?.into_iter();

    let mut expiry = |id| match states.next().flatten() {
        Some(lease) => Expiry::new(lease.left_ms, (!lease.is_of_key).then_some(id)),
        None => Expiry::new(0, None),
    };
    Ok(items.iter().map(|item| item.lease.map(&mut expiry)).collect())
}

impl Command for Scan {
    type Report = Scanned;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Scanned, CommandError> {
        let limit = self.limit.unwrap_or(if sink.is_screen() { SCREEN_LIMIT } else { u32::MAX });
        let scanned = match self.read_at_once(session, limit).await? {
            Some(scanned) => scanned,
            None => self.read_pages(session, limit, sink).await?,
        };

        if scanned.page.items.is_empty() {
            hints::note_pattern(sink, "scan", &self.prefix);
            hints::note_cursor(sink, &self.prefix);
            redis_data::note_empty(session, sink, "scan").await;
        }
        Ok(scanned)
    }
}

/// A page of `scan`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Page {
    /// The keys, in order.
    pub items: Vec<Entry>,
    /// The first key of the next page, if any.
    pub next: Option<Vec<u8>>,
    /// The revision of the read.
    pub revision: u64,
}

/// One key of a page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    /// The key.
    pub key: Vec<u8>,
    /// Its value; `None` with `--keys`.
    pub value: Option<Vec<u8>>,
    /// The revision that last changed it.
    pub mod_revision: u64,
}

impl Entry {
    pub(super) fn of(item: Item, keys_only: bool) -> Self {
        let value = (!keys_only).then(|| item.value.into());
        Self { key: item.key.into(), value, mod_revision: item.mod_revision.0 }
    }

    pub(super) fn line(&self, expiry: Option<Expiry>, is_terminal: bool) -> Vec<u8> {
        let mut line = listed("", &self.key, self.value.as_deref(), is_terminal);
        if let Some(expiry) = expiry.filter(|_| is_terminal) {
            line.pop();
            line.extend(format!("\t({})\n", expiry_text(expiry)).bytes());
        }
        line
    }

    pub(crate) fn json(&self, expiry: Option<Expiry>) -> Json {
        joined([
            bytes_field("key", &self.key),
            optional_bytes("value", self.value.as_deref()),
            json!({"mod_revision": self.mod_revision}),
            expiry_fields(expiry),
        ])
    }
}

pub(crate) struct Scanned {
    pub(crate) page: Page,
    /// One for each key of the page, or none if they are unknown.
    pub(crate) expiries: Vec<Option<Expiry>>,
}

impl Scanned {
    fn entries(&self) -> impl Iterator<Item = (&Entry, Option<Expiry>)> {
        self.page.items.iter().zip(self.expiries.iter().copied().chain(std::iter::repeat(None)))
    }
}

impl Report for Scanned {
    fn text(&self, is_terminal: bool) -> Text {
        let out = self.entries().flat_map(|(entry, expiry)| entry.line(expiry, is_terminal)).collect();
        let note = self.page.next.as_ref().map(|next| format!("more keys: repeat with --from {}", quote(next)));
        Text { out, note: note.unwrap_or_default() }
    }

    fn json(&self) -> Json {
        let items = self.entries().map(|(entry, expiry)| entry.json(expiry)).collect();
        let page = page_fields(items, self.page.next.as_deref());
        joined([json!({"ok": true}), page, json!({"revision": self.page.revision})])
    }
}

pub(super) fn page_fields(items: Vec<Json>, next: Option<&[u8]>) -> Json {
    joined([json!({"op": "scan", "items": items, "more": next.is_some()}), optional_bytes("next", next)])
}

// --- count -----------------------------------------------------------------------------------------------------------

#[derive(Debug)]
struct Count {
    keys: Keys,
    revision: Option<u64>,
}

impl Count {
    fn parse(arguments: &Arguments) -> Parsed {
        let keys = keys_within(prefix(arguments)?, arguments.value(FROM_KEY.name), arguments.value(TO_KEY.name))?;
        Ok(Box::new(Self { keys, revision: arguments.revision()? }))
    }
}

impl Command for Count {
    type Report = Counted;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Counted, CommandError> {
        let get = Get { keys: self.keys.clone(), limit: 0, keys_only: true, count: true };
        let mut range = session.client().range(get, self.revision.map(Revision), session.reads()).await?;
        while range.next().await?.is_some() {}
        if redis_data::may_be_meant(&self.keys) {
            redis_data::note_omitted(session, sink, "count", "`du` covers both").await;
        } else if range.count() == 0 {
            hints::note_pattern(sink, "count", self.keys.start());
            redis_data::note_empty(session, sink, "count").await;
        }
        Ok(Counted { count: range.count(), revision: self.revision.unwrap_or(range.revision().0) })
    }
}

struct Counted {
    count: u64,
    revision: u64,
}

impl Report for Counted {
    fn text(&self, _: bool) -> Text {
        Text::line(self.count.to_string())
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "count", "count": self.count, "revision": self.revision})
    }
}

// --- del -------------------------------------------------------------------------------------------------------------

#[derive(Clone, Debug)]
pub(crate) struct Delete {
    pub(crate) keys: Keys,
}

impl Delete {
    fn parse(arguments: &Arguments) -> Parsed {
        let keys = selection_to_change(arguments)?.ok_or_else(|| format!("expected del {DELETE_USAGE}"))?;
        Ok(Box::new(Self { keys }))
    }
}

impl Command for Delete {
    type Report = Deleted;

    async fn run(&self, session: &Session, sink: &mut dyn Sink) -> Result<Deleted, CommandError> {
        let (client, keys) = (session.client(), self.keys.clone());
        let written = if let Keys::Key(key) = keys {
            client.delete(key).await?
        } else if let Keys::Prefix(prefix) = keys {
            client.delete_prefix(prefix).await?
        } else {
            client.delete_keys(keys).await?
        };
        if redis_data::may_be_meant(&self.keys) {
            redis_data::note_omitted(session, sink, "del", "delete them with a Redis client").await;
        } else if written.result == 0 {
            hints::note_pattern(sink, "del", self.keys.start());
            redis_data::note_empty(session, sink, "del").await;
        }
        Ok(Deleted { deleted: written.result, revision: written.revision.0 })
    }
}

pub(crate) struct Deleted {
    pub(crate) deleted: u64,
    pub(crate) revision: u64,
}

impl Report for Deleted {
    fn text(&self, _: bool) -> Text {
        Text::line(format!("deleted {}, revision {}", self.deleted, self.revision))
    }

    fn json(&self) -> Json {
        json!({"ok": true, "op": "del", "deleted": self.deleted, "revision": self.revision})
    }

    fn is_negative(&self) -> bool {
        self.deleted == 0
    }
}

#[cfg(test)]
mod tests;
