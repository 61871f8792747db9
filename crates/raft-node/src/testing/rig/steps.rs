//! What the threads and links of the servers do next, and the clock.

use std::time::Duration;

use raft_core::{Instant, NodeId};
use raft_replica::disk::jobs::{MachineDone, MachineJob};
use raft_replica::disk::machine_worker::{MachineWorker, Progress};
use raft_replica::error::NodeError;
use raft_replica::machine::kind::durable_of;
use raft_replica::replica::Completion;
use raft_replica::server::event::Event;
use raft_storage::internal::FileCheck;
use raft_storage::{LogReader, WriteError};

use super::{Link, Program, Rig};

/// So many steps at one instant are a loop.
const MAX_STEPS_AT_ONCE: usize = 1_000_000;
/// How long [`Rig::run_until`] waits.
const PATIENCE: Duration = Duration::from_secs(60);

/// One thing that can happen without time passing. A job and the report of its result are two.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// A sender notices that its link has broken.
    BrokenLink,
    /// The next item of a connection arrives.
    Deliver(Link),
    /// All waiting jobs of the log are done.
    DiskJobs(NodeId),
    /// The server learns of one of them.
    DiskReport(NodeId),
    /// A job for the snapshots' files is done.
    SnapshotJob(NodeId),
    /// The server learns of one of them.
    SnapshotReport(NodeId),
    /// Evicted entries are read back.
    LogRead(NodeId),
    /// A durable machine applies, syncs or imports; or the app of a typed one is encoded or hashed.
    MachineJob(NodeId),
    /// Its checkpoint or export is written.
    MachineFile(NodeId),
    /// The server learns of one of them.
    MachineReport(NodeId),
}

impl<P: Program> Rig<P> {
    /// The steps that are possible now, in the order in which [`Rig::step`] prefers them.
    pub fn steps(&self) -> impl Iterator<Item = Step> {
        let ids = || self.servers.keys().copied();
        let reports = ids().flat_map(|id| [Step::SnapshotReport(id), Step::DiskReport(id), Step::MachineReport(id)]);
        let messages = std::iter::once_with(|| self.busy_links()).flatten().map(Step::Deliver);
        let jobs = ids().flat_map(|id| {
            [Step::SnapshotJob(id), Step::DiskJobs(id), Step::LogRead(id), Step::MachineJob(id), Step::MachineFile(id)]
        });
        std::iter::once(Step::BrokenLink).chain(reports).chain(messages).chain(jobs).filter(|step| self.can(*step))
    }

    /// Whether a step is possible now.
    pub fn can(&self, step: Step) -> bool {
        let process = |id| self.servers.get(&id).and_then(|site| site.running.as_ref());
        let working = |id| process(id).filter(|_| !self.stalled.contains(&id));
        let awake = |id| process(id).filter(|_| !self.paused.contains(&id));
        match step {
            Step::BrokenLink => !self.links.broken.is_empty(),
            Step::Deliver(link) => !self.paused.contains(&link.to),
            Step::DiskJobs(id) => working(id).is_some_and(|running| !running.jobs.is_empty()),
            Step::DiskReport(id) => awake(id).is_some_and(|running| !running.done.is_empty()),
            Step::SnapshotJob(id) => working(id).is_some_and(|running| !running.snapshot_jobs.is_empty()),
            Step::SnapshotReport(id) => awake(id).is_some_and(|running| !running.snapshots_done.is_empty()),
            Step::LogRead(id) => awake(id).and(working(id)).is_some_and(|running| !running.log_reads.is_empty()),
            // A machine may have another disk than the log, so it goes on during a stall.
            Step::MachineJob(id) => awake(id).is_some_and(|running| !running.machine_jobs.is_empty()),
            Step::MachineFile(id) => working(id).is_some_and(|running| running.snapshot_file.is_some()),
            Step::MachineReport(id) => awake(id).is_some_and(|running| !running.machine_done.is_empty()),
        }
    }

