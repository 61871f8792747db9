//! The arguments of a command, and the forms of their values.

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::time::Duration;

use bytes::Bytes;
use kv_client::{Keys, LeaseId};
use kv_store::MAX_TTL_MS;

use crate::words::printable;

/// What follows the name of a command.
#[derive(Debug, Default)]
pub struct Arguments {
    pub(crate) words: Vec<Vec<u8>>,
    /// The number of words before `--`, if there is one.
    pub(crate) literal_from: Option<usize>,
    pub(crate) flags: BTreeMap<&'static str, Vec<u8>>,
}

impl Arguments {
    /// The positional argument at `place`, counted from 0.
    #[must_use]
    pub fn word(&self, place: usize) -> Option<&[u8]> {
        self.words.get(place).map(Vec::as_slice)
    }

    /// Whether the positional argument at `place` follows `--`, so that `-` has no special meaning.
    #[must_use]
    pub fn is_literal(&self, place: usize) -> bool {
        self.literal_from.is_some_and(|first| place >= first)
    }

    /// Whether the flag `name` is set.
    #[must_use]
    pub fn has(&self, name: &str) -> bool {
        self.flags.contains_key(name)
    }

    /// The value of the flag `name`.
    #[must_use]
    pub fn value(&self, name: &str) -> Option<&[u8]> {
        self.flags.get(name).map(Vec::as_slice)
    }

    /// The value of the flag `name` as a number from `least` to `most`, or `default`.
    ///
    /// # Errors
    /// Names the valid range.
    pub fn number(&self, name: &str, default: u64, least: u64, most: u64) -> Result<u64, String> {
        let Some(value) = self.value(name) else { return Ok(default) };
        let number = std::str::from_utf8(value).ok().and_then(|text| text.parse().ok());
        number
            .filter(|number| (least..=most).contains(number))
            .ok_or_else(|| format!("invalid {name} {}: expected a number from {least} to {most}", printable(value)))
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
        let key = self.word(0).unwrap_or_default();
        if key.is_empty() { Err("the key is empty".to_owned()) } else { Ok(key.to_vec()) }
    }

    /// The value of `--rev`.
    pub(crate) fn revision(&self) -> Result<Option<u64>, String> {
        let revision = self.number("--rev", 0, 0, u64::MAX)?;
        Ok(self.has("--rev").then_some(revision))
    }
}

/// Parses a TTL, in milliseconds.
pub(crate) fn time_to_live(text: &[u8]) -> Result<u64, String> {
    let ttl = std::str::from_utf8(text).ok().and_then(duration);
    let ttl_ms = ttl.and_then(|ttl| u64::try_from(ttl.as_millis()).ok());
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

/// The keys with `prefix` from `from` on, and before `to`.
pub(crate) fn keys_within(prefix: &[u8], from: Option<&[u8]>, to: Option<&[u8]>) -> Result<Keys, String> {
    let from = from.unwrap_or_default();
    if let Some(to) = to.filter(|to| *to <= from) {
        return Err(format!("the range is empty: --to {} must sort after its start", printable(to)));
    }
    let ends = [Keys::Prefix(Bytes::copy_from_slice(prefix)).end(), to.map(Bytes::copy_from_slice)];
    Ok(Keys::range(Bytes::copy_from_slice(from.max(prefix)), ends.into_iter().flatten().min()))
}

/// Parses a time such as `500ms`, `10s`, `5m` or `1h`.
pub(crate) fn duration(text: &str) -> Option<Duration> {
    let digits = text.find(|character: char| !character.is_ascii_digit())?;
    let (number, unit) = text.split_at_checked(digits)?;
    let unit_ms: u64 = match unit {
        "ms" => 1,
        "s" => 1_000,
        "m" => 60_000,
        "h" => 3_600_000,
        _ => return None,
    };
    number.parse::<u64>().ok()?.checked_mul(unit_ms).map(Duration::from_millis)
}
