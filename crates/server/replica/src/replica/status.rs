//! The status of a replica and its cluster.

use raft_core::{
    ClusterId, ClusterTime, Configuration, LogIndex, LogPosition, MAX_LEARNERS, MAX_VOTERS, Member, MemberRole, NodeId,
    Raft, RoleName, Term,
};

use super::membership::is_unconfigured;
use super::shared::Formed;
use super::{LeaderChange, MAX_PENDING_READS, Replica};
use crate::machine::StateMachine;
use crate::messages::answer::Members;
use crate::observe::counters::Counters;
use crate::observe::metrics::Limit;

/// The status of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberStatus {
    /// The member.
    pub id: NodeId,
    /// Its peer address.
    pub address: String,
    /// Its role in the configuration in effect; `None` while the cluster is forming.
    pub standing: Option<MemberRole>,
}

/// The status of a replica and its cluster.
#[derive(Clone, Debug)]
pub struct Status {
    /// This server.
    pub id: NodeId,
    /// The cluster; `None` while it is forming.
    pub cluster: Option<ClusterId>,
    /// Its role; `None` while the cluster is forming.
    pub role: Option<RoleName>,
    /// Its term.
    pub term: Term,
    /// The leader, if known.
    pub leader: Option<NodeId>,
    /// The last committed entry.
    pub commit_index: LogIndex,
    /// The last applied entry.
    pub applied_index: LogIndex,
    /// The last included entry of its latest snapshot.
    pub snapshot: Option<LogPosition>,
    /// The size of the log in memory, in bytes of entries.
    pub log_bytes: usize,
    /// Whether its state machine is being restored from a leader's snapshot.
    pub is_restoring: bool,
    /// Whether it is quarantined: its state is wrong and not restored yet.
    pub is_quarantined: bool,
    /// The minimum recovery point, if its disk has lost entries that it may have acknowledged: it votes as if it had
    /// them, and does not lead while one of them may be committed.
    pub floor: Option<LogPosition>,
    /// The last change of leader.
    pub last_change: Option<LeaderChange>,
    /// Whether it was a member and has been removed.
    pub is_removed: bool,
    /// Whether it requests to join its cluster: no configuration that it knows names it with its disk, so it does not
    /// vote.
    pub is_newcomer: bool,
    /// The members: those of the configuration, or while the cluster is forming the listed ones.
    pub members: Vec<MemberStatus>,
    /// Cluster time.
    pub cluster_time: ClusterTime,
    /// Counters since its start.
    pub counters: Counters,
}

impl<M: StateMachine, W> Replica<M, W> {
    /// The status of this server and the cluster.
    pub fn status(&self) -> Status {
        let members = match &self.shared.formed {
            None => {
                let listed = self.shared.config.listed.iter();
                listed.map(|(&id, address)| MemberStatus { id, address: address.clone(), standing: None }).collect()
            }
            Some(Formed { raft, .. }) => {
                let of = |(id, member, role): (NodeId, &Member, &MemberRole)| MemberStatus {
                    id,
                    address: member.address.clone(),
                    standing: Some(role.clone()),
                };
                raft.configuration().member_roles().map(of).collect()
            }
        };
        let raft = self.raft();
        Status {
            id: self.id(),
            cluster: self.cluster(),
            role: raft.map(Raft::role),
            term: raft.map_or(Term(0), Raft::term),
            leader: self.leader(),
            commit_index: raft.map_or(LogIndex(0), Raft::commit_index),
            applied_index: self.shared.applied,
            snapshot: raft.and_then(Raft::snapshot).map(|snapshot| snapshot.last),
            log_bytes: raft.map_or(0, |raft| raft.log().size_bytes()),
            is_restoring: self.is_restoring(),
            is_quarantined: self.is_quarantined(),
            floor: raft.and_then(|raft| raft.hard_state().floor),
            last_change: self.leader_changes.last().cloned(),
            is_removed: self.is_removed(),
            is_newcomer: raft.is_some_and(is_unconfigured) || self.is_displaced(),
            members,
            cluster_time: self.cluster_time(),
            counters: self.shared.counters,
        }
    }

    /// The limits of requests, log and membership, with their current use.
    pub fn limits(&self) -> Vec<Limit> {
        let (raft, config, counters) = (self.raft(), &self.shared.config.protocol, self.counters());
        let members = Members::of(self.configuration().unwrap_or(&Configuration::default()));
        let unsynced_writes = counters.writes_issued.saturating_sub(counters.writes_confirmed);
        let mut limits = vec![
            Limit::new("pending_reads", MAX_PENDING_READS).with_use(self.pending.reads()),
            self.snapshots.copy_limit(self.shared.now),
            self.shared.recorder.limit(),
            Limit::new("voters", MAX_VOTERS).with_use(members.voters.len()),
            Limit::new("learners", MAX_LEARNERS).with_use(members.learners.len()),
            Limit::new("uncommitted_log_bytes", config.max_uncommitted_bytes)
                .with_use(raft.map_or(0, Raft::uncommitted_bytes)),
            Limit::new("unsynced_log_bytes", config.max_unsynced_bytes).with_use(raft.map_or(0, Raft::unsynced_bytes)),
            Limit::new("unsynced_writes", config.max_unsynced_writes).with_use(unsynced_writes),
            Limit::new("snapshot_chunk_bytes", config.snapshot_chunk_bytes),
            Limit::new("log_bytes", config.max_log_bytes).with_use(raft.map_or(0, |raft| raft.log().size_bytes())),
        ];
        limits.extend(self.requests.commands.admission.limits());
        limits
    }
}
