//! The quota of the data of Redis clients.
//!
//! Only the leader's executor checks it, and the log carries the changes that it has accepted. So unlike the quota of the
//! key-value store, this one need not be replicated.

use redis_engine::Settings;

use crate::config::{Budget, Config};

/// The highest quota that a reply can state.
pub(super) const UNLIMITED: u64 = i64::MAX as u64;

#[derive(Clone, Copy, Debug)]
pub(super) enum Quota {
    /// So many bytes, whatever the key-value store holds.
    Fixed(u64),
    /// What the key-value store leaves of so many bytes.
    Shared(u64),
}

impl Quota {
    pub(super) fn of(config: &Config) -> Self {
        match (config.settings().redis_quota, Budget::of(config)) {
            (Some(0), _) => Self::Fixed(UNLIMITED),
            (Some(quota_bytes), _) => Self::Fixed(quota_bytes),
            (None, Some(budget)) => Self::Shared(budget.quota_bytes()),
            (None, None) => Self::Fixed(Settings::default().quota_bytes),
        }
    }

    /// Returns the quota while the key-value store holds `store_bytes`.
    pub(super) fn bytes_beside(self, store_bytes: u64) -> u64 {
        match self {
            Self::Fixed(quota_bytes) => quota_bytes,
            // Clients read a `maxmemory` of 0 as unlimited.
            Self::Shared(shared_bytes) => shared_bytes.saturating_sub(store_bytes).max(1),
        }
    }
}
