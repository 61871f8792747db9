//! Writes the results of commands as text or JSON, and flushes each one, so that readers see it at once.

pub(crate) mod escape;
pub(crate) mod expiry;
pub(crate) mod json;
pub(crate) mod tally;
pub(crate) mod text;
pub(crate) mod units;

#[cfg(test)]
mod json_tests;
#[cfg(test)]
mod text_tests;

use std::any::Any;
use std::io::{self, Write};

use self::escape::{harmless, harmless_json};
use self::json::Json;
use self::text::Text;
use crate::error::{CommandError, Exit};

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

/// The result of a command, which can be written in both formats.
pub(crate) trait Report: Any + Send {
    /// The text form. If `is_terminal`, keys and values must be escaped.
    fn text(&self, is_terminal: bool) -> Text;

    /// The JSON form. Its fields and their order are a contract with the programs that read them.
    fn json(&self) -> Json;

    /// Whether the command ran and the answer was no, which is exit code 1.
    fn is_negative(&self) -> bool {
        false
    }

    fn exit(&self) -> Exit {
        if self.is_negative() { Exit::NEGATIVE } else { Exit::DONE }
    }

    /// Whether the text form is written even with `--output json`.
    fn is_always_text(&self) -> bool {
        false
    }
}

impl dyn Report {
    /// Returns the report if it is an `R`.
    pub(crate) fn downcast<R: Report>(&self) -> Option<&R> {
        (self as &dyn Any).downcast_ref()
    }
}

/// The final report of a command that has nothing more to say. It prints nothing in either format.
pub(crate) struct Finished;

impl Report for Finished {
    fn text(&self, _: bool) -> Text {
        Text::default()
    }

    fn json(&self) -> Json {
        Json::Null
    }

    fn is_always_text(&self) -> bool {
        true
    }
}

/// A remark for standard error, in either format.
pub(crate) struct Note(pub(crate) String);

impl Report for Note {
    fn text(&self, _: bool) -> Text {
        Text::note(format!("note: {}", self.0))
    }

    fn json(&self) -> Json {
        Json::Null
    }

    fn is_always_text(&self) -> bool {
        true
    }
}

/// How a command ended.
pub(crate) type Outcome = Result<Box<dyn Report>, CommandError>;

/// Receives the reports that a command makes while it runs, such as the events of a watch.
pub(crate) trait Sink: Send {
    fn form(&self) -> Form;

    /// Whether a person reads the reports. Only then may a listing stop unasked: a program would miss the note that says so.
    fn is_screen(&self) -> bool {
        false
    }

    /// Passes a report on, and returns whether reports are still being read.
    fn send(&mut self, report: &dyn Report) -> bool;
}

/// A sink that writes to an [`Output`], and keeps the error if it cannot.
pub(crate) struct OutputSink<'a, Out, Notes> {
    output: &'a mut Output<Out, Notes>,
    written: io::Result<()>,
}

impl<'a, Out, Notes> OutputSink<'a, Out, Notes> {
    pub(crate) const fn new(output: &'a mut Output<Out, Notes>) -> Self {
        Self { output, written: Ok(()) }
    }

    pub(crate) fn finish(self) -> io::Result<()> {
        self.written
    }
}

impl<Out: Write + Send, Notes: Write + Send> Sink for OutputSink<'_, Out, Notes> {
    fn form(&self) -> Form {
        self.output.form
    }

    fn is_screen(&self) -> bool {
        self.output.terminal.out && self.output.form == Form::Text
    }

    fn send(&mut self, report: &dyn Report) -> bool {
        if self.written.is_ok() {
            self.written = self.output.write_report(report).map(drop);
        }
        self.written.is_ok()
    }
}

/// Writes results and errors.
pub struct Output<Out, Notes> {
    form: Form,
    terminal: Terminal,
    out: Out,
    notes: Notes,
}

