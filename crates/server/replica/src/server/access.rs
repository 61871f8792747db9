//! What a service may ask of its node, by name. Links, jobs and timers are not among it.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use raft_core::{ClusterId, ClusterTime, Configuration, Instant, Log, LogIndex, NodeId, Raft, Snapshot, Term};

use super::waiter::Waiter;
use crate::machine::StateMachine;
use crate::machine::feature_levels::FeatureLevels;
use crate::messages::answer::{CopyCursor, Leadership, Members};
use crate::observe::event::CatchUp;
use crate::observe::trouble::Trouble;
use crate::replica::{ClientName, LevelBlocked, LogCopy, MemberRequest, NEVER, Replica, Request, Status};

/// A service's access to its node.
#[derive(Debug)]
pub struct Access<'a, M: StateMachine, W> {
    replica: &'a mut Replica<M, Waiter<M, W>>,
}

impl<'a, M: StateMachine, W> Access<'a, M, W> {
    pub(super) const fn to(replica: &'a mut Replica<M, Waiter<M, W>>) -> Self {
        Self { replica }
    }

    /// Proposes `command`, to be applied by `deadline`.
    pub fn propose(&mut self, waiter: W, command: Bytes, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::Propose(command), deadline);
    }

    /// Requests a linearizable read of the state machine by `deadline`.
    pub fn read(&mut self, waiter: W, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::Read, deadline);
    }

    /// The same before a backup, which is possible even while the replicas' states differ.
    pub fn read_for_copy(&mut self, waiter: W, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::ReadForCopy, deadline);
    }

    /// Starts a lease read: returns the term if this leader's lease allows to read the state machine at once. To be
    /// confirmed with [`Access::lease`] after the read, by the clock of [`turn`](crate::server::service::Service::turn).
    pub fn use_lease(&mut self, now: Instant) -> Option<Term> {
        self.replica.use_lease(now)
    }

    /// The term in which this server leads, if its lease holds at `now`. A lease read is valid only if this is still
    /// the term of [`Access::use_lease`] afterwards: the process may be suspended between any two steps.
    pub fn lease(&self, now: Instant) -> Option<Term> {
        self.replica.lease(now)
    }

    /// Requests a local read by `deadline`: of this server's state machine, once it has reached `revision`.
    pub fn read_local(&mut self, waiter: W, revision: u64, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::ReadLocal { revision }, deadline);
    }

    /// Queues other work among the reads, so that it delays no heartbeat either
    /// ([`last_effort`](crate::server::service::Service::last_effort)). The answer is [`ReadReady`](crate::messages::answer::Answer::ReadReady).
    pub fn defer(&mut self, waiter: W) {
        self.replica.defer(Waiter::Service(waiter));
    }

    /// Transfers leadership to `to`, or to the most up-to-date follower (§3.10). Answered once the new leader is known,
    /// by `deadline`.
    pub fn transfer(&mut self, now: Instant, waiter: W, to: Option<NodeId>, deadline: Instant) {
        self.replica.note_time(now);
        self.replica.handle_request(Waiter::Service(waiter), Request::Transfer { to }, deadline);
    }

    /// Requests a change of the membership by `deadline` (§4). Only the leader takes changes.
    pub fn change_membership(&mut self, now: Instant, waiter: W, request: MemberRequest, deadline: Instant) {
        self.replica.note_time(now);
        self.replica.handle_request(Waiter::Service(waiter), Request::ChangeMembership(request), deadline);
    }

    /// Starts a copy of this server's state as it is, or as it was at index `covers` or later. The answer is its first
    /// piece, or that a snapshot is pending.
    pub fn copy_state(&mut self, now: Instant, waiter: W, covers: Option<LogIndex>) {
        self.replica.note_time(now);
        self.replica.handle_request(Waiter::Service(waiter), Request::CopyState { covers }, NEVER);
    }

    /// Requests the next piece of a copy.
    pub fn continue_copy(&mut self, now: Instant, waiter: W, place: CopyCursor) {
        self.replica.note_time(now);
        self.replica.handle_request(Waiter::Service(waiter), Request::ContinueCopy(place), NEVER);
    }

    /// Whether this server was removed from the cluster, as far as it knows.
    pub fn is_removed(&self) -> bool {
        self.replica.is_removed()
    }

    /// Whether this server is quarantined: its state diverged, is not restored yet, and must not be read.
    pub fn is_quarantined(&self) -> bool {
        self.replica.is_quarantined()
    }

    /// Whether the state machine is being replaced by a leader's snapshot, and must not be read.
    pub fn is_restoring(&self) -> bool {
        self.replica.is_restoring()
    }

    /// Whether this server knows the leader.
    pub fn has_leader(&self) -> bool {
        self.replica.leader().is_some()
    }

    /// The cluster time that the next command would be stamped with, if this server leads.
    pub fn leader_time(&self, now: Instant) -> Option<ClusterTime> {
        self.replica.raft()?.leader_time(now)
    }

    /// The members of the configuration in effect here; none before there is one.
    pub fn members(&self) -> Members {
        self.replica.configuration().map_or_else(|| Members::of(&Configuration::default()), Members::of)
    }

    /// The state machine, up to the last entry applied here.
    pub fn machine(&self) -> &M {
        self.replica.machine()
    }

    /// The status of this server and the cluster.
    pub fn status(&self) -> Status {
        self.replica.status()
    }

    /// The leader and its client address, if both are known and the leader is another server.
    pub fn leader_address(&self) -> Option<(NodeId, &str)> {
        let leader = self.replica.leader().filter(|leader| *leader != self.replica.id())?;
        Some((leader, self.replica.client_address(leader)?))
    }
}

