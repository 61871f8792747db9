//! The REPL: reads a line, executes its commands, prints the answers.
//!
//! Ctrl-C cancels the line or the running command; on an empty line it ends the watches. Ctrl-D exits, errors do not. Watches run
//! in the background: their events, and changes of leader, appear above the line.

mod above;
mod helper;
mod interrupts;
mod keys;
mod line;
mod observer;

use std::io::{self, IsTerminal, Write};
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use kv_client::Leadership;
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{
    Behavior, Cmd, ColorMode, ConditionalEventHandler, Config, Editor, Event, EventContext, EventHandler, KeyEvent,
    RepeatCount,
};
use tokio::runtime::Runtime;
use tokio::task::JoinSet;

use self::above::Above;
use self::helper::EditorHooks;
use self::interrupts::Interrupts;
use self::keys::LiveKeys;
pub use self::line::Typed;
use self::observer::Observer;
use super::caution;
use super::script::parse_line;
use crate::commands::range::careful::CarefulDelete;
use crate::commands::repl::{Clear, ShellCommand};
use crate::error::{CommandError, Exit, FailureKind};
use crate::flags::Flags;
use crate::output::escape::harmless;
use crate::output::{self, Finished, Outcome, Output, Terminal};
use crate::session::Session;
use crate::spec::{Invocation, Mode};
use crate::{extra, words};

/// The maximum number of lines in the history file.
const HISTORY_LINES: usize = 1_000;
/// The maximum number of concurrent watches.
const MAX_WATCHES: usize = 100;
/// How long the first prompt waits for the status of the cluster.
const FIRST_STATUS: Duration = Duration::from_millis(300);

/// Runs the REPL until Ctrl-D or `exit`. The runtime must have its own threads.
///
/// # Errors
/// If the terminal cannot be used, or an answer cannot be written.
pub fn run<Out: Write + Send, Notes: Write + Send>(
    runtime: &Runtime,
    session: Session,
    output: &mut Output<Out, Notes>,
    flags: &Flags,
) -> io::Result<Exit> {
    let mut repl = Repl::open(runtime, session, flags)?;
    eprintln!("endpoints: {}", flags.endpoints);
    eprintln!("`help` lists the commands, Tab completes, Ctrl-D exits.");
    loop {
        let prompt = repl.observer.prompt();
        let line = match repl.read_line(&prompt) {
            Ok(line) => line,
            Err(ReadlineError::Interrupted) => {
                if repl.was_empty.load(Ordering::Relaxed) {
                    repl.end_watches();
                }
                continue;
            }
            // The window was resized while the editor waited for a key.
            Err(ReadlineError::Signal(_)) => continue,
            Err(ReadlineError::Eof) => break,
            Err(ReadlineError::Io(error)) if error.kind() == io::ErrorKind::InvalidData => {
                eprintln!("usage: the line is not valid UTF-8; write other bytes as $'\\xNN'");
                continue;
            }
            Err(error) => return Err(io::Error::other(error)),
        };
        repl.keep_history(&line);
        // Pasted text may have several lines.
        for command in words::commands(line.as_bytes()) {
            if repl.run_command(command, output)?.is_break() {
                return Ok(Exit::DONE);
            }
        }
    }
    Ok(Exit::DONE)
}

/// The state of the REPL.
struct Repl<'a> {
    runtime: &'a Runtime,
    session: Arc<Session>,
    editor: Editor<EditorHooks, FileHistory>,
    history: Option<PathBuf>,
    observer: Observer,
    interrupts: Interrupts,
    /// `None` on a terminal that cannot edit lines, and so cannot print above them.
    above: Option<Above>,
    form: output::Form,
    is_timing: bool,
    watches: JoinSet<()>,
    /// Whether Ctrl-C was pressed on an empty line.
    was_empty: Arc<AtomicBool>,
}

/// On Ctrl-C, records whether the line is empty, and leaves the rest to the editor.
struct NoteEmptyLine(Arc<AtomicBool>);

impl ConditionalEventHandler for NoteEmptyLine {
    fn handle(&self, _: &Event, _: RepeatCount, _: bool, context: &EventContext<'_>) -> Option<Cmd> {
        self.0.store(context.line().is_empty(), Ordering::Relaxed);
        None
    }
}

