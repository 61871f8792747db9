//! Counts and logs the requests that end here: reads, and deletions that are refused before they reach the executor.

use std::net::SocketAddr;
use std::time::Instant;

use hyper::StatusCode;
use kv_service::latencies::{CallKind, Outcome};
use kv_service::{AuditLine, SlowLine};
use kv_store::protocol::Quoted;
use raft_node::Caller;

use super::call::Call;
use crate::clients::requests::RequestLog;
use crate::gateways::kv::failure::Failure;

/// One request in progress.
pub(super) struct Account {
    /// Set once it is verified.
    pub(super) user: Option<String>,
    address: Option<SocketAddr>,
    operation: CallKind,
    words: String,
    began: Instant,
}

impl Account {
    pub(super) fn open(call: &Call, caller: &Caller) -> Self {
        let read = |words: String| (CallKind::Read, format!("op=redis_browse {words}"));
        let delete = |words: String| (CallKind::Write, format!("op=redis command=del {words}"));
        let (operation, words) = match call {
            Call::Databases => read("db=all".to_owned()),
            Call::List { database, prefix, .. } => read(format!("db={database} prefix={}", Quoted(prefix))),
            Call::Search { database, text, .. } => read(format!("db={database} search={}", Quoted(text))),
            Call::Read { database, key, .. } => read(format!("db={database} key={}", Quoted(key))),
            Call::DeleteKey { database, key } => delete(format!("db={database} key={}", Quoted(key))),
            Call::DeleteFolder { database, prefix, .. } => delete(format!("db={database} prefix={}", Quoted(prefix))),
        };
        Self { user: None, address: caller.address, operation, words, began: Instant::now() }
    }

    pub(super) fn close(&self, result: Result<(), &Failure>, requests: &RequestLog) {
        let Self { address, operation, ref words, .. } = *self;
        let user = self.user.as_deref();
        let took = self.began.elapsed();
        let outcome = match result.map_err(|failure| failure.status) {
            Ok(()) | Err(StatusCode::NOT_FOUND) => Outcome::Ok,
            Err(StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) => Outcome::Denied,
            Err(status) if status.is_server_error() => Outcome::Unavailable,
            Err(_) => Outcome::Rejected,
        };
        requests.latencies().of(operation, outcome).record(took);

        if requests.logged.slow_threshold.is_some_and(|threshold| took >= threshold) {
            requests.log_slow(SlowLine { words, user, address, result: outcome.name(), took, ..SlowLine::default() });
        }
        let is_audited = operation == CallKind::Write && requests.logged.audit_log.is_some();
        if is_audited && let Err(failure) = result {
            let error = Some(failure.message.as_str());
            AuditLine { user, address, result: AuditLine::REJECTED, error, ..AuditLine::default() }.log(words);
        }
    }
}