/// What only the services of this workspace need. It is not covered by the promise of compatibility.
impl<M: StateMachine, W> Access<'_, M, W> {
    // --- the cluster ---------------------------------------------------------------------------------------------

    /// This server's node ID.
    pub fn id(&self) -> NodeId {
        self.replica.id()
    }

    /// The cluster, once it has formed.
    pub fn cluster(&self) -> Option<ClusterId> {
        self.replica.cluster()
    }

    /// Cluster time, as estimated here.
    pub const fn cluster_time(&self) -> ClusterTime {
        self.replica.cluster_time()
    }

    /// The configuration in effect, once the cluster has formed.
    pub fn configuration(&self) -> Option<&Configuration> {
        self.replica.configuration()
    }

    /// Where server `id` serves its clients, if a handshake has shown it.
    pub fn client_address(&self, id: NodeId) -> Option<&str> {
        self.replica.client_address(id)
    }

    /// Whether another disk has taken this server's place.
    pub fn is_displaced(&self) -> bool {
        self.replica.is_displaced()
    }

    /// The members that may accept peers without TLS from other machines.
    pub fn members_accepting_plaintext(&self) -> Vec<NodeId> {
        self.replica.members_accepting_plaintext()
    }

    // --- leadership ----------------------------------------------------------------------------------------------

    /// The leader, if known.
    pub fn leader(&self) -> Option<NodeId> {
        self.replica.leader()
    }

    /// The leader with its term, if known.
    pub fn leadership(&self) -> Option<Leadership> {
        self.replica.leadership()
    }

    /// Whether this server is transferring its leadership.
    pub fn is_transferring(&self) -> bool {
        self.replica.is_transferring()
    }

    /// Whether a transfer is in progress, or waits for a hold.
    pub fn wants_transfer(&self) -> bool {
        self.replica.wants_transfer()
    }

    /// See [`Replica::is_removing_itself`].
    pub fn is_removing_itself(&self) -> bool {
        self.replica.is_removing_itself()
    }

    /// Until when the lease shows that the state machine has all that is committed.
    pub fn up_to_date_until(&self) -> Option<Instant> {
        self.replica.up_to_date_until()
    }

    /// Renews the lease, if that is due.
    pub fn renew_lease(&mut self) {
        self.replica.renew_lease();
    }

    // --- the log -------------------------------------------------------------------------------------------------

    /// Like [`Access::propose`], for a client that has given the request this number.
    pub fn propose_for(&mut self, waiter: W, client: ClientName, number: u64, command: Bytes, deadline: Instant) {
        self.replica.handle_request(Waiter::Service(waiter), Request::ProposeFor { client, number, command }, deadline);
    }

    /// Refuses the command with this number, or all, of a client that has stopped waiting, unless it is in a log.
    pub fn withdraw(&mut self, client: ClientName, number: Option<u64>) {
        self.replica.withdraw(client, number);
    }

    /// The log, once the cluster has formed.
    pub fn log(&self) -> Option<&Log> {
        self.replica.raft().map(Raft::log)
    }

    /// The latest snapshot.
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.replica.raft()?.snapshot()
    }

    /// The last entry that is on this server's disk.
    pub fn durable_index(&self) -> LogIndex {
        self.replica.raft().map_or(LogIndex(0), Raft::durable_index)
    }

    /// For a leader: the followers that have replied within `max_silence`, each with the last entry that is on its disk.
    pub fn followers_in_contact(&self, now: Instant, max_silence: Duration) -> BTreeMap<NodeId, LogIndex> {
        let Some(raft) = self.replica.raft() else { return BTreeMap::new() };
        let is_in_contact = |id| raft.silence_of(id, now).is_some_and(|silence| silence <= max_silence);
        raft.matched().into_iter().filter(|(id, _)| is_in_contact(*id)).collect()
    }

    /// The last committed entry.
    pub fn commit_index(&self) -> LogIndex {
        self.replica.raft().map_or(LogIndex(0), Raft::commit_index)
    }

    /// The last applied entry.
    pub fn applied_index(&self) -> LogIndex {
        self.replica.applied_index()
    }

    /// Whether all entries of earlier terms are applied. Until then, the state of a new leader is outdated.
    pub fn has_applied_earlier_terms(&self) -> bool {
        let Some(raft) = self.replica.raft() else { return false };

        let next = raft.log().position(self.applied_index().next());
        next.is_none_or(|next| next.term == raft.term())
    }

    /// Returns the applied entries after `after`.
    pub fn copy_log(&mut self, after: LogIndex) -> LogCopy {
        self.replica.copy_log(after)
    }

    // --- feature levels ------------------------------------------------------------------------------------------

    /// The feature level of the entries that are appended next.
    pub fn feature_level(&self) -> u32 {
        self.replica.feature_level()
    }

    /// The feature levels that this server's program supports.
    pub fn supported_feature_levels(&self) -> FeatureLevels {
        self.replica.supported_feature_levels()
    }

    /// The members that keep the cluster from the highest of those.
    pub fn level_blocked(&self) -> Vec<LevelBlocked> {
        self.replica.level_blocked()
    }

    /// Lets a leader compare the states within a second, after which it can raise the level.
    pub fn compare_states_soon(&mut self) {
        self.replica.compare_states_soon();
    }

    // --- health --------------------------------------------------------------------------------------------------

    /// Whether this server's disk is full.
    pub fn is_disk_full(&self) -> bool {
        self.replica.is_disk_full()
    }

    /// Whether its disk is full, or those of too many others to commit a command.
    pub fn is_out_of_space(&self) -> bool {
        self.replica.is_out_of_space()
    }

    /// Why this server cannot serve its clients, if it cannot.
    pub fn trouble(&self) -> Option<Trouble> {
        self.replica.trouble()
    }

    /// The folders that hold what it has given up. For `kv-service`; not covered by the compatibility promise.
    pub fn folders_set_aside(&self) -> Vec<String> {
        self.replica.folders_set_aside()
    }

    /// For how long this server has known no leader. For `kv-service`; not covered by the compatibility promise.
    pub fn time_without_leader(&self) -> Option<Duration> {
        self.replica.time_without_leader()
    }

    /// Why the state of a typed machine can have no snapshot, if it cannot.
    pub fn snapshot_flaw(&self) -> Option<&str> {
        self.replica.snapshot_flaw().or(self.replica.snapshot_failure())
    }

    /// For how long nothing has been committed, once that is too long.
    pub fn commit_stall(&self) -> Option<Duration> {
        self.replica.commit_stall()
    }

    /// If this server leads: the members that are behind.
    pub fn catching_up(&self) -> Vec<CatchUp> {
        self.replica.catching_up()
    }

    /// Returns recorded events for the live view.
    pub fn read_events(&mut self, now: Instant, request: raft_view::Request) -> Vec<raft_view::Event> {
        self.replica.read_events(now, request)
    }
}