impl<'a> Repl<'a> {
    fn open(runtime: &'a Runtime, session: Session, flags: &Flags) -> io::Result<Self> {
        let interrupts = runtime.block_on(async { Interrupts::listen() })?;
        let history = history_file();
        let status_client = observer::client(session.config(), session.options());
        let keys = LiveKeys::new(runtime.handle().clone(), session.config(), session.options(), status_client.clone());
        let observer = Observer::new(session.client().clone());
        let mut editor = Editor::with_config(editor_config()?).map_err(io::Error::other)?;
        editor.set_helper(Some(EditorHooks::new(keys, observer.clone(), output::wants_colour())));
        // Stays true on a terminal that cannot edit lines.
        let was_empty = Arc::new(AtomicBool::new(true));
        let look = EventHandler::Conditional(Box::new(NoteEmptyLine(Arc::clone(&was_empty))));
        editor.bind_sequence(KeyEvent::ctrl('C'), look);
        if let Some(history) = &history {
            // It does not exist before the first session.
            let _ = editor.load_history(history);
        }
        let above = editor.create_external_printer().ok().map(Above::new);
        if let Some(client) = status_client {
            // Until there is an answer, the prompt shows that it is connecting.
            let _ = runtime.block_on(async { tokio::time::timeout(FIRST_STATUS, observer.update(&client)).await });
            runtime.spawn(observer.clone().watch(client, above.clone()));
        }
        Ok(Self {
            runtime,
            session: Arc::new(session),
            editor,
            history,
            observer,
            interrupts,
            above,
            form: flags.output,
            is_timing: false,
            watches: JoinSet::new(),
            was_empty,
        })
    }

    /// Reads a line. A Ctrl-C cancels the command of this line only if it is pressed after the line ends.
    fn read_line(&mut self, prompt: &str) -> rustyline::Result<String> {
        self.interrupts.forget();
        let line = if self.above.is_none() && !io::stdout().is_terminal() {
            // The editor would write the prompt to the file of the answers.
            eprint!("{prompt}");
            self.editor.readline("")
        } else {
            self.editor.readline(prompt)
        };
        if self.above.is_none() {
            self.interrupts.forget();
        }
        line
    }

