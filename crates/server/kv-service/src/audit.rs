//! The audit log: who requested which change, and with what result. The node that received a request logs it with its
//! response. Values, passwords and tokens are never logged.
//!
//! **Invariant:** a client cannot keep a key that it may have written out of the log. A long description continues in
//! further lines, a request that gets no response is logged all the same, and writes wait for a reader that is behind.

mod description;
mod line;
mod parts;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use kv_store::api::{Backup, RequestError, RequestErrorKind, ResponseBody};
use kv_store::protocol::ApiCall;
use kv_store::{Effect, LeaseId, Outcome};

use self::description::Description;
pub use self::line::{AuditLine, AuditLog};
pub(crate) use self::parts::beginning;
use crate::errors::rejection;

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
            Ok(ResponseBody::Written(Err(refusal))) => failed(AuditLine::REJECTED, refusal.to_string()),
            Ok(_) => Verdict { result: AuditLine::OK, ..Verdict::default() },
            Err(error) => {
                failed(if error.maybe_applied { AuditLine::UNKNOWN } else { AuditLine::REJECTED }, error.to_string())
            }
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
            result: if is_unmet { "condition_not_met" } else { AuditLine::OK },
            revision: Some(revision.0),
            granted,
            error: None,
        }
    }
}

impl Record {
    fn log(&self, verdict: &Verdict) {
        self.is_logged.store(true, Ordering::Relaxed);
        let Verdict { result, revision, granted, ref error } = *verdict;
        let line = AuditLine {
            user: self.user.as_deref(),
            address: self.address,
            result,
            revision,
            granted,
            error: error.as_deref(),
        };
        if self.request.writes_store() && result != AuditLine::REJECTED {
            line.keep(self.log, &parts::split(&self.request.to_string()));
        } else {
            line.log(&self.request);
        }
    }
}

/// A write can be committed although its request is dropped without a response.
impl Drop for Record {
    fn drop(&mut self) {
        if self.request.writes_store() && !*self.is_logged.get_mut() {
            let error = Some("the request ended without a response".to_owned());
            self.log(&Verdict { result: AuditLine::UNKNOWN, error, ..Verdict::default() });
        }
    }
}
