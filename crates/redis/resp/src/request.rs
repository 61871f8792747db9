//! Requests: arrays of strings as libraries send them, or lines as people type them.

use bytes::{Buf, Bytes, BytesMut};

use crate::number::parse_integer;
use crate::reply::{put_bulk, put_length};

/// The longest line, as in Redis.
const MAX_LINE_BYTES: usize = 64 << 10;

/// How large a request may be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The number of arguments, with the name of the command.
    pub arguments: usize,
    /// The size of one of them.
    pub argument_bytes: usize,
    /// The size of all of them.
    pub request_bytes: usize,
    /// Whether the client has logged in, or need not. Otherwise it gets Redis' much lower limits.
    pub is_authenticated: bool,
}

/// Why a connection is closed. The texts are those of Redis.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Protocol error: {0}")]
pub struct ProtocolError(Reason);

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum Reason {
    #[error("too big inline request")]
    LongLine,
    #[error("unbalanced quotes in request")]
    Quotes,
    #[error("too big mbulk count string")]
    LongCount,
    #[error("invalid multibulk length")]
    Count,
    #[error("unauthenticated multibulk length")]
    UnauthenticatedCount,
    #[error("too big bulk count string")]
    LongLength,
    #[error("expected '$', got '{0}'")]
    NoString(char),
    #[error("invalid bulk length")]
    Length,
    #[error("unauthenticated bulk length")]
    UnauthenticatedLength,
    #[error("too big request; split it")]
    Size,
}

/// Decodes the requests of one connection, from bytes that are split anywhere.
#[derive(Debug, Default)]
pub struct RequestDecoder {
    /// Those of the array that is not complete yet.
    arguments: Vec<Bytes>,
    arguments_left: usize,
    arguments_bytes: usize,
}

impl RequestDecoder {
    /// The memory that the incomplete request takes beside the input.
    #[must_use]
    pub const fn held_bytes(&self) -> usize {
        self.arguments_bytes + self.arguments.len() * size_of::<Bytes>()
    }

    /// Takes the next request from `input`; `None` if it is incomplete. A request has at least one argument.
    ///
    /// # Errors
    /// If the bytes are no request within the limits. Nothing after them can be decoded.
    pub fn decode(&mut self, input: &mut BytesMut, limits: &Limits) -> Result<Option<Vec<Bytes>>, ProtocolError> {
        self.take_request(input, limits).map_err(ProtocolError)
    }

    fn take_request(&mut self, input: &mut BytesMut, limits: &Limits) -> Result<Option<Vec<Bytes>>, Reason> {
        // Empty lines and empty arrays are skipped.
        while self.arguments_left == 0 {
            if input.first() == Some(&b'*') {
                let Some((count, line_bytes)) = header(input, Reason::LongCount)? else { return Ok(None) };
                self.begin_array(count.ok_or(Reason::Count)?, limits)?;
                input.advance(line_bytes);
            } else {
                let Some(end) = find(input, b'\n', Reason::LongLine)? else { return Ok(None) };
                let words = split_line(&input.split_to(end + 1)).ok_or(Reason::Quotes)?;
                if !words.is_empty() {
                    return Ok(Some(words));
                }
            }
        }
        while self.arguments_left > 0 {
            let Some(argument) = self.take_argument(input, limits)? else { return Ok(None) };
            (self.arguments_left, self.arguments_bytes) =
                (self.arguments_left - 1, self.arguments_bytes + argument.len());
            self.arguments.push(argument);
        }
        Ok(Some(std::mem::take(self).arguments))
    }

    fn begin_array(&mut self, count: i64, limits: &Limits) -> Result<(), Reason> {
        self.arguments_left = match usize::try_from(count).unwrap_or(0) {
            count if count > limits.arguments => return Err(Reason::Count),
            11.. if !limits.is_authenticated => return Err(Reason::UnauthenticatedCount),
            count => count,
        };
        // An announced number alone gets little memory.
        self.arguments.reserve_exact(self.arguments_left.min(64));
        Ok(())
    }

    fn take_argument(&self, input: &mut BytesMut, limits: &Limits) -> Result<Option<Bytes>, Reason> {
        let Some((length, line_bytes)) = header(input, Reason::LongLength)? else { return Ok(None) };
        if let Some(other) = input.first().filter(|first| **first != b'$') {
            return Err(Reason::NoString(char::from(*other)));
        }
        let length = match length.and_then(|length| usize::try_from(length).ok()).ok_or(Reason::Length)? {
            length if length > limits.argument_bytes => return Err(Reason::Length),
            16_385.. if !limits.is_authenticated => return Err(Reason::UnauthenticatedLength),
            length if self.arguments_bytes + length > limits.request_bytes => return Err(Reason::Size),
            length => length,
        };
        if input.len() < line_bytes + length + 2 {
            return Ok(None);
        }
        input.advance(line_bytes);
        let argument = input.split_to(length).freeze();
        input.advance(2);
        Ok(Some(argument))
    }
}

/// The position of `byte` in the first line.
fn find(input: &[u8], byte: u8, too_long: Reason) -> Result<Option<usize>, Reason> {
    let searched = input.get(..=MAX_LINE_BYTES).unwrap_or(input);

    match searched.iter().position(|other| *other == byte) {
        None if input.len() > MAX_LINE_BYTES => Err(too_long),
        position => Ok(position),
    }
}

