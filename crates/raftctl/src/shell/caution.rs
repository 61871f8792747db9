//! Asks on a terminal before a command carries out the plan that it has made.

use std::io::{self, Write};

use crate::error::CommandError;
use crate::output::Outcome;
use crate::question::can_ask;
use crate::spec::{Invocation, Proposal};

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
    let agrees = |shell: &mut S, question: &str| {
        matches!(&*ask(shell, question).unwrap_or_default().trim().to_lowercase(), "y" | "yes")
    };
    if let Some(note) = &invocation.note {
        // The command does not depend on its note.
        let _ = writeln!(io::stderr(), "note: {note}");
    }

    let outcome = run(shell, invocation)?;
    let proposal = outcome.as_ref().ok().and_then(|report| invocation.command.proposal_of_any(&**report));
    let Some(Proposal { question, declined, command }) = proposal else { return Ok(outcome) };
    if question.as_deref().is_some_and(|question| can_ask() && !agrees(shell, question)) {
        return Ok(Err(invocation.spec.blame(CommandError::usage(declined).cancelled())));
    }
    run(shell, &Invocation::new(invocation.spec, command))
}
