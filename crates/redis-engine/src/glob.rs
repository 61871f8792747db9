//! The patterns of `KEYS`, `SCAN` and `PSUBSCRIBE`: `*`, `?`, classes such as `[^a-c]`, and `\` before a literal byte.

/// Whether `text` matches `pattern`. Only the last star is ever tried again, so no pattern takes exponential time.
pub(crate) fn matches(mut pattern: &[u8], mut text: &[u8]) -> bool {
    // Redis matches nothing against an empty text, not even a star. Its commands treat a lone star as no pattern.
    if text.is_empty() {
        return pattern.is_empty();
    }
    let mut after_star: Option<(&[u8], &[u8])> = None;
    loop {
        if let [b'*', rest @ ..] = pattern {
            (pattern, after_star) = (rest, Some((rest, text)));
            continue;
        }
        let Some((byte, rest_of_text)) = text.split_first() else { return pattern.is_empty() };
        if let Some(rest) = match_one(pattern, *byte) {
            (pattern, text) = (rest, rest_of_text);
        } else if let Some((rest, [_, later @ ..])) = after_star {
            (pattern, text, after_star) = (rest, later, Some((rest, later)));
        } else {
            return false;
        }
    }
}

/// The rest of `pattern`, if its first item matches `byte`.
fn match_one(pattern: &[u8], byte: u8) -> Option<&[u8]> {
    match pattern {
        [] => None,
        [b'?', rest @ ..] => Some(rest),
        [b'[', b'^', class @ ..] => Some(match_class(class, byte)).filter(|(is_in, _)| !is_in).map(|(_, rest)| rest),
        [b'[', class @ ..] => Some(match_class(class, byte)).filter(|(is_in, _)| *is_in).map(|(_, rest)| rest),
        [b'\\', literal, rest @ ..] | [literal, rest @ ..] => (*literal == byte).then_some(rest),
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
    use super::*;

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
