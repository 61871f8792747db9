//! The threads that block, so that the event loop need not.

mod log_reader;
pub(super) mod log_writer;
pub(super) mod machine;
mod remover;
pub(super) mod snapshots;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{SyncSender, TrySendError};
use std::thread::JoinHandle;

use raft_replica::disk::jobs::{DiskJob, MachineJob, SnapshotJob};
use raft_replica::disk::machine_worker::MachineWorker;
use raft_replica::disk::snapshot_worker::SnapshotWorker;
use raft_replica::error::StartError;
use raft_replica::machine::StateMachine;
use raft_replica::machine::kind::{durable_of, typed_of};
use raft_replica::replica::{LogRead, LogReadDone};
use raft_storage::{FsDisk, LogReader, Storage};
use tokio::sync::mpsc;

use self::log_writer::MAX_WAITING_JOBS;
use super::logging::{Logger, Subject};

/// The running threads. They end when `jobs` is dropped.
pub(super) struct Threads<M> {
    pub(super) jobs: JobQueues<M>,
    pub(super) reports: Reports<M>,
    pub(super) handles: Vec<JoinHandle<()>>,
}

/// The queues to the threads. A job for a thread that has ended is dropped, since [`Reports`] shows that end.
pub(super) struct JobQueues<M> {
    disk: SyncSender<log_writer::Order>,
    snapshots: SyncSender<SnapshotJob<M>>,
    machine: SyncSender<MachineJob>,
    log_reads: SyncSender<LogRead>,
    logger: Logger,
    /// Set while the loop is blocked on a full queue.
    pub(super) is_waiting_for_disk: Arc<AtomicBool>,
}

/// The queues from the threads. Each is closed when its thread has ended.
pub(super) struct Reports<M> {
    pub(super) disk: mpsc::Receiver<log_writer::Report>,
    pub(super) snapshots: mpsc::Receiver<snapshots::SnapshotReport<M>>,
    /// Closed from the start unless the machine is durable or typed.
    pub(super) machine: mpsc::Receiver<machine::MachineReport>,
    pub(super) log_reads: mpsc::Receiver<LogReadDone>,
}

impl<M: StateMachine> Threads<M> {
    pub(super) fn start(
        disk: &FsDisk,
        mut storage: Storage<FsDisk>,
        snapshots: SnapshotWorker<FsDisk>,
        machine: &mut M,
        logger: &Logger,
    ) -> Result<Self, StartError> {
        let identity = storage.identity();
        let log = LogReader::new(disk.clone(), identity);
        let durable = durable_of(machine).map(|machine| MachineWorker { machine, disk: disk.clone(), identity });

        let denied = |what| move |source| StartError::system(what, source);
        raft_net::start_resolver().map_err(denied("the threads for name lookups"))?;
        let remover = remover::start(disk.clone(), &mut storage).map_err(denied("the thread that removes files"))?;
        let writer = log_writer::start(storage, logger.clone()).map_err(denied("the disk's thread"))?;
        let snapshots = snapshots::start(snapshots).map_err(denied("the snapshots' thread"))?;
        let reader = log_reader::start(log).map_err(denied("the thread that reads the log"))?;
        let machine = if typed_of(machine).is_some() { machine::start_typed() } else { machine::start(durable) };
        let machine = machine.map_err(denied("the state machine's threads"))?;

        let jobs = JobQueues {
            disk: writer.jobs,
            snapshots: snapshots.jobs,
            machine: machine.jobs,
            log_reads: reader.reads,
            logger: logger.clone(),
            is_waiting_for_disk: Arc::default(),
        };
        let reports = Reports {
            disk: writer.reports,
            snapshots: snapshots.reports,
            machine: machine.reports,
            log_reads: reader.reports,
        };

        let mut handles = vec![writer.thread, remover, snapshots.thread, reader.thread];
        handles.extend(machine.threads);

        Ok(Self { jobs, reports, handles })
    }
}

impl<M> JobQueues<M> {
    pub(super) fn submit_disk_jobs(&self, jobs: Vec<DiskJob>) {
        for job in jobs {
            if let Err(TrySendError::Full(job)) = self.disk.try_send(log_writer::Order::Job(job)) {
                let text = format!("{MAX_WAITING_JOBS} jobs are waiting for the disk; pausing until it catches up");
                self.logger.warn(Subject::Node, text);
                self.wait_for_disk(&self.disk, job);
            }
        }
    }

    /// Returns whether the disk will answer. One that is stalled could not write lost files anyway.
    pub(super) fn request_complete_files(&self) -> bool {
        self.disk.try_send(log_writer::Order::CompleteFiles).is_ok()
    }

    /// This queue hardly fills up: the machine waits for its chunks to be written, and there is one chunk per peer to
    /// store or read at a time.
    pub(super) fn submit_snapshot_jobs(&self, jobs: Vec<SnapshotJob<M>>) {
        for job in jobs {
            if let Err(TrySendError::Full(job)) = self.snapshots.try_send(job) {
                self.wait_for_disk(&self.snapshots, job);
            }
        }
    }

    pub(super) fn submit_machine_jobs(&self, jobs: Vec<MachineJob>) {
        for job in jobs {
            let _ = self.machine.send(job);
        }
    }

    pub(super) fn submit_log_reads(&self, reads: Vec<LogRead>) {
        for read in reads {
            let _ = self.log_reads.send(read);
        }
    }

    /// Blocks until a full queue takes `job`.
    fn wait_for_disk<J>(&self, queue: &SyncSender<J>, job: J) {
        self.is_waiting_for_disk.store(true, Ordering::Relaxed);
        let _ = queue.send(job);
        self.is_waiting_for_disk.store(false, Ordering::Relaxed);
    }
}

impl<M> Reports<M> {
    pub(super) fn is_empty(&self) -> bool {
        let Self { disk, snapshots, machine, log_reads } = self;
        disk.is_empty() && snapshots.is_empty() && machine.is_empty() && log_reads.is_empty()
    }
}
