//! Where `set` is executed, with its relatives that write one key: compare-and-swap, increment and delete.
//!
//! **Never execute these as an [`Op::Put`](crate::ops::Op::Put).** The first operation moves an empty store to revision 1 and
//! changes the version of snapshots, and it allows larger values. A replayed log, or a cluster of two releases, would diverge.

use super::lease::grant_lease;
use super::rules::{check_quota, incremented};
use crate::model::{LeaseChoice, LeaseId, Refusal, Stamp};
use crate::store::Store;

/// The plain `set` of every client, and the plain `Put` of etcd's. Returns whether it has set the key.
pub(crate) fn set(store: &mut Store, key: &[u8], value: &[u8], if_absent: bool) -> Result<bool, Refusal> {
    let set = !(if_absent && store.value(key).is_some());
    if set {
        put(store, key, value, None)?;
    }
    Ok(set)
}

/// The same, and attaches the key to a lease.
pub(crate) fn set_leased(
    store: &mut Store,
    key: &[u8],
    value: &[u8],
    if_absent: bool,
    choice: LeaseChoice,
    now: Stamp,
) -> Result<bool, Refusal> {
    if let LeaseChoice::Granted(id) = choice
        && store.leases().live(id, now).is_none()
    {
        return Err(Refusal::NoSuchLease { id });
    }
    if if_absent && store.value(key).is_some() {
        return Ok(false);
    }
    check_room(store, key, value)?;

    let lease = match choice {
        LeaseChoice::Granted(id) => id,
        LeaseChoice::Own { ttl_ms } => grant_lease(store, ttl_ms, now, true)?,
    };

    store.put(key, value, Some(lease), false);
    store.finish_revision();
    Ok(true)
}

/// Returns whether the key had the `expected` value, and now has the `new` one.
pub(crate) fn compare_and_swap(store: &mut Store, key: &[u8], expected: &[u8], new: &[u8]) -> Result<bool, Refusal> {
    let lease = store.value(key).filter(|value| *value.bytes == *expected).map(|value| value.lease);
    if let Some(lease) = lease {
        put(store, key, new, lease)?;
    }
    Ok(lease.is_some())
}

/// Returns the new value.
pub(crate) fn increment(store: &mut Store, key: &[u8], by: i64) -> Result<i64, Refusal> {
    let old = store.value(key);
    let value = incremented(old.as_ref().map(|old| &*old.bytes), by)?;
    put(store, key, value.to_string().as_bytes(), old.and_then(|old| old.lease))?;
    Ok(value)
}

/// Returns whether the key existed.
pub(crate) fn delete(store: &mut Store, key: &[u8]) -> bool {
    store.remove(key);
    store.finish_revision()
}

/// Writes a value if there is room for it.
fn put(store: &mut Store, key: &[u8], value: &[u8], lease: Option<LeaseId>) -> Result<(), Refusal> {
    check_room(store, key, value)?;
    store.put(key, value, lease, false);
    store.finish_revision();
    Ok(())
}

/// Whether there is room for this value of a key. Its present value is looked up only near the quota.
fn check_room(store: &Store, key: &[u8], value: &[u8]) -> Result<(), Refusal> {
    if store.has_room_for(key, value.len()) { Ok(()) } else { check_quota(store, store.growth(key, value.len())) }
}
