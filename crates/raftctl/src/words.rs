//! Splits a line into words with the quoting of a POSIX shell, and `$'\xNN'` for any byte.
//!
//! | written | means |
//! |---|---|
//! | `a b` | two words, separated by spaces or tabs |
//! | `\` at the end of a line | nothing: the line continues on the next one |
//! | `'a "b'` | one word, every byte unchanged |
//! | `"a \"b\""` | one word; `\` escapes `"`, `\`, `$`, `` ` `` and the end of a line, and is literal elsewhere |
//! | `a\ b` | one word; `\` escapes the next byte |
//! | `$'\x00\n'` | one word of two bytes; see `ansi_escape` for the escapes |
//!
//! There are no variables, no globs, no `;`, `|` or `>`, and no comments in the middle of a line. Words are bytes, so keys and
//! values need not be UTF-8.
//!
//! The prompt, scripts, pasted text and the inside of `txn` all use this grammar, and its check for `mistakes`.

pub(crate) mod ends;
pub(crate) mod mistakes;

use crate::output::escape::controls_terminal;

/// Why a line cannot be split. Columns count bytes from 1.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SplitError {
    /// A quote is not closed.
    #[error("the {quote} at column {column} is not closed; close it, or {}", literal_advice(quote))]
    UnclosedQuote {
        /// `'`, `"` or `$'`.
        quote: &'static str,
        /// The column of the opening quote.
        column: usize,
    },
    /// The last byte is a backslash that escapes nothing.
    #[error("the line ends in a backslash (column {column}); write \\\\ for a literal one")]
    TrailingBackslash {
        /// The column of the backslash.
        column: usize,
    },
    /// An unknown escape inside `$'..'`.
    #[error(
        "column {column}: unknown escape {escape} in $'..'; expected \\n \\t \\r \\0 \\a \\b \\e \\f \\v \\\\ \\' \\\" \\NNN and \\xNN"
    )]
    UnknownEscape {
        /// The column of its backslash.
        column: usize,
        /// The escape, made printable.
        escape: String,
    },
}

/// Says how to write `quote` as part of a word. A backslash would not do inside single quotes.
pub(crate) fn literal_advice(quote: &str) -> &'static str {
    if quote == "\"" { r#"write \" for a literal one"# } else { r#"put an apostrophe in double quotes: "it's""# }
}

/// The position in a line, never past its end.
struct Cursor<'a> {
    line: &'a [u8],
    at: usize,
}

impl Cursor<'_> {
    fn peek(&self) -> Option<u8> {
        self.line.get(self.at).copied()
    }

    fn next(&mut self) -> Option<u8> {
        let byte = self.peek()?;
        self.at += 1;
        Some(byte)
    }

    /// Takes the next byte if it is `wanted`.
    fn take(&mut self, wanted: u8) -> bool {
        let found = self.peek() == Some(wanted);
        self.at += usize::from(found);
        found
    }

    /// The column of the byte taken last.
    const fn column(&self) -> usize {
        self.at
    }

    /// Reads up to `most` digits of `radix` as a byte; larger numbers wrap as in a shell.
    fn digits(&mut self, radix: u32, most: usize) -> Option<u8> {
        let mut value: u32 = 0;
        let mut taken = 0;
        while taken < most {
            let Some(digit) = self.peek().and_then(|byte| char::from(byte).to_digit(radix)) else { break };
            value = value * radix + digit;
            self.at += 1;
            taken += 1;
        }

        (taken > 0).then_some((value & 0xFF) as u8)
    }
}

/// Splits `line` into words. An empty or blank line has none.
///
/// # Errors
/// [`SplitError`] if a quote or an escape is not complete, with its column.
pub fn split(line: &[u8]) -> Result<Vec<Vec<u8>>, SplitError> {
    let is_blank = |byte| matches!(byte, b' ' | b'\t');
    let (mut words, mut at) = (Vec::new(), gap_end(line, 0, is_blank));

    while at < line.len() {
        let (word, end) = word_at(line, at, is_blank)?;
        words.push(word);
        at = gap_end(line, end, is_blank);
    }

    Ok(words)
}

/// Returns the start and the end of each word, quotes included. An incomplete or invalid word extends to the end.
pub(crate) fn spans(line: &[u8]) -> Vec<(usize, usize)> {
    let is_blank = |byte| matches!(byte, b' ' | b'\t' | b'\n');
    let (mut spans, mut at) = (Vec::new(), gap_end(line, 0, is_blank));

    while at < line.len() {
        let end = word_at(line, at, is_blank).map_or(line.len(), |(_, end)| end);
        spans.push((at, end));
        at = gap_end(line, end, is_blank);
    }

    spans
}

/// Whether `word` begins like a negative number, which no flag does.
pub(crate) const fn is_negative_number(word: &[u8]) -> bool {
    matches!(word, [b'-', b'0'..=b'9', ..] | [b'-', b'.', b'0'..=b'9', ..])
}

