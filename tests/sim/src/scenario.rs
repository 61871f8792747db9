//! What a seed stands for: the number of servers, settings, and faults with their times. Each run is different
//! (swarm testing, Groce et al. 2012): a run with few kinds of faults reaches states that one with all kinds never does.
//!
//! A scenario is a value, so that a failing one can be reduced and run again.

mod calm;
mod load;

use kv_store::Policy;
use kv_store::ops::OPS_LEVEL;
use raft_node::driver::LogPlace;

pub(crate) use self::load::{Bottleneck, LoadPlan};
use crate::random::Random;
use crate::time::{MILLIS, SECONDS, Time};

/// The plan of a run.
#[derive(Clone, Debug)]
pub(crate) struct Scenario {
    pub(crate) seed: u64,
    /// The servers that form the cluster.
    pub(crate) nodes: usize,
    /// Servers that want to join it.
    pub(crate) joining_nodes: usize,
    /// The server that gets a second machine, if there is [`FaultKind::Twins`].
    pub(crate) twin: Option<usize>,
    /// Whether users are enabled, as soon as the feature level allows it.
    pub(crate) has_users: bool,
    /// How many requests are sent as operations, once the feature level allows it.
    pub(crate) ops_per_mille: u64,
    /// Present if there are Redis clients, which are served once the feature level allows it.
    pub(crate) redis: Option<RedisPlan>,
    pub(crate) clients: usize,
    /// Operations of all clients together.
    pub(crate) operations: u64,
    pub(crate) settings: Settings,
    pub(crate) faults: Vec<PlannedFault>,
    /// When the faults end and everything heals.
    pub(crate) heal_at: Time,
    /// Present in a run that has load instead of random faults.
    pub(crate) load: Option<LoadPlan>,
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
    /// Whether one of the strings is long enough to be stored in chunks.
    pub(crate) has_long_string: bool,
    /// Whether executors use the read lease of their server, if that has one.
    pub(crate) has_lease_reads: bool,
}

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
    /// Mostly the disk, as in a node. Drivers that were written for earlier releases keep the whole log in memory.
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

/// A fault, when it begins and how long it lasts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PlannedFault {
    pub(crate) at: Time,
    pub(crate) lasts: Time,
    pub(crate) kind: FaultKind,
    /// Decides what the kind leaves open: which server, which side.
    pub(crate) choice: u64,
}

/// The kinds of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FaultKind {
    /// One server loses its power.
    Crash,
    /// All of them at once.
    CrashAll,
    /// The power fails during the disk's work.
    CrashInWrite,
    /// The power fails between two slices of a command.
    CrashWithinCommand,
    /// A server's process is paused between two slices of a command.
    PauseWithinCommand,
    /// A server's process is paused.
    Pause,
    /// The same, right after it has read the clock.
    PauseAfterClock,
    /// A server is cut off from all peers.
    Isolate,
    /// The leader is cut off from all peers.
    IsolateLeader,
    /// The leader is paused, on the smaller side of a cut; when it wakes, it does not know that there is another leader.
    FreezeLeader,
    /// Two sides.
    Split,
    /// A server that sends and receives nothing, or the other way round.
    OneWay,
    /// Two sides that share one server.
    Bridge,
    /// Each server reaches its two neighbours only; the ends one.
    Chain,
    /// The same with the ends joined.
    Ring,
    /// One server is cut off, on and off.
    Flap,
    /// One link is slow.
    SlowLink,
    /// A server is up to 700 ms away from all others, there and back.
    Distance,
    /// The paths of a server carry few bytes per second.
    NarrowLink,
    /// The paths of a server drop large messages, as with a wrong MTU.
    DropsLarge,
    /// Connections break and are opened again.
    Reset,
    /// Many messages are lost and duplicated.
    Storm,
    /// A disk is stalled.
    Stall,
    /// A write or sync fails.
    DiskError,
    /// A disk is full.
    DiskFull,
    /// The disks of a minority lose synced data, under servers that are off or running.
    BitRot,
    /// The logs of all servers are corrupt, each at another offset.
    RotEverywhere,
    /// A disk loses what is written to one of the two slots of term and vote, until the power fails.
    LostWrites,
    /// A starting server reads the wrong sector once.
    Misdirect,
    /// A stopped server's disk is replaced by an empty one.
    Wipe,
    /// A server's machine is cut off, assumed dead and replaced; then its address leads to either.
    Twins,
    /// Files are deleted under a running server.
    DeleteFiles,
    /// A server's disk is copied, and later rolled back to that copy.
    RollBack,
    /// A copy of a server's disk is started beside it.
    Clone,
    /// No fault: the operator transfers the leadership.
    Transfer,
    /// No fault: a server, mostly the leader, shuts down gracefully and starts again.
    Stop,
    /// No fault: all servers shut down gracefully, and start again in any order.
    StopAll,
    /// No fault: a backup program changes the times of a server's files.
    TouchFiles,
    /// No fault: the operator changes the members.
    ChangeMembers,
    /// A server returns at another address, or all do.
    Move,
    /// The operator gives a member another address, at which it does not listen.
    Typo,
    /// No fault: a server shuts down, or dies, and continues as another version.
    Upgrade,
}

