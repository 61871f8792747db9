//! What a driver can ask a server. Nothing here changes its state.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::time::Duration;

use super::Raft;
use crate::entry::Snapshot;
use crate::log::Log;
use crate::membership::configuration::Configuration;
use crate::progress::TargetHealth;
use crate::reason::RoleName;
use crate::role::Role;
use crate::types::{ClusterTime, DiskId, HardState, Instant, LogIndex, LogPosition, NodeId, Term};
use crate::{lease, link_health, snapshot, transfer};

impl Raft {
    /// This server's ID.
    #[must_use]
    pub const fn id(&self) -> NodeId {
        self.shared.id()
    }

    /// Its disk: a configuration that names its ID with another disk means another server.
    #[must_use]
    pub const fn disk(&self) -> DiskId {
        self.shared.config.disk
    }

    /// Its current term.
    #[must_use]
    pub const fn term(&self) -> Term {
        self.shared.current_term()
    }

    /// Its term and vote, durable or in a pending write.
    #[must_use]
    pub const fn hard_state(&self) -> HardState {
        self.shared.hard_state()
    }

    /// The disk of the candidate that got its vote in this term: written with [`HardState::voted_for`] and restored
    /// with [`Raft::restore_voted_disk`]. `None` without a vote, or if an earlier version did not record it.
    #[must_use]
    pub const fn voted_disk(&self) -> Option<DiskId> {
        self.shared.voted_disk()
    }

    /// Whether its disk has lost entries that it may have acknowledged, and its log is not as up-to-date again.
    #[must_use]
    pub const fn is_recovering(&self) -> bool {
        self.shared.floor().is_some()
    }

    /// Its role.
    #[must_use]
    pub const fn role(&self) -> RoleName {
        self.role.name()
    }

    /// When its election timer runs out (§3.4); `None` for a leader.
    #[must_use]
    pub const fn election_deadline(&self) -> Option<Instant> {
        match &self.role {
            Role::Follower(follower) => Some(follower.election_deadline),
            Role::PreCandidate(pre_candidate) => Some(pre_candidate.election_deadline),
            Role::Candidate(candidate) => Some(candidate.election_deadline),
            Role::Leader(_) => None,
        }
    }

    /// If it is the leader: cluster time, as its next entry would be stamped.
    #[must_use]
    pub const fn leader_time(&self, now: Instant) -> Option<ClusterTime> {
        match &self.role {
            Role::Leader(leader) => Some(leader.cluster_time(now)),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        }
    }

    /// The leader of its term, if known; possibly itself.
    #[must_use]
    pub const fn leader(&self) -> Option<NodeId> {
        match &self.role {
            Role::Follower(follower) => follower.leader,
            Role::PreCandidate(_) | Role::Candidate(_) => None,
            Role::Leader(_) => Some(self.shared.id()),
        }
    }

    /// Its commit index.
    #[must_use]
    pub const fn commit_index(&self) -> LogIndex {
        self.shared.commit_index()
    }

    /// Its log is durable up to here.
    #[must_use]
    pub const fn durable_index(&self) -> LogIndex {
        self.shared.durability.durable_index()
    }

    /// The size of its entries that are not known to be committed ([`crate::Entry::size_bytes`]).
    #[must_use]
    pub const fn uncommitted_bytes(&self) -> usize {
        self.shared.uncommitted_bytes()
    }

    /// The size of the entries that its disk has not confirmed, truncated ones included.
    #[must_use]
    pub const fn unsynced_bytes(&self) -> usize {
        self.shared.durability.unsynced_bytes()
    }

    /// Its log.
    #[must_use]
    pub const fn log(&self) -> &Log {
        &self.shared.log
    }

    /// The configuration in effect.
    #[must_use]
    pub fn configuration(&self) -> &Configuration {
        self.shared.membership.current()
    }

    /// The index of the entry with the configuration in effect, which is committed once the commit index reaches it; 0
    /// for the initial one.
    #[must_use]
    pub fn configuration_index(&self) -> LogIndex {
        self.shared.membership.index()
    }

    /// Whether this server was removed from the cluster, as far as it knows: the committed configuration does not name
    /// it and it hears no leader, or servers in contact with a leader reported it. A server that is just being added
    /// hears a leader, and soon gets the configuration that names it.
    #[must_use]
    pub fn is_removed(&self) -> bool {
        let (shared, commit) = (&self.shared, self.shared.commit_index());
        let is_removed_member = shared.membership.has_removed(shared.id(), shared.config.disk, commit);
        shared.removal_reported || (is_removed_member && self.leader().is_none())
    }

