//! The power of machines: their processes start and end, and their disks keep what was synced; the seed decides about the rest.

use kv_service::{ClientService, KvMachine, ServiceLimits, ServiceSettings};
use raft_core::{DiskId, Entry, Instant, LogIndex, Raft};
use raft_node::{FeatureLevels, StartError};
use raft_replica::disk::data_dir::DataDir;
use raft_replica::disk::queue::DiskQueue;
use raft_replica::guards::{Circumstance, Guard};
use raft_replica::replica::PeerIdentity;
use raft_replica::server::start::{Randomness, RecoveredServer};
use raft_storage::{Corruption, LogReader, OpenError, Unsynced};

use super::rot::HARD_STATE;
use super::{Event, World};
use crate::checkers::Violation;
use crate::coverage::Count;
use crate::disk::{Misdirected, SimDisk, is_in_blocks, is_reused, lose_partial_blocks, segments};
use crate::node::{Ambush, DiskState, KvServer, Process};
use crate::random::Random;
use crate::scenario::LATEST_LEVEL;
use crate::time::{SECONDS, Time};

impl World {
    pub(crate) fn plan_start(&mut self, node: usize, at: Time) {
        let machine = self.node_mut(node);
        if !machine.will_start {
            machine.will_start = true;
            self.schedule(at, Event::Start { node });
        }
    }

    /// Starts a server from its disk.
    pub(crate) fn start(&mut self, node: usize) {
        let seed = self.random.bits();
        let machine = self.node_mut(node);
        machine.will_start = false;
        if machine.process.is_some() || machine.is_off {
            return;
        }
        machine.starts += 1;
        // The operator makes room for more.
        machine.set_aside.extend(machine.disk.take_folders_set_aside());
        let misdirected = Misdirected::at(std::mem::take(&mut machine.misdirect));
        let was_to_misread = !misdirected.is_over();
        machine.disk.lose_writes(HARD_STATE, None);

        // Corruption is repaired in steps, and the disk may fail at each of them.
        let may_be_interrupted = self.node(node).disk_state == DiskState::Rotten && self.random.chance(400);
        if may_be_interrupted {
            let calls = self.random.below(60);
            self.fail_disk_after(node, calls);
        }

        // Recovery overwrites the old sectors that show it.
        let machine = self.node(node);
        let ends_in_reused_file = segments(&machine.disk).last().is_some_and(|last| is_reused(last));

        let disk = SimDisk::new(machine.disk.clone(), misdirected.clone()).with_times(machine.file_times.clone());
        let recovered = self.start_server(node, &disk, seed);

        let has_misread = was_to_misread && misdirected.is_over();
        misdirected.end();
        if has_misread {
            self.coverage.count(Count::Misdirected);
        }
        match recovered {
            Ok(recovered) => {
                if may_be_interrupted {
                    self.node(node).disk.heal();
                }
                self.coverage.add(Count::ReusedFile, ends_in_reused_file.into());
                self.begin_process(node, recovered, disk);
            }
            Err(error) => self.note_refused_start(node, &error),
        }
    }

    /// Takes the same two steps as a real node.
    pub(crate) fn start_server(
        &self,
        node: usize,
        disk: &SimDisk,
        seed: u64,
    ) -> Result<RecoveredServer<SimDisk, KvMachine, ClientService>, StartError> {
        let of_run = &self.scenario.settings;
        let settings = self.node(node).settings(&self.scenario);
        let ids = |stream| {
            let mut random = Random::new(seed, stream);
            Box::new(move || random.wide())
        };

        let limits = ServiceLimits {
            policy: of_run.policy,
            unwritten_bytes: of_run.unwritten_bytes,
            ..ServiceLimits::default()
        };
        let pinned_bytes = of_run.pinned_bytes;
        let service = ClientService::new(ServiceSettings { limits, pinned_bytes, ..ServiceSettings::default() });

        let machine = KvMachine::new().supporting(FeatureLevels::up_to(self.node(node).supported_level));
        let directory = DataDir::open(&settings.node, disk, ids(3), machine, of_run.log_place)?;
        let mut recovered =
            KvServer::start(settings, directory, service, Randomness { seed, ids: ids(4) }, Instant(0))?;
        recovered.server.check_invariants();
        Ok(recovered)
    }

