//! Fits the description of a request into lines that log collectors accept whole.

use std::fmt::{self, Write};

/// The most words in a line. Only a single operation can exceed it: a range between two binary keys of the largest size
/// takes twice as much, which is still below the 48 KiB at which journald splits a line.
pub(super) const MAX_PART_BYTES: usize = 16 << 10;

/// Splits a description between the operations of its transaction, so that a search finds each key whole.
pub(super) fn split(text: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    let (mut start, mut end) = (0, 0);
    for next in operation_ends(text) {
        if next - start > MAX_PART_BYTES && end > start {
            parts.extend(text.get(start..end));
            start = end + 1;
        }
        end = next;
    }
    parts.extend(text.get(start..));
    parts
}

/// The places of the spaces before `then` and `else` outside quotes, and the end of the text.
fn operation_ends(text: &str) -> impl Iterator<Item = usize> {
    let (mut is_quoted, mut is_escaped) = (false, false);
    let spaces = text.bytes().enumerate().filter_map(move |(place, byte)| {
        is_quoted ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        (byte == b' ' && !is_quoted).then_some(place)
    });
    let starts_operation = |rest: &str| rest.starts_with(" then") || rest.starts_with(" else");
    spaces.filter(move |place| text.get(*place..).is_some_and(starts_operation)).chain([text.len()])
}

/// Formats at most `max_bytes`. A longer text ends in `..`.
pub(crate) fn beginning(words: &impl fmt::Display, max_bytes: usize) -> String {
    let mut bounded = Bounded { text: String::new(), max_bytes };
    if write!(bounded, "{words}").is_err() {
        bounded.text.push_str("..");
    }
    bounded.text
}

/// A text that fails to grow beyond its limit.
struct Bounded {
    text: String,
    max_bytes: usize,
}

impl Write for Bounded {
    fn write_str(&mut self, more: &str) -> fmt::Result {
        let fitting = more.floor_char_boundary(self.max_bytes - self.text.len());
        self.text.extend(more.get(..fitting));
        if fitting == more.len() { Ok(()) } else { Err(fmt::Error) }
    }
}

#[cfg(test)]
mod tests {
    use kv_store::protocol::Quoted;

    use super::*;

    #[test]
    fn no_key_is_split_whatever_it_contains() {
        for filler in [&b"x"[..], b"\0", b"\" then_set=\"", b"\\", b"\\\" else"] {
            let key = filler.repeat(4_096 / filler.len());
            let operation = format!("then_set={}", Quoted(&key));
            let text = format!("op=txn {}", [&*operation; 9].join(" "));
            let parts = split(&text);
            assert_eq!(parts.join(" "), text);
            assert_eq!(parts.iter().map(|part| part.matches(&operation).count()).sum::<usize>(), 9);
            assert!(parts.iter().all(|part| part.len() <= MAX_PART_BYTES.max(operation.len())));
        }
    }

    #[test]
    fn a_short_description_is_one_line_and_a_beginning_is_bounded() {
        let short = r#"op=txn then_set="a" else_del="b""#;
        assert_eq!((split(short), beginning(&short, MAX_PART_BYTES)), (vec![short], short.to_owned()));
        let long = "ä".repeat(MAX_PART_BYTES);
        assert_eq!(
            beginning(&format_args!("x{long}"), MAX_PART_BYTES),
            format!("x{}..", "ä".repeat(MAX_PART_BYTES / 2 - 1))
        );
    }
}
