//! Where a command ends: with its line, unless a quote is open or the line ends in a backslash. A comment always ends with its line.
//!
//! This needs no valid words and no memory. So no line within a quote is ever taken for a command, even if the quote is invalid or
//! too long to keep.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Quote {
    Single,
    Double,
    /// `$'..'`
    Ansi,
}

/// What the bytes of a command so far mean for the next one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// There were only blanks.
    Start,
    Comment,
    Bare,
    /// After an unquoted `$`.
    Dollar,
    Quoted(Quote),
    /// After a backslash that escapes.
    Escaped(Option<Quote>),
}

impl Place {
    /// The place after `byte`; `None` if that ends the command.
    pub(crate) const fn after(self, byte: u8) -> Option<Self> {
        Some(match (self, byte) {
            (Self::Escaped(Some(quote)), _) => Self::Quoted(quote),
            (Self::Escaped(None), _)
            | (Self::Quoted(Quote::Single | Quote::Ansi), b'\'')
            | (Self::Quoted(Quote::Double), b'"') => Self::Bare,
            (Self::Quoted(quote @ (Quote::Double | Quote::Ansi)), b'\\') => Self::Escaped(Some(quote)),
            (Self::Quoted(_), _) => self,

            (_, b'\n') => return None,
            (Self::Comment, _) | (Self::Start, b'#') => Self::Comment,
            (Self::Start, _) if byte.is_ascii_whitespace() => Self::Start,

            (Self::Dollar, b'\'') => Self::Quoted(Quote::Ansi),
            (_, b'\'') => Self::Quoted(Quote::Single),
            (_, b'"') => Self::Quoted(Quote::Double),
            (_, b'\\') => Self::Escaped(None),
            (_, b'$') => Self::Dollar,
            (_, _) => Self::Bare,
        })
    }
}

/// Splits typed or pasted text into commands.
pub(crate) fn commands(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut place = Place::Start;
    text.split(move |byte| {
        let next = place.after(*byte);
        place = next.unwrap_or(Place::Start);
        next.is_none()
    })
}

/// The open quote or final backslash with which the last command of `text` continues on the next line.
pub(crate) fn open_mark(text: &[u8]) -> Option<char> {
    match text.iter().fold(Place::Start, |place, byte| place.after(*byte).unwrap_or(Place::Start)) {
        Place::Quoted(quote) | Place::Escaped(Some(quote)) => Some(if quote == Quote::Double { '"' } else { '\'' }),
        Place::Escaped(None) => Some('\\'),
        Place::Start | Place::Comment | Place::Bare | Place::Dollar => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::words::{SplitError, split};

    #[test]
    fn each_line_is_a_command_unless_it_continues() {
        let commands = |text: &str| -> Vec<String> {
            commands(text.as_bytes()).map(|command| String::from_utf8(command.to_vec()).unwrap()).collect()
        };
        assert_eq!(commands("set a 1"), ["set a 1"]);
        assert_eq!(commands("set a 1\nset b 2\n"), ["set a 1", "set b 2", ""]);
        assert_eq!(commands("set a 'x\ny'\nset b \\\n2"), ["set a 'x\ny'", "set b \\\n2"]);
        assert_eq!(commands("# don't\n  # it's\nget a"), ["# don't", "  # it's", "get a"]);
        assert_eq!(commands("get 'a\nget b"), ["get 'a\nget b"]);
        assert_eq!(commands("set a $'\\q\ndel b\n'\nget a"), ["set a $'\\q\ndel b\n'", "get a"]);
    }

    #[test]
    fn an_open_quote_or_final_backslash_continues_the_command() {
        for line in ["txn 'if", "set k \"a", "set k $'a", "set k \\"] {
            assert!(open_mark(line.as_bytes()).is_some(), "{line}");
        }
        for line in ["", "txn 'if'", "set k v", "set k \\\\", "set k $'\\q'", "# don't", "# don't\nget k"] {
            assert!(open_mark(line.as_bytes()).is_none(), "{line}");
        }
    }

    proptest::proptest! {
        #[test]
        fn a_command_continues_just_if_its_words_are_incomplete(line in "[a '\"\\\\$]{0,12}") {
            let words = split(line.as_bytes());
            if !matches!(words, Err(SplitError::UnknownEscape { .. })) {
                proptest::prop_assert_eq!(open_mark(line.as_bytes()).is_some(), words.is_err());
            }
        }
    }
}
