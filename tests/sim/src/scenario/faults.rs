//! The kinds of faults, and how the plan of a run draws them.

use super::SAFETY_PHASE;
use crate::random::Random;
use crate::time::{MILLIS, SECONDS, Time};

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
    /// All of them at once, as on one host.
    PauseAll,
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
    /// On some disks or on all, each sync takes longer than the election timeout.
    SlowDisks,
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

/// Enough upgrades for most clusters to finish before the faults end.
pub(super) fn draw_upgrades(random: &mut Random, servers: usize) -> Vec<PlannedFault> {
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
pub(super) fn draw_faults(random: &mut Random) -> Vec<PlannedFault> {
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
pub(super) fn draw_early_crash(random: &mut Random) -> Option<PlannedFault> {
    let (at, lasts) = (random.below(500 * MILLIS), random.below(SECONDS));
    random.chance(100).then(|| PlannedFault { at, lasts, kind: FaultKind::Crash, choice: random.bits() })
}

/// In one of ten runs a server is replaced while it lives, so early that both machines are there for half of the run.
pub(super) fn draw_twins(random: &mut Random, nodes: usize, faults: &mut Vec<PlannedFault>) -> Option<usize> {
    let (twin, at) = (random.index(nodes), random.between(2 * SECONDS, 8 * SECONDS));
    let is_drawn = random.chance(100);
    let twins = PlannedFault { at, lasts: SAFETY_PHASE - at, kind: FaultKind::Twins, choice: random.bits() };
    faults.extend(is_drawn.then_some(twins));
    is_drawn.then_some(twin)
}

/// Addresses change in a quarter of the runs.
pub(super) fn draw_moves(random: &mut Random) -> Vec<PlannedFault> {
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
pub(super) fn draw_accidents(random: &mut Random) -> Vec<PlannedFault> {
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

/// In one of eight runs, disks are slow for long enough to meet the other faults. Some are slow while the cluster forms.
pub(super) fn draw_slow_disks(random: &mut Random) -> Option<PlannedFault> {
    let at = if random.chance(200) { 0 } else { random.below(SAFETY_PHASE - SECONDS) };
    let lasts = random.between(5 * SECONDS, 30 * SECONDS);
    random.chance(125).then(|| PlannedFault { at, lasts, kind: FaultKind::SlowDisks, choice: random.bits() })
}

/// A command lasts a few milliseconds, so few other faults hit one. Half of the runs with slices have faults that wait for one.
pub(super) fn draw_interruptions(random: &mut Random) -> Vec<PlannedFault> {
    let count = random.pick(&[0, 0, 3, 8]);
    let interruption = |_| {
        let kind = if random.chance(200) { FaultKind::CrashWithinCommand } else { FaultKind::PauseWithinCommand };
        let (at, lasts) = (random.below(SAFETY_PHASE - SECONDS), random.between(100 * MILLIS, 4 * SECONDS));
        PlannedFault { at, lasts, kind, choice: random.bits() }
    };
    (0..count).map(interruption).collect()
}

/// The operator's actions, in half of the runs.
pub(super) fn draw_operations(random: &mut Random) -> Vec<PlannedFault> {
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
pub(super) fn draw_changes(random: &mut Random) -> Vec<PlannedFault> {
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
