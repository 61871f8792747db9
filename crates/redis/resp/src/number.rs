//! Numbers as Redis reads and writes them.

use crate::digits::digits_of;

/// Reads an integer in its only form: no plus sign, no leading zero, no space.
#[must_use]
pub fn parse_integer(text: &[u8]) -> Option<i64> {
    let (is_negative, digits) = match text {
        b"0" => return Some(0),
        [b'-', b'1'..=b'9', ..] => (true, text.get(1..)?),
        [b'1'..=b'9', ..] => (false, text),
        _ => return None,
    };
    // Counts downwards, because the lowest integer has no positive counterpart.
    let negated = digits.iter().try_fold(0_i64, |sum, digit| {
        digit.is_ascii_digit().then(|| sum.checked_mul(10)?.checked_sub((digit - b'0').into()))?
    })?;
    if is_negative { Some(negated) } else { negated.checked_neg() }
}

/// Reads a number as C's `strtod` does. NaN, surrounding space and a number that overflows or underflows to zero are none.
#[must_use]
pub fn parse_double(text: &[u8]) -> Option<f64> {
    let text = str::from_utf8(text).ok()?;
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (magnitude, is_zero) = match unsigned.strip_prefix("0x").or_else(|| unsigned.strip_prefix("0X")) {
        Some(hexadecimal) => parse_hexadecimal(hexadecimal)?,
        None if unsigned.starts_with(['i', 'I']) => return text.parse().ok(),
        None if unsigned.starts_with(['+', '-']) => return None,
        None => {
            let mantissa = unsigned.split(['e', 'E']).next()?;
            (unsigned.parse().ok()?, mantissa.bytes().all(|byte| matches!(byte, b'0' | b'.')))
        }
    };
    let is_in_range = magnitude.is_finite() && (magnitude != 0.0 || is_zero);
    is_in_range.then_some(if text.starts_with('-') { -magnitude } else { magnitude })
}

/// Returns the value of `1f.8p-3`, and whether all its digits are zero.
fn parse_hexadecimal(text: &str) -> Option<(f64, bool)> {
    let (mantissa, exponent) = text.split_once(['p', 'P']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let mut digits = whole.chars().chain(fraction.chars()).peekable();
    digits.peek()?;
    let value = digits.try_fold(0.0, |sum: f64, digit| Some(sum * 16.0 + f64::from(digit.to_digit(16)?)))?;
    let exponent = exponent.parse::<i32>().ok()?.checked_sub(i32::try_from(fraction.len()).ok()?.checked_mul(4)?)?;
    // In two steps, because either factor alone may be out of range.
    Some((value * 2_f64.powi(exponent / 2) * 2_f64.powi(exponent - exponent / 2), value == 0.0))
}

/// Writes the digits that Redis writes, with an exponent where it uses one. They read back as `value`.
#[must_use]
pub fn format_double(value: f64) -> String {
    if !value.is_finite() {
        return value.to_string().to_lowercase();
    }
    if value.fract() == 0.0 && value.abs() <= (i64::MAX / 2) as f64 {
        // As an integer, which takes a tenth of the time. That would lose the sign of a zero.
        return if value == 0.0 { value.to_string() } else { (value as i64).to_string() };
    }
    let (sign, (digits, last)) = (if value < 0.0 { "-" } else { "" }, digits_of(value.abs()));
    let (exponent, places) = (last + digits.ilog10().cast_signed(), last.unsigned_abs() as usize);
    if (0..8).contains(&last) {
        format!("{sign}{digits}{:0<places$}", "")
    } else if last < 0 && (last > -7 || exponent.abs() < 4) {
        let mut text = format!("{sign}{digits:0width$}", width = places + 1);
        text.insert(text.len() - places, '.');
        text
    } else {
        let mut text = format!("{sign}{digits}e{exponent:+}");
        text.insert_str(sign.len() + 1, if digits < 10 { "" } else { "." });
        text
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_integer_has_one_form() {
        for text in ["", "-", "+1", "01", "-0", " 1", "1 ", "1.0", "9223372036854775808", "-9223372036854775809"] {
            assert_eq!(parse_integer(text.as_bytes()), None, "{text:?}");
        }
        assert_eq!(parse_integer(b"-9223372036854775808"), Some(i64::MIN));
    }

    #[test]
    fn doubles_are_read_as_in_c() {
        for text in ["", "nan", " 1", "1 ", "1e", "--1", "+-1", "1e999", "1e-999", "0x", "infinit"] {
            assert_eq!(parse_double(text.as_bytes()), None, "{text:?}");
        }
        for (text, value) in [("+inf", f64::INFINITY), ("-.5", -0.5), ("1.", 1.0), ("0e999", 0.0), ("-0x1.8p1", -3.0)] {
            assert_eq!(parse_double(text.as_bytes()), Some(value), "{text:?}");
        }
    }

    #[test]
    fn doubles_are_written_as_in_redis() {
        for text in ["0", "-0", "inf", "-inf", "1.5", "0.000001", "1e-7", "1e+20", "1.2345678e-4", "7755595776503808"] {
            assert_eq!(format_double(parse_double(text.as_bytes()).unwrap()), text);
        }
    }

    proptest! {
        #[test]
        fn numbers_read_back(integer: i64, double in any::<f64>().prop_filter("a number", |double| !double.is_nan())) {
            assert_eq!(parse_integer(integer.to_string().as_bytes()), Some(integer));
            assert_eq!(parse_double(format_double(double).as_bytes()), Some(double));
        }
    }
}
