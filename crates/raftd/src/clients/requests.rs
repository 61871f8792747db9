//! The account of requests: their counts and latencies, the slow log and the audit log.
//!
//! The node keeps it for native requests, and so for every gateway that makes those. A gateway that executes requests itself
//! reports them to a [`RequestLog`], which feeds the same metrics and writes the same lines.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use kv_service::latencies::Latencies;
use kv_service::{AuditLog, SlowLine, SlowPace};

use crate::config::Config;
use crate::logging;

/// Which requests are logged, whatever their protocol.
#[derive(Clone, Copy)]
pub(crate) struct Logged {
    pub(crate) slow_threshold: Option<Duration>,
    pub(crate) audit_log: Option<&'static dyn AuditLog>,
}

impl Logged {
    pub(super) fn of(config: &Config) -> Self {
        let settings = config.settings();
        Self {
            slow_threshold: Some(settings.slow_request_threshold).filter(|threshold| !threshold.is_zero()),
            audit_log: settings.audit_log.then_some(&logging::Audit),
        }
    }
}

/// Who keeps the account of a gateway's requests.
pub(crate) enum Requests<'a> {
    /// The node, because the gateway reaches the data only through local clients.
    Native,
    /// The gateway, for those that it executes itself.
    Reported(&'a RequestLog),
}

/// The requests of one gateway.
pub(crate) struct RequestLog {
    pub(crate) logged: Logged,
    latencies: Mutex<Latencies>,
    pace: Mutex<SlowPace>,
    started: Instant,
}

impl RequestLog {
    pub(crate) fn new(logged: Logged) -> Self {
        Self { logged, latencies: Mutex::default(), pace: Mutex::default(), started: Instant::now() }
    }

    /// A gateway takes this once for many requests.
    pub(crate) fn latencies(&self) -> MutexGuard<'_, Latencies> {
        self.latencies.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Logs a slow request, or only counts it if there were too many in this second.
    pub(crate) fn log_slow(&self, line: SlowLine<'_>) {
        let now = raft_core::Instant::default().after(self.started.elapsed());
        let mut pace = self.pace.lock().unwrap_or_else(PoisonError::into_inner);
        pace.omitted += line.omitted;
        if pace.has_room(now) {
            SlowLine { omitted: pace.take_omitted(), ..line }.log();
        }
    }
}
