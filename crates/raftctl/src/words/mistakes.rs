//! Valid text that means something else in a shell's quoting than its writer most likely thinks.

use std::fmt;

use super::ends::{Place, Quote};

/// Quoting that looks accidental.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QuotingMistake {
    /// A quote in the middle of a word is closed on a later line.
    JoinedLines {
        count: usize,
    },
    Apostrophes,
    /// `'O''Brien'`, as in SQL.
    DoubledQuote,
    /// `'say 'hi' now'`
    InnerQuotes,
    BareJson,
    Backslash,
    /// The first line of a document that is not quoted.
    Beginning,
    Escape,
    Semicolon,
}

/// One byte of a word, and the places around it.
#[derive(Clone, Copy)]
struct Step {
    before: Place,
    byte: u8,
    after: Place,
}

impl Step {
    const fn is_unquoted(self) -> bool {
        matches!(self.before, Place::Bare | Place::Dollar)
    }

    fn is_bare(self, is_wanted: impl Fn(u8) -> bool) -> bool {
        self.is_unquoted() && is_wanted(self.byte)
    }

    fn opens(self, quote: Quote) -> bool {
        self.is_unquoted() && self.after == Place::Quoted(quote)
    }

    fn closes(self, quote: Quote) -> bool {
        self.before == Place::Quoted(quote) && self.after == Place::Bare
    }
}

const fn is_letter(byte: u8) -> bool {
    byte.is_ascii_alphabetic() || !byte.is_ascii()
}

const fn is_letter_or_digit(byte: u8) -> bool {
    is_letter(byte) || byte.is_ascii_digit()
}

const fn is_bracket(byte: u8) -> bool {
    matches!(byte, b'{' | b'[')
}

impl QuotingMistake {
    /// Returns the mistake in `command`; of several, one that loses text.
    pub(crate) fn find(command: &[u8]) -> Option<Self> {
        let spans = super::spans(command).into_iter().skip(1);
        let arguments: Vec<&[u8]> = spans.filter_map(|(start, end)| command.get(start..end)).collect();
        let at_end = arguments.last().and_then(|word| match word {
            [.., b'\\', b'\n'] => Some(Self::Backslash),
            [b'{' | b'['] | [b'{' | b'[', .., b'{' | b'[' | b','] => Some(Self::Beginning),
            [.., b';'] => Some(Self::Semicolon),
            _ => None,
        });

        Self::worst(arguments.into_iter().filter_map(Self::in_word).chain(at_end))
    }

    /// The same for one word, as it was typed.
    pub(crate) fn in_word(word: &[u8]) -> Option<Self> {
        let mut last = Step { before: Place::Start, byte: b' ', after: Place::Bare };

        Self::worst(word.iter().enumerate().filter_map(|(at, &byte)| {
            let step = Step { before: last.after, byte, after: last.after.after(byte).unwrap_or(Place::Bare) };
            let previous = std::mem::replace(&mut last, step);
            matches!(byte, b'\'' | b'"' | b'\\').then(|| Self::at_mark(word, at, previous, step)).flatten()
        }))
    }

    /// Judges the quote or backslash at byte `at`.
    fn at_mark(word: &[u8], at: usize, previous: Step, step: Step) -> Option<Self> {
        let (earlier, later) = (word.get(..at)?, word.get(at + 1..)?);
        let is_next = |is_wanted: fn(u8) -> bool| later.first().copied().is_some_and(is_wanted);
        let is_open_quote = step.opens(Quote::Single) || step.opens(Quote::Double);

        let is_json = if step.opens(Quote::Double) || step.closes(Quote::Double) {
            let follows_bracket = earlier.trim_ascii_end().last().copied().is_some_and(is_bracket);
            word.first().copied().is_some_and(is_bracket) || (follows_bracket && !later.is_empty())
        } else {
            is_open_quote && previous.is_bare(is_bracket)
        };
        let escaped = later.strip_prefix(b"\n").unwrap_or(later).first().copied();

        if is_json {
            Some(Self::BareJson)
        } else if is_open_quote && previous.is_bare(is_letter_or_digit) && joins_lines(step.byte, later) {
            Some(Self::JoinedLines { count: word.split(|byte| *byte == b'\n').count() })
        } else if is_open_quote && previous.is_bare(is_letter) && word.first() == Some(&step.byte) {
            Some(Self::InnerQuotes)
        } else if step.opens(Quote::Single) && previous.is_bare(is_letter) && is_next(is_letter) {
            Some(Self::Apostrophes)
        } else if step.opens(Quote::Single) && previous.closes(Quote::Single) {
            Some(Self::DoubledQuote)
        } else if step.after == Place::Escaped(None)
            && escaped.is_some_and(|byte| is_letter_or_digit(byte) || byte == b'.')
        {
            Some(Self::Backslash)
        } else if step.after == Place::Escaped(Some(Quote::Double)) && is_next(|byte| b"ntx".contains(&byte)) {
            Some(Self::Escape)
        } else {
            None
        }
    }