    fn begin_process(
        &mut self,
        node: usize,
        recovered: RecoveredServer<SimDisk, KvMachine, ClientService>,
        disk: SimDisk,
    ) {
        let RecoveredServer { storage, snapshots, mut server, torn, damage } = recovered;
        // A deleted snapshot leaves no trace if the log reaches back to the beginning.
        let lacked_files = std::mem::take(&mut self.node_mut(node).lacks_files);
        let id = self.node(node).id;
        self.trace.line(self.now, || format!("{id} starts, incarnation {}", storage.incarnation().0));

        self.node_mut(node).note_restored(server.replica().machine().store());
        if torn.is_some() {
            self.coverage.count(Count::TornBatch);
        }
        if server.replica().raft().is_some_and(|raft| raft.snapshot().is_some()) {
            self.coverage.count(Count::StartFromSnapshot);
        }
        self.coverage.add(Count::RedisBatchRestored, server.replica().machine().redis().has_unfinished_batch().into());
        self.note_segments(node);
        let has_lost = damage.is_some() | lacked_files | std::mem::take(&mut self.node_mut(node).may_be_mended);
        self.note_corruption(node, storage.identity().disk, damage, server.replica().is_recovering());
        let verdict = self.checkers.levels.started(node, server.replica());
        self.require(
            verdict.map_err(|what| Violation::new("No server receives what its version does not support", what)),
        );
        let log = server.replica().raft().map(|raft| whole_log(raft, LogReader::new(disk.clone(), storage.identity())));
        let log = log.transpose().unwrap_or_else(|error| {
            self.require(Err(Violation::new("A log that was recovered can be read", format!("{id}: {error}"))));
            None
        });
        let is_in_memory = |raft: &Raft| raft.log().last_evicted() == raft.log().base().index;
        self.coverage.add(Count::StartWithEvicted, (!server.replica().raft().is_none_or(is_in_memory)).into());
        if !self.node(node).is_stray {
            let (checkers, log) = (&mut self.checkers, log.unwrap_or_default());
            let verdict = checkers.disks.recovered(node, server.replica(), &log, has_lost, &checkers.ledger);
            checkers.ledger.note_log_at_start(node, log);
            self.require(verdict);
        }
        self.checkers.begin(node);

        let identity = PeerIdentity { id, disk: storage.identity().disk, incarnation: storage.incarnation() };
        let number = self.node(node).starts;
        if !storage.has_space() {
            self.coverage.count(Count::StartFull);
        }
        let mut process = Box::new(Process {
            number,
            restored_at: server.replica().raft().and_then(|raft| raft.snapshot()).map(|_| self.now),
            password_jobs: server.with_service(|service, _| service.password_jobs()),
            server,
            search: Vec::new(),
            identity,
            peers: std::collections::BTreeMap::new(),
            reached: std::collections::BTreeMap::new(),
            started: self.now,
            inbox: std::collections::VecDeque::new(),
            will_step: false,
            wakeup: None,
            jobs: Vec::new(),
            working: None,
            queue: DiskQueue::new(&storage),
            will_look: false,
            disk_rounds: 0,
            snapshots,
            snapshot_jobs: std::collections::VecDeque::new(),
            is_busy_with_snapshots: false,
            log_reader: LogReader::new(disk, storage.identity()),
            log_reads: Vec::new(),
            archived: LogIndex(1),
            restores: 0,
            late_comparisons: Vec::new(),
            held_clock: None,
            restart_after: None,
            is_outdated: false,
            storage,
        });
        let clock = self.node(node).clock(self.now, self.now);
        self.first_step(node, &mut process, clock);
        self.plan_look(node, &mut process);
        self.plan_file_check(node, number);
        self.node_mut(node).process = Some(process);

        // The new disk ID has put an end to a rollback.
        if !self.node(node).is_stray {
            self.checkers.alarms.end(node, Circumstance::RolledBackDisk);
        }
    }

    /// The state of a corrupt disk after a server has started from it.
    fn note_corruption(&mut self, node: usize, disk: DiskId, damage: Option<Corruption>, is_recovering: bool) {
        let is_another = self.node_mut(node).disk_id.replace(disk).is_some_and(|before| before != disk);
        let was_emptied = std::mem::take(&mut self.node_mut(node).is_emptied);
        if is_another && !was_emptied {
            self.judge_guard(node, Guard::Erasure, &"it has a new disk ID");
        }

        let machine = self.node_mut(node);
        match (machine.disk_state, damage) {
            (DiskState::Rotten, _) if is_another => {
                machine.disk_state = DiskState::Wiped;
                self.checkers.wiped(node);
                self.coverage.count(Count::HardStateLost);
            }
            (DiskState::Rotten, None) => {
                machine.disk_state = if is_recovering { DiskState::Recovering } else { DiskState::Sound };
                self.coverage.count(Count::HarmlessCorruption);
            }
            (DiskState::Rotten, Some(_)) => {
                machine.disk_state = if is_recovering { DiskState::Recovering } else { DiskState::Sound };
                self.coverage.count(Count::CorruptionRepaired);
            }
            (DiskState::Sound | DiskState::Recovering | DiskState::Wiped, None) => {}
            (DiskState::Sound | DiskState::Recovering | DiskState::Wiped, Some(damage)) => {
                let what = format!("n{} finds what its disk has not lost: {damage}", node + 1);
                self.require(Err(Violation::new("A crash corrupts nothing", what)));
            }
        }
    }

    /// Counts what a recovery has read.
    fn note_segments(&mut self, node: usize) {
        let segments = segments(&self.node(node).disk);

        // A batch begins with its segment's ID, which is also in the header of the segment.
        let begins_batch = |bytes: &Vec<u8>| {
            let first_at = if is_in_blocks(bytes) { 4096 } else { 512 };
            bytes.get(40..56).is_some_and(|id| bytes.get(first_at..first_at + 16) == Some(id))
        };
        if segments.iter().any(|segment| is_in_blocks(segment)) {
            self.coverage.count(Count::Blocks);
        }
        if segments.len() > 1 {
            self.coverage.count(Count::SeveralSegments);
            if segments.last().is_some_and(|last| !begins_batch(last)) {
                self.coverage.count(Count::SegmentBoundary);
            }
        }
    }

