//! Sizes and durations as operators write them: `65536`, `64KiB`, `64MiB`, `1GiB`; `150ms`, `2s`, `1h30m`.
//!
//! What [`ByteSize`] and [`Period`] print parses to the same value.

use std::fmt;
use std::time::Duration;

use jiff::{Span, SpanRelativeTo};

/// Units of sizes, largest first.
const SIZE_UNITS: [(&str, u64); 3] = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];

/// Units of durations, in nanoseconds.
const TIME_UNITS: [(&str, u64); 8] = [
    ("d", 86_400 * SECOND),
    ("h", 3_600 * SECOND),
    ("m", 60 * SECOND),
    ("s", SECOND),
    ("ms", MILLISECOND),
    ("us", 1_000),
    ("µs", 1_000),
    ("ns", 1),
];
const SECOND: u64 = 1_000 * MILLISECOND;
const MILLISECOND: u64 = 1_000_000;

/// Why a text is not a valid size, duration or number.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnitError {
    /// The text is empty.
    #[error("the value is empty")]
    Empty,
    /// It begins with a minus sign.
    #[error("the value must not be negative")]
    Negative,
    /// It does not begin with digits.
    #[error("expected a number")]
    NotANumber,
    /// It has a decimal point.
    #[error("fractions are not supported; use the next smaller unit")]
    Fraction,
    /// A size's unit is unknown.
    #[error("unknown unit \"{unit}\"; use bytes without a unit, or KiB, MiB, GiB")]
    UnknownSizeUnit {
        /// What was found.
        unit: String,
    },
    /// A duration's unit is unknown.
    #[error("unknown unit \"{unit}\"; use ms, s, m, h or d")]
    UnknownDurationUnit {
        /// What was found.
        unit: String,
    },
    /// A duration has no unit.
    #[error("the unit is missing; write {number}ms or {number}s")]
    MissingUnit {
        /// The number.
        number: u64,
    },
    /// A plain number is followed by something else.
    #[error("expected a number without \"{rest}\"")]
    TrailingText {
        /// What was found.
        rest: String,
    },
    /// It does not fit 64 bits.
    #[error("the value is too large")]
    TooLarge,
}

/// Parses a plain number.
///
/// # Errors
/// A [`UnitError`] for anything but decimal digits that fit 64 bits.
pub fn parse_number(text: &str) -> Result<u64, UnitError> {
    let (number, rest) = split_number(text)?;
    if rest.is_empty() { Ok(number) } else { Err(UnitError::TrailingText { rest: shorten(rest) }) }
}

/// Parses a size in bytes: an integer, or one with `KiB`, `MiB` or `GiB`.
///
/// # Errors
/// A [`UnitError`] for anything else, and if the size does not fit 64 bits.
pub fn parse_bytes(text: &str) -> Result<u64, UnitError> {
    let (number, unit) = split_number(text)?;
    let factor = if unit.is_empty() {
        1
    } else {
        let known = SIZE_UNITS.iter().find(|(name, _)| *name == unit);
        known.ok_or_else(|| UnitError::UnknownSizeUnit { unit: shorten(unit) })?.1
    };
    number.checked_mul(factor).ok_or(UnitError::TooLarge)
}

/// Parses a duration such as `150ms`, `1h30m`, `0.5h`, `7 days` or `PT90S`, and rounds it up to whole milliseconds.
///
/// # Errors
/// A [`UnitError`] for anything else, and if the milliseconds do not fit 64 bits. Months and years are unknown, since they differ
/// in length. `1,500ms` is refused, since the comma may separate thousands or decimals.
pub fn parse_duration(text: &str) -> Result<Duration, UnitError> {
    let text = text.trim();
    if may_separate_thousands(text) {
        return Err(UnitError::TrailingText { rest: ",".to_owned() });
    }

    let nanoseconds = sum_of_terms(text).or_else(|error| spelled_out(text).ok_or(error))?;
    let milliseconds = nanoseconds.div_ceil(MILLISECOND.into());
    milliseconds.try_into().map(Duration::from_millis).map_err(|_| UnitError::TooLarge)
}

/// Whether a comma in `text` could be other than a decimal one. In ISO 8601, in `1,5s` and in `0,250s`, it could not.
fn may_separate_thousands(text: &str) -> bool {
    let is_iso = text.trim_start_matches('+').starts_with(['P', 'p']);
    let numbers = text.split(|letter: char| !letter.is_ascii_digit() && !matches!(letter, ',' | ':'));
    let mut halves = numbers.filter_map(|number| number.trim_start_matches(',').split_once(','));
    !is_iso && halves.any(|(whole, rest)| whole != "0" && !whole.contains(':') && rest.len() == 3)
}

