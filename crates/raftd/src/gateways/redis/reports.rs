//! Enters what the executor reports into the account that every protocol has.

use std::time::Instant;

use bytes::Bytes;
use kv_service::latencies::{CallKind, Outcome};
use kv_service::{AuditLine, AuditLog, SlowLine};
use kv_store::protocol::Quoted;
use redis_engine::topology::Entrance;
use redis_engine::{
    AuditRecord, Auditing, Finished, Report, Reporting, RequestKind, SlowRequest, UnknownCommand, Usage, Verdict,
};
use redis_gateway::ClientGuard;
use tracing::warn;

use crate::clients::Connection;
use crate::clients::requests::{Logged, RequestLog};

/// A name may have 16 MiB. A line has as much of it as the longest native key, and then its size.
const MAX_NAME_BYTES: usize = 4 << 10;

pub(super) fn wanted(logged: Logged) -> Reporting {
    let auditing = match logged.audit_log {
        None => Auditing::Off,
        Some(log) if log.is_behind() => Auditing::Behind,
        Some(_) => Auditing::On,
    };
    Reporting { slow_threshold: logged.slow_threshold, auditing }
}

pub(super) fn record(report: &Report, requests: &RequestLog) {
    count(&report.finished, requests);
    // A client may have set a lower threshold for `SLOWLOG`, but the log follows the operator's.
    if let Some(threshold) = requests.logged.slow_threshold {
        report.slow.iter().filter(|slow| slow.took >= threshold).for_each(|slow| log_slow(slow, requests));
    }
    if let Some(log) = requests.logged.audit_log {
        report.audit.iter().for_each(|record| audit(record, log));
    }
    for UnknownCommand { name, address } in &report.unknown {
        warn!("a Redis client at {address} has sent the unknown command {}", Quoted(name));
    }
}

/// A client's connection, for as long as a gateway serves it.
pub(super) struct Served {
    pub(super) connection: Connection,
    pub(super) entrance: Entrance,
}

impl ClientGuard for Served {
    fn entrance(&self) -> Option<Entrance> {
        Some(self.entrance)
    }

    fn note_usage(&self, reported: Usage) {
        let mut usage = self.connection.usage();
        usage.user = reported.user;
        usage.requests = reported.requests;
        usage.written_bytes = reported.written_bytes;
        usage.watches = reported.subscriptions;
        usage.last_request = Instant::now().checked_sub(reported.idle).unwrap_or(usage.last_request);
    }
}

fn count(finished: &[Finished], requests: &RequestLog) {
    let mut latencies = requests.latencies();
    for group in finished {
        let operation = match group.kind {
            RequestKind::Write => CallKind::Write,
            RequestKind::Read => CallKind::Read,
            RequestKind::Other => CallKind::Other,
        };
        let count = u32::try_from(group.count).unwrap_or(u32::MAX);
        latencies.of(operation, outcome(group.outcome)).record_many(group.latency, count);
    }
}

const fn outcome(theirs: redis_engine::Outcome) -> Outcome {
    match theirs {
        redis_engine::Outcome::Ok => Outcome::Ok,
        redis_engine::Outcome::Rejected => Outcome::Rejected,
        redis_engine::Outcome::Denied => Outcome::Denied,
        redis_engine::Outcome::NoSpace => Outcome::NoSpace,
        redis_engine::Outcome::Unavailable => Outcome::Unavailable,
    }
}

fn log_slow(slow: &SlowRequest, requests: &RequestLog) {
    let mut words = first_words(slow.command, slow.database);
    words.extend(slow.keys.iter().map(|key| field("key", key)));
    requests.log_slow(SlowLine {
        words: &words,
        user: slow.user.as_deref(),
        address: Some(slow.address),
        result: outcome(slow.outcome).name(),
        keys: slow.key_count as u64,
        took: slow.took,
        executing: slow.executing,
        omitted: slow.omitted,
        ..SlowLine::default()
    });
}

fn audit(record: &AuditRecord, log: &dyn AuditLog) {
    let mut words = first_words(record.command, record.database);
    words.extend(record.within.map(|request| format!(" within={request}")));
    words.extend(record.targets.iter().map(|target| field("target", target)));
    let sender = AuditLine { user: record.user.as_deref(), address: Some(record.address), ..AuditLine::default() };
    match &record.verdict {
        Verdict::Ok => AuditLine { result: AuditLine::OK, ..sender }.keep(log, &parts(&words, &record.keys)),
        Verdict::Unknown => AuditLine { result: AuditLine::UNKNOWN, ..sender }.keep(log, &parts(&words, &record.keys)),
        Verdict::Rejected(code) => {
            words.extend(record.keys.iter().map(|key| field("key", key)));
            AuditLine { result: AuditLine::REJECTED, error: Some(code), ..sender }.log(&words);
        }
    }
}

fn first_words(command: &str, database: u8) -> String {
    format!("op=redis command={command} db={database}")
}

fn field(label: &str, name: &[u8]) -> String {
    match name.split_at_checked(MAX_NAME_BYTES) {
        Some((beginning, [_, ..])) => format!(" {label}={} {label}_bytes={}", Quoted(beginning), name.len()),
        _ => format!(" {label}={}", Quoted(name)),
    }
}

/// Spreads the keys over as many lines as they need. Each begins with `words`, so that a search for a key finds its command.
fn parts(words: &str, keys: &[Bytes]) -> Vec<String> {
    let mut parts = Vec::new();
    let mut part = words.to_owned();
    for key in keys.iter().map(|key| field("key", key)) {
        let has_keys = part.len() > words.len();
        if has_keys && part.len() + key.len() > AuditLine::MAX_PART_BYTES {
            parts.push(std::mem::replace(&mut part, words.to_owned()));
        }
        part.push_str(&key);
    }
    parts.push(part);
    parts
}
