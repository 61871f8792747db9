//! The output of the offline tools: words `name=value` separated by single spaces, with keys and values quoted and
//! escaped.

use std::fmt;
use std::io::{self, BufWriter, IsTerminal, Write};
use std::time::{Duration, Instant};

use crate::error::ToolError;

/// Writes to standard output with `print`. A reader that stops early (`raftd log | head`) is no error.
pub fn to_stdout(print: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<(), ToolError> {
    let mut output = BufWriter::new(io::stdout().lock());
    match print(&mut output).and_then(|()| output.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(ToolError::failed_at("cannot write to standard output", error))
        }
        Ok(()) | Err(_) => Ok(()),
    }
}

/// Prints a remark about the output on standard error.
pub(crate) fn note(text: impl fmt::Display) {
    let _ = writeln!(io::stderr().lock(), "raftd: note: {text}");
}

/// Reports the progress of a long command on standard error: in one updated line on a terminal, otherwise in a new line
/// now and then.
pub(crate) struct Progress {
    is_terminal: bool,
    reported_at: Instant,
    has_line: bool,
}

/// How often the line on a terminal is updated.
const TERMINAL_INTERVAL: Duration = Duration::from_millis(100);
/// How often a new line is printed elsewhere.
const LINE_INTERVAL: Duration = Duration::from_secs(10);

impl Progress {
    pub(crate) fn begin() -> Self {
        Self { is_terminal: io::stderr().is_terminal(), reported_at: Instant::now(), has_line: false }
    }

    pub(crate) fn report(&mut self, text: impl fmt::Display) {
        let interval = if self.is_terminal { TERMINAL_INTERVAL } else { LINE_INTERVAL };
        if self.reported_at.elapsed() < interval {
            return;
        }
        self.reported_at = Instant::now();
        let mut stderr = io::stderr().lock();
        // The command continues if standard error is closed.
        let _ = if self.is_terminal {
            self.has_line = true;
            write!(stderr, "\r\x1b[K{text}").and_then(|()| stderr.flush())
        } else {
            writeln!(stderr, "raftd: {text}")
        };
    }

    /// Erases the line, so that the output begins on an empty one.
    pub(crate) fn clear(&mut self) {
        if std::mem::take(&mut self.has_line) {
            let _ = write!(io::stderr().lock(), "\r\x1b[K");
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.clear();
    }
}
