//! The arithmetic of `INCRBYFLOAT`. Redis on x86-64 adds with a mantissa of 64 bits and prints 17 decimals, which hides most
//! errors of rounding: 0.1 and 0.2 make 0.3. This does the same in software, so that every processor gives that result.

use rustc_apfloat::ieee::X87DoubleExtended;
use rustc_apfloat::{Float, Round, Status};

use crate::error::{Error, Result};

/// Redis reads only shorter numbers. The largest has 4,933 digits.
const MAX_TEXT_BYTES: usize = 5 * 1024;
/// With an exponent beyond this, every mantissa of that length is out of range.
const MAX_EXPONENT: i32 = 100_000;
const DECIMALS: usize = 17;

/// A number that is not NaN.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LongDouble(X87DoubleExtended);

impl LongDouble {
    pub(crate) const ZERO: Self = Self(X87DoubleExtended::ZERO);

    /// Reads a number as C's `strtold` does. NaN, surrounding space and a number that overflows or underflows to zero are none.
    pub(crate) fn parse(text: &[u8]) -> Option<Self> {
        let text = str::from_utf8(text).ok().filter(|text| text.len() < MAX_TEXT_BYTES)?.to_ascii_lowercase();
        let magnitude = match text.strip_prefix(['+', '-']).unwrap_or(&text) {
            "inf" | "infinity" => X87DoubleExtended::INFINITY,
            unsigned => parse_magnitude(unsigned)?,
        };
        Some(Self(if text.starts_with('-') { -magnitude } else { magnitude }))
    }

    pub(crate) fn is_finite(self) -> bool {
        self.0.is_finite()
    }

    /// The sum, as Redis stores it: without an exponent, and without zeros at the end of the fraction.
    pub(crate) fn sum_as_text(self, other: Self) -> Result<String> {
        let sum = Some((self.0 + other.0).value).filter(|sum| sum.is_finite());
        let sum = sum.ok_or(Error::fixed("ERR increment would produce NaN or Infinity"))?;
        let digits = format_magnitude(sum.abs());
        Ok(if sum.is_negative() && digits != "0" { format!("-{digits}") } else { digits })
    }
}

/// The library's grammar is not quite C's, so it gets only digits and a moderate exponent.
fn parse_magnitude(text: &str) -> Option<X87DoubleExtended> {
    let (prefix, radix, mark) = if text.starts_with("0x") { ("0x", 16, 'p') } else { ("", 10, 'e') };
    let text = text.strip_prefix(prefix)?;
    let (mantissa, exponent) = text.split_once(mark).unwrap_or((text, "0"));
    let digits = Some(exponent.strip_prefix(['+', '-']).unwrap_or(exponent)).filter(|digits| !digits.is_empty())?;
    let power =
        digits.chars().try_fold(0, |sum, digit| Some(MAX_EXPONENT.min(sum * 10 + digit.to_digit(10)? as i32)))?;
    let power = if exponent.starts_with('-') { -power } else { power };
    if !mantissa.chars().all(|digit| digit == '.' || digit.is_digit(radix)) {
        return None;
    }
    let read =
        X87DoubleExtended::from_str_r(&format!("{prefix}{mantissa}{mark}{power}"), Round::NearestTiesToEven).ok()?;
    (read.value.is_finite() && (read.status == Status::OK || !read.value.is_zero())).then_some(read.value)
}

fn format_magnitude(magnitude: X87DoubleExtended) -> String {
    /// With this field as its exponent, a number is equal to its mantissa.
    const BIAS: u32 = 16_383 + 63;
    const SCALE: u128 = 10_u128.pow(DECIMALS as u32);
    let bits = magnitude.to_bits();
    let Some(shift @ 1..) = BIAS.checked_sub((bits >> 64) as u32) else {
        // This is an integer. With so much room, the library prints all its digits.
        return format!("{magnitude:MAX_TEXT_BYTES$.MAX_TEXT_BYTES$}");
    };
    // The product has at most 121 bits, so any longer shift gives zero too.
    let (scaled, shift) = (u128::from(bits as u64) * SCALE, shift.min(127));
    let is_odd = (scaled >> shift) & 1;
    let rounded = (scaled + (1 << (shift - 1)) - 1 + is_odd) >> shift;
    let text = format!("{}.{:0DECIMALS$}", rounded / SCALE, rounded % SCALE);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn sum(left: &str, right: &str) -> Option<String> {
        LongDouble::parse(left.as_bytes()).unwrap().sum_as_text(LongDouble::parse(right.as_bytes()).unwrap()).ok()
    }

    /// The results are those of Redis 7.2 on x86-64.
    #[test]
    fn sums_are_rounded_as_in_redis() {
        for (left, right, expected) in [
            ("0.1", "0.2", "0.3"),
            ("10.5", "0.1", "10.6"),
            ("5.0e3", "2.0e2", "5200"),
            ("1000.1", "0.1", "1000.19999999999999996"),
            ("-1.5", ".25", "-1.25"),
            ("1.", "-1", "0"),
            ("-1e-18", "0", "0"),
            ("0x1p-18", "0", "0.00000381469726562"),
            ("0x3p-18", "0", "0.00001144409179688"),
            ("0X1.8", "0e99999999999", "1.5"),
            ("18446744073709551615", "2", "18446744073709551616"),
            ("9223372036854775807", "0.5", "9223372036854775807.5"),
            ("1e25", "0", "10000000000000000000000000"),
            ("1e30", "1", "1000000000000000000024696061952"),
            ("1e-4950", "1", "1"),
        ] {
            assert_eq!(sum(left, right).as_deref(), Some(expected), "{left} + {right}");
        }
    }

    #[test]
    fn a_sum_is_finite() {
        assert_eq!(sum("1e4932", "0").map(|text| text.len()), Some(4_933));
        for (left, right) in [("1e4932", "1e4932"), ("+Infinity", "1"), ("inf", "-inf")] {
            assert_eq!(sum(left, right), None, "{left} + {right}");
        }
    }

    #[test]
    fn what_c_does_not_read_whole_is_no_number() {
        let too_long = "0".repeat(MAX_TEXT_BYTES);
        let malformed = ["", ".", "nan", " 1", "1 ", "1\0", "1e", "1e+", "e1", "--1", "+-1", "1.2.3", "0x", "0x1p"];
        let out_of_range = ["1e4933", "1e-4952", "0x1p99999999999", "0x1p-99999999999", &too_long];
        for text in malformed.into_iter().chain(out_of_range) {
            assert!(LongDouble::parse(text.as_bytes()).is_none(), "{text:?}");
        }
    }

    proptest! {
        /// Every `f64` is a long double too, and Rust prints it exactly.
        #[test]
        fn a_double_is_printed_as_rust_prints_it(mantissa in 0..1_u64 << 53, exponent in -130..130) {
            let expected = format!("{:.17}", mantissa as f64 * 2_f64.powi(exponent));
            let expected = expected.trim_end_matches('0').trim_end_matches('.');
            assert_eq!(sum(&format!("{mantissa:#x}p{exponent}"), "0").as_deref(), Some(expected));
        }
    }
}
