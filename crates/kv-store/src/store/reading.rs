//! Reading the store: single keys and ranges of them.

use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;

use super::Store;
use super::key::Key;
use super::version::{Present, Value};
use crate::model::{KeyValue, Keys, LeaseId};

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

    /// The lease that the key is attached to.
    pub(crate) fn lease_of(&self, key: &[u8]) -> Option<LeaseId> {
        self.present.get(key)?.current.present().value.lease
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
