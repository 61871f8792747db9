//! The plan of a calm run: it has no fault, and only the events of any cluster's day. So no guard has an excuse.

use super::{FaultKind, PlannedFault, SAFETY_PHASE, Scenario, Settings, USUAL_LIMIT_BYTES};
use crate::random::Random;
use crate::time::{MILLIS, SECONDS};

const INNOCENT: [FaultKind; 6] = [
    FaultKind::Pause,
    FaultKind::PauseAfterClock,
    FaultKind::Stop,
    FaultKind::StopAll,
    FaultKind::Transfer,
    FaultKind::TouchFiles,
];

impl Scenario {
    /// The same cluster with the usual limits and one version. Its clients still have short deadlines, and leave.
    pub(super) fn calm(self) -> Self {
        let settings = Settings {
            max_uncommitted_bytes: USUAL_LIMIT_BYTES,
            max_unsynced_bytes: USUAL_LIMIT_BYTES,
            supported_levels: Vec::new(),
            ..self.settings
        };
        let faults = draw_innocent(&mut Random::new(self.seed, 71));

        Self { joining_nodes: 0, twin: None, settings, faults, ..self }
    }
}

/// A subset of the kinds, so that some runs have many of each.
fn draw_innocent(random: &mut Random) -> Vec<PlannedFault> {
    let enabled: Vec<FaultKind> = INNOCENT.into_iter().filter(|_| random.chance(600)).collect();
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
