//! Converts numbers as the C library does for Redis.

/// Cuts off the fraction. What is out of range becomes the lowest integer, as it does in Redis on x86.
pub(crate) fn truncate(number: f64) -> i64 {
    if number.abs() < -(i64::MIN as f64) { number as i64 } else { i64::MIN }
}

/// Reads the longest number that `text` starts with, as C's `strtod` does, and returns it with its length.
pub(crate) fn read_number(text: &[u8]) -> Option<(f64, usize)> {
    let rest = |at: usize| text.get(at..).unwrap_or_default();
    let has = |at: usize, word: &[u8]| rest(at).get(..word.len()).is_some_and(|it| it.eq_ignore_ascii_case(word));
    let skip_sign = |at: usize| at + usize::from(has(at, b"+") || has(at, b"-"));
    let skip_digits =
        |at: usize, radix| at + rest(at).iter().take_while(|byte| char::from(**byte).is_digit(radix)).count();
    let start = skip_sign(0);
    let sign = if has(0, b"-") { -1.0 } else { 1.0 };
    if has(start, b"inf") {
        return Some((f64::INFINITY.copysign(sign), start + if has(start, b"infinity") { 8 } else { 3 }));
    }
    if has(start, b"nan") {
        let name = rest(start + 4).iter().take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b'_').count();
        let is_named = has(start + 3, b"(") && has(start + 4 + name, b")");
        return Some((f64::NAN.copysign(sign), if is_named { start + 5 + name } else { start + 3 }));
    }
    let first_digit = start + if has(start, b"0x.") { 3 } else { 2 };
    let is_hexadecimal = has(start, b"0x") && skip_digits(first_digit, 16) > first_digit;
    let (first, radix, mark) = if is_hexadecimal { (start + 2, 16, b"p") } else { (start, 10, b"e") };
    let whole = skip_digits(first, radix);
    let mantissa = if has(whole, b".") { skip_digits(whole + 1, radix) } else { whole };
    let exponent = skip_sign(mantissa + 1);
    let end = skip_digits(exponent, 10);
    let end = if has(mantissa, mark) && end > exponent { end } else { mantissa };
    if !is_hexadecimal {
        return Some((str::from_utf8(text.get(..end)?).ok()?.parse().ok()?, end));
    }
    // Commands refuse a number that is out of range, where Lua takes zero or infinity.
    let is_tiny = has(mantissa, b"p-") || redis_resp::parse_double(text.get(..mantissa)?) == Some(0.0);
    let limit = if is_tiny { 0.0 } else { f64::INFINITY };
    Some((redis_resp::parse_double(text.get(..end)?).unwrap_or(sign * limit), end))
}

/// Writes a finite number with at most `precision` significant digits, as `%g` does.
pub(crate) fn significant_digits(number: f64, precision: usize) -> String {
    // Most numbers in JSON are whole, and this is much faster for them.
    let whole = number as i64;
    if whole as f64 == number && whole != 0 && whole.unsigned_abs() < 10_u64.pow(precision as u32) {
        return whole.to_string();
    }
    if (1e-4..1e14).contains(&number.abs()) {
        // Most others, such as prices and times, need neither rounding nor an exponent.
        let shortest = number.to_string();
        if shortest.bytes().filter(u8::is_ascii_digit).count() <= precision {
            return shortest;
        }
    }
    let scientific = format!("{number:.*e}", precision - 1);
    let (digits, exponent) = scientific.split_once('e').unwrap_or_default();
    let exponent: i32 = exponent.parse().unwrap_or_default();
    if (-4..precision as i32).contains(&exponent) {
        // So few digits survive the round trip, and Rust prints no more of them than it needs.
        return scientific.parse().unwrap_or(number).to_string();
    }
    format!("{}e{exponent:+03}", digits.trim_end_matches('0').trim_end_matches('.'))
}
