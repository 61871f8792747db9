//! The key-value store as the state machine of a node. `kv-store` and `raft-node` do not know each other.

use bytes::Bytes;
use kv_store::protocol::{LogEntry, Summary};
use kv_store::{FEATURE_LEVEL, KvStore, Limits, RestoringStore, SnapshotCheck, SnapshotCursor, SnapshotError, Stamp};
use raft_core::{ClusterTime, LogIndex};
use raft_node::{FeatureLevels, RestoreError, StateMachine};

/// A [`KvStore`] driven by the log.
#[derive(Debug)]
pub struct KvMachine {
    store: KvStore,
    levels: FeatureLevels,
}

impl KvMachine {
    /// Creates an empty store with the limits that all nodes share.
    #[must_use]
    pub fn new() -> Self {
        Self::of(KvStore::new(Limits::default()))
    }

    const fn of(store: KvStore) -> Self {
        Self { store, levels: FeatureLevels::up_to(FEATURE_LEVEL) }
    }

    /// Limits the cluster to this feature level, if one is given.
    #[must_use]
    pub fn held_at(self, level: Option<u32>) -> Self {
        Self { levels: self.levels.held_at(level), ..self }
    }

    /// Pretends to support other feature levels: for tests of clusters with several versions.
    #[must_use]
    pub fn supporting(self, levels: FeatureLevels) -> Self {
        Self { levels, ..self }
    }

    /// Returns the feature level of the next command.
    #[must_use]
    pub const fn feature_level(&self) -> u32 {
        self.store.feature_level()
    }

    /// Returns the store.
    #[must_use]
    pub const fn store(&self) -> &KvStore {
        &self.store
    }

    /// Returns the store without the machine.
    #[must_use]
    pub fn into_store(self) -> KvStore {
        self.store
    }
}

impl Default for KvMachine {
    fn default() -> Self {
        Self::new()
    }
}

fn refused(error: SnapshotError) -> RestoreError {
    // The file's checksums are valid, so only an impossible state is corruption; another version may be able to read
    // the rest.
    RestoreError { reason: error.to_string(), is_damage: error.is_of_memory() }
}

/// The result of a command.
#[derive(Debug)]
pub struct Reply(kv_store::Reply);

/// The leader sends it in this form to the node that forwarded the command.
impl From<Reply> for Bytes {
    fn from(Reply(reply): Reply) -> Self {
        let mut bytes = Vec::with_capacity(reply.size_bytes());
        reply.encode(&mut bytes);
        bytes.into()
    }
}

impl StateMachine for KvMachine {
    type Snapshot = SnapshotCursor;
    type Reply = Reply;

    fn apply(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes) -> Reply {
        Reply(self.store.apply_with_results(index.0, Stamp(stamp.0), command))
    }

    fn apply_slice(&mut self, index: LogIndex, stamp: ClusterTime, command: &Bytes, effort: usize) -> Option<Reply> {
        self.store.apply_slice(index.0, Stamp(stamp.0), command, effort).map(Reply)
    }

    fn prefetch<'a>(&self, commands: impl Iterator<Item = &'a Bytes>) {
        self.store.prefetch(commands);
    }

    // A transaction or a deletion may change thousands of keys.
    fn last_effort(&self) -> usize {
        self.store.touched_keys()
    }

    fn has_garbage(&self) -> bool {
        self.store.has_garbage()
    }

    fn sweep(&mut self, effort: usize) -> u64 {
        self.store.sweep(effort)
    }

    fn vacate(&mut self) -> Option<Self> {
        Some(Self::of(self.store.vacate()))
    }

    fn expected_effort(&self, command: &Bytes) -> usize {
        self.store.expected_keys(command)
    }

    fn describe_command(command: &Bytes) -> raft_view::Command {
        let Ok(entry) = LogEntry::decode(command) else { return raft_view::Command::new("unreadable") };
        let Summary { name, key, value } = entry.summary();
        let named = raft_view::Command::new(name);
        let with_key = key.into_iter().fold(named, raft_view::Command::with_key);
        value.into_iter().fold(with_key, raft_view::Command::with_value)
    }

    fn feature_levels(&self) -> FeatureLevels {
        self.levels
    }

    fn raise_feature_level(&mut self, level: u32) {
        self.store.raise_feature_level(level);
    }

    fn revision(&self) -> u64 {
        self.store.revision().0
    }

    fn applied_index(&self) -> Option<LogIndex> {
        Some(LogIndex(self.store.applied_index()))
    }

    fn state_hash(&self) -> Option<u128> {
        Some(self.store.state_hash().0.wrapping_add(self.store.auth().hash()).wrapping_add(self.store.roster().hash()))
    }

    fn begin_snapshot(&mut self) -> SnapshotCursor {
        self.store.begin_snapshot()
    }

    fn snapshot_chunk(&mut self, cursor: &mut SnapshotCursor, budget_bytes: usize) -> Option<Bytes> {
        self.store.snapshot_chunk(cursor, budget_bytes)
    }

    fn restore(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Self, RestoreError> {
        let mut restoring = RestoringStore::new(Limits::default());
        for chunk in chunks {
            restoring.push(&chunk).map_err(refused)?;
        }
        Ok(Self::of(restoring.finish().map_err(refused)?))
    }

    fn check(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<(), RestoreError> {
        Self::check_applied_index(chunks).map(drop)
    }

    fn check_applied_index(chunks: &mut dyn Iterator<Item = Bytes>) -> Result<Option<LogIndex>, RestoreError> {
        let mut check = SnapshotCheck::new(Limits::default());
        for chunk in chunks {
            check.push(&chunk).map_err(refused)?;
        }
        let applied = check.applied_index();
        check.finish().map_err(refused)?;
        Ok(applied.map(LogIndex))
    }
}
