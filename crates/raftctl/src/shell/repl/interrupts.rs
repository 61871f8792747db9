//! Ctrl-C while a command runs: a signal that cancels the command, not the REPL.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::signal::unix::{Signal, SignalKind, signal};

/// Receives SIGINT throughout the session, so that none is lost between the end of a line and the start of its command.
#[derive(Debug)]
pub(super) struct Interrupts {
    /// Set by the signal's handler itself.
    is_pending: Arc<AtomicBool>,
    /// Only wakes a task. It passes through another thread, and so may arrive after its signal was forgotten.
    wakeups: Signal,
    has_arrived: bool,
}

impl Interrupts {
    /// Starts to receive SIGINT instead of dying of it. Must be called within a runtime.
    pub(super) fn listen() -> io::Result<Self> {
        // Handlers run in the order of their registration, so the flag is set before anybody wakes up.
        let is_pending = Arc::default();
        signal_hook::flag::register(libc::SIGINT, Arc::clone(&is_pending))?;

        Ok(Self { is_pending, wakeups: signal(SignalKind::interrupt())?, has_arrived: false })
    }

    /// Waits for the next signal; returns at once if one is pending.
    pub(super) async fn next(&mut self) {
        while !self.take_pending() {
            // `None` means that no signal can arrive.
            if self.wakeups.recv().await.is_none() {
                std::future::pending::<()>().await;
            }
        }
        self.has_arrived = true;
    }

    /// Records a Ctrl-C that the line editor has read as a key.
    pub(super) const fn note_key(&mut self) {
        self.has_arrived = true;
    }

    /// Whether Ctrl-C was pressed since the last [`Self::forget`].
    pub(super) fn has_arrived(&mut self) -> bool {
        self.has_arrived |= self.take_pending();
        self.has_arrived
    }

    /// Discards all signals so far.
    pub(super) fn forget(&mut self) {
        self.take_pending();
        self.has_arrived = false;
    }

    fn take_pending(&self) -> bool {
        self.is_pending.swap(false, Ordering::SeqCst)
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Waker};

    use super::*;

    /// The runtime's only thread is this one, so it learns of the signal as late as can be.
    #[tokio::test]
    async fn a_signal_that_was_forgotten_cancels_nothing_later() {
        let mut interrupts = Interrupts::listen().unwrap();
        let mut delivered = signal(SignalKind::interrupt()).unwrap();

        signal_hook::low_level::raise(libc::SIGINT).unwrap();
        assert!(interrupts.has_arrived());
        interrupts.forget();

        delivered.recv().await;
        assert!(!interrupts.has_arrived());
        assert!(pin!(interrupts.next()).poll(&mut Context::from_waker(Waker::noop())).is_pending());
    }
}
