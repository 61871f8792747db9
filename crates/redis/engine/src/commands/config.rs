//! `CONFIG`: the settings of Redis that programs look at, with the values that describe raftd.

use bytes::Bytes;
use redis_resp::{Reply, parse_integer};

use super::hyperloglog::SPARSE_SETTING;
use super::introspection::help;
use crate::args::Args;
use crate::command::{ADMIN, AUDITED, NO_KEYS, NO_SCRIPT, server};
use crate::counters::Counters;
use crate::db::{Classes, DATABASES, NOTIFICATIONS};
use crate::error::{Error, Result, SYNTAX};
use crate::glob;
use crate::limits::{MAX_SCRIPT_TIME, MAX_SLOW_ENTRIES, MAX_VALUE_BYTES};
use crate::server::{Command, Server};
use crate::types::hyperloglog::MAX_SPARSE_BYTES;

pub(super) const COMMANDS: &[Command] = &[
    server("config|get", -3, NO_SCRIPT, NO_KEYS, get),
    server("config|set", -4, ADMIN | AUDITED, NO_KEYS, set),
    server("config|resetstat", 2, ADMIN | AUDITED, NO_KEYS, resetstat),
    server("config|help", 2, 0, NO_KEYS, help),
];

const SLOW_THRESHOLD: &str = "slowlog-log-slower-than";
const SLOW_ENTRIES: &str = "slowlog-max-len";

/// The settings that choose between Redis' encodings, with their defaults. A program that tunes them may do so, but here only
/// two have an effect: that of HyperLogLog, and `stream-node-max-entries`, which is the step of approximate trims.
const TUNINGS: [(&str, i64, Form); 17] = [
    ("hash-max-listpack-entries", 512, Form::Count),
    ("hash-max-listpack-value", 64, Form::Size),
    ("hash-max-ziplist-entries", 512, Form::Count),
    ("hash-max-ziplist-value", 64, Form::Size),
    (SPARSE_SETTING, MAX_SPARSE_BYTES as i64, Form::Size),
    ("list-compress-depth", 0, Form::Depth),
    ("list-max-listpack-size", -2, Form::Signed),
    ("list-max-ziplist-size", -2, Form::Signed),
    ("set-max-intset-entries", 512, Form::Count),
    ("set-max-listpack-entries", 128, Form::Count),
    ("set-max-listpack-value", 64, Form::Count),
    ("stream-node-max-bytes", 4_096, Form::Size),
    ("stream-node-max-entries", 100, Form::Count),
    ("zset-max-listpack-entries", 128, Form::Count),
    ("zset-max-listpack-value", 64, Form::Size),
    ("zset-max-ziplist-entries", 128, Form::Count),
    ("zset-max-ziplist-value", 64, Form::Size),
];

/// The values that a numeric setting takes.
#[derive(Clone, Copy)]
enum Form {
    Count,
    /// A number of bytes, which may have a unit.
    Size,
    /// A count of 32 bits.
    Depth,
    /// An integer of 32 bits.
    Signed,
    /// An integer with these bounds.
    Between(i64, i64),
}

impl Form {
    /// The error is the reason that Redis gives.
    fn parse(self, text: &[u8]) -> std::result::Result<i64, String> {
        let number = match self {
            Self::Size => parse_size(text).map(i128::from).ok_or("argument must be a memory value")?,
            Self::Count | Self::Depth | Self::Signed | Self::Between(..) => {
                parse_integer(text).map(i128::from).ok_or("argument couldn't be parsed into an integer")?
            }
        };
        let (least, most) = match self {
            Self::Count | Self::Size => (0, i64::MAX),
            Self::Depth => (0, i32::MAX.into()),
            Self::Signed => (i32::MIN.into(), i32::MAX.into()),
            Self::Between(least, most) => (least, most),
        };
        let within = i64::try_from(number).ok().filter(|number| (least..=most).contains(number));
        within.ok_or_else(|| format!("argument must be between {least} and {most} inclusive"))
    }
}

/// Reads a size such as `4kb`. As in Redis, no digits mean zero, too many saturate, and the product with the unit wraps.
fn parse_size(text: &[u8]) -> Option<u64> {
    let (digits, unit) = text.split_at(text.iter().take_while(|byte| byte.is_ascii_digit()).count());
    let unit_bytes = match &*unit.to_ascii_lowercase() {
        b"" | b"b" => 1,
        b"k" => 1_000,
        b"kb" => 1 << 10,
        b"m" => 1_000_000,
        b"mb" => 1 << 20,
        b"g" => 1_000_000_000,
        b"gb" => 1 << 30,
        _ => return None,
    };
    let append = |number: u64, digit: &u8| number.saturating_mul(10).saturating_add(u64::from(digit - b'0'));
    Some(digits.iter().fold(0, append).wrapping_mul(unit_bytes))
}

