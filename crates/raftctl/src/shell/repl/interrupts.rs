//! Ctrl-C while a command runs: a signal that cancels the command, not the REPL.

use std::io;
use std::task::{Context, Poll, Waker};

use tokio::signal::unix::{Signal, SignalKind, signal};

/// Receives SIGINT throughout the session, so that none is lost between the end of a line and the start of its command.
#[derive(Debug)]
pub(super) struct Interrupts {
    signal: Signal,
    has_arrived: bool,
}

impl Interrupts {
    /// Starts to receive SIGINT instead of dying of it. Must be called within a runtime.
    pub(super) fn listen() -> io::Result<Self> {
        Ok(Self { signal: signal(SignalKind::interrupt())?, has_arrived: false })
    }

    /// Waits for the next signal; returns at once if one is pending.
    pub(super) async fn next(&mut self) {
        // `None` means that no signal can arrive.
        if self.signal.recv().await.is_none() {
            std::future::pending::<()>().await;
        }
        self.has_arrived = true;
    }

    /// Records a Ctrl-C that the line editor has read as a key.
    pub(super) const fn note_key(&mut self) {
        self.has_arrived = true;
    }

    /// Whether Ctrl-C was pressed since the last [`Self::forget`].
    pub(super) fn has_arrived(&mut self) -> bool {
        self.receive_pending();
        self.has_arrived
    }

    /// Discards all signals so far.
    pub(super) fn forget(&mut self) {
        self.receive_pending();
        self.has_arrived = false;
    }

    fn receive_pending(&mut self) {
        let mut context = Context::from_waker(Waker::noop());
        while let Poll::Ready(Some(())) = self.signal.poll_recv(&mut context) {
            self.has_arrived = true;
        }
    }
}
