//! The start of a server, from its settings and its recovered data directory.

use raft_core::{Instant, PeerIdentity, Restored};
use raft_storage::{Corruption, Disk, RandomSource, Recovered, Storage, TornTail};

use super::handshake_rules::{HandshakeView, SharedView};
use super::read_queue::ReadQueue;
use super::service::Service;
use super::{Life, SearchState, Server};
use crate::disk::data_dir::{DataDir, LogPlace};
use crate::disk::snapshot_worker::SnapshotWorker;
use crate::error::StartError;
use crate::machine::StateMachine;
use crate::messages::replies::Replies;
use crate::replica::{Replica, ReplicaConfig, Settings, Stored};

/// The random values that a server draws. A simulator derives them from its seed.
pub struct Randomness {
    /// Seeds the election timeouts (§3.4).
    pub seed: u64,
    /// The source of IDs.
    pub ids: RandomSource,
}

impl std::fmt::Debug for Randomness {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Randomness").field("seed", &self.seed).finish_non_exhaustive()
    }
}

/// A server that has started, and the files on which its driver does its jobs.
#[derive(Debug)]
pub struct RecoveredServer<D: Disk, M: StateMachine, S: Service<M>> {
    /// Where [`DiskQueue`](crate::disk::queue::DiskQueue) runs the disk jobs.
    pub storage: Storage<D>,
    /// Runs the snapshot jobs, on a thread of its own.
    pub snapshots: SnapshotWorker<D>,
    /// The server.
    pub server: Server<M, S>,
    /// The torn write that the last crash left at the end of the log, if any.
    pub torn: Option<TornTail>,
    /// Corruption of data that was durable, if any.
    pub damage: Option<Corruption>,
}

impl<M: StateMachine, S: Service<M>> Server<M, S> {
    /// Starts a server, whose first iteration is due at once.
    ///
    /// The directory is opened beforehand because that may take long. A node binds its ports only afterwards, so that
    /// no connection waits for it, and the ports are a part of the settings.
    ///
    /// # Errors
    /// If the settings contradict each other, or the directory has a state that is impossible for a server.
    pub fn start<D: Disk + Clone>(
        settings: Settings,
        directory: DataDir<D, M>,
        service: S,
        randomness: Randomness,
        now: Instant,
    ) -> Result<RecoveredServer<D, M, S>, StartError> {
        let DataDir { storage, recovered, log_place, outline, mut snapshots, machine, levels, resumption } = directory;
        let Recovered { hard_state, snapshot, base, entries, incarnation, torn, damage, remains } = recovered;
        let snapshot_bytes = snapshot.as_ref().map_or(0, |snapshot| snapshots.size_bytes(snapshot.last));
        snapshots.copies_files = service.copies_files();

        let process = PeerIdentity { id: settings.node.id, disk: storage.identity().disk, incarnation };
        let config = ReplicaConfig::of(&settings, process, log_place, randomness.seed);
        let stored = Stored {
            formation: storage.formation(),
            restored: Restored { hard_state, snapshot, base, entries, ..Restored::default() },
            outline: (log_place == LogPlace::Disk).then_some(&outline),
            remains,
        };

        let mut replica = Replica::restore(config, stored, machine, now)?;
        replica.use_feature_levels(levels);
        replica.use_snapshot_size(snapshot_bytes);
        replica.start_runner(resumption, settings.lends_apps)?;
        replica.note_disk_faults(&storage, damage.clone());

        let join = settings.node.join.clone();
        let client_address = settings.client_address.clone().unwrap_or_default();
        replica.configure(settings, &storage);

        let server = Self {
            view: SharedView::new(HandshakeView::of(&replica, process.disk, client_address)),
            replica,
            service,
            randomness,
            replies: Replies::default(),
            postponed: Vec::new(),
            reads: ReadQueue::default(),
            restores: 0,
            is_settled: false,
            checks_invariants: cfg!(debug_assertions),
            search: if join.is_empty() { SearchState::Over } else { SearchState::Due(join) },
            life: Life::Running,
        };
        Ok(RecoveredServer { storage, snapshots, server, torn, damage })
    }
}