fn settings(server: &Server) -> impl Iterator<Item = (&'static str, String)> {
    let slow_log = &server.activity.slow_log;
    let own = [
        ("appendfsync", "always".to_owned()),
        ("appendonly", "yes".to_owned()),
        ("busy-reply-threshold", MAX_SCRIPT_TIME.as_millis().to_string()),
        ("databases", DATABASES.to_string()),
        ("latency-monitor-threshold", "0".to_owned()),
        ("latency-tracking", "no".to_owned()),
        ("lua-time-limit", MAX_SCRIPT_TIME.as_millis().to_string()),
        ("maxmemory", server.settings.quota_bytes.to_string()),
        ("maxmemory-policy", "noeviction".to_owned()),
        (NOTIFICATIONS, server.db.classes().as_reported().to_string()),
        ("proto-max-bulk-len", MAX_VALUE_BYTES.to_string()),
        ("save", String::new()),
        (SLOW_THRESHOLD, slow_log.entry_threshold().map_or("-1".to_owned(), |time| time.as_micros().to_string())),
        (SLOW_ENTRIES, slow_log.max_len().to_string()),
        ("timeout", "0".to_owned()),
    ];
    own.into_iter()
        .chain(server.max_clients().map(|count| ("maxclients", count.to_string())))
        .chain(TUNINGS.map(|(name, default, _)| (name, server.tunings.get(name).unwrap_or(&default).to_string())))
}

fn get(server: &mut Server, args: &mut Args<'_>) -> Result {
    let patterns: Vec<_> = args.rest().iter().map(|pattern| pattern.to_ascii_lowercase()).collect();
    let is_wanted =
        |name: &str| patterns.iter().any(|pattern| glob::matches(pattern, name.as_bytes(), &server.db.time_limit));
    Ok(Reply::map(settings(server).filter(|(name, _)| is_wanted(name))))
}

/// All names are checked before any value.
fn set(server: &mut Server, args: &mut Args<'_>) -> Result {
    let mut changes: Vec<(&str, String, &Bytes)> = Vec::new();
    for [name, value] in args.pairs().map_err(|_| SYNTAX)? {
        let Some((known, present)) = settings(server).find(|(known, _)| name.eq_ignore_ascii_case(known.as_bytes()))
        else {
            return Err(Error::of_parts(&[
                b"ERR Unknown option or number of arguments for CONFIG SET - '",
                name,
                b"'",
            ]));
        };
        if changes.iter().any(|(earlier, ..)| *earlier == known) {
            return Err(failure(&String::from_utf8_lossy(name), "duplicate parameter"));
        }
        changes.push((known, present, value));
    }
    // After an invalid value, Redis restores the settings up to that one from what `CONFIG GET` has reported. That can lose a
    // class of notifications, so the error is returned as a reply, which is not rolled back.
    let (tunings, mut classes) = (server.tunings.clone(), server.db.classes());
    let overrides = server.activity.slow_log.overrides;
    for (known, present, value) in changes {
        if known == NOTIFICATIONS {
            classes = classes.as_reported();
        }
        if let Err(error) = set_one(server, known, &present, value) {
            server.tunings = tunings;
            server.activity.slow_log.overrides = overrides;
            if server.db.classes() != classes {
                server.db.set_classes(classes);
            }
            return Ok(error.into());
        }
    }
    server.activity.slow_log.trim();
    Ok(Reply::OK)
}

fn failure(name: &str, reason: &str) -> Error {
    Error::new(format_args!("CONFIG SET failed (possibly related to argument '{name}') - {reason}"))
}

fn set_one(server: &mut Server, known: &'static str, present: &str, value: &Bytes) -> Result<()> {
    let failed = |reason| failure(known, reason);
    let parsed = |form: Form| form.parse(value).map_err(|reason| failure(known, &reason));
    let is_present_size = || {
        matches!(known, "maxmemory" | "proto-max-bulk-len")
            && parse_size(value).is_some_and(|size| size.to_string() == present)
    };
    if known == NOTIFICATIONS {
        let classes =
            Classes::parse(value).ok_or_else(|| failed("Invalid event class character. Use 'Ag$lshzxeKEtmdn'."))?;
        server.db.set_classes(classes);
    } else if known == SLOW_THRESHOLD {
        server.activity.slow_log.overrides.threshold_us = Some(parsed(Form::Between(-1, i64::MAX))?);
    } else if known == SLOW_ENTRIES {
        server.activity.slow_log.overrides.max_len = Some(parsed(Form::Between(0, MAX_SLOW_ENTRIES))? as usize);
    } else if let Some((.., form)) = TUNINGS.iter().find(|(tuning, ..)| *tuning == known) {
        let number = parsed(*form)?;
        // The names with `ziplist` are older ones for the same settings.
        let is_same = |name: &&str| name.replace("ziplist", "listpack") == known.replace("ziplist", "listpack");
        let names = TUNINGS.into_iter().map(|(name, ..)| name).filter(is_same);
        server.tunings.extend(names.map(|name| (name, number)));
    } else if !value.eq_ignore_ascii_case(present.as_bytes()) && !is_present_size() {
        return Err(failed(match known {
            "maxmemory" => "start raftd with --redis-quota",
            "maxclients" => "start raftd with --max-connections",
            _ => "can't set immutable config",
        }));
    }
    Ok(())
}

fn resetstat(server: &mut Server, _: &mut Args<'_>) -> Result {
    let Counters { started_at, commands, errors, mut cleared, .. } = server.counters;
    cleared.commands += commands;
    cleared.errors += errors;
    cleared.expired_keys += server.db.expired_keys;
    let refused_before = server.refused_connections();
    server.counters = Counters { started_at, refused_before, cleared, ..Counters::default() };
    (server.db.expired_keys, server.db.hits, server.db.misses) = (0, 0, 0);
    server.db.expired_fields = 0;
    Ok(Reply::OK)
}
