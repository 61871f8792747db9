//! The two threads of a durable machine. One applies, syncs and imports. The other writes snapshot files, so that commands are
//! applied during an export.
//!
//! A typed machine has two as well. One works on its app, and the other reads snapshots back.

use std::io;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

use raft_replica::disk::jobs::{MachineDone, MachineJob};
use raft_replica::disk::machine_worker::{MachineWorker, Progress, SnapshotFile};
use raft_replica::error::NodeError;
use raft_replica::machine::any_typed::{ReadBack, STACK_BYTES, Task};
use raft_replica::machine::durable::machine::MachineError;
use raft_replica::machine::panics::caught;
use raft_storage::Disk;
use tokio::sync::mpsc;

/// A replica has at most one snapshot in progress, and one batch, import or loan.
const MAX_WAITING_JOBS: usize = 2;

/// A completed job, or the error that ended a thread.
pub(crate) type MachineReport = Result<MachineDone, NodeError>;

/// The event loop's end of the threads.
#[derive(Debug)]
pub(crate) struct MachineThreads {
    pub(crate) jobs: SyncSender<MachineJob>,
    pub(crate) reports: mpsc::Receiver<MachineReport>,
    pub(crate) threads: Vec<JoinHandle<()>>,
}

/// Starts the threads, if there is a durable machine. They end with the event loop.
pub(crate) fn start<D>(worker: Option<MachineWorker<D>>) -> io::Result<MachineThreads>
where
    D: Disk + Clone + Send + 'static,
{
    let (jobs, waiting) = sync_channel(MAX_WAITING_JOBS);
    let (report, reports) = mpsc::channel(MAX_WAITING_JOBS);
    let Some(worker) = worker else { return Ok(MachineThreads { jobs, reports, threads: Vec::new() }) };

    let (files, waiting_files) = sync_channel(1);
    let writer = worker.clone();
    let write = move |report: &mpsc::Sender<MachineReport>| {
        for file in waiting_files {
            // The loop may have ended.
            let _ = report.blocking_send(Ok(writer.write(file, || !report.is_closed())));
        }
        Ok(())
    };
    let apply = move |report: &mpsc::Sender<MachineReport>| {
        let ended = work(&worker, &waiting, &files, report);
        worker.machine.close();
        ended
    };
    let threads = vec![spawn("raft-export", report.clone(), write)?, spawn("raft-machine", report, apply)?];
    Ok(MachineThreads { jobs, reports, threads })
}

/// Starts the threads of a typed machine.
pub(crate) fn start_typed() -> io::Result<MachineThreads> {
    let (jobs, waiting) = sync_channel(MAX_WAITING_JOBS);
    let (report, reports) = mpsc::channel(MAX_WAITING_JOBS);
    let (read_backs, waiting_read_backs) = sync_channel::<Task<ReadBack>>(1);

    // A send fails only once the loop has ended.
    let read_back = move |report: &mpsc::Sender<MachineReport>| {
        for task in waiting_read_backs {
            let _ = report.blocking_send(Ok(MachineDone::ReadBack(task.run())));
        }
        Ok(())
    };
    let borrow = move |report: &mpsc::Sender<MachineReport>| {
        for job in waiting {
            match job {
                MachineJob::Loan(task) => _ = report.blocking_send(Ok(MachineDone::Returned(task.run()))),
                MachineJob::ReadBack(task) => _ = read_backs.send(task),
                MachineJob::Apply { .. } | MachineJob::Snapshot { .. } | MachineJob::Import(_) => {
                    unreachable!("these are jobs of a durable machine")
                }
            }
        }
        Ok(())
    };

    // It has only a copy of the state, so a node that stops does not wait for it.
    spawn("raft-read-back", report.clone(), read_back)?;
    Ok(MachineThreads { jobs, reports, threads: vec![spawn("raft-machine", report, borrow)?] })
}

/// Starts a thread that reports its error, or a panic of the machine.
fn spawn(
    name: &str,
    report: mpsc::Sender<MachineReport>,
    body: impl FnOnce(&mpsc::Sender<MachineReport>) -> Result<(), MachineError> + Send + 'static,
) -> io::Result<JoinHandle<()>> {
    std::thread::Builder::new().name(name.to_owned()).stack_size(STACK_BYTES).spawn(move || {
        let error = match caught(|| body(&report)) {
            Ok(Ok(())) => return,
            Ok(Err(error)) => error,
            Err(panic) => format!("it panicked: {panic}").into(),
        };
        // If the loop has ended, nothing depends on the machine any more: the log has all that it has not synced.
        let _ = report.blocking_send(Err(NodeError::Machine(error)));
    })
}

fn work<D: Disk + Clone>(
    worker: &MachineWorker<D>,
    jobs: &Receiver<MachineJob>,
    files: &SyncSender<SnapshotFile>,
    report: &mpsc::Sender<MachineReport>,
) -> Result<(), MachineError> {
    for job in jobs {
        let is_passed_on = match worker.work(job)? {
            Progress::Done(done) => report.blocking_send(Ok(done)).is_ok(),
            Progress::Synced(file) => files.send(file).is_ok(),
        };
        if !is_passed_on {
            break;
        }
    }
    // Spares the next start the latest batches.
    worker.machine.with(|machine| machine.sync_state())
}
