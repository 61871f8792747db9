//! The arguments of a request, as far as they may be kept and shown. What is kept is a copy, because an argument keeps the
//! buffer of its connection in memory.

use bytes::Bytes;

/// The limits of an entry in Redis' `SLOWLOG`.
const MAX_WORDS: usize = 32;
const MAX_WORD_BYTES: usize = 128;

/// The first words. One that is cut short ends in `..`.
pub(crate) fn beginnings<'a>(words: impl IntoIterator<Item = &'a Bytes>) -> Vec<Bytes> {
    let beginning = |word: &Bytes| match word.split_at_checked(MAX_WORD_BYTES) {
        Some((start, [_, ..])) => [start, b".."].concat().into(),
        _ => Bytes::copy_from_slice(word),
    };
    words.into_iter().take(MAX_WORDS).map(beginning).collect()
}
