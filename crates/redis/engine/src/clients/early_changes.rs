//! The keys that an epoch has changed at its beginning, while the clients that watch them were still on their way.

use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::db::Key;

/// The writes of a very busy leader in a tenth of a second. A client that comes later than that loses its watches.
const MAX_CHANGES: usize = 1 << 16;

#[derive(Debug, Default)]
pub(super) struct EarlyChanges {
    hashes: Vec<u64>,
    has_overflowed: bool,
}

/// What can fail a watch.
#[derive(Clone, Copy)]
pub(super) enum Touch<'a> {
    Changed(&'a Key),
    Expired(&'a Key),
    Flushed(u8),
}

impl Touch<'_> {
    fn hash(self) -> u64 {
        let (kind, database, name) = match self {
            Self::Changed(key) => (0, key.database, &*key.name),
            Self::Expired(key) => (1, key.database, &*key.name),
            Self::Flushed(database) => (2, database, [].as_slice()),
        };
        xxh3_64_with_seed(name, u16::from_be_bytes([kind, database]).into())
    }
}

impl EarlyChanges {
    pub(super) fn add(&mut self, touch: Touch<'_>) {
        if self.hashes.len() == MAX_CHANGES {
            *self = Self { hashes: Vec::new(), has_overflowed: true };
        }
        if !self.has_overflowed {
            self.hashes.push(touch.hash());
        }
    }

    /// A flush or a deadline changes only a key that `existed`.
    pub(super) fn may_include(&self, key: &Key, existed: bool) -> bool {
        let has = |touch: Touch<'_>| self.hashes.contains(&touch.hash());
        let is_removed = || has(Touch::Expired(key)) || has(Touch::Flushed(key.database));

        self.has_overflowed || has(Touch::Changed(key)) || (existed && is_removed())
    }
}
