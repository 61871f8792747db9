//! `cjson.decode`. It accepts more than JSON, such as bytes that are no UTF-8, and its errors name its tokens.

use crate::budget;
use crate::numbers::read_number;
use crate::run::{self, JsonSettings};
use crate::values::{error, push_string, text_argument, until_zero};
use crate::vm::{Error, Lua, Result};

pub(super) fn decode(lua: &mut Lua<'_>) -> Result<usize> {
    let json = text_argument(lua, 1)?;
    if let [0, _, ..] | [_, 0, ..] = json {
        return Err(error(lua, "JSON parser does not support UTF-16 or UTF-32"));
    }
    budget::spend_bytes(lua, json.len())?;
    let settings = run::with(|run| run.json);
    let mut decoder = Decoder { lua, settings, json: until_zero(json), at: 0, token_start: 0, flaw: "" };
    let first = decoder.read_token()?;
    decoder.read_value(first, 0)?;
    match decoder.read_token()? {
        Token::End => Ok(1),
        token @ (Token::Mark(_) | Token::Scalar(_) | Token::Invalid) => Err(decoder.unexpected("the end", token)),
    }
}

#[derive(Clone, Copy)]
enum Kind {
    Boolean,
    Null,
    Number,
    String,
}

#[derive(Clone, Copy)]
enum Token {
    /// A bracket, a brace, a comma or a colon.
    Mark(u8),
    /// A value that has been pushed.
    Scalar(Kind),
    /// The decoder has the reason. A token without it fits into a register.
    Invalid,
    End,
}

impl Token {
    fn is(self, mark: u8) -> bool {
        matches!(self, Self::Mark(own) if own == mark)
    }

