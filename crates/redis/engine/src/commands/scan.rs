//! Listing keys, and what the scans of all types share.

use std::ops::Range;

use bytes::Bytes;
use redis_resp::parse_integer;

use crate::args::Args;
use crate::command::{NO_KEYS, READ, large};
use crate::db::{Collection, Db, Kind};
use crate::error::{Error, Result, SYNTAX};
use crate::glob;
use crate::response::{Builder, Response, Shape};
use crate::server::Command;

pub(super) const COMMANDS: &[Command] =
    &[large("keys", 2, READ, NO_KEYS, keys), large("scan", -2, READ, NO_KEYS, scan)];

/// A collection up to this size comes in one step, as in Redis. Some programs rely on that.
pub(super) const MAX_WHOLE_ELEMENTS: usize = 128;

fn keys(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let scan = Scan { pattern: Some(args.bytes()?), ..Scan::default() };
    Ok(scan.keys(db, scan.candidates(db))?.finish(Shape::Array))
}

fn scan(db: &mut Db, args: &mut Args<'_>) -> Result<Response> {
    let scan = Scan::parse(cursor(args)?, args)?;
    let (ranks, next) = db.scan(None, scan.candidates(db), scan.cursor, scan.count);
    let keys = scan.keys(db, ranks)?;
    step(db, next, keys)
}

/// Takes a step of `HSCAN`, `SSCAN` or `ZSCAN`. `section` says which ranks of the collection are scanned. `items` adds the
/// items of the reply from those of one step, as the options say.
pub(super) fn scan_collection(
    db: &mut Db,
    args: &mut Args<'_>,
    kind: Kind,
    section: impl FnOnce(&Db, &Collection) -> Range<usize>,
    items: impl FnOnce(&Db, &Collection, Range<usize>, &Scan<'_>, &mut Builder) -> Result<()>,
) -> Result<Response> {
    let (key, cursor) = (args.bytes()?, cursor(args)?);
    let collection = db.collection(key, kind)?;
    if !collection.exists() {
        return step(db, 0, db.builder());
    }
    let (scan, all) = (Scan::parse(cursor, args)?, section(db, &collection));
    let (ranks, next) =
        if all.len() <= MAX_WHOLE_ELEMENTS { (all, 0) } else { db.scan(Some(&collection), all, cursor, scan.count) };
    let mut found = db.builder();
    items(db, &collection, ranks, &scan, &mut found)?;
    step(db, next, found)
}

fn step(db: &Db, next: u64, items: Builder) -> Result<Response> {
    db.build(Shape::Array, [next.to_string().into(), items.finish(Shape::Array)])
}

/// Reads a cursor as C's `strtoul` does, unless it is a well-formed negative number.
fn cursor(args: &mut Args<'_>) -> Result<u64> {
    let parse = |text: &str| match text.trim_ascii_start().strip_prefix('-') {
        Some(_) if parse_integer(text.as_bytes()).is_some() => None,
        Some(negated) => negated.parse().ok().map(u64::wrapping_neg),
        None => text.trim_ascii_start().parse().ok(),
    };
    str::from_utf8(args.bytes()?).ok().and_then(parse).ok_or(Error::fixed("ERR invalid cursor"))
}

#[derive(Default)]
pub(super) struct Scan<'a> {
    cursor: u64,
    count: usize,
    pattern: Option<&'a Bytes>,
    kind: Option<&'a Bytes>,
    pub(super) omits_values: bool,
}

impl<'a> Scan<'a> {
    fn parse(cursor: u64, args: &mut Args<'a>) -> Result<Self> {
        let mut scan = Self { cursor, count: 10, ..Self::default() };
        while let Some(word) = args.keyword() {
            match &*word {
                "count" => {
                    scan.count = usize::try_from(args.integer()?).ok().filter(|count| *count > 0).ok_or(SYNTAX)?
                }
                "match" => scan.pattern = Some(args.bytes()?),
                "type" if args.command == "scan" => scan.kind = Some(args.bytes()?),
                "novalues" if args.command == "hscan" => scan.omits_values = true,
                "novalues" => return Err(Error::fixed("ERR NOVALUES option can only be used in HSCAN")),
                _ => return Err(SYNTAX),
            }
        }
        Ok(scan)
    }

    /// The ranks of the keys that may match. They are in order, so a pattern that begins with a literal skips all others.
    fn candidates(&self, db: &Db) -> Range<usize> {
        db.keys_with(self.pattern.map_or(&[], |pattern| glob::literal_prefix(pattern)))
    }

    /// The wanted keys among those that have these ranks.
    fn keys(&self, db: &mut Db, ranks: Range<usize>) -> Result<Builder> {
        let mut keys = db.builder();
        let add = |db: &mut Db, key: Bytes| {
            let Some(name) = self.kind else { return keys.push(key) };
            // As in Redis, each key that is asked for its type counts as a hit.
            db.hits += 1;
            let has_type = db.kind_of(&key).is_some_and(|kind| name.eq_ignore_ascii_case(kind.name().as_bytes()));
            keys.extend(has_type.then_some(key))
        };
        db.visit_keys(ranks, |db, key| self.matches(db, key), add)?;
        Ok(keys)
    }

    pub(super) fn matches(&self, db: &Db, name: &[u8]) -> bool {
        self.pattern.is_none_or(|pattern| pattern == "*" || glob::matches(pattern, name, &db.time_limit))
    }
}
