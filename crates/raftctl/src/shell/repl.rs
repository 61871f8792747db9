//! The REPL: reads a line, executes its commands, prints the answers.
//!
//! Ctrl-C cancels the line, or the running command and all input behind it; on an empty line it ends the watches. Ctrl-D exits,
//! errors do not. Watches run in the background: their events, and changes of leader, appear above the line.

mod above;
mod choices;
mod helper;
mod input;
mod interrupts;
mod keys;
mod line;
mod observer;

use std::io::{self, IsTerminal, Write};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kv_client::Leadership;
use raftd_syntax::units::shorten;
use tokio::runtime::Runtime;
use tokio::task::JoinSet;

use self::above::Above;
use self::helper::EditorHooks;
use self::input::{Entered, Input};
use self::interrupts::Interrupts;
use self::keys::LiveKeys;
pub use self::line::Typed;
use self::observer::Observer;
use super::{caution, script};
use crate::commands::keys::get::{Get, Shape};
use crate::commands::keys::kv::Set;
use crate::commands::keys::range::confirm_delete::ConfirmDelete;
use crate::commands::repl::{Clear, ShellCommand};
use crate::error::{CommandError, Exit, FailureKind};
use crate::extra;
use crate::flags::Flags;
use crate::output::escape::harmless;
use crate::output::text::counted;
use crate::output::{self, Finished, Outcome, Output, Terminal};
use crate::session::Session;
use crate::spec::{Invocation, Mode};
use crate::words::mistakes::QuotingMistake;
use crate::words::{self, ends};

/// The maximum number of concurrent watches.
const MAX_WATCHES: usize = 100;
/// How long the first prompt waits for the status of the cluster.
const FIRST_STATUS: Duration = Duration::from_millis(300);

/// Runs the REPL until Ctrl-D or `exit`. The runtime must have its own threads.
///
/// # Errors
/// If the terminal cannot be used, or an answer cannot be written.
pub(crate) fn run<Out: Write + Send, Notes: Write + Send>(
    runtime: &Runtime,
    session: Session,
    output: &mut Output<Out, Notes>,
    flags: &Flags,
) -> io::Result<Exit> {
    let mut repl = Repl::open(runtime, session, flags)?;
    eprintln!("endpoints: {}", flags.endpoints);
    eprintln!("`help` lists the commands, Tab completes, Ctrl-D exits.");

    loop {
        match repl.input.read_commands(&repl.observer.prompt())? {
            Entered::Commands(text) => {
                if repl.run_commands(&text, output)?.is_break() {
                    return Ok(Exit::DONE);
                }
            }
            Entered::Cancelled => {}
            Entered::Interrupt => repl.end_watches(),
            Entered::End => return Ok(Exit::DONE),
        }
    }
}

/// How a command has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ending {
    Done,
    Failed,
    Exit,
}

/// The state of the REPL.
struct Repl<'a> {
    runtime: &'a Runtime,
    session: Arc<Session>,
    input: Input,
    observer: Observer,
    form: output::Form,
    /// Whether pasted commands continue after a failure.
    keep_going: bool,
    is_timing: bool,
    watches: JoinSet<()>,
}

impl<'a> Repl<'a> {
    fn open(runtime: &'a Runtime, session: Session, flags: &Flags) -> io::Result<Self> {
        let session = Arc::new(session);
        let status_client = observer::client(session.config(), session.options());
        let observer = Observer::new(Arc::clone(&session));

        let interrupts = runtime.block_on(async { Interrupts::listen() })?;
        let keys = LiveKeys::new(runtime.handle().clone(), session.config(), session.options(), status_client.clone());
        let input = Input::open(EditorHooks::new(keys, observer.clone(), output::wants_colour()), interrupts)?;

        if let Some(client) = status_client {
            // Until there is an answer, the prompt shows that it is connecting.
            let _ = runtime.block_on(async { tokio::time::timeout(FIRST_STATUS, observer.update(&client)).await });
            runtime.spawn(observer.clone().watch(client, input.above.as_ref().map(Above::for_notices)));
        }
        Ok(Self {
            runtime,
            session,
            input,
            observer,
            form: flags.output,
            keep_going: flags.keep_going,
            is_timing: false,
            watches: JoinSet::new(),
        })
    }

