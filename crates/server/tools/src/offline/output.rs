//! The output of the offline tools: words `name=value` separated by single spaces, with keys and values quoted and
//! escaped.

use std::fmt;
use std::io::{self, BufWriter, Write};

pub(crate) use raftd_syntax::progress::Progress;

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

pub(crate) fn progress() -> Progress {
    Progress::with_log_prefix("raftd: ")
}
