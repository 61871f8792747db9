//! A line of the audit log, for every protocol.

use std::fmt;
use std::net::SocketAddr;
use std::panic::RefUnwindSafe;

use kv_store::LeaseId;

use super::parts;

/// The log that receives the audit lines. They are events of `tracing`; this is what the service must know beyond that.
pub trait AuditLog: fmt::Debug + Sync + RefUnwindSafe {
    /// Whether so many lines wait for the reader of the log that further writes must wait too.
    fn is_behind(&self) -> bool;

    /// Runs `log`, whose events are about a write and must not be dropped for lack of room.
    fn keep(&self, log: &dyn Fn());
}

/// Who sent a request and how it ended, as `docs/operate/audit.md` explains it.
#[derive(Debug, Default)]
#[expect(missing_docs, reason = "the manual explains each field")]
pub struct AuditLine<'a> {
    pub user: Option<&'a str>,
    pub address: Option<SocketAddr>,
    pub result: &'static str,
    pub revision: Option<u64>,
    pub granted: Option<LeaseId>,
    pub error: Option<&'a str>,
}

impl AuditLine<'_> {
    /// The result of a request that succeeded.
    pub const OK: &'static str = "ok";
    /// The result of a request that certainly changed nothing.
    pub const REJECTED: &'static str = "rejected";
    /// The result of a request that may have been applied.
    pub const UNKNOWN: &'static str = "unknown";
    /// Longer descriptions should be split.
    pub const MAX_PART_BYTES: usize = parts::MAX_PART_BYTES;

    /// Logs a request that wrote nothing. Anybody can send one, so it must cost little.
    pub fn log(&self, words: &impl fmt::Display) {
        self.log_part(&parts::beginning(words, parts::MAX_PART_BYTES), None);
    }

    /// Logs a request that may have written, with a line for each part of its description. None of them is dropped.
    pub fn keep(&self, log: &dyn AuditLog, parts: &[impl AsRef<str>]) {
        log.keep(&|| {
            for (number, words) in (1..).zip(parts) {
                self.log_part(words.as_ref(), (parts.len() > 1).then(|| format!("{number}/{}", parts.len())));
            }
        });
    }

    fn log_part(&self, words: &str, part: Option<String>) {
        let Self { user, result, revision, error, .. } = self;
        let address = self.address.map(tracing::field::display);
        let granted = self.granted.map(tracing::field::display);
        tracing::info!(target: "raftd::audit", user, address, result, revision, granted, error, part, "audit: {words}");
    }
}
