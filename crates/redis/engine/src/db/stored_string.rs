//! Reading a string in either of its layouts, at the cost of the bytes that are read.

use std::borrow::Cow;
use std::ops::Range;

use redis_resp::Reply;
use redis_state::Tree;

use super::layout::CHUNK_BYTES;

/// A string as it lies in the map.
#[derive(Clone, Copy, Debug)]
pub(crate) enum StoredString<'a> {
    /// In the head of its key.
    Whole(&'a [u8]),
    /// In pairs that follow each other. All but the last have [`CHUNK_BYTES`].
    Chunked { tree: &'a Tree, first_rank: usize, len: usize },
}

/// Most commands take a key that does not exist for an empty string.
impl Default for StoredString<'_> {
    fn default() -> Self {
        Self::Whole(&[])
    }
}

impl<'a> StoredString<'a> {
    /// The string whose chunks have these ranks.
    pub(super) fn chunked(tree: &'a Tree, ranks: Range<usize>) -> Self {
        let last = tree.pairs(ranks.clone()).next_back();
        let len = last.map_or(0, |(_, chunk)| (ranks.len() - 1) * CHUNK_BYTES + chunk.len());
        Self::Chunked { tree, first_rank: ranks.start, len }
    }

    pub(crate) const fn len(self) -> usize {
        match self {
            Self::Whole(bytes) => bytes.len(),
            Self::Chunked { len, .. } => len,
        }
    }

    /// The bytes from `start` to the end of their chunk. `start` lies within the string.
    fn piece_at(self, start: usize) -> Option<&'a [u8]> {
        match self {
            Self::Whole(bytes) => bytes.get(start..),
            Self::Chunked { tree, first_rank, .. } => {
                let rank = first_rank + start / CHUNK_BYTES;
                let (_, chunk) = tree.pairs(rank..rank + 1).next()?;
                chunk.get(start % CHUNK_BYTES..).filter(|piece| !piece.is_empty())
            }
        }
    }

    /// The bytes that the string has in `range`, in order and without a copy.
    pub(crate) fn pieces(self, range: Range<usize>) -> impl Iterator<Item = &'a [u8]> {
        let mut left = range.start..range.end.min(self.len());
        std::iter::from_fn(move || {
            if left.is_empty() {
                return None;
            }
            let piece = self.piece_at(left.start)?;
            let piece = piece.get(..left.len()).unwrap_or(piece);
            left.start += piece.len();
            Some(piece)
        })
    }

    /// The bytes that the string has in `range`.
    #[inline]
    pub(crate) fn read(self, range: Range<usize>) -> Cow<'a, [u8]> {
        let range = range.start..range.end.min(self.len());
        match self {
            Self::Whole(bytes) => Cow::Borrowed(bytes.get(range).unwrap_or_default()),
            Self::Chunked { .. } => Cow::Owned(self.read_padded(range)),
        }
    }

    /// A copy of the bytes in `range`, with zeros for those beyond the end.
    pub(crate) fn read_padded(self, range: Range<usize>) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(range.len());
        self.pieces(range.clone()).for_each(|piece| bytes.extend_from_slice(piece));
        bytes.resize(range.len(), 0);
        bytes
    }

    #[inline]
    pub(crate) fn read_all(self) -> Cow<'a, [u8]> {
        self.read(0..self.len())
    }

    /// The byte at `index`, or zero beyond the end.
    pub(crate) fn byte(self, index: usize) -> u8 {
        self.pieces(index..index + 1).flatten().next().copied().unwrap_or(0)
    }
}

impl From<StoredString<'_>> for Reply {
    fn from(string: StoredString<'_>) -> Self {
        Self::Bulk(string.read_all().into_owned().into())
    }
}
