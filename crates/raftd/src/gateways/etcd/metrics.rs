//! The metrics that etcd's standard dashboard and alerts use, under their names there (`--etcd-metrics`).

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use etcd_api::Method;
use etcd_gateway::{ETCD_VERSION, Ending, Observer};
use raft_node::metrics::Histogram;

use crate::metrics::{Families, NodeSample};

/// The codes that the alerts look for. Their series exist from the start, so that `rate` sees the first failure.
const LISTED_CODES: [&str; 7] =
    ["OK", "Canceled", "Unknown", "FailedPrecondition", "ResourceExhausted", "Internal", "Unavailable"];

/// The calls of the etcd API so far.
#[derive(Debug)]
pub(super) struct EtcdCalls {
    /// In the order of [`Method::ALL`].
    methods: Vec<Mutex<Calls>>,
    received_bytes: AtomicU64,
    sent_bytes: AtomicU64,
}

#[derive(Clone, Debug, Default)]
struct Calls {
    started: u64,
    handled: Vec<(Ending, u64)>,
    durations: Histogram,
}

impl Default for EtcdCalls {
    fn default() -> Self {
        let methods = Method::ALL.iter().map(|_| Mutex::default()).collect();
        Self { methods, received_bytes: AtomicU64::new(0), sent_bytes: AtomicU64::new(0) }
    }
}

impl Observer for EtcdCalls {
    fn started(&self, method: Method) {
        self.of(method).started += 1;
    }

    fn handled(&self, method: Method, ending: Ending, duration: Duration) {
        let mut calls = self.of(method);
        calls.durations.record(duration);
        match calls.handled.iter_mut().find(|(known, _)| *known == ending) {
            Some((_, count)) => *count += 1,
            None => calls.handled.push((ending, 1)),
        }
    }

    fn received(&self, size_bytes: usize) {
        self.received_bytes.fetch_add(size_bytes as u64, Ordering::Relaxed);
    }

    fn sent(&self, size_bytes: usize) {
        self.sent_bytes.fetch_add(size_bytes as u64, Ordering::Relaxed);
    }
}

impl EtcdCalls {
    fn of(&self, method: Method) -> MutexGuard<'_, Calls> {
        let calls = self.methods.get(method as usize).expect("the methods are numbered in order");
        calls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds all families. Without a sample of the node, only those of the calls.
    pub(super) fn add_to(&self, all: &mut Families, node: Option<&NodeSample>) {
        all.gauge("etcd_server_version", "The version of etcd that is served.")
            .by("server_version", [(ETCD_VERSION, true)]);
        all.counter("etcd_network_client_grpc_received_bytes_total", "Bytes of requests of the etcd API.")
            .set(self.received_bytes.load(Ordering::Relaxed));
        all.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes of responses of the etcd API.")
            .set(self.sent_bytes.load(Ordering::Relaxed));
        self.add_calls(all);
        if let Some(node) = node {
            server(all, node);
            storage(all, node);
            peers(all, node);
        }
    }

    fn add_calls(&self, all: &mut Families) {
        let methods: Vec<_> = Method::ALL.iter().map(|method| (labels(*method), self.of(*method).clone())).collect();
        let started = all.counter("grpc_server_started_total", "Calls that have begun.");
        methods.iter().for_each(|(labels, calls)| started.add(labels, calls.started));
        let handled = all.counter("grpc_server_handled_total", "Calls that have ended.");
        for (labels, calls) in &methods {
            let mut counts: BTreeMap<String, u64> = LISTED_CODES.map(|code| (code.to_owned(), 0)).into();
            counts.extend(calls.handled.iter().map(|(ending, count)| (code_name(*ending), *count)));
            counts
                .iter()
                .for_each(|(code, count)| handled.add(&[&[("grpc_code", &**code)], &labels[..]].concat(), *count));
        }
        let durations = all.histogram("grpc_server_handling_seconds", "Time from the beginning of a call to its end.");
        let used = methods.iter().filter(|(_, calls)| calls.started > 0);
        used.for_each(|(labels, calls)| durations.add(labels, &calls.durations));
    }
}