    fn worst(mistakes: impl Iterator<Item = Self>) -> Option<Self> {
        let mut harmless = None;
        for mistake in mistakes {
            if mistake.loses_text() {
                return Some(mistake);
            }
            harmless.get_or_insert(mistake);
        }
        harmless
    }

    /// Whether the argument lacks characters that were probably meant as part of it.
    pub(crate) const fn loses_text(self) -> bool {
        !matches!(self, Self::Escape | Self::Semicolon)
    }
}

/// Whether a line ends before the `quote` is closed in the `later` text.
fn joins_lines(quote: u8, later: &[u8]) -> bool {
    later.iter().find(|byte| [quote, b'\n'].contains(byte)) == Some(&b'\n')
}

impl fmt::Display for QuotingMistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::JoinedLines { count } => {
                write!(f, r#"a quote inside a word joins {count} lines into one command; to keep it, write "O'Brien""#)
            }
            Self::Apostrophes => {
                f.write_str(r#"the apostrophes are removed, as in a shell; to keep them, write "O'Brien""#)
            }
            Self::DoubledQuote => f.write_str(r#"'' is removed, as in a shell; for an apostrophe, write "O'Brien""#),
            Self::InnerQuotes => f.write_str(
                r#"the inner quotes are removed, as in a shell; to keep them, write 'it'\''s' or "say \"hi\"", or use `edit KEY`"#,
            ),
            Self::BareJson => f.write_str(
                r#"the double quotes are removed, as in a shell; to keep them, put JSON in single quotes: '{"a":1}'"#,
            ),
            Self::Beginning => f.write_str(
                "the last argument looks like the first line of a document; put all of it in single quotes, or use \
                 `set KEY --file FILE` or `edit KEY`",
            ),
            Self::Backslash => f.write_str(r"the backslash is removed, as in a shell; to keep it, write 'C:\temp'"),
            Self::Escape => {
                f.write_str(r"\n, \t and \xNN are no escapes in double quotes; write $'a\nb' for a line end")
            }
            Self::Semicolon => f.write_str("the semicolon is part of the last argument; a command ends with its line"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quoting_that_looks_accidental_is_a_mistake() {
        for (command, mistake) in [
            ("set a O'Brien\nset b ok\nset c D'Arcy", QuotingMistake::JoinedLines { count: 3 }),
            ("set a rock'n'roll", QuotingMistake::Apostrophes),
            ("set a 'O''Brien'", QuotingMistake::DoubledQuote),
            (r#"set a {"b":"\n"}"#, QuotingMistake::BareJson),
            (r#"set a '{"csp":"default-src 'self'"}'"#, QuotingMistake::InnerQuotes),
            (r#"set a "say "hi" now""#, QuotingMistake::InnerQuotes),
            (r"set a ^a\.json$", QuotingMistake::Backslash),
            (r#"cas a 1 [1,"a b"]"#, QuotingMistake::BareJson),
            (r#"set a "{ "b": 1 }""#, QuotingMistake::BareJson),
            ("set a {'b':1}", QuotingMistake::BareJson),
            (r#"txn "then set a '{"b":1}'""#, QuotingMistake::BareJson),
            (r#"txn 'then set a '{"b":1}';'"#, QuotingMistake::BareJson),
            (r#"set "\n" C:\temp"#, QuotingMistake::Backslash),
            (r"set a \\server\share", QuotingMistake::Backslash),
            ("set a C:\\\nstatus", QuotingMistake::Backslash),
            ("set a C:\\\n", QuotingMistake::Backslash),
            ("set a {", QuotingMistake::Beginning),
            ("set a [{", QuotingMistake::Beginning),
            ("set a [1,", QuotingMistake::Beginning),
            (r#"set a "x\ny""#, QuotingMistake::Escape),
            ("set a 1; ", QuotingMistake::Semicolon),
        ] {
            assert_eq!(QuotingMistake::find(command.as_bytes()), Some(mistake), "{command}");
        }

        let apostrophes = [r#""O'Brien""#, r"O\'Brien", r"'O'\''Brien'", r"$'a\''", r#"'{"a":"it'"'"'s"}'"#];
        let json =
            [r#"'{"a":1}'"#, r#"{\"a\":1}"#, r#""{\"a\":1}""#, r#""{1}""#, r#""[""#, "[1,2]", "{}", "'{'", "{user:"];
        let others = [r"'C:\temp'", r#""C:\\temp""#, r"$'a\nb'", "'1;'", "k='v w'", "''", "'a\nb'", "v\\\n --ttl 1s"];
        for value in apostrophes.into_iter().chain(json).chain(others) {
            assert_eq!(QuotingMistake::find(format!("set a {value}").as_bytes()), None, "{value}");
        }
    }

    proptest::proptest! {
        /// Tab and the hints of errors quote in this way.
        #[test]
        fn our_own_quoting_is_no_mistake(word in "[an{,'\"\\\\\n ;$]{0,8}") {
            let command = format!("del {}", crate::words::quote(word.as_bytes()));
            proptest::prop_assert_eq!(QuotingMistake::find(command.as_bytes()), None);
        }
    }
}
