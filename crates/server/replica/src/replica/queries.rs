//! What drivers and services can ask a replica, by topic. `status` has the answers that are reports.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_core::{ClusterId, ClusterTime, Configuration, Instant, Log, LogIndex, NodeId, Raft, Snapshot};

use super::integrity::log_repair;
use super::membership::LevelBlockedReason;
use super::shared::hold::LeadershipHold;
use super::{LevelBlocked, Replica};
use crate::machine::StateMachine;
use crate::machine::feature_levels::FeatureLevels;
use crate::messages::answer::{Leadership, Members};
use crate::observe::counters::Counters;
use crate::observe::event::CatchUp;

impl<M: StateMachine, W> Replica<M, W> {
    // --- this server ------------------------------------------------------------------------------------------------

    /// This server's node ID.
    pub const fn id(&self) -> NodeId {
        self.shared.id()
    }

    /// The incarnation: which start of its data directory this is.
    pub const fn incarnation(&self) -> raft_core::Incarnation {
        self.shared.config.protocol.incarnation
    }

    /// The random number by which peers recognise this process.
    pub(crate) const fn process_number(&self) -> u64 {
        self.shared.process_number()
    }

    /// The state machine, up to the last entry applied here.
    pub const fn machine(&self) -> &M {
        &self.machine
    }

    pub(crate) const fn machine_mut(&mut self) -> &mut M {
        &mut self.machine
    }

    /// Counters since its start.
    pub const fn counters(&self) -> &Counters {
        &self.shared.counters
    }

    /// How many commands this server has refused because of overload.
    pub const fn commands_shed(&self) -> u64 {
        self.requests.commands.admission.commands_shed()
    }

    /// How long it waits for pending requests and a leadership transfer when it stops. They take a few round trips, so at least a
    /// second and the minimum election timeout; but only so long that a process can end within five seconds.
    pub(crate) fn drain_limit(&self) -> Duration {
        self.shared.config.protocol.election_timeout_min.clamp(Duration::from_secs(1), Duration::from_secs(3))
    }

    // --- the cluster ------------------------------------------------------------------------------------------------

    /// The cluster, once it has formed.
    pub const fn cluster(&self) -> Option<ClusterId> {
        match &self.shared.formed {
            Some(formed) => Some(formed.cluster),
            None => None,
        }
    }

    /// Cluster time, as estimated here. New sessions start at it.
    pub const fn cluster_time(&self) -> ClusterTime {
        self.shared.clock.now()
    }

    /// The configuration in effect, once the cluster has formed.
    pub fn configuration(&self) -> Option<&Configuration> {
        self.shared.configuration()
    }

    /// The members of the configuration in effect here; none before there is one.
    pub fn members(&self) -> Members {
        self.configuration().map_or_else(|| Members::of(&Configuration::default()), Members::of)
    }

    /// Where server `id` serves its clients, if a handshake has shown it.
    pub fn client_address(&self, id: NodeId) -> Option<&str> {
        self.membership.client_address(id)
    }

    /// Returns the members, this one included, that may accept peers without TLS on an address other than loopback:
    /// those that announce it, and those that this server has not met since it started.
    pub fn members_accepting_plaintext(&self) -> Vec<NodeId> {
        self.membership.members_accepting_plaintext(&self.shared)
    }

    /// Whether it has to find the members of its cluster: it is a joining node and knows no address of a member.
    pub(crate) fn seeks_members(&self) -> bool {
        self.shared.seeks_members()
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

    pub(crate) fn must_discard_identity(&self) -> bool {
        self.rollback_check.must_discard_identity(&self.shared)
    }

    // --- leadership -------------------------------------------------------------------------------------------------

    /// The leader, if known.
    pub fn leader(&self) -> Option<NodeId> {
        self.shared.leader()
    }

    /// Whether this server knows the leader.
    pub fn has_leader(&self) -> bool {
        self.leader().is_some()
    }

    /// The leader with its term, if known.
    pub fn leadership(&self) -> Option<Leadership> {
        self.shared.leadership()
    }

    /// The leader and its client address, if both are known and the leader is another server.
    pub fn leader_address(&self) -> Option<(NodeId, &str)> {
        let leader = self.leader().filter(|leader| *leader != self.id())?;
        Some((leader, self.client_address(leader)?))
    }

    /// The cluster time that the next command would be stamped with, if this server leads.
    pub fn leader_time(&self, now: Instant) -> Option<ClusterTime> {
        self.raft()?.leader_time(now)
    }

    pub(crate) const fn leader_priority(&self) -> Option<u8> {
        self.priorities.own
    }

    /// Whether this server leads and is transferring its leadership.
    pub fn is_transferring(&self) -> bool {
        self.shared.is_transferring()
    }

    /// Whether a transfer is in progress, or waits for a hold.
    pub fn wants_transfer(&self) -> bool {
        self.shared.wants_transfer()
    }

    /// Whether this leader is removing itself from the cluster, or waits for a hold to do so.
    pub fn is_removing_itself(&self) -> bool {
        self.membership.is_removing(self.shared.id())
    }

    /// Delays requested transfers, those to a preferred leader, and this leader's removal, until the result is dropped.
    pub fn hold_leadership(&self) -> LeadershipHold {
        self.shared.holds.add()
    }

    // --- the log ----------------------------------------------------------------------------------------------------

    /// The state of the protocol, once the cluster has formed.
    pub fn raft(&self) -> Option<&Raft> {
        self.shared.raft()
    }

    /// The log, once the cluster has formed.
    pub fn log(&self) -> Option<&Log> {
        self.raft().map(Raft::log)
    }

    /// The latest snapshot.
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.raft()?.snapshot()
    }

