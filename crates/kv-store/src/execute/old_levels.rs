//! What writes do below feature level 4, where each stops after a bounded number of keys.
//!
//! Stored logs hold such entries, and must replay to the same revisions and hashes. So nothing here may change.

use bytes::Bytes;

use super::draft::Draft;
use super::lease::remove_batch;
use super::page::Budget;
use crate::model::{
    ANY_SIZE_LEVEL, EXPIRED_KEYS_PER_COMMAND, Keys, LeaseEnd, LeaseId, MAX_KEYS_PER_COMMAND, OpResult, Revision, Stamp,
};
use crate::store::Store;

/// Whether entries of this feature level follow the rules of this file.
pub(crate) const fn apply_at(level: u32) -> bool {
    level < ANY_SIZE_LEVEL
}

/// Deletes keys for the operation at `place`, until the budget that it shares with reads and comparisons is used up.
pub(super) fn delete(store: &Store, draft: &mut Draft, place: usize, keys: &Keys, budget: &mut Budget) -> OpResult {
    let (mut deleted, mut more) = (Vec::new(), false);
    let is_single = matches!(keys, Keys::Key(_));

    for (key, found, cost) in draft.visit(store, keys) {
        more = !is_single && (!budget.visit(cost) || (found.is_some() && !budget.take(1, 0)));
        if more {
            break;
        }
        deleted.extend(found.map(|_| Keys::Key(Bytes::copy_from_slice(key))));
    }

    deleted.iter().for_each(|key| draft.delete(place, key));
    OpResult::Deleted { keys: deleted.len() as u64, more }
}

/// Deletes some keys of a lease, and the lease with its last ones. Returns how many, and whether any are left.
pub(super) fn revoke_lease(store: &mut Store, id: LeaseId) -> (u64, bool) {
    let all = || store.leases().get(id).into_iter().flat_map(|lease| lease.keys.iter());
    let keys: Vec<_> = all().take(MAX_KEYS_PER_COMMAND).cloned().collect();
    let more = all().nth(keys.len()).is_some();

    remove_batch(store, &keys, LeaseEnd::Revoked);
    if !more {
        store.leases_mut().remove(id);
    }

    (keys.len() as u64, more)
}

/// Expires leases. They share a revision, and a large one takes several commands.
pub(super) fn expire(store: &mut Store, now: Stamp) {
    let mut keys = Vec::new();
    let mut ended = Vec::new();
    for id in store.leases().ended(now) {
        let Some(lease) = store.leases().get(id) else { continue };
        let room = EXPIRED_KEYS_PER_COMMAND - keys.len();
        keys.extend(lease.keys.iter().take(room).cloned());
        if lease.keys.len() > room || ended.len() == EXPIRED_KEYS_PER_COMMAND {
            break;
        }
        ended.push(id);
    }

    keys.sort_unstable();
    remove_batch(store, &keys, LeaseEnd::Expired);
    ended.into_iter().for_each(|id| store.leases_mut().remove(id));
}

/// Compacts towards `revision`, as far as one step goes. Returns how many revisions that is, and whether any are left.
pub(super) fn compact(store: &mut Store, revision: Revision) -> (u64, bool) {
    let before = store.oldest();
    store.compact(revision, u64::MAX);

    (store.oldest().0 - before.0, store.oldest() < revision)
}