/// Each method that writes returns the exit code for what it wrote. It fails with [`io::ErrorKind::BrokenPipe`] if the reader
/// is gone.
impl<Out: Write, Notes: Write> Output<Out, Notes> {
    /// Results go to `out`. In text form, notes and errors go to `notes`.
    pub const fn new(form: Form, terminal: Terminal, out: Out, notes: Notes) -> Self {
        Self { form, terminal, out, notes }
    }

    pub(crate) fn write_outcome(&mut self, outcome: &Outcome) -> io::Result<Exit> {
        match outcome {
            Ok(report) => self.write_report(&**report),
            Err(error) => self.write_error(error),
        }
    }

    fn write_report(&mut self, report: &dyn Report) -> io::Result<Exit> {
        if self.form == Form::Text || report.is_always_text() {
            self.write_text(&report.text(self.terminal.out))?;
        } else {
            self.write_json(&report.json())?;
        }
        Ok(report.exit())
    }

    pub(crate) fn write_error(&mut self, error: &CommandError) -> io::Result<Exit> {
        match self.form {
            Form::Text => self.write_text(&Text::note(error_text(error, self.terminal.colour)))?,
            Form::Json => self.write_json(&json::error(error))?,
        }
        Ok(error.exit())
    }

    fn write_text(&mut self, text: &Text) -> io::Result<()> {
        self.out.write_all(&text.out)?;
        // On a terminal the note must follow the result.
        self.out.flush()?;

        if !text.note.is_empty() {
            writeln!(self.notes, "{}", text.note)?;
        }
        self.notes.flush()
    }

    fn write_json(&mut self, object: &Json) -> io::Result<()> {
        let line = object.to_string();
        writeln!(self.out, "{}", if self.terminal.out { harmless_json(&line) } else { line })?;
        self.out.flush()
    }
}

fn error_text(error: &CommandError, has_colour: bool) -> String {
    let (red, plain) = if has_colour { ("\u{1b}[31m", "\u{1b}[0m") } else { ("", "") };
    let doubt = if error.writes && error.maybe_applied { " (may have been applied)" } else { "" };
    let advice = match (error.resume, error.oldest) {
        (Some(resume), None) => format!("\nresume the watch with --from {resume}"),
        (Some(_), Some(oldest)) => format!("\nthe watch can only resume after a gap, with --from {oldest}"),
        (None, _) => String::new(),
    };

    let name = if error.is_cancelled { "cancelled" } else { error.name() };
    format!("{red}{name}:{plain} {}{doubt}{advice}", harmless(&error.message))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::keys::kv::Swapped;
    use crate::error::FailureKind;

    fn written(form: Form, terminal: Terminal, outcome: &Outcome) -> (String, String, Exit) {
        let (mut out, mut notes) = (Vec::new(), Vec::new());
        let exit = Output::new(form, terminal, &mut out, &mut notes).write_outcome(outcome).unwrap();
        (String::from_utf8(out).unwrap(), String::from_utf8(notes).unwrap(), exit)
    }

    fn failure() -> Outcome {
        let timeout = CommandError::new(FailureKind::Timeout, r"no \' answer".to_owned() + "\u{1b}");
        Err(CommandError { op: "set".to_owned(), writes: true, maybe_applied: true, ..timeout })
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
        let ended = CommandError { resume: Some(14), ..CommandError::new(FailureKind::NoLeader, "why") };
        let notes = |error| written(Form::Text, Terminal::default(), &Err(error)).1;
        assert_eq!(notes(ended.clone()), "no_leader: why\nresume the watch with --from 14\n");
        assert_eq!(
            notes(CommandError { kind: FailureKind::Compacted, oldest: Some(20), ..ended }),
            "compacted: why\nthe watch can only resume after a gap, with --from 20\n"
        );
    }

    #[test]
    fn answers_in_text_leave_standard_error_empty() {
        let (out, notes, exit) =
            written(Form::Text, Terminal::default(), &Ok(Box::new(Swapped { swapped: false, revision: 3 })));
        assert_eq!((out.as_str(), notes.as_str()), ("not swapped: the value differs; revision 3\n", ""));
        assert_eq!(exit, Exit::NEGATIVE);
    }
}
