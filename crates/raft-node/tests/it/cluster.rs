//! A cluster of replicas with real storages on in-memory disks. The test decides what is delivered, lost or synced,
//! which server crashes, and when time passes. Nothing else happens, so equal choices give equal runs.
//!
//! Links behave like TCP connections: directed, ordered, one for each pair of incarnations. Messages in flight still
//! arrive after their sender has crashed, followed by the end of the connection. Those to a crashed receiver are lost.

mod links;
mod members;
mod requests;
mod servers;
mod time;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::BytesMut;
use raft_core::{ClusterId, DiskId, Instant, NodeId, RoleName};
use raft_net::{LinkKind, Welcome};
use raft_node::{
    Answer, DiskCompletion, DiskJob, DiskQueue, FeatureLevels, NodeEvent, Outputs, PeerIdentity, PeerMessage, Replica,
    SnapshotDone, SnapshotJob, SnapshotWorker,
};
use raft_storage::{MemDisk, Storage};

pub(crate) use self::requests::{applied_at, followers, is_forward, link_with};
use crate::machine::List;

/// The default timeout of a request.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);

/// The ID of a server: `n(1)` is n1.
pub(crate) fn n(id: u64) -> NodeId {
    NodeId::new(id).unwrap()
}

/// The address where peers reach a server.
pub(crate) fn address_of(id: NodeId) -> String {
    format!("{id}:1")
}

/// The number of a request, which is also the number that its command appends.
pub(crate) type Request = u64;

/// A server: its disk, and its process if it is running.
pub(crate) struct Server {
    pub(crate) disk: MemDisk,
    pub(crate) listed: BTreeMap<NodeId, String>,
    /// Where a joining node looks for the members.
    pub(crate) known_members: Vec<NodeId>,
    pub(crate) running: Option<Running>,
    /// Simulates faulty memory: this number is added to the list when the server starts.
    pub(crate) memory_fault: Option<u64>,
    /// The feature levels that its program supports.
    pub(crate) levels: FeatureLevels,
    /// The events of all its incarnations.
    pub(crate) events: Vec<NodeEvent>,
}

pub(crate) struct Running {
    pub(crate) replica: Replica<List, Request>,
    storage: Storage<MemDisk>,
    pub(crate) identity: PeerIdentity,
    /// The servers that it has links to.
    pub(crate) peers: BTreeSet<NodeId>,
    pub(crate) jobs: Vec<DiskJob>,
    pub(crate) queue: DiskQueue,
    done: VecDeque<DiskCompletion>,
    snapshots: SnapshotWorker<MemDisk>,
    snapshot_jobs: VecDeque<SnapshotJob<List>>,
    snapshots_done: VecDeque<SnapshotDone<List>>,
}

/// A directed connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Link {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) kind: LinkKind,
    /// Counts the connections between the two servers.
    epoch: u64,
}

/// An item in flight on a connection.
enum Item {
    Frame(PeerIdentity, BytesMut),
    /// The sender has closed the connection, or has crashed.
    Closed,
}

/// The answer to a request, and the result of a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outcome {
    pub(crate) at: NodeId,
    pub(crate) answer: Answer,
    /// The list, if the request was a read.
    pub(crate) seen: Option<Vec<u64>>,
}

pub(crate) struct Cluster {
    pub(crate) now: Instant,
    pub(crate) servers: BTreeMap<NodeId, Server>,
    links: BTreeMap<Link, VecDeque<Item>>,
    /// Broken links that their senders have not noticed yet.
    broken: VecDeque<Link>,
    /// The current connection between two servers, if it is not the first.
    epochs: BTreeMap<(NodeId, NodeId), u64>,
    last_epoch: u64,
    /// Directed pairs that cannot reach each other: sending fails.
    pub(crate) cut: BTreeSet<(NodeId, NodeId)>,
    /// Links with a full queue: sending fails.
    pub(crate) full: BTreeSet<(NodeId, NodeId)>,
    /// Directed pairs whose handshakes are still in flight.
    pub(crate) unannounced: BTreeSet<(NodeId, NodeId)>,
    /// Paused processes: no time passes for them, and nothing arrives.
    pub(crate) paused: BTreeSet<NodeId>,
    /// Servers with a stalled disk.
    pub(crate) stalled: BTreeSet<NodeId>,
    /// Pending requests, and the servers that took them.
    pub(crate) waiting: BTreeMap<Request, NodeId>,
    pub(crate) outcomes: BTreeMap<Request, Outcome>,
    /// The requests whose outcomes no client has taken from here yet.
    pub(crate) newly_answered: BTreeSet<Request>,
    pub(crate) requests: u64,
    /// All messages that servers have sent.
    pub(crate) sent: Vec<(NodeId, NodeId, PeerMessage)>,
    /// Other addresses at which servers respond.
    pub(crate) moved: BTreeMap<String, NodeId>,
    /// The growth of the log that triggers a snapshot, for servers that start from now on.
    pub(crate) snapshot_threshold_bytes: u64,
    /// The pause between two rounds of scrubbing; likewise.
    pub(crate) scrub_interval: Duration,
    /// The limits on uncommitted and unsynced bytes; likewise.
    pub(crate) max_uncommitted_bytes: usize,
    pub(crate) max_unsynced_bytes: usize,
    draws: u128,
    seed: u64,
}

