//! A program's own texts in our messages.

/// How much of a path or a decoder's error a message shows. Both may have the app's data in them.
const MAX_SHOWN_CHARS: usize = 300;

/// Makes a text fit for one line of a log.
pub fn printable(text: &str) -> String {
    let shown = |char: char| if char.is_control() { char.escape_default().to_string() } else { char.to_string() };
    text.chars().take(MAX_SHOWN_CHARS).map(shown).collect()
}
