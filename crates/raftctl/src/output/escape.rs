//! Keeps keys, values and names from controlling a terminal.

use std::fmt::Write as _;

use serde::de::IgnoredAny;

/// Escapes `bytes` for a terminal: control characters, direction marks, invalid UTF-8 and the backslash.
#[must_use]
pub(crate) fn escape(bytes: &[u8]) -> String {
    let mut escaped = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match character {
                '\\' | '\n' | '\t' | '\r' => escaped.extend(character.escape_default()),
                other => push_harmless(&mut escaped, other),
            }
        }
        for byte in chunk.invalid() {
            // Writing to a string cannot fail.
            let _ = write!(escaped, "\\x{byte:02x}");
        }
    }
    escaped
}

/// Leaves text as it is if a terminal can show it. Other text is escaped line by line.
pub(crate) fn escape_document(bytes: &[u8]) -> String {
    let Ok(text) = str::from_utf8(bytes) else { return escape(bytes) };

    // Nobody would notice the end of an only line, which makes it another value.
    if let Some(line) = text.strip_suffix('\n').filter(|line| !line.contains('\n')) {
        return escape_unless_json(line.as_bytes()) + r"\n";
    }
    if !text.contains(|character| controls_terminal(character) && !matches!(character, '\n' | '\t')) {
        return text.to_owned();
    }
    Vec::from_iter(bytes.split(|byte| *byte == b'\n').map(escape)).join("\n")
}

/// As [`escape`], but JSON on one line stays as it is: its backslashes are escapes already.
pub(crate) fn escape_unless_json(bytes: &[u8]) -> String {
    let is_json = |text| serde_json::from_str::<IgnoredAny>(text).is_ok();
    match str::from_utf8(bytes) {
        Ok(text) if !text.contains(controls_terminal) && is_json(text) => text.to_owned(),
        Ok(_) | Err(_) => escape(bytes),
    }
}

/// Escapes only what a terminal would interpret in a message.
pub(crate) fn harmless(message: &str) -> String {
    let mut harmless = String::with_capacity(message.len());
    for character in message.chars() {
        push_harmless(&mut harmless, character);
    }
    harmless
}

fn push_harmless(text: &mut String, character: char) {
    if controls_terminal(character) {
        text.extend(character.escape_unicode());
    } else {
        text.push(character);
    }
}

/// Escapes the characters that JSON allows in a string and a terminal would interpret. The text parses to the same value.
pub(crate) fn harmless_json(json: &str) -> String {
    let mut harmless = String::with_capacity(json.len());
    for character in json.chars() {
        if controls_terminal(character) {
            // Writing to a string cannot fail, and all of these characters have four digits.
            let _ = write!(harmless, "\\u{:04x}", u32::from(character));
        } else {
            harmless.push(character);
        }
    }
    harmless
}

/// Whether it is a control character, or changes the direction of text or breaks its line.
pub(crate) const fn controls_terminal(character: char) -> bool {
    character.is_ascii_control()
        || matches!(character, '\u{80}'..='\u{9F}' | '\u{061C}' | '\u{200E}' | '\u{200F}' | '\u{2028}'..='\u{202E}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_keeps_its_backslashes_unless_it_would_control_the_terminal() {
        assert_eq!(escape_unless_json(br#"{"m":"\"a\"\n"}"#), r#"{"m":"\"a\"\n"}"#);
        assert_eq!(escape_unless_json("[\"\u{9b}\"]".as_bytes()), r#"["\u{9b}"]"#);
        assert_eq!(escape_unless_json(br"a\n"), r"a\\n");
    }

    #[test]
    fn escaped_json_has_the_same_value() {
        let value = serde_json::json!({"name\u{202e}": "ä\\\u{7f}\u{9b}\u{1b}\u{2066}"});
        let escaped = harmless_json(&value.to_string());
        assert_eq!(escaped, r#"{"name\u202e":"ä\\\u007f\u009b\u001b\u2066"}"#);
        assert_eq!(serde_json::from_str::<serde_json::Value>(&escaped).unwrap(), value);
    }
}
