//! The functions of the table `string` that take no pattern.

use lua_types::LuaValue;
use lua_vm::state::LuaState;

use crate::budget;
use crate::values::{
    Native, Result, argument, argument_count, argument_error, as_number, as_text, error, function_argument,
    give_number, give_string, integer_argument, optional_integer, replace_argument, reserve_results, string,
    text_argument, to_number, truncate, until_zero,
};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("byte", bytes),
    ("char", characters),
    // Bytecode cannot be loaded, so its signature is all that a script gets.
    ("dump", |lua| function_argument(lua, 1).and_then(|_| give_string(lua, b"\x1bLua"))),
    ("format", format),
    ("len", |lua| text_argument(lua, 1).and_then(|text| give_number(lua, text.len() as f64))),
    ("lower", |lua| transform(lua, <[u8]>::make_ascii_lowercase)),
    ("rep", repeat),
    ("reverse", |lua| transform(lua, <[u8]>::reverse)),
    ("sub", substring),
    ("upper", |lua| transform(lua, <[u8]>::make_ascii_uppercase)),
];

/// No number is longer when it is formatted: it has up to 309 digits before the point and 99 after it.
const MAX_FORMATTED_NUMBER_BYTES: usize = 512;

/// `%s` without a precision copies a string of this length or more. Any other ends at its first zero byte.
const UNFORMATTED_BYTES: usize = 100;

/// Turns a position that counts from the end into one that counts from 1.
pub(super) fn from_start(position: i64, length: usize) -> usize {
    if position < 0 { (length + 1).saturating_sub(position.unsigned_abs() as usize) } else { position as usize }
}

fn slice(text: &[u8], first: i64, last: i64) -> &[u8] {
    text.get(from_start(first, text.len()).max(1) - 1..from_start(last, text.len()).min(text.len())).unwrap_or_default()
}

fn bytes(lua: &mut LuaState) -> Result<usize> {
    let (text, first) = (text_argument(lua, 1)?, optional_integer(lua, 2, 1)?);
    let bytes = slice(text.as_bytes(), first, optional_integer(lua, 3, first)?);
    if !reserve_results(lua, bytes.len()) {
        return Err(error(lua, "stack overflow (string slice too long)"));
    }
    bytes.iter().for_each(|byte| lua.push(LuaValue::Float((*byte).into())));
    Ok(bytes.len())
}

fn characters(lua: &mut LuaState) -> Result<usize> {
    let bytes = (1..=argument_count(lua)).map(|position| {
        u8::try_from(integer_argument(lua, position)?).map_err(|_| argument_error(lua, position, "invalid value"))
    });
    let bytes = bytes.collect::<Result<Vec<u8>>>()?;
    give_string(lua, bytes)
}

fn transform(lua: &mut LuaState, change: fn(&mut [u8])) -> Result<usize> {
    let text = text_argument(lua, 1)?;
    budget::make_room(lua, text.len())?;
    let mut bytes = text.as_bytes().to_vec();
    change(&mut bytes);
    give_string(lua, bytes)
}

fn repeat(lua: &mut LuaState) -> Result<usize> {
    let (text, count) = (text_argument(lua, 1)?, integer_argument(lua, 2)?.max(0) as usize);
    budget::make_room(lua, text.len().saturating_mul(count))?;
    give_string(lua, if text.is_empty() { Vec::new() } else { text.as_bytes().repeat(count) })
}

fn substring(lua: &mut LuaState) -> Result<usize> {
    let text = text_argument(lua, 1)?;
    let part = slice(text.as_bytes(), integer_argument(lua, 2)?, optional_integer(lua, 3, -1)?);
    budget::make_room(lua, part.len())?;
    give_string(lua, part)
}

