//! Where the memory of the process is, and whether it suffices.

use std::sync::atomic::{AtomicBool, Ordering};

use kv_store::NodeMemory;
use tracing::{info, warn};

use super::system;
use crate::config::Budget;

/// Compares the process with its budget, and logs each change of the verdict.
pub(super) struct MemoryWatch {
    budget: Option<Budget>,
    is_short: AtomicBool,
    is_quota_too_high: AtomicBool,
}

impl MemoryWatch {
    pub(super) const fn new(budget: Option<Budget>) -> Self {
        Self { budget, is_short: AtomicBool::new(false), is_quota_too_high: AtomicBool::new(false) }
    }

    /// Adds the whole process to what the node knows of its parts. `quota_bytes` is the cluster's.
    pub(super) fn complete(&self, memory: &mut NodeMemory, quota_bytes: Option<u64>) {
        memory.resident_bytes = system::resident_bytes().unwrap_or(0);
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
        let fitting_bytes = budget.policy().quota_bytes.unwrap_or_default();
        let excessive = quota_bytes.filter(|quota_bytes| *quota_bytes > fitting_bytes + fitting_bytes / 8);
        if let (false, Some(quota_bytes)) =
            (self.is_quota_too_high.swap(excessive.is_some(), Ordering::Relaxed), excessive)
        {
            warn!(
                "the cluster's quota is {}, but this node's {} of memory are enough for {}; add memory, or lower --quota-bytes",
                size(quota_bytes),
                size(budget.memory_bytes),
                size(fitting_bytes)
            );
        }
    }
}
