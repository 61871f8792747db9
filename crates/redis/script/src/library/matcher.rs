//! Matches the patterns of Lua 5.1 by backtracking, within the budgets and with a bounded depth.

use std::ops::RangeInclusive;

use crate::budget;
use crate::values::{error, push_string, until_zero};
use crate::vm::{Error, Lua, Result};

/// Each capture and each repeated item of a pattern is one level of recursion. Later versions of Lua have this limit.
const MAX_DEPTH: usize = 200;

const MAX_CAPTURES: usize = 32;

/// Steps are reported in batches, because a step is much cheaper than its report.
const BATCH_STEPS: usize = 256;

#[derive(Clone, Copy)]
enum Capture {
    Open(usize),
    Closed(usize, usize),
    Position(usize),
}

pub(super) struct Matcher<'a, 'lua> {
    pub(super) lua: &'a mut Lua<'lua>,
    subject: &'a [u8],
    pattern: &'a [u8],
    captures: Vec<Capture>,
    unreported_steps: usize,
}

impl<'a, 'lua> Matcher<'a, 'lua> {
    /// A pattern ends at its first zero byte.
    pub(super) fn new(lua: &'a mut Lua<'lua>, subject: &'a [u8], pattern: &'a [u8]) -> Self {
        Self { lua, subject, pattern: until_zero(pattern), captures: Vec::new(), unreported_steps: pattern.len() / 8 }
    }

    /// Returns the start and the end of the first match that starts within `starts`.
    pub(super) fn first_match(&mut self, starts: RangeInclusive<usize>) -> Result<Option<(usize, usize)>> {
        let first_item = self.required_first_item();
        for start in starts {
            if let Some(item) = first_item
                && !self.accepts(item, start)?
            {
                continue;
            }
            self.captures.clear();
            if let Some(end) = self.match_rest(start, self.pattern, 0)? {
                return Ok(Some((start, end)));
            }
        }
        Ok(None)
    }

