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
use raft_core::{Entry, LogIndex, LogPosition, NodeId, Payload, Raft};

use super::runner::{Applied, Hashes, Parts, Report, Runner};
use crate::disk::jobs::{MachineDone, MachineJob, SnapshotDone};
use crate::machine::StateMachine;
use crate::machine::committed::Committed;
use crate::machine::durable::machine::Mark;
use crate::replica::shared::{Formed, Shared};
use crate::replica::snapshot::Snapshots;

/// The most entries in a batch, and the size at which it ends. Readers wait for the batch that is being applied.
const MAX_BATCH_ENTRIES: usize = 1_024;
const MAX_BATCH_BYTES: usize = 4 << 20;

/// What the replica knows of the machine.
#[derive(Debug, Default)]
pub(in crate::replica) struct Durable {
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

impl Durable {
    pub(super) fn new(mark: LogIndex, hash: Option<u128>) -> Self {
        Self { mark, hash, ..Self::default() }
    }
}

impl<M: StateMachine> Runner<M> for Durable {
    fn is_ready_for(&self, index: LogIndex) -> bool {
        index <= self.mark
    }

    fn apply(&mut self, _: &mut M, entry: &Entry, _: &Bytes, _: usize) -> Applied<M::Reply> {
        let reply = self.replies.pop_front_if(|(index, _)| *index == entry.position.index);
        Applied::Elsewhere(reply.map(|(_, reply)| reply))
    }

    /// Gives an idle machine its next work.
    fn advance(&mut self, Parts { shared, snapshots, state_check, evicted, .. }: &mut Parts<'_, M>) {
        serve_followers_with_data(shared, snapshots);

        let Some(Formed { cluster, raft, .. }) = &shared.formed else { return };
        if self.work.is_some() {
            return;
        }
        if let Some(snapshot) = &shared.restoring {
            let mark = Mark { cluster: *cluster, last: snapshot.last };
            self.work = Some(Work::Import(snapshot.last));
            return shared.machine_jobs.push(MachineJob::Import(mark));
        }

        // Only now is the machine's state that of the last applied entry, which a snapshot and the next batch both need.
        let is_in_step = self.mark == shared.applied && shared.is_state_usable();
        if !is_in_step {
            return;
        }

        // After a repair, the machine has had the last entries before the disk.
        if !self.is_writing
            && self.mark <= raft.durable_index()
            && let Some((snapshot, has_data)) = snapshots.delegate(shared)
        {
            self.is_writing = true;
            shared.machine_jobs.push(MachineJob::Snapshot { snapshot, has_data });
        }

        let safe = raft.commit_index().min(raft.durable_index());
        // The machine has a hash only at the end of a batch.
        let compared = state_check.compared_index().filter(|index| *index > self.mark);
        let end = compared.map_or(safe, |compared| compared.min(safe));

        let entries = evicted.to_apply(raft.log(), self.mark).take_while(|entry| entry.position.index <= end);
        if let Some((batch, last)) = batch_of(entries, shared.applied_level) {
            self.work = Some(Work::Batch);
            shared.machine_jobs.push(MachineJob::Apply { batch, mark: Mark { cluster: *cluster, last } });
        }
    }

    fn handle_done(&mut self, parts: &mut Parts<'_, M>, done: MachineDone) {
        match done {
            MachineDone::Applied { last, hash, replies } => {
                self.work = None;
                self.mark = last.index;
                self.hash = hash;
                self.replies = replies.into();
            }
            MachineDone::Imported { last, hash } => {
                self.work = None;
                self.mark = last.index;
                self.hash = hash;
                self.replies.clear();
                parts.report_restored(last);
            }
            MachineDone::Written(written) => {
                self.is_writing = false;
                if parts.snapshots.is_in_progress() {
                    parts.reports.push(Report::Snapshot(match written {
                        Ok((snapshot, size_bytes)) => SnapshotDone::Taken { snapshot, size_bytes },
                        Err(reason) => SnapshotDone::NotTaken { reason },
                    }));
                }
            }
            MachineDone::Returned(_) | MachineDone::ReadBack(_) => unreachable!("these are from a typed machine"),
        }
    }

    fn hashes(&self, _: &M) -> Hashes {
        if self.hash.is_some() { Hashes::OfAll } else { Hashes::None }
    }

    fn begin_hash(&mut self, parts: &mut Parts<'_, M>) {
        if self.mark == parts.shared.applied && self.hash.is_some() {
            parts.reports.push(Report::Hash(self.hash));
        }
    }

    fn takes_checkpoints(&self) -> bool {
        true
    }

    /// It imports on another thread than the one that removes files.
    fn snapshots_in_use(&self, shared: &Shared) -> Vec<LogPosition> {
        let importing = if let Some(Work::Import(last)) = self.work { Some(last) } else { None };
        let awaited = shared.restoring.as_ref().map(|snapshot| snapshot.last);

        importing.into_iter().chain(awaited).collect()
    }

    /// It imports the snapshot when it is idle.
    fn begin_restore(&mut self, _: &mut Parts<'_, M>, _: LogPosition) {}
}

/// Whether the log continues a state that ends with the entry `last`.
pub(super) fn log_connects(shared: &Shared, last: LogPosition) -> bool {
    let Some(raft) = shared.raft() else { return true };

    let is_compacted = last.index < shared.applied;
    let is_in_log = raft.log().position(last.index) == Some(last);
    // The entry is committed, so the repair of the log brings it back.
    let is_being_repaired = raft.hard_state().floor.is_some_and(|floor| last.index <= floor.index);

    (is_in_log || is_being_repaired) && !is_compacted
}

/// The protocol sends followers the latest snapshot. If that is a checkpoint, they get an export instead.
fn serve_followers_with_data<M: StateMachine>(shared: &mut Shared, snapshots: &mut Snapshots<M>) {
    let Some(raft) = shared.raft() else { return };
    let waiting: Vec<NodeId> = followers_with_snapshot(shared, raft)
        .filter_map(|(follower, last)| (!snapshots.has_data(last)).then_some(follower))
        .collect();
    let has_export = raft.snapshot().is_some_and(|latest| snapshots.has_data(latest.last));

    let now = shared.now;
    for follower in waiting {
        if has_export {
            shared.step_with(|raft, effects| raft.send_latest_snapshot(now, follower, effects));
        } else {
            snapshots.require_data(shared.applied);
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
