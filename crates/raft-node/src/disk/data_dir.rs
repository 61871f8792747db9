//! Opens a server's data directory and restores the state machine from its latest snapshot.

use std::sync::{Arc, Mutex, PoisonError};

use raft_core::{Entry, HardState, LogIndex};
use raft_storage::{Corruption, Disk, LoadLimits, Options, RandomSource, Recovered, SnapshotError, Snapshots, Storage};

use crate::config::NodeConfig;
use crate::disk::jobs::Resumption;
use crate::disk::resume::resume;
use crate::disk::snapshot_worker::SnapshotWorker;
use crate::error::{RestoreFailure, StartError};
use crate::machine::StateMachine;

pub(crate) struct Opened<D: Disk, M> {
    pub(crate) storage: Storage<D>,
    pub(crate) recovered: Recovered,
    /// Stands for the entries that were not loaded.
    pub(crate) outline: Vec<Entry>,
    pub(crate) snapshots: SnapshotWorker<D>,
    pub(crate) machine: M,
    /// Present for a durable machine.
    pub(crate) resumption: Option<Resumption>,
}

/// Opens the data directory. `machine` is the initial state of a server without a snapshot. A corrupt snapshot is
/// discarded: the state comes from the log or from a leader.
///
/// # Errors
/// If the directory is unusable, or new without a configured cluster. Such a new directory stays unchanged.
pub(crate) fn open<D: Disk + Clone, M: StateMachine>(
    config: &NodeConfig,
    disk: &D,
    ids: RandomSource,
    machine: M,
    limits: LoadLimits,
) -> Result<Opened<D, M>, StartError> {
    let ids = Arc::new(Mutex::new(ids));
    let options = || {
        let ids = Arc::clone(&ids);
        let random: RandomSource = Box::new(move || (*ids.lock().unwrap_or_else(PoisonError::into_inner))());
        Options { node: config.id, segment_size_bytes: config.segment_size_bytes, random }
    };
    let (found, supported) = (raft_storage::feature_level(disk.clone())?, machine.feature_levels().supported);
    if found > supported {
        return Err(StartError::FeatureLevel { found, supported });
    }
    if !raft_storage::is_formed(disk.clone())? {
        // A former member must not be advised to form or join a cluster: it has to get its formation record back.
        check_cluster(config).map_err(|error| if was_member(disk) { StartError::FormationLost } else { error })?;
    }
    let (mut suspected, mut damage) = (None, None);
    loop {
        let (storage, mut recovered, outline) = Storage::open_within(disk.clone(), options(), limits)?;
        damage = damage.or(recovered.damage.take());
        let mut snapshots = SnapshotWorker::new(disk.clone(), storage.identity());
        // Another version of the program may have taken a format that it did not know for corruption.
        if suspected.is_none() && snapshots.reinstate::<M>()? {
            continue;
        }
        let latest = recovered.snapshot.as_ref();
        let state = match (machine.durable(), latest) {
            (Some(durable), _) => {
                let mut files = Snapshots::new(disk.clone(), storage.identity());
                resume(&durable, &mut files, storage.formation(), latest).map(|found| (None, Some(found)))
            }
            (None, Some(latest)) => snapshots.restore(latest.last).map(|found| (Some(found), None)).map_err(Into::into),
            (None, None) => check_empty(&machine).map(|()| (None, None)),
        };
        match (state, latest.map(|latest| latest.last)) {
            (Ok((restored, resumption)), _) => {
                recovered.damage = damage;
                let machine = restored.unwrap_or(machine);
                return Ok(Opened { storage, recovered, outline, snapshots, machine, resumption });
            }
            (
                Err(StartError::Restore(RestoreFailure::File(SnapshotError::Damaged { path, offset, what }))),
                Some(last),
            ) => {
                drop(storage);
                // A read error may be transient, so the snapshot is read a second time.
                if suspected.replace(last) == Some(last) {
                    raft_storage::discard_snapshot(disk.clone(), options(), last)?;
                    damage = damage.or(Some(Corruption { path, offset, what }));
                }
            }
            (Err(error), _) => return Err(error),
        }
    }
}

/// Without a snapshot, the machine gets all commands from the first.
pub(crate) fn check_empty<M: StateMachine>(machine: &M) -> Result<(), StartError> {
    match machine.applied_index() {
        None | Some(LogIndex(0)) => Ok(()),
        Some(applied) => Err(StartError::MachineNotEmpty { applied }),
    }
}

/// Whether the directory holds a term, an entry or a snapshot, which only a member of a formed cluster writes.
fn was_member<D: Disk + Clone>(disk: &D) -> bool {
    raft_storage::survey(disk.clone()).is_ok_and(|found| {
        found.hard_state.is_some_and(|hard_state| hard_state != HardState::default())
            || found.stretches.iter().any(|stretch| !stretch.entries.is_empty())
            || !found.snapshots.is_empty()
    })
}

fn check_cluster(config: &NodeConfig) -> Result<(), StartError> {
    if config.cluster.is_empty() {
        return if config.join.is_empty() { Err(StartError::NoCluster) } else { Ok(()) };
    }
    if !config.cluster.contains_key(&config.id) {
        return Err(StartError::NotInCluster { id: config.id.as_u64() });
    }
    Ok(())
}
