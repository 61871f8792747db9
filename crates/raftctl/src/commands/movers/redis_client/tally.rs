//! How far a copy is, and its progress line.

use crate::output::tally::{Shared, Supervisor, Wakeup};
use crate::output::units;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Phase {
    #[default]
    Connecting,
    Checking,
    Copying,
    Comparing,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    phase: Phase,
    /// The keys that the phase has passed, and those that the source had at the start.
    pub(crate) keys: u64,
    total_keys: u64,
    pub(crate) size_bytes: u64,
    pub(crate) reconnects: u64,
    /// Whether a write was sent.
    pub(crate) has_written: bool,
}

impl Tally {
    fn line(&self) -> String {
        let keys = format!("{} of {} keys", self.keys, self.total_keys);
        match self.phase {
            Phase::Connecting => "connecting ..".to_owned(),
            Phase::Checking => format!("checking: {keys}"),
            Phase::Copying => format!("copying: {keys}, {}", units::size(self.size_bytes)),
            Phase::Comparing => format!("comparing: {keys}"),
        }
    }
}

pub(crate) type SharedTally = Shared<Tally>;

impl SharedTally {
    pub(crate) fn begin(&self, phase: Phase, total_keys: u64) {
        self.change(|tally| (tally.phase, tally.keys, tally.total_keys) = (phase, 0, total_keys));
    }
}

/// Shows the progress until Ctrl-C or SIGTERM.
pub(crate) async fn supervise(tally: &SharedTally) {
    let mut supervisor = Supervisor::new();
    while supervisor.wait().await == Wakeup::LineIsDue {
        supervisor.show(&tally.read().line());
    }
}
