//! The arguments of a command, and the forms of their values.

use std::collections::BTreeMap;
use std::time::Duration;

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
