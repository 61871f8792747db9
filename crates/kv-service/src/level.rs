//! Nothing is proposed above the feature level that this node has applied (rule 14).

use kv_store::api::{RequestError, RequestErrorKind};
use raft_node::LevelBlockedReason;

use crate::context::Node;
use crate::errors::rejection;

/// Checks that the cluster has reached `level`, which `features` need.
pub(crate) fn check_level(level: u32, features: &str, node: &mut Node<'_>) -> Result<(), RequestError> {
    if node.machine().feature_level() >= level {
        return Ok(());
    }
    let blocked = node.replica.level_blocked();
    let names: Vec<_> = blocked.iter().map(|one| format!("node {} ({})", one.by.as_u64(), one.reason.name())).collect();
    let names = if names.is_empty() { "the next comparison of states".to_owned() } else { names.join(", ") };
    let message = format!("{features} need feature level {level}, which waits for {names}; see `raftctl status`");
    let is_lasting = |reason| matches!(reason, LevelBlockedReason::Unsupported | LevelBlockedReason::Held);
    // A node without a leader may be cut off or removed, and the others at the level by now: its client tries them.
    if node.replica.leader().is_some() && blocked.iter().any(|one| is_lasting(one.reason)) {
        return Err(rejection(RequestErrorKind::NotReady, message));
    }
    // A new cluster need not wait for its first regular comparison. Clients retry after this kind.
    node.replica.compare_states_soon();
    Err(rejection(RequestErrorKind::NoLeader, message))
}
