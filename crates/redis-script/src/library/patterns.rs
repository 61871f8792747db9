//! The functions of the table `string` that take a pattern.

use lua_types::LuaValue;
use lua_vm::api;
use lua_vm::state::LuaState;

use super::matcher::Matcher;
use super::strings::from_start;
use crate::budget;
use crate::values::{
    FIRST_CAPTURED, Native, Result, argument, argument_error, closure, error, give, give_all, integer_argument,
    is_true, optional_integer, string, text_argument, to_text, type_name, until_zero,
};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[
    ("find", |lua| search(lua, true)),
    ("match", |lua| search(lua, false)),
    ("gmatch", iterate),
    ("gfind", iterate),
    ("gsub", substitute),
];

/// Returns whether the pattern matches only at the start, and the rest of it.
fn split_anchor(pattern: &[u8]) -> (bool, &[u8]) {
    pattern.strip_prefix(b"^").map_or((false, pattern), |rest| (true, rest))
}

fn first_match(matcher: &mut Matcher<'_>, starts: impl Iterator<Item = usize>) -> Result<Option<(usize, usize)>> {
    for start in starts {
        if let Some(end) = matcher.match_at(start)? {
            return Ok(Some((start, end)));
        }
    }
    Ok(None)
}

/// Pushes the captures. If there are none and `minimum` is 1, the whole match takes their place.
fn push_captures(matcher: &mut Matcher<'_>, whole: (usize, usize), minimum: usize) -> Result<usize> {
    let count = matcher.capture_count().max(minimum);
    if !api::check_stack(matcher.lua, count as i32) {
        return Err(error(matcher.lua, "stack overflow (too many captures)"));
    }
    for index in 0..count {
        let capture = matcher.capture(index, whole)?;
        matcher.lua.push(capture);
    }
    Ok(count)
}

fn give_bounds(lua: &mut LuaState, (start, end): (usize, usize)) -> Result<usize> {
    give_all(lua, &[start + 1, end].map(|bound| LuaValue::Float(bound as f64)))
}

fn search(lua: &mut LuaState, wants_bounds: bool) -> Result<usize> {
    let (subject, pattern) = (text_argument(lua, 1)?, text_argument(lua, 2)?);
    let (subject, pattern) = (subject.as_bytes(), pattern.as_bytes());
    let from = from_start(optional_integer(lua, 3, 1)?, subject.len()).saturating_sub(1).min(subject.len());
    let is_literal = || !until_zero(pattern).iter().any(|byte| b"^$*+?.([%-".contains(byte));
    if wants_bounds && (is_true(argument(lua, 4)) || is_literal()) {
        let rest = subject.split_at(from).1;
        let offset = memchr::memmem::find(rest, pattern);
        budget::spend_bytes(lua, offset.unwrap_or(rest.len()) + pattern.len())?;
        return match offset {
            Some(offset) => give_bounds(lua, (from + offset, from + offset + pattern.len())),
            None => give(lua, LuaValue::Nil),
        };
    }
    let (is_anchored, pattern) = split_anchor(pattern);
    let mut matcher = Matcher::new(lua, subject, pattern);
    match first_match(&mut matcher, from..=if is_anchored { from } else { subject.len() })? {
        Some(whole) if wants_bounds => Ok(give_bounds(matcher.lua, whole)? + push_captures(&mut matcher, whole, 0)?),
        Some(whole) => push_captures(&mut matcher, whole, 1),
        None => give(lua, LuaValue::Nil),
    }
}

/// The iterator captures the subject, the pattern and where to go on.
fn iterate(lua: &mut LuaState) -> Result<usize> {
    let captured = [LuaValue::Str(text_argument(lua, 1)?), LuaValue::Str(text_argument(lua, 2)?), LuaValue::Int(0)];
    let iterator = closure(lua, next_match, &captured);
    give(lua, iterator)
}

