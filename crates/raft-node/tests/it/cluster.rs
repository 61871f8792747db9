//! The library's test cluster with a [`List`] on each server, and the requests of the tests.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use raft_core::{ClusterId, Configuration, DiskId, Instant, MemberRole, NodeId};
use raft_node::testing::Host;
pub(crate) use raft_node::testing::rig::{Link, Step, address_of};
use raft_node::testing::rig::{Probe, Program, Rig, ServerOf};
use raft_node::{Answer, FeatureLevels, MemberRequest, Members};
use raft_replica::disk::data_dir::LogPlace;
use raft_replica::messages::peer::PeerMessage;
use raft_replica::replica;
use raft_replica::replica::Settings;
use raft_replica::replica::work::Work;
use raft_replica::server::event::Event;
use raft_replica::server::waiter::Waiter;

use crate::machine::{List, command, costly_command, length_in};

/// The default timeout of a request.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);

/// The ID of a server: `n(1)` is n1.
pub(crate) fn n(id: u64) -> NodeId {
    NodeId::new(id).unwrap()
}

/// The number of a request, which is also the number that its command appends.
pub(crate) type Request = u64;

pub(crate) type Cluster = Rig<Lists>;

/// The answer to a request, and the result of a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outcome {
    pub(crate) at: NodeId,
    pub(crate) answer: Answer,
    /// The list, if the request was a read.
    pub(crate) seen: Option<Vec<u64>>,
}

/// What the servers are started with, and what they have done.
#[derive(Default)]
pub(crate) struct Lists {
    /// The feature levels that the program of a server supports.
    pub(crate) levels: BTreeMap<NodeId, FeatureLevels>,
    /// Simulates faulty memory: this number is added to the list when the server starts.
    pub(crate) memory_faults: BTreeMap<NodeId, u64>,
    /// The addresses that servers advertise explicitly.
    pub(crate) advertised: BTreeMap<NodeId, String>,
    pub(crate) stopwatch: Option<fn() -> std::time::Instant>,
    pub(crate) leader_priority: Option<u8>,
    /// Whether a server may stop to give up an outdated disk.
    pub(crate) may_discard_identity: bool,
    /// Pending requests, and the servers that took them.
    pub(crate) waiting: BTreeMap<Request, NodeId>,
    pub(crate) outcomes: BTreeMap<Request, Outcome>,
    /// The requests whose outcomes no client has taken from here yet.
    pub(crate) newly_answered: BTreeSet<Request>,
    pub(crate) requests: u64,
    /// All messages that servers have sent.
    pub(crate) sent: Vec<(NodeId, NodeId, PeerMessage)>,
}

impl Program for Lists {
    type Machine = List;
    type Service = Probe;

    fn launch(&mut self, id: NodeId, _: &Host) -> (List, Probe) {
        (List::supporting(self.levels.get(&id).copied().unwrap_or_default()), Probe::default())
    }

    fn configure(&mut self, settings: &mut Settings) {
        settings.stopwatch = self.stopwatch;
        settings.leader_priority = self.leader_priority;

        if let Some(address) = self.advertised.get(&settings.node.id) {
            settings.node.advertise_peer = Some(address.clone());
            settings.peer_address.clone_from(address);
        }
    }

    fn handle_start(&mut self, _: Instant, server: &mut ServerOf<Self>) {
        let fault = self.memory_faults.get(&server.replica().id());
        server.machine_mut().numbers.extend(fault);
    }

    fn handle_work(&mut self, _: Instant, server: &mut ServerOf<Self>, work: &Work<List>) {
        let at = server.replica().id();
        self.sent.extend(work.messages.iter().map(|(to, message)| (at, *to, message.clone())));
        for (request, answer) in server.with_service(|probe, _| std::mem::take(&mut probe.answers)) {
            assert_eq!(
                self.waiting.remove(&request),
                Some(at),
                "request {request} is answered once, where it was made"
            );
            let seen = (answer == Answer::ReadReady).then(|| server.replica().machine().numbers.clone());
            let earlier = self.outcomes.insert(request, Outcome { at, answer, seen });
            assert_eq!(earlier, None, "request {request} is answered once");
            self.newly_answered.insert(request);
        }
    }

    fn handle_crash(&mut self, _: Instant, id: NodeId) {
        self.waiting.retain(|_, at| *at != id);
    }

    fn handle_failure(&mut self, id: NodeId, error: raft_node::NodeError) {
        assert!(
            self.may_discard_identity && matches!(error, raft_node::NodeError::DiskOutdated),
            "{id} has stopped: {error}"
        );
    }
}

/// The methods of a [`Cluster`] that only these tests need.
pub(crate) trait WithLists {
    fn rig(&self) -> &Cluster;

