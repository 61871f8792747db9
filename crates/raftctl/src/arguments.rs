//! The arguments of a command, and the forms of their values.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::num::NonZeroU64;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use kv_client::LeaseId;
use kv_store::MAX_TTL_MS;
use raftd_syntax::path::refuse_tilde;

use crate::words::printable;

/// What follows the name of a command.
#[derive(Debug, Default)]
pub(crate) struct Arguments {
    pub(crate) words: Vec<Vec<u8>>,
    /// The number of words before `--`, if there is one.
    pub(crate) literal_from: Option<usize>,
    pub(crate) flags: BTreeMap<&'static str, Vec<u8>>,
}

impl Arguments {
    /// The positional argument at `place`, counted from 0.
    #[must_use]
    pub(crate) fn word(&self, place: usize) -> Option<&[u8]> {
        self.words.get(place).map(Vec::as_slice)
    }

    /// Whether the positional argument at `place` follows `--`, so that `-` has no special meaning.
    #[must_use]
    pub(crate) fn is_literal(&self, place: usize) -> bool {
        self.literal_from.is_some_and(|first| place >= first)
    }

    /// Whether the flag `name` is set.
    #[must_use]
    pub(crate) fn has(&self, name: &str) -> bool {
        self.flags.contains_key(name)
    }

    /// The value of the flag `name`.
    #[must_use]
    pub(crate) fn value(&self, name: &str) -> Option<&[u8]> {
        self.flags.get(name).map(Vec::as_slice)
    }

    /// The value of the flag `name` as a number from `least` to `most`, or `default`.
    ///
    /// # Errors
    /// Names the valid range.
    pub(crate) fn number(&self, name: &str, default: u64, least: u64, most: u64) -> Result<u64, String> {
        Ok(self.optional_number(name, least, most)?.unwrap_or(default))
    }

    /// As [`Self::number`], for a flag without a default.
    pub(crate) fn optional_number(&self, name: &str, least: u64, most: u64) -> Result<Option<u64>, String> {
        let Some(value) = self.value(name) else { return Ok(None) };
        let invalid = || format!("invalid {name} {}: expected a number from {least} to {most}", printable(value));
        number(value).filter(|number| (least..=most).contains(number)).map(Some).ok_or_else(invalid)
    }

    /// The value of the flag `name` as a path.
    pub(crate) fn path(&self, name: &str) -> Result<Option<PathBuf>, String> {
        self.value(name).map(path).transpose().map_err(|error| format!("{name}: {error}"))
    }

    /// All positional arguments, in a form that slice patterns can match.
    pub(crate) fn positional(&self) -> Vec<&[u8]> {
        self.words.iter().map(Vec::as_slice).collect()
    }

    /// A positional argument that the command's row requires, so that the parser has already checked for it.
    pub(crate) fn required(&self, place: usize) -> &[u8] {
        self.word(place).unwrap_or_default()
    }

    /// Whether the positional argument at `place` is a `-` that stands for standard input or output.
    pub(crate) fn is_dash(&self, place: usize) -> bool {
        self.word(place) == Some(b"-") && !self.is_literal(place)
    }

    /// The file to create, which is the first positional argument.
    pub(crate) fn new_file(&self) -> Result<PathBuf, String> {
        let file = path(self.required(0))?;
        if file.file_name().is_none() {
            return Err("invalid FILE: expected the name of a file that does not exist".to_owned());
        }
        Ok(file)
    }

    /// Checks flags that exclude each other.
    pub(crate) fn at_most_one_of(&self, names: &[&str]) -> Result<(), String> {
        let mut given = names.iter().filter(|name| self.has(name));
        match (given.next(), given.next()) {
            (Some(one), Some(other)) => Err(format!("pass either {one} or {other}, not both")),
            _ => Ok(()),
        }
    }

    /// The key, which is the first positional argument.
    pub(crate) fn key(&self) -> Result<Vec<u8>, String> {
        let key = self.required(0);
        if key.is_empty() { Err("the key is empty".to_owned()) } else { Ok(key.to_vec()) }
    }

    /// The value of `--rev`.
    pub(crate) fn revision(&self) -> Result<Option<u64>, String> {
        self.optional_number("--rev", 0, u64::MAX)
    }
}

/// Parses a path. In a script or the REPL, no shell has seen it.
pub(crate) fn path(text: &[u8]) -> Result<PathBuf, String> {
    refuse_tilde(OsStr::from_bytes(text).into()).map_err(|error| error.to_string())
}

/// Parses a decimal number.
pub(crate) fn number<T: FromStr>(text: &[u8]) -> Option<T> {
    str::from_utf8(text).ok()?.parse().ok()
}

/// Parses `1`, or `n1` as the prompt and the logs name that node.
pub(crate) fn node_id(text: &[u8]) -> Result<u64, String> {
    let digits = if let [b'n' | b'N', digits @ ..] = text { digits } else { text };
    let id = number(digits).filter(|id| *id > 0);
    id.ok_or_else(|| format!("invalid node ID {}: expected one that `status` lists", printable(text)))
}

/// Parses a TTL, in milliseconds.
pub(crate) fn time_to_live(text: &[u8]) -> Result<u64, String> {
    let ttl_ms = duration(text).and_then(|ttl| u64::try_from(ttl.as_millis()).ok());
    ttl_ms
        .filter(|ttl_ms| (1..=MAX_TTL_MS).contains(ttl_ms))
        .ok_or_else(|| format!("invalid TTL {}: expected 1ms to a year, such as 500ms, 10s, 5m or 1h", printable(text)))
}

/// Parses a lease ID, as `lease grant` prints it.
pub(crate) fn lease_id(text: &[u8]) -> Result<LeaseId, String> {
    let id = std::str::from_utf8(text).ok().and_then(|text| u64::from_str_radix(text, 16).ok());
    let id = id.and_then(NonZeroU64::new).map(LeaseId);
    id.ok_or_else(|| format!("invalid lease ID {}: expected one that `lease grant` printed", printable(text)))
}

/// Parses a time such as `500ms`, `10s` or `1h30m`.
pub(crate) fn duration(text: &[u8]) -> Option<Duration> {
    raftd_syntax::units::parse_duration(str::from_utf8(text).ok()?).ok()
}
