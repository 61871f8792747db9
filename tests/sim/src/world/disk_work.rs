//! The work of disks: jobs for the log and for snapshots, side by side, each in order; and reads of the log.

use raft_node::{LogRead, NodeError};
use raft_replica::disk::jobs::{DiskCompletion, DiskJob};
use raft_replica::guards::Guard;
use raft_replica::replica::Completion;
use raft_storage::WriteError;

use super::{DISK_IDLE, Event, World};
use crate::checkers::Violation;
use crate::coverage::Count;
use crate::node::{DiskState, Process, ProcessEvent};
use crate::time::{SECONDS, Time};

/// How often a full disk is checked for space, as in the node's disk thread.
const SPACE_RETRY: Time = SECONDS;

impl World {
    pub(crate) fn work_disk(&mut self, node: usize, process: &mut Process) {
        if process.working.is_some() || process.jobs.is_empty() {
            return;
        }
        self.node_mut(node).unwritten_bytes = process.jobs.iter().map(entry_bytes).sum();
        process.working = Some(std::mem::take(&mut process.jobs));
        let settings = &self.scenario.settings;
        let speed = if settings.is_one_disk_slower && node > 0 { 10 } else { 1 };
        let latency = (settings.disk_latency + self.random.below(settings.disk_jitter + 1)) / speed;
        let at = (self.now + latency + self.draw_slow_sync(node)).max(self.node(node).stalled_until);
        self.schedule(at, Event::DiskCompletion { node, process: process.number });
    }

    /// Slow syncs differ by up to a tenth, so that equal disks do not stay in step.
    fn draw_slow_sync(&mut self, node: usize) -> Time {
        match self.node(node).slow_sync {
            0 => 0,
            usual => usual + self.random.below(usual / 10),
        }
    }

    pub(crate) fn disk_done(&mut self, node: usize, number: u64) {
        let now = self.now;
        let machine = self.node_mut(node);
        if machine.process(number).is_none() {
            return;
        }
        if machine.stalled_until > now {
            let at = machine.stalled_until;
            self.schedule(at, Event::DiskCompletion { node, process: number });
            return;
        }
        // In pieces, because the capacity may change within a batch.
        if let Some(rate) = machine.disk_bytes_per_second.filter(|_| machine.unwritten_bytes > 0) {
            let piece_bytes = machine.unwritten_bytes.min(rate / 10);
            machine.unwritten_bytes -= piece_bytes;
            self.schedule(now + piece_bytes * SECONDS / rate, Event::DiskCompletion { node, process: number });
            return;
        }
        if let Some(restart_after) = machine.crash_in_write.take() {
            self.crash_in_write(node, restart_after);
            return;
        }
        let Some(process) = machine.process_mut(number) else { return };
        let Some(jobs) = process.working.take() else { return };
        process.disk_rounds += 1;
        let round = process.disk_rounds;
        let done = process.queue.run(&mut process.storage, jobs);
        if self.disk_says(node, done) {
            self.schedule(now + DISK_IDLE, Event::DiskIdle { node, process: number, round });
            if let Some(mut process) = self.node_mut(node).process.take() {
                self.work_disk(node, &mut process);
                self.node_mut(node).process = Some(process);
            }
        }
    }

    /// Reports finished jobs to the server; if the disk has failed, the server stops. Returns whether it continues.
    pub(super) fn disk_says(&mut self, node: usize, done: Result<Vec<DiskCompletion>, WriteError>) -> bool {
        let done = match done {
            Ok(done) => done,
            Err(error) => {
                self.fail_stop(node, &error.into());
                return false;
            }
        };
        let Some(mut process) = self.node_mut(node).process.take() else { return false };
        self.checkers.disks.done(node, &done, process.storage.formation());
        self.plan_look(node, &mut process);
        let number = process.number;
        self.node_mut(node).process = Some(process);
        for done in done {
            self.arrive(node, number, ProcessEvent::of(Completion::Disk { done, took: None }));
        }
        true
    }

    /// While the disk is full, it is checked for space again and again.
    pub(crate) fn plan_look(&mut self, node: usize, process: &mut Process) {
        if process.queue.is_full() && !process.will_look {
            process.will_look = true;
            self.schedule(self.now + SPACE_RETRY, Event::SpaceSought { node, process: process.number });
        }
    }

    pub(crate) fn seek_space(&mut self, node: usize, number: u64) {
        let now = self.now;
        let machine = self.node_mut(node);
        let stalled_until = machine.stalled_until;
        let Some(process) = machine.process_mut(number) else { return };
        if stalled_until > now {
            self.schedule(stalled_until, Event::SpaceSought { node, process: number });
            return;
        }
        if !std::mem::take(&mut process.will_look) {
            return;
        }
        let done = process.queue.retry(&mut process.storage);
        self.disk_says(node, done);
    }

