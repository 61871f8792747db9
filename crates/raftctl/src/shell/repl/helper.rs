//! The hooks of the line editor.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::process::{Signal, getpid, kill_process};
use rustyline::completion::{Completer, Pair};
use rustyline::highlight::{CmdKind, Highlighter};
use rustyline::hint::{Hint, Hinter};
use rustyline::{Context, Helper, Validator};

use super::choices::Choices;
use super::keys::LiveKeys;
use super::line::{self, Expected, Part};
use super::observer::{Observer, PROMPT_END};

/// Why a line is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Command,
    /// An answer, or the continuation of a command.
    Text,
    /// To empty the editor's buffer. It must not wait for a key.
    Discard,
}

/// Completes, hints and colours the line.
#[derive(Helper, Validator)]
pub(super) struct EditorHooks {
    keys: LiveKeys,
    observer: Observer,
    has_colour: bool,
    pub(super) purpose: Purpose,
    /// Whether the editor shows the prompt of Ctrl-R, which is its only sign of a search.
    pub(super) is_searching: Arc<AtomicBool>,
}

impl EditorHooks {
    pub(super) fn new(keys: LiveKeys, observer: Observer, has_colour: bool) -> Self {
        Self { keys, observer, has_colour, purpose: Purpose::Command, is_searching: Arc::default() }
    }
}

fn coloured(text: &str, part: Part) -> String {
    let code = match part {
        Part::Command => "1",
        Part::Unknown => "31",
        Part::Flag => "36",
        Part::Quoted => "33",
        Part::Plain => return text.to_owned(),
    };
    format!("\u{1b}[{code}m{text}\u{1b}[0m")
}

impl Completer for EditorHooks {
    type Candidate = Pair;

    fn complete(&self, line: &str, position: usize, _: &Context<'_>) -> rustyline::Result<(usize, Vec<Pair>)> {
        if self.purpose != Purpose::Command {
            return Ok((position, Vec::new()));
        }

        let (start, expected) = line::expected(line.get(..position).unwrap_or(line));
        let pair = |word: String| Pair { replacement: format!("{word} "), display: word };
        let candidates = match expected {
            Expected::Words(words) => words.into_iter().map(|word| pair(word.to_owned())).collect(),
            Expected::Key { prefix, may_be_flag } => self.keys.with_prefix(&prefix).candidates(&prefix, may_be_flag),
            Expected::File(prefix) => Choices::of_files(&prefix).candidates(&prefix, false),
            Expected::Node => {
                let word = line.get(start..position).unwrap_or_default();
                let name = |id| if word.starts_with('n') { format!("n{id}") } else { format!("{id}") };
                self.observer.nodes().into_iter().map(name).filter(|name| name.starts_with(word)).map(pair).collect()
            }
            Expected::Anything => Vec::new(),
        };
        Ok((start, candidates))
    }
}

/// The dim text after the cursor.
pub(super) enum Suggestion {
    /// The rest of a command's name, which the right arrow accepts.
    Name(String),
    /// Placeholders, which are only to be read.
    Usage(String),
}

impl Hint for Suggestion {
    fn display(&self) -> &str {
        let (Self::Name(text) | Self::Usage(text)) = self;
        text
    }

    fn completion(&self) -> Option<&str> {
        matches!(self, Self::Name(_)).then(|| self.display())
    }
}

impl Hinter for EditorHooks {
    type Hint = Suggestion;

    fn hint(&self, line: &str, position: usize, _: &Context<'_>) -> Option<Suggestion> {
        if self.purpose == Purpose::Discard {
            // This hook runs when the editor has taken over SIGINT, and before it waits. If this fails, a key ends the wait.
            let _ = kill_process(getpid(), Signal::INT);
        }

        // Without colour a hint looks like typed text.
        if self.purpose != Purpose::Command || position < line.len() || !self.has_colour {
            return None;
        }
        let text = line::hint(line)?;
        Some(if line.ends_with(char::is_whitespace) { Suggestion::Usage(text) } else { Suggestion::Name(text) })
    }
}

impl Highlighter for EditorHooks {
    fn highlight<'l>(&self, line: &'l str, _: usize) -> Cow<'l, str> {
        if !self.has_colour || self.purpose != Purpose::Command {
            return Cow::Borrowed(line);
        }
        Cow::Owned(line::parts(line).into_iter().map(|(text, part)| coloured(text, part)).collect())
    }

    /// Replaces the prompt by the current one. The prompts of questions and history searches stay.
    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, is_default: bool) -> Cow<'b, str> {
        self.is_searching.store(prompt.contains("i-search)"), Ordering::Relaxed);

        let prompt = match prompt.ends_with(PROMPT_END) {
            true if is_default => Cow::Owned(self.observer.prompt_in_place_of(prompt)),
            true | false => Cow::Borrowed(prompt),
        };
        if self.has_colour { Cow::Owned(format!("\u{1b}[32m{prompt}\u{1b}[0m")) } else { prompt }
    }

    fn highlight_hint<'h>(&self, hint: &'h str) -> Cow<'h, str> {
        Cow::Owned(format!("\u{1b}[2m{hint}\u{1b}[0m"))
    }

    fn highlight_char(&self, _: &str, _: usize, kind: CmdKind) -> bool {
        self.has_colour && !matches!(kind, CmdKind::MoveCursor)
    }
}