    fn name(self, flaw: &'static str) -> &'static str {
        match self {
            Self::Mark(b'{') => "T_OBJ_BEGIN",
            Self::Mark(b'}') => "T_OBJ_END",
            Self::Mark(b'[') => "T_ARR_BEGIN",
            Self::Mark(b']') => "T_ARR_END",
            Self::Mark(b':') => "T_COLON",
            Self::Mark(_) => "T_COMMA",
            Self::Scalar(Kind::Boolean) => "T_BOOLEAN",
            Self::Scalar(Kind::Null) => "T_NULL",
            Self::Scalar(Kind::Number) => "T_NUMBER",
            Self::Scalar(Kind::String) => "T_STRING",
            Self::Invalid => flaw,
            Self::End => "T_END",
        }
    }
}

/// It pushes each value that it reads.
struct Decoder<'a, 'lua> {
    lua: &'a mut Lua<'lua>,
    settings: JsonSettings,
    json: &'a [u8],
    at: usize,
    /// Where the last token starts, or where it has turned out to be invalid.
    token_start: usize,
    /// Why the last token is invalid, if it is.
    flaw: &'static str,
}

impl<'a> Decoder<'a, '_> {
    fn rest(&self) -> &'a [u8] {
        self.json.get(self.at..).unwrap_or_default()
    }

    fn invalid(&mut self, flaw: &'static str) -> Token {
        self.flaw = flaw;
        Token::Invalid
    }

    fn unexpected(&self, expected: &str, found: Token) -> Error {
        error(
            self.lua,
            format!("Expected {expected} but found {} at character {}", found.name(self.flaw), self.token_start + 1),
        )
    }

    fn read_value(&mut self, first: Token, depth: usize) -> Result<()> {
        budget::step(self.lua, 0)?;
        match first {
            Token::Scalar(_) => Ok(()),
            Token::Mark(b'[') => self.read_table(b']', depth + 1),
            Token::Mark(b'{') => self.read_table(b'}', depth + 1),
            Token::Mark(_) | Token::Invalid | Token::End => Err(self.unexpected("value", first)),
        }
    }

    fn read_table(&mut self, closer: u8, depth: usize) -> Result<()> {
        if depth > self.settings.decode_max_depth.min(JsonSettings::MAX_DEPTH) {
            let message = format!("Found too many nested data structures ({depth}) at character {}", self.at);
            return Err(error(self.lua, message));
        }
        let table = self.lua.push_table(0);
        let mut token = self.read_token()?;
        let mut length = 0;
        if token.is(closer) {
            return Ok(());
        }
        loop {
            if closer == b']' {
                self.read_value(token, depth)?;
                length += 1;
                self.lua.set_item(table, length);
            } else {
                self.read_key(token)?;
                let first = self.read_token()?;
                self.read_value(first, depth)?;
                self.lua.set(table)?;
            }
            token = self.read_token()?;
            if token.is(closer) {
                return Ok(());
            }
            if !token.is(b',') {
                let expected = if closer == b']' { "comma or array end" } else { "comma or object end" };
                return Err(self.unexpected(expected, token));
            }
            token = self.read_token()?;
        }
    }

    fn read_key(&mut self, first: Token) -> Result<()> {
        let Token::Scalar(Kind::String) = first else {
            return Err(self.unexpected("object key string", first));
        };
        let colon = self.read_token()?;
        if colon.is(b':') { Ok(()) } else { Err(self.unexpected("colon", colon)) }
    }

    fn read_token(&mut self) -> Result<Token> {
        self.at += self.rest().iter().take_while(|byte| matches!(byte, b' ' | b'\t' | b'\n' | b'\r')).count();
        self.token_start = self.at;
        let (token, length) = match self.rest() {
            [] => (Token::End, 0),
            [mark @ (b'{' | b'}' | b'[' | b']' | b',' | b':'), ..] => (Token::Mark(*mark), 1),
            [b'"', ..] => return self.read_string(),
            [b't', b'r', b'u', b'e', ..] => {
                self.lua.push_boolean(true);
                (Token::Scalar(Kind::Boolean), 4)
            }
            [b'f', b'a', b'l', b's', b'e', ..] => {
                self.lua.push_boolean(false);
                (Token::Scalar(Kind::Boolean), 5)
            }
            [b'n', b'u', b'l', b'l', ..] => {
                self.lua.push_null();
                (Token::Scalar(Kind::Null), 4)
            }
            text => self.number_token(text),
        };
        self.at += length;
        Ok(token)
    }

    fn number_token(&mut self, text: &[u8]) -> (Token, usize) {
        let allows_unusual = self.settings.decode_invalid_numbers == 1;
        let is_unusual = matches!(
            text.strip_prefix(b"-").unwrap_or(text),
            [b'+' | b'i' | b'I' | b'n' | b'N', ..] | [b'0', b'x' | b'X' | b'0'..=b'9', ..]
        );
        match (read_number(text), text) {
            (Some((number, length)), [first, ..]) if *first != b'.' && (allows_unusual || !is_unusual) => {
                self.lua.push_number(number);
                (Token::Scalar(Kind::Number), length)
            }
            (_, [b'-' | b'0'..=b'9', ..]) => (self.invalid("invalid number"), 0),
            (_, [b'+', ..]) if allows_unusual => (self.invalid("invalid number"), 0),
            _ => (self.invalid("invalid token"), 0),
        }
    }

    fn read_string(&mut self) -> Result<Token> {
        let mut text = Vec::new();
        self.at += 1;
        let reason = loop {
            let rest = self.rest();
            let (plain, rest) = rest.split_at(memchr::memchr2(b'"', b'\\', rest).unwrap_or(rest.len()));
            // Most strings have no escapes, and need no copy.
            let is_whole = text.is_empty() && rest.starts_with(b"\"");
            if !is_whole {
                text.extend_from_slice(plain);
            }
            self.at += plain.len();
            let (character, length) = match rest {
                [] => break "unexpected end of string",
                [b'"', ..] => {
                    self.at += 1;
                    push_string(self.lua, if is_whole { plain } else { &text })?;
                    return Ok(Token::Scalar(Kind::String));
                }
                [_, byte @ (b'"' | b'\\' | b'/'), ..] => (char::from(*byte), 2),
                [_, b'b', ..] => ('\x08', 2),
                [_, b'f', ..] => ('\x0c', 2),
                [_, b'n', ..] => ('\n', 2),
                [_, b'r', ..] => ('\r', 2),
                [_, b't', ..] => ('\t', 2),
                [_, b'u', ..] => match read_unicode(rest) {
                    Some(character) => (character, 6 * character.len_utf16()),
                    None => break "invalid unicode escape code",
                },
                _ => break "invalid escape code",
            };
            text.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
            self.at += length;
        };
        self.token_start = self.at;
        Ok(self.invalid(reason))
    }
}

/// Reads one `\uXXXX`, or two that are a surrogate pair.
fn read_unicode(text: &[u8]) -> Option<char> {
    let units = text.as_chunks::<6>().0.iter().map_while(|escape| {
        let mut digits = escape.strip_prefix(b"\\u")?.iter();
        digits.try_fold(0, |unit, digit| Some(unit << 4 | char::from(*digit).to_digit(16)? as u16))
    });
    char::decode_utf16(units).next()?.ok()
}