    /// Takes a step. A server whose disk fails in it ends.
    pub fn run(&mut self, step: Step) {
        let (id, result) = match step {
            Step::BrokenLink => return self.report_broken_link(),
            Step::Deliver(link) => return self.deliver(link),
            Step::DiskJobs(id) => (id, self.run_disk_jobs(id)),
            Step::SnapshotJob(id) => (id, self.run_snapshot_job(id)),
            Step::MachineJob(id) => (id, self.run_machine_job(id)),
            Step::MachineFile(id) => return self.write_machine_file(id),
            Step::DiskReport(id) | Step::SnapshotReport(id) | Step::MachineReport(id) | Step::LogRead(id) => {
                self.report(id, step);
                return self.flush(id);
            }
        };
        if let Err(error) = result {
            self.fail(id, error);
        }
    }

    fn run_disk_jobs(&mut self, id: NodeId) -> Result<(), NodeError> {
        let running = self.running_mut(id);
        let jobs = std::mem::take(&mut running.jobs);
        running.done.extend(running.queue.run(&mut running.storage, jobs)?);
        Ok(())
    }

    /// Retries the jobs that wait for space, as the disk's thread does once a second.
    pub fn retry_waiting_jobs(&mut self, id: NodeId) {
        let running = self.running_mut(id);
        match running.queue.retry(&mut running.storage) {
            Ok(done) => running.done.extend(done),
            Err(error) => self.fail(id, error.into()),
        }
    }

    /// Marks the end of the log and checks the directory, as the disk's thread does while it has no jobs.
    pub fn tend_disk(&mut self, id: NodeId) {
        let is_idle = self.awake().any(|awake| awake == id) && self.running(id).jobs.is_empty();
        if !is_idle || self.stalled.contains(&id) {
            return;
        }

        match self.check_idle_disk(id) {
            Ok(check) => self.handle(id, Completion::FileCheck(check)),
            Err(error) => self.fail(id, error.into()),
        }
    }

    fn check_idle_disk(&mut self, id: NodeId) -> Result<FileCheck, WriteError> {
        let running = self.running_mut(id);
        let mut done = running.queue.mark_idle(&mut running.storage)?;
        let check = running.queue.check_files(&mut running.storage, &mut done)?;

        running.done.extend(done);
        Ok(check)
    }

    fn run_snapshot_job(&mut self, id: NodeId) -> Result<(), NodeError> {
        let running = self.running_mut(id);
        if let Some(job) = running.snapshot_jobs.pop_front() {
            running.snapshots_done.extend(running.snapshots.work(job)?);
        }
        Ok(())
    }

    fn machine_worker(&mut self, id: NodeId) -> Option<MachineWorker<raft_storage::MemDisk>> {
        let machine = durable_of(self.replica(id).machine())?;
        Some(MachineWorker {
            machine,
            identity: self.running(id).storage.identity(),
            disk: self.server(id).disk.clone(),
        })
    }

    fn run_machine_job(&mut self, id: NodeId) -> Result<(), NodeError> {
        let worker = self.machine_worker(id);
        let running = self.running_mut(id);

        let progress = match (running.machine_jobs.pop_front(), worker) {
            (Some(MachineJob::Loan(task)), _) => Progress::Done(MachineDone::Returned(task.run())),
            (Some(MachineJob::ReadBack(task)), _) => Progress::Done(MachineDone::ReadBack(task.run())),
            (Some(job), Some(worker)) => worker.work(job).map_err(NodeError::Machine)?,
            (None, _) | (_, None) => return Ok(()),
        };

        match progress {
            Progress::Done(done) => running.machine_done.push_back(done),
            Progress::Synced(file) => running.snapshot_file = Some(file),
        }
        Ok(())
    }

    fn write_machine_file(&mut self, id: NodeId) {
        let worker = self.machine_worker(id);
        let running = self.running_mut(id);
        let written = worker.zip(running.snapshot_file.take()).map(|(worker, file)| worker.write(file, || true));
        running.machine_done.extend(written);
    }