impl Server {
    /// A server with an empty disk that knows no members.
    pub(crate) fn new() -> Self {
        Self {
            disk: MemDisk::new(),
            listed: BTreeMap::new(),
            known_members: Vec::new(),
            running: None,
            memory_fault: None,
            levels: FeatureLevels::default(),
            events: Vec::new(),
        }
    }
}

impl Cluster {
    /// A cluster of `count` servers with empty disks. None is started.
    pub(crate) fn new(count: u64, seed: u64) -> Self {
        let listed: BTreeMap<NodeId, String> = (1..=count).map(n).map(|id| (id, address_of(id))).collect();
        let server = |id| (n(id), Server { listed: listed.clone(), ..Server::new() });
        Self {
            now: Instant(0),
            servers: (1..=count).map(server).collect(),
            links: BTreeMap::new(),
            broken: VecDeque::new(),
            epochs: BTreeMap::new(),
            last_epoch: 0,
            cut: BTreeSet::new(),
            full: BTreeSet::new(),
            unannounced: BTreeSet::new(),
            paused: BTreeSet::new(),
            stalled: BTreeSet::new(),
            waiting: BTreeMap::new(),
            outcomes: BTreeMap::new(),
            newly_answered: BTreeSet::new(),
            requests: 0,
            sent: Vec::new(),
            moved: BTreeMap::new(),
            snapshot_threshold_bytes: u64::MAX,
            scrub_interval: Duration::from_secs(3_600),
            max_uncommitted_bytes: 128 << 20,
            max_unsynced_bytes: 128 << 20,
            draws: u128::from(seed) << 64,
            seed,
        }
    }

    /// A cluster that has formed and elected a leader.
    pub(crate) fn formed(count: u64, seed: u64) -> Self {
        let mut cluster = Self::new(count, seed);
        cluster.start_all();
        cluster.settle();
        cluster
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.servers.keys().copied().collect()
    }

    pub(crate) fn server(&mut self, id: NodeId) -> &mut Server {
        self.servers.get_mut(&id).unwrap()
    }

    pub(crate) fn is_running(&self, id: NodeId) -> bool {
        self.servers[&id].running.is_some()
    }

    pub(crate) fn running(&self, id: NodeId) -> &Running {
        self.servers[&id].running.as_ref().expect("the server is running")
    }

    fn running_mut(&mut self, id: NodeId) -> &mut Running {
        self.server(id).running.as_mut().expect("the server is running")
    }

    pub(crate) fn replica(&self, id: NodeId) -> &Replica<List, Request> {
        &self.running(id).replica
    }

    // --- outputs -------------------------------------------------------------------------------------------------

    /// Calls `act` with a replica, and executes the outputs.
    pub(crate) fn with<R>(&mut self, id: NodeId, act: impl FnOnce(&mut Replica<List, Request>, Instant) -> R) -> R {
        let now = self.now;
        self.running_mut(id).replica.begin_iteration();
        let result = act(&mut self.running_mut(id).replica, now);
        self.flush(id);
        result
    }