/// The machine formats, after the directives have been checked and the size of the result is known to be bounded.
fn format(lua: &mut LuaState) -> Result<usize> {
    let template = text_argument(lua, 1)?;
    let (mut rest, mut position, mut size_bytes) = (template.as_bytes(), 1, template.len());
    let mut checked = Vec::with_capacity(template.len());
    while let Some(percent) = memchr::memchr(b'%', rest) {
        let (literal, directive) = rest.split_at(percent + 1);
        checked.extend_from_slice(literal);
        if let [b'%', after @ ..] = directive {
            checked.push(b'%');
            rest = after;
            continue;
        }
        position += 1;
        if position > argument_count(lua) {
            return Err(argument_error(lua, position, "no value"));
        }
        let conversion;
        (conversion, rest) = read_directive(directive).map_err(|message| error(lua, message))?;
        adapt_argument(lua, position, conversion, directive.split_at(directive.len() - rest.len()).0)?;
        if let Some(digits) = complement(conversion, argument(lua, position)) {
            let digits = string(lua, digits)?;
            replace_argument(lua, position, digits);
            checked.push(b's');
        } else {
            checked.extend_from_slice(directive.split_at(directive.len() - rest.len()).0);
        }
        let text_bytes = as_text(argument(lua, position)).map_or(0, |text| text.len());
        // Quoting turns a zero byte into four.
        size_bytes += MAX_FORMATTED_NUMBER_BYTES + if conversion == b'q' { 4 * text_bytes } else { text_bytes };
    }
    checked.extend_from_slice(rest);
    let checked = string(lua, checked)?;
    replace_argument(lua, 1, checked);
    budget::make_room(lua, size_bytes)?;
    lua_stdlib::string_lib::str_format(lua)
}

/// Changes an argument as C would before it is formatted, where the machine would refuse or keep it.
fn adapt_argument(lua: &mut LuaState, position: usize, conversion: u8, directive: &[u8]) -> Result<()> {
    let value = argument(lua, position);
    let adapted = match (conversion, as_text(value)) {
        (b's', Some(text)) if text.len() < UNFORMATTED_BYTES || directive.contains(&b'.') => {
            let start = text.as_bytes().split_at(text.len().min(UNFORMATTED_BYTES)).0;
            string(lua, until_zero(start))?
        }
        (b'd' | b'i', _) => to_number(value).map_or(value, |number| LuaValue::Float(truncate(number) as f64)),
        (b'o' | b'u' | b'x' | b'X', _) => to_number(value).map_or(value, LuaValue::Float),
        _ => value,
    };
    replace_argument(lua, position, adapted);
    Ok(())
}

/// In a conversion without a sign, Redis writes the two's complement of a negative number and the machine writes zero.
fn complement(conversion: u8, value: LuaValue) -> Option<String> {
    let bits = truncate(as_number(value).filter(|number| *number <= -1.0)?).cast_unsigned();
    match conversion {
        b'o' => Some(format!("{bits:o}")),
        b'u' => Some(format!("{bits}")),
        b'x' => Some(format!("{bits:x}")),
        b'X' => Some(format!("{bits:X}")),
        _ => None,
    }
}

/// Returns the letter of the directive that `text` starts with, and what follows it.
fn read_directive(text: &[u8]) -> std::result::Result<(u8, &[u8]), String> {
    fn skip<'a>(text: &'a [u8], set: &[u8], limit: usize, excess: &str) -> std::result::Result<&'a [u8], String> {
        let count = text.iter().take_while(|byte| set.contains(byte)).count();
        if count > limit { Err(format!("invalid format ({excess})")) } else { Ok(text.split_at(count).1) }
    }
    let skip_number = |text| skip(text, b"0123456789", 2, "width or precision too long");
    let mut rest = skip_number(skip(text, b"-+ #0", 5, "repeated flags")?)?;
    if let [b'.', precision @ ..] = rest {
        rest = skip_number(precision)?;
    }
    match rest {
        [letter, rest @ ..] if b"cdiouxXeEfgGqs".contains(letter) => Ok((*letter, rest)),
        [letter, ..] => Err(format!("invalid option '%{}' to 'format'", char::from(*letter))),
        [] => Err("invalid option '%' to 'format'".to_owned()),
    }
}
