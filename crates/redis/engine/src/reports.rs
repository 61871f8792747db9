//! What an executor reports to its server, for metrics, logs and the list of clients. None of it contains a value or a password.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;

/// What the server wants reported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reporting {
    /// A request that takes this long is slow. With `None`, none is.
    pub slow_threshold: Option<Duration>,
    /// The state of the audit log.
    pub auditing: Auditing,
}

/// The state of the audit log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Auditing {
    /// There is none.
    #[default]
    Off,
    /// It takes records.
    On,
    /// Its reader is behind, so requests that may write wait. Those that have run are still reported.
    Behind,
}

/// The requests whose replies were released, or given up, since the last report.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// All of them, in groups.
    pub finished: Vec<Finished>,
    /// Those that executed slowly, and a few each second of those that only waited long.
    pub slow: Vec<SlowRequest>,
    /// In the order of execution.
    pub audit: Vec<AuditRecord>,
    /// The unknown commands that were not reported lately. There are few enough to log each.
    pub unknown: Vec<UnknownCommand>,
}

/// A command that a client has sent, and that the executor lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownCommand {
    /// The beginning of its name in lower case, such as `geoadd` or `client|pause`. It may have any bytes.
    pub name: Vec<u8>,
    /// The address of the client.
    pub address: SocketAddr,
}

/// Requests of one batch that have ended alike.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Finished {
    /// What they did.
    pub kind: RequestKind,
    /// How they ended.
    pub outcome: Outcome,
    /// Their number.
    pub count: u64,
    /// From the start of the batch's first request to the release of its replies. A blocked request starts again when it wakes.
    pub latency: Duration,
}

/// What a request does. A transaction or a script has the greatest kind among its commands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum RequestKind {
    /// It touches no key, or is only queued after `MULTI`.
    #[default]
    Other,
    /// It reads keys, or has blocked in vain.
    Read,
    /// It may change keys.
    Write,
}

/// How a request has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Its reply is no error.
    Ok,
    /// The request itself is at fault.
    Rejected,
    /// The user is not authenticated, or lacks a right.
    Denied,
    /// The store or the disk is full.
    NoSpace,
    /// The epoch ended before its reply was released.
    Unavailable,
}

impl Outcome {
    /// The outcome of a request whose reply is this error, or none.
    pub(crate) fn of(error: Option<&[u8]>) -> Self {
        let Some(error) = error else { return Self::Ok };
        let cause = error.strip_prefix(b"EXECABORT Transaction discarded because of: ").unwrap_or(error);
        let begins_with = |starts: &[&str]| starts.iter().any(|start| cause.starts_with(start.as_bytes()));
        if begins_with(&["NOAUTH ", "NOPERM ", "WRONGPASS ", "ERR ACL failure "]) {
            Self::Denied
        } else if begins_with(&["OOM ", "MISCONF "]) {
            Self::NoSpace
        } else {
            Self::Rejected
        }
    }
}

/// A request that took at least the threshold, or a lower one that a client has set for `SLOWLOG`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SlowRequest {
    /// Who sent it, if the client has a user.
    pub user: Option<String>,
    /// The address of the client.
    pub address: SocketAddr,
    /// The selected database.
    pub database: u8,
    /// In lower case, such as `get` or `config|set`.
    pub command: &'static str,
    /// The beginnings of the first keys that it or its transaction names.
    pub keys: Vec<Bytes>,
    /// How many keys it names in all.
    pub key_count: usize,
    /// How it ended.
    pub outcome: Outcome,
    /// From the start of its execution to the release of its reply.
    pub took: Duration,
    /// The part of that during which it kept the executor from other clients.
    pub executing: Duration,
    /// How many requests of slow batches were not reported since the previous one that was.
    pub omitted: u64,
}

/// A command that writes, or administers the server. One that writes to two databases has a record for each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditRecord {
    /// Who sent it, if the client has a user.
    pub user: Option<String>,
    /// The address of the client.
    pub address: SocketAddr,
    /// The database of the keys, or else the selected one.
    pub database: u8,
    /// In lower case, such as `set` or `config|set`.
    pub command: &'static str,
    /// The request that called it, if that is another command: `exec`, `eval` or `evalsha`.
    pub within: Option<&'static str>,
    /// All keys that it may have written, each of up to 16 MiB. If it was rejected, only the beginnings of the first ones.
    pub keys: Vec<Bytes>,
    /// What else it acted on: the databases of `SWAPDB`, the names of settings, the filters of `CLIENT KILL`. They are few and short.
    pub targets: Vec<Bytes>,
    /// How it ended.
    pub verdict: Verdict,
}

/// How an audited command has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It is committed.
    Ok,
    /// It has changed nothing. This is the code of its error, such as `NOPERM`; the rest of that might quote a value.
    Rejected(String),
    /// The epoch ended first, so it may have been applied.
    Unknown,
}

/// What a connection has done since it was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Its present user, if it has one.
    pub user: Option<String>,
    /// The number of its requests.
    pub requests: u64,
    /// The size of the arguments of its writes.
    pub written_bytes: u64,
    /// The channels and patterns to which it subscribes now.
    pub subscriptions: u64,
    /// The time since its last request.
    pub idle: Duration,
}
