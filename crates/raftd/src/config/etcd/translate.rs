//! From the flags of etcd to the settings of raftd.

use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;

use kv_store::protocol::MAX_LARGE_OP_PARTS;

use super::given::{Flag, Given};
use super::{Refusal, Stored, Translation, members, security};
use crate::config::row::Row;
use crate::config::source::{Origin, Value};
use crate::config::table::TABLE;
use crate::units::parse_duration;

pub(super) fn all(mut given: Given, stored: impl FnOnce(&Path) -> Option<Stored>) -> Result<Translation, Refusal> {
    given.ignore_needless_auto_tls();
    given.check_refused()?;
    let mut settings = Translation::default();
    let name = given.take_or("name", "default");
    let data_dir = given.take_or("data-dir", format!("{}.etcd", name.as_text()));
    settings.copy(&TABLE.data_dir, &data_dir);
    let schemes = members::translate(&mut given, &name, stored(Path::new(&data_dir.text)), &mut settings)?;
    security::translate(&mut given, schemes, &mut settings)?;
    timers(&mut given, &mut settings)?;
    storage(&mut given, &mut settings)?;
    transactions(&mut given, &mut settings)?;
    logging(&mut given, &mut settings)?;
    settings.copy(&TABLE.etcd_name, &name);
    settings.set(&TABLE.protocols, "etcd", "raftd etcd");
    // etcd's flags say whom to serve: it listens on loopback by default, and asks other hosts only for what they require.
    settings.set(&TABLE.insecure, "true", "raftd etcd");
    settings.set(&TABLE.etcd_metrics, "true", "raftd etcd");
    settings.set(&TABLE.exit_when_removed, "true", "raftd etcd");
    let ignored = given.finish()?;
    if !ignored.is_empty() {
        settings.notes.push(format!("these settings of etcd have no effect here: {}", ignored.join(", ")));
    }
    Ok(settings)
}

impl Translation {
    pub(super) fn set(&mut self, row: &Row, text: impl Into<OsString>, source: &str) {
        self.values.insert(row.name, Value { text: text.into(), origin: Origin::Flag });
        self.sources.insert(row.name, source.to_owned());
    }

    /// Gives a setting a duration, rounded up to whole seconds.
    pub(super) fn set_seconds(&mut self, row: &Row, duration: Duration, source: &str) {
        let seconds = duration.as_secs().saturating_add(u64::from(duration.subsec_nanos() > 0));
        self.set(row, format!("{seconds}s"), source);
    }

    /// Gives a setting the value of a flag.
    pub(super) fn copy(&mut self, row: &Row, flag: &Flag) {
        self.set(row, &flag.text, &flag.source);
    }
}

/// etcd draws its timeouts from [T, 2T] too. Its defaults stay, since the network may need them.
fn timers(given: &mut Given, settings: &mut Translation) -> Result<(), Refusal> {
    let milliseconds =
        |flag: &Flag| flag.as_integer::<u32>().map(u64::from).ok_or_else(|| flag.refusal("expected milliseconds"));
    let (heartbeat, election) = (given.take_or("heartbeat-interval", "100"), given.take_or("election-timeout", "1000"));
    settings.set(&TABLE.heartbeat_interval, format!("{}ms", milliseconds(&heartbeat)?), &heartbeat.source);
    let least = milliseconds(&election)?;
    settings.set(&TABLE.election_timeout, format!("{least}ms..{}ms", 2 * least), &election.source);
    Ok(())
}

fn storage(given: &mut Given, settings: &mut Translation) -> Result<(), Refusal> {
    let quota = given.take_or("quota-backend-bytes", "0");
    // In etcd, 0 asks for the default, and less for no quota.
    match quota.as_integer::<i64>().ok_or_else(|| quota.refusal("expected a number of bytes"))? {
        0 => {}
        bytes => settings.set(&TABLE.quota_bytes, bytes.max(0).to_string(), &quota.source),
    }

    let mode = given.take_or("auto-compaction-mode", "periodic");
    let retention = given.take_or("auto-compaction-retention", "0");
    let age = match mode.as_text().as_str() {
        "periodic" => parse_retention(&retention.as_text())
            .ok_or_else(|| retention.refusal("expected a number of hours, or a duration such as 30m"))?,
        "revision" => {
            let note = "the history is limited by its size here, and not by a number of revisions";
            settings.notes.push(format!("{}: {note}; RAFTD_HISTORY_BYTES sets that size", mode.source));
            Duration::ZERO
        }
        _ => return Err(mode.refusal("expected periodic or revision")),
    };
    settings.set_seconds(&TABLE.history_age, age, &retention.source);
    Ok(())
}

fn transactions(given: &mut Given, settings: &mut Translation) -> Result<(), Refusal> {
    let Some(flag) = given.take("max-txn-ops") else { return Ok(()) };
    let wanted = flag.as_integer::<usize>().ok_or_else(|| flag.refusal("expected a number"))?;
    if wanted > MAX_LARGE_OP_PARTS {
        settings.notes.push(format!("{}: a transaction has at most {MAX_LARGE_OP_PARTS} operations here", flag.source));
    }
    settings.set(&TABLE.etcd_max_txn_ops, wanted.clamp(1, MAX_LARGE_OP_PARTS).to_string(), &flag.source);
    Ok(())
}

/// A whole number of hours, or a duration. An empty text is zero.
fn parse_retention(text: &str) -> Option<Duration> {
    let hours = if text.is_empty() { Ok(0) } else { text.parse::<u32>() };
    hours.map_or_else(|_| parse_duration(text).ok(), |hours| Some(Duration::from_secs(3_600) * hours))
}

fn logging(given: &mut Given, settings: &mut Translation) -> Result<(), Refusal> {
    if let Some(level) = given.take("log-level") {
        match level.as_text().to_ascii_lowercase().as_str() {
            same @ ("debug" | "info" | "warn" | "error") => settings.set(&TABLE.log_filter, same, &level.source),
            "dpanic" | "panic" | "fatal" => settings.set(&TABLE.log_filter, "error", &level.source),
            _ => return Err(level.refusal("expected debug, info, warn, error, panic or fatal")),
        }
    }
    if let Some(format) = given.take("log-format") {
        match format.as_text().as_str() {
            "json" => settings.set(&TABLE.log_format, "json", &format.source),
            "console" => settings.set(&TABLE.log_format, "pretty", &format.source),
            _ => return Err(format.refusal("expected json or console")),
        }
    }
    Ok(())
}
