//! What clients have done, from the execution of a request to its report.
//!
//! Requests that wait together share a [`Ledger`], which is held like their replies and reported when it is released. An ordinary
//! request only increments a count in it. Its times are readings of the clock that the executor takes anyway.
//!
//! | file | content |
//! |---|---|
//! | `audit` | the audit records of the request that runs |
//! | `samples`, `slow_log` | the requests of a batch that may turn out slow, and which of them are reported |
//! | `words` | the arguments of a request, as far as they may be kept and shown |

mod audit;
mod samples;
mod slow_log;
pub(crate) mod words;

use std::time::Duration;

use bytes::Bytes;

pub(crate) use self::audit::AuditTrail;
pub(crate) use self::samples::{Candidate, Samples};
pub(crate) use self::slow_log::SlowEntry;
use self::slow_log::SlowLog;
use crate::command::Table;
use crate::dependency::Dependency;
use crate::reports::{
    AuditRecord, Auditing, Finished, Outcome, Report, Reporting, RequestKind, UnknownCommand, Verdict,
};

#[derive(Debug, Default)]
pub(crate) struct Activity {
    /// The last reading of the monotonic clock. While a request runs, this is its start.
    pub(crate) now: Duration,
    pub(crate) auditing: Auditing,
    pub(crate) running: Running,
    /// Those that are not held yet. There are a few at most.
    open: Vec<Ledger>,
    pub(crate) slow_log: SlowLog,
    /// `None` if the driver takes no reports.
    report: Option<Report>,
}

/// What the commands of the request that runs have done. It is forgotten if the request is postponed.
#[derive(Debug, Default)]
pub(crate) struct Running {
    pub(crate) kind: RequestKind,
    pub(crate) dependency: Dependency,
    pub(crate) written_bytes: usize,
    /// The requests of the transaction, if it is an `EXEC`.
    pub(crate) queued: Vec<Vec<Bytes>>,
    pub(crate) trail: AuditTrail,
}

/// The requests of one round or one batch that have the same dependency.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    pub(crate) dependency: Dependency,
    /// The start of the first, on the monotonic clock.
    started_at: Duration,
    /// Their latencies are set when the batch ends.
    groups: Vec<Finished>,
    pub(crate) samples: Samples,
    audit: Vec<AuditRecord>,
    audit_bytes: usize,
}

/// How a batch ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Released,
    /// The epoch ends before it is known to be committed.
    Abandoned,
}

impl Ledger {
    pub(crate) const fn size_bytes(&self) -> usize {
        size_of::<Self>() + self.samples.size_bytes() + self.audit_bytes
    }

    fn abandon(&mut self) {
        self.groups.iter_mut().for_each(|group| group.outcome = Outcome::Unavailable);
        self.samples.abandon();
        for record in self.audit.iter_mut().filter(|record| record.verdict == Verdict::Ok) {
            record.verdict = Verdict::Unknown;
        }
    }
}

impl Activity {
    pub(crate) fn set_reporting(&mut self, reporting: Reporting) {
        self.auditing = reporting.auditing;
        self.slow_log.server_threshold = reporting.slow_threshold;
        self.report.get_or_insert_default();
    }

    pub(crate) fn take_report(&mut self) -> Option<Report> {
        self.report.as_mut().filter(|report| **report != Report::default()).map(std::mem::take)
    }

    pub(crate) fn report_unknown(&mut self, command: UnknownCommand) {
        if let Some(report) = &mut self.report {
            report.unknown.push(command);
        }
    }

    /// The open ledger for requests with this dependency.
    pub(crate) fn ledger(&mut self, dependency: Dependency) -> &mut Ledger {
        match self.open.iter().position(|ledger| ledger.dependency == dependency) {
            Some(index) => self.open.get_mut(index).expect("it was just found"),
            None => self.open.push_mut(Ledger { dependency, ..Ledger::default() }),
        }
    }

    pub(crate) fn open_bytes(&self) -> usize {
        self.open.iter().map(Ledger::size_bytes).sum()
    }

    /// Takes the open ledgers whose dependencies are selected.
    pub(crate) fn seal<S>(
        &mut self,
        table: &Table<S>,
        is_selected: impl Fn(Dependency) -> bool,
    ) -> impl Iterator<Item = Ledger> {
        self.open.extract_if(.., move |ledger| is_selected(ledger.dependency)).map(|mut ledger| {
            ledger.samples.seal(table);
            ledger
        })
    }

    /// Counts a request that is answered in this round.
    pub(crate) fn count(&mut self, kind: RequestKind, outcome: Outcome, dependency: Dependency) {
        let now = self.now;
        let Ledger { started_at, groups, .. } = self.ledger(dependency);
        if groups.is_empty() {
            *started_at = now;
        }
        match groups.iter_mut().find(|group| group.kind == kind && group.outcome == outcome) {
            Some(group) => group.count += 1,
            None => groups.push(Finished { kind, outcome, count: 1, latency: Duration::ZERO }),
        }
    }

    /// Moves the audit records of a request that will not be undone into the open batch.
    pub(crate) fn keep_trail(&mut self) {
        if self.running.trail.len() > 0 {
            let trail = std::mem::take(&mut self.running.trail);
            // The audit log lists requests in the order of their execution, and before their replies.
            self.running.dependency = Dependency::Everything;
            let ledger = self.ledger(Dependency::Everything);
            ledger.audit_bytes += trail.size_bytes();
            ledger.audit.extend(trail.into_records());
        }
    }

    /// Reports the requests of a batch that ends now.
    pub(crate) fn close(&mut self, mut ledger: Ledger, fate: Fate) {
        if fate == Fate::Abandoned {
            ledger.abandon();
        }
        let requests = ledger.groups.iter().map(|group| group.count).sum();
        let slow = self.slow_log.select(ledger.samples, requests, self.now);

        let Some(report) = &mut self.report else { return };
        let latency = self.now.saturating_sub(ledger.started_at);
        report.finished.extend(ledger.groups.into_iter().map(|group| Finished { latency, ..group }));
        report.slow.extend(slow);
        report.audit.extend(ledger.audit);
    }
}
