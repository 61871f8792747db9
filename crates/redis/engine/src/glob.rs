//! The patterns of `KEYS`, `SCAN` and `PSUBSCRIBE`: `*`, `?`, classes such as `[^a-c]`, and `\` before a literal byte.

use crate::time_limit::TimeLimit;

/// Redis recurses at each run of stars that is not the end of the pattern. If that goes any deeper, it matches nothing.
const MAX_DEPTH: usize = 1_000;

/// Whether `text` matches `pattern`; `false` once the time is up. Only the last star is ever tried again, so the time is at most the
/// product of their lengths.
pub(crate) fn matches(mut pattern: &[u8], mut text: &[u8], time_limit: &TimeLimit) -> bool {
    // Redis matches nothing against an empty text, not even a star. Its commands treat a lone star as no pattern.
    if text.is_empty() {
        return time_limit.allows(1) && pattern.is_empty();
    }
    let mut after_star: Option<(&[u8], &[u8])> = None;
    let mut depth = 0;
    while time_limit.allows(1) && depth <= MAX_DEPTH {
        if let [b'*', rest @ ..] = pattern {
            depth += usize::from(rest.first().is_some_and(|next| *next != b'*'));
            (pattern, after_star) = (rest, Some((rest, text)));
            continue;
        }
        let Some((byte, rest_of_text)) = text.split_first() else { return pattern.is_empty() };
        let (is_match, rest) = match_one(pattern, *byte);
        // A class can be as long as the pattern.
        if time_limit.allows(pattern.len() - rest.len()) && is_match {
            (pattern, text) = (rest, rest_of_text);
        } else if let Some((rest, [_, later @ ..])) = after_star {
            (pattern, text, after_star) = (rest, later, Some((rest, later)));
        } else {
            break;
        }
    }
    false
}

/// Whether the first item of `pattern` matches `byte`, and what follows that item.
fn match_one(pattern: &[u8], byte: u8) -> (bool, &[u8]) {
    match pattern {
        [] => (false, pattern),
        [b'?', rest @ ..] => (true, rest),
        [b'[', b'^', class @ ..] => {
            let (is_in, rest) = match_class(class, byte);
            (!is_in, rest)
        }
        [b'[', class @ ..] => match_class(class, byte),
        [b'\\', literal, rest @ ..] | [literal, rest @ ..] => (*literal == byte, rest),
    }
}

/// Whether `byte` is in the class, and what follows that. The end of the pattern ends it too.
fn match_class(mut class: &[u8], byte: u8) -> (bool, &[u8]) {
    let mut is_in = false;
    loop {
        let (first, last, rest) = match class {
            [] => return (is_in, class),
            [b'\\', literal, rest @ ..] => (literal, literal, rest),
            [b']', rest @ ..] => return (is_in, rest),
            [first, b'-', last, rest @ ..] => (first, last, rest),
            [literal, rest @ ..] => (literal, literal, rest),
        };
        // Redis compares C's `char`, which is signed on x86-64. So the bytes from 128 on come before all others.
        let (first, last) = (first.cast_signed(), last.cast_signed());
        is_in |= (first.min(last)..=first.max(last)).contains(&byte.cast_signed());
        class = rest;
    }
}

/// The bytes that every match of `pattern` begins with.
pub(crate) fn literal_prefix(pattern: &[u8]) -> &[u8] {
    pattern.split(|byte| b"*?[\\".contains(byte)).next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::TimeLimit;

    fn matches(pattern: &[u8], text: &[u8]) -> bool {
        super::matches(pattern, text, &TimeLimit::endless())
    }

    #[test]
    fn patterns_match_as_in_redis() {
        for pattern in
            ["*", "h?llo", "h*o", "*l*l*", "h[a-e]llo", "h[e-a]llo", "h[^x]llo", "\\hello*", "hell[o", "h[\\e]*"]
        {
            assert!(matches(pattern.as_bytes(), b"hello"), "{pattern}");
        }
        for pattern in ["", "h?", "*x*", "h[^e]llo", "h[]ello", "hello?", "Hello", "hello\\"] {
            assert!(!matches(pattern.as_bytes(), b"hello"), "{pattern}");
        }
    }

    #[test]
    fn a_range_is_one_of_signed_bytes() {
        assert_eq!(
            [b'A', b'a', b'z', 0xe9, 0xff].map(|byte| matches(b"[a-\xff]", &[byte])),
            [true, true, false, false, true]
        );
    }

    #[test]
    fn many_stars_end() {
        assert!(!matches(&[&b"a*".repeat(100)[..], b"b"].concat(), &[b'a'; 1_000]));
    }
}
