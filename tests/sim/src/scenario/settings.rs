//! The conditions of a run: the settings of its servers, and the manners of its network, disks and clients.

use kv_store::Policy;
use raft_replica::disk::data_dir::LogPlace;

use super::LATEST_LEVEL;
use crate::random::Random;
use crate::time::{MILLIS, Time};

/// A node's default for its uncommitted and its unsynced log.
pub(super) const USUAL_LIMIT_BYTES: usize = 128 << 20;

/// The conditions of a run.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    /// T, in milliseconds.
    pub(crate) election_timeout_ms: u64,
    pub(crate) heartbeat_ms: u64,
    pub(crate) segment_bytes: u64,
    /// How much of the log may be uncommitted, and how much may wait for the disk, before a leader rejects writes.
    pub(crate) max_uncommitted_bytes: usize,
    pub(crate) max_unsynced_bytes: usize,
    /// The limits for history and keys that the leaders keep.
    pub(crate) policy: Policy,
    /// How many bytes a watch's connection may lag before the watch counts as unsynced.
    pub(crate) unwritten_bytes: usize,
    /// How much compacted history a reader may hold; `None` for the default, which no run reaches.
    pub(crate) pinned_bytes: Option<u64>,
    /// How many keys each server applies in one slice of a command; `None` for the default, which no command of a run reaches.
    pub(crate) slice_keys: Vec<Option<usize>>,
    /// How long a slice takes while there are faults.
    pub(crate) slice_time: Time,
    /// Whether some transactions write values so large that their revision takes several frames of a watch.
    pub(crate) has_large_values: bool,
    pub(crate) snapshot_threshold_bytes: u64,
    pub(crate) log_tail_bytes: usize,
    /// Mostly the disk, as in a node. The playground keeps the whole log in memory.
    pub(crate) log_place: LogPlace,
    /// How much compacted log they keep for an archiver; 0 if there is none.
    pub(crate) kept_log_bytes: u64,
    pub(crate) snapshot_chunk_bytes: usize,
    /// The shortest delay between two servers.
    pub(crate) latency: Time,
    /// The most that is added to it.
    pub(crate) jitter: Time,
    /// Whether links keep the order of messages, as TCP does.
    pub(crate) is_ordered: bool,
    /// Whether messages into a partition arrive when it ends (TCP's buffers), or are lost.
    pub(crate) holds_back: bool,
    /// Whether an address without a process refuses connections. A host without power is silent instead.
    pub(crate) are_hosts_up: bool,
    /// How much longer an inquiry takes, as with a slow name server or a distant host.
    pub(crate) inquiry_delay: Time,
    pub(crate) loss_per_mille: u64,
    pub(crate) duplicate_per_mille: u64,
    pub(crate) disk_latency: Time,
    pub(crate) disk_jitter: Time,
    /// Whether all disks but that of the first server are ten times as fast: it always lags a little behind the commit index.
    pub(crate) is_one_disk_slower: bool,
    /// The lease duration of each server as leader, in milliseconds; none at all in half of the runs.
    pub(crate) read_leases_ms: Vec<Option<u64>>,
    /// The leader priority of each server; empty if none has one.
    pub(crate) leader_priorities: Vec<u8>,
    /// The highest feature level of each server's first program.
    pub(crate) supported_levels: Vec<u32>,
    /// The pause between an arrival and the iteration that takes it.
    pub(crate) step: Time,
    /// Each server's clock, in millionths of the true rate.
    pub(crate) clock_rates: Vec<u64>,
    /// How many in a thousand unsynced sectors and names survive a power failure.
    pub(crate) kept_per_mille: u64,
    pub(crate) reply_loss_per_mille: u64,
    /// How many writes are in flight for up to ten seconds, while their client retries elsewhere.
    pub(crate) late_request_per_mille: u64,
    /// How many callers leave after the first request without a response.
    pub(crate) impatient_per_mille: u64,
    /// How many operations have a deadline so short that it may pass.
    pub(crate) short_deadline_per_mille: u64,
    pub(crate) read_per_mille: u64,
    /// How often an acknowledged write makes another client send a request at once.
    pub(crate) hurry_per_mille: u64,
    pub(crate) keys: usize,
}

