//! The memory budget of a server, and the limits that follow from it.
//!
//! The shares add up to less than the whole, since the allocator rounds blocks up by as much as a quarter, and a snapshot keeps
//! what is overwritten meanwhile, which is up to a quarter of the state again.

use std::path::Path;

use kv_store::Policy;

use super::system_memory::available_bytes;
use super::valid::Config;

const MIB: u64 = 1 << 20;
/// What a node needs for its threads, connections and the tail of its log, however little it stores.
const BASE_BYTES: u64 = 128 * MIB;

/// How much memory the process may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Budget {
    pub(crate) memory_bytes: u64,
}

impl Budget {
    /// `--memory`, else the lowest limit that the system sets. `None` if it reports none.
    pub(crate) fn of(config: &Config) -> Option<Self> {
        config.settings().memory.or_else(|| available_bytes(Path::new("/"))).map(|memory_bytes| Self { memory_bytes })
    }

    /// This budget, if it sets the defaults of quota and history. One that was only detected leaves an operator's own sizing alone.
    pub(crate) fn for_defaults(self, config: &Config) -> Option<Self> {
        (config.settings().memory.is_some() || config.settings().quota_bytes.is_none()).then_some(self)
    }

    /// The sizing rule: how much data fits, in the key-value store and that of Redis clients together.
    pub(crate) fn quota_bytes(self) -> u64 {
        (self.memory_bytes.saturating_sub(BASE_BYTES) / 5 * 2).max(self.memory_bytes / 8) / MIB * MIB
    }

    /// The quota and the history that fit.
    pub(crate) fn policy(self) -> Policy {
        let quota_bytes = self.quota_bytes();
        Policy { quota_bytes: Some(quota_bytes), history_bytes: (quota_bytes / 4).min(Policy::default().history_bytes) }
    }

    /// Whether a process of this size must not grow any more.
    pub(crate) const fn is_short(self, resident_bytes: u64) -> bool {
        resident_bytes > self.memory_bytes / 10 * 9
    }
}

/// What gets a share of the memory, beside the data.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Buffer {
    Log,
    UncommittedEntries,
    UnsyncedEntries,
    NativeReplies,
    EtcdCalls,
    #[cfg(feature = "redis")]
    RedisConnections,
    KvBodies,
    WaitingBodies,
}

impl Buffer {
    /// Its limit: its share of the budget, at most `usual_bytes`, and enough for a few requests.
    pub(crate) fn limit(self, budget: Option<Budget>, usual_bytes: usize) -> usize {
        let Some(Budget { memory_bytes }) = budget else { return usual_bytes };
        let share_bytes = match self {
            Self::Log => memory_bytes / 4,
            Self::EtcdCalls => memory_bytes / 8,
            #[cfg(feature = "redis")]
            Self::RedisConnections => memory_bytes / 8,
            Self::UncommittedEntries | Self::UnsyncedEntries | Self::NativeReplies | Self::WaitingBodies => {
                memory_bytes / 16
            }
            Self::KvBodies => memory_bytes / 32,
        };
        usize::try_from(share_bytes.max(8 * MIB)).map_or(usual_bytes, |share_bytes| share_bytes.min(usual_bytes))
    }
}

/// The quota of the data of Redis clients. Only the leader's executor checks it, and the log carries the changes that it has
/// accepted. So unlike the quota of the key-value store, this one need not be replicated.
#[cfg(feature = "redis")]
#[derive(Clone, Copy, Debug)]
pub(crate) enum RedisQuota {
    /// So many bytes, whatever the key-value store holds.
    Fixed(u64),
    /// What the key-value store leaves of so many bytes.
    Shared(u64),
}

#[cfg(feature = "redis")]
impl RedisQuota {
    /// The highest quota that a reply can state.
    pub(crate) const UNLIMITED: u64 = i64::MAX as u64;

    pub(crate) fn of(config: &Config, budget: Option<Budget>, usual_bytes: u64) -> Self {
        match (config.settings().redis_quota, budget) {
            (Some(0), _) => Self::Fixed(Self::UNLIMITED),
            (Some(quota_bytes), _) => Self::Fixed(quota_bytes),
            (None, Some(budget)) => Self::Shared(budget.quota_bytes()),
            (None, None) => Self::Fixed(usual_bytes),
        }
    }

    /// Returns the quota while the key-value store holds `store_bytes`.
    pub(crate) fn bytes_beside(self, store_bytes: u64) -> u64 {
        match self {
            Self::Fixed(quota_bytes) => quota_bytes,
            // Clients read a `maxmemory` of 0 as unlimited.
            Self::Shared(shared_bytes) => shared_bytes.saturating_sub(store_bytes).max(1),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quota_follows_the_sizing_rule() {
        let of = |mebibytes| Budget { memory_bytes: mebibytes * MIB }.policy();
        assert_eq!(of(128 + 2_560), Policy { quota_bytes: Some(1_024 * MIB), history_bytes: 256 * MIB });
        assert_eq!(of(128 + 250), Policy { quota_bytes: Some(100 * MIB), history_bytes: 25 * MIB });
        assert_eq!(of(64).quota_bytes, Some(8 * MIB));
    }
}
