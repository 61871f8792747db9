//! The public items of releases 0.1.0 and 0.1.1, under their released paths.
//!
//! Those releases had one enum of all commands, [`command::Command`], and one of all results, [`answer::Answer`]. Programs match
//! them exhaustively, so they are frozen. This module converts between them and the types in `commands/`, and has no logic of
//! its own. Only `lib.rs` imports it, and a new command does not change it.

pub mod answer;
pub mod command;
pub mod execute;
pub mod failure;
pub mod parse;
pub mod table;

#[cfg(test)]
mod json_tests;
#[cfg(test)]
mod parse_tests;
#[cfg(test)]
mod script_tests;
#[cfg(test)]
mod text_tests;

/// `bench` as a function.
pub mod bench {
    use kv_client::{ClientConfig, Consistency, Error, Options};

    use crate::commands::inspection::bench::{Measured, measure};
    pub use crate::commands::inspection::bench::{Mix, Plan};

    /// Runs `plan`. Failed operations are counted, not retried.
    ///
    /// # Errors
    /// If the cluster does not answer the first request of each connection.
    pub async fn run(plan: &Plan, config: &ClientConfig, reads: Consistency) -> Result<Measured, Error> {
        measure(plan, config, &Options::default(), reads).await
    }
}

/// Completion scripts for shells.
pub mod completions {
    pub use crate::commands::completions::{Shell, command_line, script};
}

/// The text of `help`.
pub mod help {
    pub use crate::commands::help::{overview, text};
}

/// The REPL.
pub mod repl {
    pub use crate::shell::repl::{Typed, run};
}

/// Scripts of released commands.
pub mod script {
    use std::io::{self, BufRead, Write};

    use super::answer::Answer;
    use super::command::Command;
    use super::failure::{Exit, Failure};
    use crate::output::Output;
    use crate::shell::script;
    pub use crate::shell::script::MAX_LINE_BYTES;

    /// Passes each line of `input` to `execute`, and writes the answer. Stops at the first failure unless `keep_going`.
    /// Returns the exit code of the first failure, or 0.
    ///
    /// # Errors
    /// If answers cannot be written.
    pub fn run<Out: Write, Notes: Write>(
        input: impl BufRead,
        keep_going: bool,
        output: &mut Output<Out, Notes>,
        mut execute: impl FnMut(Command, &mut Output<Out, Notes>) -> io::Result<Result<Answer, Failure>>,
    ) -> io::Result<Exit> {
        script::run(input, keep_going, output, |invocation, output| match Command::of(&invocation) {
            Ok(command) => Ok(super::answer::outcome(execute(command, output)?)),
            Err(failure) => Ok(Err(failure.into_error())),
        })
    }

    /// Parses a line of a script or the REPL; `None` if it is blank or a comment.
    ///
    /// # Errors
    /// If it is invalid, or only allowed as a single command.
    pub fn read_line(line: &[u8]) -> Result<Option<Command>, Failure> {
        script::parse_line(line).map_err(Failure::of)?.as_ref().map(Command::of).transpose()
    }
}

/// The text form of answers.
pub mod text {
    use super::answer::Answer;
    pub use crate::output::escape::escape;
    pub use crate::output::text::Text;

    /// Renders `answer`; `is_terminal` says whether standard output is one.
    #[must_use]
    pub fn render(answer: &Answer, is_terminal: bool) -> Text {
        answer.clone().into_report().text(is_terminal)
    }
}

/// The text of a transaction.
pub mod txn {
    use kv_client::Transaction;

    use crate::commands::keys::txn::syntax;

    /// Parses a transaction that a [`Transaction`] can express.
    ///
    /// # Errors
    /// Names the column, and what was expected there.
    pub fn parse(text: &[u8]) -> Result<Transaction, String> {
        let transaction = syntax::parse(text)?.txn.to_v1();
        transaction.ok_or_else(|| "a `Transaction` cannot express this; programs can use `kv_client::Txn`".to_owned())
    }
}