    pub(crate) fn flush(&mut self, id: NodeId) {
        loop {
            let now = self.now;
            let outputs = self.running_mut(id).replica.flush(now);
            let Outputs { peers, messages, jobs, snapshot_jobs, answers, events } = outputs;
            if let Some(peers) = peers {
                self.running_mut(id).peers = peers.into_keys().collect();
            }
            let has_inquired = self.answer_inquiries(id);
            let has_jobs = !jobs.is_empty() || !snapshot_jobs.is_empty();
            if messages.is_empty() && !has_jobs && answers.is_empty() && events.is_empty() && !has_inquired {
                return;
            }
            for (to, message) in messages {
                self.send(id, to, message);
            }
            let server = self.server(id);
            server.events.extend(events);
            let running = server.running.as_mut().unwrap();
            running.jobs.extend(jobs);
            running.snapshot_jobs.extend(snapshot_jobs);
            for (request, answer) in answers {
                self.note_answer(id, request, answer);
            }
        }
    }

    /// Answers inquiries at once. Returns whether there were any.
    fn answer_inquiries(&mut self, id: NodeId) -> bool {
        let inquiries = self.running_mut(id).replica.take_inquiries();
        let has_inquired = !inquiries.is_empty();
        for inquiry in inquiries {
            let there = self.moved.get(&inquiry.address).copied();
            let there = there.or_else(|| self.ids().into_iter().find(|id| address_of(*id) == inquiry.address));
            let welcome = there.filter(|there| self.is_running(*there)).map(|there| {
                let Running { replica, identity, .. } = self.running(there);
                Welcome {
                    version: 1,
                    cluster: replica.cluster().map(|cluster| cluster.0),
                    id: there.as_u64(),
                    disk: identity.disk.0,
                    incarnation: identity.incarnation.0,
                    client_address: String::new(),
                    cluster_time_ns: 0,
                    leader: None,
                }
            });
            let now = self.now;
            self.running_mut(id).replica.handle_inquired(now, inquiry, welcome.as_ref());
        }
        has_inquired
    }

    fn note_answer(&mut self, at: NodeId, request: Request, answer: Answer) {
        assert_eq!(self.waiting.remove(&request), Some(at), "request {request} is answered once, where it was made");
        let seen = (answer == Answer::ReadReady).then(|| self.replica(at).machine().numbers.clone());
        let earlier = self.outcomes.insert(request, Outcome { at, answer, seen });
        assert_eq!(earlier, None, "request {request} is answered once");
        self.newly_answered.insert(request);
    }

    // --- state ---------------------------------------------------------------------------------------------------

    fn all_running(&self) -> impl Iterator<Item = &Replica<List, Request>> {
        let servers = self.servers.iter().filter(|(id, _)| !self.paused.contains(id));
        servers.filter_map(|(_, server)| server.running.as_ref()).map(|running| &running.replica)
    }

    /// The leader that every running server follows.
    pub(crate) fn agreed_leader(&self) -> Option<NodeId> {
        let mut leaders: BTreeSet<Option<NodeId>> = self.all_running().map(Replica::leader).collect();
        let leader = leaders.pop_first().flatten()?;
        let leads = self.is_running(leader)
            && !self.paused.contains(&leader)
            && self.replica(leader).status().role == Some(RoleName::Leader);
        (leaders.is_empty() && leads).then_some(leader)
    }

    pub(crate) fn leader(&self) -> NodeId {
        self.agreed_leader().expect("there is an agreed leader")
    }

    /// Some server that is not the leader.
    pub(crate) fn follower(&self) -> NodeId {
        let leader = self.leader();
        self.ids().into_iter().find(|&id| id != leader).unwrap()
    }

    /// The cluster IDs of the running servers.
    pub(crate) fn cluster_ids(&self) -> BTreeSet<Option<ClusterId>> {
        self.all_running().map(Replica::cluster).collect()
    }

    pub(crate) fn disk_id(&self, id: NodeId) -> DiskId {
        self.running(id).identity.disk
    }

    /// The log of a server, one event per line.
    pub(crate) fn logged(&self, id: NodeId) -> String {
        self.servers[&id].events.iter().map(|event| format!("{event}\n")).collect()
    }

    /// Runs until a request has its answer.
    #[track_caller]
    pub(crate) fn wait_for_answer(&mut self, request: Request) -> Answer {
        assert!(self.run_until(|cluster| cluster.answer(request).is_some()), "request {request} has no answer");
        self.answer(request).unwrap().clone()
    }

    pub(crate) fn answer(&self, request: Request) -> Option<&Answer> {
        self.outcomes.get(&request).map(|outcome| &outcome.answer)
    }

    /// The result of a read.
    pub(crate) fn read_result(&self, request: Request) -> &[u64] {
        self.outcomes[&request].seen.as_deref().unwrap_or_else(|| panic!("not a read: {:?}", self.outcomes[&request]))
    }
}
