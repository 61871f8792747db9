//! A sample of the node. The event loop only copies numbers; other threads do the rest.

use kv_service::Archivers;
use kv_service::latencies::Latencies;
use kv_store::NodeMemory;
use raft_node::Status;
use raft_node::cluster::Trouble;
use raft_node::metrics::{Limit, Metrics};

use crate::clients::NodeHandle;

#[derive(Clone, Debug)]
pub(crate) struct NodeSample {
    pub(crate) status: Status,
    pub(crate) troubles: Vec<Trouble>,
    /// With the limits of the service and the store.
    pub(crate) metrics: Metrics,
    pub(crate) latencies: Latencies,
    pub(crate) backups: u64,
    pub(crate) archivers: Archivers,
    pub(crate) incarnation: u64,
    pub(crate) feature_level: u32,
    pub(crate) is_disk_full: bool,
    /// Whether the store has refused a write for its quota and has no more room since, or an operator has raised an alarm.
    pub(crate) is_store_full: bool,
    pub(crate) is_contested: bool,
    pub(crate) has_caught_up: bool,
    pub(crate) keys: usize,
    pub(crate) quota_bytes: Option<u64>,
    pub(crate) memory: NodeMemory,
    pub(crate) redis_bytes: u64,
    pub(crate) redis_epoch: u64,
    /// For each database, its keys and those of them that expire.
    pub(crate) redis_keys: Vec<(usize, usize)>,
    pub(crate) revision: u64,
    pub(crate) oldest_revision: u64,
}

impl NodeSample {
    /// Returns `None` if the node has stopped.
    pub(crate) async fn take(node: &NodeHandle) -> Option<Self> {
        let mut metrics = node.metrics().await?;
        node.with_service(move |service, replica| {
            let (status, store) = (replica.status(), replica.machine().store());
            metrics.limits.extend(service.limits(store));
            metrics.limits.push(crate::logging::audit_limit());

            let (mut memory, of_store) = (NodeMemory::default(), store.memory_use());
            let (redis_bytes, redis_epoch) =
                (replica.machine().redis().tree().size_bytes(), replica.machine().redis().progress().epoch);
            (memory.key_bytes, memory.history_bytes) = (of_store.key_bytes + redis_bytes, of_store.history_bytes);
            memory.log_bytes = status.log_bytes as u64;

            Self {
                status,
                troubles: replica.troubles(),
                metrics,
                latencies: service.latencies().clone(),
                backups: service.backups(),
                archivers: service.archivers(),
                incarnation: replica.incarnation().0,
                feature_level: replica.feature_level(),
                is_disk_full: replica.is_disk_full(),
                is_store_full: store.is_full() || !store.roster().alarms.is_empty(),
                is_contested: replica.is_contested(),
                has_caught_up: service.has_caught_up(),
                keys: store.key_count(),
                quota_bytes: store.quota_bytes(),
                memory,
                redis_bytes,
                redis_epoch,
                redis_keys: replica.machine().redis_key_counts().map(|counts| (counts.keys, counts.expiring)).collect(),
                revision: store.revision().0,
                oldest_revision: store.oldest_revision().0,
            }
        })
        .await
    }

    pub(crate) fn is_learner(&self) -> bool {
        raftd_admin::catalog::is_learner(&self.status)
    }

    /// The current use of the limit `name`.
    pub(crate) fn used(&self, name: &str) -> u64 {
        self.limit(name).used.unwrap_or_default() as u64
    }

    pub(crate) fn limit(&self, name: &str) -> &Limit {
        self.metrics.limits.iter().find(|limit| limit.name == name).expect("every sample lists the same limits")
    }
}
