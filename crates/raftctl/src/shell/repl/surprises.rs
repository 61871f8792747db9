//! Notes on valid lines that mean something else in a shell's quoting than in redis-cli or psql.

use super::line;

const APOSTROPHES: &str = r#"the apostrophes are removed, as in a shell; to keep them, write "O'Brien""#;
const BACKSLASH: &str = r"the backslash is removed, as in a shell; to keep it, write 'C:\temp'";
const ESCAPE: &str = r"\n, \t and \xNN are no escapes in double quotes; write $'a\nb' for a line end";
const SEMICOLON: &str = "the semicolon is part of the last argument; a command ends with its line";

/// Returns the note for `command`, if it needs one.
pub(super) fn note(command: &str) -> Option<&'static str> {
    let mut arguments = line::spans(command).into_iter().skip(1).filter_map(|(start, end)| command.get(start..end));
    arguments.find_map(note_on_word).or(command.trim_end().ends_with(';').then_some(SEMICOLON))
}

/// Looks only at the first quote or backslash, where the quoting is known without parsing.
fn note_on_word(word: &str) -> Option<&'static str> {
    let (before, quoted) = word.split_at(word.find(['\'', '"', '\\'])?);
    let (mark, after) = quoted.split_at(1);
    let has_escape = |text: &str| [r"\n", r"\t", r"\x"].iter().any(|escape| text.contains(escape));

    match mark {
        "'" if before.ends_with(char::is_alphabetic) && after.starts_with(char::is_alphabetic) => Some(APOSTROPHES),
        "\\" if after.starts_with(char::is_alphanumeric) => Some(BACKSLASH),
        "\"" if after.split(r"\\").any(has_escape) => Some(ESCAPE),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quoting_that_looks_accidental_gets_a_note() {
        assert_eq!(note("set a O'Brien\nset b D'Arcy"), Some(APOSTROPHES));
        assert_eq!(note(r"set a C:\temp"), Some(BACKSLASH));
        assert_eq!(note(r#"set a "x\ny""#), Some(ESCAPE));
        assert_eq!(note("set a 1; "), Some(SEMICOLON));

        for value in [r#""O'Brien""#, r"O\'Brien", r"'C:\temp'", r#""C:\\temp""#, r"$'a\nb'", "'1;'", "k='v w'"] {
            assert_eq!(note(&format!("set a {value}")), None, "{value}");
        }
    }
}