    /// A literal or a class that every match starts with. Testing it rules out most places cheaply.
    fn required_first_item(&self) -> Option<&'a [u8]> {
        let length = match self.pattern {
            [] | [b'%'] | [b'(' | b')' | b'[' | b'$', ..] | [b'%', b'b' | b'f' | b'0'..=b'9', ..] => return None,
            [b'%', ..] => 2,
            _ => 1,
        };
        let (item, rest) = self.pattern.split_at(length);
        let is_optional = matches!(rest, [b'*' | b'-' | b'?', ..]);
        (!is_optional).then_some(item)
    }

    pub(super) fn capture_count(&self) -> usize {
        self.captures.len()
    }

    /// Pushes a capture of the last match. If the pattern has none, the first is the `whole` match.
    pub(super) fn push_capture(&mut self, index: usize, whole: (usize, usize)) -> Result<usize> {
        let (start, end) = match self.captures.get(index) {
            Some(Capture::Closed(start, end)) => (*start, *end),
            Some(Capture::Position(at)) => return Ok(self.lua.push_number((at + 1) as f64)),
            Some(Capture::Open(_)) => return Err(self.error("unfinished capture")),
            None if index == 0 => whole,
            None => return Err(self.error("invalid capture index")),
        };
        push_string(self.lua, self.subject.get(start..end).unwrap_or_default())
    }

    fn error(&self, message: &str) -> Error {
        error(self.lua, message)
    }

    #[inline(always)]
    fn count(&mut self, steps: usize) -> Result<()> {
        self.unreported_steps += steps;
        if self.unreported_steps < BATCH_STEPS {
            return Ok(());
        }
        budget::spend(self.lua, std::mem::take(&mut self.unreported_steps))
    }

    fn match_rest(&mut self, mut at: usize, mut pattern: &'a [u8], depth: usize) -> Result<Option<usize>> {
        if depth > MAX_DEPTH {
            return Err(self.error("pattern too complex"));
        }
        loop {
            self.count(1)?;
            let (next, rest) = match pattern {
                [] => return Ok(Some(at)),
                [b'$'] => return Ok((at == self.subject.len()).then_some(at)),
                [b'(', b')', rest @ ..] => return self.open_capture(Capture::Position(at), at, rest, depth),
                [b'(', rest @ ..] => return self.open_capture(Capture::Open(at), at, rest, depth),
                [b')', rest @ ..] => return self.close_capture(at, rest, depth),
                [b'%', b'b', open, close, rest @ ..] => (self.match_balanced(at, *open, *close)?, rest),
                [b'%', b'b', ..] => return Err(self.error("unbalanced pattern")),
                [b'%', b'f', rest @ ..] => self.match_frontier(at, rest)?,
                [b'%', digit @ b'0'..=b'9', rest @ ..] => (self.match_captured(at, *digit)?, rest),
                _ => match self.split_item(pattern)? {
                    (item, [b'*', rest @ ..]) => return self.match_longest(at, item, 0, rest, depth),
                    (item, [b'+', rest @ ..]) => return self.match_longest(at, item, 1, rest, depth),
                    (item, [b'-', rest @ ..]) => return self.match_shortest(at, item, rest, depth),
                    (item, [b'?', rest @ ..]) => {
                        if self.accepts(item, at)?
                            && let Some(end) = self.match_rest(at + 1, rest, depth + 1)?
                        {
                            return Ok(Some(end));
                        }
                        (Some(at), rest)
                    }
                    (item, rest) => (self.accepts(item, at)?.then_some(at + 1), rest),
                },
            };
            let Some(next) = next else { return Ok(None) };
            at = next;
            pattern = rest;
        }
    }

    /// Splits off the first item, which stands for one byte: a literal, a class or a set.
    #[inline(always)]
    fn split_item(&mut self, pattern: &'a [u8]) -> Result<(&'a [u8], &'a [u8])> {
        let length = match pattern {
            [b'%'] => return Err(self.error("malformed pattern (ends with '%')")),
            [b'%', ..] => 2,
            [b'[', rest @ ..] => {
                // The first member may be a closing bracket.
                let mut end = if rest.starts_with(b"^") { 2 } else { 1 };
                loop {
                    let member = pattern.get(end).ok_or_else(|| self.error("malformed pattern (missing ']')"))?;
                    end += if *member == b'%' { 2 } else { 1 };
                    if pattern.get(end) == Some(&b']') {
                        break end + 1;
                    }
                }
            }
            _ => 1,
        };
        self.count(length / 8)?;
        Ok(pattern.split_at(length))
    }

    #[inline(always)]
    fn accepts(&mut self, item: &[u8], at: usize) -> Result<bool> {
        self.count(1 + item.len() / 8)?;
        Ok(self.subject.get(at).is_some_and(|byte| is_in_item(*byte, item)))
    }

    fn match_longest(
        &mut self,
        start: usize,
        item: &[u8],
        minimum: usize,
        rest: &'a [u8],
        depth: usize,
    ) -> Result<Option<usize>> {
        let mut end = start;
        while self.accepts(item, end)? {
            end += 1;
        }
        for at in (start + minimum..=end).rev() {
            if let Some(end) = self.match_rest(at, rest, depth + 1)? {
                return Ok(Some(end));
            }
        }
        Ok(None)
    }

    fn match_shortest(&mut self, mut at: usize, item: &[u8], rest: &'a [u8], depth: usize) -> Result<Option<usize>> {
        loop {
            let end = self.match_rest(at, rest, depth + 1)?;
            if end.is_some() || !self.accepts(item, at)? {
                return Ok(end);
            }
            at += 1;
        }
    }

    fn open_capture(&mut self, capture: Capture, at: usize, rest: &'a [u8], depth: usize) -> Result<Option<usize>> {
        if self.captures.len() == MAX_CAPTURES {
            return Err(self.error("too many captures"));
        }
        self.captures.push(capture);
        let end = self.match_rest(at, rest, depth + 1)?;
        if end.is_none() {
            self.captures.pop();
        }
        Ok(end)
    }

    fn close_capture(&mut self, at: usize, rest: &'a [u8], depth: usize) -> Result<Option<usize>> {
        let innermost = self.captures.iter().enumerate().rev().find_map(|(index, capture)| match capture {
            Capture::Open(start) => Some((index, *start)),
            Capture::Closed(..) | Capture::Position(_) => None,
        });
        let (index, start) = innermost.ok_or_else(|| self.error("invalid pattern capture"))?;
        self.replace_capture(index, Capture::Closed(start, at));
        let end = self.match_rest(at, rest, depth + 1)?;
        if end.is_none() {
            self.replace_capture(index, Capture::Open(start));
        }
        Ok(end)
    }

    fn replace_capture(&mut self, index: usize, capture: Capture) {
        if let Some(slot) = self.captures.get_mut(index) {
            *slot = capture;
        }
    }

    fn match_balanced(&mut self, start: usize, open: u8, close: u8) -> Result<Option<usize>> {
        if self.subject.get(start) != Some(&open) {
            return Ok(None);
        }
        let mut unclosed = 1;
        for (at, byte) in self.subject.iter().enumerate().skip(start + 1) {
            self.count(1)?;
            unclosed += if *byte == close { -1 } else { i64::from(*byte == open) };
            if unclosed == 0 {
                return Ok(Some(at + 1));
            }
        }
        Ok(None)
    }

    fn match_frontier(&mut self, at: usize, pattern: &'a [u8]) -> Result<(Option<usize>, &'a [u8])> {
        if !pattern.starts_with(b"[") {
            return Err(self.error("missing '[' after '%f' in pattern"));
        }
        let (set, rest) = self.split_item(pattern)?;
        let is_inside = |at: Option<usize>| is_in_item(at.and_then(|at| self.subject.get(at)).map_or(0, |it| *it), set);
        Ok(((!is_inside(at.checked_sub(1)) && is_inside(Some(at))).then_some(at), rest))
    }

    fn match_captured(&mut self, at: usize, digit: u8) -> Result<Option<usize>> {
        match digit.checked_sub(b'1').and_then(|index| self.captures.get(usize::from(index))).copied() {
            Some(Capture::Closed(start, end)) => {
                self.count((end - start) / 64)?;
                let after = at + end - start;
                Ok((self.subject.get(at..after) == self.subject.get(start..end)).then_some(after))
            }
            Some(Capture::Position(_)) => Ok(None),
            Some(Capture::Open(_)) | None => Err(self.error("invalid capture index")),
        }
    }
}

