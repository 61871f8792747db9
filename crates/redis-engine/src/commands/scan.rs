//! Listing keys, and what the scans of all types share.

use std::ops::Range;

use bytes::Bytes;
use redis_resp::Reply;

use crate::args::Args;
use crate::command::{NO_KEYS, READ, data};
use crate::db::{Collection, Db, Kind};
use crate::error::{Error, Result, SYNTAX};
use crate::glob;
use crate::server::Command;

pub(super) const COMMANDS: &[Command] = &[data("keys", 2, READ, NO_KEYS, keys), data("scan", -2, READ, NO_KEYS, scan)];

/// A collection up to this size comes in one step, as in Redis. Some programs rely on that.
pub(super) const MAX_WHOLE_ELEMENTS: usize = 128;

fn keys(db: &mut Db, args: &mut Args<'_>) -> Result {
    let scan = Scan { pattern: Some(args.bytes()?), ..Scan::default() };
    Ok(Reply::array(db.keys(scan.candidates(db), usize::MAX, |db, key| scan.matches(db, key))))
}

fn scan(db: &mut Db, args: &mut Args<'_>) -> Result {
    let scan = Scan::parse(cursor(args)?, args)?;
    let (ranks, next) = db.scan(None, scan.candidates(db), scan.cursor, scan.count);
    let mut keys = db.keys(ranks, usize::MAX, |db, key| scan.matches(db, key));
    if let Some(name) = scan.kind {
        // As in Redis, each key that is asked for its type counts as a hit.
        db.hits += keys.len() as u64;
        keys.retain(|key| db.kind_of(key).is_some_and(|kind| name.eq_ignore_ascii_case(kind.name().as_bytes())));
    }
    Ok(step(next, keys.into_iter().map(Reply::from).collect()))
}

/// Takes a step of `HSCAN`, `SSCAN` or `ZSCAN`. `section` says which ranks of the collection are scanned. `items` makes the
/// items of the reply from those of one step; it gets a test of whether a member is wanted.
pub(super) fn scan_collection(
    db: &mut Db,
    args: &mut Args<'_>,
    kind: Kind,
    section: impl FnOnce(&Db, &Collection) -> Range<usize>,
    items: impl FnOnce(&Db, &Collection, Range<usize>, &dyn Fn(&[u8]) -> bool) -> Vec<Reply>,
) -> Result {
    let (key, cursor) = (args.bytes()?, cursor(args)?);
    let collection = db.collection(key, kind)?;
    if !collection.exists() {
        return Ok(step(0, Vec::new()));
    }
    let (scan, all) = (Scan::parse(cursor, args)?, section(db, &collection));
    let (ranks, next) =
        if all.len() <= MAX_WHOLE_ELEMENTS { (all, 0) } else { db.scan(Some(&collection), all, cursor, scan.count) };
    Ok(step(next, items(db, &collection, ranks, &|member| scan.matches(db, member))))
}

fn step(next: u64, items: Vec<Reply>) -> Reply {
    Reply::Array(vec![next.to_string().into(), Reply::Array(items)])
}

/// Reads a cursor as C's `strtoul` does.
fn cursor(args: &mut Args<'_>) -> Result<u64> {
    let parse = |text: &str| match text.strip_prefix('-') {
        _ if text.is_empty() => Some(0),
        Some(negated) => negated.parse().ok().map(u64::wrapping_neg),
        None => text.parse().ok(),
    };
    str::from_utf8(args.bytes()?).ok().and_then(parse).ok_or(Error::fixed("ERR invalid cursor"))
}

#[derive(Default)]
struct Scan<'a> {
    cursor: u64,
    count: usize,
    pattern: Option<&'a Bytes>,
    kind: Option<&'a Bytes>,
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
                _ => return Err(SYNTAX),
            }
        }
        Ok(scan)
    }

    /// The ranks of the keys that may match. They are in order, so a pattern that begins with a literal skips all others.
    fn candidates(&self, db: &Db) -> Range<usize> {
        db.keys_with(self.pattern.map_or(&[], |pattern| glob::literal_prefix(pattern)))
    }

    fn matches(&self, db: &Db, name: &[u8]) -> bool {
        self.pattern.is_none_or(|pattern| pattern == "*" || glob::matches(pattern, name, &db.time_limit))
    }
}