/// Returns the end of the blanks and escaped line ends that begin at byte `at`.
pub(crate) fn gap_end(line: &[u8], mut at: usize, is_blank: impl Fn(u8) -> bool) -> usize {
    loop {
        match line.get(at..) {
            Some([b'\\', b'\n', ..]) => at += 2,
            Some([byte, ..]) if is_blank(*byte) => at += 1,
            _ => return at,
        }
    }
}

/// Returns the word that begins at byte `at`, and its end: an unquoted byte that `ends` it, or the end of the line.
///
/// # Errors
/// As [`split`].
pub(crate) fn word_at(line: &[u8], at: usize, ends: impl Fn(u8) -> bool) -> Result<(Vec<u8>, usize), SplitError> {
    let mut cursor = Cursor { line, at };
    let mut word = Vec::new();

    while cursor.peek().is_some_and(|byte| !ends(byte)) {
        match cursor.next() {
            Some(b'\'') => single_quoted(&mut cursor, &mut word)?,
            Some(b'"') => double_quoted(&mut cursor, &mut word)?,
            Some(b'$') if cursor.take(b'\'') => ansi_quoted(&mut cursor, &mut word)?,
            Some(b'\\') if cursor.take(b'\n') => {}
            Some(b'\\') => {
                let column = cursor.column();
                word.push(cursor.next().ok_or(SplitError::TrailingBackslash { column })?);
            }
            plain => word.extend(plain),
        }
    }

    Ok((word, cursor.at))
}

fn single_quoted(cursor: &mut Cursor<'_>, word: &mut Vec<u8>) -> Result<(), SplitError> {
    let column = cursor.column();
    loop {
        match cursor.next() {
            Some(b'\'') => return Ok(()),
            Some(byte) => word.push(byte),
            None => return Err(SplitError::UnclosedQuote { quote: "'", column }),
        }
    }
}

fn double_quoted(cursor: &mut Cursor<'_>, word: &mut Vec<u8>) -> Result<(), SplitError> {
    let column = cursor.column();
    loop {
        match cursor.next() {
            Some(b'"') => return Ok(()),
            Some(b'\\') if cursor.take(b'\n') => {}
            Some(b'\\') if matches!(cursor.peek(), Some(b'"' | b'\\' | b'$' | b'`')) => word.extend(cursor.next()),
            Some(byte) => word.push(byte),
            None => return Err(SplitError::UnclosedQuote { quote: "\"", column }),
        }
    }
}

fn ansi_quoted(cursor: &mut Cursor<'_>, word: &mut Vec<u8>) -> Result<(), SplitError> {
    // The cursor is after the quote; the column is that of the dollar.
    let column = cursor.column() - 1;
    let unclosed = SplitError::UnclosedQuote { quote: "$'", column };
    loop {
        match cursor.next() {
            Some(b'\'') => return Ok(()),
            Some(b'\\') if cursor.peek().is_none() => return Err(unclosed),
            Some(b'\\') => word.push(ansi_escape(cursor)?),
            Some(byte) => word.push(byte),
            None => return Err(unclosed),
        }
    }
}

/// Returns the byte of an escape inside `$'..'`: `\n \t \r \a \b \e \f \v \\ \' \"`, `\NNN` (one to three octal digits) or
/// `\xNN` (one or two hexadecimal digits).
fn ansi_escape(cursor: &mut Cursor<'_>) -> Result<u8, SplitError> {
    let column = cursor.column();
    let unknown = |letter: Option<u8>| SplitError::UnknownEscape {
        column,
        escape: format!("\\{}", letter.map(|byte| byte.escape_ascii().to_string()).unwrap_or_default()),
    };

    if let Some(octal) = cursor.digits(8, 3) {
        return Ok(octal);
    }

    match cursor.next() {
        Some(b'n') => Ok(b'\n'),
        Some(b't') => Ok(b'\t'),
        Some(b'r') => Ok(b'\r'),
        Some(b'a') => Ok(0x07),
        Some(b'b') => Ok(0x08),
        Some(b'e') => Ok(0x1B),
        Some(b'f') => Ok(0x0C),
        Some(b'v') => Ok(0x0B),
        Some(literal @ (b'\\' | b'\'' | b'"')) => Ok(literal),
        Some(b'x') => cursor.digits(16, 2).ok_or_else(|| unknown(Some(b'x'))),
        other => Err(unknown(other)),
    }
}

/// Quotes `word` so that [`split`] reads it back: bare if that is safe, in single quotes if it is printable, else with escapes.
#[must_use]
pub fn quote(word: &[u8]) -> String {
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"_-./:=,@%+".contains(byte);
    match std::str::from_utf8(word) {
        Ok(text) if !text.is_empty() && word.iter().all(is_plain) => text.to_owned(),
        Ok(text) if !text.contains(controls_terminal) => format!("'{}'", text.replace('\'', r"'\''")),
        Ok(_) | Err(_) => {
            let escaped = word.iter().map(|byte| match byte {
                b'\'' | b'\\' => format!("\\{}", char::from(*byte)),
                b'\n' => r"\n".to_owned(),
                b'\t' => r"\t".to_owned(),
                b'\r' => r"\r".to_owned(),
                b' '..=b'~' => char::from(*byte).to_string(),
                other => format!("\\x{other:02x}"),
            });
            format!("$'{}'", escaped.collect::<String>())
        }
    }
}

