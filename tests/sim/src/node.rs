//! A simulated machine: a disk, a clock, and the server's process while it runs.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::sync::mpsc::Receiver;
use std::time::Duration;

use bytes::Bytes;
use kv_service::{ClientService, DerivedKey, KvMachine, PasswordJob, Waiting};
use kv_store::{KvStore, Revision};
use raft_core::{DiskId, Instant, NodeId};
use raft_net::Frame;
use raft_node::{ConnectionId, Failure, LogRead, NodeConfig};
use raft_replica::disk::jobs::{DiskJob, SnapshotJob};
use raft_replica::disk::queue::DiskQueue;
use raft_replica::disk::snapshot_worker::SnapshotWorker;
use raft_replica::replica::PeerIdentity;
use raft_replica::replica::Settings;
use raft_replica::server::Server;
use raft_replica::server::event::Event;
use raft_storage::{LogReader, MemDisk, Storage};
use tokio::sync::oneshot;

use crate::disk::{FileTimes, SimDisk, empty_disk};
use crate::scenario::{Bottleneck, LATEST_LEVEL, PlannedFault, Scenario};
use crate::time::Time;

/// How often states are compared: several times in most runs.
const STATE_CHECK_MS: u64 = 300;
/// The pause between two scrubs of a disk: there are several in most runs.
const SCRUB_INTERVAL_MS: u64 = 8_000;

/// The shipped server.
pub(crate) type KvServer = Server<KvMachine, ClientService>;
pub(crate) type KvEvent = Event<KvMachine, Waiting>;

/// A machine.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) config: NodeConfig,
    /// Where it listens for peers.
    pub(crate) peer_address: String,
    /// Where it has listened before.
    pub(crate) former_addresses: Vec<String>,
    /// It may have a cluster or a history of its own. Clients and checkers, which know only one, leave it alone.
    pub(crate) is_stray: bool,
    /// The highest feature level of the program that starts next.
    pub(crate) supported_level: u32,
    pub(crate) leader_priority: Option<u8>,
    /// How many keys it applies in one slice of a command, unless that is the default.
    pub(crate) slice_keys: Option<usize>,
    pub(crate) disk: MemDisk,
    /// What its servers have set aside, and the operator has moved away.
    pub(crate) set_aside: Vec<MemDisk>,
    pub(crate) process: Option<Box<Process>>,
    /// How often a process was started here.
    pub(crate) starts: u64,
    /// In millionths of the true rate.
    pub(crate) clock_rate: u64,
    pub(crate) paused_until: Time,
    /// A paused leader that wakes at the worst moment.
    pub(crate) ambush: Ambush,
    /// The next iteration ends right after its clock was read, for so long.
    pub(crate) pause_after_clock: Option<Time>,
    /// Until when its disk is stalled.
    pub(crate) stalled_until: Time,
    /// How much longer than usual each sync of its log takes.
    pub(crate) slow_sync: Time,
    /// The capacity of its disk, if that has one.
    pub(crate) disk_bytes_per_second: Option<u64>,
    /// How much of its current batch such a disk has still to write.
    pub(crate) unwritten_bytes: u64,
    /// How long it takes to apply a command.
    pub(crate) command_time: Time,
    /// The power fails during the disk's next work; the process starts again after so long.
    pub(crate) crash_in_write: Option<Time>,
    /// The fault that is aimed at the inside of a command.
    pub(crate) interruption: Option<Interruption>,
    /// The next start reads a wrong sector at its n-th read.
    pub(crate) misdirect: u64,
    pub(crate) disk_state: DiskState,
    /// Whether its disk was replaced by an empty one, and no server has started on that.
    pub(crate) is_emptied: bool,
    pub(crate) file_times: FileTimes,
    /// Whether files were deleted, and neither written again nor missed by a start since.
    pub(crate) lacks_files: bool,
    /// A start from a corrupt disk failed half-way: it may have repaired what it found, so that the next one finds nothing.
    pub(crate) may_be_mended: bool,
    /// The ID of its disk at the last start.
    pub(crate) disk_id: Option<DiskId>,
    /// The highest revision that any of its stores had from a snapshot, which does not keep the order of writes.
    pub(crate) restored_revision: Revision,
    /// Whether a start is planned.
    pub(crate) will_start: bool,
    /// It is switched off.
    pub(crate) is_off: bool,
}

