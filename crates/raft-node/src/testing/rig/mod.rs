//! Servers with real storages on disks in memory. The caller decides what is delivered, lost or synced, which server crashes, and when
//! time passes. Nothing else happens, so equal choices give equal runs.
//!
//! This is the mechanism of [`Cluster`](super::Cluster). The tests of this workspace use it directly.

mod calls;
mod driver;
mod handshakes;
mod links;
mod probe;
mod processes;
mod steps;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use raft_core::{Instant, NodeId, PeerIdentity};
use raft_net::Frame;
use raft_replica::config::NodeConfig;
use raft_replica::disk::data_dir::LogPlace;
use raft_replica::disk::jobs::{DiskCompletion, DiskJob, MachineDone, MachineJob, SnapshotDone, SnapshotJob};
use raft_replica::disk::machine_worker::SnapshotFile;
use raft_replica::disk::queue::DiskQueue;
use raft_replica::disk::snapshot_worker::SnapshotWorker;
use raft_replica::error::NodeError;
use raft_replica::machine::StateMachine;
use raft_replica::messages::replies::ConnectionId;
use raft_replica::observe::event::NodeEvent;
use raft_replica::replica::work::Work;
use raft_replica::replica::{LogRead, Replica, Settings};
use raft_replica::server::Server;
use raft_replica::server::event::Event;
use raft_replica::server::service::Service;
use raft_replica::server::waiter::Waiter;
use raft_storage::{MIN_SEGMENT_BYTES, MemDisk, Storage};

pub use self::calls::Calls;
pub use self::links::Link;
pub use self::probe::Probe;
pub use self::steps::Step;
use super::host::Host;
pub use super::recording::Recording;

/// What runs on the servers of a rig, and observes them.
pub trait Program: Sized {
    /// The state machine.
    type Machine: StateMachine;
    /// The service.
    type Service: Service<Self::Machine>;

    /// Creates what a server is started with.
    fn launch(&mut self, id: NodeId, host: &Host) -> (Self::Machine, Self::Service);

    /// Changes the settings that a server is about to start with.
    fn configure(&mut self, _settings: &mut Settings) {}

    /// The server has recovered from its disk, and done nothing yet.
    fn handle_start(&mut self, _now: Instant, _server: &mut ServerOf<Self>) {}

    /// The server has returned a round of work, which is not done yet.
    fn handle_work(&mut self, _now: Instant, _server: &mut ServerOf<Self>, _work: &Work<Self::Machine>) {}

    /// The server is gone.
    fn handle_crash(&mut self, _now: Instant, _id: NodeId) {}

    /// The server stops, although its disks work. A crash follows.
    fn handle_failure(&mut self, id: NodeId, error: NodeError) {
        panic!("{id} has stopped: {error}");
    }
}

/// The server of a program.
pub type ServerOf<P> = Server<<P as Program>::Machine, <P as Program>::Service>;

/// Its events.
pub type EventOf<P> = Event<<P as Program>::Machine, WaiterOf<P>>;

/// What its service waits with.
pub type WaiterOf<P> = <<P as Program>::Service as Service<<P as Program>::Machine>>::Waiter;

/// Its replica.
pub type ReplicaOf<P> = Replica<<P as Program>::Machine, Waiter<<P as Program>::Machine, WaiterOf<P>>>;

/// The address where peers reach a server.
#[must_use]
pub fn address_of(id: NodeId) -> String {
    format!("{id}:1")
}

/// A server: its disks, and its process if it is running.
pub struct Site<P: Program> {
    /// Its data directory.
    pub disk: MemDisk,
    /// The files of its machine.
    pub host: Host,
    /// The members that it forms a cluster with.
    pub listed: BTreeMap<NodeId, String>,
    /// Where a joining node looks for the members.
    pub known_members: Vec<NodeId>,
    /// Its process.
    pub running: Option<Running<P>>,
    /// The events of all its incarnations.
    pub events: Vec<NodeEvent>,
}

/// A process, and the queues between its threads.
pub struct Running<P: Program> {
    /// All of its logic.
    pub server: ServerOf<P>,
    /// Its node ID, disk and incarnation.
    pub identity: PeerIdentity,
    /// The servers that it has links to, with their addresses.
    pub peers: BTreeMap<NodeId, String>,
    /// What it has sent to its clients.
    pub frames: Vec<(ConnectionId, Frame)>,
    /// The disk jobs that have not begun.
    pub jobs: Vec<DiskJob>,
    /// Those that wait for space.
    pub queue: DiskQueue,
    /// Whether it has stopped on request. It stays, so that a test can examine it.
    pub has_exited: bool,
    /// How far its clock is ahead of [`Rig::now`].
    clock_lead: Duration,
    /// Where it searches for members.
    search: Vec<String>,
    storage: Storage<MemDisk>,
    done: VecDeque<DiskCompletion>,
    snapshots: SnapshotWorker<MemDisk>,
    snapshot_jobs: VecDeque<SnapshotJob<P::Machine>>,
    snapshots_done: VecDeque<SnapshotDone<P::Machine>>,
    log_reads: VecDeque<LogRead>,
    machine_jobs: VecDeque<MachineJob>,
    snapshot_file: Option<SnapshotFile>,
    machine_done: VecDeque<MachineDone>,
}

