//! What the leader's commands do.

use super::lease::{Endings, remove_batch};
use super::task::Task;
use crate::model::{ANY_SIZE_LEVEL, ClusterCommand, EXPIRED_KEYS_PER_COMMAND, LeaseEnd, LeaseId, Stamp};
use crate::store::Store;

/// Applies a command of the leader at cluster time `now`, or returns the task that does.
pub(crate) fn maintain(store: &mut Store, command: &ClusterCommand, now: Stamp, level: u32) -> Option<Task> {
    match *command {
        ClusterCommand::Compact { aged, history_bytes } => store.compact(aged, history_bytes),
        ClusterCommand::Expire if level >= ANY_SIZE_LEVEL => {
            return Some(Task::end(Endings::new(due_leases(store, now), LeaseEnd::Expired)));
        }
        ClusterCommand::Expire => expire_batch(store, now),
        ClusterCommand::SetQuota { quota_bytes } => store.set_quota(quota_bytes),
    }
    None
}

/// The leases that one command expires. Many small ones are left to several commands, so that clients write in between.
fn due_leases(store: &Store, now: Stamp) -> Vec<LeaseId> {
    let mut keys = 0;
    let has_room = |id: &LeaseId| {
        let before = keys;
        keys += store.leases().get(*id).map_or(1, |lease| lease.keys.len().max(1));
        before < EXPIRED_KEYS_PER_COMMAND
    };
    store.leases().ended(now).take_while(has_room).collect()
}

/// Expires leases below feature level 4: they share a revision, and a large one takes several.
fn expire_batch(store: &mut Store, now: Stamp) {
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
