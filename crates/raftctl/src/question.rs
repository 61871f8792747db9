//! Questions to the person at the terminal.

use std::io::{self, IsTerminal};

pub(crate) fn can_ask() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// Asks on a terminal that no line editor has.
pub(crate) fn ask(question: &str) -> Option<String> {
    eprint!("{question}");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).ok().map(|_| answer)
}
