//! Processes and disks: start, crash, and the jobs of the disks.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use raft_core::NodeId;
use raft_net::Announcement;
use raft_node::{DiskCompletion, DiskQueue, PeerIdentity, Replica, ReplicaConfig, SnapshotWorker, StartError};
use raft_storage::{MIN_SEGMENT_BYTES, MemDisk, Options, Storage};

use super::{Cluster, Running, address_of};
use crate::machine::List;

impl Cluster {
    /// Starts a server on its disk.
    pub(crate) fn try_start(&mut self, id: NodeId) -> Result<(), StartError> {
        self.draws += 1 << 32;
        let mut draws = self.draws;
        let random = move || {
            draws += 1;
            draws
        };
        let server = self.server(id);
        let (found, supported) = (raft_storage::feature_level(server.disk.clone())?, server.levels.supported);
        if found > supported {
            return Err(StartError::FeatureLevel { found, supported });
        }
        let options = Options { node: id, segment_size_bytes: MIN_SEGMENT_BYTES, random: Box::new(random) };
        let (storage, recovered) = Storage::open(server.disk.clone(), options)?;
        let (disk, incarnation) = (storage.identity().disk, storage.incarnation());
        let listed = server.listed.clone();
        let seed = self.seed ^ (id.as_u64() << 32) ^ incarnation.0;
        let mut protocol = raft_core::Config::new(id, disk, incarnation, seed);
        // Small, so that a snapshot takes several chunks and a lagging follower soon needs one.
        (protocol.snapshot_chunk_bytes, protocol.log_tail_bytes) = (700, 100);
        protocol.max_uncommitted_bytes = self.max_uncommitted_bytes;
        protocol.max_unsynced_bytes = self.max_unsynced_bytes;
        let config = ReplicaConfig {
            disk,
            listed,
            address: address_of(id),
            protocol,
            snapshot_threshold_bytes: self.snapshot_threshold_bytes,
            state_check_interval: Duration::from_secs(1),
            scrub_interval: self.scrub_interval,
        };
        let mut snapshots = SnapshotWorker::new(self.servers[&id].disk.clone(), storage.identity());
        let mut machine = match &recovered.snapshot {
            Some(snapshot) => snapshots.restore(snapshot.last)?,
            None => List::default(),
        };
        machine.numbers.extend(self.servers[&id].memory_fault);
        let restored = raft_core::Restored {
            hard_state: recovered.hard_state,
            snapshot: recovered.snapshot,
            base: recovered.base,
            entries: recovered.entries,
            ..raft_core::Restored::default()
        };
        let mut replica = Replica::new(config, storage.formation(), restored, recovered.remains, machine, self.now)?;
        replica.support_feature_levels(self.servers[&id].levels);
        replica.share_voted_disks(storage.voted_disks());
        replica.make_inquiries();
        if !storage.has_space() {
            replica.handle_disk(self.now, DiskCompletion::Full);
        }
        let queue = DiskQueue::new(&storage);
        let identity = PeerIdentity { id, disk, incarnation };
        let running = Running {
            replica,
            storage,
            identity,
            peers: BTreeSet::new(),
            jobs: Vec::new(),
            queue,
            done: VecDeque::new(),
            snapshots,
            snapshot_jobs: VecDeque::new(),
            snapshots_done: VecDeque::new(),
        };
        self.server(id).running = Some(running);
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

    /// Delivers the announcement in the handshake of a link from `from` to `to`.
    pub(crate) fn announce(&mut self, from: NodeId, to: NodeId) {
        if self.unannounced.contains(&(from, to)) {
            return;
        }
        let (identity, levels) = (self.running(from).identity, self.servers[&from].levels);
        let mut announced = Announcement::of_level(levels.supported).with_raise_to(levels.raise_to);
        // n2 gets the chunks of a snapshot one at a time, as an earlier release does.
        announced.link_version = u32::from(from.as_u64() != 2);
        self.running_mut(to).replica.note_announced(identity, announced);
    }

    pub(crate) fn start(&mut self, id: NodeId) {
        self.try_start(id).unwrap_or_else(|error| panic!("{id} does not start: {error}"));
    }

    pub(crate) fn start_all(&mut self) {
        for id in self.ids() {
            if !self.is_running(id) {
                self.start(id);
            }
        }
    }

    /// Cuts the power: the process ends, and `choose` returns how many of a file's unsynced versions survive.
    pub(crate) fn crash_keeping(&mut self, id: NodeId, mut choose: impl FnMut(usize) -> usize) {
        let server = self.server(id);
        if server.running.take().is_some() {
            server.disk.crash(|_, versions| choose(versions));
            self.close_links_of(id);
            self.waiting.retain(|_, at| *at != id);
        }
    }

    /// Cuts the power, and loses everything that was not synced.
    pub(crate) fn crash(&mut self, id: NodeId) {
        self.crash_keeping(id, |_| 0);
    }

    /// Replaces the disk by an empty one. The server must not be running.
    pub(crate) fn wipe(&mut self, id: NodeId) {
        assert!(!self.is_running(id));
        self.server(id).disk = MemDisk::new();
    }

    /// Runs all waiting disk jobs. If the disk fails, the process ends (rule 1).
    pub(crate) fn run_disk_jobs(&mut self, id: NodeId) {
        let running = self.running_mut(id);
        let jobs = std::mem::take(&mut running.jobs);
        match running.queue.run_jobs(&mut running.storage, jobs) {
            Ok(done) => running.done.extend(done),
            Err(_) => self.crash(id),
        }
    }

    /// Fills the disk completely, the space of the ballast file included.
    pub(crate) fn fill_disk(&mut self, id: NodeId) {
        let disk = &self.server(id).disk;
        disk.remove_durably("ballast");
        disk.set_capacity(Some(disk.used_bytes()));
    }

    /// Makes disk space available again.
    pub(crate) fn free_disk(&mut self, id: NodeId) {
        self.server(id).disk.set_capacity(None);
    }

    /// Retries the jobs that wait for space, as the disk thread does once a second.
    pub(crate) fn retry_waiting_jobs(&mut self, id: NodeId) {
        let running = self.running_mut(id);
        running.done.extend(running.queue.retry(&mut running.storage).expect("the disk works"));
    }

    /// Runs one snapshot job.
    pub(crate) fn run_snapshot_job(&mut self, id: NodeId) {
        let running = self.running_mut(id);
        if let Some(job) = running.snapshot_jobs.pop_front() {
            running.snapshots_done.extend(running.snapshots.work(job).expect("a snapshot can be restored"));
        }
    }

    /// Reports a finished snapshot job to the replica.
    pub(crate) fn deliver_snapshot_report(&mut self, id: NodeId) {
        let now = self.now;
        let running = self.running_mut(id);
        if let Some(done) = running.snapshots_done.pop_front() {
            running.replica.handle_snapshot(now, done);
            self.flush(id);
        }
    }

    pub(crate) fn has_snapshot_job(&self, id: NodeId) -> bool {
        let running = self.servers[&id].running.as_ref();
        !self.stalled.contains(&id) && running.is_some_and(|running| !running.snapshot_jobs.is_empty())
    }

    pub(crate) fn has_snapshot_report(&self, id: NodeId) -> bool {
        let running = self.servers[&id].running.as_ref();
        !self.paused.contains(&id) && running.is_some_and(|running| !running.snapshots_done.is_empty())
    }

    /// Reports a finished disk job to the replica.
    pub(crate) fn deliver_disk_report(&mut self, id: NodeId) {
        let now = self.now;
        let running = self.running_mut(id);
        if let Some(done) = running.done.pop_front() {
            running.replica.handle_disk(now, done);
            self.flush(id);
        }
    }

    pub(crate) fn has_disk_jobs(&self, id: NodeId) -> bool {
        let running = self.servers[&id].running.as_ref();
        !self.stalled.contains(&id) && running.is_some_and(|running| !running.jobs.is_empty())
    }

    pub(crate) fn has_disk_report(&self, id: NodeId) -> bool {
        let running = self.servers[&id].running.as_ref();
        !self.paused.contains(&id) && running.is_some_and(|running| !running.done.is_empty())
    }
}
