//! The plan of a run under load.

use kv_store::Policy;

use super::{RedisPlan, Scenario, Settings, USUAL_LIMIT_BYTES};
use crate::random::Random;
use crate::time::MILLIS;

#[derive(Clone, Copy, Debug)]
pub(crate) struct LoadPlan {
    pub(crate) bottleneck: Bottleneck,
    /// How many times the capacity is offered during the overload.
    pub(crate) overload_factor: u64,
    /// If the clients reach only one server: how many places it is after the leader.
    pub(crate) gateway: Option<usize>,
    pub(crate) is_one_shot: bool,
}

/// What has a capacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bottleneck {
    Links,
    Disks,
    Applying,
}

impl Scenario {
    /// The same cluster without the faults and the tiny limits, so that its capacity is known.
    pub(super) fn under_load(self) -> Self {
        let mut random = Random::new(self.seed, 70);
        let plan = LoadPlan {
            bottleneck: random.pick(&[Bottleneck::Links, Bottleneck::Disks, Bottleneck::Applying]),
            overload_factor: random.pick(&[2, 10]),
            gateway: random.pick(&[None, Some(0), Some(1)]),
            is_one_shot: random.chance(300),
        };

        let settings = Settings {
            election_timeout_ms: 1_000,
            heartbeat_ms: 100,
            segment_bytes: 256 << 10,
            max_uncommitted_bytes: USUAL_LIMIT_BYTES,
            max_unsynced_bytes: USUAL_LIMIT_BYTES,
            policy: Policy { history_bytes: 1 << 28, quota_bytes: None },
            snapshot_threshold_bytes: 1 << 40,
            snapshot_chunk_bytes: 1 << 20,
            log_tail_bytes: 1 << 20,
            kept_log_bytes: 0,
            jitter: self.settings.jitter.min(MILLIS),
            is_ordered: true,
            disk_latency: MILLIS,
            disk_jitter: MILLIS,
            slice_keys: Vec::new(),
            read_leases_ms: Vec::new(),
            leader_priorities: Vec::new(),
            supported_levels: Vec::new(),
            ..self.settings
        };

        let redis = RedisPlan {
            has_receipts: true,
            has_scripts: false,
            large_batches: 0,
            mishap_per_mille: 0,
            oblivious_per_mille: 0,
            has_faults: true,
            has_long_string: false,
            has_lease_reads: false,
        };

        Self {
            nodes: self.nodes.min(5),
            joining_nodes: 0,
            twin: None,
            has_users: false,
            redis: Some(redis),
            operations: 0,
            settings,
            faults: Vec::new(),
            load: Some(plan),
            ..self
        }
    }
}
