//! The arguments of a command, which it takes one after the other.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use redis_resp::{parse_double, parse_integer};

use crate::error::{Error, NOT_AN_INTEGER, NOT_POSITIVE, Result, SYNTAX};
use crate::long_double::LongDouble;

/// Longer than any keyword. An argument can have megabytes, which need not be converted to see that it is none.
const MAX_KEYWORD_BYTES: usize = 32;

#[derive(Clone, Debug)]
pub(crate) struct Args<'a> {
    /// The name in the command's row, such as `get` or `client|id`.
    pub(crate) command: &'static str,
    /// The whole request.
    pub(crate) request: &'a [Bytes],
    rest: &'a [Bytes],
}

impl<'a> Args<'a> {
    pub(crate) fn new(command: &'static str, request: &'a [Bytes]) -> Self {
        let names = if command.contains('|') { 2 } else { 1 };
        Self { command, request, rest: request.get(names..).unwrap_or_default() }
    }

    /// How many are left.
    pub(crate) const fn len(&self) -> usize {
        self.rest.len()
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    pub(crate) fn optional(&mut self) -> Option<&'a Bytes> {
        self.rest.split_off_first()
    }

    /// Takes the next one. If there is none, that is a syntax error.
    pub(crate) fn bytes(&mut self) -> Result<&'a Bytes> {
        self.optional().ok_or(SYNTAX)
    }

    /// Takes the last one.
    pub(crate) fn last(&mut self) -> Result<&'a Bytes> {
        self.rest.split_off_last().ok_or(SYNTAX)
    }

    pub(crate) fn integer(&mut self) -> Result<i64> {
        integer(self.bytes()?)
    }

    /// Takes an integer whose negation is one too.
    pub(crate) fn negatable_integer(&mut self) -> Result<i64> {
        Some(self.integer()?).filter(|integer| *integer != i64::MIN).ok_or_else(|| {
            Error::new(format_args!("value is out of range, value must between {} and {}", -i64::MAX, i64::MAX))
        })
    }

    /// Takes an integer. Anything else is the error that has this text.
    pub(crate) fn integer_or(&mut self, error: &'static str) -> Result<i64> {
        parse_integer(self.bytes()?).ok_or(Error::fixed(error))
    }

    /// Takes an integer that is not negative.
    pub(crate) fn count(&mut self) -> Result<usize> {
        self.at_least(0, NOT_POSITIVE)
    }

    /// Takes an integer that is at least `least`. Anything else is `error`.
    pub(crate) fn at_least(&mut self, least: usize, error: Error) -> Result<usize> {
        let count = parse_integer(self.bytes()?).and_then(|count| usize::try_from(count).ok());
        count.filter(|count| *count >= least).ok_or(error)
    }

    /// Takes the next one in lower case, to be matched with keywords.
    pub(crate) fn keyword(&mut self) -> Option<String> {
        let word = self.optional()?;
        Some(String::from_utf8_lossy(word.get(..MAX_KEYWORD_BYTES).unwrap_or(word)).to_ascii_lowercase())
    }

    /// Takes the next one if it is `keyword`.
    pub(crate) fn flag(&mut self, keyword: &str) -> bool {
        self.rest.first().is_some_and(|word| word.eq_ignore_ascii_case(keyword.as_bytes())) && self.optional().is_some()
    }

    /// Takes the next one if it is `keyword` and another follows it.
    pub(crate) fn option(&mut self, keyword: &str) -> bool {
        self.len() > 1 && self.flag(keyword)
    }

    /// Takes all that are left.
    pub(crate) fn rest(&mut self) -> &'a [Bytes] {
        std::mem::take(&mut self.rest)
    }

    /// Takes all that are left, which must come in pairs.
    pub(crate) fn pairs(&mut self) -> Result<&'a [[Bytes; 2]]> {
        match self.rest().as_chunks() {
            (pairs, []) => Ok(pairs),
            _ => Err(Error::arity(self.command)),
        }
    }

    /// Takes a number of keys, and so many keys.
    pub(crate) fn counted_keys(&mut self) -> Result<&'a [Bytes]> {
        let count = self.at_least(1, Error::fixed("ERR numkeys should be greater than 0"))?;
        self.rest.split_off(..count).ok_or(SYNTAX)
    }

    /// The error for options that a subcommand does not have.
    pub(crate) fn bad_options(&self) -> Error {
        let family = self.command.split('|').next().unwrap_or_default().to_uppercase();
        let subcommand = String::from_utf8_lossy(self.request.get(1).map_or(&[], |word| word));
        Error::new(format_args!(
            "unknown subcommand or wrong number of arguments for '{subcommand}'. Try {family} HELP."
        ))
    }

    /// Checks that none is left.
    pub(crate) const fn end(&self) -> Result<()> {
        if self.is_empty() { Ok(()) } else { Err(SYNTAX) }
    }
}

