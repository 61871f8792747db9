//! What a command consists of: a [`Spec`], which is its row in the table, and a [`Command`], which the row's parser returns.
//!
//! There is no enum of all commands. The shell sees each one as an [`Invocation`], and learns from its [`Mode`] whether it needs
//! special treatment.

use std::any::Any;
use std::fmt::Debug;
use std::io::{self, Write};
use std::pin::Pin;

use kv_client::Consistency;

use crate::arguments::Arguments;
use crate::error::CommandError;
use crate::outage;
use crate::output::{Note, Outcome, Output, OutputSink, Report, Sink};
use crate::session::Session;

/// A row of the table of commands. Parsing, help, completion and the command reference are all derived from it.
#[derive(Debug)]
pub(crate) struct Spec {
    /// The first word of the command, and the `"op"` of its errors.
    pub(crate) name: &'static str,
    /// Other names for it, known from other tools.
    pub(crate) aliases: &'static [&'static str],
    /// The arguments, as help prints them. Subcommands are lower-case, and placeholders are upper-case.
    pub(crate) usage: &'static str,
    /// One line for the list of commands.
    pub(crate) summary: &'static str,
    /// The minimum and maximum number of positional arguments.
    pub(crate) words: (usize, usize),
    pub(crate) flags: &'static [FlagSpec],
    /// Spellings that are accepted although help does not list them, each with the flag that it stands for.
    pub(crate) unlisted_flags: &'static [(&'static str, FlagSpec)],
    /// Further explanation; may be empty.
    pub(crate) notes: &'static str,
    /// Complete commands. A test checks that they parse.
    pub(crate) examples: &'static [&'static str],
    /// Whether it may write. If so, its errors have the field `maybe_applied`.
    pub(crate) writes: bool,
    /// Builds the command. The names of the flags and the number of positional arguments are already checked.
    pub(crate) parse: fn(&Arguments) -> Parsed,
}

impl Spec {
    /// The values of the fields that a row leaves out.
    pub(crate) const DEFAULT: Self = Self {
        name: "",
        aliases: &[],
        usage: "",
        summary: "",
        words: (0, 0),
        flags: &[],
        unlisted_flags: &[],
        notes: "",
        examples: &[],
        writes: false,
        parse: |_| unreachable!("every row has its own parser"),
    };

    /// The name and the arguments, as help prints them.
    pub(crate) fn usage_line(&self) -> String {
        format!("{} {}", self.name, self.usage).trim_end().to_owned()
    }

    pub(crate) fn subcommands(&self) -> impl Iterator<Item = &'static str> {
        let first_words = self.usage.split(" | ").filter_map(|form| form.split(' ').next());
        first_words.filter(|word| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_lowercase()))
    }

    /// Marks `error` as one of this command.
    pub(crate) fn blame(&self, error: CommandError) -> CommandError {
        CommandError { op: self.name.to_owned(), writes: self.writes || error.writes, ..error }
    }

    /// Returns the flag that `spelling` stands for.
    pub(crate) fn flag(&self, spelling: &str) -> Option<&'static FlagSpec> {
        let unlisted = || self.unlisted_flags.iter().find(|(name, _)| *name == spelling).map(|(_, flag)| flag);
        self.flags.iter().find(|flag| flag.name == spelling).or_else(unlisted)
    }
}

/// A flag of one command.
#[derive(Debug)]
pub(crate) struct FlagSpec {
    /// Its name, with the dashes.
    pub name: &'static str,
    /// The placeholder of its value, if it takes one.
    pub value: Option<&'static str>,
    /// One line.
    pub summary: &'static str,
}

impl FlagSpec {
    pub(crate) const fn switch(name: &'static str, summary: &'static str) -> Self {
        Self { name, value: None, summary }
    }

    pub(crate) const fn valued(name: &'static str, value: &'static str, summary: &'static str) -> Self {
        Self { name, value: Some(value), summary }
    }
}

/// A command, or the reason why its arguments are invalid.
pub(crate) type Parsed = Result<Box<dyn AnyCommand>, String>;

/// A command with valid arguments.
pub(crate) trait Command: Any + Debug + Send + Sync {
    type Report: Report;

    /// Runs the command and returns its final report. A command that reports more than once sends the others to `sink`.
    fn run(
        &self,
        session: &Session,
        sink: &mut dyn Sink,
    ) -> impl Future<Output = Result<Self::Report, CommandError>> + Send;

    fn mode(&self) -> Mode {
        Mode::Ordinary
    }

    /// What is left to do after this report, if the command has only made a plan. The report of that replaces it.
    fn proposal(_report: &Self::Report) -> Option<Proposal> {
        None
    }
}

