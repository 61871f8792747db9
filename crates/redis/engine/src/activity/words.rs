//! The arguments of a request, as far as they may be kept and shown. What is kept is a copy, because an argument keeps the
//! buffer of its connection in memory.

use bytes::Bytes;

/// The limits of an entry in Redis' `SLOWLOG`.
const MAX_WORDS: usize = 32;
const MAX_WORD_BYTES: usize = 128;

/// raftd has none of these settings of Redis, but a program may try to set them.
const SECRET_SETTINGS: [&str; 5] =
    ["requirepass", "masterauth", "masteruser", "tls-key-file-pass", "tls-client-key-file-pass"];

/// The first words. One that is cut short ends in `..`.
pub(crate) fn beginnings<'a>(words: impl IntoIterator<Item = &'a Bytes>) -> Vec<Bytes> {
    let beginning = |word: &Bytes| match word.split_at_checked(MAX_WORD_BYTES) {
        Some((start, [_, ..])) => [start, b".."].concat().into(),
        _ => Bytes::copy_from_slice(word),
    };
    words.into_iter().take(MAX_WORDS).map(beginning).collect()
}

/// The words of a request for `command`, with `(redacted)` in place of each that may be a credential.
pub(crate) fn without_secrets<'a>(command: &str, request: &'a [Bytes]) -> impl Iterator<Item = &'a [u8]> {
    let shown = move |(index, word): (usize, &'a Bytes)| {
        if index > 0 && is_secret(command, request, index) { &b"(redacted)"[..] } else { &**word }
    };
    request.iter().enumerate().map(shown)
}

fn is_secret(command: &str, request: &[Bytes], index: usize) -> bool {
    let word_before = |distance| index.checked_sub(distance).and_then(|earlier| request.get(earlier));
    let is_among = |distance, known: &[&str]| {
        word_before(distance).is_some_and(|word| known.iter().any(|known| word.eq_ignore_ascii_case(known.as_bytes())))
    };
    match command {
        "auth" => true,
        // A malformed `HELLO` may have its password anywhere, so only what is known to be harmless is shown.
        "hello" => {
            let follows_auth = is_among(1, &["auth"]) || is_among(2, &["auth"]);
            let is_harmless = is_among(0, &["2", "3", "auth", "setname"]) || is_among(1, &["setname"]);
            follows_auth || !is_harmless
        }
        "config|set" => is_among(1, &SECRET_SETTINGS),
        _ => false,
    }
}

/// A request as Redis keeps it in `SLOWLOG`.
pub(super) fn abridged(command: &str, request: &[Bytes]) -> Vec<Bytes> {
    let abridge = |word: &[u8]| match word.split_at_checked(MAX_WORD_BYTES) {
        Some((start, rest @ [_, ..])) => [start, format!("... ({} more bytes)", rest.len()).as_bytes()].concat().into(),
        _ => Bytes::copy_from_slice(word),
    };
    let kept = if request.len() > MAX_WORDS { MAX_WORDS - 1 } else { request.len() };
    let rest = (request.len() > kept).then(|| format!("... ({} more arguments)", request.len() - kept).into());
    without_secrets(command, request).take(kept).map(abridge).chain(rest).collect()
}