    /// Executes the commands of typed or pasted `text`, until Ctrl-C or, as in a script, a failure. Breaks after `exit`.
    fn run_commands<Out: Write + Send, Notes: Write + Send>(
        &mut self,
        text: &str,
        output: &mut Output<Out, Notes>,
    ) -> io::Result<ControlFlow<()>> {
        let is_command = |command: &&[u8]| !matches!(command.trim_ascii(), [] | [b'#', ..]);
        let all: Vec<&[u8]> = ends::commands(text.as_bytes()).collect();
        let is_block = all.iter().copied().filter(is_command).nth(1).is_some();

        let mut commands = all.iter().copied();
        let mut line_number = 1;
        while let Some(command) = commands.next() {
            let next = is_command(&command).then(|| commands.clone().find(is_command)).flatten();
            let ending = self.run_command(command, next, output)?;
            if ending == Ending::Exit {
                return Ok(ControlFlow::Break(()));
            }
            if self.input.interrupts.has_arrived() {
                self.input.discard_typed_ahead();
                break;
            }
            if ending == Ending::Failed && is_block {
                eprintln!("line {line_number} failed: {}", beginning(command));
                if !self.keep_going {
                    break;
                }
            }
            line_number += command.split(|byte| *byte == b'\n').count();
        }

        let cancelled = commands.filter(is_command).count();
        if cancelled > 0 {
            eprintln!("cancelled the rest of the input: {}", counted(cancelled as u64, "command"));
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Executes `command` and prints its answer. `next` is what was pasted behind it.
    fn run_command<Out: Write + Send, Notes: Write + Send>(
        &mut self,
        command: &[u8],
        next: Option<&[u8]>,
        output: &mut Output<Out, Notes>,
    ) -> io::Result<Ending> {
        let parsed = match extra::run(command) {
            Some(result) => result.map(|()| None),
            None => parse(command, next),
        };
        let invocation = match parsed {
            Ok(Some(invocation)) => invocation,
            Ok(None) => return Ok(Ending::Done),
            Err(error) => return output.write_error(&error).map(|_| Ending::Failed),
        };

        match invocation.downcast() {
            Some(ShellCommand::Exit) => return Ok(Ending::Exit),
            Some(ShellCommand::Timing { on }) => self.is_timing = *on,
            Some(ShellCommand::Unwatch) => self.end_watches(),
            None if invocation.downcast::<Clear>().is_some() => self.input.clear_screen()?,
            None => return self.execute(invocation, command, output),
        }
        Ok(Ending::Done)
    }

    /// Runs a command, or starts it in the background, and prints its result.
    fn execute<Out: Write + Send, Notes: Write + Send>(
        &mut self,
        invocation: Invocation,
        typed: &[u8],
        output: &mut Output<Out, Notes>,
    ) -> io::Result<Ending> {
        let started = Instant::now();
        let outcome = match self.input.above.clone() {
            Some(above) if invocation.mode() == Mode::Stream => self.start_watch(invocation, typed, &above),
            above if invocation.mode() == Mode::TakesTerminal => {
                let _held = above.as_ref().map(Above::hold);
                let outcome = self.runtime.block_on(invocation.run(&self.session, output));
                // Editors have their own uses for Ctrl-C.
                self.input.interrupts.forget();
                outcome?
            }
            Some(_) | None => self.run_until_interrupted(&invocation, output)?,
        };

        // The next prompt should show a new leader without waiting for the observer.
        if let Some(Leadership { leader, term }) = outcome.as_ref().ok().and_then(|report| report.downcast()) {
            self.observer.note_leader(*leader, *term);
        }

        output.write_outcome(&outcome)?;
        if self.is_timing {
            eprintln!("({:.1} ms)", started.elapsed().as_secs_f64() * 1e3);
        }

        Ok(if outcome.is_ok() { Ending::Done } else { Ending::Failed })
    }

    /// Runs a command until it is done or Ctrl-C is pressed.
    fn run_until_interrupted<Out: Write + Send, Notes: Write + Send>(
        &mut self,
        invocation: &Invocation,
        output: &mut Output<Out, Notes>,
    ) -> io::Result<Outcome> {
        let ask = |repl: &mut Self, question: &str| repl.input.ask(question);
        let confirming = ConfirmDelete::instead_of(invocation);

        caution::run(confirming.as_ref().unwrap_or(invocation), self, ask, |repl, invocation| {
            repl.runtime.block_on(async {
                tokio::select! {
                    // The second half of a command must not start after Ctrl-C.
                    biased;
                    () = cancellation(&mut repl.input.interrupts, invocation.mode()) => Ok(interrupted(invocation)),
                    outcome = invocation.run(&repl.session, output) => outcome,
                }
            })
        })
    }

    /// Starts a watch in the background.
    fn start_watch(&mut self, invocation: Invocation, typed: &[u8], above: &Above) -> Outcome {
        self.remove_finished_watches();
        if self.watches.len() >= MAX_WATCHES {
            let message = format!("{MAX_WATCHES} watches are already running; `unwatch` ends them");
            return Err(invocation.spec.blame(CommandError::new(FailureKind::Overloaded, message)));
        }

        // Events go to standard output; on a terminal they appear above the line.
        let terminal = Terminal { out: io::stdout().is_terminal(), colour: output::wants_colour() };
        let out = || -> Box<dyn Write + Send> {
            if terminal.out { Box::new(above.clone()) } else { Box::new(io::BufWriter::new(io::stdout())) }
        };
        let mut output = Output::new(self.form, terminal, out(), above.clone());

        // By the time it ends, other commands and watches have written to the terminal.
        let name = harmless(String::from_utf8_lossy(typed).trim());
        let notices = above.for_notices();
        let mut final_output = Output::new(self.form, terminal, out(), notices.clone());

        let session = Arc::clone(&self.session);
        let watch = async move {
            // An event that cannot be printed ends the watch.
            let end = invocation.run(&session, &mut output).await;
            notices.print_line(&format!("ended: {name}"));
            if let Ok(end) = end {
                let _ = final_output.write_outcome(&end);
            }
        };
        self.watches.spawn_on(watch, self.runtime.handle());
        Ok(Box::new(Finished))
    }

    fn remove_finished_watches(&mut self) {
        while self.watches.try_join_next().is_some() {}
    }

    fn end_watches(&mut self) {
        self.remove_finished_watches();
        let running = self.watches.len();
        self.watches = JoinSet::new();

        if running > 0 {
            let plural = if running == 1 { "" } else { "es" };
            eprintln!("{running} watch{plural} ended");
        }
    }
}

/// Parses a command as a script does, with the allowances for a person at a terminal.
fn parse(command: &[u8], next: Option<&[u8]>) -> Result<Option<Invocation>, CommandError> {
    // This is how users of psql leave.
    let command = if command.trim_ascii() == br"\q" { b"exit" } else { command };
    let Some(mut invocation) = script::parse(command)? else { return Ok(None) };

    let last_word = words::spans(command).pop().and_then(|(start, _)| command.get(start..));
    let is_quoted = matches!(last_word, Some([b'\'' | b'"', ..] | [b'$', b'\'', ..]));
    if invocation.downcast::<Set>().is_some() && !is_quoted && next.is_some_and(is_of_document) {
        return Err(script::not_written(invocation.spec, QuotingMistake::Beginning));
    }

    // A prompt follows the value, so it needs a line end, and must not control the terminal.
    if let Some(get) = invocation.downcast::<Get>().filter(|get| get.shape == Shape::Raw) {
        invocation.command = Box::new(Get { shape: Shape::Value, ..get.clone() });
    }
    script::check_fits_session(invocation).map(Some)
}

/// Whether a pasted line begins as in YAML, JSON or a file of settings, and not even like a mistyped command.
fn is_of_document(line: &[u8]) -> bool {
    let first_word = line.trim_ascii_start().split(u8::is_ascii_whitespace).next().unwrap_or_default();
    first_word == b"-" || first_word.iter().any(|byte| br#":="<[]{}"#.contains(byte))
}

/// Returns enough of `command` to recognize it.
fn beginning(command: &[u8]) -> String {
    shorten(String::from_utf8_lossy(command).trim())
}

/// Waits for the Ctrl-C that cancels a command.
async fn cancellation(interrupts: &mut Interrupts, mode: Mode) {
    if !interrupts.has_arrived() {
        interrupts.next().await;
    }
    if mode == Mode::EndsAtInterrupt {
        interrupts.next().await;
    }
}

/// The outcome of a command after Ctrl-C, which is the normal end of a watch.
fn interrupted(invocation: &Invocation) -> Outcome {
    if invocation.mode() == Mode::Stream {
        return Ok(Box::new(Finished));
    }
    let error = CommandError { maybe_applied: true, ..CommandError::new(FailureKind::Timeout, "interrupted") };
    Err(invocation.spec.blame(error.cancelled()))
}
