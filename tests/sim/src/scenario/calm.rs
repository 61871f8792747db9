//! The plan of a calm run: it has only the ordinary events, which any cluster meets. So next to no guard has an excuse.

use super::{FaultKind, PlannedFault, RedisPlan, SAFETY_PHASE, Scenario, Settings, USUAL_LIMIT_BYTES, draw_redis};
use crate::random::Random;
use crate::time::{MILLIS, SECONDS};

const ORDINARY: [FaultKind; 10] = [
    FaultKind::Pause,
    FaultKind::PauseAfterClock,
    FaultKind::PauseAll,
    FaultKind::Stop,
    FaultKind::StopAll,
    FaultKind::Transfer,
    FaultKind::TouchFiles,
    FaultKind::Crash,
    FaultKind::Stall,
    FaultKind::SlowLink,
];

impl FaultKind {
    pub(crate) fn is_ordinary(self) -> bool {
        ORDINARY.contains(&self)
    }
}

impl Scenario {
    /// The same cluster with the usual limits and one version. Its clients still have short deadlines, and leave.
    pub(super) fn calm(self) -> Self {
        let settings = Settings {
            max_uncommitted_bytes: USUAL_LIMIT_BYTES,
            max_unsynced_bytes: USUAL_LIMIT_BYTES,
            supported_levels: Vec::new(),
            ..self.settings
        };
        let faults = draw_ordinary(&mut Random::new(self.seed, 71));

        let redis = draw_redis(&mut Random::new(self.seed, 50), 600, &settings);
        let redis =
            redis.map(|plan| RedisPlan { mishap_per_mille: 0, oblivious_per_mille: 0, has_faults: false, ..plan });

        Self { joining_nodes: 0, twin: None, redis, settings, faults, ..self }
    }
}

/// A subset of the kinds, so that some runs have many of each.
fn draw_ordinary(random: &mut Random) -> Vec<PlannedFault> {
    let enabled: Vec<FaultKind> = ORDINARY.into_iter().filter(|_| random.chance(600)).collect();
    let pause = random.pick(&[SECONDS / 2, 2 * SECONDS, 5 * SECONDS]);

    let mut events = Vec::new();
    let mut at = SECONDS + random.below(2 * pause);
    while !enabled.is_empty() && at < SAFETY_PHASE - SECONDS {
        let lasts = random.between(100 * MILLIS, 4 * SECONDS);
        events.push(PlannedFault { at, lasts, kind: random.pick(&enabled), choice: random.bits() });
        at += random.below(2 * pause);
    }
    events
}