/// Adds up numbers with [`TIME_UNITS`], in any order, as Go and therefore etcd do.
fn sum_of_terms(text: &str) -> Result<u128, UnitError> {
    let is_of_number = |letter: char| letter.is_ascii_digit() || letter == '.';
    match parse_number(text) {
        Ok(number) => return Err(UnitError::MissingUnit { number }),
        Err(error @ (UnitError::Empty | UnitError::Negative)) => return Err(error),
        Err(_) => {}
    }

    let (mut sum, mut rest) = (0_u128, text.strip_prefix('+').unwrap_or(text));
    loop {
        let (number, after_number) = rest.split_at(rest.find(|letter| !is_of_number(letter)).unwrap_or(rest.len()));
        let (unit, after_unit) = after_number.split_at(after_number.find(is_of_number).unwrap_or(after_number.len()));
        sum = sum.saturating_add(term(number, unit)?);
        rest = after_unit;
        if rest.is_empty() {
            return Ok(sum);
        }
    }
}

/// The nanoseconds of `number` units. A float would round a large whole number, so it carries only the fraction.
fn term(number: &str, unit: &str) -> Result<u128, UnitError> {
    number.parse::<f64>().map_err(|_| UnitError::NotANumber)?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let whole = parse_number(&format!("0{whole}"))?;
    let fraction: f64 = format!("0.{fraction}").parse().map_err(|_| UnitError::NotANumber)?;

    let known = TIME_UNITS.into_iter().find(|(name, _)| *name == unit);
    let (_, factor) = known.ok_or_else(|| UnitError::UnknownDurationUnit { unit: shorten(unit) })?;
    Ok(u128::from(whole) * u128::from(factor) + (fraction * factor as f64).round() as u128)
}

/// The nanoseconds of a duration in words or in ISO 8601.
fn spelled_out(text: &str) -> Option<u128> {
    let span: Span = text.parse().ok()?;
    span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?.as_nanos().try_into().ok()
}

/// The digits at the front as a number, and what follows them.
fn split_number(text: &str) -> Result<(u64, &str), UnitError> {
    let text = text.trim();
    if text.is_empty() {
        return Err(UnitError::Empty);
    }
    if text.starts_with('-') {
        return Err(UnitError::Negative);
    }
    let end = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let (digits, rest) = text.split_at(end);
    if digits.is_empty() {
        return Err(UnitError::NotANumber);
    }
    if rest.starts_with(['.', ',']) {
        return Err(UnitError::Fraction);
    }
    // All are digits, so only the size can be wrong.
    let number = digits.parse().map_err(|_| UnitError::TooLarge)?;
    Ok((number, rest))
}

/// Escapes and truncates text from outside, so that it fits one line of an error.
#[must_use]
pub fn shorten(text: &str) -> String {
    const MAX_CHARS: usize = 80;
    let mut short = String::new();
    for c in text.chars().take(MAX_CHARS) {
        match c {
            '"' | '\'' | '\\' => short.push(c),
            _ => short.extend(c.escape_debug()),
        }
    }
    if text.chars().nth(MAX_CHARS).is_some() {
        short.push('…');
    }
    short
}

/// Prints a size in the syntax of [`parse_bytes`], in the largest unit that divides it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ByteSize(pub u64);

impl fmt::Display for ByteSize {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match SIZE_UNITS.iter().find(|(_, factor)| self.0 > 0 && self.0.is_multiple_of(*factor)) {
            Some((unit, factor)) => write!(f, "{}{unit}", self.0 / factor),
            None => write!(f, "{}", self.0),
        }
    }
}

/// Prints a duration of whole milliseconds in the syntax of [`parse_duration`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Period(pub Duration);

