//! A machine whose state is on disk, and that works on another thread (ADR 0064).
//!
//! The machine gets one batch of entries at a time. The replica counts them as applied when their replies are back, one by one
//! like any others. After a restart it passes over the entries that the machine already has in the same way, without replies.
//!
//! Three rules keep the machine and the log together through a crash:
//! 1. The machine gets only entries that are committed *and* synced here. So its state is never ahead of the log,
//!    except while that is being repaired.
//! 2. It syncs its state before a snapshot is written. So the log is never compacted beyond the state.
//! 3. A leader's snapshot stays on disk until a later one exists. So an interrupted import is repeated.

use std::collections::VecDeque;

use bytes::Bytes;
use raft_core::{Configuration, Entry, LogIndex, LogPosition, NodeId, Payload, Raft};

use crate::disk::jobs::{MachineDone, MachineJob, Resumption, SnapshotDone};
use crate::error::StartError;
use crate::machine::StateMachine;
use crate::machine::committed::Committed;
use crate::machine::durable::machine::Mark;
use crate::observe::event::NodeEvent;
use crate::replica::Replica;
use crate::replica::shared::{Formed, Shared};

/// The most entries in a batch, and the size at which it ends. Readers wait for the batch that is being applied.
const MAX_BATCH_ENTRIES: usize = 1_024;
const MAX_BATCH_BYTES: usize = 4 << 20;

/// What the replica knows of the machine.
#[derive(Debug, Default)]
pub(in crate::replica) struct DurableState {
    /// The machine has the entries up to here.
    mark: LogIndex,
    /// The hash of that state.
    hash: Option<u128>,
    /// The replies to commands that do not count as applied yet.
    replies: VecDeque<(LogIndex, Bytes)>,
    work: Option<Work>,
    /// Whether a snapshot is being written. It may have been abandoned.
    is_writing: bool,
}

/// What the machine is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Work {
    Batch,
    Import(LogPosition),
}

impl DurableState {
    pub(in crate::replica) fn has(&self, index: LogIndex) -> bool {
        index <= self.mark
    }

    /// `None` for an entry that the machine had before this start. No request waits for those.
    pub(in crate::replica) fn take_reply(&mut self, index: LogIndex) -> Option<Bytes> {
        self.replies.pop_front_if(|(of, _)| *of == index).map(|(_, reply)| reply)
    }

    pub(in crate::replica) const fn has_hashes(&self) -> bool {
        self.hash.is_some()
    }

    pub(in crate::replica) fn hash_at(&self, index: LogIndex) -> Option<u128> {
        self.hash.filter(|_| self.mark == index)
    }

    /// The snapshot whose file the machine reads.
    pub(in crate::replica) const fn importing(&self) -> Option<LogPosition> {
        if let Some(Work::Import(last)) = self.work { Some(last) } else { None }
    }
}

impl<M: StateMachine, W> Replica<M, W> {
    /// Continues with the state that the machine has at the start, if the log connects to it. Otherwise the state is lost.
    ///
    /// # Errors
    /// If it is lost, and no other member can supply it.
    pub(crate) fn resume(&mut self, resumption: Resumption) -> Result<(), StartError> {
        let Resumption { last, hash, checkpoint } = resumption;
        self.durable = Some(DurableState { mark: last.index, hash, ..DurableState::default() });
        checkpoint.into_iter().for_each(|checkpoint| self.snapshots.note_without_data(checkpoint));
        let Some(raft) = self.shared.raft() else { return Ok(()) };

        let is_compacted = last.index < self.shared.applied;
        let is_in_log = raft.log().position(last.index) == Some(last);
        // The entry is committed, so the repair of the log brings it back.
        let is_being_repaired = raft.hard_state().floor.is_some_and(|floor| last.index <= floor.index);
        if (is_in_log || is_being_repaired) && !is_compacted {
            return Ok(());
        }

        let is_alone = |configuration: &Configuration| configuration.voters().eq([self.id()]);
        if is_alone(raft.configuration()) {
            return Err(StartError::StateLost { found: last.index });
        }
        self.quarantine(NodeEvent::StateLost { found: last.index }, self.shared.applied);
        self.settle();
        Ok(())
    }

