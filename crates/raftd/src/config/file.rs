//! The configuration file: TOML with one key per setting, in which `_` and `-` are interchangeable. A byte order mark,
//! CRLF line ends and an empty file are accepted; an unknown key, a repeated key and a value of the wrong type are not.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, Read};
use std::ops::Range;
use std::path::Path;

use raftd_syntax::path::refuse_tilde;
use toml::de::{DeInteger, DeTable, DeValue};

use super::error::FileError;
use super::names;
use super::row::Row;
use super::source::{Origin, Value, Values};
use super::syntax::{FILE, HIDDEN, Kind};
use super::table::TABLE;
use crate::units::shorten;

/// No configuration comes near this size, but a file that was named by mistake might.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// Reads the file at `path`.
pub(super) fn read(path: &Path) -> Result<Values, FileError> {
    parse(path, &read_bytes(path)?)
}

/// Reads `bytes`, the content of the file at `path`.
pub(super) fn parse(path: &Path, bytes: &[u8]) -> Result<Values, FileError> {
    Source { path, text: &decode(path, bytes)? }.settings()
}

/// Reads a configuration file of any syntax.
pub(super) fn read_text(path: &Path) -> Result<String, FileError> {
    decode(path, &read_bytes(path)?).map(Cow::into_owned)
}

fn decode<'a>(path: &Path, bytes: &'a [u8]) -> Result<Cow<'a, str>, FileError> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);

    let is_flawed = |line: &str| line.contains('\0') || (is_malformed && line.contains(char::REPLACEMENT_CHARACTER));
    match text.lines().position(is_flawed) {
        Some(lines_before) => Err(FileError::NotUnicode { path: path.to_owned(), line: lines_before + 1 }),
        None => Ok(text),
    }
}

fn read_bytes(path: &Path) -> Result<Vec<u8>, FileError> {
    let unreadable = |source: io::Error| FileError::Unreadable { path: path.to_owned(), source };
    let file = refuse_tilde(path.to_owned()).map_err(io::Error::other).and_then(File::open).map_err(unreadable)?;
    if file.metadata().map_err(unreadable)?.is_dir() {
        return Err(FileError::Directory { path: path.to_owned() });
    }
    let mut bytes = Vec::new();
    // Not by the file's size, which a pipe or a device does not have.
    let read = file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes).map_err(unreadable)?;
    if read as u64 > MAX_FILE_BYTES {
        return Err(FileError::TooLarge { path: path.to_owned(), limit_bytes: MAX_FILE_BYTES });
    }
    Ok(bytes)
}

/// A file's text, and its name for errors.
struct Source<'a> {
    path: &'a Path,
    text: &'a str,
}

