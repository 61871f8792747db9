//! `del --prefix "$APP"` deletes every key if the variable is empty. On a terminal raftctl asks first. Scripts may rely on it:
//! they get a warning.

use std::io::{self, IsTerminal, Write};

use crate::failure::{Failure, FailureKind};
use crate::request::Request;

/// Checks whether `request` may be executed; `ask` puts a question to the user.
///
/// # Errors
/// If the user says no.
pub(crate) fn check(request: &Request, ask: impl FnOnce(&str) -> Option<String>) -> Result<(), Failure> {
    if !request.may_delete_all_by_mistake() {
        return Ok(());
    }
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        // The command does not depend on its warning.
        let _ = writeln!(
            io::stderr(),
            "warning: an empty prefix deletes every key; `del --all` does so without this warning"
        );
        return Ok(());
    }
    let answer = ask("An empty prefix matches every key. Delete all keys? [y/N] ").unwrap_or_default();
    match answer.trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(Failure::unsent(request.op(), true, FailureKind::Usage, "nothing was deleted")),
    }
}

/// Asks on the terminal of a single command.
pub(crate) fn ask(question: &str) -> Option<String> {
    eprint!("{question}");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).ok().map(|_| answer)
}