    pub(crate) const fn snapshots_installed(&self) -> u64 {
        self.shared.counters.snapshots_installed
    }

    /// The last entry that is on this server's disk.
    pub fn durable_index(&self) -> LogIndex {
        self.raft().map_or(LogIndex(0), Raft::durable_index)
    }

    /// The last committed entry.
    pub fn commit_index(&self) -> LogIndex {
        self.raft().map_or(LogIndex(0), Raft::commit_index)
    }

    /// The last applied entry.
    pub const fn applied_index(&self) -> LogIndex {
        self.shared.applied
    }

    /// Whether all entries of earlier terms are applied. Until then, the state of a new leader is outdated.
    pub fn has_applied_earlier_terms(&self) -> bool {
        let Some(raft) = self.raft() else { return false };

        let next = raft.log().position(self.applied_index().next());
        next.is_none_or(|next| next.term == raft.term())
    }

    /// For a leader: the followers that have replied within `max_silence`, each with the last entry that is on its disk.
    pub fn followers_in_contact(&self, now: Instant, max_silence: Duration) -> BTreeMap<NodeId, LogIndex> {
        let Some(raft) = self.raft() else { return BTreeMap::new() };
        let is_in_contact = |id| raft.silence_of(id, now).is_some_and(|silence| silence <= max_silence);
        raft.matched().into_iter().filter(|(id, _)| is_in_contact(*id)).collect()
    }

    // --- feature levels ---------------------------------------------------------------------------------------------

    /// The feature level of the entries that it appends next.
    pub fn feature_level(&self) -> u32 {
        self.shared.feature_level()
    }

    /// The feature levels that its program supports.
    pub const fn supported_feature_levels(&self) -> FeatureLevels {
        self.membership.supported_feature_levels()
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

    // --- health -----------------------------------------------------------------------------------------------------

    /// Whether its disk is full, so that it rejects writes.
    pub const fn is_disk_full(&self) -> bool {
        self.disk_full.is_full()
    }

    /// Whether its own disk is full, or those of too many others to commit a command.
    pub fn is_out_of_space(&self) -> bool {
        self.disk_full.is_out_of_space(&self.shared)
    }

    /// Whether its state machine is being restored from a leader's snapshot. The old state may be dropped already
    /// ([`vacate`](crate::machine::tuning::Tuning::vacate)), so it must not be read.
    pub const fn is_restoring(&self) -> bool {
        self.shared.restoring.is_some()
    }

    /// Whether it is quarantined: its state is wrong, and it serves no reads until a snapshot has replaced it.
    pub const fn is_quarantined(&self) -> bool {
        self.shared.is_quarantined
    }

    /// Whether its disk has lost entries that it may have acknowledged and has not recovered yet.
    pub fn is_recovering(&self) -> bool {
        log_repair::is_recovering(&self.shared)
    }

    /// For how long this server has known of uncommitted entries without seeing a commit, once that exceeds five seconds and the
    /// maximum election timeout. Writes through it most likely time out.
    pub fn commit_stall(&self) -> Option<Duration> {
        self.catch_ups.commit_stall(&self.shared)
    }

    /// If this server leads: the reachable members that have lacked committed entries for a second or more.
    pub fn catching_up(&self) -> Vec<CatchUp> {
        self.catch_ups.list(&self.shared)
    }

    /// The folders in its data directory that hold what it has given up.
    pub fn folders_set_aside(&self) -> Vec<String> {
        self.fork_check.notices.folders_set_aside()
    }
}
