//! Scripts: one command per line, one answer per command, in order.
//!
//! Blank lines and lines that begin with `#` are skipped. Lines end in LF or CR LF, which the last one may lack. The script may
//! begin with a byte-order mark. Of a line longer than [`MAX_LINE_BYTES`] only the beginning is kept, to name its command.

use std::io::{self, BufRead, Read as _, Write};

use crate::answer::Answer;
use crate::command::Command;
use crate::failure::{Exit, Failed, Failure, FailureKind};
use crate::output::Output;
use crate::reply::Reply;
use crate::request::Request;
use crate::{parse, table, words};

/// The longest line, without its end: enough for a value of 1 MiB with quoting.
pub const MAX_LINE_BYTES: usize = 3 << 20;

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
pub fn run<Out: Write, Notes: Write>(
    input: impl BufRead,
    keep_going: bool,
    output: &mut Output<Out, Notes>,
    mut execute: impl FnMut(Command, &mut Output<Out, Notes>) -> io::Result<Result<Answer, Failure>>,
) -> io::Result<Exit> {
    run_requests(input, keep_going, output, |request, output| match request.into_released() {
        Ok(command) => Ok(execute(command, output)?.map(Reply::from).map_err(Failed::from)),
        Err(failure) => Ok(Err(failure.into())),
    })
}

/// As [`run`], for any request.
///
/// # Errors
/// As [`run`].
pub(crate) fn run_requests<Out: Write, Notes: Write>(
    mut input: impl BufRead,
    keep_going: bool,
    output: &mut Output<Out, Notes>,
    mut execute: impl FnMut(Request, &mut Output<Out, Notes>) -> io::Result<Result<Reply, Failed>>,
) -> io::Result<Exit> {
    let mut first_failure = None;
    let mut is_first = true;
    loop {
        let line = next_line(&mut input);
        let line = if std::mem::take(&mut is_first) { line.and_then(without_mark) } else { line };
        let result = match line {
            Ok(None) => break,
            Ok(Some(line)) => match read(line) {
                Ok(None) => continue,
                Ok(Some(request)) => execute(request, output)?,
                Err(failure) => Err(failure.into()),
            },
            Err(error) => {
                let message = format!("cannot read standard input: {error}");
                let exit = output.write(&Err(Failure::unsent("", false, FailureKind::Usage, message)))?;
                return Ok(first_failure.unwrap_or(exit));
            }
        };
        let exit = output.write_reply(&result)?;
        if result.is_err() {
            first_failure.get_or_insert(exit);
            if !keep_going {
                break;
            }
        }
    }
    Ok(first_failure.unwrap_or(Exit::DONE))
}

/// Removes the byte-order mark that some editors write before the first line.
///
/// # Errors
/// If the script is UTF-16.
fn without_mark(line: Option<Line>) -> io::Result<Option<Line>> {
    let Some(Line::Whole(mut bytes)) = line else { return Ok(line) };
    // Also without a mark: no command has a zero byte among its first two.
    if let [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..] | [1..=0xFF, 0, ..] | [0, 1..=0xFF, ..] = *bytes {
        let message = "it is UTF-16; save it as UTF-8, or convert it with `iconv -f UTF-16 -t UTF-8`";
        return Err(io::Error::new(io::ErrorKind::InvalidData, message));
    }
    if bytes.starts_with("\u{feff}".as_bytes()) {
        bytes.drain(.."\u{feff}".len());
    }
    Ok(Some(Line::Whole(bytes)))
}

/// Parses a line of the script.
fn read(line: Line) -> Result<Option<Request>, Failure> {
    match line {
        Line::Whole(line) => read_request(&line),
        Line::TooLong { beginning } => {
            let message = format!("the line is longer than {MAX_LINE_BYTES} bytes");
            Err(refusal(&beginning, FailureKind::TooLarge, message))
        }
    }
}

/// Parses a line of a script or the REPL; `None` if it is blank or a comment.
///
/// # Errors
/// If it is invalid, or only allowed as a single command.
pub fn read_line(line: &[u8]) -> Result<Option<Command>, Failure> {
    read_request(line)?.map(Request::into_released).transpose()
}

/// As [`read_line`], for any request.
///
/// # Errors
/// As [`read_line`].
pub(crate) fn read_request(line: &[u8]) -> Result<Option<Request>, Failure> {
    let words = match words::split(line) {
        _ if line.trim_ascii_start().starts_with(b"#") => return Ok(None),
        Ok(words) if words.is_empty() => return Ok(None),
        Ok(words) => words,
        Err(error) => return Err(refusal(line, FailureKind::Usage, error.to_string())),
    };
    let request = parse::request(&words)?;
    match request.one_shot_only() {
        Some(reason) => Err(Failure::unsent(request.op(), request.writes(), FailureKind::Usage, reason)),
        None => Ok(Some(request)),
    }
}

/// The failure of a line that cannot be split into words. Its first word names the command.
fn refusal(line: &[u8], kind: FailureKind, message: String) -> Failure {
    let name = line.trim_ascii_start().split(|byte| byte.is_ascii_whitespace()).next().unwrap_or_default();
    let spec = std::str::from_utf8(name).ok().and_then(table::find);
    Failure::unsent(spec.map_or("", |spec| spec.name), spec.is_some_and(|spec| spec.writes), kind, message)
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
#[path = "../compat/script_tests.rs"]
mod tests;
