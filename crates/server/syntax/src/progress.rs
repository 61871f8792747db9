//! The progress line of a long command.

use std::fmt;
use std::io::{self, IsTerminal, Write};
use std::time::{Duration, Instant};

/// The time between two updates. A command that takes less shows none.
const UPDATE_INTERVAL: Duration = Duration::from_millis(200);

/// The time between two lines in a log.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// A progress line on the terminal, removed on drop.
#[derive(Debug)]
pub struct Progress {
    log_prefix: &'static str,
    is_terminal: bool,
    updated: Instant,
    is_shown: bool,
}

impl Progress {
    /// Starts a line that shows nothing yet.
    #[must_use]
    pub fn begin() -> Self {
        Self::with_log_prefix("")
    }

    /// The same. Where standard error is no terminal, each report begins with `log_prefix`.
    #[must_use]
    pub fn with_log_prefix(log_prefix: &'static str) -> Self {
        Self { log_prefix, is_terminal: io::stderr().is_terminal(), updated: Instant::now(), is_shown: false }
    }

    /// Removes the line, so that something else can be printed.
    pub fn clear(&mut self) {
        if self.is_shown {
            self.show("");
        }
    }

    /// Whether standard error is a terminal.
    #[must_use]
    pub const fn is_terminal(&self) -> bool {
        self.is_terminal
    }

    /// Shows a text, unless the last one is recent.
    pub fn update(&mut self, text: impl FnOnce() -> String) {
        if self.is_terminal && self.updated.elapsed() >= UPDATE_INTERVAL {
            self.updated = Instant::now();
            self.show(&text());
        }
    }

    /// Updates the line on a terminal. Elsewhere it writes a line now and then, so that a log shows a slow command at work.
    pub fn report(&mut self, text: impl fmt::Display) {
        self.update(|| text.to_string());
        if !self.is_terminal && self.updated.elapsed() >= LOG_INTERVAL {
            self.updated = Instant::now();
            // No command depends on its progress line.
            let _ = writeln!(io::stderr(), "{}{text}", self.log_prefix);
        }
    }

    /// Shows a text at once.
    pub fn show(&mut self, text: &str) {
        self.is_shown = !text.is_empty();
        if self.is_terminal {
            let mut stderr = io::stderr().lock();
            // No command depends on its progress line.
            let _ = write!(stderr, "\r\u{1b}[K{text}").and_then(|()| stderr.flush());
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.clear();
    }
}