    /// Executes `command` and prints its answer. Breaks after `exit`.
    fn run_command<Out: Write + Send, Notes: Write + Send>(
        &mut self,
        command: &[u8],
        output: &mut Output<Out, Notes>,
    ) -> io::Result<ControlFlow<()>> {
        if let Some(result) = extra::run(command) {
            result.or_else(|error| output.write_error(&error).map(drop))?;
            return Ok(ControlFlow::Continue(()));
        }
        match parse_line(command) {
            Ok(None) => {}
            Ok(Some(invocation)) => match invocation.downcast() {
                Some(ShellCommand::Exit) => return Ok(ControlFlow::Break(())),
                Some(ShellCommand::Timing { on }) => self.is_timing = *on,
                Some(ShellCommand::Unwatch) => self.end_watches(),
                None if invocation.downcast::<Clear>().is_some() => {
                    self.editor.clear_screen().map_err(io::Error::other)?
                }
                None => self.execute(invocation, command, output)?,
            },
            Err(error) => {
                output.write_error(&error)?;
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    fn keep_history(&mut self, line: &str) {
        // `user add NAME PASSWORD` is rejected, but the password is in the line.
        let may_have_password = |command| parse_line(command).is_err_and(|error| matches!(&*error.op, "user" | "auth"));
        let has_url_with_login = line.contains("import") && line.contains("://") && line.contains('@');
        if has_url_with_login
            || words::commands(line.as_bytes()).any(may_have_password)
            || self.editor.add_history_entry(line).is_err()
        {
            return;
        }
        if let Some(history) = &self.history {
            // The REPL works without a history file.
            let _ = self.editor.append_history(history);
        }
    }

    /// Runs a command, or starts it in the background, and prints its result.
    fn execute<Out: Write + Send, Notes: Write + Send>(
        &mut self,
        invocation: Invocation,
        typed: &[u8],
        output: &mut Output<Out, Notes>,
    ) -> io::Result<()> {
        let started = Instant::now();
        let outcome = match self.above.clone() {
            Some(above) if invocation.mode() == Mode::Stream => self.start_watch(invocation, typed, above),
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
        Ok(())
    }

    /// Runs a command until it is done or Ctrl-C is pressed.
    fn run_until_interrupted<Out: Write + Send, Notes: Write + Send>(
        &mut self,
        invocation: &Invocation,
        output: &mut Output<Out, Notes>,
    ) -> io::Result<Outcome> {
        let ask = |repl: &mut Self, question: &str| repl.read_line(question).ok();
        let careful = CarefulDelete::instead_of(invocation);
        caution::run(careful.as_ref().unwrap_or(invocation), self, ask, |repl, invocation| {
            repl.runtime.block_on(async {
                tokio::select! {
                    outcome = invocation.run(&repl.session, output) => outcome,
                    () = repl.interrupts.next() => Ok(interrupted(invocation)),
                }
            })
        })
    }

    /// Starts a watch in the background.
    fn start_watch(&mut self, invocation: Invocation, typed: &[u8], above: Above) -> Outcome {
        self.remove_finished_watches();
        if self.watches.len() >= MAX_WATCHES {
            let message = format!("{MAX_WATCHES} watches are already running; `unwatch` ends them");
            return Err(invocation.spec.blame(CommandError::new(FailureKind::Overloaded, message)));
        }
        let terminal = Terminal { out: io::stdout().is_terminal(), colour: output::wants_colour() };
        // By the time it ends, other commands and watches have written to the terminal.
        let (notes, name) = (above.clone(), harmless(String::from_utf8_lossy(typed).trim()));
        let announce_end = move || notes.print_line(&format!("ended: {name}"));
        // Events go to standard output; on a terminal they appear above the line.
        if terminal.out {
            self.follow(invocation, Output::new(self.form, terminal, above.clone(), above), announce_end);
        } else {
            let out = io::BufWriter::new(io::stdout());
            self.follow(invocation, Output::new(self.form, terminal, out, above), announce_end);
        }
        Ok(Box::new(Finished))
    }

    fn follow(
        &mut self,
        invocation: Invocation,
        mut output: Output<impl Write + Send + 'static, impl Write + Send + 'static>,
        announce_end: impl FnOnce() + Send + 'static,
    ) {
        let session = Arc::clone(&self.session);
        let watch = async move {
            // An event that cannot be printed ends the watch.
            let end = invocation.run(&session, &mut output).await;
            announce_end();
            if let Ok(end) = end {
                let _ = output.write_outcome(&end);
            }
        };
        self.watches.spawn_on(watch, self.runtime.handle());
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

/// The outcome of a command after Ctrl-C, which is the normal end of a watch.
fn interrupted(invocation: &Invocation) -> Outcome {
    if invocation.mode() == Mode::Stream {
        return Ok(Box::new(Finished));
    }
    let error = CommandError { maybe_applied: true, ..CommandError::new(FailureKind::Timeout, "interrupted") };
    Err(invocation.spec.blame(error))
}

fn editor_config() -> io::Result<Config> {
    // `raftctl > answers` still reads lines from the terminal.
    let behavior = if io::stdout().is_terminal() { Behavior::Stdio } else { Behavior::PreferTerm };
    Ok(Config::builder()
        .behavior(behavior)
        // The helper draws the prompt even without colour.
        .color_mode(ColorMode::Forced)
        .max_history_size(HISTORY_LINES)
        .and_then(|config| config.history_ignore_dups(true))
        .map_err(io::Error::other)?
        .history_ignore_space(true)
        .completion_type(rustyline::CompletionType::List)
        .build())
}

/// Returns `$XDG_STATE_HOME/raftctl/history`, by default `~/.local/state/raftctl/history`, and creates its directory.
fn history_file() -> Option<PathBuf> {
    let absolute = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let state = absolute("XDG_STATE_HOME").or_else(|| Some(absolute("HOME")?.join(".local/state")))?;
    let directory = state.join("raftctl");
    std::fs::create_dir_all(&directory).ok()?;
    Some(directory.join("history"))
}
