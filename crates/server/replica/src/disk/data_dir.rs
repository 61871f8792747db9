//! Opens a server's data directory and restores the state machine from its latest snapshot.

use std::sync::{Arc, Mutex, PoisonError};

use raft_core::{Entry, HardState, LogIndex, Payload, Snapshot};
use raft_storage::internal::LoadLimits;
use raft_storage::{Corruption, Disk, Options, RandomSource, Recovered, SnapshotError, Snapshots, Storage};

use crate::config::NodeConfig;
use crate::disk::jobs::Resumption;
use crate::disk::resume::resume;
use crate::disk::snapshot_worker::SnapshotWorker;
use crate::error::{RestoreFailure, StartError};
use crate::machine::envelope::are_calls;
use crate::machine::feature_levels::FeatureLevels;
use crate::machine::kind::{durable_of, typed_of};
use crate::machine::tuning::Tuning;
use crate::machine::{StateMachine, replace_by_restored};

/// Committed entries are evicted before they are applied if they have so many times the size of the tail.
pub(crate) const UNAPPLIED_TAILS: usize = 4;

/// Where the applied entries of the log are kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogPlace {
    /// On the disk, except for a tail. Every node does this, and reads them back when they are needed.
    Disk,
    /// In memory too, until they are compacted.
    Memory,
}

/// A data directory after its recovery, with the state machine that it holds.
pub struct DataDir<D: Disk, M> {
    pub(crate) storage: Storage<D>,
    pub(crate) recovered: Recovered,
    pub(crate) log_place: LogPlace,
    /// Stands for the entries that were not loaded.
    pub(crate) outline: Vec<Entry>,
    pub(crate) snapshots: SnapshotWorker<D>,
    pub(crate) machine: M,
    /// The levels of the program's own machine. One from a snapshot does not know what the operator has chosen.
    pub(crate) levels: FeatureLevels,
    /// Present for a durable machine.
    pub(crate) resumption: Option<Resumption>,
}

/// The state with which a server begins.
enum State<M> {
    /// That of the program's machine, which is empty.
    Initial,
    Restored(M),
    Durable(Resumption),
}

impl<D: Disk + Clone, M: StateMachine> DataDir<D, M> {
    /// Recovers the directory on `disk`. `machine` is the state of a server without a snapshot, and `ids` the source of
    /// disk and segment IDs. A corrupt snapshot is discarded: the state then comes from the log or from a leader.
    ///
    /// # Errors
    /// If the directory is unusable, or new without a configured cluster. Such a new directory stays unchanged.
    pub fn open(
        config: &NodeConfig,
        disk: &D,
        ids: RandomSource,
        mut machine: M,
        log_place: LogPlace,
    ) -> Result<Self, StartError> {
        let levels = machine.feature_levels();
        check_usable(config, disk, levels)?;

        let limits = load_limits(config, log_place);
        let ids = Arc::new(Mutex::new(ids));
        let options = || {
            let ids = Arc::clone(&ids);
            let random: RandomSource = Box::new(move || (*ids.lock().unwrap_or_else(PoisonError::into_inner))());
            Options { node: config.id, segment_size_bytes: config.segment_size_bytes, random }
        };

        // The snapshot that could not be read in the attempt before.
        let mut suspected = None;
        let mut damage = None;
        loop {
            let (mut storage, mut recovered, outline) = Storage::open_within(disk.clone(), options(), limits)?;
            damage = damage.or(recovered.damage.take());

            // If a crash came right after a leader's snapshot, only the recovery has recorded the level of that snapshot.
            check_level(storage.feature_level(), levels)?;

            // Another version of the program may have taken a format that it did not know for corruption.
            let mut snapshots = SnapshotWorker::new(disk.clone(), storage.identity());
            if suspected.is_none() && snapshots.reinstate::<M>()? {
                continue;
            }

            check_kind(&machine, &recovered.entries)?;

            let latest = recovered.snapshot.as_ref();
            let state = read_state(&machine, disk, &storage, &mut snapshots, latest);
            let resumption = match (state, latest) {
                (Ok(State::Initial), _) => None,
                (Ok(State::Restored(mut restored)), latest) => {
                    if typed_of(&mut restored).is_some_and(|typed| typed.doubtful_field().is_some()) {
                        raft_storage::set_aside(
                            disk.clone(),
                            latest.map(|latest| latest.last).unwrap_or_default(),
                            &storage.notices(),
                        )?;
                    }
                    replace_by_restored(&mut machine, restored);
                    None
                }
                (Ok(State::Durable(resumption)), _) => Some(resumption),
                (
                    Err(StartError::Restore(RestoreFailure::File(SnapshotError::Damaged { path, offset, what }))),
                    Some(snapshot),
                ) => {
                    drop(storage);

                    // A read error may be transient, so the snapshot is read a second time.
                    if suspected == Some(snapshot.last) {
                        raft_storage::discard_snapshot(disk.clone(), options(), snapshot.last)?;
                        damage = damage.or(Some(Corruption { path, offset, what }));
                    }
                    suspected = Some(snapshot.last);
                    continue;
                }
                (Err(error), _) => return Err(error),
            };

            recovered.damage = damage;
            if let Some(level) = M::tuning().level_of_reused_segments() {
                storage.reuse_segments_from(level);
            }
            return Ok(Self { storage, recovered, log_place, outline, snapshots, machine, levels, resumption });
        }
    }

