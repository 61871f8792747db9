//! The functions of the table `string` that take a pattern.

use super::matcher::Matcher;
use crate::budget;
use crate::values::{
    argument_error, error, give_nil, integer_argument, is_true, may_return, optional_integer, push_string,
    text_argument, type_name, until_zero,
};
use crate::vm::{Lua, Native, Result, Value};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("find", |lua| search(lua, true)),
    ("match", |lua| search(lua, false)),
    ("gmatch", iterate),
    ("gsub", substitute),
];

/// Turns a position that counts from the end into one that counts from 1.
fn from_start(position: i64, length: usize) -> usize {
    if position < 0 { (length + 1).saturating_sub(position.unsigned_abs() as usize) } else { position as usize }
}

/// Returns whether the pattern matches only at the start, and the rest of it.
fn split_anchor(pattern: &[u8]) -> (bool, &[u8]) {
    pattern.strip_prefix(b"^").map_or((false, pattern), |rest| (true, rest))
}

/// Pushes the captures. If there are none and `minimum` is 1, the whole match takes their place.
fn push_captures(matcher: &mut Matcher<'_, '_>, whole: (usize, usize), minimum: usize) -> Result<usize> {
    let count = matcher.capture_count().max(minimum);
    if !may_return(matcher.lua, count) {
        return Err(error(matcher.lua, "stack overflow (too many captures)"));
    }
    for index in 0..count {
        matcher.push_capture(index, whole)?;
    }
    Ok(count)
}

fn give_bounds(lua: &mut Lua<'_>, (start, end): (usize, usize)) -> Result<usize> {
    lua.push_number((start + 1) as f64);
    lua.push_number(end as f64);
    Ok(2)
}

fn find_literal(subject: &[u8], literal: &[u8]) -> Option<usize> {
    /// Up to this length, trying each place is faster than preparing a search in linear time.
    const SHORT_BYTES: usize = 256;
    match literal.first() {
        Some(first) if subject.len() <= SHORT_BYTES => {
            memchr::memchr_iter(*first, subject).find(|at| subject.split_at(*at).1.starts_with(literal))
        }
        _ => memchr::memmem::find(subject, literal),
    }
}

fn search(lua: &mut Lua<'_>, wants_bounds: bool) -> Result<usize> {
    let subject = text_argument(lua, 1)?;
    let pattern = text_argument(lua, 2)?;
    let from = from_start(optional_integer(lua, 3, 1)?, subject.len()).saturating_sub(1).min(subject.len());
    let is_literal = || !until_zero(pattern).iter().any(|byte| b"^$*+?.([%-".contains(byte));
    if wants_bounds && (is_true(lua.argument(4)) || is_literal()) {
        let rest = subject.split_at(from).1;
        let offset = find_literal(rest, pattern);
        budget::spend_bytes(lua, offset.unwrap_or(rest.len()) + pattern.len())?;
        return match offset {
            Some(offset) => give_bounds(lua, (from + offset, from + offset + pattern.len())),
            None => give_nil(lua),
        };
    }
    let (is_anchored, pattern) = split_anchor(pattern);
    let mut matcher = Matcher::new(lua, subject, pattern);
    match matcher.first_match(from..=if is_anchored { from } else { subject.len() })? {
        Some(whole) if wants_bounds => Ok(give_bounds(matcher.lua, whole)? + push_captures(&mut matcher, whole, 0)?),
        Some(whole) => push_captures(&mut matcher, whole, 1),
        None => give_nil(lua),
    }
}

/// The iterator captures the subject, the pattern and where to go on.
fn iterate(lua: &mut Lua<'_>) -> Result<usize> {
    text_argument(lua, 1)?;
    text_argument(lua, 2)?;
    let from = lua.push_number(0.0);
    lua.push_closure(next_match, &[1, 2, from]);
    Ok(1)
}

