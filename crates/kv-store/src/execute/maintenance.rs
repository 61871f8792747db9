//! What the leader's commands do.

use super::lease::{Endings, due_leases};
use super::old_levels;
use super::task::Task;
use crate::model::{ClusterCommand, LeaseEnd, Stamp};
use crate::store::Store;

/// Applies a command of the leader at cluster time `now`, or returns the task that does.
pub(crate) fn maintain(store: &mut Store, command: &ClusterCommand, now: Stamp, level: u32) -> Option<Task> {
    match *command {
        ClusterCommand::Compact { aged, history_bytes } => store.compact(aged, history_bytes),
        ClusterCommand::Expire if old_levels::apply_at(level) => old_levels::expire(store, now),
        ClusterCommand::Expire => return Some(Task::end(Endings::new(due_leases(store, now), LeaseEnd::Expired))),
        ClusterCommand::SetQuota { quota_bytes } => store.set_quota(quota_bytes),
    }
    None
}
