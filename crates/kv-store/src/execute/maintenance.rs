//! What the leader's commands do.

use crate::model::{ClusterCommand, EXPIRED_KEYS_PER_COMMAND, LeaseEnd, Stamp};
use crate::store::Store;

/// Applies a command of the leader at cluster time `now`.
pub(crate) fn maintain(store: &mut Store, command: &ClusterCommand, now: Stamp) {
    match *command {
        ClusterCommand::Compact { aged, history_bytes } => store.compact(aged, history_bytes),
        ClusterCommand::Expire => expire(store, now),
        ClusterCommand::SetQuota { quota_bytes } => store.set_quota(quota_bytes),
    }
}

/// Expires the leases that are due.
fn expire(store: &mut Store, now: Stamp) {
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
    store.remove_with_lease(&keys, LeaseEnd::Expired);
    ended.into_iter().for_each(|id| store.leases_mut().remove(id));
}
