//! Finds the state of a durable machine at a start, and completes an import that a crash has interrupted.

use raft_core::Snapshot;
use raft_storage::{Disk, Formation, Snapshots};

use crate::disk::jobs::Resumption;
use crate::error::{RestoreFailure, StartError};
use crate::machine::RestoreError;
use crate::machine::durable::machine::{Mark, SharedMachine};
use crate::machine::durable::snapshot::{EXPORT_MAGIC, import_file};

/// `snapshot` is the latest one in `files`. Whether the log connects to the result is for the replica to decide.
///
/// # Errors
/// If the machine fails or belongs to another cluster, or the snapshot is unreadable.
pub(crate) fn resume<D: Disk>(
    machine: &SharedMachine,
    files: &mut Snapshots<D>,
    formation: Option<&Formation>,
    snapshot: Option<&Snapshot>,
) -> Result<Resumption, StartError> {
    let cluster = formation.filter(|formation| formation.formed).map(|formation| formation.cluster);
    let mark = machine.with(|machine| machine.stored_mark()).map_err(StartError::Machine)?;
    if let Some(foreign) = mark.filter(|mark| Some(mark.cluster) != cluster) {
        return Err(StartError::ForeignMachine { cluster: foreign.cluster });
    }

    let mut last = mark.map(|mark| mark.last).unwrap_or_default();
    let mut checkpoint = None;
    if let (Some(snapshot), Some(cluster)) = (snapshot, cluster) {
        if !has_data(files, snapshot)? {
            checkpoint = Some(snapshot.last);
        } else if last.index < snapshot.last.index {
            let mark = Mark { cluster, last: snapshot.last };
            let imported =
                machine.with(|machine| Ok(import_file(machine, files, mark))).map_err(StartError::Machine)?;
            imported.map_err(RestoreFailure::File)?.map_err(StartError::Machine)?;
            last = snapshot.last;
        }
    }
    let hash = machine.with(|machine| Ok(machine.hash())).map_err(StartError::Machine)?;
    Ok(Resumption { last, hash, checkpoint })
}

fn has_data<D: Disk>(files: &mut Snapshots<D>, snapshot: &Snapshot) -> Result<bool, RestoreFailure> {
    match files.open_data(snapshot.last)?.next_chunk()? {
        None => Ok(false),
        Some(first) if first == EXPORT_MAGIC => Ok(true),
        Some(_) => {
            let source = RestoreError::unreadable("it is not from a durable machine");
            Err(RestoreFailure::Machine { last: snapshot.last, source })
        }
    }
}