fn next_match(lua: &mut LuaState) -> Result<usize> {
    api::set_top(lua, 0)?;
    (0..3).for_each(|index| api::push_value(lua, FIRST_CAPTURED - index));
    let (subject, pattern, from) = (text_argument(lua, 1)?, text_argument(lua, 2)?, integer_argument(lua, 3)?);
    let mut matcher = Matcher::new(lua, subject.as_bytes(), pattern.as_bytes());
    let Some((start, end)) = first_match(&mut matcher, from as usize..=subject.len())? else { return Ok(0) };
    matcher.lua.push(LuaValue::Int(end.max(start + 1) as i64));
    api::copy(matcher.lua, -1, FIRST_CAPTURED - 2);
    push_captures(&mut matcher, (start, end), 1)
}

fn substitute(lua: &mut LuaState) -> Result<usize> {
    let (subject, pattern) = (text_argument(lua, 1)?, text_argument(lua, 2)?);
    let (subject, (is_anchored, pattern)) = (subject.as_bytes(), split_anchor(pattern.as_bytes()));
    let limit = optional_integer(lua, 4, i64::MAX)?;
    let template = match type_name(argument(lua, 3)) {
        "string" | "number" => Some(text_argument(lua, 3)?),
        "function" | "table" => None,
        _ => return Err(argument_error(lua, 3, "string/function/table expected")),
    };
    let part = |start: usize, end: usize| subject.get(start..end).unwrap_or_default();
    let mut matcher = Matcher::new(lua, subject, pattern);
    let (mut result, mut count, mut copied, mut from) = (Vec::new(), 0, 0, 0);
    let last_start = if is_anchored { 0 } else { subject.len() };
    while count < limit
        && let Some((start, end)) = first_match(&mut matcher, from..=last_start)?
    {
        budget::append(matcher.lua, &mut result, part(copied, start))?;
        match template {
            Some(template) => expand(&mut matcher, template.as_bytes(), (start, end), part(start, end), &mut result)?,
            None => look_up(&mut matcher, (start, end), part(start, end), &mut result)?,
        }
        (count, copied, from) = (count + 1, end, end.max(start + 1));
    }
    budget::append(lua, &mut result, part(copied, subject.len()))?;
    let result = string(lua, &result)?;
    give_all(lua, &[result, LuaValue::Float(count as f64)])
}

fn expand(
    matcher: &mut Matcher<'_>,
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
                let capture = matcher.capture(usize::from(digit - b'1'), whole)?;
                append_value(matcher.lua, capture, result)?;
            }
            _ => budget::append(matcher.lua, result, &[rest.get(1).copied().unwrap_or(0)])?,
        }
        template = rest.get(2..).unwrap_or_default();
    }
}

/// Asks the function or the table that is the third argument for the replacement.
fn look_up(matcher: &mut Matcher<'_>, whole: (usize, usize), matched: &[u8], result: &mut Vec<u8>) -> Result<()> {
    budget::make_room(matcher.lua, 0)?;
    let source = argument(matcher.lua, 3);
    budget::holding(result.len(), || {
        if matches!(source, LuaValue::Function(_)) {
            matcher.lua.push(source);
            let count = push_captures(matcher, whole, 1)?;
            api::call_k(matcher.lua, count as i32, 1, 0, None)
        } else {
            let key = matcher.capture(0, whole)?;
            matcher.lua.push(key);
            api::get_table(matcher.lua, 3).map(drop)
        }
    })?;
    let value = matcher.lua.pop();
    if is_true(value) { append_value(matcher.lua, value, result) } else { budget::append(matcher.lua, result, matched) }
}

fn append_value(lua: &mut LuaState, value: LuaValue, result: &mut Vec<u8>) -> Result<()> {
    match to_text(lua, value)? {
        Some(text) => budget::append(lua, result, text.as_bytes()),
        None => Err(error(lua, format!("invalid replacement value (a {})", type_name(value)))),
    }
}