fn labels(method: Method) -> [(&'static str, &'static str); 3] {
    let (service, name) = method.grpc_path().trim_start_matches('/').split_once('/').unwrap_or_default();
    let kind = if matches!(method, Method::Watch | Method::LeaseKeepAlive) {
        "bidi_stream"
    } else if matches!(method, Method::Snapshot | Method::Observe | Method::HealthWatch | Method::RangeStream) {
        "server_stream"
    } else {
        "unary"
    };
    [("grpc_method", name), ("grpc_service", service), ("grpc_type", kind)]
}

fn code_name(ending: Ending) -> String {
    match ending {
        Ending::Ok => "OK".to_owned(),
        Ending::Canceled => "Canceled".to_owned(),
        // The variants have the names of gRPC.
        Ending::Failed(code) => format!("{code:?}"),
    }
}

fn server(all: &mut Families, node @ NodeSample { status, metrics, .. }: &NodeSample) {
    all.gauge("etcd_server_id", "The member ID.").by("server_id", [(format!("{:x}", status.id.as_u64()), true)]);
    all.gauge("etcd_server_has_leader", "Whether the node knows a leader.").set(status.leader.is_some());
    all.gauge("etcd_server_is_leader", "Whether the node is the leader.").set(status.leader == Some(status.id));
    all.gauge("etcd_server_is_learner", "Whether the node is a learner.").set(node.is_learner());
    all.counter("etcd_server_leader_changes_seen_total", "Terms in which the node has known a leader.")
        .set(metrics.leader_changes);
    all.counter("etcd_server_heartbeat_send_failures_total", "Heartbeats sent more than one interval late.")
        .set(metrics.late_heartbeats);
    all.counter("etcd_server_proposals_committed_total", "The commit index.").set(status.commit_index.0);
    all.counter("etcd_server_proposals_applied_total", "The applied index.").set(status.applied_index.0);
    all.gauge("etcd_server_proposals_pending", "Writes in progress.").set(node.used("pending_writes"));
    all.counter("etcd_server_proposals_failed_total", "Writes rejected before they reached the log.")
        .set(status.counters.proposals_refused);
}

fn storage(all: &mut Families, node @ NodeSample { metrics, .. }: &NodeSample) {
    all.gauge("etcd_server_quota_backend_bytes", "The quota; infinite if there is none.")
        .set(node.limit("quota_bytes").bound);
    // The alerts compare the first with the quota, and the second with the first to find fragmentation.
    all.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the keys and values, as the quota counts it.")
        .set(node.used("quota_bytes"));
    all.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "The same, as there are no free pages.")
        .set(node.used("quota_bytes"));
    all.gauge("etcd_debugging_mvcc_keys_total", "Keys in the store.").set(node.keys);
    all.gauge("etcd_debugging_mvcc_current_revision", "The latest revision.").set(node.revision);
    all.gauge("etcd_debugging_mvcc_compact_revision", "The oldest revision that can be read.")
        .set(node.oldest_revision);
    all.histogram("etcd_disk_wal_fsync_duration_seconds", "Time to write and sync one batch of the log.")
        .set(&metrics.fsync);
    all.histogram("etcd_disk_backend_commit_duration_seconds", "Time to apply one batch of entries to the store.")
        .set(&metrics.apply);
}

fn peers(all: &mut Families, node: &NodeSample) {
    let peers = || node.metrics.peers.iter().map(|(id, peer)| (format!("{:x}", id.as_u64()), peer));
    all.gauge("etcd_network_active_peers", "Whether the links to a member are up.")
        .by("Remote", peers().map(|(id, peer)| (id, peer.is_connected)));
    all.histogram("etcd_network_peer_round_trip_time_seconds", "Time from a leader's heartbeat to its response.")
        .by("To", peers().map(|(id, peer)| (id, &peer.round_trip)));
    all.counter("etcd_network_peer_sent_bytes_total", "Bytes sent to a member.")
        .by("To", peers().map(|(id, peer)| (id, peer.sent_bytes)));
    all.counter("etcd_network_peer_received_bytes_total", "Bytes received from a member.")
        .by("From", peers().map(|(id, peer)| (id, peer.received_bytes)));
    all.counter("etcd_network_peer_sent_failures_total", "Messages dropped because a link was down or full.")
        .by("To", peers().map(|(id, peer)| (id, peer.send_failures)));
}