impl Source<'_> {
    fn settings(&self) -> Result<Values, FileError> {
        let mut table = DeTable::parse(self.text).map_err(|error| self.syntax(&error))?;
        let base = self.take_base_of_paths(table.get_mut())?;
        // In the order of the file, so that the first error in it is reported.
        let mut items: Vec<_> = table.get_ref().iter().collect();
        items.sort_by_key(|(key, _)| key.span().start);
        let mut values = Values::new();
        for (name, value) in items {
            let line = self.line_at(&name.span());
            let row = names::find(name.get_ref()).ok_or_else(|| self.unknown_key(name.get_ref(), line))?;
            let text = value_text(row.kind, value.get_ref())
                .map_err(|wanted| self.wrong_type(row, line, wanted, value.get_ref()))?;
            // An invalid path stays as it is, since the base would hide it from the parser.
            let is_path = row.kind == Kind::Path && FILE.parse(text.as_ref()).is_ok();
            let text = if is_path { base.join(text).into() } else { text.into() };
            let origin = Origin::File { path: self.path.to_owned(), line };
            if values.insert(row.name, Value { text, origin }).is_some() {
                return Err(self.duplicate(row, line));
            }
        }
        Ok(values)
    }

    /// Returns where relative paths begin. The key that says so is no setting, as it concerns only this file.
    fn take_base_of_paths(&self, table: &mut DeTable<'_>) -> Result<&Path, FileError> {
        let working_directory = Path::new("");
        let Some(value) = table.remove("relative-to-file").or_else(|| table.remove("relative_to_file")) else {
            return Ok(working_directory);
        };
        match value.get_ref().as_bool() {
            Some(true) => Ok(self.path.parent().unwrap_or(working_directory)),
            Some(false) => Ok(working_directory),
            None => Err(self.wrong(self.line_at(&value.span()), "expected true or false")),
        }
    }

    fn unknown_key(&self, name: &str, line: usize) -> FileError {
        let suggestion = names::suggest(name);
        FileError::UnknownKey { path: self.path.to_owned(), line, key: shorten(name), suggestion }
    }

    fn wrong_type(&self, row: &Row, line: usize, wanted: &'static str, found: &DeValue<'_>) -> FileError {
        let found = with_article(found.type_str());
        FileError::WrongType { path: self.path.to_owned(), line, setting: row.name, wanted, found }
    }

    fn duplicate(&self, row: &Row, line: usize) -> FileError {
        FileError::Duplicate { path: self.path.to_owned(), line, setting: row.name }
    }

    fn syntax(&self, error: &toml::de::Error) -> FileError {
        self.wrong(self.line_at(&error.span().unwrap_or_default()), &error.message().replace('\n', ", "))
    }

    fn wrong(&self, line: usize, message: &str) -> FileError {
        let text = self.text.lines().nth(line - 1).unwrap_or_default();
        let may_have_secret = text.replace('_', "-").contains(TABLE.redis_password.name);
        let text = if may_have_secret { HIDDEN } else { text };
        FileError::Syntax { path: self.path.to_owned(), line, message: message.to_owned(), text: shorten(text.trim()) }
    }

    /// The line of a place in the text, from 1.
    fn line_at(&self, span: &Range<usize>) -> usize {
        1 + self.text.bytes().take(span.start).filter(|byte| *byte == b'\n').count()
    }
}

/// Returns the value as it would be written on the command line, or else the type that was expected.
fn value_text(kind: Kind, value: &DeValue<'_>) -> Result<String, &'static str> {
    let string = || value.as_str().map(str::to_owned);
    let integer = || value.as_integer().and_then(decimal);
    let (text, wanted) = match kind {
        Kind::Number => (integer(), "an integer"),
        Kind::Size => (integer().or_else(string), "an integer or a string such as \"64MiB\""),
        Kind::Duration => (string(), "a string such as \"30ms\""),
        Kind::Age => (integer().or_else(string), "a string such as \"24h\", or 0"),
        Kind::Switch => (value.as_bool().map(|is_on| is_on.to_string()), "true or false"),
        Kind::List | Kind::RepeatableList => (string().or_else(|| joined(value)), "a string or an array of strings"),
        Kind::DurationRange | Kind::Path | Kind::Secret | Kind::Text => (string(), "a string"),
    };
    text.ok_or(wanted)
}

/// Converts an integer of any base to decimal digits. One that is too large is left as it is, and the parser of numbers
/// rejects it.
fn decimal(integer: &DeInteger<'_>) -> Option<String> {
    match i128::from_str_radix(integer.as_str(), integer.radix()) {
        Ok(number) => Some(number.to_string()),
        Err(_) => Some(integer.as_str().to_owned()),
    }
}

/// The items of an array of strings, separated by commas.
fn joined(value: &DeValue<'_>) -> Option<String> {
    let items: Option<Vec<&str>> = value.as_array()?.iter().map(|item| item.get_ref().as_str()).collect();
    Some(items?.join(","))
}

fn with_article(kind: &'static str) -> &'static str {
    match kind {
        "string" => "a string",
        "integer" => "an integer",
        "float" => "a float",
        "boolean" => "a boolean",
        "datetime" => "a date",
        "array" => "an array of other values",
        "table" => "a table",
        other => other,
    }
}
