//! What a state machine can do so that its node stays responsive. None of it may change a result.

use bytes::Bytes;
use raft_core::{ClusterTime, LogIndex};

use super::StateMachine;
use super::label::Label;

/// Optional hooks for a machine of type `M`, which [`StateMachine::tuning`] returns. Work is counted in *effort*, whose unit is
/// one small write.
pub trait Tuning<M: StateMachine> {
    // --- long commands -------------------------------------------------------------------------------------------

    /// Applies about `effort` units of the command at `index`. Returns `None` if the command is not finished. The node then
    /// sends its heartbeats and serves reads, and calls it again with the same command before any later one.
    ///
    /// Between two slices the machine must show readers the state before the command, and continue the snapshots that were begun
    /// before it. No snapshot begins there, and no state hash is taken. Replicas slice a command differently, so its result must
    /// not depend on that.
    ///
    /// Default: applies the whole command.
    fn apply_slice(
        &self,
        machine: &mut M,
        index: LogIndex,
        stamp: ClusterTime,
        command: &Bytes,
        _effort: usize,
    ) -> Option<M::Reply> {
        Some(machine.apply(index, stamp, command))
    }

    /// The effort of the command or slice that was applied last. After about 1,000 units the node looks for new events, so that
    /// long commands do not delay heartbeats. It also does so after five milliseconds of commands.
    ///
    /// Default: 1.
    fn last_effort(&self, _machine: &M) -> usize {
        1
    }

    // --- a large state -------------------------------------------------------------------------------------------

    /// Announces some dozen commands that are applied next. A machine that is larger than the processor's caches can load
    /// what they need all at once.
    fn prefetch<'a>(&self, _machine: &M, _commands: impl Iterator<Item = &'a Bytes>) {}

    /// Whether [`Tuning::sweep`] has memory to free. Asked in each iteration of the event loop.
    fn has_garbage(&self, _machine: &M) -> bool {
        false
    }

    /// Frees memory that the state does not need any more, for about `effort` units, and returns how many bytes. Called while there
    /// is nothing to apply. Replicas do that at different moments, so it must not change the state.
    fn sweep(&self, _machine: &mut M, _effort: usize) -> u64 {
        0
    }

    /// A leader's snapshot is about to replace the machine. Moves the bulk of its memory to a machine that the node drops before
    /// it restores the snapshot, so that it never holds two states. Until then it applies nothing and allows no read. A service
    /// that reads the machine unasked must check [`is_restoring`](crate::replica::Replica::is_restoring).
    ///
    /// Default: `None`, the state is dropped afterwards.
    fn vacate(&self, _machine: &mut M) -> Option<M> {
        None
    }

    // --- overload ------------------------------------------------------------------------------------------------

    /// The expected effort of `command`. Every replica has to apply what is in the log. So the leader measures how much effort
    /// it completes in a moment, and appends no more than that. It answers
    /// [`Failure::Overloaded`](crate::messages::answer::Failure::Overloaded) to the commands that would wait beyond their timeout.
    ///
    /// Default: 1.
    fn expected_effort(&self, _machine: &M, _command: &Bytes) -> usize {
        1
    }

    /// Whose command it is, and whether it may wait.
    fn label(&self, _command: &Bytes) -> Label {
        Label::default()
    }

    /// Hashes of what `command` may change. One sender's commands with a common subject keep their order.
    fn subjects(&self, _command: &Bytes) -> Vec<u64> {
        Vec::new()
    }

    // --- the log -------------------------------------------------------------------------------------------------

    /// The feature level from which the log reuses the files of compacted segments. Versions up to 0.1.5 of `raft-node` cannot
    /// read such a log, so no program that was built with one may support that level.
    fn level_of_reused_segments(&self) -> Option<u32> {
        None
    }

    /// What a recording shows of `command`.
    ///
    /// Default: only that it is a command.
    fn describe_command(&self, _command: &Bytes) -> raft_view::Command {
        raft_view::Command::new("command")
    }
}

/// Has the defaults of all hooks.
pub(super) struct Untuned;

impl<M: StateMachine> Tuning<M> for Untuned {}
