//! The audit log: who requested which change, and with what result. The node that received a request logs it with its
//! response. Values, passwords and tokens are never logged.
//!
//! **Invariant:** a client cannot keep a key that it may have written out of the log. A long description continues in
//! further lines, a request that gets no response is logged all the same, and writes wait for a reader that is behind.

mod description;
mod parts;

use std::fmt;
use std::net::SocketAddr;
use std::panic::RefUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use kv_store::api::{Backup, RequestError, RequestErrorKind, ResponseBody};
use kv_store::protocol::ApiCall;
use kv_store::{Effect, LeaseId, Outcome};

use self::description::Description;
pub(crate) use self::parts::beginning;
use crate::errors::rejection;

/// The log that receives the audit lines. They are events of `tracing`; this is what the service must know beyond that.
pub trait AuditLog: fmt::Debug + Sync + RefUnwindSafe {
    /// Whether so many lines wait for the reader of the log that further writes must wait too.
    fn is_behind(&self) -> bool;

    /// Runs `log`, whose events are about a write and must not be dropped for lack of room.
    fn keep(&self, log: &dyn Fn());
}

/// What is logged about a request; by default nothing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Audit(Option<Arc<Record>>);

#[derive(Debug)]
struct Record {
    log: &'static dyn AuditLog,
    user: Option<String>,
    address: Option<SocketAddr>,
    request: Description,
    is_logged: AtomicBool,
}

/// How a request ended.
#[derive(Default)]
struct Verdict {
    result: &'static str,
    revision: Option<u64>,
    /// The lease that was granted. Its revocation names only this, and not the keys that it deletes.
    granted: Option<LeaseId>,
    error: Option<String>,
}

/// The result of a request that certainly changed nothing.
const REJECTED: &str = "rejected";
/// The result of a request that may have been applied.
const UNKNOWN: &str = "unknown";

impl Audit {
    pub(crate) fn of(
        log: &'static dyn AuditLog,
        user: Option<&str>,
        address: Option<SocketAddr>,
        call: &ApiCall,
    ) -> Self {
        let record = |request| Record { log, user: user.map(str::to_owned), address, request, is_logged: false.into() };
        Self(Description::of(call).map(record).map(Arc::new))
    }

    /// Rejects a write to the store while the reader of the log is far behind.
    pub(crate) fn check_room(&self) -> Result<(), RequestError> {
        if self.0.as_ref().is_some_and(|record| record.request.writes_store() && record.log.is_behind()) {
            let message = "the reader of this node's audit log is behind; retry, or give the log a faster reader";
            return Err(rejection(RequestErrorKind::Overloaded, message.to_owned()));
        }
        Ok(())
    }

    pub(crate) fn log(&self, response: Result<&ResponseBody, &RequestError>) {
        let Some(record) = &self.0 else { return };
        let failed = |result, error: String| Verdict { result, error: Some(error), ..Verdict::default() };
        record.log(&match response {
            // The client asks again, and that request is logged.
            Ok(ResponseBody::Backup(Backup::Pending { .. })) => return,
            Ok(ResponseBody::Written(Ok(outcome))) => Verdict::of_applied(outcome),
            Ok(ResponseBody::Written(Err(refusal))) => failed(REJECTED, refusal.to_string()),
            Ok(_) => Verdict { result: "ok", ..Verdict::default() },
            Err(error) => failed(if error.maybe_applied { UNKNOWN } else { REJECTED }, error.to_string()),
        });
    }
}

impl Verdict {
    fn of_applied(Outcome { revision, effect }: &Outcome) -> Self {
        let is_unmet = matches!(
            effect,
            Effect::Set { set: false }
                | Effect::Swapped { swapped: false }
                | Effect::Transacted { succeeded: false, .. }
        );
        let granted = if let Effect::Leased { id, .. } = effect { Some(*id) } else { None };
        Self {
            result: if is_unmet { "condition_not_met" } else { "ok" },
            revision: Some(revision.0),
            granted,
            error: None,
        }
    }
}

impl Record {
    fn log(&self, verdict: &Verdict) {
        self.is_logged.store(true, Ordering::Relaxed);
        if self.request.writes_store() && verdict.result != REJECTED {
            let text = self.request.to_string();
            let parts = parts::split(&text);
            self.log.keep(&|| {
                for (number, words) in (1..).zip(&parts) {
                    self.log_line(words, (parts.len() > 1).then(|| format!("{number}/{}", parts.len())), verdict);
                }
            });
        } else {
            // Anybody can send a request that is rejected, so it must cost little.
            self.log_line(&beginning(&self.request, parts::MAX_PART_BYTES), None, verdict);
        }
    }

    fn log_line(&self, words: &str, part: Option<String>, Verdict { result, revision, granted, error }: &Verdict) {
        let (user, address) = (&self.user, self.address.map(tracing::field::display));
        let granted = granted.map(tracing::field::display);
        tracing::info!(target: "raftd::audit", user, address, result, revision, granted, error, part, "audit: {words}");
    }
}

/// A write can be committed although its request is dropped without a response.
impl Drop for Record {
    fn drop(&mut self) {
        if self.request.writes_store() && !*self.is_logged.get_mut() {
            let error = Some("the request ended without a response".to_owned());
            self.log(&Verdict { result: UNKNOWN, error, ..Verdict::default() });
        }
    }
}
