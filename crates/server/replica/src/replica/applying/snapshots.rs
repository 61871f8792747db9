//! The results of snapshot jobs, and replacing the state by a leader's snapshot (§5).

use raft_core::{Body, Input, LogIndex, LogPosition, Message, NodeId, Raft, Snapshot};

use crate::disk::jobs::SnapshotDone;
use crate::machine::StateMachine;
use crate::messages::answer::Failure;
use crate::messages::peer::PeerMessage;
use crate::observe::event::NodeEvent;
use crate::replica::Replica;

impl<M: StateMachine, W> Replica<M, W> {
    /// Why the state of a typed machine can have no snapshot, if it cannot.
    pub fn snapshot_flaw(&self) -> Option<&str> {
        self.runner.as_dyn().snapshot_flaw().map(|(_, reason)| reason)
    }

    /// That flaw, or else why the last attempt to take a snapshot has failed, if it has.
    pub fn snapshot_failure(&self) -> Option<&str> {
        self.snapshot_flaw().or(self.snapshots.failure.as_deref())
    }

    /// Fails if a copy of the state at `covers` would not survive. A later state gets a new chance at once.
    pub(in crate::replica) fn check_copy(&mut self, covers: LogIndex) -> Result<(), Failure> {
        match self.runner.as_dyn().snapshot_flaw() {
            Some((index, _)) if index >= covers => return Err(Failure::CopyLost),
            Some(_) => self.snapshots.retry_now(self.shared.now),
            None => {}
        }
        Ok(())
    }

    /// Handles the result of a snapshot job.
    pub(in crate::replica) fn handle_snapshot_done(&mut self, done: SnapshotDone<M>) {
        let shared = &mut self.shared;
        match done {
            SnapshotDone::Written => self.snapshots.handle_written(),
            // It was taken from a state that turned out to be wrong.
            SnapshotDone::Taken { .. } if shared.is_quarantined => {}
            SnapshotDone::Taken { snapshot, size_bytes } => {
                self.snapshots.handle_taken(snapshot.last, size_bytes);
                self.catch_ups.note_snapshot_size(size_bytes);
                shared.counters.snapshots_taken += 1;
                shared.events.push(NodeEvent::SnapshotTaken { last: snapshot.last, size_bytes });
                shared.step(Input::SnapshotTaken(snapshot));
                self.handle_new_snapshot();
            }
            SnapshotDone::NotTaken { reason } => {
                self.snapshots.handle_not_taken(shared, &reason);
                shared.events.push(NodeEvent::SnapshotNotTaken { reason });
                self.disk_full.handle_no_snapshot(shared);
                self.log_copies.handle_no_snapshot(shared);
            }
            SnapshotDone::Stored { last, offset } => shared.step(Input::ChunkStored { last, offset }),
            SnapshotDone::Received(snapshot) => {
                self.snapshots.note_with_data(snapshot.last);
                shared.step(Input::SnapshotReceived(snapshot));
                self.handle_new_snapshot();
            }
            SnapshotDone::NotReceived { last, reason } => {
                shared.events.push(NodeEvent::SnapshotNotReceived { last, reason });
                shared.step(Input::SnapshotRejected { last });
                self.log_copies.handle_no_snapshot(shared);
            }
            SnapshotDone::Read { to, message } => self.send_chunk(to, message),
            SnapshotDone::NotRead { last, reason } => {
                shared.events.push(NodeEvent::SnapshotNotRead { last, reason });
            }
            // A checkpoint has overwritten a leader's snapshot at the same entry.
            SnapshotDone::Unsound { last, .. } if self.runner.as_dyn().takes_checkpoints() => {
                self.snapshots.note_without_data(last)
            }
            SnapshotDone::Unsound { last, reason } => self.handle_unsound(last, reason),
            SnapshotDone::Scrubbed(outcome) => {
                if self.scrubbing.handle_outcome(shared, outcome) {
                    // A snapshot of the current state replaces it.
                    self.snapshots.require(shared.applied);
                }
            }
            SnapshotDone::StateRead { reader, last, piece } => {
                self.snapshots.handle_state_read(shared, reader, last, piece);
            }
            SnapshotDone::Restored { last, machine } => {
                self.run(|runner, parts| runner.handle_restored(parts, last, machine));
                self.apply_committed();
            }
        }

        self.settle();
    }

    /// Handles an own snapshot that is intact on disk but cannot be restored: the state went wrong without a change of
    /// its hash. If another server can lead, its state is better.
    fn handle_unsound(&mut self, last: LogPosition, reason: String) {
        let is_latest = |raft: &Raft| raft.snapshot().is_some_and(|latest| latest.last == last);
        let can_be_replaced = |raft: &Raft| is_latest(raft) && raft.has_eligible_target();

        if !self.is_quarantined() && self.shared.raft().is_some_and(can_be_replaced) {
            self.quarantine(NodeEvent::Unsound { last, reason }, self.shared.applied);
        } else {
            self.snapshots.forget_check();
        }
    }

    /// Sends a chunk that was read, and lets the next one follow at once.
    fn send_chunk(&mut self, to: NodeId, message: Message) {
        let shared = &mut self.shared;
        let now = shared.now;

        let is_current = shared.raft().is_some_and(|raft| raft.term() == message.term);
        if is_current && let Body::InstallSnapshot { last, offset, ref data, done: false } = message.body {
            let sent = offset..offset + data.len() as u64;
            shared.step_with(|raft, effects| raft.note_chunk_sent(now, to, last, sent, effects));
        }

        shared.counters.messages_sent += 1;
        shared.send(to, PeerMessage::Raft(message));
    }

    /// Handles a new and valid snapshot on disk.
    fn handle_new_snapshot(&mut self) {
        self.scrubbing.handle_snapshot();
        self.log_copies.handle_snapshot();

        let in_use = self.runner.as_dyn().snapshots_in_use(&self.shared);
        self.snapshots.remove_unused(&self.shared, in_use.into_iter());
    }

    /// Replaces the state by the leader's snapshot at `last`. Nothing is applied until it is restored.
    pub(in crate::replica) fn begin_restore(&mut self, last: LogPosition) {
        let snapshot = self.shared.raft().and_then(Raft::snapshot).filter(|snapshot| snapshot.last == last);
        self.shared.restoring = snapshot.cloned();
        self.shared.counters.snapshots_installed += 1;
        self.state_check.abandon_round();
        self.snapshots.abandon();

        self.run(|runner, parts| runner.begin_restore(parts, last));
    }

    /// Switches to the state of `snapshot`.
    pub(super) fn use_restored(&mut self, snapshot: &Snapshot) {
        let last = snapshot.last;
        self.machine.raise_feature_level(snapshot.configuration.feature_level());

        (self.shared.applied, self.shared.is_between_slices) = (last.index, false);
        self.shared.applied_stamp = snapshot.stamp;
        self.shared.applied_level = snapshot.configuration.feature_level();

        self.evicted.note_applied(last.index);
        self.log_copies.handle_restored();
        self.shared.clock.observe(snapshot.stamp);
        self.requests.commands.fail_through(&mut self.shared, last.index);
        self.snapshots.handle_restored(self.shared.now);

        if std::mem::take(&mut self.shared.is_quarantined) {
            self.shared.events.push(NodeEvent::Healed { last });
        }
    }
}