fn next_match(lua: &mut Lua<'_>) -> Result<usize> {
    let [subject, pattern, from] = [0, 1, 2].map(|number| lua.push_captured(number));
    lua.extend_arguments();
    let subject = text_argument(lua, subject)?;
    let pattern = text_argument(lua, pattern)?;
    let from = integer_argument(lua, from)?;
    let mut matcher = Matcher::new(lua, subject, pattern);
    let Some((start, end)) = matcher.first_match(from as usize..=subject.len())? else { return Ok(0) };
    matcher.lua.push_number(end.max(start + 1) as f64);
    matcher.lua.set_captured(2);
    push_captures(&mut matcher, (start, end), 1)
}

fn substitute(lua: &mut Lua<'_>) -> Result<usize> {
    let subject = text_argument(lua, 1)?;
    let pattern = text_argument(lua, 2)?;
    let (is_anchored, pattern) = split_anchor(pattern);
    let limit = optional_integer(lua, 4, i32::MAX.into())? as i32;
    let template = match type_name(lua.argument(3)) {
        "string" | "number" => Some(text_argument(lua, 3)?),
        "function" | "table" => None,
        _ => return Err(argument_error(lua, 3, "string/function/table expected")),
    };
    let part = |start: usize, end: usize| subject.get(start..end).unwrap_or_default();
    let mut matcher = Matcher::new(lua, subject, pattern);
    let mut result = budget::buffer();
    let mut count = 0;
    let mut copied = 0;
    let mut from = 0;
    let last_start = if is_anchored { 0 } else { subject.len() };
    while count < limit
        && let Some((start, end)) = matcher.first_match(from..=last_start)?
    {
        budget::append(matcher.lua, &mut result, part(copied, start))?;
        match template {
            Some(template) => expand(&mut matcher, template, (start, end), part(start, end), &mut result)?,
            None => look_up(&mut matcher, (start, end), part(start, end), &mut result)?,
        }
        count += 1;
        copied = end;
        from = end.max(start + 1);
    }
    budget::append(lua, &mut result, part(copied, subject.len()))?;
    push_string(lua, result)?;
    lua.push_number(count as f64);
    Ok(2)
}

fn expand(
    matcher: &mut Matcher<'_, '_>,
    mut template: &[u8],
    whole: (usize, usize),
    matched: &[u8],
    result: &mut Vec<u8>,
) -> Result<()> {
    loop {
        let (literal, rest) = template.split_at(memchr::memchr(b'%', template).unwrap_or(template.len()));
        budget::append(matcher.lua, result, literal)?;
        match rest {
            [] => return Ok(()),
            [_, b'0', ..] => budget::append(matcher.lua, result, matched)?,
            [_, digit @ b'1'..=b'9', ..] => {
                let capture = matcher.push_capture(usize::from(digit - b'1'), whole)?;
                append_value(matcher.lua, capture, result)?;
                matcher.lua.pop(1);
            }
            _ => budget::append(matcher.lua, result, &[rest.get(1).copied().unwrap_or(0)])?,
        }
        template = rest.get(2..).unwrap_or_default();
    }
}

/// Asks the function or the table that is the third argument for the replacement.
fn look_up(matcher: &mut Matcher<'_, '_>, whole: (usize, usize), matched: &[u8], result: &mut Vec<u8>) -> Result<()> {
    let replacement = matcher.lua.push_copy(3);
    if matcher.lua.argument(3) == Value::Function {
        push_captures(matcher, whole, 1)?;
    } else {
        matcher.push_capture(0, whole)?;
    }
    let lua = &mut *matcher.lua;
    lua.meter().holding(result.len(), || lua.apply(lua.top() - replacement))?;
    if is_true(lua.value(replacement)) {
        append_value(lua, replacement, result)?;
    } else {
        budget::append(lua, result, matched)?;
    }
    lua.pop(1);
    Ok(())
}

fn append_value(lua: &Lua<'_>, slot: usize, result: &mut Vec<u8>) -> Result<()> {
    match lua.coerce_to_text(slot) {
        Some(text) => budget::append(lua, result, text),
        None => Err(error(lua, format!("invalid replacement value (a {})", type_name(lua.value(slot))))),
    }
}
