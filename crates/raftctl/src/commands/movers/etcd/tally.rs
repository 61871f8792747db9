//! How far an import is, and its progress line.

use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use crate::output::tally::{Shared, Supervisor, Wakeup};
use crate::output::text::counted;
use crate::output::units;

/// What was imported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Imported {
    /// Whether the import goes on.
    pub(crate) is_following: bool,
    /// Whether revisions, versions and leases are copied too.
    pub(crate) is_exact: bool,
    /// The keys that `--replace` has deleted.
    pub(crate) deleted: u64,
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
    Checking,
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

pub(super) type SharedTally = Shared<Tally>;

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
            (None, Phase::Checking) => "checking ..".to_owned(),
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
    let mut supervisor = Supervisor::new();
    let (mut shown_at, mut shown) = (Instant::now(), Imported::default());
    loop {
        if supervisor.wait().await == Wakeup::Signal {
            if tally.read().phase != Phase::Following {
                return;
            }
            tally.change(|tally| tally.phase = Phase::CatchingUp);
            stop.notify_one();
        }
        let now = tally.read();
        supervisor.show(&now.line(&shown, shown_at.elapsed()));
        (shown_at, shown) = (Instant::now(), now.imported);
    }
}
