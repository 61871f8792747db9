//! Ctrl-C while a command runs: a signal that cancels the command, not the REPL.

use std::io;
use std::task::{Context, Poll, Waker};

use tokio::signal::unix::{Signal, SignalKind, signal};

/// Receives SIGINT throughout the session, so that none is lost between the end of a line and the start of its command.
#[derive(Debug)]
pub(super) struct Interrupts(Signal);

impl Interrupts {
    /// Starts to receive SIGINT instead of dying of it. Must be called within a runtime.
    pub(super) fn listen() -> io::Result<Self> {
        signal(SignalKind::interrupt()).map(Self)
    }

    /// Waits for the next signal; returns at once if one is pending.
    pub(super) async fn next(&mut self) {
        // `None` means that no signal can arrive.
        if self.0.recv().await.is_none() {
            std::future::pending::<()>().await;
        }
    }

    /// Discards pending signals.
    pub(super) fn forget(&mut self) {
        let mut context = Context::from_waker(Waker::noop());
        while let Poll::Ready(Some(())) = self.0.poll_recv(&mut context) {}
    }
}
