//! Asks before a command that may be a mistake. Without a terminal, it prints a warning instead.

use std::io::{self, IsTerminal, Write};

use crate::error::CommandError;
use crate::output::Outcome;
use crate::spec::{Invocation, Mode, Proposal};

/// Runs `invocation`, and then what it proposes, as far as the user agrees. Both `ask` and `run` need the `shell`.
///
/// # Errors
/// Those of `run`.
pub(crate) fn run<S>(
    invocation: &Invocation,
    shell: &mut S,
    ask: impl Fn(&mut S, &str) -> Option<String>,
    mut run: impl FnMut(&mut S, &Invocation) -> io::Result<Outcome>,
) -> io::Result<Outcome> {
    let can_ask = io::stdin().is_terminal() && io::stderr().is_terminal();
    let agrees = |shell: &mut S, question: &str| {
        matches!(&*ask(shell, question).unwrap_or_default().trim().to_lowercase(), "y" | "yes")
    };
    let refusal = |message| Ok(Err(invocation.spec.blame(CommandError::usage(message).cancelled())));
    if let Some(note) = &invocation.note {
        // The command does not depend on its note.
        let _ = writeln!(io::stderr(), "note: {note}");
    }
    if let Mode::Confirm(caution) = invocation.mode() {
        if !can_ask {
            // The command does not depend on its warning.
            let _ = writeln!(io::stderr(), "warning: {}", caution.warning);
        } else if !agrees(shell, caution.question) {
            return refusal(caution.declined);
        }
    }
    let outcome = run(shell, invocation)?;
    let proposal = outcome.as_ref().ok().and_then(|report| invocation.command.proposal_of_any(&**report));
    let Some(Proposal { question, declined, command }) = proposal else { return Ok(outcome) };
    if question.as_deref().is_some_and(|question| can_ask && !agrees(shell, question)) {
        return refusal(declined);
    }
    run(shell, &Invocation::new(invocation.spec, command))
}

/// Asks on the terminal of a single command.
pub(crate) fn ask(question: &str) -> Option<String> {
    eprint!("{question}");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer).ok().map(|_| answer)
}