    /// Gives an idle machine its next work.
    pub(in crate::replica) fn advance_durable(&mut self) {
        self.serve_followers_with_data();
        let (Some(durable), Some(Formed { cluster, raft, .. })) = (&mut self.durable, &self.shared.formed) else {
            return;
        };
        if durable.work.is_some() {
            return;
        }
        if let Some(snapshot) = &self.shared.restoring {
            let mark = Mark { cluster: *cluster, last: snapshot.last };
            durable.work = Some(Work::Import(snapshot.last));
            return self.shared.machine_jobs.push(MachineJob::Import(mark));
        }
        // Only now is the machine's state that of the last applied entry, which a snapshot and the next batch both need.
        let is_in_step = durable.mark == self.shared.applied && self.shared.is_state_usable();
        if !is_in_step {
            return;
        }

        // After a repair, the machine has had the last entries before the disk.
        if !durable.is_writing
            && durable.mark <= raft.durable_index()
            && let Some((snapshot, has_data)) = self.snapshots.delegate(&self.shared)
        {
            durable.is_writing = true;
            self.shared.machine_jobs.push(MachineJob::Snapshot { snapshot, has_data });
        }

        let safe = raft.commit_index().min(raft.durable_index());
        // The machine has a hash only at the end of a batch.
        let compared = self.state_check.compared_index().filter(|index| *index > durable.mark);
        let end = compared.map_or(safe, |compared| compared.min(safe));
        let entries = self.evicted.to_apply(raft.log(), durable.mark).take_while(|entry| entry.position.index <= end);
        if let Some((batch, last)) = batch_of(entries, self.shared.applied_level) {
            durable.work = Some(Work::Batch);
            self.shared.machine_jobs.push(MachineJob::Apply { batch, mark: Mark { cluster: *cluster, last } });
        }
    }

    /// The protocol sends followers the latest snapshot. If that is a checkpoint, they get an export instead.
    fn serve_followers_with_data(&mut self) {
        let Some(raft) = self.shared.raft() else { return };
        let waiting: Vec<NodeId> = followers_with_snapshot(&self.shared, raft)
            .filter_map(|(follower, last)| (!self.snapshots.has_data(last)).then_some(follower))
            .collect();
        let has_export = raft.snapshot().is_some_and(|latest| self.snapshots.has_data(latest.last));
        let now = self.shared.now;
        for follower in waiting {
            if has_export {
                self.shared.step_with(|raft, effects| raft.send_latest_snapshot(now, follower, effects));
                self.settle();
            } else {
                self.snapshots.require_data(self.shared.applied);
            }
        }
    }

    /// Handles the result of a job of the machine.
    pub(in crate::replica) fn handle_machine_done(&mut self, done: MachineDone) {
        let Some(durable) = &mut self.durable else { return };
        match done {
            MachineDone::Applied { last, hash, replies } => {
                durable.work = None;
                durable.mark = last.index;
                durable.hash = hash;
                durable.replies = replies.into();
            }
            MachineDone::Imported { last, hash } => {
                durable.work = None;
                durable.mark = last.index;
                durable.hash = hash;
                durable.replies.clear();
                if let Some(snapshot) = self.shared.restoring.take_if(|snapshot| snapshot.last == last) {
                    self.use_restored(&snapshot);
                }
            }
            MachineDone::Returned(_) | MachineDone::ReadBack(_) => unreachable!("these are from a typed machine"),
            MachineDone::Written(written) => {
                durable.is_writing = false;
                if self.snapshots.is_in_progress() {
                    let done = match written {
                        Ok((snapshot, size_bytes)) => SnapshotDone::Taken { snapshot, size_bytes },
                        Err(reason) => SnapshotDone::NotTaken { reason },
                    };
                    self.handle_snapshot_done(done);
                }
            }
        }
    }
}

/// The followers that respond and wait for a snapshot, each with its last included entry.
fn followers_with_snapshot<'a>(shared: &'a Shared, raft: &'a Raft) -> impl Iterator<Item = (NodeId, LogPosition)> {
    let patience = shared.config.protocol.election_timeout_max;
    let members = raft.configuration().members().map(|(id, _)| id);
    let responding =
        members.filter(move |id| raft.silence_of(*id, shared.now).is_some_and(|silence| silence < patience));
    responding.filter_map(|id| Some((id, raft.snapshot_progress(id)?.0)))
}

/// The commands among the first of `entries`, and the last entry that the batch covers. `level` is the feature level before them.
fn batch_of<'a>(
    entries: impl Iterator<Item = &'a Entry>,
    mut level: u32,
) -> Option<(Vec<(Committed, Bytes)>, LogPosition)> {
    let mut batch = Vec::new();
    let mut last = None;
    let mut size_bytes = 0;
    for Entry { position, stamp, payload } in entries.take(MAX_BATCH_ENTRIES) {
        last = Some(*position);
        match payload {
            Payload::Command(command) => {
                batch.push((Committed { index: position.index, stamp: *stamp, level }, command.clone()));
                size_bytes += command.len();
            }
            Payload::Configuration(configuration) => level = configuration.feature_level(),
            Payload::Noop => {}
        }
        if size_bytes >= MAX_BATCH_BYTES {
            break;
        }
    }
    Some((batch, last?))
}
