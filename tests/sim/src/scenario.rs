//! What a seed stands for: the number of servers, settings, and faults with their times. Each run is different
//! (swarm testing, Groce et al. 2012): a run with few kinds of faults reaches states that one with all kinds never does.
//!
//! A scenario is a value, so that a failing one can be reduced and run again.

mod calm;
mod faults;
mod load;
mod settings;

use kv_store::ops::OPS_LEVEL;
use raft_replica::disk::data_dir::LogPlace;

pub(crate) use self::faults::{FaultKind, PlannedFault};
use self::faults::{
    draw_accidents, draw_changes, draw_early_crash, draw_faults, draw_interruptions, draw_moves, draw_operations,
    draw_slow_disks, draw_twins, draw_upgrades,
};
pub(crate) use self::load::{Bottleneck, LoadPlan};
pub(crate) use self::settings::{RedisPlan, Settings};
use self::settings::{USUAL_LIMIT_BYTES, draw_leases, draw_levels, draw_priorities, draw_redis};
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

/// The feature level of the latest version.
pub(crate) const LATEST_LEVEL: u32 = kv_store::FEATURE_LEVEL;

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
        let redis = draw_redis(&mut Random::new(seed, 50), 200, &settings);
        let is_upgraded = settings.supported_levels.iter().any(|level| *level < LATEST_LEVEL);
        let mut of_users = Random::new(seed, 13);
        // A third of all clusters; mostly those that need not wait for an upgrade.
        let has_users = of_users.chance(if is_upgraded { 100 } else { 700 });
        if of_users.chance(200) {
            // The earlier version is not the first release.
            settings.supported_levels.iter_mut().for_each(|level| *level = (*level).max(1));
        }
        let mut of_sizes = Random::new(seed, 16);
        // The earlier version may be one that has operations but not those of any size.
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
        faults.extend(draw_slow_disks(&mut Random::new(seed, 80)));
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