    fn note_refused_start(&mut self, node: usize, error: &StartError) {
        let id = self.node(node).id;
        self.trace.line(self.now, || format!("{id} does not start: {error}"));
        self.judge_guard(node, Guard::of_refused_start(error), error);

        if matches!(error, StartError::FeatureLevel { .. }) {
            // A downgrade is impossible; the operator installs the previous version.
            self.coverage.count(Count::DowngradeRefused);
            self.node_mut(node).disk.heal();
            self.node_mut(node).supported_level = LATEST_LEVEL;
        } else if matches!(error, StartError::Storage(OpenError::Write(_))) {
            // The disk fails or is full; the operator starts the server again.
            self.coverage.count(Count::StartFailed);
            let machine = self.node_mut(node);
            machine.disk.heal();
            if machine.disk_state == DiskState::Rotten {
                machine.may_be_mended = true;
                self.coverage.count(Count::RepairInterrupted);
                if self.random.chance(400) {
                    let restart_after = self.random.between(SECONDS / 5, SECONDS);
                    self.lose_power(node, restart_after);
                    return;
                }
            }
        } else if self.node(node).lacks_files {
            // Too little is left to know the cluster. The operator empties the directory, as the error advises.
            return self.wipe(node, SECONDS);
        } else {
            let what = format!("{id} refuses to start though its disk lost nothing it had promised: {error}");
            self.require(Err(Violation::new("A crash corrupts nothing", what)));
            return;
        }
        let at = self.now + self.random.between(SECONDS / 5, SECONDS);
        self.plan_start(node, at);
    }

    /// Lets all writes to a disk fail after the next `calls`.
    pub(super) fn fail_disk_after(&mut self, node: usize, calls: u64) {
        self.node(node).disk.fail_after(calls);
        self.checkers.alarms.note(node, Circumstance::FailingDisk);
    }

    /// Notes that a disk has lost data.
    pub(super) fn note_rotten(&mut self, node: usize, cause: Circumstance) {
        self.node_mut(node).disk_state = DiskState::Rotten;
        self.checkers.alarms.note(node, cause);
    }

    /// The process ends; what it wrote and did not sync is still in the page cache.
    pub(crate) fn end_process(&mut self, node: usize) {
        let machine = self.node_mut(node);
        if machine.process.take().is_none() {
            return;
        }
        machine.paused_until = 0;
        machine.ambush = Ambush::None;
        machine.pause_after_clock = None;
        machine.crash_in_write = None;
        self.checkers.end(node);
        self.end_gateway(node);
        self.break_links_of(node);
    }

    /// The power fails. The server starts again after a while.
    pub(crate) fn lose_power(&mut self, node: usize, restart_after: Time) {
        let id = self.node(node).id;
        self.trace.line(self.now, || format!("{id} loses its power"));
        self.coverage.count(Count::Crash);
        if self.node(node).process.as_ref().is_some_and(|process| process.server.replica().raft().is_none()) {
            self.coverage.count(Count::FormationFault);
        }
        if self.node(node).process.as_ref().is_some_and(|process| process.store().is_applying()) {
            self.coverage.count(Count::CrashWithin);
        }
        self.end_process(node);
        let kept_per_mille = self.scenario.settings.kept_per_mille;
        let disk = self.node(node).disk.clone();
        let (random, coverage) = (&mut self.random, &mut self.coverage);
        lose_partial_blocks(&disk, || random.chance(500));
        disk.crash(|what, versions| {
            let is_kept = random.chance(kept_per_mille);
            coverage.count(match (what, is_kept) {
                (_, true) => Count::SectorKept,
                (Unsynced::Sector { .. }, false) => Count::SectorLost,
                (Unsynced::Size { .. }, false) => Count::SizeLost,
                (Unsynced::Name { .. }, false) => Count::NameLost,
            });
            if is_kept { 1 + random.index(versions) } else { 0 }
        });
        let at = self.now + restart_after;
        self.plan_start(node, at);
    }
}

/// The entries after a server's snapshot, from its disk as far as they are not in its memory.
fn whole_log(raft: &Raft, mut reader: LogReader<SimDisk>) -> Result<Vec<Entry>, OpenError> {
    let (log, covered) = (raft.log(), raft.snapshot().map_or(LogIndex(0), |snapshot| snapshot.last.index));
    let mut entries = Vec::new();
    for (mut first, last) in log.terms().collect::<Vec<_>>().into_iter().rev() {
        first.index = first.index.max(covered.next());
        while first.index <= last.index.min(log.last_evicted()) {
            let read = reader.read(first, last.index.min(log.last_evicted()), usize::MAX)?;
            first.index.0 += read.len() as u64;
            entries.extend(read);
        }
    }
    entries.extend(log.range(covered.next(), log.last_index()).cloned());
    Ok(entries)
}
