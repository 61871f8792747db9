//! The three methods that every driver calls: it starts a server, steps it, and asks when the next tick is due.

use alloc::vec::Vec;

use super::Raft;
use crate::config::{Config, Restored, StartError};
use crate::effect::Effect;
use crate::entry::Entry;
use crate::input::Input;
use crate::invariants::Observation;
use crate::role::{Next, Role};
use crate::shared::Shared;
use crate::types::Instant;
use crate::{commit, election, invariants, reads, snapshot};

impl Raft {
    /// Starts a server as a follower (§3.4) with the state that its disk has.
    ///
    /// # Errors
    /// If the settings contradict each other, or the restored state is impossible.
    pub fn new(config: Config, restored: Restored, now: Instant) -> Result<Self, StartError> {
        restored.check(None)?;
        Self::start(config, restored, &[], now)
    }

    pub(super) fn start(
        config: Config,
        restored: Restored,
        outline: &[Entry],
        now: Instant,
    ) -> Result<Self, StartError> {
        config.check()?;

        let mut shared = Shared::new(config, restored, outline, now);
        let follower = election::become_follower(&mut shared, None);
        // The log may have reached it just before the last stop.
        shared.clear_floor();

        let raft = Self { shared, role: Role::Follower(follower) };
        if cfg!(debug_assertions) {
            invariants::check_state(&raft.shared, &raft.role);
        }

        Ok(raft)
    }

    /// Handles one input at `now`, and appends its effects to `effects` in order.
    ///
    /// # Panics
    /// On a bug of this crate, or if the driver confirms a write that does not exist. Never because of a peer's
    /// message, unless it is a snapshot with forged committed state.
    pub fn step(&mut self, now: Instant, input: Input, effects: &mut Vec<Effect>) {
        self.step_with(now, effects, |raft| ((), raft.handle(input)));
    }

    pub(super) fn step_with<T>(
        &mut self,
        now: Instant,
        effects: &mut Vec<Effect>,
        handle: impl FnOnce(&mut Self) -> (T, Next),
    ) -> T {
        let before = cfg!(debug_assertions).then(|| Observation::of(&self.shared, &self.role));

        self.shared.begin_step(now, effects);
        let (outcome, next) = handle(self);
        if next != Next::Stay {
            self.become_next(next);
        }
        self.shared.finish_step(effects);

        if let Some(before) = before {
            // The earlier state was checked after its own step.
            invariants::check_state(&self.shared, &self.role);
            Observation::of(&self.shared, &self.role).check_after(&before);
        }

        outcome
    }

    /// When [`Input::Tick`] is due.
    #[must_use]
    pub fn next_wakeup(&self) -> Instant {
        match &self.role {
            Role::Follower(follower) => {
                let retry = reads::retry_deadline(&self.shared, follower);
                retry.map_or(follower.election_deadline, |retry| retry.min(follower.election_deadline))
            }
            Role::PreCandidate(pre_candidate) => pre_candidate.election_deadline,
            Role::Candidate(candidate) => candidate.election_deadline,
            Role::Leader(leader) => {
                let deadlines = [
                    leader.transfer.map(|transfer| transfer.deadline),
                    leader.lease.defers_until,
                    leader.reads.next_round_at(),
                    commit::next_announcement(leader),
                    snapshot::next_due(&self.shared, leader),
                ];
                deadlines.into_iter().flatten().fold(leader.heartbeat_deadline, Instant::min)
            }
        }
    }
}
