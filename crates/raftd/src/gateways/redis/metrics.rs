//! The metrics of Redis clients. Only a leader executes their commands, so most of these stand still on a follower.

use kv_service::latencies::{CallKind, Latencies, Outcome};
use redis_engine::Statistics;
use redis_gateway::Gateway;

use super::follow::Published;
use crate::clients::{Protocol, Registry};
use crate::metrics::Families;

/// These requests are also part of the metrics that all protocols share.
pub(super) fn add_requests(all: &mut Families, mut latencies: Latencies) {
    all.counter("raftd_redis_requests_total", "Redis requests that this node has answered as the leader.")
        .of_outcomes(&latencies);
    let durations = all.histogram(
        "raftd_redis_request_duration_seconds",
        "Time from the start of a successful Redis request to its reply.",
    );
    for operation in [CallKind::Write, CallKind::Read, CallKind::Other] {
        durations.add(&[("operation", operation.name())], &*latencies.of(operation, Outcome::Ok));
    }
}

pub(super) fn add_to(
    all: &mut Families,
    gateway: &Gateway,
    sentinel: Option<&Gateway>,
    published: &Published,
    registry: &Registry,
) {
    let Statistics { blocked_clients, commands, errors, expired_keys, returned_elements, .. } = gateway.statistics();
    all.gauge("raftd_redis_quota_bytes", "The quota of the data of Redis clients while this node leads.")
        .set(published.finite_quota_bytes().map_or(f64::INFINITY, |quota_bytes| quota_bytes as f64));
    all.gauge("raftd_redis_connections", "Redis clients that are connected to this node.")
        .set(registry.census().total(Protocol::Redis));
    all.gauge("raftd_redis_blocked_clients", "Redis clients of all nodes that wait at this leader.")
        .set(blocked_clients);
    all.counter("raftd_redis_commands_total", "Redis commands that this node has executed.").set(commands);
    all.counter("raftd_redis_errors_total", "Errors of Redis commands at this node as the leader.").set(errors);
    all.counter("raftd_redis_expired_keys_total", "Redis keys that this node has expired.").set(expired_keys);
    all.counter("raftd_redis_returned_elements_total", "Popped elements pushed back because their reply may be lost.")
        .set(returned_elements);
    let mut closed = gateway.closed_connections();
    for (reason, count) in sentinel.into_iter().flat_map(Gateway::closed_connections) {
        *closed.entry(reason).or_default() += count;
    }
    all.counter("raftd_redis_closed_connections_total", "Redis connections that this node has ended or refused.")
        .by("reason", closed);
}
