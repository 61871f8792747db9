//! The one interface between a replica and its state machine. A *runner* knows where the machine does its work.
//!
//! The defaults are those of a machine that does everything on the node's thread. Another kind overrides what differs.

use bytes::Bytes;
use raft_core::{Entry, LogIndex, LogPosition, Snapshot};

use crate::disk::jobs::{MachineDone, SnapshotDone, SnapshotJob};
use crate::machine::StateMachine;
use crate::machine::tuning::Tuning;
use crate::replica::integrity::state_check::StateCheck;
use crate::replica::log::evicted::Evicted;
use crate::replica::shared::Shared;
use crate::replica::snapshot::Snapshots;

/// The parts of a replica that a runner works with.
pub(super) struct Parts<'a, M: StateMachine> {
    pub(super) shared: &'a mut Shared,
    pub(super) machine: &'a mut M,
    pub(super) snapshots: &'a mut Snapshots<M>,
    pub(super) state_check: &'a mut StateCheck,
    pub(super) evicted: &'a Evicted,
    pub(super) reports: Vec<Report<M>>,
}

/// What a runner leaves to the rest of the replica.
pub(super) enum Report<M> {
    /// The hash of the state at the compared index, or that it has none.
    Hash(Option<u128>),
    Snapshot(SnapshotDone<M>),
    /// The machine now has the state of a leader's snapshot.
    Restored(Snapshot),
}

/// What has become of a command.
pub(super) enum Applied<R> {
    /// It needs another slice.
    Partly,
    Here(R),
    /// There is no reply if the machine had it before this start.
    Elsewhere(Option<Bytes>),
}

/// Only the reply to a waiting client is encoded.
impl<R: Into<Bytes>> From<Applied<R>> for Bytes {
    fn from(applied: Applied<R>) -> Self {
        match applied {
            Applied::Here(reply) => reply.into(),
            Applied::Elsewhere(Some(reply)) => reply,
            Applied::Elsewhere(None) | Applied::Partly => Self::new(),
        }
    }
}

/// Which replicas have equal hashes for equal states.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Hashes {
    None,
    OfAll,
    /// Those that run one version of the program.
    OfOneVersion,
}

pub(super) trait Runner<M: StateMachine> {
    // --- commands ------------------------------------------------------------------------------------------------

    /// Whether the entry at `index` may be applied now, if it is committed.
    fn is_ready_for(&self, _index: LogIndex) -> bool {
        true
    }

    fn apply(&mut self, machine: &mut M, entry: &Entry, command: &Bytes, effort: usize) -> Applied<M::Reply> {
        let reply = M::tuning().apply_slice(machine, entry.position.index, entry.stamp, command, effort);
        reply.map_or(Applied::Partly, Applied::Here)
    }

    /// `command` as this version of the program understands it, or why it cannot decode it.
    fn echo(&self, _machine: &mut M, command: Bytes) -> Result<Bytes, String> {
        Ok(command)
    }

    /// Begins the work that is due, such as a snapshot.
    fn advance(&mut self, parts: &mut Parts<'_, M>) {
        parts.snapshots.begin_if_due(parts.shared, parts.machine);
    }

    /// Handles the result of a job that this runner has begun.
    fn handle_done(&mut self, _parts: &mut Parts<'_, M>, done: MachineDone) {
        unreachable!("this machine has no jobs, and got {done:?}");
    }

    // --- comparing states ----------------------------------------------------------------------------------------

    fn hashes(&self, machine: &M) -> Hashes {
        if machine.state_hash().is_some() { Hashes::OfAll } else { Hashes::None }
    }

    /// Reports the hash of the present state, now or later.
    fn begin_hash(&mut self, parts: &mut Parts<'_, M>) {
        if let hash @ Some(_) = parts.machine.state_hash() {
            parts.reports.push(Report::Hash(hash));
        }
    }

    // --- snapshots -----------------------------------------------------------------------------------------------

    /// The last state that could have no snapshot, and why, unless a later one could.
    fn snapshot_flaw(&self) -> Option<(LogIndex, &str)> {
        None
    }

    /// Whether some of its snapshots have no data.
    fn takes_checkpoints(&self) -> bool {
        false
    }

    /// The snapshots that the machine reads by itself, or will.
    fn snapshots_in_use(&self, _shared: &Shared) -> Vec<LogPosition> {
        Vec::new()
    }

    /// Begins to replace the state by the leader's snapshot at `last`.
    fn begin_restore(&mut self, parts: &mut Parts<'_, M>, last: LogPosition) {
        // The old state is dropped first, so that the two are never in memory together.
        if parts.shared.restoring.is_some()
            && let Some(old) = M::tuning().vacate(parts.machine)
        {
            parts.snapshots.submit(SnapshotJob::Discard(Box::new(old)));
        }

        parts.snapshots.submit(SnapshotJob::Restore { last });
    }

    /// Takes the machine that was restored from the snapshot at `last`.
    fn handle_restored(&mut self, parts: &mut Parts<'_, M>, last: LogPosition, restored: Box<M>) {
        if let Some(previous) = parts.switch_to(last, restored) {
            parts.snapshots.submit(SnapshotJob::Discard(previous));
        }
    }
}

/// The runner of a machine that does everything on the node's thread.
#[derive(Debug)]
pub(in crate::replica) struct Inline;

impl<M: StateMachine> Runner<M> for Inline {}

impl<M: StateMachine> Parts<'_, M> {
    /// Reports that the machine has the state of the snapshot at `last`. Returns `false` if a later one is awaited by now.
    pub(super) fn report_restored(&mut self, last: LogPosition) -> bool {
        let Some(snapshot) = self.shared.restoring.take_if(|snapshot| snapshot.last == last) else { return false };

        self.reports.push(Report::Restored(snapshot));
        true
    }

    /// Uses a restored machine if it is still awaited, and then returns the previous one.
    pub(super) fn switch_to(&mut self, last: LogPosition, mut machine: Box<M>) -> Option<Box<M>> {
        if !self.report_restored(last) {
            self.snapshots.submit(SnapshotJob::Discard(machine));
            return None;
        }

        std::mem::swap(self.machine, &mut machine);
        Some(machine)
    }
}