/// The second half of a command, which the shell runs if the user agrees.
pub(crate) struct Proposal {
    /// Asked on a terminal.
    pub(crate) question: Option<String>,
    /// The error if the answer is no.
    pub(crate) declined: &'static str,
    pub(crate) command: Box<dyn AnyCommand>,
}

/// How the shell must treat a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    Ordinary,
    /// It does not contact the cluster, so it needs no certificates or password.
    Offline,
    /// It runs until it is interrupted, so the REPL runs it in the background.
    Stream,
    /// It ends with a result at Ctrl-C, so the REPL cancels it only at the second one.
    EndsAtInterrupt,
    /// It gives the terminal to another program, so a script cannot run it, and the REPL leaves it alone.
    TakesTerminal,
    /// It cannot run in a script or the REPL, for this reason.
    Alone(&'static str),
    /// As [`Mode::Alone`], and it writes data to standard output, so its report goes to standard error.
    WritesData(&'static str),
    /// As [`Mode::WritesData`] and [`Mode::Offline`].
    Converts(&'static str),
}

impl Mode {
    /// Why the command cannot run in a script or the REPL, if it cannot.
    pub(crate) const fn only_alone(self) -> Option<&'static str> {
        match self {
            Self::Alone(reason) | Self::WritesData(reason) | Self::Converts(reason) => Some(reason),
            Self::Ordinary | Self::Offline | Self::Stream | Self::EndsAtInterrupt | Self::TakesTerminal => None,
        }
    }
}

type Running<'a> = Pin<Box<dyn Future<Output = Outcome> + Send + 'a>>;

/// [`Command`] as a trait object.
pub(crate) trait AnyCommand: Any + Debug + Send + Sync {
    fn run_any<'a>(&'a self, session: &'a Session, sink: &'a mut dyn Sink) -> Running<'a>;

    fn mode_of_any(&self) -> Mode;

    fn proposal_of_any(&self, report: &dyn Report) -> Option<Proposal>;
}

impl<C: Command> AnyCommand for C {
    fn run_any<'a>(&'a self, session: &'a Session, sink: &'a mut dyn Sink) -> Running<'a> {
        Box::pin(async move { Ok(Box::new(self.run(session, sink).await?) as Box<dyn Report>) })
    }

    fn mode_of_any(&self) -> Mode {
        self.mode()
    }

    fn proposal_of_any(&self, report: &dyn Report) -> Option<Proposal> {
        C::proposal(report.downcast()?)
    }
}

/// A parsed command and its row.
#[derive(Debug)]
pub(crate) struct Invocation {
    pub(crate) spec: &'static Spec,
    pub(crate) command: Box<dyn AnyCommand>,
    /// The consistency of its reads, if that is not the session's.
    pub(crate) reads: Option<Consistency>,
    /// What the user should know about how the line was read.
    pub(crate) note: Option<String>,
}

impl Invocation {
    pub(crate) const fn new(spec: &'static Spec, command: Box<dyn AnyCommand>) -> Self {
        Self { spec, command, reads: None, note: None }
    }

    pub(crate) fn mode(&self) -> Mode {
        self.command.mode_of_any()
    }

    /// Returns the command if it is a `C`.
    pub(crate) fn downcast<C: Command>(&self) -> Option<&C> {
        (&*self.command as &dyn Any).downcast_ref()
    }

    /// Runs the command, and writes all its reports but the final one.
    ///
    /// # Errors
    /// If `output` cannot be written.
    pub(crate) async fn run<Out: Write + Send, Notes: Write + Send>(
        &self,
        session: &Session,
        output: &mut Output<Out, Notes>,
    ) -> io::Result<Outcome> {
        let mut sink = OutputSink::new(output);
        let own = self.reads.map(|reads| session.with_reads(reads));
        let session = own.as_ref().unwrap_or(session);
        let outcome = self.command.run_any(session, &mut sink).await;

        let has_read =
            outcome.is_ok() && !self.spec.writes && !matches!(self.mode(), Mode::Offline | Mode::Converts(_));
        if has_read && let Some(lack) = session.lack_of_local_reads().await {
            sink.send(&Note(lack));
        }
        // A reader may leave a listing early, as `head` does. But `revert | head` has not reverted anything.
        let unfinished = |error| io::Error::other(format!("{error}; the command may not have finished"));
        sink.finish().map_err(|error| if self.spec.writes { unfinished(error) } else { error })?;

        let Err(error) = outcome else { return Ok(outcome) };
        Ok(Err(outage::explain(self.spec.blame(error), session).await))
    }
}
