//! Every metric except those of one gateway, with its name and meaning. `docs/reference/metrics.md` lists the same ones.
//!
//! Where etcd has the same metric, its name and labels are used, with `raftd_` for `etcd_` and `etcd_debugging_`.

use std::sync::atomic::Ordering;

use raft_node::metrics::Limit;

use super::families::Families;
use super::node::NodeSample;
use super::sampler::Missing;
use super::system::{self, System};
use super::{VERSION, readiness};
use crate::clients::{Protocol, Registry};
use crate::net::{MAX_HANDSHAKES_PER_SECOND, MAX_SILENCE, Tls};
use crate::platform;

/// Without a sample of the node its metrics are absent: old values would hide the fault.
pub(super) fn all(
    node: Result<&NodeSample, &Missing>,
    is_live: bool,
    system: &System,
    registry: &Registry,
    tls: &Tls,
    other_limits: &[Limit],
) -> Families {
    let (mut all, mut limits) = (Families::default(), other_limits.to_vec());
    all.gauge("raftd_server_version", "The version of the server.").by("server_version", [(VERSION, true)]);
    all.gauge("raftd_server_is_live", "Whether /livez passes.").set(is_live);
    all.gauge("raftd_server_is_ready", "Whether /readyz passes.").set(readiness::first_failure(node).is_none());
    if let Ok(node) = node {
        leadership(&mut all, node);
        replication(&mut all, node);
        requests(&mut all, node);
        store(&mut all, node);
        redis_data(&mut all, node);
        memory(&mut all, &mut limits, node);
        disk(&mut all, node);
        peers(&mut all, node);
        limits.extend(&node.metrics.limits);
    }
    limits
        .extend(registry.max_foreign().map(|limit| Limit::new("http_connections", limit).with_use(registry.foreign())));
    limits.push(Limit::new("tls_handshakes_per_second", MAX_HANDSHAKES_PER_SECOND));
    limits.push(Limit::of_time("client_silence_seconds", MAX_SILENCE));
    connections(&mut all, registry, tls);
    process(&mut all, &mut limits, system);
    all.gauge("raftd_limit", "The bound of each limit.")
        .by("limit", limits.iter().map(|limit| (limit.name, limit.bound)));
    all.gauge("raftd_limit_used", "The current use of each limit that has one.")
        .by("limit", limits.iter().filter_map(|limit| Some((limit.name, limit.used?))));
    all
}

fn leadership(all: &mut Families, node @ NodeSample { status, metrics, feature_level, .. }: &NodeSample) {
    all.gauge("raftd_server_id", "The node ID.").by("server_id", [(status.id.as_u64(), true)]);
    all.gauge("raftd_server_has_leader", "Whether the node knows a leader.").set(status.leader.is_some());
    all.gauge("raftd_server_is_leader", "Whether the node is the leader.").set(status.leader == Some(status.id));
    all.gauge("raftd_server_is_learner", "Whether the node is a learner.").set(node.is_learner());
    all.gauge("raftd_server_term", "The current term.").set(status.term.0);
    all.gauge("raftd_server_feature_level", "The feature level of the cluster.").set(u64::from(*feature_level));
    all.counter("raftd_server_leader_changes_seen_total", "Terms in which the node has known a leader.")
        .set(metrics.leader_changes);
    all.counter("raftd_server_elections_started_total", "Elections in which the node was a candidate.")
        .set(status.counters.elections_started);
    all.counter("raftd_server_heartbeat_send_failures_total", "Heartbeats sent more than one interval late.")
        .set(metrics.late_heartbeats);
}

