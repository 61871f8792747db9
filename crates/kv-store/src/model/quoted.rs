//! Keys and values in a line of `name=value` words.

use std::fmt;

/// Bytes in quotes, as printable ASCII; the rest as `\n`, `\"`, `\xNN`.
#[derive(Debug)]
pub struct Quoted<'a>(pub &'a [u8]);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("\"")?;
        // `escape_ascii` would escape single quotes too.
        for (number, piece) in self.0.split(|byte| *byte == b'\'').enumerate() {
            write!(f, "{}{}", if number > 0 { "'" } else { "" }, piece.escape_ascii())?;
        }
        f.write_str("\"")
    }
}

/// How many bytes of a value [`Shortened`] prints.
const SHOWN_BYTES: usize = 64;

/// The word `name="bytes"`. A long value is truncated and followed by its size: `name="begin" name_bytes=N`.
#[derive(Debug)]
pub struct Shortened<'a> {
    /// The name of the word.
    pub name: &'static str,
    /// Its value.
    pub bytes: &'a [u8],
}

impl fmt::Display for Shortened<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, bytes } = self;
        match bytes.get(..SHOWN_BYTES) {
            Some(shown) if shown.len() < bytes.len() => {
                write!(f, "{name}={} {name}_bytes={}", Quoted(shown), bytes.len())
            }
            Some(_) | None => write!(f, "{name}={}", Quoted(bytes)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_print_as_one_safe_line() {
        assert_eq!(Quoted(b"a b='c'").to_string(), r#""a b='c'""#);
        assert_eq!(Quoted(b"\"\\\n\x1b[31m\xff").to_string(), r#""\"\\\n\x1b[31m\xff""#);
        assert_eq!(Quoted(b"").to_string(), r#""""#);
    }

    #[test]
    fn long_values_are_truncated_with_their_size() {
        let word = |length: usize| Shortened { name: "value", bytes: &vec![b'a'; length] }.to_string();
        assert_eq!(word(64), format!("value=\"{}\"", "a".repeat(64)));
        assert_eq!(word(65), format!("value=\"{}\" value_bytes=65", "a".repeat(64)));
    }
}
