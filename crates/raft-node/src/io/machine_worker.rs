//! The two threads of a durable machine. One applies, syncs and imports. The other writes snapshot files, so that commands are
//! applied during an export.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

use raft_core::Snapshot;
use raft_storage::{Disk, Identity, Snapshots};
use tokio::sync::mpsc;

use crate::durable_machine::{AnyMachine, Export, MachineError, SharedMachine};
use crate::durable_snapshot::{export_chunks, import_file};
use crate::error::NodeError;
use crate::jobs::{MachineDone, MachineJob};

/// Runs the [`MachineJob`]s of one server.
#[derive(Clone, Debug)]
pub(crate) struct MachineWorker<D> {
    pub(crate) machine: SharedMachine,
    pub(crate) disk: D,
    pub(crate) identity: Identity,
}

/// The result of a job, or what remains of it.
pub(crate) enum Progress {
    Done(MachineDone),
    Synced(SnapshotFile),
}

/// A snapshot whose state is synced, and whose file is still to be written.
pub(crate) struct SnapshotFile {
    snapshot: Snapshot,
    /// `None` for a checkpoint.
    data: Option<Result<Export, MachineError>>,
}

impl<D: Disk + Clone> MachineWorker<D> {
    /// Runs one job.
    ///
    /// # Errors
    /// If the machine fails, or the snapshot that it needs is unreadable. The server must stop.
    pub(crate) fn work(&self, job: MachineJob) -> Result<Progress, MachineError> {
        self.machine.with(|machine| self.work_with(machine, job))
    }

    fn work_with(&self, machine: &mut dyn AnyMachine, job: MachineJob) -> Result<Progress, MachineError> {
        match job {
            MachineJob::Apply { batch, mark } => {
                let replies = machine.apply_batch(&batch, mark)?;
                let replies = batch.iter().map(|(entry, _)| entry.index).zip(replies).collect();
                Ok(Progress::Done(MachineDone::Applied { last: mark.last, hash: machine.hash(), replies }))
            }
            MachineJob::Snapshot { snapshot, has_data } => {
                machine.sync_state()?;
                Ok(Progress::Synced(SnapshotFile { snapshot, data: has_data.then(|| machine.begin_export()) }))
            }
            MachineJob::Import(mark) => {
                import_file(machine, &mut self.files(), mark)??;
                Ok(Progress::Done(MachineDone::Imported { last: mark.last, hash: machine.hash() }))
            }
        }
    }

    /// Writes the file of a snapshot, for as long as it `is_wanted`. An error costs only this snapshot.
    pub(crate) fn write(
        &self,
        SnapshotFile { snapshot, data }: SnapshotFile,
        is_wanted: impl Fn() -> bool,
    ) -> MachineDone {
        let write = || -> Result<u64, MachineError> {
            let export = data.transpose()?;
            let mut files = self.files();
            let mut writer = files.begin(&snapshot)?;
            let append = |chunk: &[u8]| match is_wanted() {
                true => writer.append(chunk).map_err(io::Error::other),
                false => Err(io::Error::other("the node is stopping")),
            };
            if let Some(Err(error)) = export.map(|export| export_chunks(export, append)) {
                files.abandon(writer);
                return Err(error);
            }
            Ok(files.finish(writer)?)
        };
        let written = write();
        MachineDone::Written(written.map(|size_bytes| (snapshot, size_bytes)).map_err(|error| error.to_string()))
    }

    fn files(&self) -> Snapshots<D> {
        Snapshots::new(self.disk.clone(), self.identity)
    }
}

// --- the threads ---------------------------------------------------------------------------------------------------

/// A replica has at most one snapshot in progress, and one batch or import.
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

/// Starts a thread that reports its error, or a panic of the machine.
fn spawn(
    name: &str,
    report: mpsc::Sender<MachineReport>,
    body: impl FnOnce(&mpsc::Sender<MachineReport>) -> Result<(), MachineError> + Send + 'static,
) -> io::Result<JoinHandle<()>> {
    std::thread::Builder::new().name(name.to_owned()).spawn(move || {
        let error = match catch_unwind(AssertUnwindSafe(|| body(&report))) {
            Ok(Ok(())) => return,
            Ok(Err(error)) => error,
            Err(_) => "it panicked".into(),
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