fn replication(all: &mut Families, node: &NodeSample) {
    let NodeSample { status, metrics, .. } = node;
    let counters = &status.counters;
    all.counter("raftd_server_proposals_committed_total", "The commit index.").set(status.commit_index.0);
    all.counter("raftd_server_proposals_applied_total", "The applied index.").set(status.applied_index.0);
    all.gauge("raftd_server_proposals_pending", "Writes in progress.").set(node.used("pending_writes"));
    all.counter("raftd_server_proposals_failed_total", "Writes rejected before they reached the log.")
        .set(counters.proposals_refused);
    all.counter("raftd_server_proposals_shed_total", "Writes refused because of overload.").set(metrics.commands_shed);
    all.counter("raftd_server_proposals_forwarded_total", "Writes forwarded to the leader.")
        .set(counters.proposals_forwarded);
    all.gauge("raftd_server_lag_entries", "Entries known to be committed, and not applied here.")
        .set(metrics.lag_entries);
    all.histogram("raftd_server_apply_duration_seconds", "Time to apply one batch of entries.").set(&metrics.apply);
    all.counter("raftd_server_snapshots_taken_total", "Snapshots of the node's own state.")
        .set(counters.snapshots_taken);
    all.counter("raftd_server_snapshots_installed_total", "Snapshots received from a leader.")
        .set(counters.snapshots_installed);
    all.gauge("raftd_server_is_quarantined", "Whether the state diverges from the majority.")
        .set(status.is_quarantined);
    all.counter("raftd_server_quarantines_total", "Times the state diverged from the majority.")
        .set(counters.quarantines);
}

fn requests(all: &mut Families, NodeSample { latencies, backups, archivers, .. }: &NodeSample) {
    all.counter("raftd_server_backups_total", "Backups that the node has sent to their end.").set(*backups);
    all.counter("raftd_archive_requests_total", "Requests of archivers that the node has served.")
        .set(archivers.requests);
    all.gauge("raftd_archive_stored_index", "The latest index that an archiver has reported as restorable.")
        .set(archivers.stored_index);
    all.histogram("raftd_server_request_duration_seconds", "Time from a client's request to its response.")
        .of_durations(latencies);
    all.counter("raftd_server_requests_total", "Requests of clients that have a response.").of_outcomes(latencies);
}

fn store(all: &mut Families, node: &NodeSample) {
    all.gauge("raftd_mvcc_keys", "Keys in the store.").set(node.keys);
    all.gauge("raftd_mvcc_current_revision", "The latest revision.").set(node.revision);
    all.gauge("raftd_mvcc_compact_revision", "The oldest revision that can be read.").set(node.oldest_revision);
    all.gauge("raftd_mvcc_db_total_size_in_bytes", "Size of the keys and values, as the quota counts it.")
        .set(node.used("quota_bytes"));
    all.gauge("raftd_server_quota_backend_bytes", "The quota; infinite if there is none.")
        .set(node.limit("quota_bytes").bound);
}

/// A node stores this data even if it is built without the gateway.
fn redis_data(all: &mut Families, node: &NodeSample) {
    // Most databases are never used. The first always has a series, so that a flush shows as a drop to zero.
    let databases = || node.redis_keys.iter().copied().enumerate().filter(|(db, (keys, _))| *db == 0 || *keys > 0);
    all.gauge("raftd_redis_keys", "Keys in a Redis database.").by("db", databases().map(|(db, (keys, _))| (db, keys)));
    all.gauge("raftd_redis_expiring_keys", "Those of them that have an expiry.")
        .by("db", databases().map(|(db, (_, expiring))| (db, expiring)));
    all.gauge("raftd_redis_data_bytes", "Size of the data of Redis clients, as its quota counts it.")
        .set(node.redis_bytes);
    all.gauge("raftd_redis_epoch", "Executors of Redis commands that the cluster has had.").set(node.redis_epoch);
}

fn memory(all: &mut Families, limits: &mut Vec<Limit>, NodeSample { memory, .. }: &NodeSample) {
    let parts = [
        ("keys", memory.key_bytes),
        ("history", memory.history_bytes),
        ("log", memory.log_bytes),
        ("other", memory.other_bytes()),
    ];
    all.gauge("raftd_memory_bytes", "Where the resident memory is.").by("part", parts);
    all.gauge("raftd_memory_is_short", "Whether the node rejects writes that add data, for lack of memory.")
        .set(memory.is_short);
    limits.extend(
        memory.limit_bytes.map(|limit_bytes| Limit::new("memory_bytes", limit_bytes).with_use(memory.resident_bytes)),
    );
}

