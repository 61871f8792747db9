//! The status of a replica and its cluster.

use std::time::Duration;

use raft_core::{
    ClusterId, ClusterTime, Configuration, LogIndex, LogPosition, MAX_LEARNERS, MAX_VOTERS, Member, MemberRole, NodeId,
    Raft, RoleName, Term,
};

use super::integrity::log_repair;
use super::membership::{LevelBlockedReason, is_unconfigured};
use super::shared::Formed;
use super::shared::hold::LeadershipHold;
use super::{LeaderChange, LevelBlocked, MAX_PENDING_READS, Replica};
use crate::machine::StateMachine;
use crate::machine::feature_levels::FeatureLevels;
use crate::messages::answer::{Leadership, Members};
use crate::observe::counters::Counters;
use crate::observe::event::CatchUp;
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
    /// The state machine, up to the last entry applied here.
    pub const fn machine(&self) -> &M {
        &self.machine
    }

    pub(crate) const fn machine_mut(&mut self) -> &mut M {
        &mut self.machine
    }

    /// This server's node ID.
    pub const fn id(&self) -> NodeId {
        self.shared.id()
    }

    /// The random number by which peers recognise this process.
    pub(crate) const fn process_number(&self) -> u64 {
        self.shared.process_number()
    }

    pub(crate) fn must_discard_identity(&self) -> bool {
        self.rollback_check.must_discard_identity(&self.shared)
    }

    /// The folders in its data directory that hold what it has given up.
    pub fn folders_set_aside(&self) -> Vec<String> {
        self.fork_check.notices.folders_set_aside()
    }

    /// The incarnation: which start of its data directory this is.
    pub const fn incarnation(&self) -> raft_core::Incarnation {
        self.shared.config.protocol.incarnation
    }

    /// The state of the protocol, once the cluster has formed.
    pub fn raft(&self) -> Option<&Raft> {
        self.shared.raft()
    }

    /// The configuration in effect, once the cluster has formed.
    pub fn configuration(&self) -> Option<&Configuration> {
        self.shared.configuration()
    }

    /// The cluster, once it has formed.
    pub const fn cluster(&self) -> Option<ClusterId> {
        match &self.shared.formed {
            Some(formed) => Some(formed.cluster),
            None => None,
        }
    }

    /// The leader, if known.
    pub fn leader(&self) -> Option<NodeId> {
        self.shared.leader()
    }

    /// The leader with its term, if known.
    pub fn leadership(&self) -> Option<Leadership> {
        self.shared.leadership()
    }

    /// Whether this server leads and is transferring its leadership.
    pub fn is_transferring(&self) -> bool {
        self.shared.is_transferring()
    }

    /// Delays requested transfers, those to a preferred leader, and this leader's removal, until the result is dropped.
    pub fn hold_leadership(&self) -> LeadershipHold {
        self.shared.holds.add()
    }

    /// Whether a transfer is in progress, or waits for a hold.
    pub fn wants_transfer(&self) -> bool {
        self.shared.wants_transfer()
    }

    /// Whether this leader is removing itself from the cluster, or waits for a hold to do so.
    pub fn is_removing_itself(&self) -> bool {
        self.membership.is_removing(self.shared.id())
    }

    /// How long it waits for pending requests and a leadership transfer when it stops. They take a few round trips, so at least a
    /// second and the minimum election timeout; but only so long that a process can end within five seconds.
    pub(crate) fn drain_limit(&self) -> Duration {
        self.shared.config.protocol.election_timeout_min.clamp(Duration::from_secs(1), Duration::from_secs(3))
    }

    /// Whether its own disk is full, or those of too many others to commit a command.
    pub fn is_out_of_space(&self) -> bool {
        self.disk_full.is_out_of_space(&self.shared)
    }

    /// If this server leads: the reachable members that have lacked committed entries for a second or more.
    pub fn catching_up(&self) -> Vec<CatchUp> {
        self.catch_ups.list(&self.shared)
    }

    /// For how long this server has known of uncommitted entries without seeing a commit, once that exceeds five seconds and the
    /// maximum election timeout. Writes through it most likely time out.
    pub fn commit_stall(&self) -> Option<Duration> {
        self.catch_ups.commit_stall(&self.shared)
    }

    /// The last applied entry.
    pub const fn applied_index(&self) -> LogIndex {
        self.shared.applied
    }

    /// Whether its disk is full, so that it rejects writes.
    pub const fn is_disk_full(&self) -> bool {
        self.disk_full.is_full()
    }

    /// Whether its state machine is being restored from a leader's snapshot. The old state may be dropped already
    /// ([`StateMachine::vacate`]), so it must not be read.
    pub const fn is_restoring(&self) -> bool {
        self.shared.restoring.is_some()
    }

    pub(crate) const fn snapshots_installed(&self) -> u64 {
        self.shared.counters.snapshots_installed
    }

    /// Whether it is quarantined: its state is wrong, and it serves no reads until a snapshot has replaced it.
    pub const fn is_quarantined(&self) -> bool {
        self.shared.is_quarantined
    }

    /// Whether its disk has lost entries that it may have acknowledged and has not recovered yet.
    pub fn is_recovering(&self) -> bool {
        log_repair::is_recovering(&self.shared)
    }

    /// Whether it was a member and has been removed.
    pub fn is_removed(&self) -> bool {
        self.membership.is_removed(&self.shared)
    }

    /// Whether another disk with its node ID has taken its place in the cluster. It requests to rejoin.
    pub fn is_displaced(&self) -> bool {
        self.membership.is_displaced(&self.shared)
    }

    /// Whether it has formed a cluster of one at an address that another cluster dials. It rejects all requests meanwhile.
    pub fn is_contested(&self) -> bool {
        self.contest.is_on(self.shared.now)
    }

    /// Whether it has to find the members of its cluster: it is a joining node and knows no address of a member.
    pub fn seeks_members(&self) -> bool {
        self.shared.seeks_members()
    }

    /// Returns the members, this one included, that may accept peers without TLS on an address other than loopback:
    /// those that announce it, and those that this server has not met since it started.
    pub fn members_accepting_plaintext(&self) -> Vec<NodeId> {
        self.membership.members_accepting_plaintext(&self.shared)
    }

    pub(crate) const fn leader_priority(&self) -> Option<u8> {
        self.priorities.own
    }

    /// The feature levels that its program supports.
    pub const fn supported_feature_levels(&self) -> FeatureLevels {
        self.membership.supported_feature_levels()
    }

    /// The feature level of the entries that it appends next.
    pub fn feature_level(&self) -> u32 {
        self.shared.feature_level()
    }

    /// The level of its program, while the applied entries are below that.
    pub fn awaited_level(&self) -> Option<u32> {
        Some(self.supported_feature_levels().supported).filter(|supported| *supported > self.shared.applied_level)
    }

    /// The members that keep the cluster from the highest feature level that this server supports.
    pub fn level_blocked(&self) -> Vec<LevelBlocked> {
        let by_comparison = |id| self.state_check.has_missed(id).then_some(LevelBlockedReason::NotCompared);
        self.membership.level_blocked(&self.shared, by_comparison)
    }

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

    /// Counters since its start.
    pub const fn counters(&self) -> &Counters {
        &self.shared.counters
    }

    /// How many commands this server has refused because of overload.
    pub const fn commands_shed(&self) -> u64 {
        self.requests.commands.admission.commands_shed()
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

    /// Cluster time, as estimated here. New sessions start at it.
    pub const fn cluster_time(&self) -> ClusterTime {
        self.shared.clock.now()
    }

    /// Where server `id` serves its clients, if a handshake has shown it.
    pub fn client_address(&self, id: NodeId) -> Option<&str> {
        self.membership.client_address(id)
    }
}
