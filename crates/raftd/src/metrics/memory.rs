//! Where the memory of the process is, and whether it suffices.

use std::sync::atomic::{AtomicBool, Ordering};

use raft_node::metrics::Limit;
use tracing::{info, warn};

use super::node::NodeSample;
use crate::config::{Budget, Config};
use crate::platform;

/// Compares the process with its budget, and logs each change of the verdict.
pub(crate) struct MemoryWatch {
    budget: Option<Budget>,
    /// `--quota-bytes`.
    store_quota: Option<u64>,
    /// `--redis-quota`.
    redis_quota: Option<u64>,
    is_short: AtomicBool,
    is_quota_too_high: AtomicBool,
}

impl MemoryWatch {
    pub(crate) fn new(config: &Config, budget: Option<Budget>) -> Self {
        Self {
            budget,
            store_quota: config.settings().quota_bytes,
            redis_quota: config.settings().redis_quota,
            is_short: AtomicBool::new(false),
            is_quota_too_high: AtomicBool::new(false),
        }
    }

    /// The quota of the sizing rule, with the data of both stores; `None` if each has an explicit quota instead.
    pub(super) fn shared_quota(&self, node: &NodeSample) -> Option<Limit> {
        let is_in_effect = self.store_quota.is_none() || self.redis_quota.is_none();
        let budget = self.budget.filter(|_| is_in_effect)?;
        Some(
            Limit::new("shared_quota_bytes", budget.quota_bytes())
                .with_use(node.used("quota_bytes") + node.redis_bytes),
        )
    }

    /// How much data the quotas of both stores allow together. An unlimited one was asked for, and counts as nothing.
    fn allowed_bytes(&self, node: &NodeSample) -> u64 {
        let store_bytes = node.quota_bytes.unwrap_or(0);
        let redis_bytes = self.redis_quota.unwrap_or(0);
        // A default quota shrinks as the other store grows.
        if self.store_quota.is_some() { store_bytes.saturating_add(redis_bytes) } else { store_bytes.max(redis_bytes) }
    }

    /// Adds the whole process to what the node knows of its parts.
    pub(super) fn complete(&self, node: &mut NodeSample) {
        let allowed_bytes = self.allowed_bytes(node);
        let memory = &mut node.memory;
        memory.resident_bytes = platform::resident_bytes().unwrap_or(0);
        let Some(budget) = self.budget else { return };
        (memory.limit_bytes, memory.is_short) = (Some(budget.memory_bytes), budget.is_short(memory.resident_bytes));
        let size = |size_bytes: u64| format!("{} MiB", size_bytes >> 20);
        match (self.is_short.swap(memory.is_short, Ordering::Relaxed), memory.is_short) {
            (false, true) => {
                let (used, limit) = (size(memory.resident_bytes), size(budget.memory_bytes));
                warn!("memory is short, at {used} of {limit}: refusing writes that add data");
            }
            (true, false) => info!("memory is available again: accepting all writes"),
            (false, false) | (true, true) => {}
        }
        // Machines of the same size report slightly different memory.
        let fitting_bytes = budget.quota_bytes();
        let is_too_high = allowed_bytes > fitting_bytes + fitting_bytes / 8;
        let was_too_high = self.is_quota_too_high.swap(is_too_high, Ordering::Relaxed);
        if is_too_high && !was_too_high {
            warn!(
                "the cluster's quota is {}, but this node's {} of memory are enough for {}; add memory, or lower --quota-bytes \
                 or --redis-quota",
                size(allowed_bytes),
                size(budget.memory_bytes),
                size(fitting_bytes)
            );
        }
    }
}
