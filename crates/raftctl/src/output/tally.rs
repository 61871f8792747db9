//! The counters of a long copy, and the task that shows them and waits for Ctrl-C.

use std::io::{self, Write};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use raftd_syntax::progress::Progress;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::time::sleep;

/// The time between two progress lines: on a terminal, and in a log.
const PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(10));
/// A line that wraps could not be overwritten.
const MAX_TERMINAL_CHARS: usize = 79;

/// Counters that the steps of a copy share.
#[derive(Debug, Default)]
pub(crate) struct Shared<T>(Mutex<T>);

impl<T: Clone> Shared<T> {
    pub(crate) fn read(&self) -> T {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn change(&self, change: impl FnOnce(&mut T)) {
        change(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner));
    }
}

/// What a [`Supervisor`] has waited for.
#[derive(PartialEq, Eq)]
pub(crate) enum Wakeup {
    LineIsDue,
    /// Ctrl-C or SIGTERM.
    Signal,
}

pub(crate) struct Supervisor {
    progress: Progress,
    signals: [Option<Signal>; 2],
}

impl Supervisor {
    pub(crate) fn new() -> Self {
        let signals = [SignalKind::interrupt(), SignalKind::terminate()].map(|kind| signal(kind).ok());
        Self { progress: Progress::begin(), signals }
    }

    pub(crate) async fn wait(&mut self) -> Wakeup {
        let pause = if self.progress.is_terminal() { PAUSES.0 } else { PAUSES.1 };
        let [interrupts, terminations] = &mut self.signals;
        tokio::select! {
            () = sleep(pause) => Wakeup::LineIsDue,
            Some(()) = async { interrupts.as_mut()?.recv().await } => Wakeup::Signal,
            Some(()) = async { terminations.as_mut()?.recv().await } => Wakeup::Signal,
        }
    }

    pub(crate) fn show(&mut self, line: &str) {
        if self.progress.is_terminal() {
            self.progress.show(&line.chars().take(MAX_TERMINAL_CHARS).collect::<String>());
        } else {
            // No copy depends on its progress line.
            let _ = writeln!(io::stderr(), "{line}");
        }
    }
}
