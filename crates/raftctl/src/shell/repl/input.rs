//! What the user types: commands over one or more lines, answers to questions, and the history.

use std::io::{self, IsTerminal};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{
    Behavior, Cmd, ColorMode, ConditionalEventHandler, Config, Editor, Event, EventContext, EventHandler, KeyEvent,
    RepeatCount,
};

use super::above::Above;
use super::helper::{EditorHooks, Purpose};
use super::interrupts::Interrupts;
use crate::shell::script;
use crate::state_folder::state_folder;
use crate::words::{self, ends};

/// The maximum number of lines in the history file.
const HISTORY_LINES: usize = 1_000;

/// What people type when they do not know that a quote is open.
const WAYS_OUT: &[&str] = &["help", "?", "exit", "quit", r"\q"];

/// How the input at a prompt has ended.
pub(super) enum Entered {
    /// With complete commands; several if they were pasted.
    Commands(String),
    /// With nothing to run.
    Cancelled,
    /// With Ctrl-C on an empty line.
    Interrupt,
    /// With Ctrl-D on an empty line.
    End,
}

/// The line editor.
pub(super) struct Input {
    editor: Editor<EditorHooks, FileHistory>,
    history: Option<PathBuf>,
    pub(super) interrupts: Interrupts,
    /// `None` on a terminal that cannot edit lines, and so cannot print above them.
    pub(super) above: Option<Above>,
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

/// Makes Ctrl-D end a search of the history instead of the session.
struct EndSearch(Arc<AtomicBool>);

impl ConditionalEventHandler for EndSearch {
    fn handle(&self, _: &Event, _: RepeatCount, _: bool, context: &EventContext<'_>) -> Option<Cmd> {
        let is_searching = self.0.swap(false, Ordering::Relaxed);
        (is_searching && context.line().is_empty()).then_some(Cmd::Abort)
    }
}

impl Input {
    pub(super) fn open(hooks: EditorHooks, interrupts: Interrupts) -> io::Result<Self> {
        let mut editor = Editor::with_config(editor_config()?).map_err(io::Error::other)?;
        let end_search = EndSearch(Arc::clone(&hooks.is_searching));
        editor.bind_sequence(KeyEvent::ctrl('D'), EventHandler::Conditional(Box::new(end_search)));
        editor.set_helper(Some(hooks));

        // Stays true on a terminal that cannot edit lines.
        let was_empty = Arc::new(AtomicBool::new(true));
        let look = EventHandler::Conditional(Box::new(NoteEmptyLine(Arc::clone(&was_empty))));
        editor.bind_sequence(KeyEvent::ctrl('C'), look);

        let history = state_folder().map(|folder| folder.join("history"));
        if let Some(history) = &history {
            // It does not exist before the first session.
            let _ = editor.load_history(history);
        }

        let above = editor.create_external_printer().ok().map(Above::new);
        Ok(Self { editor, history, interrupts, above, was_empty })
    }

    /// Reads lines until the last command is complete. A Ctrl-C cancels the commands only if it is pressed after that.
    pub(super) fn read_commands(&mut self, prompt: &str) -> io::Result<Entered> {
        let mut text = String::new();
        let ended = self.read_into(&mut text, prompt);
        if self.above.is_none() {
            self.interrupts.forget();
        }

        // Also if it was cancelled, so that a stray quote can be corrected.
        self.keep_history(&text);

        let is_first_line = text.is_empty();
        match ended {
            Ok(()) => Ok(Entered::Commands(text)),
            Err(ReadlineError::Eof) if is_first_line => Ok(Entered::End),
            Err(ReadlineError::Interrupted) if is_first_line && self.was_empty.load(Ordering::Relaxed) => {
                Ok(Entered::Interrupt)
            }
            Err(ReadlineError::Eof | ReadlineError::Interrupted | ReadlineError::Signal(_)) => Ok(Entered::Cancelled),
            Err(ReadlineError::Io(error)) if error.kind() == io::ErrorKind::InvalidData => {
                eprintln!("usage: the line is not valid UTF-8; write other bytes as $'\\xNN'");
                Ok(Entered::Cancelled)
            }
            Err(error) => Err(io::Error::other(error)),
        }
    }

    fn read_into(&mut self, text: &mut String, prompt: &str) -> rustyline::Result<()> {
        *text = self.read_line(prompt, Purpose::Command)?;

        let mut needs_advice = true;
        while let Some(mark) = ends::open_mark(text.as_bytes()) {
            if needs_advice && mark != '\\' {
                let advice = words::literal_advice(&mark.to_string());
                eprintln!("note: a {mark} quote is open; close it, or press Ctrl-C and {advice}");
            }
            let line = self.read_line(&format!("{mark}...> "), Purpose::Text)?;
            needs_advice = WAYS_OUT.iter().any(|word| word.eq_ignore_ascii_case(line.trim()));

            // A terminal that cannot edit lines keeps reading after Ctrl-C, so this line begins a new command.
            if self.above.is_none() && self.interrupts.has_arrived() {
                text.clear();
            } else {
                text.push('\n');
            }
            text.push_str(&line);
        }
        Ok(())
    }

    /// Returns the answer to `question`; `None` after Ctrl-C or Ctrl-D.
    pub(super) fn ask(&mut self, question: &str) -> Option<String> {
        let answer = self.read_line(question, Purpose::Text);
        if matches!(answer, Err(ReadlineError::Interrupted)) {
            self.interrupts.note_key();
        }
        answer.ok().filter(|_| !self.interrupts.has_arrived())
    }

    /// Drops the keys that the editor has read ahead, such as the rest of a paste that the terminal has not bracketed. At Ctrl-C
    /// the terminal drops only what it still holds itself.
    pub(super) fn discard_typed_ahead(&mut self) {
        if self.above.is_none() {
            return;
        }

        // The editor empties its buffer only when a line is interrupted. The first buffered key does that, or else the hooks do.
        self.editor.bind_sequence(Event::Any, Cmd::Interrupt);
        let _ = self.read_line("", Purpose::Discard);
        self.editor.unbind_sequence(Event::Any);
    }

    pub(super) fn clear_screen(&mut self) -> io::Result<()> {
        self.editor.clear_screen().map_err(io::Error::other)
    }

    fn read_line(&mut self, prompt: &str, purpose: Purpose) -> rustyline::Result<String> {
        self.interrupts.forget();
        if let Some(hooks) = self.editor.helper_mut() {
            hooks.purpose = purpose;
        }

        if self.above.is_none() && !io::stdout().is_terminal() {
            // The editor would write the prompt to the file of the answers.
            eprint!("{prompt}");
            return self.editor.readline("");
        }
        self.editor.readline(prompt)
    }

    fn keep_history(&mut self, line: &str) {
        // `user add NAME PASSWORD` is rejected, but the password is in the line.
        let may_have_password =
            |command| script::parse(command).is_err_and(|error| matches!(&*error.op, "user" | "auth"));
        let has_url_with_login = line.contains("import") && line.contains("://") && line.contains('@');
        if has_url_with_login
            || ends::commands(line.as_bytes()).any(may_have_password)
            || self.editor.add_history_entry(line).is_err()
        {
            return;
        }
        if let Some(history) = &self.history {
            // The REPL works without a history file.
            let _ = self.editor.append_history(history);
        }
    }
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
