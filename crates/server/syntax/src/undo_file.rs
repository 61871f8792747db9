//! The head of an undo file, which `raftd archive extract --removed-by` writes and `raftctl revert` reads.
//!
//! The head says what one entry has removed. The backup of the state before that entry follows it.
//! docs/internals/formats-archive.md has the layout.

use std::io::{self, Read};
use std::ops::Range;

use xxhash_rust::xxh3::xxh3_64;

/// How the file begins. The last byte is the version.
pub const MAGIC: &[u8; 8] = b"raftdun1";

/// What an entry has removed. All lists ascend.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Removal {
    /// The index of the entry.
    pub index: u64,
    /// Whether the entry may hold the requests of several clients.
    pub is_shared: bool,
    /// The removed keys of the store.
    pub store_keys: Vec<Box<[u8]>>,
    /// The ranks of the removed pairs in the Redis map, and of the heads of `shrunk_heads`.
    pub redis_pairs: Vec<Range<u64>>,
    /// The ranks of the heads of collections that have lost only some elements.
    pub shrunk_heads: Vec<u64>,
}

impl Removal {
    /// Whether it has removed this key of the store.
    #[must_use]
    pub fn has_store_key(&self, key: &[u8]) -> bool {
        self.store_keys.binary_search_by(|removed| (**removed).cmp(key)).is_ok()
    }

    /// Whether it has removed the pair of this rank.
    #[must_use]
    pub fn has_redis_pair(&self, rank: u64) -> bool {
        let place = self.redis_pairs.partition_point(|ranks| ranks.end <= rank);
        self.redis_pairs.get(place).is_some_and(|ranks| ranks.contains(&rank))
    }

    /// Returns the head of the file.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let fields = (self.index, self.is_shared, &self.store_keys, &self.redis_pairs, &self.shrunk_heads);
        let body = postcard::to_vec(&fields).expect("a vector has room");
        [&MAGIC[..], &(body.len() as u64).to_le_bytes(), &xxh3_64(&body).to_le_bytes(), &body].concat()
    }

    /// Reads the head, and no byte after it. Returns `None` for another kind of file.
    pub fn read(input: &mut impl Read) -> io::Result<Option<Self>> {
        let mut take = |size_bytes| {
            let mut bytes = Vec::new();
            input.by_ref().take(size_bytes).read_to_end(&mut bytes).map(|_| bytes)
        };
        if take(8)? != MAGIC {
            return Ok(None);
        }

        let corrupt = || io::Error::other("its list of removed keys is corrupt or cut off; extract it again");
        let size_bytes = u64::from_le_bytes(take(8)?.try_into().map_err(|_| corrupt())?);
        let checksum = take(8)?;
        let body = take(size_bytes)?;
        if checksum != xxh3_64(&body).to_le_bytes() {
            return Err(corrupt());
        }

        let (index, is_shared, store_keys, redis_pairs, shrunk_heads) =
            postcard::from_bytes(&body).map_err(|_| corrupt())?;
        Ok(Some(Self { index, is_shared, store_keys, redis_pairs, shrunk_heads }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_head_keeps_its_format_and_any_corruption_is_noticed() {
        let store_keys = vec![b"k"[..].into()];
        let removal =
            Removal { index: 7, is_shared: true, store_keys, redis_pairs: vec![1..3, 5..6], shrunk_heads: vec![2] };
        let bytes = removal.encode();
        assert_eq!(bytes[24..], [7, 1, 1, 1, b'k', 2, 1, 3, 5, 6, 1, 2]);
        assert!((0..8).filter(|rank| removal.has_redis_pair(*rank)).eq([1, 2, 5]));
        assert_eq!(Removal::read(&mut &*bytes).unwrap(), Some(removal));

        for place in MAGIC.len()..bytes.len() {
            assert!(Removal::read(&mut &bytes[..place]).is_err());
            let mut file = [&*bytes, b"backup"].concat();
            file[place] ^= 1;
            assert!(Removal::read(&mut &*file).is_err());
        }
    }
}