/// See the [module](self).
pub struct Rig<P: Program> {
    /// What runs on the servers.
    pub program: P,
    /// The clock of all servers, unless [`Rig::advance_clock`] has put one ahead.
    pub now: Instant,
    /// The settings of the servers that start from now on, except for their IDs and addresses.
    pub config: NodeConfig,
    /// Where they keep their applied entries.
    pub log_place: LogPlace,
    /// The servers.
    pub servers: BTreeMap<NodeId, Site<P>>,
    /// Directed pairs that cannot reach each other: sending fails.
    pub cut: BTreeSet<(NodeId, NodeId)>,
    /// Links with a full queue: sending fails.
    pub full: BTreeSet<(NodeId, NodeId)>,
    /// Directed pairs whose handshakes are still in flight.
    pub unannounced: BTreeSet<(NodeId, NodeId)>,
    /// Paused processes: no time passes for them, and nothing arrives.
    pub paused: BTreeSet<NodeId>,
    /// Servers with a stalled disk.
    pub stalled: BTreeSet<NodeId>,
    /// Other addresses at which servers respond.
    pub moved: BTreeMap<String, NodeId>,
    /// Peers that the caller plays: it finds their messages in the work, and answers through [`Rig::give`].
    pub played: BTreeSet<NodeId>,
    links: links::Links,
    draws: u128,
    hosts: u64,
    seed: u64,
}

impl<P: Program> Rig<P> {
    /// Creates `count` servers with empty disks. None is started.
    pub fn of(program: P, count: u64, seed: u64) -> Self {
        let config = NodeConfig {
            segment_size_bytes: MIN_SEGMENT_BYTES,
            state_check_interval: Duration::from_secs(1),
            ..NodeConfig::alone("")
        };
        let mut rig = Self {
            program,
            now: Instant(0),
            config,
            log_place: LogPlace::Disk,
            servers: BTreeMap::new(),
            cut: BTreeSet::new(),
            full: BTreeSet::new(),
            unannounced: BTreeSet::new(),
            paused: BTreeSet::new(),
            stalled: BTreeSet::new(),
            moved: BTreeMap::new(),
            played: BTreeSet::new(),
            links: links::Links::default(),
            draws: u128::from(seed) << 64,
            hosts: 0,
            seed,
        };
        let listed: BTreeMap<_, _> = (1..=count).filter_map(NodeId::new).map(|id| (id, address_of(id))).collect();
        for id in listed.keys() {
            rig.add_joining_node(*id, &[]);
            rig.server(*id).listed.clone_from(&listed);
        }
        rig
    }

    /// Adds a server with an empty disk that joins through the servers at `known_members`. It is not started.
    pub fn add_joining_node(&mut self, id: NodeId, known_members: &[NodeId]) {
        let site = Site {
            disk: MemDisk::new(),
            host: self.new_host(id),
            listed: BTreeMap::new(),
            known_members: known_members.to_vec(),
            running: None,
            events: Vec::new(),
        };
        self.servers.insert(id, site);
    }

    /// Returns an empty host for the machine of server `id`.
    pub fn new_host(&mut self, id: NodeId) -> Host {
        self.hosts += 1;
        Host::new(format!("seed-{}-{id}-{}", self.seed, self.hosts))
    }

    /// The IDs of all servers.
    pub fn ids(&self) -> Vec<NodeId> {
        self.servers.keys().copied().collect()
    }

    /// Returns a server, which must exist.
    pub fn server(&mut self, id: NodeId) -> &mut Site<P> {
        self.servers.get_mut(&id).unwrap_or_else(|| panic!("there is no {id}"))
    }

    /// Whether the server exists, and has a process.
    pub fn is_running(&self, id: NodeId) -> bool {
        self.servers.get(&id).is_some_and(|site| site.running.is_some())
    }

    /// Returns the process of a server, which must be running.
    pub fn running(&self, id: NodeId) -> &Running<P> {
        let running = self.servers.get(&id).and_then(|site| site.running.as_ref());
        running.unwrap_or_else(|| panic!("{id} is not running"))
    }

    /// Likewise. [`Rig::flush`] executes what follows from a change.
    pub fn running_mut(&mut self, id: NodeId) -> &mut Running<P> {
        self.server(id).running.as_mut().unwrap_or_else(|| panic!("{id} is not running"))
    }

    /// Returns the replica of a server, which must be running.
    pub fn replica(&self, id: NodeId) -> &ReplicaOf<P> {
        self.running(id).server.replica()
    }

    /// The servers that are running and not paused.
    pub fn awake(&self) -> impl Iterator<Item = NodeId> {
        self.servers.keys().copied().filter(|id| self.is_running(*id) && !self.paused.contains(id))
    }

    /// The leader that all of these follow.
    pub fn agreed_leader(&self) -> Option<NodeId> {
        let leader = self.awake().find(|id| self.replica(*id).leader() == Some(*id))?;
        self.awake().all(|id| self.replica(id).leader() == Some(leader)).then_some(leader)
    }
}