/// The feature level of the latest version.
pub(crate) const LATEST_LEVEL: u32 = kv_store::FEATURE_LEVEL;

/// All kinds and their weights.
const KINDS: &[(FaultKind, u64)] = &[
    (FaultKind::Crash, 14),
    (FaultKind::CrashAll, 5),
    (FaultKind::CrashInWrite, 12),
    (FaultKind::Pause, 8),
    (FaultKind::PauseAfterClock, 8),
    (FaultKind::Isolate, 6),
    (FaultKind::IsolateLeader, 8),
    (FaultKind::FreezeLeader, 20),
    (FaultKind::Split, 6),
    (FaultKind::OneWay, 6),
    (FaultKind::Bridge, 3),
    (FaultKind::Chain, 3),
    (FaultKind::Ring, 3),
    (FaultKind::Flap, 4),
    (FaultKind::SlowLink, 4),
    (FaultKind::Distance, 4),
    (FaultKind::NarrowLink, 4),
    (FaultKind::DropsLarge, 4),
    (FaultKind::Reset, 6),
    (FaultKind::Storm, 5),
    (FaultKind::Stall, 6),
    (FaultKind::DiskError, 6),
    (FaultKind::DiskFull, 3),
    (FaultKind::BitRot, 6),
    (FaultKind::RotEverywhere, 3),
    (FaultKind::LostWrites, 3),
    (FaultKind::Misdirect, 3),
    (FaultKind::Wipe, 2),
];

/// A node's default for its uncommitted and its unsynced log.
const USUAL_LIMIT_BYTES: usize = 128 << 20;

/// When the faults end.
const SAFETY_PHASE: Time = 48 * SECONDS;