pub(crate) fn integer(text: &[u8]) -> Result<i64> {
    parse_integer(text).ok_or(NOT_AN_INTEGER)
}

/// Reads as much of an integer as there is, as C's `atoi` does: it saturates at 64 bits, and then keeps the lower 32.
pub(crate) fn leading_integer(text: &[u8]) -> i32 {
    let mut rest = text.iter().copied().skip_while(|byte| matches!(byte, b' ' | b'\t'..=b'\r')).peekable();
    let sign = if rest.next_if(|byte| matches!(byte, b'+' | b'-')) == Some(b'-') { -1 } else { 1 };
    let digits = rest.take_while(u8::is_ascii_digit).map(|digit| sign * i64::from(digit - b'0'));
    digits.fold(0_i64, |number, digit| number.saturating_mul(10).saturating_add(digit)) as i32
}

/// Reads the timeout of a blocking pop, in seconds. Zero is none.
pub(crate) fn timeout_in_seconds(text: &[u8], now_ms: i64) -> Result<Option<Duration>> {
    // Redis reads a long double, which can be too large or too small for a double. Rust rounds those to infinity or zero.
    let beyond_double = || LongDouble::parse(text).and_then(|_| str::from_utf8(text).ok()?.parse().ok());
    let at_least_tiny = |seconds: f64| seconds.abs().max(f64::MIN_POSITIVE).copysign(seconds);
    let seconds = parse_double(text)
        .or_else(|| beyond_double().map(at_least_tiny))
        .ok_or(Error::fixed("ERR timeout is not a float or out of range"))?;
    // The conversion saturates, and what is that long is out of range.
    timeout_in_milliseconds((seconds * 1_000.0).ceil() as i64, now_ms)
}

/// Takes the arguments of `LMPOP`, `ZMPOP` or their blocking forms. `side` takes the word that says where to pop.
pub(crate) fn multi_pop_arguments<'a, T>(
    args: &mut Args<'a>,
    blocks: bool,
    now_ms: i64,
    side: fn(&mut Args<'_>) -> Result<T>,
) -> Result<(&'a [Bytes], T, usize, Option<Duration>)> {
    let timeout = if blocks { Some(args.bytes()?) } else { None };
    let (keys, side) = (args.counted_keys()?, side(args)?);
    let count =
        if args.flag("count") { args.at_least(1, Error::fixed("ERR count should be greater than 0"))? } else { 1 };
    args.end()?;
    // The timeout comes first, but Redis checks it last.
    Ok((keys, side, count, timeout.map_or(Ok(None), |timeout| timeout_in_seconds(timeout, now_ms))?))
}

/// Checks the timeout of a blocking command. Zero is none.
pub(crate) fn timeout_in_milliseconds(milliseconds: i64, now_ms: i64) -> Result<Option<Duration>> {
    let timeout = u64::try_from(milliseconds).map_err(|_| Error::fixed("ERR timeout is negative"))?;
    milliseconds.checked_add(now_ms).ok_or(Error::fixed("ERR timeout is out of range"))?;
    Ok((timeout > 0).then(|| Duration::from_millis(timeout)))
}

/// The indices from `first` to `last`, both included, among `len` elements. A negative one counts from the end.
pub(crate) fn indices(first: i64, last: i64, len: usize) -> Range<usize> {
    let len = len as i64;
    let absolute = |index: i64| if index < 0 { index + len } else { index };
    let (start, end) = (absolute(first).max(0), absolute(last).min(len - 1) + 1);
    if start < end { start as usize..end as usize } else { 0..0 }
}
