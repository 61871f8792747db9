//! Nothing is proposed above the feature level that this node has applied.

use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::ops::{OPS_LEVEL, Write};
use kv_store::protocol::AnyWrite;
use raft_node::LevelBlockedReason;

use crate::context::Node;
use crate::errors::rejection;

/// Checks that the cluster can apply `write`.
pub(crate) fn check_write(write: &AnyWrite, node: &mut Node<'_>) -> Result<(), RequestError> {
    let level = write.level();
    check_level(level.min(OPS_LEVEL), "operations and etcd clients", node)?;

    let is_special = matches!(write, AnyWrite::Model(Write::Import(_) | Write::Roster(_)));
    let features = if is_special {
        "imports, alarms and changes of members by the etcd API"
    } else {
        "transactions of this size or form"
    };

    check_level(level, features, node)
}

/// Checks that the cluster has reached `level`, which `features` need.
pub(crate) fn check_level(level: u32, features: &str, node: &mut Node<'_>) -> Result<(), RequestError> {
    if node.machine().feature_level() >= level {
        return Ok(());
    }

    let is_lasting = |reason| matches!(reason, LevelBlockedReason::Unsupported | LevelBlockedReason::Held);
    let mut blocked = node.level_blocked();
    // A member that only blocks a higher level is not in the way.
    blocked.retain(|one| one.allows < level || !is_lasting(one.reason));

    let names: Vec<_> = blocked.iter().map(|one| format!("node {} ({})", one.by.as_u64(), one.reason.name())).collect();
    let names = if names.is_empty() { "the next comparison of states".to_owned() } else { names.join(", ") };
    let message = format!("{features} need feature level {level}, which waits for {names}; see `raftctl status`");

    // A node without a leader may be cut off or removed, and the others at the level by now: its client tries them.
    if node.leader().is_some() && blocked.iter().any(|one| is_lasting(one.reason)) {
        return Err(rejection(RequestErrorKind::NotReady, message));
    }

    // A new cluster need not wait for its first regular comparison. Clients retry after this kind.
    node.compare_states_soon();
    Err(rejection(RequestErrorKind::NoLeader, message))
}