#[inline(always)]
fn is_in_item(byte: u8, item: &[u8]) -> bool {
    match item {
        [b'.'] => true,
        [b'%', class] => is_in_class(byte, *class),
        [b'[', b'^', members @ .., b']'] => !is_in_set(byte, members),
        [b'[', members @ .., b']'] => is_in_set(byte, members),
        _ => item == [byte],
    }
}

fn is_in_set(byte: u8, mut members: &[u8]) -> bool {
    loop {
        let (is_member, rest) = match members {
            [] => return false,
            [b'%', class, rest @ ..] => (is_in_class(byte, *class), rest),
            [low, b'-', high, rest @ ..] => ((*low..=*high).contains(&byte), rest),
            [literal, rest @ ..] => (*literal == byte, rest),
        };
        if is_member {
            return true;
        }
        members = rest;
    }
}

/// A capital letter stands for the complement of its class.
fn is_in_class(byte: u8, class: u8) -> bool {
    let is_member = match class.to_ascii_lowercase() {
        b'a' => byte.is_ascii_alphabetic(),
        b'c' => byte.is_ascii_control(),
        b'd' => byte.is_ascii_digit(),
        b'l' => byte.is_ascii_lowercase(),
        b'p' => byte.is_ascii_punctuation(),
        b's' => matches!(byte, b' ' | b'\t'..=b'\r'),
        b'u' => byte.is_ascii_uppercase(),
        b'w' => byte.is_ascii_alphanumeric(),
        b'x' => byte.is_ascii_hexdigit(),
        b'z' => byte == 0,
        _ => return byte == class,
    };
    is_member != class.is_ascii_uppercase()
}
