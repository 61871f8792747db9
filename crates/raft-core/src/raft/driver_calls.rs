//! The methods besides [`Raft::step`] that change a server's state.
//!
//! A simple driver such as `mini-raftd` needs none of them.

use alloc::vec::Vec;
use core::ops::Range;

use super::{Raft, eviction};
use crate::effect::Effect;
use crate::entry::Entry;
use crate::links::PeerIdentity;
use crate::membership::member_change::ChangeRefusal;
use crate::progress::TargetHealth;
use crate::role::{Next, Role};
use crate::types::{DiskId, Instant, LogIndex, LogPosition, NodeId};
use crate::{membership_change, replication, snapshot};

/// For an advanced driver. A simple one needs none of these.
impl Raft {
    // --- feature levels ----------------------------------------------------------------------------------------------

    /// Raises the cluster's feature level if this server is the leader and no membership change is in progress: later
    /// entries may use the features of `level`. The caller makes sure that all members support it, and retries if it is
    /// rejected.
    ///
    /// # Errors
    /// Why it cannot be raised now.
    pub fn raise_feature_level(
        &mut self,
        now: Instant,
        level: u32,
        effects: &mut Vec<Effect>,
    ) -> Result<(), ChangeRefusal> {
        self.step_with(now, effects, |raft| {
            let refusal = ChangeRefusal::NotLeader { leader: raft.leader() };
            let raised = match &mut raft.role {
                Role::Leader(leader) => membership_change::raise_feature_level(&mut raft.shared, leader, level),
                Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => Err(refusal),
            };
            (raised, Next::Stay)
        })
    }

    // --- snapshots ---------------------------------------------------------------------------------------------------

    /// Reports that the chunk of an [`Effect::SendSnapshot`] has the bytes in `sent`, and is not the last one. The leader
    /// then sends the next chunk without waiting for the reply, up to sixteen. Without these reports one chunk travels
    /// per round trip.
    pub fn note_chunk_sent(
        &mut self,
        now: Instant,
        to: NodeId,
        last: LogPosition,
        sent: Range<u64>,
        effects: &mut Vec<Effect>,
    ) {
        self.step_with(now, effects, |Self { shared, role }| {
            if let Role::Leader(leader) = role {
                snapshot::handle_chunk_sent(shared, leader, to, last, sent);
            }
            ((), Next::Stay)
        });
    }

    /// Sends `follower` the latest snapshot instead of an earlier one that it waits for. For a driver that writes the data of a
    /// snapshot only when it is needed.
    pub fn send_latest_snapshot(&mut self, now: Instant, follower: NodeId, effects: &mut Vec<Effect>) {
        self.step_with(now, effects, |Self { shared, role }| {
            if let Role::Leader(leader) = role {
                snapshot::send_latest(shared, leader, follower);
            }
            ((), Next::Stay)
        });
    }

    // --- peers -------------------------------------------------------------------------------------------------------

    /// Messages to `process.id` now reach this process: the handshake of its link is done. A vote then goes only to the
    /// process that requested it, and a leader's messages only to the disk that the configuration names; messages for
    /// another process are dropped. A driver whose links may reach two processes with the same ID must call
    /// this before [`crate::Input::Reachable`].
    pub fn note_link(&mut self, process: PeerIdentity) {
        self.shared.links.note(process);
    }

    /// Sets the health of each follower as a transfer target.
    pub fn note_target_health(&mut self, health_of: impl Fn(NodeId) -> TargetHealth) {
        let Role::Leader(leader) = &mut self.role else { return };

        for (&id, progress) in &mut leader.progress {
            progress.health = health_of(id);
        }
    }

    /// Restores [`Raft::voted_disk`] for the vote in [`crate::Restored::hard_state`]. Without it, a server that has
    /// voted grants no further vote in that term, not even to the same candidate.
    pub fn restore_voted_disk(&mut self, disk: DiskId) {
        self.shared.restore_voted_disk(disk);
    }

    // --- entries that are on disk only -------------------------------------------------------------------------------

    /// Evicts the oldest entries up to `through` until the log in memory has at most `kept_bytes`. Entries that are not
    /// committed or not durable stay.
    pub fn evict(&mut self, through: LogIndex, kept_bytes: usize) {
        let shared = &mut self.shared;
        let through = through.min(shared.commit_index()).min(shared.durability.durable_index());
        shared.log.evict(through, kept_bytes);
    }

    /// Sends a follower consecutive entries that were read from the disk, as far as it still waits for them.
    pub fn send_evicted(&mut self, now: Instant, to: NodeId, entries: Vec<Entry>, effects: &mut Vec<Effect>) {
        self.step_with(now, effects, |Self { shared, role }| {
            if let Role::Leader(leader) = role
                && let Some(progress) = leader.progress.get_mut(&to)
            {
                eviction::send(shared, to, progress, entries);
                replication::send_entries(shared, &mut leader.rate_limiter, to, progress);
            }
            ((), Next::Stay)
        });
    }

    /// Discards all entries that the latest snapshot includes, without the usual tail, because the disk cannot read them.
    /// Followers that need one are sent the snapshot. The caller needs none of them for its state machine.
    pub fn discard_snapshotted(&mut self, now: Instant, effects: &mut Vec<Effect>) {
        self.step_with(now, effects, |Self { shared, .. }| {
            snapshot::compact(shared, shared.snapshot().map_or(LogIndex(0), |snapshot| snapshot.last.index));
            ((), Next::Stay)
        });
    }
}
