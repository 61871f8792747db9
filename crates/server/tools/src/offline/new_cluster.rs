//! Creates a cluster of one node from an existing state, for `raftd restore` and `raftd recover`.
//!
//! The state becomes the first snapshot of a `NewCluster`.
//!
//! Clients of the old cluster may have seen changes after this state. So revisions and lease IDs continue at the clock,
//! far beyond any that they can know, even from an earlier restore of the same state (ADR 0031). That needs a feature level above 0: the cluster starts at
//! the highest one that this program supports.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use kv_service::KvMachine;
use raft_core::{ClusterId, ClusterTime, LogIndex, LogPosition, NodeId, Term};
use raft_node::StateMachine;
use raft_storage::internal::NewCluster;
use raft_storage::{FsDisk, FsFile, OpenError, Options, SnapshotError, SnapshotWriter};
use raftd_syntax::lists::parse_members;
use redis_state::usage::Summary;

use super::output::{note, progress};
use super::ownership::{Ownership, has_files_of_root};
use crate::error::ToolError;
use crate::{marker, shell};

/// The size of one write of the state.
const CHUNK_BYTES: usize = 1 << 20;
/// The term of the snapshot's last included entry. The first election starts a later one.
const TERM: Term = Term(1);
/// The start of 2020, after that of 1970. Microseconds since then stay below 2^53, which JSON holds exactly, until 2305.
const CLOCK_ORIGIN: Duration = Duration::from_secs(1_577_836_800);

/// What a configuration file says about a node.
#[derive(Debug)]
pub struct NodeSettings {
    /// Its data directory.
    pub data_dir: PathBuf,
    /// Its ID.
    pub id: NodeId,
    /// Where its peers reach it.
    pub peer_address: String,
}

/// The only member of the new cluster.
pub(crate) struct FirstNode {
    directory: PathBuf,
    id: NodeId,
    /// Its address for peers.
    address: String,
    /// Its configuration file, if the operator has named it.
    config: Option<PathBuf>,
}

impl FirstNode {
    /// Checks the flags, and that the directory is empty.
    pub(crate) fn new(directory: &Path, id: u64, cluster: &str) -> Result<Self, ToolError> {
        let id = NodeId::new(id).ok_or_else(|| ToolError::Usage("--id 0: node IDs start at 1".to_owned()))?;
        let members =
            parse_members(cluster).map_err(|problem| ToolError::Usage(format!("--cluster {cluster}: {problem}")))?;
        let address = members.get(&id).filter(|_| members.len() == 1).ok_or_else(|| {
            let id = id.as_u64();
            ToolError::Usage(format!(
                "--cluster {cluster}: node {id} is the only member at first; pass {id}=HOST:PORT, and add the others once it runs, \
                 with --join and `raftctl member add`"
            ))
        })?;
        check_empty(directory)?;
        Ok(Self { directory: directory.to_owned(), id, address: address.to_string(), config: None })
    }

    /// Checks that the directory in the settings of the file `config` is empty.
    pub(crate) fn configured(config: &Path, settings: NodeSettings) -> Result<Self, ToolError> {
        let NodeSettings { data_dir, id, peer_address } = settings;
        check_empty(&data_dir)?;
        Ok(Self { directory: data_dir, id, address: peer_address, config: Some(config.to_owned()) })
    }

    /// Creates the data directory. No server starts on an interrupted restore.
    pub(crate) fn create(&self, machine: &mut KvMachine, index: LogIndex) -> Result<ClusterId, ToolError> {
        machine.raise_feature_level(kv_store::FEATURE_LEVEL);
        machine.begin_new_history_at(clock());

        let ownership = Ownership::find(&self.directory, self.config.as_deref());
        let disk = FsDisk::open(&self.directory)?;
        // Again, under the lock: another restore may have been faster.
        check_empty(&self.directory)?;

        let address = self.address.clone();
        let mut new = NewCluster::begin(disk, Options::new(self.id), address, machine.feature_level(), TERM)?;
        let last = LogPosition::new(TERM, index.max(LogIndex(1)));
        let stamp = ClusterTime(machine.store().latest_stamp().0);
        new.write_state(last, stamp, |writer| write_state(writer, machine)).map_err(OpenError::from)?;
        let cluster = new.finish(Vec::new())?;
        marker::keep_etcd_out(&self.directory);

        // The data is complete, and the next steps say how to change its owner.
        if let Some(Err(error)) = ownership.as_ref().map(Ownership::apply) {
            note(format_args!("cannot change the owner of {}: {error}", self.directory.display()));
        }
        Ok(cluster)
    }

    /// Returns the next steps for the operator.
    pub(crate) fn next_steps(&self) -> String {
        let Self { directory, id, address, config } = self;
        let shown = shell::path(directory);
        let mut steps = String::from(
            "revisions continue far above those of the old cluster; watches that resume from before fail with `compacted`\n",
        );

        if has_files_of_root(directory) {
            steps += &format!("set the owner:  chown -R USER {shown}    # unless the server runs as root\n");
        }
        steps += &match config {
            Some(file) => {
                format!("start it:       raftd --config {}    # or: systemctl start raftd\n", shell::path(file))
            }
            None => format!(
                "start it:       raftd --id {} --data-dir {shown} --listen {address}\n\
                 secure it:      add the node's usual settings to that command, such as --config FILE.toml; a network address needs TLS or --insecure\n",
                id.as_u64()
            ),
        };

        // Nodes whose list lacks this one would reject it, and form an empty cluster.
        steps += &format!(
            "add others:     start each with an empty data directory, and a --cluster that lists this node or --join {address}, \
             then raftctl member add ID=HOST:PORT --wait\n"
        );
        steps
    }
}

/// Microseconds since 2020; 0 if the clock is not set.
#[expect(clippy::disallowed_methods, reason = "nothing else distinguishes two restores of one backup")]
fn clock() -> u64 {
    let since_origin = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH + CLOCK_ORIGIN).unwrap_or_default();
    u64::try_from(since_origin.as_micros()).unwrap_or_default()
}

fn write_state(writer: &mut SnapshotWriter<FsFile>, machine: &mut KvMachine) -> Result<(), SnapshotError> {
    let mut progress = progress();
    let mut written_bytes = 0;
    let mut cursor = machine.begin_snapshot();
    while let Some(chunk) = machine.snapshot_chunk(&mut cursor, CHUNK_BYTES) {
        writer.append(&chunk)?;
        written_bytes += chunk.len() as u64;
        progress.report(format_args!("writing the state: {} MiB", written_bytes >> 20));
    }
    Ok(())
}

/// Nothing is overwritten.
fn check_empty(directory: &Path) -> Result<(), ToolError> {
    let shown = directory.display();
    let is_unused = raft_storage::internal::is_unused(directory)
        .map_err(|error| ToolError::failed_at(format!("cannot read {shown}"), error))?;
    if is_unused {
        return Ok(());
    }
    Err(ToolError::Usage(format!(
        "{shown} is not empty and was not changed; stop its node and move its files elsewhere, or use a new directory"
    )))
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
