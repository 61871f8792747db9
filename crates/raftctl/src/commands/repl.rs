//! The commands that control the REPL: `timing`, `unwatch`, `clear` and `exit`. The REPL carries them out itself.

use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::output::{Finished, Sink};
use crate::session::Session;
use crate::spec::{Command, Parsed, Spec};
use crate::words::printable;

const ONLY_IN_THE_REPL: &str = "this command works only in the REPL";

pub(super) const COMMANDS: &[Spec] = &[
    Spec {
        name: "timing",
        usage: "on | off",
        summary: "in the REPL: print how long each command took",
        words: (1, 1),
        examples: &["timing on"],
        parse: parse_timing,
        ..Spec::DEFAULT
    },
    Spec {
        name: "unwatch",
        summary: "in the REPL: end all watches, like Ctrl-C on an empty line",
        examples: &["unwatch"],
        parse: |_| Ok(Box::new(ShellCommand::Unwatch)),
        ..Spec::DEFAULT
    },
    Spec {
        name: "clear",
        summary: "in the REPL: clear the screen, like Ctrl-L",
        examples: &["clear"],
        parse: |_| Ok(Box::new(Clear)),
        ..Spec::DEFAULT
    },
    Spec {
        name: "exit",
        aliases: &["quit"],
        summary: "in the REPL: exit, like Ctrl-D",
        examples: &["exit"],
        parse: |_| Ok(Box::new(ShellCommand::Exit)),
        ..Spec::DEFAULT
    },
];

/// A command that controls the REPL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ShellCommand {
    /// `exit`
    Exit,
    /// `timing on|off`
    Timing {
        /// Whether to print how long each command took.
        on: bool,
    },
    /// `unwatch`
    Unwatch,
}

/// `clear`. It is no [`ShellCommand`] because programs match that exhaustively.
#[derive(Debug)]
pub(crate) struct Clear;

fn parse_timing(arguments: &Arguments) -> Parsed {
    match arguments.required(0) {
        b"on" => Ok(Box::new(ShellCommand::Timing { on: true })),
        b"off" => Ok(Box::new(ShellCommand::Timing { on: false })),
        other => Err(format!("invalid argument {}: expected `timing on` or `timing off`", printable(other))),
    }
}

impl Command for ShellCommand {
    type Report = Finished;

    async fn run(&self, _: &Session, _: &mut dyn Sink) -> Result<Finished, CommandError> {
        Err(CommandError::usage(ONLY_IN_THE_REPL))
    }
}

impl Command for Clear {
    type Report = Finished;

    async fn run(&self, _: &Session, _: &mut dyn Sink) -> Result<Finished, CommandError> {
        Err(CommandError::usage(ONLY_IN_THE_REPL))
    }
}
