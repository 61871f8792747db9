//! How the processes of the servers begin and end.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use raft_core::{NodeId, PeerIdentity};
use raft_replica::config::NodeConfig;
use raft_replica::disk::data_dir::DataDir;
use raft_replica::disk::queue::DiskQueue;
use raft_replica::error::{NodeError, StartError};
use raft_replica::replica::Settings;
use raft_replica::server::Server;
use raft_replica::server::start::{Randomness, RecoveredServer};
use raft_storage::{MemDisk, RandomSource};

use super::{Program, Rig, Running, address_of};

impl<P: Program> Rig<P> {
    /// Starts a server on its disk.
    ///
    /// # Errors
    /// As a real node.
    pub fn try_start(&mut self, id: NodeId) -> Result<(), StartError> {
        let disk_ids = self.new_ids();
        let cluster_ids = self.new_ids();
        let seed = self.seed ^ (id.as_u64() << 32) ^ u64::from((self.draws >> 32) as u32);
        let randomness = Randomness { seed, ids: cluster_ids };

        let mut settings = self.settings_of(id);
        self.program.configure(&mut settings);

        let disk = self.server(id).disk.clone();
        let host = self.server(id).host.clone();
        let (machine, service) = self.program.launch(id, &host);
        let directory = DataDir::open(&settings.node, &disk, disk_ids, machine, self.log_place)?;

        let RecoveredServer { storage, snapshots, mut server, .. } =
            Server::start(settings, directory, service, randomness, self.now)?;
        self.program.handle_start(self.now, &mut server);

        self.server(id).running = Some(Running {
            server,
            identity: PeerIdentity { id, disk: storage.identity().disk, incarnation: storage.incarnation() },
            peers: BTreeMap::new(),
            frames: Vec::new(),
            jobs: Vec::new(),
            queue: DiskQueue::new(&storage),
            has_exited: false,
            search: Vec::new(),
            clock_lead: Duration::ZERO,
            storage,
            done: VecDeque::new(),
            snapshots,
            snapshot_jobs: VecDeque::new(),
            snapshots_done: VecDeque::new(),
            log_reads: VecDeque::new(),
            machine_jobs: VecDeque::new(),
            snapshot_file: None,
            machine_done: VecDeque::new(),
        });

        for other in self.ids() {
            self.open_links(id, other);
            if other != id && self.is_running(other) {
                self.announce(id, other);
                self.announce(other, id);
            }
        }
        self.flush(id);
        Ok(())
    }

    /// Returns a source of numbers that no other source gives.
    fn new_ids(&mut self) -> RandomSource {
        self.draws += 1 << 32;

        let mut last = self.draws;
        Box::new(move || {
            last += 1;
            last
        })
    }

    fn settings_of(&mut self, id: NodeId) -> Settings {
        let site = self.server(id);
        let cluster = site.listed.clone();
        let join = site.known_members.iter().copied().map(address_of).collect();

        let node = NodeConfig { id, listen: address_of(id), cluster, join, ..self.config.clone() };
        Settings { peer_address: address_of(id), ..Settings::of(node) }
    }

    /// Starts a server, and panics if it does not start.
    pub fn start(&mut self, id: NodeId) {
        self.try_start(id).unwrap_or_else(|error| panic!("{id} does not start: {error}"));
    }

    /// Starts the servers that are not running.
    pub fn start_all(&mut self) {
        for id in self.ids() {
            if !self.is_running(id) {
                self.start(id);
            }
        }
    }

    /// Cuts the power: the process ends, and `choose` returns how many of the unsynced versions of a sector or a name survive.
    pub fn crash_keeping(&mut self, id: NodeId, mut choose: impl FnMut(usize) -> usize) {
        let site = self.server(id);
        let Some(running) = site.running.take() else { return };
        // A database that is dropped would write what a power failure loses.
        site.host.disk.fail_after(0);
        drop(running);
        for disk in [&site.disk, &site.host.disk] {
            disk.crash(|_, versions| choose(versions));
        }
        self.close_links_of(id);
        self.program.handle_crash(self.now, id);
    }

    /// Cuts the power, and loses everything that was not synced.
    pub fn crash(&mut self, id: NodeId) {
        self.crash_keeping(id, |_| 0);
    }

    /// Replaces the disks by empty ones. The server must not be running.
    pub fn wipe(&mut self, id: NodeId) {
        assert!(!self.is_running(id), "{id} is running");
        self.server(id).host = self.new_host(id);
        self.server(id).disk = MemDisk::new();
    }

    /// Ends a process that cannot continue. That is expected if one of its disks was made to fail.
    pub(super) fn fail(&mut self, id: NodeId, mut error: NodeError) {
        let site = self.server(id);
        if matches!(error, NodeError::DiskOutdated)
            && let Err(failure) = raft_storage::internal::discard_identity(&mut site.disk)
        {
            error = failure.into();
        }

        let has_lost_power = site.disk.heal() | site.host.disk.heal();
        if !has_lost_power {
            self.program.handle_failure(id, error);
        }
        // The newest version of every other change survives.
        let mut is_kept = false;
        self.crash_keeping(id, |versions| {
            is_kept = !is_kept;
            if is_kept { versions } else { 0 }
        });
    }
}
