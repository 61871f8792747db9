//! The state hash: a sum over all keys, so that each change can update it, and order does not matter.
//!
//! The share of a key is the XXH3-128 (seed 0) of these bytes, integers little-endian, lengths before contents, so that no
//! two states have the same encoding:
//!
//! | bytes | field |
//! |---|---|
//! | 8 | length of the key |
//! | n | key |
//! | 8 | length of the value |
//! | m | value |
//! | 8 | create_revision |
//! | 8 | mod_revision |
//! | 8 | version |
//! | 8 | lease, 0 if there is none |
//!
//! Not a defence against an attacker who chooses values: it finds replicas that differ by accident.

use std::collections::VecDeque;

use xxhash_rust::xxh3::{Xxh3, xxh3_128};

use super::version::{Present, Version};
use crate::model::{KEPT_HASHES, Revision, StateHash};

/// Up to this size the parts are copied into one buffer and hashed at once, which takes less time.
const TOGETHER_BYTES: usize = 240;

/// One key's share of the sum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct KeyHash(u128);

impl KeyHash {
    /// A deleted key has no share.
    pub(crate) fn of(key: &[u8], version: Version<'_>) -> Self {
        let Some(Present { mod_revision, value }) = version.present() else { return Self(0) };
        let lease = value.lease.map_or(0, |lease| lease.0.get());
        let sizes = [key.len() as u64, value.bytes.len() as u64].map(u64::to_le_bytes);
        let numbers = [value.create_revision.0, mod_revision.0, value.version, lease].map(u64::to_le_bytes);
        let [key_size, value_size] = &sizes;
        let parts: [&[u8]; 5] = [key_size, key, value_size, &value.bytes, numbers.as_flattened()];
        let size_bytes = parts.iter().map(|part| part.len()).sum();
        let hash = if let Some(together) = [0; TOGETHER_BYTES].get_mut(..size_bytes) {
            let mut rest = &mut *together;
            for part in parts {
                rest.split_off_mut(..part.len()).expect("the parts are counted").copy_from_slice(part);
            }
            xxh3_128(together)
        } else {
            let mut hasher = Xxh3::new();
            parts.iter().for_each(|part| hasher.update(part));
            hasher.digest128()
        };
        Self(hash)
    }
}

impl StateHash {
    /// With one key more.
    pub(crate) fn plus(self, key: KeyHash) -> Self {
        Self(self.0.wrapping_add(key.0))
    }

    /// With one key less.
    pub(crate) fn minus(self, key: KeyHash) -> Self {
        Self(self.0.wrapping_sub(key.0))
    }
}

/// The hashes of the latest revisions, without a gap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RecentHashes {
    oldest: Revision,
    hashes: VecDeque<StateHash>,
}

impl RecentHashes {
    /// The hash of one revision.
    pub(crate) fn starting_at(revision: Revision, hash: StateHash) -> Self {
        Self { oldest: revision, hashes: VecDeque::from([hash]) }
    }

    /// The hashes of the revisions up to `latest`, oldest first. `None` if there are none, more than are kept, or
    /// more than revisions.
    pub(crate) fn ending_at(latest: Revision, hashes: VecDeque<StateHash>) -> Option<Self> {
        let earlier = hashes.len().checked_sub(1).filter(|earlier| *earlier < KEPT_HASHES)?;
        let oldest = Revision(latest.0.checked_sub(earlier as u64)?);
        Some(Self { oldest, hashes })
    }

    /// All of them, oldest first.
    pub(crate) fn hashes(&self) -> &VecDeque<StateHash> {
        &self.hashes
    }

    /// Adds the hash of the next revision.
    pub(crate) fn push(&mut self, hash: StateHash) {
        if self.hashes.len() == KEPT_HASHES {
            self.hashes.pop_front();
            self.oldest = self.oldest.next();
        }
        self.hashes.push_back(hash);
    }

    /// The hash at `revision`, if it is still kept, and reached.
    pub(crate) fn at(&self, revision: Revision) -> Option<StateHash> {
        let place = revision.0.checked_sub(self.oldest.0)?;
        self.hashes.get(usize::try_from(place).ok()?).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::LeaseId;
    use crate::store::version::{Value, ValueBytes};

    /// By the table above, whatever the size.
    #[test]
    fn share_is_the_hash_of_the_documented_bytes() {
        for value_bytes in [0, 1, 128, 180, 188, 189, 190, 300, 100_000] {
            let bytes: Vec<u8> = (0..value_bytes).map(|number: u32| number.to_le_bytes()[0]).collect();
            let lease = LeaseId(std::num::NonZeroU64::new(7).unwrap());
            let value = Value {
                bytes: ValueBytes::Plain(&bytes),
                create_revision: Revision(2),
                version: 3,
                lease: Some(lease),
                origin: Revision(0),
            };
            let mut documented =
                [&3_u64.to_le_bytes()[..], b"key", &u64::from(value_bytes).to_le_bytes(), &bytes].concat();
            for number in [2_u64, 9, 3, 7] {
                documented.extend(number.to_le_bytes());
            }
            let hash = KeyHash::of(b"key", Version { mod_revision: Revision(9), became: Some(value) });
            assert_eq!(hash.0, xxh3_128(&documented), "a value of {value_bytes} bytes");
        }
    }
}
