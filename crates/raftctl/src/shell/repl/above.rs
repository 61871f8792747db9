//! Printing above the line that is being typed.

use std::io::{self, Write};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rustyline::ExternalPrinter;

/// The terminal, for everything but the running command. Clones share it.
#[derive(Clone)]
pub(super) struct Above {
    printer: Arc<Mutex<dyn ExternalPrinter + Send>>,
    /// Locked while another program has the terminal.
    gate: Arc<Mutex<()>>,
    /// Written, but not yet printed: a flush prints it in one piece.
    unflushed: Vec<u8>,
    /// Printed before each line.
    mark: &'static str,
}

impl Above {
    pub(super) fn new(printer: impl ExternalPrinter + Send + 'static) -> Self {
        Self { printer: Arc::new(Mutex::new(printer)), gate: Arc::default(), unflushed: Vec::new(), mark: "" }
    }

    /// The same terminal for notices. Their mark distinguishes them from the answer to the running command.
    pub(super) fn for_notices(&self) -> Self {
        Self { mark: "-- ", ..self.clone() }
    }

    /// Lets all printing wait for the end of the guard.
    pub(super) fn hold(&self) -> MutexGuard<'_, ()> {
        self.gate.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Prints one line.
    pub(super) fn print_line(&self, line: &str) {
        // This fails only once the terminal is closed.
        let _ = self.print(&format!("{line}\n"));
    }

    /// Blocks until the editor prints `text`, which it does not do while it completes a line. Completion needs this runtime, so
    /// the other tasks of the thread must continue.
    fn print(&self, text: &str) -> io::Result<()> {
        let text = text.split_inclusive('\n').flat_map(|line| [self.mark, line]).collect();
        tokio::task::block_in_place(|| {
            drop(self.hold());
            let mut printer = self.printer.lock().unwrap_or_else(PoisonError::into_inner);
            printer.print(text).map_err(io::Error::other)
        })
    }
}

impl Write for Above {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.unflushed.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        let text = std::mem::take(&mut self.unflushed);
        if text.is_empty() {
            return Ok(());
        }
        self.print(&String::from_utf8_lossy(&text))
    }
}