fn disk(all: &mut Families, NodeSample { status, metrics, is_disk_full, .. }: &NodeSample) {
    all.histogram("raftd_disk_wal_fsync_duration_seconds", "Time to write and sync one batch of the log.")
        .set(&metrics.fsync);
    all.gauge("raftd_disk_wait_seconds", "How long the disk has had writes without confirming one.")
        .set(metrics.disk_wait.as_secs_f64());
    all.gauge("raftd_disk_is_full", "Whether the node rejects writes because its disk is full.").set(*is_disk_full);
    all.gauge("raftd_disk_has_missing_entries", "Whether entries lost to corruption are not repaired yet.")
        .set(status.floor.is_some());
}

fn peers(all: &mut Families, node: &NodeSample) {
    let peers = || node.metrics.peers.iter().map(|(id, peer)| (id.as_u64(), peer));
    all.gauge("raftd_network_active_peers", "Whether the links to a member are up.")
        .by("Remote", peers().map(|(id, peer)| (id, peer.is_connected)));
    all.histogram("raftd_network_peer_round_trip_time_seconds", "Time from a leader's heartbeat to its response.")
        .by("To", peers().map(|(id, peer)| (id, &peer.round_trip)));
    all.counter("raftd_network_peer_sent_bytes_total", "Bytes sent to a member.")
        .by("To", peers().map(|(id, peer)| (id, peer.sent_bytes)));
    all.counter("raftd_network_peer_sent_failures_total", "Messages dropped because a link was down or full.")
        .by("To", peers().map(|(id, peer)| (id, peer.send_failures)));
    all.gauge("raftd_network_peer_lag_entries", "On the leader: entries that a member has not acknowledged.")
        .by("To", peers().filter_map(|(id, peer)| Some((id, peer.lag_entries?))));
}

fn connections(all: &mut Families, registry: &Registry, tls: &Tls) {
    let open = all.gauge("raftd_network_connections", "Open incoming connections.");
    let census = registry.census();
    for protocol in Protocol::ALL {
        open.add(&[("protocol", protocol.label()), ("transport", "plaintext")], census.plaintext(protocol));
        open.add(&[("protocol", protocol.label()), ("transport", "tls")], census.encrypted(protocol));
    }
    all.counter("raftd_tls_handshake_failures_total", "Incoming TLS handshakes that failed.")
        .set(tls.failed_handshakes.load(Ordering::Relaxed));
    let contexts = [("client", &tls.clients), ("peer", &tls.peers)].into_iter();
    let sets: Vec<_> = contexts.filter_map(|(name, context)| Some((name, context.as_ref()?.certificates()))).collect();
    all.gauge(
        "raftd_tls_certificate_expiry_timestamp_seconds",
        "When this node's certificate or a CA above it expires, as a Unix time.",
    )
    .by("protocol", sets.iter().filter_map(|(name, set)| Some((*name, set.expires_at()?))));
    all.gauge("raftd_tls_ca_expiry_timestamp_seconds", "When the first trusted CA expires, as a Unix time.")
        .by("protocol", sets.iter().filter_map(|(name, set)| Some((*name, set.ca_expires_at()?))));
}

fn process(all: &mut Families, limits: &mut Vec<Limit>, system: &System) {
    if let Some(disk) = system.disk() {
        all.gauge("raftd_disk_data_bytes", "Space that the data directory takes.").set(disk.data_bytes);
        all.gauge("raftd_disk_available_bytes", "Free space of the data directory's file system.")
            .set(disk.available_bytes);
        all.gauge("raftd_disk_size_bytes", "Size of the data directory's file system.").set(disk.size_bytes);
    }
    all.gauge("process_start_time_seconds", "Start of the process, as a Unix time.")
        .set(system.start_time.as_secs_f64());
    all.counter("process_cpu_seconds_total", "User and system CPU time.").set(system::cpu_time().as_secs_f64());
    if let Some(resident_bytes) = platform::resident_bytes() {
        all.gauge("process_resident_memory_bytes", "Resident memory.").set(resident_bytes);
    }
    let max_open_files = system::max_open_files();
    all.gauge("process_max_fds", "Maximum number of open files.").set(max_open_files);
    if let Some(open_files) = platform::open_files() {
        all.gauge("process_open_fds", "Open files.").set(open_files);
        limits.push(Limit::new("open_files", max_open_files).with_use(open_files));
    }
}
