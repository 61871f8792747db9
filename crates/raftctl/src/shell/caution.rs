//! Asks before a command that may be a mistake. Without a terminal, it prints a warning instead.

use std::io::{self, IsTerminal, Write};

use crate::error::CommandError;
use crate::spec::{Invocation, Mode};

/// Checks whether `invocation` may run; `ask` puts a question to the user.
///
/// # Errors
/// If the user says no.
pub(crate) fn check(invocation: &Invocation, ask: impl FnOnce(&str) -> Option<String>) -> Result<(), CommandError> {
    let Mode::Confirm(caution) = invocation.mode() else { return Ok(()) };
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        // The command does not depend on its warning.
        let _ = writeln!(io::stderr(), "warning: {}", caution.warning);
        return Ok(());
    }
    match ask(caution.question).unwrap_or_default().trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(invocation.spec.blame(CommandError::usage(caution.declined))),
    }
}

/// Asks on the terminal of a single command.
pub(crate) fn ask(question: &str) -> Option<String> {
    eprint!("{question}");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).ok().map(|_| answer)
}
