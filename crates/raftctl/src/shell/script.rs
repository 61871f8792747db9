//! Scripts: commands as at the prompt, and one answer for each, in order.

pub(crate) mod reader;

use std::io::{self, Write};

use self::reader::{Input, MAX_COMMAND_BYTES, Reader};
use super::parser::{self, Origin};
use crate::error::{CommandError, Exit, FailureKind};
use crate::output::{Outcome, Output};
use crate::spec::{Invocation, Mode, Spec};
use crate::words::mistakes::QuotingMistake;
use crate::{commands, words};

const NEEDS_TERMINAL: &str = "an editor would read the rest of the script; use `set KEY --file FILE` here";

/// Runs all commands of `input`: parses each one, passes it to `execute` and writes the answer before it reads the next. Stops at
/// the first failure unless `keep_going`. Returns the exit code of the first failure, or 0.
///
/// A negative result (`"ok":true`, such as `get` of an absent key) is not a failure here.
///
/// # Errors
/// If answers cannot be written.
pub(crate) fn run<Out: Write, Notes: Write>(
    input: impl Input + 'static,
    keep_going: bool,
    output: &mut Output<Out, Notes>,
    mut execute: impl FnMut(Invocation, &mut Output<Out, Notes>) -> io::Result<Outcome>,
) -> io::Result<Exit> {
    let mut input = Reader::new(input);
    let mut first_failure = None;

    loop {
        let result = match input.next_command() {
            Ok(None) => break,
            Ok(Some(command)) => match read(&command) {
                Ok(None) => continue,
                Ok(Some(invocation)) => execute(invocation, output).map_err(|error| cut_short(error, &mut input))?,
                Err(error) => Err(error),
            },
            Err(error) => {
                let message = format!("cannot read standard input: {error}");
                let exit = output.write_error(&CommandError::usage(message))?;
                return Ok(first_failure.unwrap_or(exit));
            }
        };

        let exit = output.write_outcome(&result).map_err(|error| cut_short(error, &mut input))?;
        if result.is_err() {
            first_failure.get_or_insert(exit);
            if !keep_going {
                break;
            }
        }
    }

    Ok(first_failure.unwrap_or(Exit::DONE))
}

/// A reader that leaves early, as `head` does, is no failure by itself. It is one if the script has further lines.
fn cut_short(error: io::Error, input: &mut Reader) -> io::Error {
    if input.is_at_end() { error } else { io::Error::other(format!("{error}; the rest of the script was not run")) }
}

/// Parses a command of the script.
fn read(command: &[u8]) -> Result<Option<Invocation>, CommandError> {
    if command.len() > MAX_COMMAND_BYTES {
        let message = format!("the command is longer than {MAX_COMMAND_BYTES} bytes");
        return Err(refusal(command, FailureKind::TooLarge, message));
    }
    if hides_commands(command) {
        let message = r"lines end in CR alone; convert the script with `tr '\r' '\n'`, or write $'\r' in a value";
        return Err(refusal(command, FailureKind::Usage, message.to_owned()));
    }

    match parse(command)? {
        Some(invocation) if invocation.mode() == Mode::TakesTerminal => {
            Err(parser::usage(Some(invocation.spec), NEEDS_TERMINAL.to_owned()))
        }
        parsed => parsed.map(check_fits_session).transpose(),
    }
}

/// Whether `line` is several lines that end in CR, so that commands would become part of a comment or an argument. Any other CR
/// is an ordinary byte, as in a shell.
fn hides_commands(line: &[u8]) -> bool {
    let line = line.trim_ascii();
    if !line.contains(&b'\r') {
        return false;
    }
    if line.starts_with(b"#") {
        return line.split(|byte| *byte == b'\r').any(|part| !matches!(part.trim_ascii(), [] | [b'#', ..]));
    }

    let Ok((_, end)) = words::word_at(line, 0, |byte| byte == b'\r') else { return false };
    let rest = line.get(end..).unwrap_or_default().trim_ascii_start();
    rest.starts_with(b"#") || command_of(rest).is_some()
}

/// Rejects a command that can only run on its own.
pub(super) fn check_fits_session(invocation: Invocation) -> Result<Invocation, CommandError> {
    match invocation.mode().only_alone() {
        Some(reason) => Err(invocation.spec.blame(CommandError::usage(reason))),
        None => Ok(invocation),
    }
}

/// Parses a command of a script or the REPL; `None` if it is blank or a comment.
///
/// # Errors
/// If it is invalid, or would write something else than what was most likely meant.
pub(super) fn parse(line: &[u8]) -> Result<Option<Invocation>, CommandError> {
    let words = match words::split(line) {
        _ if line.trim_ascii_start().starts_with(b"#") => return Ok(None),
        Ok(words) if words.is_empty() => return Ok(None),
        Ok(words) => words,
        Err(error) => {
            let lines = line.trim_ascii().split(|byte| *byte == b'\n').count();
            let extent =
                if lines > 1 { format!("; none of the {lines} lines of this command has run") } else { String::new() };
            return Err(refusal(line, FailureKind::Usage, format!("{error}{extent}")));
        }
    };

    let invocation = parser::parse(&words, Origin::Session)?;
    match QuotingMistake::find(line) {
        // The other lines were most likely commands, which would be skipped in silence.
        Some(mistake @ QuotingMistake::JoinedLines { .. }) => Err(not_written(invocation.spec, mistake)),
        // A note would come too late for the value that is overwritten.
        Some(mistake) if mistake.loses_text() && invocation.spec.writes => Err(not_written(invocation.spec, mistake)),
        mistake => Ok(Some(Invocation { note: mistake.as_ref().map(QuotingMistake::to_string), ..invocation })),
    }
}

pub(super) fn not_written(spec: &Spec, mistake: QuotingMistake) -> CommandError {
    parser::usage(Some(spec), format!("nothing was written: {mistake}"))
}

/// The error of a line that cannot be split into words. Its first word names the command.
fn refusal(line: &[u8], kind: FailureKind, message: String) -> CommandError {
    CommandError { kind, ..parser::usage(command_of(line), message) }
}

fn command_of(line: &[u8]) -> Option<&'static Spec> {
    let name = line.trim_ascii_start().split(|byte| byte.is_ascii_whitespace()).next()?;
    commands::find(str::from_utf8(name).ok()?)
}
