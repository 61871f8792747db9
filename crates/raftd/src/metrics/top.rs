//! The part of a sample that the node sends with its status, for `raftctl top`.

use std::collections::BTreeMap;

use kv_service::latencies::{CallKind, Outcome};
use kv_store::NodeStatistics;
use raft_node::metrics::Histogram;

use super::node::NodeSample;
use super::readiness;
use super::system::{self, System};
use crate::platform;

pub(super) fn statistics(node: &NodeSample, system: &System) -> NodeStatistics {
    let (succeeded, failed): (Vec<_>, Vec<_>) =
        node.latencies.iter().partition(|(_, outcome, _)| *outcome == Outcome::Ok);
    let latencies = |wanted: &[CallKind]| {
        buckets(succeeded.iter().filter(|(operation, ..)| wanted.contains(operation)).map(|(.., histogram)| *histogram))
    };
    let disk = system.disk();
    let mut statistics = NodeStatistics::default();
    statistics.incarnation = node.incarnation;
    statistics.uptime_ms = system.started.elapsed().as_millis() as u64;
    statistics.not_ready = readiness::first_failure(Ok(node));
    statistics.writes = latencies(&[CallKind::Write]);
    statistics.reads = latencies(&[CallKind::Read, CallKind::LeaseRead, CallKind::LocalRead]);
    statistics.fsyncs = buckets([&node.metrics.fsync]);
    statistics.failed_requests = failed.iter().map(|(.., histogram)| histogram.count()).sum();
    statistics.lag_entries = node.metrics.lag_entries;
    statistics.clients = node.used("clients");
    statistics.watches = node.used("watches");
    statistics.cpu_ms = system::cpu_time().as_millis() as u64;
    statistics.resident_bytes = platform::resident_bytes();
    statistics.data_bytes = disk.map(|disk| disk.data_bytes);
    statistics.available_bytes = disk.and_then(|disk| disk.volume).map(|volume| volume.available_bytes);
    statistics.keys = node.keys as u64;
    statistics.live_bytes = node.used("quota_bytes");
    statistics.quota_bytes = node.quota_bytes;
    statistics.history_bytes = node.used("history_bytes");
    statistics.max_history_bytes = node.limit("history_bytes").bound as u64;
    statistics
}

/// Adds up histograms.
fn buckets<'a>(histograms: impl IntoIterator<Item = &'a Histogram>) -> Vec<(u64, u64)> {
    let mut sum = BTreeMap::new();
    for (bound, count) in histograms.into_iter().flat_map(Histogram::buckets) {
        *sum.entry(bound.map_or(u64::MAX, |bound| bound.as_nanos() as u64)).or_default() += count;
    }
    sum.into_iter().collect()
}
