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

    /// The limit of a buffer that gets one of so many `shares` of the memory, at most `usual_bytes`, and enough for a few requests.
    pub(crate) fn buffer_bytes(self, shares: u64, usual_bytes: usize) -> usize {
        usize::try_from((self.memory_bytes / shares).max(8 * MIB)).map_or(usual_bytes, |share| share.min(usual_bytes))
    }

    /// Whether a process of this size must not grow any more.
    pub(crate) const fn is_short(self, resident_bytes: u64) -> bool {
        resident_bytes > self.memory_bytes / 10 * 9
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
