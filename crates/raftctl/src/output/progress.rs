//! The progress line of a long command.

use std::io::{self, IsTerminal, Write};

/// A progress line on the terminal, removed on drop.
pub(crate) struct Progress {
    is_terminal: bool,
}

impl Progress {
    pub(crate) fn new() -> Self {
        Self { is_terminal: io::stderr().is_terminal() }
    }

    /// Removes the line, so that something else can be printed.
    pub(crate) fn clear() {
        Self::new().show("");
    }

    pub(crate) const fn is_terminal(&self) -> bool {
        self.is_terminal
    }

    pub(crate) fn show(&mut self, text: &str) {
        if self.is_terminal {
            let mut stderr = io::stderr().lock();
            // No command depends on its progress line.
            let _ = write!(stderr, "\r\u{1b}[K{text}").and_then(|()| stderr.flush());
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.show("");
    }
}
