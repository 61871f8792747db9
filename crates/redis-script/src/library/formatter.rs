//! `string.format`, which in Redis is C's `sprintf`. The machine's own follows the stricter rules of Lua 5.4.

use lua_vm::state::LuaState;

use crate::budget;
use crate::values::{
    Result, argument_count, argument_error, error, give_string, number_argument, text_argument, truncate, until_zero,
};

/// `%s` without a precision copies a string of this length or more. Any other ends at its first zero byte.
const UNFORMATTED_BYTES: usize = 100;

pub(super) fn format(lua: &mut LuaState) -> Result<usize> {
    let template = text_argument(lua, 1)?;
    let (mut rest, mut position, mut out) = (template.as_bytes(), 1, Vec::new());
    while let Some(percent) = memchr::memchr(b'%', rest) {
        budget::append(lua, &mut out, rest.split_at(percent).0)?;
        rest = rest.split_at(percent + 1).1;
        if let [b'%', after @ ..] = rest {
            out.push(b'%');
            rest = after;
            continue;
        }
        position += 1;
        if position > argument_count(lua) {
            return Err(argument_error(lua, position, "no value"));
        }
        let directive =
            Directive::read(&mut rest).map_err(|excess| error(lua, format!("invalid format ({excess})")))?;
        directive.write(lua, position, &mut out)?;
    }
    budget::append(lua, &mut out, rest)?;
    budget::make_room(lua, out.len())?;
    give_string(lua, out)
}

/// What follows a `%`, such as `-8.3f`.
struct Directive<'a> {
    flags: &'a [u8],
    width: usize,
    precision: Option<usize>,
    conversion: u8,
}

impl<'a> Directive<'a> {
    fn read(rest: &mut &'a [u8]) -> std::result::Result<Self, &'static str> {
        let mut take = |set: &[u8], limit: usize| {
            let count = rest.iter().take_while(|byte| set.contains(byte)).take(limit).count();
            rest.split_off(..count).unwrap_or_default()
        };
        let number = |digits: &[u8]| digits.iter().fold(0, |sum, digit| sum * 10 + usize::from(digit - b'0'));
        let flags = take(b"-+ #0", 6);
        let width = number(take(b"0123456789", 2));
        let precision = (take(b".", 1) == b".").then(|| number(take(b"0123456789", 2)));
        match rest.split_off_first().copied().unwrap_or_default() {
            _ if flags.len() > 5 => Err("repeated flags"),
            b'0'..=b'9' => Err("width or precision too long"),
            conversion => Ok(Self { flags, width, precision, conversion }),
        }
    }

    fn write(&self, lua: &mut LuaState, position: usize, out: &mut Vec<u8>) -> Result<()> {
        let item = match self.conversion {
            b'c' => vec![truncate(number_argument(lua, position)?) as u8],
            b'd' | b'i' | b'o' | b'u' | b'x' | b'X' => self.integer(number_argument(lua, position)?).into_bytes(),
            b'e' | b'E' | b'f' | b'g' | b'G' => self.float(number_argument(lua, position)?).into_bytes(),
            b'q' => return text_argument(lua, position).and_then(|text| write_quoted(lua, text.as_bytes(), out)),
            b's' => {
                let text = text_argument(lua, position)?;
                if self.precision.is_none() && text.len() >= UNFORMATTED_BYTES {
                    return budget::append(lua, out, text.as_bytes());
                }
                let length = self.precision.unwrap_or(UNFORMATTED_BYTES).min(text.len());
                until_zero(text.as_bytes().split_at(length).0).to_vec()
            }
            other => return Err(error(lua, [b"invalid option '%", until_zero(&[other]), b"' to 'format'"].concat())),
        };
        let spaces = vec![b' '; self.width.saturating_sub(item.len())];
        let padded = if self.has(b'-') { [item, spaces] } else { [spaces, item] };
        budget::append(lua, out, until_zero(&padded.concat()))
    }

    fn integer(&self, number: f64) -> String {
        let signed = truncate(number);
        // Without a sign, a negative number is written as its two's complement, and one beyond 64 bits as zero.
        let bits = if number >= u64::MAX as f64 {
            0
        } else if number > 0.0 {
            number as u64
        } else {
            signed.cast_unsigned()
        };
        let is_marked = self.has(b'#') && bits != 0;
        let (prefix, digits) = match self.conversion {
            b'u' => ("", bits.to_string()),
            b'o' => ("", format!("{}{bits:o}", if is_marked { "0" } else { "" })),
            b'x' | b'X' => (if is_marked { "0x" } else { "" }, format!("{bits:x}")),
            _ => (self.sign(signed < 0), signed.unsigned_abs().to_string()),
        };
        self.in_case(match self.precision {
            Some(0) if digits == "0" && !(self.conversion == b'o' && self.has(b'#')) => prefix.to_owned(),
            Some(precision) => format!("{prefix}{digits:0>precision$}"),
            None => self.fill_with_zeros(prefix, &digits),
        })
    }

    fn float(&self, number: f64) -> String {
        let (sign, number) = (self.sign(number.is_sign_negative()), number.abs());
        if !number.is_finite() {
            return self.in_case(format!("{sign}{}", if number.is_nan() { "nan" } else { "inf" }));
        }
        let precision = self.precision.unwrap_or(6);
        let (mut digits, exponent) = match self.conversion {
            b'f' => (format!("{number:.precision$}"), None),
            b'e' | b'E' => scientific(number, precision),
            _ => general(number, precision.max(1)),
        };
        match (self.has(b'#'), digits.contains('.')) {
            (true, false) => digits.push('.'),
            (false, true) if matches!(self.conversion, b'g' | b'G') => {
                digits.truncate(digits.trim_end_matches('0').trim_end_matches('.').len());
            }
            _ => {}
        }
        digits.extend(exponent.map(|exponent| format!("e{exponent:+03}")));
        self.in_case(self.fill_with_zeros(sign, &digits))
    }

    fn has(&self, flag: u8) -> bool {
        self.flags.contains(&flag)
    }

    fn sign(&self, is_negative: bool) -> &'static str {
        match (is_negative, self.has(b'+'), self.has(b' ')) {
            (true, _, _) => "-",
            (_, true, _) => "+",
            (_, _, true) => " ",
            _ => "",
        }
    }

