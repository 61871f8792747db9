//! Requests and replies as they are on the wire. Nothing is converted, so two frames are equal only if their bytes are.

use std::fmt;

/// One argument of a request.
pub(crate) type Word = Vec<u8>;

pub(crate) fn words(line: &str) -> Vec<Word> {
    line.split_whitespace().map(Word::from).collect()
}

pub(crate) fn encode(request: &[Word]) -> Vec<u8> {
    let strings = request.iter().flat_map(|word| [format!("${}\r\n", word.len()).as_bytes(), word, b"\r\n"].concat());
    format!("*{}\r\n", request.len()).into_bytes().into_iter().chain(strings).collect()
}

pub(crate) fn show(request: &[Word]) -> String {
    request.iter().map(|word| format!("\"{}\"", word.escape_ascii())).collect::<Vec<_>>().join(" ")
}

/// The word at `index` in lower case; empty if there is none.
pub(crate) fn keyword(request: &[Word], index: usize) -> String {
    request.get(index).map(|word| String::from_utf8_lossy(word).to_ascii_lowercase()).unwrap_or_default()
}

pub(crate) fn has_keyword(request: &[Word], keyword: &str) -> bool {
    request.iter().any(|word| word.eq_ignore_ascii_case(keyword.as_bytes()))
}

/// A reply or a message.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Frame {
    /// Its first byte.
    pub(crate) kind: u8,
    /// The rest of its first line.
    pub(crate) line: Vec<u8>,
    pub(crate) string: Vec<u8>,
    /// A map has its keys and values in turn.
    pub(crate) items: Vec<Self>,
}

impl Frame {
    /// Returns `None` unless `bytes` are whole frames.
    pub(crate) fn parse_all(mut bytes: &[u8]) -> Option<Vec<Self>> {
        std::iter::from_fn(|| (!bytes.is_empty()).then(|| Self::take(&mut bytes))).collect()
    }

    fn take(rest: &mut &[u8]) -> Option<Self> {
        let kind = *rest.split_off_first()?;
        let line = take_string(rest, rest.windows(2).position(|pair| pair == b"\r\n")?)?;
        let length = str::from_utf8(&line).ok().and_then(|length| length.parse::<usize>().ok());
        let mut frame = Self { kind, line, ..Self::default() };
        match (kind, length) {
            (b'$' | b'=', Some(length)) => frame.string = take_string(rest, length)?,
            (b'*' | b'~' | b'>' | b'%', Some(length)) => {
                let count = if kind == b'%' { length * 2 } else { length };
                frame.items = (0..count).map(|_| Self::take(rest)).collect::<Option<_>>()?;
            }
            _ => {}
        }
        Some(frame)
    }

    pub(crate) fn is_string(&self) -> bool {
        self.kind == b'$' && self.line != b"-1"
    }

    pub(crate) fn is_status(&self, text: &str) -> bool {
        self.kind == b'+' && self.line == text.as_bytes()
    }

    pub(crate) fn is_error(&self, start: &str) -> bool {
        self.kind == b'-' && self.line.starts_with(start.as_bytes())
    }

    /// Whether it is an aggregate whose first item is this string, as messages are.
    pub(crate) fn begins_with(&self, word: &str) -> bool {
        self.items.first().is_some_and(|first| first.string == word.as_bytes())
    }

    /// The frames in it that contain no others.
    pub(crate) fn leaves(&self) -> Vec<&Self> {
        if self.items.is_empty() { vec![self] } else { self.items.iter().flat_map(Self::leaves).collect() }
    }

    /// The strings in it.
    pub(crate) fn strings(&self) -> Vec<Word> {
        let strings = self.leaves().into_iter().filter(|leaf| leaf.is_string());
        strings.map(|leaf| leaf.string.clone()).collect()
    }
}

fn take_string(rest: &mut &[u8], length: usize) -> Option<Vec<u8>> {
    Some(rest.split_off(..length + 2)?.strip_suffix(b"\r\n")?.to_vec())
}

impl fmt::Display for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_string() {
            return write!(f, "\"{}\"", self.string.escape_ascii());
        }
        write!(f, "{}{}{}", char::from(self.kind), String::from_utf8_lossy(&self.line), self.string.escape_ascii())?;
        if self.items.is_empty() { Ok(()) } else { write!(f, "[{}]", list(&self.items)) }
    }
}

pub(crate) fn list(frames: &[Frame]) -> String {
    frames.iter().map(Frame::to_string).collect::<Vec<_>>().join(" ")
}
