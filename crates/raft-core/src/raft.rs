//! The protocol's state machine: takes an input, dispatches it by role, and changes role in one place.

// Rustdoc lists the methods of `Raft` in the order of their modules.
mod step;

mod status;

mod driver_calls;
mod eviction;
mod messages;

use alloc::vec::Vec;

use bytes::Bytes;

use crate::effect::Effect;
use crate::input::{Input, ProposalId};
use crate::links::PeerIdentity;
use crate::membership::member_change::{ChangeRefusal, MemberChange};
use crate::message::ReadId;
use crate::reason::{ProposalRefusal, ReadFailure, Reason, RoleName, TransferFailure};
use crate::role::{Candidate, Next, PreCandidate, Role};
use crate::shared::Shared;
use crate::types::NodeId;
use crate::{
    commit, disk_health, election, heartbeat, lease, membership_change, reads, recovery, replication, snapshot,
    transfer,
};

/// The protocol of one server.
///
/// A plain value: equal states take equal steps with equal inputs, bit for bit.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Raft {
    shared: Shared,
    role: Role,
}

impl Raft {
    // --- dispatch ----------------------------------------------------------------------------------------------------

    fn handle(&mut self, input: Input) -> Next {
        match input {
            Input::Tick => self.handle_tick(),
            Input::Message { from, disk, incarnation, message } => {
                self.handle_message(PeerIdentity { id: from, disk, incarnation }, message)
            }
            Input::Propose { id, commands } => {
                self.handle_propose(id, commands);
                Next::Stay
            }
            Input::Read { id } => {
                self.handle_read(id);
                Next::Stay
            }
            Input::LeaseUsed => {
                if let Role::Leader(leader) = &mut self.role {
                    lease::handle_lease_used(&mut self.shared, leader);
                }
                Next::Stay
            }
            Input::ChangeMembership { id, changes } => {
                self.handle_change(id, &changes);
                Next::Stay
            }
            Input::Transfer { to } => {
                self.handle_transfer(to);
                Next::Stay
            }
            Input::Persisted(number) => {
                disk_health::note_sync(&mut self.shared);
                self.shared.confirm(number);
                self.shared.clear_floor();
                self.shared.send_released();
                snapshot::store_next_chunk(&mut self.shared);
                self.handle_durable()
            }
            Input::SnapshotTaken(taken) => {
                snapshot::handle_taken(&mut self.shared, &self.role, taken);
                Next::Stay
            }
            Input::ChunkStored { last, offset } => {
                snapshot::handle_chunk_stored(&mut self.shared, &self.role, last, offset);
                Next::Stay
            }
            Input::SnapshotReceived(received) => {
                snapshot::handle_received(&mut self.shared, &self.role, received);
                Next::Stay
            }
            Input::StateLost { applied } => {
                snapshot::handle_state_lost(&mut self.shared, applied);
                Next::Stay
            }
            Input::Regained { prev, entries } => {
                recovery::handle_recovered_entries(&mut self.shared, &self.role, prev, entries)
            }
            Input::SnapshotRejected { last } => {
                snapshot::handle_rejected(&mut self.shared, &self.role, last);
                Next::Stay
            }
            Input::Gone { peer } => {
                if let Role::Follower(follower) = &mut self.role {
                    election::handle_connection_refused(&mut self.shared, follower, peer);
                }
                Next::Stay
            }
            Input::Unreachable { peer } => {
                match &mut self.role {
                    Role::Leader(leader) => replication::handle_unreachable(&self.shared, leader, peer),
                    Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {}
                }
                Next::Stay
            }
            Input::Reachable { peer } => {
                election::handle_reachable(&mut self.shared, &self.role, peer);
                Next::Stay
            }
        }
    }

    fn handle_propose(&mut self, id: ProposalId, commands: Vec<Bytes>) {
        match &mut self.role {
            Role::Leader(leader) => replication::handle_propose(&mut self.shared, leader, id, commands),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {
                let reason = ProposalRefusal::NotLeader { leader: self.leader() };
                self.shared.emit(Effect::ProposalRefused { id, reason });
            }
        }
    }

    fn handle_read(&mut self, id: ReadId) {
        match &mut self.role {
            Role::Leader(leader) => reads::handle_read(&mut self.shared, leader, id),
            Role::Follower(follower) => reads::handle_follower_read(&mut self.shared, follower, id),
            Role::PreCandidate(_) | Role::Candidate(_) => {
                self.shared.emit(Effect::ReadFailed { id, reason: ReadFailure::NoLeader });
            }
        }
    }

