//! What the requests of etcd mean in raftd, and what its responses say. Nothing here does I/O.

pub(crate) mod auth;
pub(crate) mod errors;
pub(crate) mod members;
pub(crate) mod queue;
pub mod range;
pub(crate) mod results;
pub mod txn;
pub mod watch;

use std::num::NonZeroU64;

use bytes::Bytes;
use kv_client::{KeyValue, Keys, LeaseId, Revision};

/// The keys `[key, range_end)`. Without an end it is one key; an end of one zero byte is above all keys.
pub(crate) fn keys(key: &Bytes, range_end: &Bytes) -> Keys {
    // No key is empty, so the first possible one stands for the empty prefix.
    let from = || if **key == [0] { Bytes::new() } else { key.clone() };
    match **range_end {
        [] => Keys::Key(key.clone()),
        [0] => Keys::range(from(), None),
        _ => Keys::range(key.clone(), Some(range_end.clone())),
    }
}

/// A revision, a version or a count. None reaches 2^63.
pub(crate) const fn number(number: u64) -> i64 {
    number.cast_signed()
}

/// `None` for 0 and below, which stand for the present.
pub(crate) fn revision(revision: i64) -> Option<Revision> {
    (revision > 0).then_some(Revision(revision.cast_unsigned()))
}

/// `None` for 0. The IDs of native clients have 64 bits, and may be negative here.
pub(crate) fn lease_id(id: i64) -> Option<LeaseId> {
    NonZeroU64::new(id.cast_unsigned()).map(LeaseId)
}

pub(crate) const fn lease_number(id: LeaseId) -> i64 {
    id.0.get().cast_signed()
}

pub(crate) fn key_value(item: KeyValue) -> etcd_api::KeyValue {
    etcd_api::KeyValue {
        key: item.key,
        create_revision: number(item.create_revision.0),
        mod_revision: number(item.mod_revision.0),
        version: number(item.version),
        value: item.value,
        lease: item.lease.map_or(0, lease_number),
    }
}

/// About the memory of an item on its way to a client.
pub(crate) const fn item_bytes(item: &KeyValue) -> usize {
    size_of::<KeyValue>() + item.key.len() + item.value.len()
}