impl Scenario {
    /// The scenario of a seed.
    pub(crate) fn of(seed: u64, operations: Option<u64>) -> Self {
        let mut random = Random::new(seed, 1);
        let nodes = random.pick(&[3, 3, 3, 5, 5, 7]);
        let (mut of_snapshots, mut of_limits) = (Random::new(seed, 7), Random::new(seed, 8));
        let mut settings = Settings::draw(&mut random, &mut of_snapshots, &mut of_limits, nodes);
        settings.read_leases_ms = draw_leases(&mut Random::new(seed, 9), nodes, settings.election_timeout_ms);
        settings.log_place = if Random::new(seed, 39).chance(850) { LogPlace::Disk } else { LogPlace::Memory };
        settings.are_hosts_up = Random::new(seed, 60).chance(700);
        settings.inquiry_delay = if Random::new(seed, 62).chance(150) { 1_200 * MILLIS } else { 0 };
        settings.kept_log_bytes = Random::new(seed, 52).pick(&[0, 0, 0, 0, 0, 1, 32 << 10, 256 << 10]);
        let mut faults = draw_faults(&mut random);
        faults.extend(draw_operations(&mut Random::new(seed, 6)));
        faults.extend(draw_early_crash(&mut Random::new(seed, 10)));
        let mut of_members = Random::new(seed, 8);
        let joining_nodes = of_members.pick(&[0, 0, 1, 2, 2]);
        if joining_nodes > 0 {
            faults.extend(draw_changes(&mut of_members));
        }
        settings.leader_priorities = draw_priorities(seed, nodes + joining_nodes);
        let mut of_versions = Random::new(seed, 11);
        settings.supported_levels = draw_levels(&mut of_versions, nodes + joining_nodes);
        let redis = draw_redis(&mut Random::new(seed, 50), &settings);
        let is_upgraded = settings.supported_levels.iter().any(|level| *level < LATEST_LEVEL);
        let mut of_users = Random::new(seed, 13);
        // A third of all clusters; mostly those that need not wait for an upgrade.
        let has_users = of_users.chance(if is_upgraded { 100 } else { 700 });
        if of_users.chance(200) {
            // The earlier version is not the first release.
            settings.supported_levels.iter_mut().for_each(|level| *level = (*level).max(1));
        }
        let mut of_sizes = Random::new(seed, 16);
        // The earlier version may be the last release, which has operations but not those of any size.
        let least_level = of_sizes.pick(&[0, 0, 0, OPS_LEVEL, OPS_LEVEL]);
        settings.supported_levels.iter_mut().for_each(|level| *level = (*level).max(least_level));
        settings.draw_sizes(&mut of_sizes, nodes + joining_nodes);
        if settings.slice_keys.iter().any(Option::is_some) {
            faults.extend(draw_interruptions(&mut of_sizes));
        }
        if is_upgraded {
            faults.extend(draw_upgrades(&mut of_versions, nodes + joining_nodes));
        }
        let twin = draw_twins(&mut Random::new(seed, 12), nodes, &mut faults);
        if twin.is_none() {
            faults.extend(draw_moves(&mut Random::new(seed, 61)));
            faults.extend(draw_accidents(&mut Random::new(seed, 70)));
        }
        let clients = usize::try_from(random.between(4, 8)).unwrap_or(4);
        let operations = operations.unwrap_or_else(|| random.between(1_000, 1_200));
        let scenario = Self {
            seed,
            nodes,
            joining_nodes,
            twin,
            has_users,
            ops_per_mille: Random::new(seed, 15).pick(&[0, 300, 700]),
            redis,
            clients,
            operations,
            settings,
            faults,
            heal_at: SAFETY_PHASE,
            load: None,
        };

        match seed % 25 {
            24 => scenario.under_load(),
            9 | 19 => scenario.calm(),
            _ => scenario,
        }
    }

    /// The same with another number of servers.
    pub(crate) fn with_nodes(mut self, nodes: usize) -> Self {
        self.nodes = nodes;
        self.twin = self.twin.filter(|twin| *twin < nodes);
        self.settings.clock_rates.resize(nodes, 1_000_000);
        self
    }

    /// How many machines there are.
    pub(crate) fn machines(&self) -> usize {
        self.nodes + self.joining_nodes + usize::from(self.twin.is_some())
    }

    /// How many of the servers that form the cluster may fail.
    pub(crate) const fn tolerated(&self) -> usize {
        (self.nodes - 1) / 2
    }
}

