//! The hooks of the line editor.

use std::borrow::Cow;

use rustyline::completion::{Completer, Pair};
use rustyline::highlight::{CmdKind, Highlighter};
use rustyline::hint::Hinter;
use rustyline::validate::{ValidationContext, ValidationResult, Validator};
use rustyline::{Context, Helper};

use super::keys::LiveKeys;
use super::line::{self, Expected, Part};
use super::observer::{Observer, PROMPT_END};
use crate::words;

/// Completes, hints, colours and validates the line.
#[derive(Helper)]
pub(super) struct EditorHooks {
    keys: LiveKeys,
    observer: Observer,
    has_colour: bool,
}

impl EditorHooks {
    pub(super) const fn new(keys: LiveKeys, observer: Observer, has_colour: bool) -> Self {
        Self { keys, observer, has_colour }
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
        let (start, expected) = line::expected(line.get(..position).unwrap_or(line));
        let candidates = match expected {
            Expected::Words(words) => words.into_iter().map(str::to_owned).collect(),
            Expected::Key(prefix) => self.keys.with_prefix(&prefix).iter().map(|key| words::quote(key)).collect(),
            Expected::Anything => Vec::new(),
        };
        let pair = |word: String| Pair { replacement: format!("{word} "), display: word };
        Ok((start, candidates.into_iter().map(pair).collect()))
    }
}

impl Hinter for EditorHooks {
    type Hint = String;

    fn hint(&self, line: &str, position: usize, _: &Context<'_>) -> Option<String> {
        // Without colour a hint looks like typed text.
        if position < line.len() || !self.has_colour { None } else { line::hint(line) }
    }
}

impl Highlighter for EditorHooks {
    fn highlight<'l>(&self, line: &'l str, _: usize) -> Cow<'l, str> {
        if !self.has_colour {
            return Cow::Borrowed(line);
        }
        Cow::Owned(line::parts(line).into_iter().map(|(text, part)| coloured(text, part)).collect())
    }

    /// Replaces the prompt by the current one. The prompts of questions and history searches stay.
    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, is_default: bool) -> Cow<'b, str> {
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

impl Validator for EditorHooks {
    fn validate(&self, context: &mut ValidationContext<'_>) -> rustyline::Result<ValidationResult> {
        let is_unfinished = line::is_unfinished(context.input());
        Ok(if is_unfinished { ValidationResult::Incomplete } else { ValidationResult::Valid(None) })
    }
}