    fn handle_change(&mut self, id: ProposalId, changes: &[MemberChange]) {
        match &mut self.role {
            Role::Leader(leader) => membership_change::handle_change(&mut self.shared, leader, id, changes),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {
                let reason = ChangeRefusal::NotLeader { leader: self.leader() };
                self.shared.emit(Effect::ChangeRefused { id, reason });
            }
        }
    }

    fn handle_transfer(&mut self, to: Option<NodeId>) {
        match &mut self.role {
            Role::Leader(leader) => transfer::handle_transfer(&mut self.shared, leader, to),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {
                let reason = TransferFailure::NotLeader { leader: self.leader() };
                self.shared.emit(Effect::TransferFailed { reason });
            }
        }
    }

    fn handle_tick(&mut self) -> Next {
        let now = self.shared.now;
        match &mut self.role {
            Role::Follower(follower) => {
                if reads::retry_deadline(&self.shared, follower).is_some_and(|deadline| now >= deadline) {
                    reads::handle_retry_timeout(&mut self.shared, follower);
                }

                if now >= follower.election_deadline {
                    return election::handle_follower_timeout(&mut self.shared, follower);
                }
            }
            Role::PreCandidate(PreCandidate { election_deadline, .. })
            | Role::Candidate(Candidate { election_deadline, .. }) => {
                if now >= *election_deadline {
                    return election::handle_candidate_timeout(&mut self.shared, election_deadline);
                }
            }
            Role::Leader(leader) => {
                transfer::abort_if_timed_out(&mut self.shared, leader);

                if leader.lease.defers_until.is_some() {
                    let next = commit::advance_commit(&mut self.shared, leader);
                    if next != Next::Stay {
                        return next;
                    }
                }

                if now >= leader.heartbeat_deadline {
                    return heartbeat::handle_heartbeat_timeout(&mut self.shared, leader);
                }

                reads::begin_round_if_due(&mut self.shared, leader);
                commit::announce_if_due(&mut self.shared, leader);
                snapshot::send_due(&mut self.shared, leader);
            }
        }

        Next::Stay
    }

    /// More writes are durable.
    fn handle_durable(&mut self) -> Next {
        match &mut self.role {
            Role::Candidate(candidate) => election::handle_own_vote_durable(&self.shared, candidate),
            Role::Leader(leader) => commit::advance_commit(&mut self.shared, leader),
            Role::Follower(_) | Role::PreCandidate(_) => Next::Stay,
        }
    }

    // --- role changes ------------------------------------------------------------------------------------------------

    fn become_next(&mut self, next: Next) {
        let mut next = next;
        loop {
            let (to, reason) = match next {
                Next::Stay => return,
                Next::Follower { reason, .. } => (RoleName::Follower, reason),
                Next::PreCandidate { reason } => (RoleName::PreCandidate, reason),
                Next::Candidate { reason } => (RoleName::Candidate, reason),
                Next::Leader => (RoleName::Leader, Reason::ElectionWon),
            };

            self.leave_role();
            self.shared.emit(Effect::RoleChanged { from: self.role.name(), to, reason });

            let shared = &mut self.shared;
            (self.role, next) = match next {
                Next::Stay => return,
                Next::Follower { leader, .. } => {
                    (Role::Follower(election::become_follower(shared, leader)), Next::Stay)
                }
                Next::PreCandidate { .. } => {
                    let (pre_candidate, next) = election::become_pre_candidate(shared, &self.role);
                    (Role::PreCandidate(pre_candidate), next)
                }
                Next::Candidate { reason } => {
                    let is_transfer = matches!(reason, Reason::ChosenBy { .. });
                    (Role::Candidate(election::become_candidate(shared, is_transfer)), Next::Stay)
                }
                Next::Leader => (Role::Leader(election::become_leader(shared)), Next::Stay),
            };
        }
    }

    fn leave_role(&mut self) {
        match &mut self.role {
            Role::Follower(follower) => reads::fail_follower_reads(&mut self.shared, follower),
            Role::Leader(leader) => {
                let led_until = leader.cluster_time(leader.last_quorum_contact(&self.shared));
                self.shared.add_led_time(led_until.since(self.shared.cluster_time()));
                reads::fail_leader_reads(&mut self.shared, leader);
            }
            Role::PreCandidate(_) | Role::Candidate(_) => {}
        }
    }
}
