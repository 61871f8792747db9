//! What the plain queries return.

use std::num::NonZeroU64;

use bytes::Bytes;

use super::{Answer, Found, Item, Query, RevisionError};
use crate::model::{
    Direction, Keys, LeaseId, MAX_ANSWER_BYTES, MAX_KEYS_LOOKED_AT, MAX_KEYS_PER_COMMAND, Revision, Stamp,
};
use crate::store::{Present, Store, Visit, key_value};

/// Reads the present state. Returns the answer, and how many keys it has visited.
pub(crate) fn query(store: &Store, query: &Query, now: Stamp) -> (Answer, usize) {
    let (found, visited) = match query {
        Query::Get { key } => (Found::Value(store.present(key).map(|present| item(key, &present, false))), 1),
        Query::Scan { prefix, from, limit, keys_only } => {
            page(scan(store, prefix, from.as_ref(), store.revision()), *limit, *keys_only)
        }
        Query::Leases { from } => leases(store, *from, now),
    };
    (Answer { revision: store.revision(), found }, visited)
}

/// The same for the state at `revision`. Each version of a key that it passes counts as a key.
pub(crate) fn query_at(
    store: &Store,
    query: &Query,
    revision: Revision,
    now: Stamp,
) -> Result<(Answer, usize), RevisionError> {
    let (oldest, current) = (store.oldest(), store.revision());
    if revision > current {
        return Err(RevisionError::NotReached { asked: revision, current });
    }
    if revision < oldest {
        return Err(RevisionError::Compacted { asked: revision, oldest });
    }
    let (found, visited) = match query {
        Query::Get { key } => {
            let (item, visited) = item_at(store, key, revision);
            (Found::Value(item), visited)
        }
        Query::Scan { prefix, from, limit, keys_only } => {
            page(scan(store, prefix, from.as_ref(), revision), *limit, *keys_only)
        }
        // Leases have no history.
        Query::Leases { from } => leases(store, *from, now),
    };
    Ok((Answer { revision, found }, visited))
}

/// One key at `revision`, and how many of its versions were visited.
pub(crate) fn item_at(store: &Store, key: &[u8], revision: Revision) -> (Option<Item>, usize) {
    let (present, versions) = store.history(key).map_or((None, 1), |history| history.look_up(revision));
    (present.map(|present| item(key, &present, false)), versions)
}

/// Visits the keys with `prefix` at `revision`, from `from` on.
fn scan<'a>(
    store: &'a Store,
    prefix: &Bytes,
    from: Option<&Bytes>,
    revision: Revision,
) -> impl Iterator<Item = Visit<'a>> + use<'a> {
    let keys = Keys::Prefix(prefix.clone()).resumed_at(Ord::max(prefix, from.unwrap_or(prefix)).clone());
    store.visit(&keys, revision, Direction::Ascending)
}

/// A page of the granted leases with the time they have left. It visits no more than [`MAX_KEYS_LOOKED_AT`].
fn leases(store: &Store, from: Option<LeaseId>, now: Stamp) -> (Found, usize) {
    let mut leases = Vec::new();
    let mut visited = 0;
    for (id, lease) in store.leases().from(from.unwrap_or(LeaseId(NonZeroU64::MIN))) {
        if visited == MAX_KEYS_LOOKED_AT || leases.len() == MAX_KEYS_PER_COMMAND {
            return (Found::Leases { leases, next: Some(id) }, visited);
        }
        visited += 1;
        if !lease.is_of_key {
            leases.push(lease.info(id, now));
        }
    }
    (Found::Leases { leases, next: None }, visited)
}

/// A page of those `keys` that exist, and how many versions it has visited. It has at most `limit` items, at most
/// [`MAX_KEYS_PER_COMMAND`], and at most [`MAX_ANSWER_BYTES`] of keys and values, except for a first item that is larger. It also
/// ends once it has visited [`MAX_KEYS_LOOKED_AT`] versions.
fn page<'a>(keys: impl Iterator<Item = Visit<'a>>, limit: u32, keys_only: bool) -> (Found, usize) {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX).min(MAX_KEYS_PER_COMMAND);
    let mut items = Vec::new();
    let (mut size_bytes, mut visited) = (0, 0);
    for (key, present, versions) in keys {
        let added_bytes = present.map_or(0, |present| item_bytes(key, &present, keys_only));
        let is_full = size_bytes + added_bytes > MAX_ANSWER_BYTES && !items.is_empty();
        if visited >= MAX_KEYS_LOOKED_AT || (present.is_some() && (items.len() == limit || is_full)) {
            let next = Some(Bytes::copy_from_slice(key));
            return (Found::Items { items, next }, visited + versions);
        }
        size_bytes += added_bytes;
        visited += versions;
        items.extend(present.map(|present| item(key, &present, keys_only)));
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