impl fmt::Display for Period {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let milliseconds = self.0.as_millis();
        if milliseconds > 0 && milliseconds.is_multiple_of(1_000) {
            write!(f, "{}s", milliseconds / 1_000)
        } else {
            write!(f, "{milliseconds}ms")
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn sizes_parse() {
        let table = [
            ("0", Ok(0)),
            ("4096", Ok(4096)),
            ("64KiB", Ok(64 << 10)),
            ("64MiB", Ok(64 << 20)),
            ("1GiB", Ok(1 << 30)),
            (" 7 ", Ok(7)),
            ("18446744073709551615", Ok(u64::MAX)),
            ("18446744073709551616", Err(UnitError::TooLarge)),
            ("17179869184GiB", Err(UnitError::TooLarge)),
            ("", Err(UnitError::Empty)),
            ("-1", Err(UnitError::Negative)),
            ("KiB", Err(UnitError::NotANumber)),
            ("1.5MiB", Err(UnitError::Fraction)),
            ("64MB", Err(UnitError::UnknownSizeUnit { unit: "MB".into() })),
            ("64mib", Err(UnitError::UnknownSizeUnit { unit: "mib".into() })),
            ("٣", Err(UnitError::NotANumber)),
        ];
        for (text, expected) in table {
            assert_eq!(parse_bytes(text), expected, "{text}");
        }
    }

    #[test]
    fn durations_parse() {
        let table = [
            ("150ms", Ok(Duration::from_millis(150))),
            ("2s", Ok(Duration::from_secs(2))),
            ("0ms", Ok(Duration::ZERO)),
            ("150", Err(UnitError::MissingUnit { number: 150 })),
            ("-5ms", Err(UnitError::Negative)),
            ("1h ago", Err(UnitError::UnknownDurationUnit { unit: "h ago".into() })),
            ("1 month", Err(UnitError::UnknownDurationUnit { unit: " month".into() })),
            ("1h30", Err(UnitError::UnknownDurationUnit { unit: "".into() })),
            ("1.2.3s", Err(UnitError::NotANumber)),
            ("s", Err(UnitError::NotANumber)),
            ("+", Err(UnitError::NotANumber)),
            (" ", Err(UnitError::Empty)),
            ("1ns", Ok(Duration::from_millis(1))),
            ("0.1s", Ok(Duration::from_millis(100))),
            ("18446744073709551615s", Err(UnitError::TooLarge)),
            ("99999999999999999999ms", Err(UnitError::TooLarge)),
        ];
        for (text, expected) in table {
            assert_eq!(parse_duration(text), expected, "{text}");
        }
    }

    #[test]
    fn a_duration_may_be_written_in_many_ways() {
        let short = ["5400000ms", "+5400s", "90m", "1h30m", "30m1h", "1.5h", ".5h1.h", "0.0625d", "5400000000µs"];
        let long = ["90 m", "1h 30m", "1 hour, 30 minutes", "PT1H30M", "01:30:00"];
        for text in short.into_iter().chain(long) {
            assert_eq!(parse_duration(text), Ok(Duration::from_secs(5_400)), "{text}");
        }
    }

    #[test]
    fn a_comma_is_decimal_only_where_it_cannot_separate_thousands() {
        for text in ["1,500ms", "86,400 seconds", "1h, 1,000s", "1000,000us"] {
            assert_eq!(parse_duration(text), Err(UnitError::TrailingText { rest: ",".into() }), "{text}");
        }
        for text in ["1,500,000us", "1h,1,500s", "1 500ms", "1.500,0ms", "1'500ms", "1:30", "1M", "P1M", "1e3ms"] {
            assert!(parse_duration(text).is_err(), "{text}");
        }
        for text in ["1,5s", "0,025m", "PT1,500S", "1s, 500ms", "00:00:01,500"] {
            assert_eq!(parse_duration(text), Ok(Duration::from_millis(1_500)), "{text}");
        }
    }

    proptest! {
        #[test]
        fn a_printed_size_parses_to_itself(number in any::<u64>(), shift in 0_u32..40) {
            let bytes = (number >> 40) << shift;
            prop_assert_eq!(parse_bytes(&ByteSize(bytes).to_string()), Ok(bytes));
            prop_assert_eq!(parse_bytes(&ByteSize(number).to_string()), Ok(number));
        }

        #[test]
        fn a_printed_duration_parses_to_itself(milliseconds in any::<u64>(), seconds in 0_u64..1 << 40) {
            for period in [Duration::from_millis(milliseconds), Duration::from_secs(seconds)] {
                prop_assert_eq!(parse_duration(&Period(period).to_string()), Ok(period));
            }
        }

        #[test]
        fn no_text_makes_the_parsers_panic(text in "\\PC*") {
            let _ = (parse_bytes(&text), parse_duration(&text), parse_number(&text));
        }

        #[test]
        fn an_error_is_one_line(text in any::<String>()) {
            for error in [parse_bytes(&text).err(), parse_duration(&text).err()].into_iter().flatten() {
                prop_assert!(!error.to_string().contains(|c: char| c.is_control()));
            }
        }
    }
}
