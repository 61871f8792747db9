//! Granting, renewing, expiring and ending leases.

use super::rules::{check_lease_count, ttl_ns};
use crate::model::{EXPIRED_KEYS_PER_COMMAND, LeaseEnd, LeaseId, MAX_TTL_MS, Refusal, Stamp};
use crate::store::{Key, NS_PER_MS, Store};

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

/// Leases that end, each in a revision of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endings {
    /// Those that are left, the next one last.
    rest: Vec<LeaseId>,
    cause: LeaseEnd,
    deleted_keys: u64,
}

impl Endings {
    pub(super) fn new(mut leases: Vec<LeaseId>, cause: LeaseEnd) -> Self {
        leases.reverse();
        Self { rest: leases, cause, deleted_keys: 0 }
    }

    /// Deletes their keys until the slice is used up. Returns how many there were, once all leases are gone.
    pub(super) fn advance(&mut self, store: &mut Store) -> Option<u64> {
        while let Some(&id) = self.rest.last() {
            while let Some(key) = store.leases().get(id).and_then(|lease| lease.keys.first()).cloned() {
                if store.keys_left() == 0 {
                    return None;
                }
                assert!(store.remove(key.bytes()), "the keys of a lease exist");
                self.deleted_keys += 1;
            }
            if store.finish_revision() {
                store.note_lease_end(self.cause);
            }
            store.leases_mut().remove(id);
            self.rest.pop();
        }
        Some(self.deleted_keys)
    }
}

/// Deletes keys of leases that end, which are in order, in one revision. That is how leases end below feature level 4.
pub(super) fn remove_batch(store: &mut Store, keys: &[Key], cause: LeaseEnd) {
    keys.iter().for_each(|key| _ = store.remove(key.bytes()));
    if store.finish_revision() {
        store.note_lease_end(cause);
    }
}

/// The leases that one command expires. Many small ones are left to several commands, so that clients write in between.
pub(super) fn due_leases(store: &Store, now: Stamp) -> Vec<LeaseId> {
    let mut keys = 0;
    let has_room = |id: &LeaseId| {
        let before = keys;
        keys += store.leases().get(*id).map_or(1, |lease| lease.keys.len().max(1));
        before < EXPIRED_KEYS_PER_COMMAND
    };
    store.leases().ended(now).take_while(has_room).collect()
}