    fn fill_with_zeros(&self, prefix: &str, digits: &str) -> String {
        let width = if self.has(b'0') && !self.has(b'-') { self.width.saturating_sub(prefix.len()) } else { 0 };
        format!("{prefix}{digits:0>width$}")
    }

    fn in_case(&self, text: String) -> String {
        if self.conversion.is_ascii_uppercase() { text.to_ascii_uppercase() } else { text }
    }
}

/// Writes a finite number as `%g` does.
pub(super) fn significant_digits(number: f64, precision: usize) -> String {
    // Most numbers in JSON are whole, and this is much faster for them.
    if number.fract() == 0.0 && number != 0.0 && number.abs() < 10_f64.powi(precision as i32) {
        return (number as i64).to_string();
    }
    Directive { flags: b"", width: 0, precision: Some(precision), conversion: b'g' }.float(number)
}

/// The digits, of which one is before the point, and the exponent.
fn scientific(number: f64, decimals: usize) -> (String, Option<i32>) {
    let text = format!("{number:.decimals$e}");
    let (digits, exponent) = text.split_once('e').unwrap_or_default();
    (digits.to_owned(), exponent.parse().ok())
}

/// So many significant digits, and an exponent if the number is very large or very small.
fn general(number: f64, count: usize) -> (String, Option<i32>) {
    match scientific(number, count - 1) {
        (_, Some(exponent)) if (-4..count as i32).contains(&exponent) => {
            (format!("{number:.*}", (count as i32 - 1 - exponent) as usize), None)
        }
        with_exponent => with_exponent,
    }
}

fn write_quoted(lua: &mut LuaState, text: &[u8], out: &mut Vec<u8>) -> Result<()> {
    // Quoting turns a zero byte into four.
    budget::make_room(lua, out.len() + 4 * text.len())?;
    out.push(b'"');
    for byte in text {
        match byte {
            b'"' | b'\\' | b'\n' => out.extend([b'\\', *byte]),
            b'\r' => out.extend(b"\\r"),
            0 => out.extend(b"\\000"),
            _ => out.push(*byte),
        }
    }
    out.push(b'"');
    Ok(())
}
