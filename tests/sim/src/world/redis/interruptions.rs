//! What excuses the end of a connection that its client wants to keep, for the property *No false alarm*.
//!
//! Only what the run has injected does. That a connection has lost its executor is no excuse, since a mere pause causes that.

use std::fmt::Display;

use raft_replica::guards::{Circumstance, Guard};

use super::Redis;
use crate::scenario::FaultKind;
use crate::world::World;

/// What a connection can lose together with its executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exposure {
    /// It is that of a worker, which is idle or waits for one job.
    Nothing,
    /// It may have a write in doubt, or miss a reply or a message.
    Something,
}

impl Exposure {
    fn is_excused_by(self, kind: FaultKind) -> bool {
        match kind {
            FaultKind::TouchFiles => false,
            FaultKind::Pause
            | FaultKind::PauseAfterClock
            | FaultKind::PauseAll
            | FaultKind::Stall
            | FaultKind::SlowLink
            | FaultKind::Transfer
            | FaultKind::Stop => self == Self::Something,
            _ => true,
        }
    }
}

impl Redis {
    /// What excuses the end of a connection by now.
    pub(super) fn failover(&self, world: &World, exposure: Exposure) -> Option<Circumstance> {
        let scenario = &world.scenario;
        let mut injected = scenario.faults.iter().filter(|fault| fault.at <= world.now);
        let has_fault = self.plan.has_faults || injected.any(|fault| exposure.is_excused_by(fault.kind));

        // Like the events above, these move the leadership.
        let settings = &scenario.settings;
        let is_unsteady = self.has_handed_over || settings.loss_per_mille > 0 || !settings.leader_priorities.is_empty();

        (has_fault || (is_unsteady && exposure == Exposure::Something)).then_some(Circumstance::Failover)
    }

    /// Judges the end of a connection whose socket is at `node`.
    pub(super) fn judge_interruption(&self, world: &mut World, node: usize, exposure: Exposure, sign: &dyn Display) {
        let failover = self.failover(world, exposure);
        world.judge_guard_with(node, Guard::Interruption, sign, failover);
    }
}