    pub(crate) fn disk_idle(&mut self, node: usize, number: u64, round: u64) {
        let now = self.now;
        let machine = self.node_mut(node);
        let is_stalled = machine.stalled_until > now;
        let Some(process) = machine.process_mut(number) else { return };
        let is_idle = process.disk_rounds == round && process.working.is_none() && process.jobs.is_empty();
        if is_idle && !is_stalled && !process.queue.is_full() {
            let done = process.queue.mark_idle(&mut process.storage);
            self.disk_says(node, done);
        }
    }

    /// The disk failed: the server stops at once, and starts again later.
    fn fail_stop(&mut self, node: usize, error: &NodeError) {
        self.judge_guard(node, Guard::of_exit(error), error);
        self.coverage.count(Count::FailStop);
        let id = self.node(node).id;
        self.trace.line(self.now, || format!("{id} stops: its disk failed"));
        self.end_process(node);
        self.node(node).disk.heal();
        let at = self.now + self.random.between(SECONDS / 10, 2 * SECONDS);
        self.plan_start(node, at);
    }

    /// The power fails in the middle of the disk's work.
    pub(crate) fn crash_in_write(&mut self, node: usize, restart_after: Time) {
        let calls = self.random.below(8);
        let snapshots_first = self.random.chance(500);
        let machine = self.node_mut(node);
        if let Some(process) = &mut machine.process
            && let Some(jobs) = process.working.take()
        {
            machine.disk.fail_after(calls);
            // The result is lost.
            let snapshot_job = process.snapshot_jobs.pop_front().filter(|_| snapshots_first);
            drop(snapshot_job.map(|job| process.snapshots.work(job)));
            let _ = process.queue.run(&mut process.storage, jobs);
            self.coverage.count(Count::CrashInWrite);
        }
        self.lose_power(node, restart_after);
    }

    // --- reads of the log -----------------------------------------------------------------------------------------

    pub(crate) fn begin_log_reads(&mut self, node: usize, process: &mut Process, reads: Vec<LogRead>) {
        for read in reads {
            let settings = &self.scenario.settings;
            let latency = (settings.disk_latency + self.random.below(2 * settings.disk_jitter + 1)) / 2;
            process.log_reads.push(read);
            self.schedule(self.now + latency, Event::LogRead { node, process: process.number });
        }
    }

    pub(crate) fn finish_log_read(&mut self, node: usize, number: u64) {
        let (stalled_until, choice) = (self.node(node).stalled_until, self.random.bits());
        if stalled_until > self.now {
            return self.schedule(stalled_until, Event::LogRead { node, process: number });
        }
        let Some(process) = self.node_mut(node).process_mut(number) else { return };
        let Some(place) = choice.checked_rem(process.log_reads.len() as u64) else { return };
        let done = process.log_reads.swap_remove(usize::try_from(place).unwrap_or(0)).run(&mut process.log_reader);
        self.coverage.count(Count::LogRead);
        self.arrive(node, number, ProcessEvent::of(Completion::LogRead(done)));
    }

    // --- snapshots -----------------------------------------------------------------------------------------------

    /// One job at a time, beside those for the log.
    pub(crate) fn work_on_snapshots(&mut self, node: usize, process: &mut Process) {
        if process.is_busy_with_snapshots || process.snapshot_jobs.is_empty() {
            return;
        }
        process.is_busy_with_snapshots = true;
        let settings = &self.scenario.settings;
        let latency = settings.disk_latency + self.random.below(2 * settings.disk_jitter + 1);
        let at = (self.now + latency).max(self.node(node).stalled_until);
        self.schedule(at, Event::SnapshotDone { node, process: process.number });
    }

    pub(crate) fn snapshot_done(&mut self, node: usize, number: u64) {
        let now = self.now;
        let machine = self.node_mut(node);
        let stalled_until = machine.stalled_until;
        let is_rotten = machine.disk_state == DiskState::Rotten;
        let Some(process) = machine.process_mut(number) else { return };
        if stalled_until > now {
            self.schedule(stalled_until, Event::SnapshotDone { node, process: number });
            return;
        }
        if !std::mem::take(&mut process.is_busy_with_snapshots) {
            return;
        }
        let Some(job) = process.snapshot_jobs.pop_front() else { return };
        match process.snapshots.work(job) {
            Ok(done) => {
                if let Some(done) = done {
                    self.arrive(node, number, ProcessEvent::of(Completion::Snapshot(done)));
                }
                if let Some(mut process) = self.node_mut(node).process.take() {
                    self.work_on_snapshots(node, &mut process);
                    self.node_mut(node).process = Some(process);
                }
            }
            Err(failure) => {
                if !is_rotten {
                    let what = format!("n{}: {failure}", node + 1);
                    self.require(Err(Violation::new("A snapshot that was stored can be restored", what)));
                }
                self.fail_stop(node, &failure.into());
            }
        }
    }
}

fn entry_bytes(job: &DiskJob) -> u64 {
    let DiskJob::Write(write, _) = job else { return 0 };
    write.entries.iter().map(|entry| entry.size_bytes() as u64).sum()
}
