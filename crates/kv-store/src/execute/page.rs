//! Pages of keys, within what one request may return and visit.

use bytes::Bytes;

use crate::model::{
    Get, KeyValue, Keys, LISTED_BYTES, LISTED_KEYS, MAX_ANSWER_BYTES, MAX_KEY_BYTES, MAX_KEYS_LOOKED_AT,
    MAX_KEYS_PER_COMMAND, MAX_PUT_BYTES, MAX_RESULT_BYTES, Page, Refusal,
};
use crate::store::{self, Present, key_value};

/// What a request may still do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Budget {
    /// The keys of prefixes and ranges that it may return or delete.
    pub(super) keys: usize,
    /// The bytes of keys and values that it may return.
    bytes: usize,
    /// How many keys, or versions of keys, it has visited to list some.
    pub(super) visited: usize,
    max_visited: usize,
    /// Whether the next item fits whatever its size. The first one does, so that every page makes progress.
    takes_any_size: bool,
}

/// An existing key. Converted only if it is returned.
#[derive(Clone, Copy)]
pub(super) enum Found<'k> {
    Stored(Present<'k>),
    /// Written by the running transaction.
    Written(&'k KeyValue),
}

/// A key that a listing visits, and what that costs. It may not exist.
pub(super) type Visit<'k> = (&'k [u8], Option<Found<'k>>, usize);

impl Found<'_> {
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
    /// That of an operation.
    pub(super) const OF_OP: Self = Self {
        keys: MAX_KEYS_PER_COMMAND,
        bytes: MAX_KEY_BYTES + MAX_PUT_BYTES,
        visited: 0,
        max_visited: MAX_KEYS_LOOKED_AT,
        takes_any_size: true,
    };

    /// That of a plain transaction.
    pub(super) const OF_PLAIN_TRANSACTION: Self =
        Self { bytes: MAX_ANSWER_BYTES, max_visited: usize::MAX, takes_any_size: false, ..Self::OF_OP };

    /// That of a response to listings.
    pub(super) const OF_LISTINGS: Self = Self {
        keys: LISTED_KEYS,
        bytes: LISTED_BYTES as usize,
        visited: 0,
        max_visited: LISTED_KEYS,
        takes_any_size: true,
    };

    /// That of a slice, which returns nothing.
    pub(super) const fn of_slice(max_visited: usize) -> Self {
        Self { keys: 0, bytes: 0, visited: 0, max_visited, takes_any_size: false }
    }

    /// How many more visits it allows.
    pub(super) const fn visits_left(&self) -> usize {
        self.max_visited.saturating_sub(self.visited)
    }

    /// Counts a visit. `false` if the request may make no more.
    pub(super) const fn visit(&mut self, cost: usize) -> bool {
        let has_room = self.visited < self.max_visited;
        self.visited += cost;
        has_room
    }

    /// Counts a key that is returned. `false` if there is no room for it.
    pub(super) const fn take(&mut self, keys: usize, size_bytes: usize) -> bool {
        let has_room = keys <= self.keys && (size_bytes <= self.bytes || self.takes_any_size);
        if has_room {
            (self.keys, self.bytes) = (self.keys - keys, self.bytes.saturating_sub(size_bytes));
            self.takes_any_size = false;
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

/// The budget does not count where each page continues, and a transaction can have thousands of pages.
pub(super) fn check_results(payload: Bytes) -> Result<Bytes, Refusal> {
    if payload.len() <= MAX_RESULT_BYTES { Ok(payload) } else { Err(Refusal::AnswerTooLarge) }
}

/// The same visit, as a page takes it.
pub(super) fn stored((key, present, versions): store::Visit<'_>) -> Visit<'_> {
    (key, present.map(Found::Stored), versions)
}
