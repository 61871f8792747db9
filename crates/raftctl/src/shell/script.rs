//! Scripts: one command per line, one answer per command, in order.
//!
//! Blank lines and lines that begin with `#` are skipped. Lines end in LF or CR LF, which the last one may lack.
//! Of a line longer than [`MAX_LINE_BYTES`] only the beginning is kept, to name its command.

use std::io::{self, BufRead, Read as _, Write};

use super::parser::{self, Origin};
use crate::error::{CommandError, Exit, FailureKind};
use crate::output::{Outcome, Output};
use crate::spec::{Invocation, Spec};
use crate::{commands, hints, text_input, words};

/// The longest line, without its end: enough for the largest value with quoting.
pub(crate) const MAX_LINE_BYTES: usize = 3 << 20;

/// The bytes kept of a line that is too long.
const BEGINNING_BYTES: usize = 64;

/// A line of the script.
#[derive(Debug, PartialEq, Eq)]
enum Line {
    Whole(Vec<u8>),
    TooLong { beginning: Vec<u8> },
}

/// Runs all lines of `input`: parses each one, passes it to `execute` and writes the answer before it reads the next. Stops at
/// the first failure unless `keep_going`. Returns the exit code of the first failure, or 0.
///
/// A negative result (`"ok":true`, such as `get` of an absent key) is not a failure here.
///
/// # Errors
/// If answers cannot be written.
pub(crate) fn run<Out: Write, Notes: Write>(
    input: impl io::Read,
    keep_going: bool,
    output: &mut Output<Out, Notes>,
    mut execute: impl FnMut(Invocation, &mut Output<Out, Notes>) -> io::Result<Outcome>,
) -> io::Result<Exit> {
    let mut input = text_input::decoded(input);
    let mut first_failure = None;

    loop {
        let result = match next_line(&mut input) {
            Ok(None) => break,
            Ok(Some(line)) => match read(line) {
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
fn cut_short(error: io::Error, input: &mut impl BufRead) -> io::Error {
    let is_at_end = input.fill_buf().is_ok_and(<[u8]>::is_empty);
    if is_at_end { error } else { io::Error::other(format!("{error}; the rest of the script was not run")) }
}

/// Parses a line of the script.
fn read(line: Line) -> Result<Option<Invocation>, CommandError> {
    match line {
        Line::Whole(line) if hides_commands(&line) => {
            let message = r"lines end in CR alone; convert the script with `tr '\r' '\n'`, or write $'\r' in a value";
            Err(refusal(&line, FailureKind::Usage, message.to_owned()))
        }
        Line::Whole(line) => parse_line(&line),
        Line::TooLong { beginning } => {
            let message = format!("the line is longer than {MAX_LINE_BYTES} bytes");
            Err(refusal(&beginning, FailureKind::TooLarge, message))
        }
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

/// Parses a line of a script or the REPL; `None` if it is blank or a comment.
///
/// # Errors
/// If it is invalid, or only allowed as a single command.
pub(crate) fn parse_line(line: &[u8]) -> Result<Option<Invocation>, CommandError> {
    parse_any_line(line)?.map(check_fits_session).transpose()
}

/// Rejects a command that can only run on its own.
pub(super) fn check_fits_session(invocation: Invocation) -> Result<Invocation, CommandError> {
    match invocation.mode().only_alone() {
        Some(reason) => Err(invocation.spec.blame(CommandError::usage(reason))),
        None => Ok(invocation),
    }
}

/// As [`parse_line`], whatever the mode of the command.
pub(super) fn parse_any_line(line: &[u8]) -> Result<Option<Invocation>, CommandError> {
    let words = match words::split(line) {
        _ if line.trim_ascii_start().starts_with(b"#") => return Ok(None),
        Ok(words) if words.is_empty() => return Ok(None),
        Ok(words) => words,
        Err(error) => return Err(refusal(line, FailureKind::Usage, error.to_string())),
    };

    let invocation = parser::parse(&words, Origin::Session)?;
    Ok(Some(Invocation { note: words::has_bare_json(line).then(|| hints::BARE_JSON.to_owned()), ..invocation }))
}

/// The error of a line that cannot be split into words. Its first word names the command.
fn refusal(line: &[u8], kind: FailureKind, message: String) -> CommandError {
    CommandError { kind, ..parser::usage(command_of(line), message) }
}

fn command_of(line: &[u8]) -> Option<&'static Spec> {
    let name = line.trim_ascii_start().split(|byte| byte.is_ascii_whitespace()).next()?;
    commands::find(str::from_utf8(name).ok()?)
}

/// Reads the next line without its end; `None` at the end of the input.
fn next_line(input: &mut impl BufRead) -> io::Result<Option<Line>> {
    let longest = MAX_LINE_BYTES + b"\r\n".len();
    let mut line = Vec::new();
    if input.by_ref().take(longest as u64).read_until(b'\n', &mut line)? == 0 {
        return Ok(None);
    }

    if line.last() == Some(&b'\n') {
        line.pop();
    } else if line.len() == longest {
        input.skip_until(b'\n')?;
    }
    if line.len() <= MAX_LINE_BYTES + 1 && line.last() == Some(&b'\r') {
        line.pop();
    }

    if line.len() > MAX_LINE_BYTES {
        line.truncate(BEGINNING_BYTES);
        return Ok(Some(Line::TooLong { beginning: line }));
    }

    Ok(Some(Line::Whole(line)))
}

#[cfg(test)]
mod tests {
    use std::io::BufReader;

    use super::*;

    #[test]
    fn only_the_beginning_of_an_endless_line_is_kept() {
        let mut endless = BufReader::new(io::Read::take(io::repeat(b'y'), 64 << 20));
        let line = next_line(&mut endless).unwrap();
        assert_eq!(line, Some(Line::TooLong { beginning: vec![b'y'; BEGINNING_BYTES] }));
        assert_eq!(next_line(&mut endless).unwrap(), None);
    }
}