/// The maximum number of bytes that a message repeats of an invalid argument.
pub(crate) const MAX_PRINTED: usize = 60;

/// Quotes `word` for a message, shortened if it is long.
pub(crate) fn printable(word: &[u8]) -> String {
    match word.get(..MAX_PRINTED) {
        Some(beginning) if word.len() > MAX_PRINTED => quote(beginning) + "..",
        Some(_) | None => quote(word),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[track_caller]
    fn words(line: &str, expected: &[&str]) {
        let expected: Vec<Vec<u8>> = expected.iter().map(|word| word.as_bytes().to_vec()).collect();
        assert_eq!(split(line.as_bytes()), Ok(expected), "{line}");
    }

    #[test]
    fn blanks_separate_words_and_quotes_join_them() {
        words("", &[]);
        words(" \t ", &[]);
        words("set a 1", &["set", "a", "1"]);
        words("  set\t a  1 ", &["set", "a", "1"]);
        words("set '' \"\"", &["set", "", ""]);
        words("a'b c'\"d e\"f", &["ab cd ef"]);
    }

    #[test]
    fn each_quote_has_its_own_rules_for_the_backslash() {
        words(r"a\ b \' \\ \a", &["a b", "'", r"\", "a"]);
        words(r"'a\b' '\'", &[r"a\b", r"\"]);
        words(r#""\" \\ \$ \` \n 'x'""#, &[r#"" \ $ ` \n 'x'"#]);
        words("$'a\\n\\t\\\\\\'\\\"'", &["a\n\t\\'\""]);
    }

    #[test]
    fn a_backslash_at_the_end_of_a_line_joins_it_to_the_next() {
        words("set k \\\nv", &["set", "k", "v"]);
        words("set k \\\n \\\n v \\\n", &["set", "k", "v"]);
        words("a\\\nb \"c\\\nd\"", &["ab", "cd"]);
        words("'a\\\nb' \"c\nd\"", &["a\\\nb", "c\nd"]);
    }

    #[test]
    fn a_span_includes_its_quotes() {
        assert_eq!(spans(b"a 'b c' d\\ e"), [(0, 1), (2, 7), (8, 12)]);
        assert_eq!(spans(br"set $'a\' b' c"), [(0, 3), (4, 12), (13, 14)], "an escaped quote ends no word");
    }

    #[test]
    fn only_the_quoting_of_the_shell_is_supported() {
        words("a; b|c >d $HOME *", &["a;", "b|c", ">d", "$HOME", "*"]);
        words("set k #1 # two", &["set", "k", "#1", "#", "two"]);
        words("$ $x $", &["$", "$x", "$"]);
    }

    #[test]
    fn escapes_name_any_byte() {
        assert_eq!(split(br"$'\x00\xff\xFg\0\101\3779'"), Ok(vec![vec![0, 255, 15, b'g', 0, b'A', 255, b'9']]));
        assert_eq!(split(&[0xC3, b' ', 0]), Ok(vec![vec![0xC3], vec![0]]));
    }

    #[test]
    fn split_errors_name_the_column() {
        assert_eq!(split(b"set a 'b"), Err(SplitError::UnclosedQuote { quote: "'", column: 7 }));
        assert_eq!(split(b"\"a\\\""), Err(SplitError::UnclosedQuote { quote: "\"", column: 1 }));
        assert_eq!(split(b"a $'b\\"), Err(SplitError::UnclosedQuote { quote: "$'", column: 3 }));
        assert_eq!(split(b"a\\"), Err(SplitError::TrailingBackslash { column: 2 }));
        assert_eq!(split(b"$'\\q'"), Err(SplitError::UnknownEscape { column: 3, escape: "\\q".into() }));
        assert_eq!(split(b"$'\\xg'"), Err(SplitError::UnknownEscape { column: 3, escape: "\\x".into() }));
    }

    #[test]
    fn quotes_only_where_needed() {
        assert_eq!(quote(b"config/a"), "config/a");
        assert_eq!(quote(b""), "''");
        assert_eq!(quote(b"it's"), r"'it'\''s'");
        assert_eq!(quote(b"a\n\x00"), r"$'a\n\x00'");
        assert_eq!(quote("käse".as_bytes()), "'käse'");
    }

    proptest! {
        #[test]
        fn quoted_words_are_read_back(words in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..20), 0..6)) {
            let line = words.iter().map(|word| quote(word)).collect::<Vec<_>>().join(" ");
            prop_assert_eq!(split(line.as_bytes()), Ok(words));
        }

        #[test]
        fn no_line_panics(line in prop::collection::vec(prop::sample::select(b"a '\"\\$x0n\xff\t".to_vec()), 0..40)) {
            let _ = split(&line);
        }
    }
}
