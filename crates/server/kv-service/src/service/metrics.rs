//! What the service and the store contribute to the metrics.

use std::time::Duration;

use kv_store::protocol::LogEntry;
use kv_store::{KvStore, NodeMemory, NodeStatistics, auth};
use raft_core::{Entry, Log, Payload};
use raft_node::Replica;
use raft_node::metrics::Limit;

use super::{ClientService, MAX_TIMEOUT};
use crate::catch_up::CatchUp;
use crate::latencies::Latencies;
use crate::log_copy::Archivers;
use crate::machine::KvMachine;

impl ClientService {
    /// How long the requests have taken.
    pub const fn latencies(&self) -> &Latencies {
        &self.latencies
    }

    /// How many backups this node has sent to their end.
    pub const fn backups(&self) -> u64 {
        self.backups
    }

    /// What is known of the archivers that copy this node's log.
    pub const fn archivers(&self) -> Archivers {
        self.archivers
    }

    /// Whether the node has applied all that was acknowledged before its start.
    pub fn has_caught_up(&self) -> bool {
        self.catch_up == CatchUp::Done
    }

    /// Whether users are enabled, or may be once the node has applied its log.
    pub fn expects_users<W>(&self, replica: &Replica<KvMachine, W>) -> bool {
        let changes_users =
            |entry: &Entry| matches!(&entry.payload, Payload::Command(command) if LogEntry::may_change_users(command));
        let has_them_in_log =
            |log: &Log| log.range(replica.applied_index().next(), log.last_index()).any(changes_users);

        let is_waiting = !self.has_caught_up() && replica.leader().is_none();
        let are_awaited =
            || self.users.has_initial_root() || replica.raft().is_some_and(|raft| has_them_in_log(raft.log()));
        replica.machine().store().is_auth_enabled() || (is_waiting && are_awaited())
    }

    /// Sets what is sent with this node's status. The service cannot measure the process or the disk itself.
    pub fn set_statistics(&mut self, statistics: NodeStatistics) {
        self.statistics = Some(Box::new(statistics));
    }

    /// Sets the latest measurement of the process's memory, which decides whether writes may add data.
    pub const fn set_memory(&mut self, memory: NodeMemory) {
        self.memory = Some(memory);
    }

    /// The latest measurement of the memory, if the driver makes any.
    pub const fn memory(&self) -> Option<NodeMemory> {
        self.memory
    }

    /// The limits of requests, watches and the store.
    pub fn limits(&self, store: &KvStore) -> Vec<Limit> {
        let of_store = store.limits();
        let mut quota = Limit::new("quota_bytes", 0).with_use(store.live_bytes());
        quota.bound = store.quota_bytes().map_or(f64::INFINITY, |quota_bytes| quota_bytes as f64);
        let mut history_age = Limit::of_time("history_seconds", Duration::ZERO);
        history_age.bound = self.maintenance.history_age.map_or(f64::INFINITY, |age| age.as_secs_f64());
        let mut limits = vec![
            Limit::new("key_bytes", self.limits.key_bytes),
            Limit::new("value_bytes", self.limits.value_bytes),
            Limit::new("request_bytes", self.limits.request_bytes),
            Limit::of_time("request_seconds", MAX_TIMEOUT),
            Limit::new("sessions", of_store.sessions).with_use(store.session_count()),
            Limit::new("session_responses", of_store.kept_replies_per_session),
            Limit::new("session_response_bytes", of_store.kept_bytes_per_session),
            Limit::new("kept_response_bytes", kv_store::MAX_KEPT_BYTES).with_use(store.kept_bytes()),
            Limit::new("command_keys", kv_store::MAX_KEYS_PER_COMMAND),
            Limit::new("response_bytes", kv_store::MAX_ANSWER_BYTES),
            Limit::new("examined_keys", kv_store::MAX_KEYS_LOOKED_AT),
            Limit::new("transaction_operations", self.limits.transaction_operations),
            history_age,
            Limit::new("history_bytes", self.maintenance.policy(&self.limits.policy, store).history_bytes)
                .with_use(store.history_bytes()),
            quota,
            Limit::new("leases", kv_store::MAX_LEASES).with_use(store.lease_count()),
            Limit::of_time("lease_seconds", Duration::from_millis(kv_store::MAX_TTL_MS)),
            Limit::new("users", auth::MAX_USERS).with_use(store.auth().user_count()),
            Limit::new("roles", auth::MAX_ROLES).with_use(store.auth().role_count()),
            Limit::new("user_roles", auth::MAX_ROLES_PER_USER),
            Limit::new("auth_bytes", auth::MAX_AUTH_BYTES).with_use(store.auth().size_bytes()),
            self.users.limit(),
            Limit::new("state_hashes", kv_store::KEPT_HASHES),
        ];
        limits.extend(self.watches.limits().chain(self.pins.limits(store)));
        limits
    }
}
