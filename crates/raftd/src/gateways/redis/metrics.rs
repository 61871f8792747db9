//! The metrics of Redis clients and their data.

use std::collections::BTreeMap;

use raft_node::metrics::Limit;

use super::families::Families;
use super::node::NodeSample;
use crate::net::ConnectionCounts;

/// What the executors of this node have done since it started. Only a leader has one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Executed {
    pub(crate) quota_bytes: Option<u64>,
    pub(crate) blocked_clients: usize,
    pub(crate) commands: u64,
    pub(crate) errors: u64,
    pub(crate) expired_keys: u64,
    pub(crate) returned_elements: u64,
    /// By reason.
    pub(crate) closed_connections: BTreeMap<&'static str, u64>,
}

/// As a limit like any other, so that the alert and the dashboard warn before writes are refused.
pub(super) fn quota(node: Option<&NodeSample>, executed: Option<&Executed>) -> Option<Limit> {
    Some(Limit::new("redis_quota_bytes", executed?.quota_bytes?).with_use(node?.redis_bytes))
}

pub(super) fn add_to(
    all: &mut Families,
    node: Option<&NodeSample>,
    counts: &ConnectionCounts,
    executed: Option<Executed>,
) {
    if let Some(node) = node {
        all.gauge("raftd_redis_data_bytes", "Size of the data of Redis clients, as its quota counts it.")
            .set(node.redis_bytes);
        all.gauge("raftd_redis_epoch", "Executors of Redis commands that the cluster has had.").set(node.redis_epoch);
    }
    let Some(Executed {
        quota_bytes,
        blocked_clients,
        commands,
        errors,
        expired_keys,
        returned_elements,
        closed_connections,
    }) = executed
    else {
        return;
    };
    all.gauge("raftd_redis_quota_bytes", "The quota of the data of Redis clients while this node leads.")
        .set(quota_bytes.map_or(f64::INFINITY, |quota_bytes| quota_bytes as f64));
    all.gauge("raftd_redis_connections", "Redis clients that are connected to this node.").set(counts.redis.total());
    all.gauge("raftd_redis_blocked_clients", "Redis clients of all nodes that wait at this leader.")
        .set(blocked_clients);
    all.counter("raftd_redis_commands_total", "Redis commands that this node has executed.").set(commands);
    all.counter("raftd_redis_errors_total", "Errors of Redis commands at this node as the leader.").set(errors);
    all.counter("raftd_redis_expired_keys_total", "Redis keys that this node has expired.").set(expired_keys);
    all.counter("raftd_redis_returned_elements_total", "Popped elements pushed back because their reply may be lost.")
        .set(returned_elements);
    let closed =
        all.counter("raftd_redis_closed_connections_total", "Redis connections that this node has ended or refused.");
    for (reason, count) in closed_connections {
        closed.add(&[("reason", reason)], count);
    }
}
