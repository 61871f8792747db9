//! Runs the jobs of a durable machine: batches, imports, and the files of its snapshots.

use std::io;

use raft_core::{LogIndex, Snapshot};
use raft_storage::{Disk, Identity, Snapshots};

use crate::disk::jobs::{MachineDone, MachineJob};
use crate::machine::durable::machine::{AnyMachine, Export, MachineError, SharedMachine};
use crate::machine::durable::snapshot::{export_chunks, import_file};
use crate::machine::panics::{CURE, caught};

/// Runs the [`MachineJob`]s of one server.
#[derive(Clone, Debug)]
pub struct MachineWorker<D> {
    /// The machine, which readers share.
    pub machine: SharedMachine,
    /// The disk of the node's data directory.
    pub disk: D,
    /// Whose directory that is.
    pub identity: Identity,
}

/// The result of a job, or what remains of it.
pub enum Progress {
    /// The job is finished.
    Done(MachineDone),
    /// A snapshot is written, and still has to get its name.
    Synced(SnapshotFile),
}

/// A snapshot whose state is synced, and whose file is still to be written.
pub struct SnapshotFile {
    snapshot: Snapshot,
    /// `None` for a checkpoint.
    data: Option<Result<Export, MachineError>>,
}

impl<D: Disk + Clone> MachineWorker<D> {
    /// Runs one job.
    ///
    /// # Errors
    /// If the machine fails, or the snapshot that it needs is unreadable. The server must stop.
    pub fn work(&self, job: MachineJob) -> Result<Progress, MachineError> {
        let suspects = suspects_of(&job);

        // Caught outside `with`, which drops the machine at a panic.
        let result = caught(|| self.machine.with(|machine| self.work_with(machine, job)));
        result.map_err(|panic| match suspects {
            Some((first, last)) if first == last => {
                format!("it panicked at the command at index {first}: {panic}. {CURE}")
            }
            Some((first, last)) => format!("it panicked at a command from index {first} to {last}: {panic}. {CURE}"),
            None => format!("it panicked: {panic}"),
        })?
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
            MachineJob::Loan(_) | MachineJob::ReadBack(_) => unreachable!("these are jobs of a typed machine"),
        }
    }

    /// Writes the file of a snapshot, for as long as it `is_wanted`. An error costs only this snapshot.
    pub fn write(&self, SnapshotFile { snapshot, data }: SnapshotFile, is_wanted: impl Fn() -> bool) -> MachineDone {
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

/// The first and the last command of a job.
fn suspects_of(job: &MachineJob) -> Option<(LogIndex, LogIndex)> {
    let MachineJob::Apply { batch, .. } = job else { return None };
    Some((batch.first()?.0.index, batch.last()?.0.index))
}