    fn rig_mut(&mut self) -> &mut Cluster;

    /// A cluster of `count` servers with empty disks. None is started.
    fn stopped(count: u64, seed: u64) -> Cluster {
        let mut cluster = Rig::of(Lists::default(), count, seed);
        cluster.log_place = LogPlace::Memory;
        cluster.config.snapshot_threshold_bytes = u64::MAX;
        // Small, so that a snapshot takes several chunks and a lagging follower soon needs one.
        cluster.config.snapshot_chunk_bytes = 700;
        cluster.config.log_tail_bytes = 100;
        cluster
    }

    /// A cluster that has formed and elected a leader.
    fn formed(count: u64, seed: u64) -> Cluster {
        let mut cluster = Self::stopped(count, seed);
        cluster.start_all();
        cluster.settle();
        cluster
    }

    // --- state ---------------------------------------------------------------------------------------------------

    fn leader(&self) -> NodeId {
        self.rig().agreed_leader().expect("there is an agreed leader")
    }

    /// Some server that is not the leader.
    fn follower(&self) -> NodeId {
        self.rig().ids().into_iter().find(|&id| id != self.leader()).unwrap()
    }

    /// A server that leads, whether the others follow it or not.
    fn current_leader(&self) -> Option<NodeId> {
        let rig = self.rig();
        rig.ids().into_iter().find(|&id| rig.is_running(id) && rig.replica(id).leader() == Some(id))
    }

    /// The cluster IDs of the running servers.
    fn cluster_ids(&self) -> BTreeSet<Option<ClusterId>> {
        self.rig().awake().map(|id| self.rig().replica(id).cluster()).collect()
    }

    fn disk_id(&self, id: NodeId) -> DiskId {
        self.rig().running(id).identity.disk
    }

    fn configuration(&self, at: NodeId) -> &Configuration {
        self.rig().replica(at).configuration().expect("the cluster has formed")
    }

    fn is_voter_at(&self, at: NodeId, id: NodeId) -> bool {
        self.configuration(at).member_role(id) == Some(&MemberRole::Voter)
    }

    /// The log of a server, one event per line.
    fn logged(&self, id: NodeId) -> String {
        self.rig().servers[&id].events.iter().map(|event| format!("{event}\n")).collect()
    }

    // --- requests ------------------------------------------------------------------------------------------------

    fn note_request(&mut self, at: NodeId) -> Request {
        let lists = &mut self.rig_mut().program;
        lists.requests += 1;
        lists.waiting.insert(lists.requests, at);
        lists.requests
    }

    fn ask(&mut self, at: NodeId, request: replica::Request) -> Request {
        let number = self.note_request(at);
        let deadline = self.rig().now.after(TIMEOUT);
        self.rig_mut().request(at, number, request, deadline);
        number
    }

    /// Makes a request without flushing.
    fn queue(&mut self, at: NodeId, number: Request, request: replica::Request, timeout: Duration) {
        let deadline = self.rig().now.after(timeout);
        self.rig_mut().give(at, Event::Request { waiter: Waiter::Service(number), request, deadline });
    }

    /// Proposes the command for a new request without flushing, so that several commands form one batch.
    fn propose_with(&mut self, at: NodeId, timeout: Duration, command: impl FnOnce(Request) -> Bytes) -> Request {
        let request = self.note_request(at);
        self.queue(at, request, replica::Request::Propose(command(request)), timeout);
        request
    }

    fn propose_unflushed(&mut self, at: NodeId, timeout: Duration) -> Request {
        self.propose_with(at, timeout, command)
    }

    /// Proposes a command of at least `size_bytes`, without flushing.
    fn propose_padded(&mut self, at: NodeId, timeout: Duration, size_bytes: usize) -> Request {
        self.propose_with(at, timeout, |request| {
            let mut padded = command(request).to_vec();
            padded.resize(padded.len().max(size_bytes), 0);
            padded.into()
        })
    }

    /// Proposes a command of cost `effort`, without flushing.
    fn propose_costly(&mut self, at: NodeId, effort: u64) -> Request {
        self.propose_with(at, TIMEOUT, |request| costly_command(request, effort))
    }

    fn propose(&mut self, at: NodeId) -> Request {
        let request = self.propose_unflushed(at, TIMEOUT);
        self.rig_mut().flush(at);
        request
    }

    fn read(&mut self, at: NodeId) -> Request {
        let request = self.note_request(at);
        self.queue(at, request, replica::Request::Read, TIMEOUT);
        self.rig_mut().flush(at);
        request
    }

