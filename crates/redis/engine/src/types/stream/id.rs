//! The ID of an entry, and the ways in which a request may write one.

use redis_resp::{Reply, parse_integer};

use crate::error::{Error, Result};

pub(crate) const INVALID_ID: Error = Error::fixed("ERR Invalid stream ID specified as stream command argument");

/// Redis refuses a longer text, even if it consists of leading zeros.
const MAX_TEXT_BYTES: usize = 127;

/// Milliseconds in the upper half, and a sequence number in the lower.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Id(pub(super) u128);

impl Id {
    /// No entry has it.
    pub(crate) const ZERO: Self = Self(0);
    pub(crate) const MAX: Self = Self(u128::MAX);

    pub(crate) const fn new(ms: u64, sequence: u64) -> Self {
        Self((ms as u128) << 64 | sequence as u128)
    }

    pub(crate) const fn ms(self) -> u64 {
        (self.0 >> 64) as u64
    }

    pub(crate) const fn sequence(self) -> u64 {
        self.0 as u64
    }

    pub(crate) fn next(self) -> Option<Self> {
        self.0.checked_add(1).map(Self)
    }

    pub(crate) fn previous(self) -> Option<Self> {
        self.0.checked_sub(1).map(Self)
    }

    /// Reads `5-1`, or `5` for `5-0`.
    pub(crate) fn parse(text: &[u8]) -> Result<Self> {
        Self::parse_with(text, 0)
    }

    /// The same, and `-` or `+` for the least and the greatest.
    pub(crate) fn parse_bound(text: &[u8], missing_sequence: u64) -> Result<Self> {
        match text {
            b"-" => Ok(Self::ZERO),
            b"+" => Ok(Self::MAX),
            _ => Self::parse_with(text, missing_sequence),
        }
    }

    /// Reads the start of a range, which `(` excludes, and returns the least ID within the range.
    pub(crate) fn parse_start(text: &[u8]) -> Result<Self> {
        let Some(excluded) = text.strip_prefix(b"(") else { return Self::parse_bound(text, 0) };
        Self::parse(excluded)?.next().ok_or(Error::fixed("ERR invalid start ID for the interval"))
    }

    /// Reads the end of a range, which `(` excludes, and returns the greatest ID within the range.
    pub(crate) fn parse_end(text: &[u8]) -> Result<Self> {
        let Some(excluded) = text.strip_prefix(b"(") else { return Self::parse_bound(text, u64::MAX) };
        let previous = Self::parse_with(excluded, u64::MAX)?.0.checked_sub(1);
        previous.map(Self).ok_or(Error::fixed("ERR invalid end ID for the interval"))
    }

    fn parse_with(text: &[u8], missing_sequence: u64) -> Result<Self> {
        let mut parts = text.splitn(2, |byte| *byte == b'-').map(parse_part);
        match (parts.next().flatten(), parts.next().unwrap_or(Some(missing_sequence))) {
            (Some(ms), Some(sequence)) if text.len() <= MAX_TEXT_BYTES => Ok(Self::new(ms, sequence)),
            _ => Err(INVALID_ID),
        }
    }

    pub(crate) fn text(self) -> String {
        format!("{}-{}", self.ms(), self.sequence())
    }
}

/// Unlike other integers, the parts of an ID may begin with spaces, a sign and zeros, because Redis reads them with `strtoull`.
fn parse_part(text: &[u8]) -> Option<u64> {
    if let Some(number) = parse_integer(text) {
        return number.try_into().ok();
    }
    let text = str::from_utf8(text.trim_ascii_start()).ok()?;
    match text.strip_prefix('-') {
        Some(digits) if !digits.starts_with('+') => digits.parse().ok().map(u64::wrapping_neg),
        _ => text.parse().ok(),
    }
}

impl From<Id> for Reply {
    fn from(id: Id) -> Self {
        id.text().into()
    }
}