    /// Whether the directory belongs to a cluster.
    pub fn is_formed(&self) -> bool {
        self.storage.formation().is_some_and(|formation| formation.formed)
    }
}

/// Checks what can be checked before anything is written.
fn check_usable<D: Disk + Clone>(config: &NodeConfig, disk: &D, levels: FeatureLevels) -> Result<(), StartError> {
    let found = raft_storage::feature_level(disk.clone())?;
    check_level(found, levels)?;

    if raft_storage::is_formed(disk.clone())? {
        return Ok(());
    }

    // A former member must not be advised to form or join a cluster: it has to get its formation record back.
    check_cluster(config).map_err(|error| if was_member(disk) { StartError::FormationLost } else { error })
}

const fn check_level(found: u32, levels: FeatureLevels) -> Result<(), StartError> {
    if found > levels.supported {
        return Err(StartError::FeatureLevel { found, supported: levels.supported });
    }
    Ok(())
}

const fn load_limits(config: &NodeConfig, log_place: LogPlace) -> LoadLimits {
    match log_place {
        LogPlace::Memory => LoadLimits { log_bytes: None, salvaged_bytes: None },
        LogPlace::Disk => LoadLimits {
            log_bytes: Some(config.log_tail_bytes.saturating_mul(UNAPPLIED_TAILS)),
            // The repair holds a second copy of the last fragment.
            salvaged_bytes: Some(config.max_log_bytes / 2),
        },
    }
}

fn read_state<D: Disk + Clone, M: StateMachine>(
    machine: &M,
    disk: &D,
    storage: &Storage<D>,
    snapshots: &mut SnapshotWorker<D>,
    latest: Option<&Snapshot>,
) -> Result<State<M>, StartError> {
    if let Some(durable) = durable_of(machine) {
        let mut files = Snapshots::new(disk.clone(), storage.identity());
        let resumption = resume(&durable, &mut files, storage.formation(), latest)?;
        return Ok(State::Durable(resumption));
    }

    if let Some(latest) = latest {
        let restored = snapshots.restore(latest.last)?;
        return Ok(State::Restored(restored));
    }

    check_empty(machine)?;
    Ok(State::Initial)
}

/// A durable machine would reject the commands of an app one by one, and then compact them.
fn check_kind<M: StateMachine>(machine: &M, entries: &[Entry]) -> Result<(), StartError> {
    let commands = entries.iter().filter_map(|entry| match &entry.payload {
        Payload::Command(command) => Some(command),
        Payload::Noop | Payload::Configuration(_) => None,
    });

    if durable_of(machine).is_some() && are_calls(commands) {
        let reason = "the data directory is that of an `App`; move its state with `backup::restore_as_durable`";
        return Err(StartError::Machine(reason.into()));
    }
    Ok(())
}

/// Without a snapshot, the machine gets all commands from the first.
fn check_empty<M: StateMachine>(machine: &M) -> Result<(), StartError> {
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