/// The conditions of the Redis clients of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RedisPlan {
    pub(crate) has_receipts: bool,
    pub(crate) has_scripts: bool,
    /// How many transactions may be too large for one entry.
    pub(crate) large_batches: u64,
    /// How often bytes are late, a connection breaks, or a report or a proposal is lost.
    pub(crate) mishap_per_mille: u64,
    /// How many executors learn only seconds later that their server has lost the leadership.
    pub(crate) oblivious_per_mille: u64,
    /// Whether anything is done to the gateways: the above, torn batches, disks that seem full, and followers without sessions.
    pub(crate) has_faults: bool,
    /// Whether one of the strings is long enough to be stored in chunks.
    pub(crate) has_long_string: bool,
    /// Whether executors use the read lease of their server, if that has one.
    pub(crate) has_lease_reads: bool,
}

impl Settings {
    pub(super) fn draw(random: &mut Random, of_snapshots: &mut Random, of_limits: &mut Random, nodes: usize) -> Self {
        let election_timeout_ms = random.pick(&[100, 150, 150, 300, 300, 600, 1_000]);
        let heartbeat_ms = election_timeout_ms / random.pick(&[3, 4, 5]);
        let latency = random.pick(&[MILLIS / 20, MILLIS / 5, MILLIS, 4 * MILLIS]);
        let is_skewed = random.chance(500);
        let rate = |random: &mut Random| if is_skewed { random.between(900_000, 1_100_000) } else { 1_000_000 };
        Self {
            election_timeout_ms,
            heartbeat_ms,
            segment_bytes: random.pick(&[4 << 10, 4 << 10, 8 << 10, 16 << 10, 64 << 10]),
            max_uncommitted_bytes: of_limits.pick(&[USUAL_LIMIT_BYTES, 4 << 10, 1 << 10, 400]),
            max_unsynced_bytes: of_limits.pick(&[USUAL_LIMIT_BYTES, 4 << 10, 1 << 10, 400]),
            policy: Policy {
                history_bytes: of_snapshots.pick(&[1 << 28, 20_000, 5_000, 1_000, 0]),
                quota_bytes: of_snapshots.pick(&[None, None, Some(1 << 30), Some(3_000), Some(1_500)]),
            },
            unwritten_bytes: of_snapshots.pick(&[256 << 10, 1_000, 100]),
            snapshot_threshold_bytes: of_snapshots.pick(&[1 << 40, 2 << 10, 4 << 10, 8 << 10, 32 << 10]),
            log_tail_bytes: of_snapshots.pick(&[0, 0, 500, 4 << 10, 64 << 10]),
            log_place: LogPlace::Disk,
            kept_log_bytes: 0,
            snapshot_chunk_bytes: of_snapshots.pick(&[256, 1 << 10, 8 << 10, 1 << 20]),
            is_one_disk_slower: of_snapshots.chance(400),
            latency,
            jitter: latency * random.pick(&[0, 1, 4, 10]),
            is_ordered: random.chance(500),
            holds_back: random.chance(400),
            are_hosts_up: true,
            inquiry_delay: 0,
            loss_per_mille: random.pick(&[0, 0, 0, 10, 50, 150]),
            duplicate_per_mille: random.pick(&[0, 0, 10, 50]),
            disk_latency: random.pick(&[MILLIS / 10, MILLIS / 2, 2 * MILLIS, 10 * MILLIS]),
            disk_jitter: random.pick(&[0, MILLIS, 20 * MILLIS]),
            step: random.pick(&[0, MILLIS / 100, MILLIS / 5, MILLIS]),
            clock_rates: (0..nodes).map(|_| rate(random)).collect(),
            read_leases_ms: Vec::new(),
            leader_priorities: Vec::new(),
            supported_levels: Vec::new(),
            pinned_bytes: None,
            slice_keys: Vec::new(),
            slice_time: 0,
            has_large_values: false,
            kept_per_mille: random.pick(&[0, 100, 500, 500, 900, 1_000]),
            reply_loss_per_mille: random.pick(&[0, 20, 100, 300]),
            late_request_per_mille: random.pick(&[0, 20, 100]),
            impatient_per_mille: random.pick(&[0, 100, 300]),
            short_deadline_per_mille: random.pick(&[0, 50, 200]),
            read_per_mille: random.pick(&[300, 500, 700]),
            hurry_per_mille: random.pick(&[0, 100, 500]),
            keys: random.pick(&[1, 2, 4, 8, 16]),
        }
    }

