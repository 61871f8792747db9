//! Valid lines that mean something else in a shell's quoting than in redis-cli or psql.

use std::fmt;

use super::line;
use crate::{hints, words};

/// Quoting that looks accidental.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum QuotingMistake {
    /// A quote in the middle of a word is closed on a later line.
    JoinedLines {
        count: usize,
    },
    Apostrophes,
    /// `'O''Brien'`, as in SQL.
    DoubledQuote,
    BareJson,
    Backslash,
    Escape,
    Semicolon,
}

impl QuotingMistake {
    /// Returns the mistake in `command`; of several, one that loses text.
    pub(super) fn find(command: &str) -> Option<Self> {
        let arguments = line::spans(command).into_iter().skip(1).filter_map(|(start, end)| command.get(start..end));
        let json = words::has_bare_json(command.as_bytes()).then_some(Self::BareJson);
        let semicolon = command.trim_end().ends_with(';').then_some(Self::Semicolon);

        let all = json.into_iter().chain(arguments.filter_map(Self::in_word)).chain(semicolon);
        all.min_by_key(|mistake| !mistake.loses_text())
    }

    /// Looks only at the first quote or backslash, where the quoting is known without parsing.
    fn in_word(word: &str) -> Option<Self> {
        let (before, quoted) = word.split_at(word.find(['\'', '"', '\\'])?);
        let (mark, after) = quoted.split_at(1);
        let has_escape = |text: &str| [r"\n", r"\t", r"\x"].iter().any(|escape| text.contains(escape));
        let reopens = after.split_once(mark).is_some_and(|(_, rest)| rest.starts_with(mark));

        match mark {
            "'" | "\"" if before.ends_with(char::is_alphanumeric) && after.contains('\n') => {
                Some(Self::JoinedLines { count: word.lines().count() })
            }
            "'" if before.ends_with(char::is_alphabetic) && after.starts_with(char::is_alphabetic) => {
                Some(Self::Apostrophes)
            }
            "'" if reopens && !before.ends_with('$') => Some(Self::DoubledQuote),
            "\\" if after.starts_with(char::is_alphanumeric) => Some(Self::Backslash),
            "\"" if after.split(r"\\").any(has_escape) => Some(Self::Escape),
            _ => None,
        }
    }

    /// Whether the argument lacks characters that were probably meant as part of it.
    pub(super) const fn loses_text(self) -> bool {
        match self {
            Self::JoinedLines { .. } | Self::Apostrophes | Self::DoubledQuote | Self::BareJson | Self::Backslash => {
                true
            }
            Self::Escape | Self::Semicolon => false,
        }
    }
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
            Self::BareJson => f.write_str(hints::BARE_JSON),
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
            (r#"set "\n" C:\temp"#, QuotingMistake::Backslash),
            (r#"set a "x\ny""#, QuotingMistake::Escape),
            ("set a 1; ", QuotingMistake::Semicolon),
        ] {
            assert_eq!(QuotingMistake::find(command), Some(mistake), "{command}");
        }

        let apostrophes = [r#""O'Brien""#, r"O\'Brien", r"'O'\''Brien'", r"$'a\''"];
        let others = [r"'C:\temp'", r#""C:\\temp""#, r"$'a\nb'", "'1;'", "k='v w'", "''", "'a\nb'"];
        for value in apostrophes.into_iter().chain(others) {
            assert_eq!(QuotingMistake::find(&format!("set a {value}")), None, "{value}");
        }
    }

    proptest::proptest! {
        /// Tab and the hints of errors quote in this way.
        #[test]
        fn our_own_quoting_is_no_mistake(word in "[an{'\"\\\\\n ;$]{0,8}") {
            proptest::prop_assert_eq!(QuotingMistake::find(&format!("del {}", words::quote(word.as_bytes()))), None);
        }
    }
}
