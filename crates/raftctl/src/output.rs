//! Writes answers as text or JSON, and flushes each one, so that readers see it at once.

pub(crate) mod escape;
pub(crate) mod progress;
pub(crate) mod units;

use std::io::{self, Write};

use crate::answer::Answer;
use crate::escape::{harmless, harmless_json};
use crate::failure::{Exit, Failed, Failure};
use crate::json;
use crate::reply::Reply;
use crate::text;

/// The output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Form {
    /// For people and pipes.
    Text,
    /// One line per command, for programs.
    Json,
}

/// Properties of standard output and standard error.
#[derive(Clone, Copy, Debug, Default)]
pub struct Terminal {
    /// Whether standard output is a terminal.
    pub out: bool,
    /// Whether standard error is a terminal that shows colour.
    pub colour: bool,
}

/// Whether colour is allowed: `NO_COLOR` is unset or empty.
pub(crate) fn wants_colour() -> bool {
    std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}

/// Writes answers.
pub struct Output<Out, Notes> {
    form: Form,
    terminal: Terminal,
    out: Out,
    notes: Notes,
}

impl<Out: Write, Notes: Write> Output<Out, Notes> {
    /// Answers go to `out`. In text form, notes and failures go to `notes`.
    pub const fn new(form: Form, terminal: Terminal, out: Out, notes: Notes) -> Self {
        Self { form, terminal, out, notes }
    }

    /// Writes and flushes one answer, and returns its exit code.
    ///
    /// # Errors
    /// If it cannot be written; [`io::ErrorKind::BrokenPipe`] if the reader is gone.
    pub fn write(&mut self, result: &Result<Answer, Failure>) -> io::Result<Exit> {
        self.write_reply(&result.clone().map(Reply::from).map_err(Failed::from))
    }

    /// Writes the answer to any request.
    ///
    /// # Errors
    /// As [`Output::write`].
    pub(crate) fn write_reply(&mut self, result: &Result<Reply, Failed>) -> io::Result<Exit> {
        match (self.form, result) {
            // `--raw` prints the value's bytes in either form, but failures in the requested one.
            (Form::Text, Ok(reply)) | (Form::Json, Ok(reply @ Reply::Answer(Answer::Get { raw: true, .. }, _))) => {
                self.write_text(reply)?;
            }
            // All its answers are written already.
            (Form::Json, Ok(Reply::Answer(Answer::Told, _))) => {}
            (Form::Text, Err(failure)) => self.write_failure(failure)?,
            (Form::Json, Ok(_) | Err(_)) => {
                let line = json::object_of(result).to_string();
                writeln!(self.out, "{}", if self.terminal.out { harmless_json(&line) } else { line })?;
            }
        }
        self.out.flush()?;
        Ok(match result {
            Ok(reply) => reply.exit(),
            Err(failure) => failure.exit(),
        })
    }

    fn write_text(&mut self, reply: &Reply) -> io::Result<()> {
        let text = text::render_reply(reply, self.terminal.out);
        self.out.write_all(&text.out)?;
        if !text.note.is_empty() {
            // On a terminal the note must follow the answer.
            self.out.flush()?;
            writeln!(self.notes, "{}", text.note)?;
        }
        self.notes.flush()
    }

    fn write_failure(&mut self, failed: &Failed) -> io::Result<()> {
        let failure = &failed.failure;
        self.out.flush()?;
        let (red, plain) = if self.terminal.colour { ("\u{1b}[31m", "\u{1b}[0m") } else { ("", "") };
        let doubt = if failure.maybe_applied == Some(true) { " (may have been applied)" } else { "" };
        let message = harmless(&failure.message);
        writeln!(self.notes, "{red}{}:{plain} {message}{doubt}", failed.name())?;
        match (failure.resume, failure.oldest) {
            (Some(resume), None) => writeln!(self.notes, "resume the watch with --from {resume}")?,
            (Some(_), Some(oldest)) => {
                writeln!(self.notes, "the watch can only resume after a gap, with --from {oldest}")?;
            }
            (None, _) => {}
        }
        self.notes.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::FailureKind;

    fn written(form: Form, terminal: Terminal, result: &Result<Answer, Failure>) -> (String, String, Exit) {
        let (mut out, mut notes) = (Vec::new(), Vec::new());
        let exit = Output::new(form, terminal, &mut out, &mut notes).write(result).unwrap();
        (String::from_utf8(out).unwrap(), String::from_utf8(notes).unwrap(), exit)
    }

    fn failure() -> Result<Answer, Failure> {
        let message = r"no \' answer".to_owned() + "\u{1b}";
        Err(Failure { maybe_applied: Some(true), ..Failure::unsent("set", true, FailureKind::Timeout, message) })
    }

    #[test]
    fn json_is_one_line_on_standard_output_also_for_failures() {
        let (out, notes, exit) = written(Form::Json, Terminal { out: true, colour: true }, &failure());
        let line = r#"{"ok":false,"op":"set","error":"timeout","message":"no \\' answer\u001b","maybe_applied":true}"#;
        assert_eq!((out, notes, exit), (format!("{line}\n"), String::new(), Exit(4)));
    }

    #[test]
    fn text_failures_go_to_standard_error_and_respect_no_color() {
        let (out, notes, exit) = written(Form::Text, Terminal::default(), &failure());
        assert_eq!(out, "");
        assert_eq!(notes, "timeout: no \\' answer\\u{1b} (may have been applied)\n");
        assert_eq!(exit, Exit(4));
        let (_, notes, _) = written(Form::Text, Terminal { out: true, colour: true }, &failure());
        assert!(notes.starts_with("\u{1b}[31mtimeout:\u{1b}[0m "));
    }

    #[test]
    fn a_watch_that_has_ended_says_where_it_can_resume() {
        let ended = Failure { resume: Some(14), ..Failure::unsent("watch", false, FailureKind::NoLeader, "why") };
        let notes = |failure| written(Form::Text, Terminal::default(), &Err(failure)).1;
        assert_eq!(notes(ended.clone()), "no_leader: why\nresume the watch with --from 14\n");
        assert_eq!(
            notes(Failure { kind: FailureKind::Compacted, oldest: Some(20), ..ended }),
            "compacted: why\nthe watch can only resume after a gap, with --from 20\n"
        );
    }

    #[test]
    fn answers_in_text_leave_standard_error_empty() {
        let (out, notes, exit) =
            written(Form::Text, Terminal::default(), &Ok(Answer::Swapped { swapped: false, revision: 3 }));
        assert_eq!((out.as_str(), notes.as_str()), ("not swapped: the value differs; revision 3\n", ""));
        assert_eq!(exit, Exit::NEGATIVE);
    }
}