/// When a paused leader that was replaced wakes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ambush {
    /// At the end of its pause.
    None,
    /// With the first message after the first write under the new leader: a peer's, or a client's if it has just read its clock.
    Set,
    /// There was such a write: with the next message.
    Sprung,
}

/// How far a fault has come that is aimed at the inside of a command.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Interruption {
    /// It waits for a command.
    Waiting(PlannedFault),
    /// The server loses its peers' messages until then, and pauses after each further slice.
    Crawling { deaf_until: Time },
}

/// The state of a machine's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DiskState {
    /// Everything synced is there.
    Sound,
    /// It is corrupt, and no server has started from it since.
    Rotten,
    /// It was corrupt, and the server misses entries that it had acknowledged.
    Recovering,
    /// The disk was replaced by an empty one, which is no voter yet.
    Wiped,
}

/// A running server.
#[derive(Debug)]
pub(crate) struct Process {
    /// The number of the start; failed ones count.
    pub(crate) number: u64,
    pub(crate) server: KvServer,
    pub(crate) storage: Storage<SimDisk>,
    pub(crate) password_jobs: Receiver<PasswordJob>,
    pub(crate) identity: PeerIdentity,
    /// Where it searches for members.
    pub(crate) search: Vec<String>,
    /// The peers that it has links to, with the addresses that these dial.
    pub(crate) peers: BTreeMap<NodeId, String>,
    /// The processes that its control links reach, as far as it knows.
    pub(crate) reached: BTreeMap<NodeId, PeerIdentity>,
    /// When it was started.
    pub(crate) started: Time,
    pub(crate) inbox: VecDeque<ProcessEvent>,
    pub(crate) will_step: bool,
    pub(crate) wakeup: Option<Time>,
    /// Jobs that wait for the disk.
    pub(crate) jobs: Vec<DiskJob>,
    /// Jobs that the disk works on.
    pub(crate) working: Option<Vec<DiskJob>>,
    /// Jobs that wait for space.
    pub(crate) queue: DiskQueue,
    /// Whether the next check for space is scheduled.
    pub(crate) will_look: bool,
    pub(crate) disk_rounds: u64,
    pub(crate) snapshots: SnapshotWorker<SimDisk>,
    /// Jobs for snapshots; the first is in progress if `is_busy_with_snapshots`.
    pub(crate) snapshot_jobs: VecDeque<SnapshotJob<KvMachine>>,
    pub(crate) is_busy_with_snapshots: bool,
    pub(crate) log_reader: LogReader<SimDisk>,
    /// Reads of the log in progress. They finish in any order.
    pub(crate) log_reads: Vec<LogRead>,
    /// The index after which its archiver continues.
    pub(crate) archived: raft_core::LogIndex,
    /// How many snapshots have been restored for it since it started.
    pub(crate) restores: u64,
    /// When it last took its state from a snapshot, at its start or later.
    pub(crate) restored_at: Option<Time>,
    /// Requests for its state hash that it has missed within a command. They arrive right after its next snapshot is restored.
    pub(crate) late_comparisons: Vec<ProcessEvent>,
    /// A clock that was read before a pause and is used after it.
    pub(crate) held_clock: Option<Instant>,
    /// It shuts down gracefully, and starts again after so long.
    pub(crate) restart_after: Option<Time>,
    /// It exits in order to give up its disk ID.
    pub(crate) is_outdated: bool,
}