/// The number in a line such as `$5`, if it is one, and the size of the line; `None` if that is incomplete.
#[inline]
fn header(input: &[u8], too_long: Reason) -> Result<Option<(Option<i64>, usize)>, Reason> {
    let end = find(input, b'\r', too_long)?.filter(|end| end + 2 <= input.len());
    Ok(end.map(|end| (input.get(1..end).and_then(parse_integer), end + 2)))
}

/// Splits a line into words, which may have quoted parts; `None` if a quote is not closed at the end of a word.
fn split_line(mut rest: &[u8]) -> Option<Vec<Bytes>> {
    let mut words = Vec::new();
    loop {
        rest = rest.trim_ascii_start();
        if rest.is_empty() {
            return Some(words);
        }
        let mut word = Vec::new();
        while let Some(&byte) = rest.split_off_first().filter(|byte| !byte.is_ascii_whitespace()) {
            match byte {
                b'"' | b'\'' => take_quoted(&mut rest, byte, &mut word)?,
                _ => word.push(byte),
            }
        }
        words.push(word.into());
    }
}

fn take_quoted(rest: &mut &[u8], quote: u8, word: &mut Vec<u8>) -> Option<()> {
    let hexadecimal = |digit: &u8| char::from(*digit).to_digit(16).unwrap_or_default() as u8;
    loop {
        let (byte, after) = match (quote, *rest) {
            (b'"', [b'\\', b'x', high, low, after @ ..]) if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                (hexadecimal(high) << 4 | hexadecimal(low), after)
            }
            (b'"', [b'\\', letter, after @ ..]) => {
                let escapes = [(b'n', b'\n'), (b'r', b'\r'), (b't', b'\t'), (b'b', 8), (b'a', 7)];
                (escapes.into_iter().find(|(name, _)| name == letter).map_or(*letter, |(_, byte)| byte), after)
            }
            (b'\'', [b'\\', b'\'', after @ ..]) => (quote, after),
            (_, [byte, after @ ..]) if *byte == quote => {
                *rest = after;
                return after.first().is_none_or(u8::is_ascii_whitespace).then_some(());
            }
            (_, [byte, after @ ..]) => (*byte, after),
            (_, []) => return None,
        };
        word.push(byte);
        *rest = after;
    }
}

/// Appends a request to `out`, as a client sends it.
pub fn encode_request(arguments: &[impl AsRef<[u8]>], out: &mut Vec<u8>) {
    put_length(b'*', arguments.len(), out);
    arguments.iter().for_each(|argument| put_bulk(argument.as_ref(), out));
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    const LIMITS: Limits =
        Limits { arguments: 20, argument_bytes: 20_000, request_bytes: 20_001, is_authenticated: true };

    fn decode(bytes: &[u8], piece_bytes: usize, limits: &Limits) -> Result<Vec<Vec<Bytes>>, ProtocolError> {
        let (mut decoder, mut input, mut requests) = (RequestDecoder::default(), BytesMut::new(), Vec::new());
        for piece in bytes.chunks(piece_bytes) {
            input.extend_from_slice(piece);
            while let Some(request) = decoder.decode(&mut input, limits)? {
                requests.push(request);
            }
        }
        Ok(requests)
    }

    #[test]
    fn lines_are_split_into_words_with_quotes() {
        let requests = decode(b"\r\n*0\r\n set  a\"b \\x41\\n\" 'it\\'s' \"\"\nPING\r\n", 1, &LIMITS).unwrap();
        assert_eq!(requests, [vec!["set", "ab A\n", "it's", ""], vec!["PING"]]);
    }

    #[test]
    fn what_exceeds_a_limit_is_refused_before_its_bytes_arrive() {
        let (long, anonymous) = ("1".repeat(MAX_LINE_BYTES + 1), Limits { is_authenticated: false, ..LIMITS });
        for (bytes, limits, reason) in [
            ("*21\r\n", LIMITS, Reason::Count),
            ("*x\r\n", LIMITS, Reason::Count),
            ("*1\r\n$20001\r\n", LIMITS, Reason::Length),
            ("*1\r\n$-1\r\n", LIMITS, Reason::Length),
            ("*2\r\n$2\r\nab\r\n$20000\r\n", LIMITS, Reason::Size),
            ("*1\r\n*1\r\n", LIMITS, Reason::NoString('*')),
            ("*11\r\n", anonymous, Reason::UnauthenticatedCount),
            ("*1\r\n$16385\r\n", anonymous, Reason::UnauthenticatedLength),
            ("a \"b\"c\n", LIMITS, Reason::Quotes),
            ("a 'b\n", LIMITS, Reason::Quotes),
            (&long, LIMITS, Reason::LongLine),
            (&format!("*{long}"), LIMITS, Reason::LongCount),
            (&format!("*1\r\n${long}"), LIMITS, Reason::LongLength),
        ] {
            assert_eq!(decode(bytes.as_bytes(), 4_096, &limits), Err(ProtocolError(reason)));
        }
    }

    proptest! {
        #[test]
        fn requests_read_back_however_they_are_split(requests in vec(vec(vec(any::<u8>(), 0..9), 1..5), 1..4), piece_bytes in 1..40_usize) {
            let mut bytes = Vec::new();
            requests.iter().for_each(|request| encode_request(request, &mut bytes));
            assert_eq!(decode(&bytes, piece_bytes, &LIMITS).unwrap(), requests);
        }
    }
}
