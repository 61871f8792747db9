//! What a part of an import does.

use super::rules::{check_lease_count, check_quota};
use crate::model::{Import, LeaseId, NEW_HISTORY_DISTANCE, Refusal, Revision, Stamp};
use crate::store::{NS_PER_MS, Store, Value, ValueBytes, live_bytes};

/// Applies all of it at cluster time `now`, or refuses it and changes nothing.
pub(crate) fn import(store: &mut Store, import: &Import, now: Stamp) -> Result<(), Refusal> {
    import.validate()?;
    check(store, import)?;
    store.note_import();
    // Clients of the other store may know any of its revisions, and must not take a later change here for one that they have seen.
    if store.revision() <= import.source_revision {
        store.begin_history(Revision(import.source_revision.0 + NEW_HISTORY_DISTANCE));
    }
    for (id, lease) in &import.leases {
        store.leases_mut().adopt(
            *id,
            lease.ttl_ms * NS_PER_MS,
            now.plus_ns(lease.left_ms * NS_PER_MS),
            lease.is_of_key,
        );
    }
    store.charge(import.leases.len());
    for (key, value) in &import.keys {
        match value {
            Some(value) => {
                let (create_revision, origin) = (value.create_revision, value.mod_revision);
                let bytes = ValueBytes::Plain(&value.bytes);
                // The TTL of a single key may have ended with an earlier key of this part.
                let lease = value.lease.filter(|id| store.leases().get(*id).is_some());
                store.put_imported(key, Value { bytes, create_revision, version: value.version, lease, origin });
            }
            None => _ = store.remove(key),
        }
    }
    store.finish_revision();
    Ok(())
}

fn check(store: &Store, import: &Import) -> Result<(), Refusal> {
    let is_new = |id: &LeaseId| store.leases().get(*id).is_none();
    if let Some(further) = import.leases.keys().filter(|id| is_new(id)).count().checked_sub(1) {
        check_lease_count(store.leases().len() + further)?;
    }
    let mut attached = import.keys.values().flatten().filter_map(|value| value.lease);
    if let Some(id) = attached.find(|id| is_new(id) && !import.leases.contains_key(id)) {
        return Err(Refusal::NoSuchLease { id });
    }
    let growth = import.keys.iter().map(|(key, value)| match value {
        Some(value) => store.growth(key, value.bytes.len()),
        None => -store.value(key).map_or(0, |old| live_bytes(key, old.bytes.len())).cast_signed(),
    });
    check_quota(store, growth.sum())
}