impl Process {
    /// Its store, which may be between two slices of a command.
    pub(crate) fn store(&self) -> &KvStore {
        self.server.replica().machine().store()
    }
}

/// What arrives at a process.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "the whole event is boxed while it is in flight")]
pub(crate) enum ProcessEvent {
    /// An event that the server gets as it is.
    Server(KvEvent),
    /// A peer's message, which is still to be decoded.
    Peer { from: PeerIdentity, frame: Frame },
    /// A client's request. The first one of a connection also opens it.
    Request { connection: ConnectionId, frame: Frame },
    /// A password was hashed.
    Derived(Result<DerivedKey, String>),
    /// Its gateway for Redis clients proposes an entry, or reads if there is none. The answer is the state's progress.
    Redis { entry: Option<Bytes>, answer: oneshot::Sender<Result<Bytes, Failure>> },
}

impl ProcessEvent {
    pub(crate) fn of(event: impl Into<KvEvent>) -> Self {
        Self::Server(event.into())
    }
}

impl Node {
    /// The machine at `index`, off.
    pub(crate) fn new(index: usize, scenario: &Scenario) -> Self {
        let is_twin = index >= scenario.nodes + scenario.joining_nodes;
        let index = scenario.twin.filter(|_| is_twin).unwrap_or(index);
        let id = node_id(index);
        let settings = &scenario.settings;
        let mut config = NodeConfig::new(id, "", address_of(index));
        let founders = (0..scenario.nodes).map(|node| (node_id(node), peer_address_of(node)));
        if index < scenario.nodes {
            config.cluster = founders.collect();
        } else {
            config.join = founders.map(|(_, address)| address).collect();
        }
        config.election_timeout_min = Duration::from_millis(settings.election_timeout_ms);
        config.election_timeout_max = Duration::from_millis(2 * settings.election_timeout_ms);
        config.heartbeat_interval = Duration::from_millis(settings.heartbeat_ms);
        let lease_ms = settings.read_leases_ms.get(index).copied().flatten();
        config.read_lease = lease_ms.map(Duration::from_millis);
        config.segment_size_bytes = settings.segment_bytes;
        config.state_check_interval = Duration::from_millis(STATE_CHECK_MS);
        config.scrub_interval = Duration::from_millis(SCRUB_INTERVAL_MS);
        config.snapshot_threshold_bytes = settings.snapshot_threshold_bytes;
        config.max_uncommitted_bytes = settings.max_uncommitted_bytes;
        config.max_unsynced_bytes = settings.max_unsynced_bytes;
        config.log_tail_bytes = settings.log_tail_bytes;
        config.snapshot_chunk_bytes = settings.snapshot_chunk_bytes;
        Self {
            id,
            config,
            peer_address: peer_address_of(index),
            former_addresses: Vec::new(),
            is_stray: false,
            supported_level: settings.supported_levels.get(index).copied().unwrap_or(LATEST_LEVEL),
            leader_priority: settings.leader_priorities.get(index).copied(),
            slice_keys: settings.slice_keys.get(index).copied().flatten(),
            disk: empty_disk(index),
            set_aside: Vec::new(),
            process: None,
            starts: 0,
            clock_rate: settings.clock_rates.get(index).copied().unwrap_or(1_000_000),
            paused_until: 0,
            ambush: Ambush::None,
            pause_after_clock: None,
            stalled_until: 0,
            slow_sync: 0,
            disk_bytes_per_second: None,
            unwritten_bytes: 0,
            command_time: 0,
            crash_in_write: None,
            interruption: None,
            misdirect: 0,
            disk_state: DiskState::Sound,
            is_emptied: false,
            file_times: FileTimes::default(),
            lacks_files: false,
            may_be_mended: false,
            disk_id: None,
            restored_revision: Revision(0),
            will_start: false,
            is_off: is_twin,
        }
    }

