//! The executor's side of one session: what its next checkpoint will say.

use bytes::Bytes;

use super::exchange::{Blocked, Checkpoint, Edit, SessionId};

#[derive(Debug, Default)]
pub(crate) struct SessionTrail {
    pub(crate) id: SessionId,
    /// The step that the next one follows.
    pub(crate) last_step: u64,
    /// How many steps of earlier executors the next one includes.
    pub(crate) replayed_steps: u64,
    /// The steps that wait to become true.
    pub(crate) held_steps: usize,
    pub(crate) answered_bytes: u64,
    pub(crate) edits: Vec<Edit>,

    /// As the session will have it.
    pub(crate) profile: Bytes,
    /// Whether the next reply may come with another one.
    pub(crate) may_change_profile: bool,
    /// Of the request that is not answered yet.
    pub(crate) blocked: Option<Box<Blocked>>,
    /// Requests up to here may have published their messages at an earlier executor.
    pub(crate) doubted_bytes: u64,
    /// How many scripts of `EVAL` were stored for it.
    pub(crate) stored_scripts: u8,
}

/// What one round has done for a session.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) session: SessionId,
    pub(crate) follows: u64,
    pub(crate) checkpoint: Checkpoint,
    pub(crate) is_recorded: bool,
}

impl SessionTrail {
    /// `queued_from` is where the commands of an open transaction begin in the input.
    pub(crate) fn take_step(&mut self, queued_from: Option<u64>) -> Step {
        let follows = self.last_step;
        self.last_step += 1 + std::mem::take(&mut self.replayed_steps);
        self.held_steps += 1;

        let checkpoint = Checkpoint {
            step: self.last_step,
            answered_bytes: self.answered_bytes,
            queued_bytes: queued_from.map_or(0, |start| self.answered_bytes - start),
            edits: std::mem::take(&mut self.edits),
        };
        Step { session: self.id, follows, checkpoint, is_recorded: false }
    }
}

impl Step {
    /// Takes the place of the step before it, whose replies are delivered with its own.
    pub(crate) fn absorb(&mut self, earlier: Self) {
        let mut edits = earlier.checkpoint.edits;
        edits.append(&mut self.checkpoint.edits);
        self.checkpoint.edits = edits;
    }
}
