//! Integers in any notation of JSON: `1e3` and `1000.0` are 1000, as protobuf's mapping has it.
//!
//! They are converted by their digits. A float would round the ID of a lease, which has up to 19.

use std::borrow::Cow;

/// The value of a number, if it is whole and has at most 38 digits.
pub(crate) fn whole(number: &str) -> Option<i128> {
    let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let (integer, fraction) = mantissa.split_once('.').unwrap_or((mantissa, "0"));
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_digits(integer.strip_prefix(['-', '+']).unwrap_or(integer)) || !is_digits(fraction) {
        return None;
    }
    let fraction = fraction.trim_end_matches('0');
    let digits: i128 = [integer, fraction].concat().parse().ok()?;
    let exponent = exponent.parse::<i32>().ok()?.checked_sub(fraction.len().try_into().ok()?)?;
    let scale = 10_i128.checked_pow(exponent.unsigned_abs())?;
    if exponent >= 0 { digits.checked_mul(scale) } else { (digits % scale == 0).then_some(digits / scale) }
}

/// A JSON text in which the whole numbers that a parser would read as floats are plain integers.
pub(crate) fn with_plain_integers(text: &[u8]) -> Cow<'_, [u8]> {
    let (mut plain, mut copied, mut end) = (Vec::new(), 0, 0);
    for token in tokens(text) {
        let start = end;
        end += token.len();
        let is_float = matches!(token, [b'-' | b'0'..=b'9', ..])
            && (token == b"-0" || token.iter().any(|byte| b".eE".contains(byte)));
        if is_float && let Some(value) = str::from_utf8(token).ok().and_then(whole) {
            plain.extend_from_slice(text.get(copied..start).unwrap_or_default());
            plain.extend_from_slice(value.to_string().as_bytes());
            copied = end;
        }
    }
    if copied == 0 {
        return Cow::Borrowed(text);
    }
    plain.extend_from_slice(text.get(copied..).unwrap_or_default());
    Cow::Owned(plain)
}

/// The strings, the numbers and the other bytes of a JSON text.
pub(crate) fn tokens(mut text: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || text.split_off(..token_length(text)))
}

/// The length of the string or number at the start of `text`; 1 for anything else.
fn token_length(text: &[u8]) -> usize {
    if let [b'"', content @ ..] = text {
        let mut is_escaped = false;
        let is_end = |byte: &u8| {
            let is_end = *byte == b'"' && !is_escaped;
            is_escaped = *byte == b'\\' && !is_escaped;
            is_end
        };
        return content.iter().position(is_end).map_or(text.len(), |length| length + 2);
    }
    text.iter().take_while(|byte| byte.is_ascii_digit() || b"+-.eE".contains(byte)).count().max(1)
}