    /// What its next process starts with.
    pub(crate) fn settings(&self, scenario: &Scenario) -> Settings {
        let has_slow_commands = scenario.load.is_some_and(|plan| plan.bottleneck == Bottleneck::Applying);

        Settings {
            node: self.config.clone(),
            peer_address: self.peer_address.clone(),
            client_address: Some(address_of(index_of(self.id))),
            accepts_plaintext: false,
            waits_for_claims: true,
            leader_priority: self.leader_priority,
            kept_log_bytes: scenario.settings.kept_log_bytes,
            max_append_bytes: None,
            slice_effort: self.slice_keys,
            lends_apps: false,
            stopwatch: has_slow_commands.then_some(racing_stopwatch),
            unix_origin: None,
        }
    }

    pub(crate) fn process(&self, number: u64) -> Option<&Process> {
        self.process.as_deref().filter(|process| process.number == number)
    }

    pub(crate) fn process_mut(&mut self, number: u64) -> Option<&mut Process> {
        self.process.as_deref_mut().filter(|process| process.number == number)
    }

    /// Its process has got `store` from a snapshot.
    pub(crate) fn note_restored(&mut self, store: &KvStore) {
        self.restored_revision = self.restored_revision.max(store.revision());
    }

    /// Whether its process runs and is not paused.
    pub(crate) fn is_awake(&self, now: Time) -> bool {
        self.process.is_some() && self.paused_until <= now
    }

    /// Whether its process runs and is about to pause neither itself nor for its disk.
    pub(crate) fn is_fit(&self, now: Time) -> bool {
        let has_space = |process: &Process| !process.queue.is_full();
        let is_awake = self.is_awake(now) && self.pause_after_clock.is_none();
        is_awake && self.stalled_until <= now && self.process.as_deref().is_some_and(has_space)
    }

    /// The time by its process's clock.
    pub(crate) fn clock(&self, started: Time, now: Time) -> Instant {
        let elapsed = u128::from(now - started) * u128::from(self.clock_rate) / 1_000_000;
        Instant(u64::try_from(elapsed).unwrap_or(u64::MAX))
    }

    /// Its process has just read its clock, and will use that time after the pause that begins now.
    pub(crate) fn hold_clock(&mut self, now: Time) {
        let clock = self.process.as_ref().map(|process| self.clock(process.started, now));
        if let Some(process) = &mut self.process {
            process.held_clock = clock;
        }
    }

    /// When its process's clock will show `local`.
    pub(crate) fn moment(&self, started: Time, local: Instant) -> Time {
        let elapsed = (u128::from(local.0) * 1_000_000).div_ceil(u128::from(self.clock_rate));
        started.saturating_add(u64::try_from(elapsed).unwrap_or(u64::MAX))
    }
}

/// The first address of a server for peers.
fn peer_address_of(node: usize) -> String {
    format!("n{}:7002", node + 1)
}

/// The address of a server for clients.
pub(crate) fn address_of(node: usize) -> String {
    format!("n{}:7001", node + 1)
}

/// The server with this address for clients.
pub(crate) fn index_at(address: &str) -> Option<usize> {
    let number: usize = address.strip_prefix('n')?.strip_suffix(":7001")?.parse().ok()?;
    number.checked_sub(1)
}

/// The index of a server among the machines; the second machine of a server comes last.
pub(crate) fn index_of(id: NodeId) -> usize {
    usize::try_from(id.as_u64()).unwrap_or(usize::MAX) - 1
}

fn node_id(index: usize) -> NodeId {
    NodeId::new(index as u64 + 1).expect("counted from 1")
}

/// Shows that each command has taken long, so that it ends its iteration as in a real node.
fn racing_stopwatch() -> std::time::Instant {
    thread_local! {
        static SHOWN: Cell<std::time::Instant> = Cell::new(std::time::Instant::now());
    }

    SHOWN.set(SHOWN.get() + Duration::from_secs(1));
    SHOWN.get()
}