    /// Whether any configuration in the snapshot or the log names this server with its disk.
    #[must_use]
    pub fn is_named_in_log(&self) -> bool {
        self.shared.membership.has_ever_had(self.shared.id(), self.shared.config.disk)
    }

    /// For a leader: the matchIndex of each follower.
    #[must_use]
    pub fn matched(&self) -> Vec<(NodeId, LogIndex)> {
        match &self.role {
            Role::Leader(leader) => leader.progress.iter().map(|(&peer, progress)| (peer, progress.matched)).collect(),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => Vec::new(),
        }
    }

    /// For a leader: the time since the last reply of member `id`, which may be longer than its own leadership. `None`
    /// for other servers.
    #[must_use]
    pub fn silence_of(&self, id: NodeId, now: Instant) -> Option<Duration> {
        match &self.role {
            Role::Leader(leader) => leader.progress.get(&id).map(|progress| now.since(progress.last_contact)),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        }
    }

    /// For a leader: the followers that get its heartbeats, while its entries are lost again and again. If they are a
    /// majority, it steps down with its next heartbeat.
    #[must_use]
    pub fn blocked_followers(&self) -> Vec<NodeId> {
        match &self.role {
            Role::Leader(leader) => link_health::blocked(&self.shared, leader),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => Vec::new(),
        }
    }

    /// For a leader that sends `follower` a snapshot: its last included entry, and how many bytes the follower has stored.
    #[must_use]
    pub fn snapshot_progress(&self, follower: NodeId) -> Option<(LogPosition, u64)> {
        let Role::Leader(leader) = &self.role else { return None };
        leader.progress.get(&follower)?.outgoing().map(|outgoing| (outgoing.last, outgoing.stored))
    }

    /// Whether this server is the leader and another one could take over at once: it is active, and has everything that
    /// is committed.
    #[must_use]
    pub fn has_eligible_target(&self) -> bool {
        match &self.role {
            Role::Leader(leader) => transfer::has_eligible_target(&self.shared, leader),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => false,
        }
    }

    /// For a leader: the target that a transfer would have now.
    #[must_use]
    pub fn successor(&self) -> Option<NodeId> {
        let Role::Leader(leader) = &self.role else { return None };
        transfer::best_target(&self.shared, leader)
    }

    /// For a leader: what [`Raft::note_target_health`] has said of a follower.
    #[must_use]
    pub fn health_of(&self, follower: NodeId) -> Option<TargetHealth> {
        let Role::Leader(leader) = &self.role else { return None };
        leader.progress.get(&follower).map(|progress| progress.health)
    }

    /// For a leader that transfers leadership: the target. Proposals are rejected meanwhile.
    #[must_use]
    pub fn transfer_target(&self) -> Option<NodeId> {
        match &self.role {
            Role::Leader(leader) => leader.transfer.map(|transfer| transfer.to),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        }
    }

    /// For a leader with a read lease: until when, by this server's clock, reads can be answered from the state at its
    /// commit index without a read round. Read the clock *after* taking the answer from the state, since time may pass
    /// between the two. Renew the lease with [`crate::Input::LeaseUsed`].
    #[must_use]
    pub fn lease_until(&self) -> Option<Instant> {
        match &self.role {
            Role::Leader(leader) => lease::valid_until(&self.shared, leader),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => None,
        }
    }

    /// The metadata of a snapshot of the state at `index` (§5.1), for a driver that takes one. `None` if the log does
    /// not have that entry.
    #[must_use]
    pub fn describe_snapshot(&self, index: LogIndex) -> Option<Snapshot> {
        snapshot::describe(&self.shared, index, self.shared.log.stamp(index)?)
    }

    /// The latest snapshot on this server's disk.
    #[must_use]
    pub const fn snapshot(&self) -> Option<&Snapshot> {
        self.shared.snapshot()
    }

    /// The last included entries of the snapshots whose files are still needed: the latest one, and those in transfer
    /// to followers.
    #[must_use]
    pub fn snapshots_in_use(&self) -> BTreeSet<LogPosition> {
        snapshot::in_use(&self.shared, &self.role).collect()
    }
}
