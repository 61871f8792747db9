//! How far an import is, and its progress line.

use std::io::{self, Write};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::output::progress::Progress;
use crate::output::text::counted;
use crate::output::units;

/// The time between two progress lines: on a terminal, and in a log.
pub(in crate::commands) const PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(10));

/// What was imported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Imported {
    /// Whether the import goes on.
    pub(crate) is_following: bool,
    /// Whether revisions, versions and leases are copied too.
    pub(crate) is_exact: bool,
    /// The keys of the copy.
    pub(crate) keys: u64,
    /// Their size, with their values.
    pub(crate) size_bytes: u64,
    /// The keys of the copy, and the later writes, that were skipped for their lease.
    pub(crate) leased: u64,
    /// The other writes and deletions after the copy.
    pub(crate) changes: u64,
    /// The revisions of etcd that took several transactions.
    pub(crate) split_revisions: u64,
    /// The keys here are those of etcd at this revision.
    pub(crate) etcd_revision: i64,
    /// The revision of the store.
    pub(crate) revision: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Phase {
    #[default]
    Connecting,
    Copying,
    Following,
    CatchingUp,
    Comparing,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Tally {
    pub(super) imported: Imported,
    pub(super) phase: Phase,
    /// Whether a write was sent.
    pub(super) has_written: bool,
    /// The keys that the copy or the comparison will have seen.
    pub(super) total_keys: i64,
    pub(super) compared_keys: i64,
    /// The revision of etcd when it last had changes to send.
    pub(super) busy_revision: i64,
    /// Why etcd cannot be reached at present.
    pub(super) outage: Option<String>,
}

#[derive(Debug, Default)]
pub(super) struct SharedTally(Mutex<Tally>);

impl SharedTally {
    pub(super) fn read(&self) -> Tally {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn change(&self, change: impl FnOnce(&mut Tally)) {
        change(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner));
    }
}

impl Tally {
    fn line(&self, before: &Imported, elapsed: Duration) -> String {
        let Imported { keys, size_bytes, leased, changes, etcd_revision, .. } = self.imported;
        let done = if self.phase == Phase::Copying { keys - before.keys } else { changes - before.changes };
        let (size, rate) = (units::size(size_bytes), units::count(done as f64 / elapsed.as_secs_f64().max(1e-3)));
        let lag = (self.busy_revision - etcd_revision).max(0);
        let changes = counted(changes, "change");
        let following = format!("{changes}, {rate}/s, etcd revision {etcd_revision}, lag {lag}");
        match (&self.outage, self.phase) {
            (Some(reason), _) => format!("retrying etcd: {}", reason.escape_debug()),
            (None, Phase::Connecting) => "connecting ..".to_owned(),
            (None, Phase::Copying) => {
                format!("copying: {} of {} keys, {size}, {rate}/s", keys + leased, self.total_keys)
            }
            (None, Phase::Following) => format!("following: {following}"),
            (None, Phase::CatchingUp) => format!("catching up: {following}"),
            (None, Phase::Comparing) => format!("comparing: {} of {} keys", self.compared_keys, self.total_keys),
        }
    }
}

/// Shows the progress. Ctrl-C or SIGTERM while following notifies `stop`; at any other time it returns.
pub(super) async fn supervise(tally: &SharedTally, stop: &Notify) {
    let [mut interrupts, mut terminations] =
        [SignalKind::interrupt(), SignalKind::terminate()].map(|kind| signal(kind).ok());
    let mut progress = Progress::new();
    let pause = if progress.is_terminal() { PAUSES.0 } else { PAUSES.1 };
    let (mut shown_at, mut shown) = (Instant::now(), Imported::default());
    loop {
        let is_signalled = tokio::select! {
            () = sleep(pause) => false,
            Some(()) = async { interrupts.as_mut()?.recv().await } => true,
            Some(()) = async { terminations.as_mut()?.recv().await } => true,
        };
        if is_signalled {
            if tally.read().phase != Phase::Following {
                return;
            }
            tally.change(|tally| tally.phase = Phase::CatchingUp);
            stop.notify_one();
        }
        let now = tally.read();
        let line = now.line(&shown, shown_at.elapsed());
        (shown_at, shown) = (Instant::now(), now.imported);
        if progress.is_terminal() {
            // A line that wraps could not be overwritten.
            progress.show(&line.chars().take(79).collect::<String>());
        } else {
            // The import does not depend on its progress line.
            let _ = writeln!(io::stderr(), "{line}");
        }
    }
}
