//! Creates a cluster of one node from an existing state, for `raftd restore` and `raftd recover`.
//!
//! The state becomes the cluster's first snapshot. Cluster ID and disk ID are new, so nodes of the old cluster are
//! rejected in the handshake, and votes given there do not count here. Forming a cluster needs all members at once, and
//! only one has the state, so the others are added later (docs/internals/adr/0003).
//!
//! Clients of the old cluster may have seen changes after this state. So revisions and lease IDs continue at the clock,
//! far beyond any that they can know, even from an earlier restore of the same state (ADR 0031). That needs a feature level above 0: the cluster starts at
//! the highest one that this program supports.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io};

use kv_service::KvMachine;
use raft_core::{
    ClusterId, ClusterTime, Configuration, HardState, LogIndex, LogPosition, Member, NodeId, Snapshot, Term, Write,
    WriteNumber,
};
use raft_node::StateMachine;
use raft_storage::{Formation, FsDisk, OpenError, Options, SnapshotError, Snapshots, Storage, WriteError};
use redis_state::usage::Summary;

use super::output::Progress;
use crate::config::parse_members;
use crate::data_dir;
use crate::exit::RunError;

/// The size of one write of the state.
const CHUNK_BYTES: usize = 1 << 20;
/// The term of the snapshot's last included entry. The first election starts a later one.
const TERM: Term = Term(1);
/// The start of 2020, after that of 1970. Microseconds since then stay below 2^53, which JSON holds exactly, until 2305.
const CLOCK_ORIGIN: Duration = Duration::from_secs(1_577_836_800);

/// The only member of the new cluster.
pub(crate) struct FirstNode {
    directory: PathBuf,
    id: NodeId,
    /// Its address for peers.
    address: String,
}

impl FirstNode {
    /// Checks the flags, and that the directory is empty.
    pub(crate) fn new(directory: &Path, id: u64, cluster: &str) -> Result<Self, RunError> {
        let id = NodeId::new(id).ok_or_else(|| RunError::Usage("--id 0: node IDs start at 1".to_owned()))?;
        let members =
            parse_members(cluster).map_err(|problem| RunError::Usage(format!("--cluster {cluster}: {problem}")))?;
        let address = members.get(&id).filter(|_| members.len() == 1).ok_or_else(|| {
            let id = id.as_u64();
            RunError::Usage(format!(
                "--cluster {cluster}: node {id} is the only member at first; pass {id}=HOST:PORT, and add the others once it runs, \
                 with --join and `raftctl member add`"
            ))
        })?;
        check_empty(directory)?;
        Ok(Self { directory: directory.to_owned(), id, address: address.to_string() })
    }

    /// Creates the data directory. The formation record is completed last, so that no server starts on an interrupted
    /// restore.
    pub(crate) fn create(&self, machine: &mut KvMachine, index: LogIndex) -> Result<ClusterId, RunError> {
        machine.raise_feature_level(kv_store::FEATURE_LEVEL);
        machine.begin_new_history_at(clock());
        let disk = FsDisk::open(&self.directory)?;
        // Again, under the lock: another restore may have been faster.
        check_empty(&self.directory)?;
        let mut options = Options::new(self.id);
        let cluster = ClusterId((options.random)());
        let (mut storage, _) = Storage::open(disk.clone(), options)?;
        let identity = storage.identity();
        let member = Member { disk: identity.disk, address: self.address.clone() };
        let configuration = Configuration::of_voters([(self.id, member)]).with_feature_level(machine.feature_level());
        let formation = |formed| Formation { cluster, configuration: configuration.clone(), formed };
        let snapshot = Snapshot {
            last: LogPosition::new(TERM, index.max(LogIndex(1))),
            stamp: ClusterTime(machine.store().latest_stamp().0),
            configuration: configuration.clone(),
            // No entry has changed the configuration of the formation record.
            configuration_index: LogIndex(0),
        };
        let hard_state = HardState { term: TERM, voted_for: None, floor: None };
        let write = Write {
            number: WriteNumber(1),
            hard_state: Some(hard_state),
            restart_after: None,
            truncate_from: None,
            entries: Vec::new(),
        };
        storage.append(&[write]).map_err(unwritten)?;
        // From here on, releases of a lower feature level reject the directory.
        storage.write_formation(formation(false)).map_err(unwritten)?;
        write_state(&mut Snapshots::new(disk, identity), &snapshot, machine).map_err(OpenError::from)?;
        storage.write_formation(formation(true)).map_err(unwritten)?;
        data_dir::keep_etcd_out(&self.directory);
        Ok(cluster)
    }

    /// Returns the next steps for the operator.
    pub(crate) fn next_steps(&self) -> String {
        let Self { directory, id, address } = self;
        let (directory, id) = (directory.display(), id.as_u64());
        format!(
            "revisions continue far above those of the old cluster; watches that resume from before fail with `compacted`\n\
             start it:       raftd --id {id} --data-dir {directory} --listen {address}\n\
             add others:     start each with an empty data directory and its usual --cluster or --join {address}, then raftctl member add ID=HOST:PORT --wait\n"
        )
    }
}

/// Microseconds since 2020; 0 if the clock is not set.
#[expect(clippy::disallowed_methods, reason = "nothing else distinguishes two restores of one backup")]
fn clock() -> u64 {
    let since_origin = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH + CLOCK_ORIGIN).unwrap_or_default();
    u64::try_from(since_origin.as_micros()).unwrap_or_default()
}

fn unwritten(error: WriteError) -> RunError {
    OpenError::from(error).into()
}

fn write_state(
    files: &mut Snapshots<FsDisk>,
    snapshot: &Snapshot,
    machine: &mut KvMachine,
) -> Result<u64, SnapshotError> {
    let mut progress = Progress::begin();
    let mut written_bytes = 0;
    let mut writer = files.begin(snapshot)?;
    let mut cursor = machine.begin_snapshot();
    while let Some(chunk) = machine.snapshot_chunk(&mut cursor, CHUNK_BYTES) {
        writer.append(&chunk)?;
        written_bytes += chunk.len() as u64;
        progress.report(format_args!("writing the state: {} MiB", written_bytes >> 20));
    }
    files.finish(writer)
}

/// Nothing is overwritten. A new file system's `lost+found` and our own lock do not count.
fn check_empty(directory: &Path) -> Result<(), RunError> {
    let unreadable = |error| RunError::failed_at(format!("cannot read {}", directory.display()), error);
    let entries = match fs::read_dir(directory) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(unreadable(error)),
    };
    for entry in entries {
        let name = entry.map_err(unreadable)?.file_name();
        if name != "lost+found" && name != "LOCK" {
            let directory = directory.display();
            return Err(RunError::Usage(format!(
                "{directory} is not empty and was not changed; use a new directory, or empty it after an interrupted restore"
            )));
        }
    }
    Ok(())
}

/// Returns a summary of a state.
pub(crate) fn summary(machine: &KvMachine) -> String {
    let store = machine.store();
    let of_redis = redis_fields(machine.redis().summary());
    format!("revision={} keys={} hash={}{of_redis}", store.revision(), store.key_count(), store.state_hash())
}

/// The end of a summary. It is empty for a cluster that has never had a Redis client.
pub(super) fn redis_fields(redis: Option<Summary>) -> String {
    redis.map(|redis| format!(" {redis}")).unwrap_or_default()
}
