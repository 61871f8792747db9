//! Reading the store: single keys, and pages of many, now or at a past revision.

use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use super::Store;
use super::key::Key;
use super::version::{Present, Value};
use crate::model::{KeyValue, Keys, LeaseId, MAX_ANSWER_BYTES, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, Revision};
use crate::v1::{Found, Item};

impl Store {
    /// How many keys there are.
    pub(crate) fn len(&self) -> usize {
        self.present.len()
    }

    /// The value of a key now.
    pub(crate) fn value(&self, key: &[u8]) -> Option<&Value> {
        Some(&self.present.get(key)?.current.value)
    }

    /// A key now.
    pub(crate) fn present(&self, key: &[u8]) -> Option<Present<'_>> {
        Some(self.present.get(key)?.current.present())
    }

    /// The key now, with its metadata.
    pub(crate) fn item(&self, key: &[u8]) -> Option<Item> {
        Some(item(key, &self.present.get(key)?.current.present(), false))
    }

    /// The lease that the key is attached to.
    pub(crate) fn lease_of(&self, key: &[u8]) -> Option<LeaseId> {
        self.present.get(key)?.current.present().value.lease
    }

    /// The key at `revision`, with its metadata; and how many versions were visited.
    pub(crate) fn item_at(&self, key: &[u8], revision: Revision) -> (Option<Item>, usize) {
        let (present, versions) = self.history(key).map_or((None, 1), |history| history.look_up(revision));
        (present.map(|present| item(key, &present, false)), versions)
    }

    /// Keys with `prefix`, from `from` on, in order.
    pub(crate) fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        from: &'a [u8],
    ) -> impl Iterator<Item = (&'a Key, Present<'a>)> {
        let start = Ord::max(prefix, from);
        self.present
            .range(Bound::Included(start))
            .take_while(move |(key, _)| key.bytes().starts_with(prefix))
            .map(|(key, record)| (key, record.current.present()))
    }

    /// The existing ones of `keys`, in order.
    pub(crate) fn within<'a>(&'a self, keys: &'a Keys) -> impl Iterator<Item = (&'a [u8], Present<'a>)> {
        // One key is mostly found without a search.
        let (single, many) = match keys {
            Keys::Key(key) => (self.present(key).map(|present| (&**key, present)), None),
            Keys::Prefix(_) | Keys::Range { .. } => (None, Some(self.present.range(Bound::Included(keys.start())))),
        };
        let many = many.into_iter().flatten().map(|(key, record)| (key.bytes(), record.current.present()));
        single.into_iter().chain(many.take_while(|(key, _)| keys.contains(key)))
    }

    /// The first keys with `prefix`, at most `limit`, and whether there are more.
    pub(crate) fn keys(&self, prefix: &[u8], limit: usize) -> (Vec<Key>, bool) {
        let mut range = self.range(prefix, prefix).map(|(key, _)| key.clone());
        let keys = range.by_ref().take(limit).collect();
        (keys, range.next().is_some())
    }

    /// One page of the keys with `prefix`, from `from` on: at most `limit` items, at most
    /// [`MAX_KEYS_PER_COMMAND`], at most [`MAX_ANSWER_BYTES`] of keys and values except for a first item that is larger. And how
    /// many versions of keys were visited.
    pub(crate) fn page(&self, prefix: &[u8], from: &[u8], limit: usize, keys_only: bool) -> (Found, usize) {
        page(self.range(prefix, from).map(|(key, present)| (key, (Some(present), 1))), limit, keys_only)
    }

    /// The same at `revision`. Skips keys that did not exist then, until the page has visited
    /// [`MAX_KEYS_LOOKED_AT`] versions: one of each key, and more of those that have changed since.
    pub(crate) fn page_at(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
        keys_only: bool,
        revision: Revision,
    ) -> (Found, usize) {
        let histories = self.histories(Bound::Included(Ord::max(prefix, from)));
        let within = histories.take_while(|(key, _)| key.bytes().starts_with(prefix));
        page(within.map(|(key, history)| (key, history.look_up(revision))), limit, keys_only)
    }
}

/// A page of those `keys` that exist, each with the number of visited versions; and the sum of these.
fn page<'a>(
    keys: impl Iterator<Item = (&'a Key, (Option<Present<'a>>, usize))>,
    limit: usize,
    keys_only: bool,
) -> (Found, usize) {
    let limit = limit.min(MAX_KEYS_PER_COMMAND);
    let mut items = Vec::new();
    let (mut size_bytes, mut visited) = (0, 0);
    for (key, (present, versions)) in keys {
        let added_bytes = present.map_or(0, |present| item_bytes(key.bytes(), &present, keys_only));
        let is_full = size_bytes + added_bytes > MAX_ANSWER_BYTES && !items.is_empty();
        if visited >= MAX_KEYS_LOOKED_AT || (present.is_some() && (items.len() == limit || is_full)) {
            let next = Some(Bytes::copy_from_slice(key.bytes()));
            return (Found::Items { items, next }, visited + versions);
        }
        size_bytes += added_bytes;
        visited += versions;
        items.extend(present.map(|present| item(key.bytes(), &present, keys_only)));
    }
    (Found::Items { items, next: None }, visited)
}

/// How many bytes an item adds to a result.
fn item_bytes(key: &[u8], present: &Present<'_>, key_only: bool) -> usize {
    key.len() + if key_only { 0 } else { present.value.bytes.len() }
}

fn item(key: &[u8], present: &Present<'_>, key_only: bool) -> Item {
    key_value(key, present, key_only).into()
}

pub(crate) fn key_value(key: &[u8], present: &Present<'_>, key_only: bool) -> KeyValue {
    let Present { mod_revision, value } = present;
    KeyValue {
        key: Bytes::copy_from_slice(key),
        value: if key_only { Bytes::new() } else { share(&value.bytes) },
        create_revision: value.create_revision,
        mod_revision: *mod_revision,
        version: value.version,
        lease: value.lease,
    }
}

/// A value in a result: not copied, however large.
pub(crate) fn share(value: &Arc<[u8]>) -> Bytes {
    Bytes::from_owner(Arc::clone(value))
}
