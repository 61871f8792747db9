//! Granting, renewing and revoking leases.

use super::rules::{check_lease_count, ttl_ns};
use crate::model::{LeaseEnd, LeaseId, MAX_KEYS_PER_COMMAND, MAX_TTL_MS, Refusal, Stamp};
use crate::store::{NS_PER_MS, Store};

/// Grants a lease. One that `is_of_key` ends with its only key.
pub(crate) fn grant_lease(store: &mut Store, ttl_ms: u64, now: Stamp, is_of_key: bool) -> Result<LeaseId, Refusal> {
    let ttl_ns = ttl_ns(ttl_ms, MAX_TTL_MS)?;
    check_lease_count(store.leases().len())?;
    Ok(store.leases_mut().grant(ttl_ns, now, is_of_key))
}

/// Starts the TTL of a lease again, and returns it in milliseconds.
pub(crate) fn renew_lease(store: &mut Store, id: LeaseId, now: Stamp) -> Result<u64, Refusal> {
    if !store.leases_mut().keep_alive(id, now) {
        return Err(Refusal::NoSuchLease { id });
    }
    Ok(store.leases().get(id).map_or(0, |lease| lease.ttl_ns) / NS_PER_MS)
}

/// Deletes the keys of a lease, and then the lease. Returns how many keys it has deleted, and whether there are more.
pub(crate) fn revoke_lease(store: &mut Store, id: LeaseId) -> Result<(u64, bool), Refusal> {
    let Some(lease) = store.leases().get(id) else { return Err(Refusal::NoSuchLease { id }) };
    let keys: Vec<_> = lease.keys.iter().take(MAX_KEYS_PER_COMMAND).cloned().collect();
    let more = lease.keys.len() > keys.len();
    store.remove_with_lease(&keys, LeaseEnd::Revoked);
    if !more {
        store.leases_mut().remove(id);
    }
    Ok((keys.len() as u64, more))
}