impl Settings {
    fn draw(random: &mut Random, of_snapshots: &mut Random, of_limits: &mut Random, nodes: usize) -> Self {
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
    fn draw_sizes(&mut self, random: &mut Random, servers: usize) {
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
fn draw_leases(random: &mut Random, nodes: usize, election_timeout_ms: u64) -> Vec<Option<u64>> {
    let lengths = [Some(election_timeout_ms / 2), Some(2 * election_timeout_ms), Some(2_000), None];
    match random.below(4) {
        0 | 1 => vec![None; nodes],
        2 => vec![random.pick(&lengths[..3]); nodes],
        _ => (0..nodes).map(|_| random.pick(&lengths)).collect(),
    }
}

/// In a fifth of the runs. Scripts and large batches are rare, because they take long.
fn draw_redis(random: &mut Random, settings: &Settings) -> Option<RedisPlan> {
    random.chance(200).then(|| RedisPlan {
        has_receipts: random.chance(700),
        has_scripts: random.chance(150),
        large_batches: random.pick(&[0, 0, 0, 3]),
        mishap_per_mille: random.pick(&[0, 20, 50, 100]),
        oblivious_per_mille: random.pick(&[0, 500, 1_000]),
        // In smaller pieces, the transfer of a snapshot with that string would take most of a run.
        has_long_string: settings.snapshot_chunk_bytes >= 8 << 10 && random.chance(700),
        has_lease_reads: random.chance(700),
    })
}

/// In a quarter of the runs. Not in those that rotate the leadership at their end, which priorities would undo.
fn draw_priorities(seed: u64, servers: usize) -> Vec<u8> {
    let mut random = Random::new(seed, 40);
    (0..servers).filter(|_| seed % 4 == 2).map(|_| random.pick(&[0, 0, 1, 2, 3])).collect()
}

/// All of the latest version; or all of an earlier one, as before an upgrade; or some of each, as during one.
fn draw_levels(random: &mut Random, servers: usize) -> Vec<u32> {
    let earlier_per_mille = random.pick(&[0, 0, 1_000, 1_000, 400]);
    (0..servers).map(|_| if random.chance(earlier_per_mille) { 0 } else { LATEST_LEVEL }).collect()
}

/// Enough upgrades for most clusters to finish before the faults end.
fn draw_upgrades(random: &mut Random, servers: usize) -> Vec<PlannedFault> {
    let pause = random.pick(&[SECONDS / 2, SECONDS, 3 * SECONDS]);
    let mut at = random.below(10 * SECONDS);
    let upgrade = |_| {
        at += random.below(2 * pause);
        let lasts = random.between(50 * MILLIS, 2 * SECONDS);
        PlannedFault { at, lasts, kind: FaultKind::Upgrade, choice: random.bits() }
    };
    (0..3 * servers).map(upgrade).filter(|upgrade| upgrade.at < SAFETY_PHASE - SECONDS).collect()
}

/// A subset of the kinds, at a rate of its own.
fn draw_faults(random: &mut Random) -> Vec<PlannedFault> {
    let enabled_per_mille = random.pick(&[150, 300, 500, 900]);
    let enabled: Vec<(FaultKind, u64)> = KINDS.iter().copied().filter(|_| random.chance(enabled_per_mille)).collect();
    let total: u64 = enabled.iter().map(|(_, weight)| weight).sum();
    let pause = random.pick(&[SECONDS, 2 * SECONDS, 3 * SECONDS, 5 * SECONDS, 20 * SECONDS]);
    let mut faults = Vec::new();
    // Some runs begin their faults before the cluster has formed.
    let mut at = if random.chance(200) { 0 } else { 2 * SECONDS };
    loop {
        at += random.below(2 * pause);
        if total == 0 || at >= SAFETY_PHASE - SECONDS {
            return faults;
        }
        let mut index = random.below(total);
        for &(kind, weight) in &enabled {
            if index < weight {
                let lasts = draw_duration(random);
                faults.push(PlannedFault { at, lasts, kind, choice: random.bits() });
                break;
            }
            index -= weight;
        }
    }
}

/// A cluster forms within moments: in one of ten runs a server loses its power just then.
fn draw_early_crash(random: &mut Random) -> Option<PlannedFault> {
    let (at, lasts) = (random.below(500 * MILLIS), random.below(SECONDS));
    random.chance(100).then(|| PlannedFault { at, lasts, kind: FaultKind::Crash, choice: random.bits() })
}

/// In one of ten runs a server is replaced while it lives, so early that both machines are there for half of the run.
fn draw_twins(random: &mut Random, nodes: usize, faults: &mut Vec<PlannedFault>) -> Option<usize> {
    let (twin, at) = (random.index(nodes), random.between(2 * SECONDS, 8 * SECONDS));
    let is_drawn = random.chance(100);
    let twins = PlannedFault { at, lasts: SAFETY_PHASE - at, kind: FaultKind::Twins, choice: random.bits() };
    faults.extend(is_drawn.then_some(twins));
    is_drawn.then_some(twin)
}

/// Addresses change in a quarter of the runs.
fn draw_moves(random: &mut Random) -> Vec<PlannedFault> {
    let count = if random.chance(250) { random.between(1, 8) } else { 0 };
    let mut faults = Vec::new();

    for _ in 0..count {
        let kind = if random.chance(700) { FaultKind::Move } else { FaultKind::Typo };
        let at = random.between(SECONDS, SAFETY_PHASE - SECONDS);
        let lasts = random.between(100 * MILLIS, 3 * SECONDS);
        faults.push(PlannedFault { at, lasts, kind, choice: random.bits() });
    }

    faults
}

/// In a quarter of the runs, people and hypervisors handle the disks.
fn draw_accidents(random: &mut Random) -> Vec<PlannedFault> {
    let count = if random.chance(250) { random.between(1, 6) } else { 0 };
    let mut faults = Vec::new();

    for _ in 0..count {
        let kind = random.pick(&[FaultKind::DeleteFiles, FaultKind::RollBack, FaultKind::Clone]);
        let at = random.between(SECONDS, SAFETY_PHASE - SECONDS);
        let lasts = random.between(100 * MILLIS, 5 * SECONDS);
        faults.push(PlannedFault { at, lasts, kind, choice: random.bits() });
    }

    faults
}

/// A command lasts a few milliseconds, so few other faults hit one. Half of the runs with slices have faults that wait for one.
fn draw_interruptions(random: &mut Random) -> Vec<PlannedFault> {
    let count = random.pick(&[0, 0, 3, 8]);
    let interruption = |_| {
        let kind = if random.chance(200) { FaultKind::CrashWithinCommand } else { FaultKind::PauseWithinCommand };
        let (at, lasts) = (random.below(SAFETY_PHASE - SECONDS), random.between(100 * MILLIS, 4 * SECONDS));
        PlannedFault { at, lasts, kind, choice: random.bits() }
    };
    (0..count).map(interruption).collect()
}

/// The operator's actions, in half of the runs.
fn draw_operations(random: &mut Random) -> Vec<PlannedFault> {
    let mut operations = Vec::new();
    if random.chance(500) {
        return operations;
    }
    let pause = random.pick(&[SECONDS / 4, SECONDS, 3 * SECONDS]);
    let stop_per_mille = random.pick(&[0, 100, 400]);
    let mut at = 0;
    loop {
        at += random.below(2 * pause);
        if at >= SAFETY_PHASE - SECONDS {
            return operations;
        }
        let kind = if random.chance(stop_per_mille) { FaultKind::Stop } else { FaultKind::Transfer };
        let lasts = random.between(100 * MILLIS, 2 * SECONDS);
        operations.push(PlannedFault { at, lasts, kind, choice: random.bits() });
    }
}

/// Changes of the members, in the runs with joining nodes.
fn draw_changes(random: &mut Random) -> Vec<PlannedFault> {
    let pause = random.pick(&[SECONDS / 2, 2 * SECONDS, 5 * SECONDS]);
    let mut changes = Vec::new();
    let mut at = SECONDS;
    loop {
        at += random.below(2 * pause);
        if at >= SAFETY_PHASE - SECONDS {
            return changes;
        }
        let lasts = random.between(100 * MILLIS, 5 * SECONDS);
        changes.push(PlannedFault { at, lasts, kind: FaultKind::ChangeMembers, choice: random.bits() });
    }
}

/// From a tenth of a second to half a minute, mostly short.
fn draw_duration(random: &mut Random) -> Time {
    match random.below(10) {
        0..5 => random.between(100 * MILLIS, SECONDS),
        5..9 => random.between(SECONDS, 5 * SECONDS),
        _ => random.between(5 * SECONDS, 30 * SECONDS),
    }
}
