//! How far a copy is, and its progress line.

use std::io::{self, Write};
use std::sync::{Mutex, PoisonError};

use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

use crate::commands::import::tally::PAUSES;
use crate::output::progress::Progress;
use crate::output::units;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Phase {
    #[default]
    Connecting,
    Checking,
    Copying,
    Comparing,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Tally {
    phase: Phase,
    /// The keys that the phase has passed, and those that the source had at the start.
    pub(super) keys: u64,
    total_keys: u64,
    pub(super) size_bytes: u64,
    pub(super) reconnects: u64,
    /// Whether a write was sent.
    pub(super) has_written: bool,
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

#[derive(Debug, Default)]
pub(super) struct SharedTally(Mutex<Tally>);

impl SharedTally {
    pub(super) fn read(&self) -> Tally {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn change(&self, change: impl FnOnce(&mut Tally)) {
        change(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner));
    }

    pub(super) fn begin(&self, phase: Phase, total_keys: u64) {
        self.change(|tally| (tally.phase, tally.keys, tally.total_keys) = (phase, 0, total_keys));
    }
}

/// Shows the progress until Ctrl-C or SIGTERM.
pub(super) async fn supervise(tally: &SharedTally) {
    let [mut interrupts, mut terminations] =
        [SignalKind::interrupt(), SignalKind::terminate()].map(|kind| signal(kind).ok());
    let mut progress = Progress::new();
    loop {
        tokio::select! {
            () = sleep(if progress.is_terminal() { PAUSES.0 } else { PAUSES.1 }) => {}
            Some(()) = async { interrupts.as_mut()?.recv().await } => return,
            Some(()) = async { terminations.as_mut()?.recv().await } => return,
        }
        let line = tally.read().line();
        if progress.is_terminal() {
            progress.show(&line);
        } else {
            // The copy does not depend on its progress line.
            let _ = writeln!(io::stderr(), "{line}");
        }
    }
}
