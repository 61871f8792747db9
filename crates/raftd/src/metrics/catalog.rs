//! Every metric except those of Raft, which `raftd-admin` has, and those of one gateway.
//! `docs/reference/metrics.md` lists the same ones.
//!
//! Where etcd has the same metric, its name and labels are used, with `raftd_` for `etcd_` and `etcd_debugging_`.

use std::sync::atomic::Ordering;

use raft_node::metrics::Limit;
use raftd_admin::catalog::{RaftSample, add_limits};
use raftd_admin::families::Families;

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
        let NodeSample { ref status, ref metrics, feature_level, is_disk_full, .. } = *node;
        RaftSample { status, metrics, feature_level, is_disk_full }.add_to(&mut all);
        requests(&mut all, node);
        store(&mut all, node);
        redis_data(&mut all, node);
        memory(&mut all, &mut limits, node);
        limits.extend(&node.metrics.limits);
    }
    limits
        .extend(registry.max_foreign().map(|limit| Limit::new("http_connections", limit).with_use(registry.foreign())));
    limits.push(Limit::new("tls_handshakes_per_second", MAX_HANDSHAKES_PER_SECOND));
    limits.push(Limit::of_time("client_silence_seconds", MAX_SILENCE));
    connections(&mut all, registry, tls);
    process(&mut all, &mut limits, system);
    add_limits(&mut all, &limits);
    all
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
    }
    if let Some(volume) = system.disk().and_then(|disk| disk.volume) {
        all.gauge("raftd_disk_available_bytes", "Free space of the data directory's file system.")
            .set(volume.available_bytes);
        all.gauge("raftd_disk_size_bytes", "Size of the data directory's file system.").set(volume.size_bytes);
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
