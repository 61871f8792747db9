//! Quoting for the commands that the tools print, and for the scripts that they write.

use std::path::Path;

/// Returns `text` as one word of a POSIX shell.
pub(crate) fn word(text: &str) -> String {
    let is_plain = text.chars().all(|character| character.is_ascii_alphanumeric() || "-_.,:/@".contains(character));
    if is_plain { text.to_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

pub(crate) fn path(path: &Path) -> String {
    word(&path.to_string_lossy())
}
