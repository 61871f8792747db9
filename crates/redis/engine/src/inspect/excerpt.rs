//! The start of a name or a value, which may have megabytes.

use bytes::Bytes;

/// Bytes that may have been cut.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Excerpt {
    /// The first of them.
    pub bytes: Bytes,
    /// The size of the whole.
    pub size_bytes: usize,
}

impl Excerpt {
    /// Copies up to `max_bytes`. Text is cut between two characters, so that it is still shown as text.
    pub(super) fn of(whole: &[u8], max_bytes: usize) -> Self {
        let mut kept = whole;
        if whole.len() > max_bytes {
            kept = whole.split_at(max_bytes).0;
            let split_character = str::from_utf8(kept).err().filter(|error| error.error_len().is_none());
            if let Some(error) = split_character {
                kept = kept.split_at(error.valid_up_to()).0;
            }
        }
        Self { bytes: Bytes::copy_from_slice(kept), size_bytes: whole.len() }
    }
}