    /// Starts a local read that requires `revision`.
    fn read_local(&mut self, at: NodeId, revision: u64) -> Request {
        self.ask(at, replica::Request::ReadLocal { revision })
    }

    /// Requests a leadership transfer.
    fn transfer(&mut self, at: NodeId, to: Option<NodeId>) -> Request {
        self.ask(at, replica::Request::Transfer { to })
    }

    /// Requests a change of the membership.
    fn change(&mut self, at: NodeId, wanted: MemberRequest) -> Request {
        self.ask(at, replica::Request::ChangeMembership(wanted))
    }

    /// Adds a server at the leader, as a learner or as a voter.
    fn add(&mut self, id: NodeId, becomes_voter: bool) -> Request {
        let leader = self.current_leader().expect("there is a leader");
        self.change(leader, MemberRequest::Add { id, address: address_of(id), becomes_voter })
    }

    fn answer(&self, request: Request) -> Option<&Answer> {
        self.rig().program.outcomes.get(&request).map(|outcome| &outcome.answer)
    }

    /// The result of a read.
    fn read_result(&self, request: Request) -> &[u64] {
        let outcome = &self.rig().program.outcomes[&request];
        outcome.seen.as_deref().unwrap_or_else(|| panic!("not a read: {outcome:?}"))
    }

    // --- waiting -------------------------------------------------------------------------------------------------

    /// Runs until a request has its answer.
    #[track_caller]
    fn wait_for_answer(&mut self, request: Request) -> Answer {
        assert!(
            self.rig_mut().run_until(|cluster| cluster.answer(request).is_some()),
            "request {request} has no answer"
        );
        self.answer(request).unwrap().clone()
    }

    /// Writes commands at the leader, and waits until each is applied.
    #[track_caller]
    fn write(&mut self, count: usize) {
        for _ in 0..count {
            let request = self.propose(self.current_leader().expect("there is a leader"));
            applied_at(&self.wait_for_answer(request));
        }
    }

    /// Waits for a successful change, and returns the members.
    #[track_caller]
    fn wait_for_members(&mut self, request: Request) -> Members {
        let answer = self.wait_for_answer(request);
        let Answer::Members(members) = answer else { panic!("the members were not changed: {answer:?}") };
        members
    }

    /// Runs until a server other than `other` leads.
    #[track_caller]
    fn wait_for_other_leader(&mut self, other: NodeId) -> NodeId {
        let is_replaced = |cluster: &Cluster| cluster.current_leader().is_some_and(|leader| leader != other);
        assert!(self.rig_mut().run_until(is_replaced), "no other server leads");
        self.current_leader().unwrap()
    }

    /// Checks that a server catches up with the leader.
    #[track_caller]
    fn wait_until_caught_up(&mut self, id: NodeId) {
        self.rig_mut().run_for(Duration::from_secs(2));
        let leader = self.current_leader().expect("there is a leader");
        let numbers = |id| &self.rig().replica(id).machine().numbers;
        assert_eq!(numbers(id), numbers(leader), "{id} has what {leader} has");
    }

    // --- disks ---------------------------------------------------------------------------------------------------

    /// Fills the disk completely, the space of the ballast file included.
    fn fill_disk(&mut self, id: NodeId) {
        let disk = &self.rig().servers[&id].disk;
        disk.remove_durably("ballast");
        disk.set_capacity(Some(disk.used_bytes()));
    }

    /// Makes disk space available again.
    fn free_disk(&mut self, id: NodeId) {
        self.rig().servers[&id].disk.set_capacity(None);
    }
}

impl WithLists for Cluster {
    fn rig(&self) -> &Cluster {
        self
    }

    fn rig_mut(&mut self) -> &mut Cluster {
        self
    }
}

#[track_caller]
pub(crate) fn applied_at(answer: &Answer) -> u64 {
    let Answer::Applied(reply) = answer else { panic!("not applied: {answer:?}") };
    length_in(reply)
}

/// The link whose next message satisfies `is_it`.
#[track_caller]
pub(crate) fn link_with(cluster: &Cluster, is_it: impl Fn(&PeerMessage) -> bool) -> Link {
    let carries_it = |link: &Link| cluster.peek(*link).is_some_and(|message| is_it(&message));
    cluster.busy_links().into_iter().find(carries_it).expect("a matching message in flight")
}

pub(crate) fn is_forward(message: &PeerMessage) -> bool {
    matches!(message, PeerMessage::Forward { .. })
}

/// The two followers of a three-node cluster.
pub(crate) fn followers(cluster: &Cluster) -> [NodeId; 2] {
    let leader = cluster.leader();
    let others: Vec<NodeId> = cluster.ids().into_iter().filter(|&id| id != leader).collect();
    others.try_into().unwrap()
}