    /// Whether a few clients are enough to overload a leader.
    pub(crate) fn has_small_limits(&self) -> bool {
        self.max_uncommitted_bytes.min(self.max_unsynced_bytes) < USUAL_LIMIT_BYTES
    }

    /// Shrinks the bounds on long commands and reads until a dozen keys exceed them. Servers slice differently, as their results must
    /// not depend on it.
    pub(super) fn draw_sizes(&mut self, random: &mut Random, servers: usize) {
        let sliced_per_mille = random.pick(&[0, 300, 300, 800]);
        let keys = |_| random.chance(sliced_per_mille).then(|| random.pick(&[1, 2, 3, 5]));
        self.slice_keys = (0..servers).map(keys).collect();
        self.slice_time = random.pick(&[MILLIS / 10, 2 * MILLIS, 10 * MILLIS, 20 * MILLIS]);
        self.pinned_bytes = random.pick(&[None, None, Some(1_000), Some(0)]);
        // A small quota would refuse large values, and small chunks would make their snapshots most of the run.
        let has_room = self.policy.quota_bytes.is_none() && self.snapshot_chunk_bytes >= 8 << 10;
        self.has_large_values = has_room && random.chance(300);
    }
}

/// Shorter than an election, so that no leader waits for it, or longer; each server has the same duration, or its own, so
/// that leases change with each leader.
pub(super) fn draw_leases(random: &mut Random, nodes: usize, election_timeout_ms: u64) -> Vec<Option<u64>> {
    let lengths = [Some(election_timeout_ms / 2), Some(2 * election_timeout_ms), Some(2_000), None];
    match random.below(4) {
        0 | 1 => vec![None; nodes],
        2 => vec![random.pick(&lengths[..3]); nodes],
        _ => (0..nodes).map(|_| random.pick(&lengths)).collect(),
    }
}

/// Scripts and large batches are rare, because they take long.
pub(super) fn draw_redis(random: &mut Random, per_mille: u64, settings: &Settings) -> Option<RedisPlan> {
    random.chance(per_mille).then(|| RedisPlan {
        has_receipts: random.chance(700),
        has_scripts: random.chance(150),
        large_batches: random.pick(&[0, 0, 0, 3]),
        mishap_per_mille: random.pick(&[0, 20, 50, 100]),
        oblivious_per_mille: random.pick(&[0, 500, 1_000]),
        has_faults: true,
        // In smaller pieces, the transfer of a snapshot with that string would take most of a run.
        has_long_string: settings.snapshot_chunk_bytes >= 8 << 10 && random.chance(700),
        has_lease_reads: random.chance(700),
    })
}

/// In a quarter of the runs. Not in those that rotate the leadership at their end, which priorities would undo.
pub(super) fn draw_priorities(seed: u64, servers: usize) -> Vec<u8> {
    let mut random = Random::new(seed, 40);
    (0..servers).filter(|_| seed % 4 == 2).map(|_| random.pick(&[0, 0, 1, 2, 3])).collect()
}

/// All of the latest version; or all of an earlier one, as before an upgrade; or some of each, as during one.
pub(super) fn draw_levels(random: &mut Random, servers: usize) -> Vec<u32> {
    let earlier_per_mille = random.pick(&[0, 0, 1_000, 1_000, 400]);
    (0..servers).map(|_| if random.chance(earlier_per_mille) { 0 } else { LATEST_LEVEL }).collect()
}