    /// Gives the server the next result of the kind that `step` names, and does not flush it.
    pub fn report(&mut self, id: NodeId, step: Step) {
        let disk = self.server(id).disk.clone();
        let running = self.running_mut(id);

        let completion = match step {
            Step::DiskReport(_) => running.done.pop_front().map(|done| Completion::Disk { done, took: None }),
            Step::SnapshotReport(_) => running.snapshots_done.pop_front().map(Completion::Snapshot),
            Step::MachineReport(_) => running.machine_done.pop_front().map(Completion::Machine),
            Step::LogRead(_) => {
                let mut log = LogReader::new(disk, running.storage.identity());
                running.log_reads.pop_front().map(|read| Completion::LogRead(read.run(&mut log)))
            }
            Step::BrokenLink
            | Step::Deliver(_)
            | Step::DiskJobs(_)
            | Step::SnapshotJob(_)
            | Step::MachineJob(_)
            | Step::MachineFile(_) => None,
        };

        if let Some(completion) = completion {
            self.give(id, completion);
        }
    }

    /// Takes the first possible step. Returns `false` if there is none.
    pub fn step(&mut self) -> bool {
        let first = self.steps().next();
        first.map(|step| self.run(step)).is_some()
    }

    /// Takes all steps that are possible without time passing.
    pub fn drain(&mut self) {
        assert!((0..MAX_STEPS_AT_ONCE).any(|_| !self.step()), "still busy after {MAX_STEPS_AT_ONCE} steps");
    }

    /// The time on a running server.
    pub fn clock(&self, id: NodeId) -> Instant {
        self.now.after(self.running(id).clock_lead)
    }

    /// When the first timer of a server is due, by [`Rig::now`]. `None` if none is awake.
    pub fn next_wakeup(&self) -> Option<Instant> {
        let waits = self.awake().map(|id| self.running(id).server.next_wakeup().since(self.clock(id)));
        waits.min().map(|wait| self.now.after(wait))
    }

    /// Advances the clock to `until`, or to the next wakeup if that is earlier.
    pub fn pass_time_to(&mut self, until: Instant) {
        let next = self.next_wakeup().unwrap_or(until);
        self.now = self.now.max(next.min(until));
        for id in self.awake().collect::<Vec<_>>() {
            self.tick_if_due(id);
        }
    }

    /// Lets the clock of one running server jump to `time`. It stays ahead of the others until the process ends.
    pub fn advance_clock(&mut self, id: NodeId, time: Instant) {
        let jump = time.since(self.clock(id));
        self.running_mut(id).clock_lead += jump;
        self.tick_if_due(id);
    }

    fn tick_if_due(&mut self, id: NodeId) {
        if self.running(id).server.next_wakeup() <= self.clock(id) {
            self.give(id, Event::Tick);
            self.search(id);
            self.hear_claims(id);
            self.flush(id);
        }
    }

    /// Runs for `duration`.
    pub fn run_for(&mut self, duration: Duration) {
        self.run_within(duration, |_| false);
    }

    /// Runs until `condition` holds, for a minute at most. Returns whether it does.
    pub fn run_until(&mut self, condition: impl Fn(&Self) -> bool) -> bool {
        self.run_within(PATIENCE, condition)
    }

    /// Like [`Rig::run_until`], but for a condition that may hold only between two steps.
    pub fn step_until(&mut self, condition: impl Fn(&Self) -> bool) -> bool {
        let until = self.now.after(PATIENCE);
        while !condition(self) && self.now < until {
            if !self.step() {
                self.pass_time_to(until);
            }
        }
        condition(self)
    }

    fn run_within(&mut self, limit: Duration, condition: impl Fn(&Self) -> bool) -> bool {
        let until = self.now.after(limit);
        self.drain();
        while !condition(self) && self.now < until {
            self.pass_time_to(until);
            self.drain();
        }
        condition(self)
    }

    /// Runs until all running servers follow one leader.
    pub fn settle(&mut self) {
        assert!(self.run_until(|rig| rig.agreed_leader().is_some()), "no leader within {PATIENCE:?}");
    }
}
