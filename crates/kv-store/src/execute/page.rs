//! Pages of keys, within what one request may return and visit.

use bytes::Bytes;

use crate::model::{
    Get, KeyValue, Keys, MAX_ANSWER_BYTES, MAX_KEY_BYTES, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, MAX_PUT_BYTES,
    MAX_RESULT_BYTES, OpResult, Page, Refusal,
};
use crate::store::{Present, key_value};

/// What a request may still do.
#[derive(Clone, Copy)]
pub(crate) struct Budget {
    /// The keys of prefixes and ranges that it may return or delete.
    pub(super) keys: usize,
    /// The bytes of keys and values that it may return.
    bytes: usize,
    /// How many keys, or versions of keys, it has visited to list some.
    pub(crate) visited: usize,
    max_visited: usize,
}

/// An existing key. Converted only if it is returned.
#[derive(Clone, Copy)]
pub(super) enum Listed<'k> {
    Stored(Present<'k>),
    /// Written by the running transaction.
    Written(&'k KeyValue),
}

/// A key that a listing visits, and what that costs. It may not exist.
pub(super) type Visit<'k> = (&'k [u8], Option<Listed<'k>>, usize);

impl Listed<'_> {
    pub(super) fn value(&self) -> &[u8] {
        match self {
            Self::Stored(present) => &present.value.bytes,
            Self::Written(written) => &written.value,
        }
    }

    pub(super) fn key_value(&self, key: &[u8], key_only: bool) -> KeyValue {
        match *self {
            Self::Stored(present) => key_value(key, &present, key_only),
            Self::Written(written) if key_only => KeyValue { value: Bytes::new(), ..written.clone() },
            Self::Written(written) => written.clone(),
        }
    }
}

impl Budget {
    /// That of an operation: the largest item fits.
    pub(super) const OF_OP: Self = Self {
        keys: MAX_KEYS_PER_COMMAND,
        bytes: MAX_KEY_BYTES + MAX_PUT_BYTES,
        visited: 0,
        max_visited: MAX_KEYS_LOOKED_AT,
    };

    /// That of a transaction of the first release.
    pub(crate) const OF_V1_TRANSACTION: Self = Self { bytes: MAX_ANSWER_BYTES, max_visited: usize::MAX, ..Self::OF_OP };

    /// Counts a visit. `false` if the request may make no more.
    pub(super) const fn visit(&mut self, cost: usize) -> bool {
        let has_room = self.visited < self.max_visited;
        self.visited += cost;
        has_room
    }

    /// Counts a key that is returned. `false` if there is no room for it.
    pub(super) const fn take(&mut self, keys: usize, size_bytes: usize) -> bool {
        let has_room = keys <= self.keys && size_bytes <= self.bytes;
        if has_room {
            (self.keys, self.bytes) = (self.keys - keys, self.bytes - size_bytes);
        }
        has_room
    }

    /// The page of `get` among the keys that it visits.
    pub(super) fn page<'k>(&mut self, get: &Get, visits: impl Iterator<Item = Visit<'k>>) -> Page {
        // Single keys are limited by the number of operations.
        let keys = usize::from(!matches!(get.keys, Keys::Key(_)));
        let mut page = Page::default();
        for (key, listed, cost) in visits {
            let is_taken = match listed {
                _ if !self.visit(cost) => false,
                None => true,
                Some(_) if page.items.len() as u64 == get.limit => {
                    page.counted += u64::from(get.count);
                    get.count
                }
                Some(listed) => {
                    let has_room = self.take(keys, key.len() + if get.keys_only { 0 } else { listed.value().len() });
                    page.items.extend(has_room.then(|| listed.key_value(key, get.keys_only)));
                    has_room
                }
            };
            if !is_taken {
                page.next = Some(Bytes::copy_from_slice(key));
                break;
            }
        }
        page
    }
}

/// The budget does not count where each page continues, and a transaction can have a thousand pages.
pub(super) fn encode_results(results: &[OpResult]) -> Result<Bytes, Refusal> {
    Some(OpResult::to_payload(results))
        .filter(|payload| payload.len() <= MAX_RESULT_BYTES)
        .ok_or(Refusal::AnswerTooLarge)
}
