//! A sample of the node. The event loop only copies numbers; other threads do the rest.

use std::collections::BTreeMap;
use std::sync::Arc;

use kv_service::latencies::Latencies;
use kv_service::{ClientService, KvMachine};
use kv_store::NodeMemory;
use raft_core::{Configuration, Member, NodeId};
use raft_node::metrics::{Limit, Metrics};
use raft_node::{Handle, MemberRole, Status};

pub(super) type NodeHandle = Handle<KvMachine, ClientService>;

#[derive(Clone, Debug)]
pub(super) struct NodeSample {
    pub(super) status: Status,
    /// With the limits of the service and the store.
    pub(super) metrics: Metrics,
    pub(super) latencies: Latencies,
    pub(super) backups: u64,
    pub(super) incarnation: u64,
    pub(super) feature_level: u32,
    pub(super) is_disk_full: bool,
    /// Whether the store has refused a write for its quota and has no more room since, or an operator has raised an alarm.
    pub(super) is_store_full: bool,
    pub(super) is_contested: bool,
    pub(super) has_users: bool,
    pub(super) has_redis_data: bool,
    /// The members of the configuration.
    pub(super) members: Arc<BTreeMap<NodeId, Member>>,
    pub(super) keys: usize,
    pub(super) quota_bytes: Option<u64>,
    pub(super) memory: NodeMemory,
    pub(super) redis_bytes: u64,
    pub(super) redis_epoch: u64,
    pub(super) revision: u64,
    pub(super) oldest_revision: u64,
    /// The members' addresses for clients; for peers, of those that this node has not met.
    pub(super) member_addresses: Arc<[String]>,
}

impl NodeSample {
    /// Returns `None` if the node has stopped.
    pub(super) async fn take(node: &NodeHandle) -> Option<Self> {
        let mut metrics = node.metrics().await?;
        node.with_service(move |service, replica| {
            let (status, store) = (replica.status(), replica.machine().store());
            metrics.limits.extend(service.limits(store));
            metrics.limits.push(crate::logging::audit_limit());
            let addresses =
                status.members.iter().map(|member| replica.client_address(member.id).unwrap_or(&member.address));
            let (mut memory, of_store) = (NodeMemory::default(), store.memory_use());
            let (redis_bytes, redis_epoch) =
                (replica.machine().redis().tree().size_bytes(), replica.machine().redis().progress().epoch);
            (memory.key_bytes, memory.history_bytes) = (of_store.key_bytes + redis_bytes, of_store.history_bytes);
            memory.log_bytes = status.log_bytes as u64;
            let members = replica.configuration().into_iter().flat_map(Configuration::members);
            Self {
                member_addresses: addresses.map(str::to_owned).collect(),
                status,
                metrics,
                latencies: service.latencies().clone(),
                backups: service.backups(),
                incarnation: replica.incarnation().0,
                feature_level: replica.feature_level(),
                is_disk_full: replica.is_disk_full(),
                is_store_full: store.is_full() || !store.roster().alarms.is_empty(),
                is_contested: replica.is_contested(),
                has_redis_data: redis_bytes > 0,
                members: Arc::new(members.map(|(id, member)| (id, member.clone())).collect()),
                has_users: store.auth().is_enabled(),
                keys: store.key_count(),
                quota_bytes: store.quota_bytes(),
                memory,
                redis_bytes,
                redis_epoch,
                revision: store.revision().0,
                oldest_revision: store.oldest_revision().0,
            }
        })
        .await
    }

    pub(super) fn is_learner(&self) -> bool {
        let own = self.status.members.iter().find(|member| member.id == self.status.id);
        matches!(own.and_then(|own| own.standing.as_ref()), Some(MemberRole::Learner { .. }))
    }

    /// The current use of the limit `name`.
    pub(super) fn used(&self, name: &str) -> u64 {
        self.limit(name).used.unwrap_or_default() as u64
    }

    pub(super) fn limit(&self, name: &str) -> &Limit {
        self.metrics.limits.iter().find(|limit| limit.name == name).expect("every sample lists the same limits")
    }
}
